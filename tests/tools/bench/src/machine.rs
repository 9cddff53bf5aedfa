//! Reads system load, memory and CPU time from `/proc`, and runs the benchmark's main future.

use std::{collections::BTreeMap, fs, process::ExitCode};

use anyhow::Context;
use tokio::signal::unix::{SignalKind, signal};

/// The share of the processors in use above which results are unreliable.
const MAX_BUSY: f64 = 0.1;

/// Runs `program` until it completes or a signal arrives. Errors are printed with `name` as a prefix.
pub fn run(name: &str, program: impl Future<Output = anyhow::Result<()>>) -> ExitCode {
    server_kit::server::raise_file_limit();
    // A single thread leaves as much CPU as possible to the servers.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().context("cannot create a runtime");
    let done = runtime.and_then(|runtime| {
        let done = runtime.block_on(async {
            let (mut interrupt, mut terminate) = (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
            tokio::select! {
                done = program => done,
                // Dropping `program` also stops the processes that it started.
                _ = interrupt.recv() => Err(anyhow::anyhow!("interrupted")),
                _ = terminate.recv() => Err(anyhow::anyhow!("terminated")),
            }
        });
        runtime.shutdown_background();
        done
    });
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{name}: {error:#}");
            ExitCode::FAILURE
        }
    }
}

/// Returns the share of the processors in use, and warns if it is too high. The load average would still count the
/// build.
pub async fn warn_if_busy() -> anyhow::Result<f64> {
    let before = Ticks::now()?;
    tokio::time::sleep(std::time::Duration::from_secs(3)).await;
    let busy = Ticks::now()?.busy_since(before);
    if busy > MAX_BUSY {
        eprintln!("this machine is {:.0} % busy: throughput will be low and ratios imprecise", busy * 100.0);
    }
    Ok(busy)
}

/// Waits until what the last measurement has left to do is done, or for three seconds.
pub async fn until_quiet() -> anyhow::Result<()> {
    for _ in 0..30 {
        let before = Ticks::now()?;
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
        if Ticks::now()?.busy_since(before) <= 0.25 {
            break;
        }
    }
    Ok(())
}

/// The time of all processors since the machine started.
#[derive(Debug, Clone, Copy)]
pub struct Ticks {
    pub all: u64,
    pub idle: u64,
    /// The part in which the host ran other guests although this one had work.
    pub stolen: u64,
}

impl Ticks {
    pub fn now() -> anyhow::Result<Self> {
        let stat = fs::read_to_string("/proc/stat")?;
        // `cpu user nice system idle iowait irq softirq steal`
        let ticks: Vec<u64> = stat.split_whitespace().skip(1).take(8).map_while(|word| word.parse().ok()).collect();
        let stolen = *ticks.get(7).context("cannot parse /proc/stat")?;
        Ok(Self { all: ticks.iter().sum(), idle: ticks[3], stolen })
    }

    /// From 0 to 1.
    fn busy_since(self, before: Self) -> f64 {
        1.0 - self.idle.saturating_sub(before.idle) as f64 / self.all.saturating_sub(before.all).max(1) as f64
    }

    /// From 0 to 1.
    pub fn stolen_since(self, before: Self) -> f64 {
        self.stolen.saturating_sub(before.stolen) as f64 / self.all.saturating_sub(before.all).max(1) as f64
    }
}

/// The context switches of a process's current threads, voluntary or not.
pub fn context_switches(pid: i32) -> anyhow::Result<f64> {
    let mut switches = 0.0;
    for thread in fs::read_dir(format!("/proc/{pid}/task"))? {
        // The thread may have ended since the directory was listed.
        let status = fs::read_to_string(thread?.path().join("status")).unwrap_or_default();
        for (_, count) in status.lines().filter_map(|line| line.split_once("voluntary_ctxt_switches:")) {
            switches += count.trim().parse::<f64>()?;
        }
    }
    Ok(switches)
}

/// A process's CPU time, user plus system.
pub fn cpu_seconds(pid: i32) -> anyhow::Result<f64> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat"))?;
    let ticks = field::<u64>(&stat, 14).zip(field::<u64>(&stat, 15)).context("cannot parse /proc/PID/stat")?;
    Ok((ticks.0 + ticks.1) as f64 / rustix::param::clock_ticks_per_second() as f64)
}

/// Parses a field of `/proc/PID/stat`. `number` counts from 1 and must be at least 3. Field 2 is the process name,
/// which may contain spaces and parentheses.
fn field<T: std::str::FromStr>(stat: &str, number: usize) -> Option<T> {
    stat.rsplit_once(')')?.1.split_whitespace().nth(number - 3)?.parse().ok()
}

/// The memory of these processes and their descendants, in bytes. It uses PSS, so shared pages count once.
pub fn memory(roots: &[i32]) -> anyhow::Result<f64> {
    let mut parents = BTreeMap::new();
    for entry in fs::read_dir("/proc")?.filter_map(Result::ok) {
        let pid = entry.file_name().to_str().and_then(|name| name.parse::<i32>().ok());
        // The process may have exited since the directory was listed.
        let stat = pid.and_then(|_| fs::read_to_string(entry.path().join("stat")).ok());
        if let (Some(pid), Some(parent)) = (pid, stat.and_then(|stat| field::<i32>(&stat, 4))) {
            parents.insert(pid, parent);
        }
    }
    let belongs = |pid: i32| {
        std::iter::successors(Some(pid), |pid| parents.get(pid).copied()).any(|ancestor| roots.contains(&ancestor))
    };
    let mut bytes = 0.0;
    for pid in parents.keys().copied().filter(|pid| belongs(*pid)) {
        let path = format!("/proc/{pid}/smaps_rollup");
        let Ok(text) = fs::read_to_string(&path) else { continue };
        let pss =
            text.lines().find_map(|line| line.strip_prefix("Pss:")?.trim().strip_suffix(" kB")?.parse::<f64>().ok());
        bytes += pss.with_context(|| path)? * 1024.0;
    }
    anyhow::ensure!(bytes > 0.0, "cannot read the memory of the processes {roots:?}");
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_stat_fields_after_an_arbitrary_process_name() {
        let stat = "417 (a (strange) name) S 1 417 417 0 -1 4194560 99 0 0 0 1200 345 7 8 20 0 12 0 3000 1 2";
        assert_eq!((field(stat, 4), field(stat, 14), field(stat, 15)), (Some(1), Some(1_200), Some(345)));
        assert_eq!(field::<u64>("417 (a) S 1", 14), None);
    }

    #[test]
    fn memory_includes_child_processes() {
        let mut child = std::process::Command::new("sleep").arg("10").spawn().unwrap();
        let own_pid = i32::try_from(std::process::id()).unwrap();
        let child_memory = memory(&[i32::try_from(child.id()).unwrap()]).unwrap();
        assert!(child_memory > 0.0 && memory(&[own_pid]).unwrap() > child_memory);
        assert!(cpu_seconds(own_pid).unwrap() >= 0.0);
        child.kill().and_then(|()| child.wait()).unwrap();
    }
}
