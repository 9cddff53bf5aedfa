//! Lets a handler record the timing and result of its write, for the request log in `request_log.rs`.
//!
//! A connection handles one request at a time, so its requests share one `Trace`. A request that writes nothing never
//! touches the `Trace`.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use catalog_model::{CommandId, v2::Outcome};
use catalog_net::timing::Timing;
use http_api::backend::{Decided, NotPlaced};
use tokio::time::Instant;
use tracing::Instrument;

tokio::task_local! {
    static CURRENT: Arc<Trace>;
}

/// Records the latest write that was requested on a connection, for the request log.
#[derive(Debug, Default)]
pub(super) struct Trace {
    logs_commands: bool,
    write: Mutex<Option<Write>>,
}

#[derive(Debug, Clone)]
pub(super) struct Write {
    pub began: Instant,
    pub commands: usize,
    /// The id of the write's first command. For a channel's report, the id of the reported order once that is known.
    pub id: CommandId,
    /// How long each stage of the write took. `None` until the write has finished.
    pub timing: Option<Timing>,
    /// The error of the first command that got no outcome, if any.
    pub failure: Option<NotPlaced>,
}

impl Trace {
    pub fn new(logs_commands: bool) -> Self {
        Self { logs_commands, write: Mutex::default() }
    }

    /// The write of the request that started at `began`. `None` if that request wrote nothing.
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

/// Runs `connection` with `trace` as the task-local trace in which its handlers record their writes.
pub(super) fn scope<F: Future>(trace: Arc<Trace>, connection: F) -> impl Future<Output = F::Output> {
    CURRENT.scope(trace, connection)
}

/// Carries the current request's trace and span over to `handling`, a handler that will run on another task.
pub(super) fn inherit<F: Future>(handling: F) -> impl Future<Output = F::Output> {
    scope(CURRENT.try_with(Arc::clone).unwrap_or_default(), handling.in_current_span())
}

/// If the layout has `log_requests`, logs that the current request sends `command`. The order server and the leader log
/// the same command id. It links their lines, because commands are forwarded in batches without the HTTP headers.
pub fn note_command(command: CommandId) {
    if CURRENT.try_with(|trace| trace.logs_commands).unwrap_or(false) {
        tracing::info!(%command, "sending a command");
    }
}

/// Records that the current request sends the commands `ids`, and calls [`note_command`] for each.
pub fn begin_write(ids: impl ExactSizeIterator<Item = CommandId> + Clone) {
    let _outside_a_request = CURRENT.try_with(|trace| {
        let write = |id| Write { began: Instant::now(), commands: ids.len(), id, timing: None, failure: None };
        *trace.write() = ids.clone().next().map(write);
        if trace.logs_commands {
            ids.for_each(note_command);
        }
    });
}

/// Records the timing and results of the commands that were passed to [`begin_write`].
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
