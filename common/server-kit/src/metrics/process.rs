//! The standard `process_*` metrics. Only `/proc/self` is read, because the systemd units hide the rest of `/proc`.

use std::{
    sync::OnceLock,
    time::{Duration, SystemTime},
};

use catalog_net::shortage;
use procfs::process::Process;
use prometheus_client::metrics::counter::ConstCounter;
use rustix::{
    param::{clock_ticks_per_second, page_size},
    process::{Resource, getrlimit},
    time::{ClockId, clock_gettime},
};

use super::{Exposition, gauge};
use crate::memory::Usage;

/// The process's start time. Computed only once, because monitoring would take any change for a restart.
static STARTED: OnceLock<Duration> = OnceLock::new();

pub(crate) fn write(page: &mut Exposition<'_>) {
    let process = Process::myself().ok();
    let stat = process.as_ref().and_then(|process| process.stat().ok());
    let stat = stat.as_ref();
    let cpu = ConstCounter::new(clock(ClockId::ProcessCPUTime).as_secs_f64());
    page.single("process_cpu_seconds_total", "User and system CPU time.", Some(cpu));
    let open = process.and_then(|process| process.fd_count().ok()).map(|count| count as u64);
    let resident = stat.map(|stat| stat.rss * page_size() as u64);
    let usage = Usage::now();
    let help = "The memory limit of the cgroup that is closest to its limit. It is infinite if there is none.";
    page.number("process_memory_limit_bytes", help, usage.map_or(f64::INFINITY, |usage| usage.limit as f64));
    let used = usage.map(|usage| usage.used).or(resident);
    for (name, help, value) in [
        ("process_memory_used_bytes", "Memory that counts against the cgroup's limit, without the page cache.", used),
        ("process_resident_memory_bytes", "Resident memory.", resident),
        ("process_virtual_memory_bytes", "Virtual memory.", stat.map(|stat| stat.vsize)),
        ("process_open_fds", "Open file descriptors.", open),
        ("process_max_fds", "The limit of open file descriptors.", getrlimit(Resource::Nofile).current),
        ("process_threads", "Threads.", stat.map(|stat| stat.num_threads as u64)),
    ] {
        page.single(name, help, value.map(gauge));
    }
    let help = "Whether the server has run out of file descriptors, threads or ephemeral ports.";
    let exhausted = shortage::Resource::ALL.map(|resource| (resource.label(), resource.is_exhausted().into()));
    page.gauges("process_exhausted", help, "resource", exhausted);
    let started = stat.map(|stat| {
        *STARTED.get_or_init(|| {
            let boot = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().saturating_sub(clock(ClockId::Boottime));
            boot + Duration::from_millis(stat.starttime * 1000 / clock_ticks_per_second())
        })
    });
    page.seconds("process_start_time_seconds", "When the process started, in Unix time.", started);
}

fn clock(id: ClockId) -> Duration {
    clock_gettime(id).try_into().unwrap_or_default()
}
