//! The flusher in a simulation: a task whose syncs take as long as those of the simulated disk.

use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

use super::{Flush, QUEUE, Syncing};
use crate::threads as simulation;

/// The queue of the simulated sync task. The task ends with its simulated host, even if requests are pending.
#[derive(Debug)]
pub(super) struct Worker(UnboundedSender<Flush>);

impl Worker {
    #[allow(clippy::unnecessary_wraps, reason = "the thread's start can fail")]
    pub(super) fn start(syncing: Syncing) -> std::io::Result<Self> {
        let (sender, receiver) = unbounded_channel();
        tokio::spawn(run(syncing, receiver));
        Ok(Self(sender))
    }

    pub(super) fn send(&self, flush: Flush) -> bool {
        self.0.send(flush).is_ok()
    }
}

async fn run(mut syncing: Syncing, mut receiver: UnboundedReceiver<Flush>) {
    let mut batch = Vec::new();
    while receiver.recv_many(&mut batch, QUEUE).await > 0 {
        // A sync may or may not cover what is written while it runs.
        let before = simulation::coin_toss();
        if before {
            syncing.sync(batch.len());
        }
        let running = syncing.db.syncs().begin();
        simulation::sync_time(syncing.db.dir()).await;
        drop(running);
        if !before {
            syncing.sync(batch.len());
        }
        syncing.notify(&mut batch);
    }
}
