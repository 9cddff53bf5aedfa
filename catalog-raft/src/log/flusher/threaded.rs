//! The background thread that syncs the database.

use std::{
    sync::mpsc::{Receiver, Sender, channel},
    thread::{self, JoinHandle},
};

use super::{Flush, QUEUE, Syncing};

/// The sync thread and its request queue.
#[derive(Debug)]
pub(super) struct Worker {
    sender: Option<Sender<Flush>>,
    thread: Option<JoinHandle<()>>,
}

impl Worker {
    pub(super) fn start(syncing: Syncing) -> std::io::Result<Self> {
        let (sender, receiver) = channel();
        let thread = thread::Builder::new().name("flusher".to_owned()).spawn(move || run(syncing, &receiver))?;
        Ok(Self { sender: Some(sender), thread: Some(thread) })
    }

    /// Queues a sync request. Returns false if the sync thread has ended.
    pub(super) fn send(&self, flush: Flush) -> bool {
        self.sender.as_ref().is_some_and(|sender| sender.send(flush).is_ok())
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        self.sender = None;
        if let Some(thread) = self.thread.take() {
            // If the thread panicked, the panic has already been printed.
            let _ = thread.join();
        }
    }
}

pub(super) fn run(mut syncing: Syncing, receiver: &Receiver<Flush>) {
    let mut batch = Vec::new();
    while let Ok(first) = receiver.recv() {
        batch.push(first);
        batch.extend(receiver.try_iter().take(QUEUE));
        syncing.sync(batch.len());
        syncing.notify(&mut batch);
    }
}
