//! Lets a handler say what became of its write, for the line of `request_log.rs`.
//!
//! A connection handles one request at a time, so its requests share one `Trace`, and a request that writes nothing
//! never touches it.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use catalog_model::{CommandId, v2::Outcome};
use catalog_net::timing::Timing;
use http_api::backend::{Decided, NotPlaced};
use tokio::time::Instant;
use tracing::Instrument;

tokio::task_local! {
    static CURRENT: Arc<Trace>;
}

/// The latest write of a connection.
#[derive(Debug, Default)]
pub(super) struct Trace {
    logs_commands: bool,
    write: Mutex<Option<Write>>,
}

#[derive(Debug, Clone)]
pub(super) struct Write {
    pub began: Instant,
    pub commands: usize,
    /// The id of the first command, or of the channel's order that it has reported.
    pub id: CommandId,
    /// `None` until it has ended.
    pub timing: Option<Timing>,
    /// Why the first command without an outcome has none.
    pub failure: Option<NotPlaced>,
}

impl Trace {
    pub fn new(logs_commands: bool) -> Self {
        Self { logs_commands, write: Mutex::default() }
    }

    /// The write of the request that `began` then.
    pub fn write_since(&self, began: Instant) -> Option<Write> {
        self.write().as_ref().filter(|write| write.began >= began).cloned()
    }

    pub fn has_failed_since(&self, began: Instant) -> bool {
        self.write().as_ref().is_some_and(|write| write.failure.is_some() && write.began >= began)
    }

    fn write(&self) -> MutexGuard<'_, Option<Write>> {
        self.write.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Drives a connection whose handlers write to `trace`.
pub(super) fn scope<F: Future>(trace: Arc<Trace>, connection: F) -> impl Future<Output = F::Output> {
    CURRENT.scope(trace, connection)
}

/// Keeps the trace and the span of the current request for a handler that moves to another task.
pub(super) fn inherit<F: Future>(handling: F) -> impl Future<Output = F::Output> {
    scope(CURRENT.try_with(Arc::clone).unwrap_or_default(), handling.in_current_span())
}

/// With `log_requests`, logs that the current request sends this command. The order server and the leader log its id
/// too: commands travel in batches, and headers do not.
pub fn note_command(command: CommandId) {
    if CURRENT.try_with(|trace| trace.logs_commands).unwrap_or(false) {
        tracing::info!(%command, "sending a command");
    }
}

/// Notes that the current request sends these commands. It includes [`note_command`].
pub fn begin_write(ids: impl ExactSizeIterator<Item = CommandId> + Clone) {
    let _outside_a_request = CURRENT.try_with(|trace| {
        let write = |id| Write { began: Instant::now(), commands: ids.len(), id, timing: None, failure: None };
        *trace.write() = ids.clone().next().map(write);
        if trace.logs_commands {
            ids.for_each(note_command);
        }
    });
}

/// Notes what became of the commands of [`begin_write`].
pub fn end_write(timing: &Timing, results: &[Decided]) {
    let _outside_a_request = CURRENT.try_with(|trace| {
        let Some(write) = &mut *trace.write() else { return };
        write.timing = Some(*timing);
        write.failure = results.iter().find_map(|result| result.as_ref().err()).cloned();
        if let [Ok(placed)] = results
            && let Outcome::Reported(details) = placed.answer.outcome.plain()
        {
            write.id = details.order.id;
        }
    });
}
