//! Records what this process has run out of: file descriptors, threads or ephemeral ports.
//!
//! A process that lacks one of these keeps its open connections, so its peers would take it for healthy. The record
//! lets it say what it lacks, and lets the other replicas replace it as their leader.

use std::{
    fmt, io,
    sync::{Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

/// A shortage counts once it has lasted this long, and ends after this long without a failure.
pub const LASTS: Duration = Duration::from_secs(2);
/// Linux's `ENFILE` and `EMFILE`, for which the standard library has no error kind.
const TOO_MANY_FILES: [i32; 2] = [23, 24];

static FAILURES: Mutex<[Option<Failures>; Resource::ALL.len()]> = Mutex::new([None; Resource::ALL.len()]);

/// Something that the operating system gives a process only up to a limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Resource {
    /// File descriptors, which sockets need too.
    Files,
    /// Threads, which count against a limit on processes.
    Threads,
    /// The local ports of outgoing connections.
    Ports,
}

/// When the current series of failures to get a resource began, and when it last failed.
#[derive(Debug, Clone, Copy)]
struct Failures {
    first: Instant,
    last: Instant,
}

impl Resource {
    /// All resources. Replicas send each other the position in this list, so new ones go at its end.
    pub const ALL: [Self; 3] = [Self::Files, Self::Threads, Self::Ports];

    /// The resource's name in metrics.
    pub fn label(self) -> &'static str {
        match self {
            Self::Files => "files",
            Self::Threads => "threads",
            Self::Ports => "ports",
        }
    }

    /// Records that this process has just failed to get the resource, and logs the first failure of a series.
    pub fn note_failure(self) {
        let now = Instant::now();
        let mut all = failures();
        let series = Failures::extended(all[self as usize], now);
        all[self as usize] = Some(series);
        drop(all);
        if series.first == now {
            tracing::warn!("this server {self}");
        }
    }

    /// Whether this process has lacked the resource for [`LASTS`], and still does.
    pub fn is_exhausted(self) -> bool {
        failures()[self as usize].is_some_and(|series| series.has_lasted(Instant::now()))
    }
}

/// Writes what a server has run out of and what to do, as the rest of a sentence that begins with the server.
impl fmt::Display for Resource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Files => {
                "has run out of file descriptors: raise its limit of open files (LimitNOFILE, ulimit -n), or the \
                 machine's fs.file-max"
            }
            Self::Threads => {
                "cannot start threads: raise its limit of processes (TasksMax, a container's pids limit, ulimit -u)"
            }
            Self::Ports => {
                "has run out of ephemeral ports: find the program that holds them with ss -tanp, or widen \
                 net.ipv4.ip_local_port_range"
            }
        })
    }
}

impl Failures {
    fn extended(series: Option<Self>, now: Instant) -> Self {
        let first = series.filter(|series| now - series.last < LASTS).map_or(now, |series| series.first);
        Self { first, last: now }
    }

    fn has_lasted(self, now: Instant) -> bool {
        self.last - self.first >= LASTS && now - self.last < LASTS
    }
}

/// The first resource that this process has lacked for [`LASTS`].
pub fn exhausted() -> Option<Resource> {
    Resource::ALL.into_iter().find(|resource| resource.is_exhausted())
}

/// Whether `error` says that the process or the machine has no free file descriptor.
pub fn is_out_of_files(error: &io::Error) -> bool {
    error.raw_os_error().is_some_and(|code| TOO_MANY_FILES.contains(&code))
}

/// Records or logs why a listener could not accept a connection.
pub fn note_failed_accept(error: &io::Error) {
    if is_out_of_files(error) {
        Resource::Files.note_failure();
    } else {
        tracing::warn!("a connection could not be accepted: {error}: check the machine's memory and network");
    }
}

fn failures() -> MutexGuard<'static, [Option<Failures>; Resource::ALL.len()]> {
    FAILURES.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shortage_counts_only_while_its_failures_continue() {
        let start = Instant::now();
        let at = |ms: u64| start + Duration::from_millis(ms);
        let counts = |failures: &[u64], now| {
            let series = failures.iter().fold(None, |series, ms| Some(Failures::extended(series, at(*ms))));
            series.unwrap().has_lasted(at(now))
        };
        assert!(!counts(&[0, 1_000, 1_900], 2_500), "too brief");
        assert!(counts(&[0, 1_000, 2_000], 3_900));
        assert!(!counts(&[0, 1_000, 2_000], 4_000), "it has ended");
        assert!(!counts(&[0, 2_000, 4_000, 6_000], 6_000), "single failures");
    }
}
