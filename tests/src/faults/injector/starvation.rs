//! Gives a server only short turns on a processor, as a throttled container or an overcommitted host does.

use std::{
    sync::mpsc::{RecvTimeoutError, Sender, channel},
    time::Duration,
};

use cluster_config::launch::Process;
use rustix::process::Signal;

use crate::faults::sickness::STARVED_RUNS;

/// Dropping it lets the server run freely again.
#[derive(Debug)]
pub(super) struct Starvation {
    _end: Sender<()>,
}

impl Starvation {
    pub fn start(process: Process, pause: Duration) -> Self {
        let (end, ended) = channel();
        std::thread::spawn(move || {
            let goes_on_after = |time| ended.recv_timeout(time) == Err(RecvTimeoutError::Timeout);
            while goes_on_after(STARVED_RUNS) && process.signal(Signal::STOP).is_ok() {
                goes_on_after(pause);
                // The injector reports a server that has ended.
                let _ = process.signal(Signal::CONT);
            }
        });
        Self { _end: end }
    }
}
