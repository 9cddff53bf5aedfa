//! A process, identified by its id and its start time, because ids are reused.

use std::{ffi::OsString, fmt, os::unix::ffi::OsStrExt};

use rustix::process::{Pid, Signal, getpriority_process, kill_process, setpriority_process};

/// A process on this machine, identified by its pid and start time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Process {
    pid: Pid,
    /// Start time in clock ticks after boot.
    started: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum State {
    Running,
    Paused,
}

impl Process {
    /// The process that currently has the id `pid`, if any.
    pub fn of(pid: u32) -> Option<Self> {
        let pid = Pid::from_raw(i32::try_from(pid).ok()?)?;
        // A zombie still has its `/proc` entry. Return it too, so that the caller learns that the process was started.
        let (started, _) = stat(pid)?;
        Some(Self { pid, started })
    }

    /// Finds a running process whose command line ends with `words`. An interpreter may precede them.
    pub fn of_command(words: &[OsString]) -> Option<Self> {
        let wanted = Vec::from_iter(words.iter().flat_map(|word| word.as_bytes().iter().copied().chain([0])));
        let ids = procfs::process::all_processes().ok()?.flatten().map(|process| process.pid.unsigned_abs());
        // procfs would drop empty arguments, and refuse paths that are not UTF-8.
        let is_it = |id: &u32| {
            let line = std::fs::read(format!("/proc/{id}/cmdline")).unwrap_or_default();
            line.strip_suffix(wanted.as_slice()).is_some_and(|before| before.last().is_none_or(|byte| *byte == 0))
        };
        ids.filter(is_it).find_map(Self::of).filter(Self::is_alive)
    }

    /// Parses the pid and start time that [`fmt::Display`] writes. Further words are ignored.
    pub fn parse(text: &str) -> Option<Self> {
        let mut words = text.split_ascii_whitespace();
        let pid = Pid::from_raw(words.next()?.parse().ok()?)?;
        Some(Self { pid, started: words.next()?.parse().ok()? })
    }

    pub fn pid(self) -> i32 {
        self.pid.as_raw_nonzero().get()
    }

    /// Whether the process is running or paused; `None` if it has exited.
    pub fn state(self) -> Option<State> {
        match stat(self.pid)? {
            (started, _) if started != self.started => None,
            (_, 'Z' | 'X' | 'x') => None,
            (_, 'T' | 't') => Some(State::Paused),
            _ => Some(State::Running),
        }
    }

    /// Whether the process is running or paused, as opposed to having exited.
    pub fn is_alive(&self) -> bool {
        self.state().is_some()
    }

    /// Sends `signal` to the process. Succeeds without effect if the process has already exited.
    pub fn signal(self, signal: Signal) -> std::io::Result<()> {
        if !self.is_alive() {
            return Ok(());
        }
        match kill_process(self.pid, signal) {
            Ok(()) | Err(rustix::io::Errno::SRCH) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    /// Gives all threads of the process the caller's priority, if the caller may raise priorities.
    ///
    /// The last thread to exit frees the process's memory, ports and locks. On a busy machine that is a low-priority
    /// thread, which can wait many seconds for a processor.
    pub fn hurry(self) {
        let Ok(priority) = getpriority_process(None) else { return };
        let process = procfs::process::Process::new(self.pid()).ok().filter(|_| self.is_alive());
        let threads = process.and_then(|process| process.tasks().ok()).into_iter().flatten().flatten();
        for thread in threads.filter_map(|thread| Pid::from_raw(thread.tid)) {
            let _ = setpriority_process(Some(thread), priority);
        }
    }
}

impl fmt::Display for Process {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.pid(), self.started)
    }
}

/// The start time and the state letter of a process.
fn stat(pid: Pid) -> Option<(u64, char)> {
    let stat = procfs::process::Process::new(pid.as_raw_nonzero().get()).ok()?.stat().ok()?;
    Some((stat.starttime, state_of_process(stat.state, stat.num_threads)))
}

/// The kernel's state letter describes only the main thread. A zombie with other threads counts as running: ports and
/// locks are held until the last thread exits, which can take a while for a low-priority thread.
fn state_of_process(main_thread: char, threads: i64) -> char {
    if main_thread == 'Z' && threads > 1 { 'R' } else { main_thread }
}

#[cfg(test)]
mod tests {
    use rustix::process::{Pid, geteuid, getpriority_process, setpriority_process};

    #[test]
    fn root_raises_the_priority_of_a_process_and_others_leave_it() {
        let mut child = std::process::Command::new("sleep").arg("60").spawn().unwrap();
        let pid = Some(Pid::from_child(&child));
        setpriority_process(pid, 19).unwrap();
        let may_raise = geteuid().is_root() && setpriority_process(pid, 18).is_ok();
        super::Process::of(child.id()).unwrap().hurry();
        let priority = getpriority_process(pid).unwrap();
        child.kill().unwrap();
        child.wait().unwrap();
        assert!(priority == getpriority_process(None).unwrap() || (!may_raise && priority == 19), "{priority}");
    }

    #[test]
    fn a_process_runs_until_its_last_thread_has_ended() {
        assert_eq!([2, 1].map(|threads| super::state_of_process('Z', threads)), ['R', 'Z']);
    }
}
