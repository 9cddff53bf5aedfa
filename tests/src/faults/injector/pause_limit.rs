//! Resumes a paused server in time while the injector is busy.
//!
//! A step such as filling a disk can take many seconds. A front end that stayed paused meanwhile would make its clients
//! time out, and `liveness` would blame the store.

use std::{
    sync::mpsc::{RecvTimeoutError, Sender, channel},
    time::Duration,
};

use cluster_config::launch::Process;
use rustix::process::Signal;

/// Dropping it cancels the timer.
#[derive(Debug)]
pub(super) struct PauseLimit {
    _cancel: Sender<()>,
}

impl PauseLimit {
    pub fn start(process: Process, longest: Duration) -> Self {
        let (cancel, cancelled) = channel();
        std::thread::spawn(move || {
            if cancelled.recv_timeout(longest) == Err(RecvTimeoutError::Timeout) {
                process.signal(Signal::CONT).expect("a process that we paused can be resumed");
            }
        });
        Self { _cancel: cancel }
    }
}

#[cfg(test)]
mod tests {
    use cluster_config::launch::State;

    use super::*;
    use crate::eventually;

    #[tokio::test]
    async fn a_pause_ends_without_the_injector() {
        let child = tokio::process::Command::new("sleep").arg("600").kill_on_drop(true).spawn().unwrap();
        let process = Process::of(child.id().unwrap()).unwrap();
        let is = async |state| (process.state() == Some(state)).then_some(()).ok_or("it is not");
        process.signal(Signal::STOP).unwrap();
        eventually("it is paused", || is(State::Paused)).await;
        let _limit = PauseLimit::start(process, Duration::from_millis(10));
        eventually("it runs", || is(State::Running)).await;
    }
}
