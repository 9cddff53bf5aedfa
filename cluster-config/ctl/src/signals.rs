//! Handles the signals that interrupt a long-running command.

use std::io;

use tokio::signal::unix::{SignalKind, signal};

/// Completes on Ctrl-C or SIGTERM. The call installs the handlers, so a signal before the first poll counts too.
pub fn interrupted() -> impl Future<Output = io::Result<()>> {
    let interrupt = signal(SignalKind::interrupt());
    let terminate = signal(SignalKind::terminate());
    async move {
        let mut interrupt = interrupt?;
        let mut terminate = terminate?;
        tokio::select! {
            _ = interrupt.recv() => Ok(()),
            _ = terminate.recv() => Ok(()),
        }
    }
}
