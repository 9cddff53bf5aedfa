//! Each kind of fault on real processes, and a short run of random faults.

mod archive;
mod clock;
mod counts;
mod damage;
mod disk;
mod exhaustion;
mod full_disk;
mod hostile;
mod large_requests;
mod network;
mod office;
mod overload;
mod pipelining;
mod processes;
mod restore;
mod seeded;
mod sick_machine;
mod silent_leader;
mod skus;
mod slow_orders;
mod stalls;

/// Resident memory of a process in kilobytes, or 0 if it has ended.
fn resident_kilobytes(pid: i32) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
    line.and_then(|line| line.trim().trim_end_matches(" kB").parse().ok()).unwrap_or(0)
}
