//! Processor time of a process.

use std::{fs, time::Duration};

/// Clock ticks per second in `/proc`. All supported Linux systems use this value.
const TICKS: u64 = 100;

/// Processor time used so far, in user and kernel mode.
pub fn used(pid: i32) -> Duration {
    let text = fs::read_to_string(format!("/proc/{pid}/stat")).expect("the process runs");
    // The second field is the name in parentheses and may contain spaces. The text after it begins with field 3; the
    // times are fields 14 and 15.
    let (_, rest) = text.rsplit_once(')').expect("a name in parentheses");
    let fields: Vec<&str> = rest.split_ascii_whitespace().collect();
    let ticks = |field: usize| fields[field - 3].parse::<u64>().expect("a number of ticks");
    Duration::from_millis((ticks(14) + ticks(15)) * 1000 / TICKS)
}
