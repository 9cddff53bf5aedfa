//! `archive status`: reports what can be recovered, judging only by the names of the archived objects. It needs no
//! decryption key, and does not download the objects.

use archive::{History, format_time};
use archiver::timeline;
use catalog_model::Revision;
use plain_text::grouped;
use serde::Serialize;
use server_kit::table::table;

use super::survey::{Subject, Survey};
use crate::{
    failure::Failure,
    output::{Output, spinner},
};

#[derive(Debug, Serialize)]
struct Status {
    url: String,
    histories: Vec<HistoryStatus>,
    /// The state of the running store, or `None` if no replica responds.
    store: Option<StoreStatus>,
    /// Why the newest state cannot be recovered, or `None` if it can.
    problem: Option<String>,
    warnings: Vec<String>,
}

#[derive(Debug, Serialize)]
struct HistoryStatus {
    id: String,
    restored_from: Option<String>,
    rolled_back_from: Option<String>,
    last_revision: Revision,
    last_write: Option<String>,
    /// The last time at which an archiver confirmed that the archive had all writes.
    complete_at: Option<String>,
    /// When the last successful trial recovery (drill) ended.
    last_drill: Option<String>,
    bases: usize,
    segments: usize,
    bytes: u64,
    spans: Vec<SpanStatus>,
    /// The ranges of revisions after the first full backup that cannot be recovered.
    gaps: Vec<Gap>,
}

#[derive(Debug, Serialize)]
struct SpanStatus {
    first: Revision,
    last: Revision,
    from: String,
    to: String,
}

#[derive(Debug, Serialize)]
struct Gap {
    first: Revision,
    last: Revision,
}

/// The history and revision that the running store had when the listing of the archive began.
#[derive(Debug, Serialize)]
struct StoreStatus {
    history: String,
    revision: Revision,
    /// How many of the store's revisions are not recoverable from the archive yet. `None` if nothing is recoverable.
    lag: Option<u64>,
}

pub(super) async fn status(mut out: Output, subject: &Subject) -> Result<(), Failure> {
    let store = &subject.store;
    let unreadable = |error: anyhow::Error| Failure::unavailable(format_args!("{error:#}"));
    let Survey { mut all, current, running, problem } = subject.survey(None).await.map_err(unreadable)?;
    let progress = spinner("segments");
    for (at, history) in all.iter_mut().enumerate() {
        // List the log segments from one daily base to the next, so that progress can be shown. The survey has already
        // listed the end of the current history.
        let end = (current != Some(at)).then_some(None);
        let bounds = Vec::from_iter(history.bases.iter().map(|base| Some(base.name.revision)).chain(end));
        let mut after = 0;
        for upto in bounds {
            let before = history.segments.len();
            history.list_segments(store, after, upto).await.map_err(unreadable)?;
            progress.inc(history.segments.len().saturating_sub(before) as u64);
            after = upto.unwrap_or(after);
        }
    }
    progress.finish_and_clear();
    let own = current.map(|at| &all[at]);
    let mut warnings = Vec::from_iter(all.iter().filter_map(|history| history.outlives_restore(&all)));
    warnings.extend(running.and(own).and_then(|own| timeline::replaced(own, &all)));
    let running = running.map(|(id, revision)| {
        let recoverable = own.map(|history| history.usable(subject.keys).recoverable()).filter(|last| *last > 0);
        StoreStatus { history: id.to_string(), revision, lag: recoverable.map(|last| revision.saturating_sub(last)) }
    });
    let histories = all.iter().map(of_history).collect();
    let status = Status { url: store.to_string(), histories, store: running, problem, warnings };
    if out.is_json() {
        out.json(&status)?;
    } else {
        print(&mut out, &status, subject.keys.is_some())?;
    }
    out.flush()?;
    status.problem.map_or(Ok(()), |problem| Err(Failure::refused(problem)))
}

fn of_history(history: &History) -> HistoryStatus {
    let usable = history.usable(None);
    let parent = || history.parent().map(|parent| parent.to_string());
    let objects = history.bases.iter().map(|it| &it.object).chain(history.segments.iter().map(|it| &it.object));
    let span = |span: &archive::Span| SpanStatus {
        first: span.first,
        last: span.last,
        from: format_time(span.first_ms),
        to: format_time(span.last_ms),
    };
    HistoryStatus {
        id: history.id.to_string(),
        restored_from: if history.follows_rollback() { None } else { parent() },
        rolled_back_from: if history.follows_rollback() { parent() } else { None },
        last_revision: history.end(),
        last_write: Some(history.last_write_ms()).filter(|time_ms| *time_ms > 0).map(format_time),
        complete_at: history.heartbeat().map(|heartbeat| format_time(heartbeat.time_ms)),
        last_drill: history.last_drill_ms(false).map(format_time),
        bases: history.bases.len(),
        segments: history.segments.len(),
        bytes: objects.map(|object| object.bytes).sum(),
        gaps: usable.gaps(history.end()).into_iter().map(|(first, last)| Gap { first, last }).collect(),
        spans: usable.spans().iter().map(span).collect(),
    }
}

fn print(out: &mut Output, status: &Status, has_layout: bool) -> Result<(), Failure> {
    if status.histories.is_empty() {
        out.line(format_args!("{} is empty", status.url))?;
    }
    for history in &status.histories {
        let restored = history.restored_from.as_ref().map(|id| format!(", restored from {id}"));
        let rolled_back = history.rolled_back_from.as_ref().map(|id| format!(", rolled back from {id}"));
        let parent = restored.or(rolled_back).unwrap_or_default();
        let [bases, segments, megabytes] =
            [history.bases as u64, history.segments as u64, history.bytes.div_ceil(1_000_000)].map(grouped);
        out.line(format_args!("history {}{parent}: bases {bases}, segments {segments}, {megabytes} MB", history.id))?;
        let row =
            |span: &SpanStatus| [span.from.clone(), span.to.clone(), span.first.to_string(), span.last.to_string()];
        let rows = Vec::from_iter(history.spans.iter().map(row));
        if rows.is_empty() {
            out.line("nothing can be recovered without a base")?;
        } else {
            out.line(table(["FROM", "TO", "FIRST REVISION", "LAST REVISION"], &rows))?;
        }
        for Gap { first, last } in &history.gaps {
            out.line(format_args!("gap: revisions {first} to {last} cannot be recovered"))?;
        }
        if let Some(time) = &history.last_drill {
            out.line(format_args!("the last good drill was at {time}"))?;
        }
        if status.store.as_ref().is_some_and(|store| store.history != history.id) {
            out.line("this is not the store's history: it stays, with its customers' names, until you delete it")?;
        }
    }
    status.warnings.iter().try_for_each(|warning| out.line(format_args!("warning: {warning}")))?;
    match &status.store {
        // Omit the lag: after a rollback, a lag of 0 would wrongly suggest that the archive is up to date.
        Some(StoreStatus { history, revision, lag: Some(0) }) if status.problem.is_some() => {
            out.line(format_args!("the store is at revision {revision} of history {history}"))
        }
        Some(StoreStatus { history, revision, lag: Some(lag) }) => out.line(format_args!(
            "the store is at revision {revision} of history {history}; the archive is {lag} behind"
        )),
        Some(StoreStatus { history, .. }) => {
            out.line(format_args!("the store's history {history} is not archived yet"))
        }
        None if has_layout => out.line("no replica can be asked, so the lag is unknown: see catalogctl status"),
        None => Ok(()),
    }
}
