//! `archive status`: what can be recovered, by the names in the store. It needs no key, and does not read the objects.

use std::time::Duration;

use archive::{
    History, HistoryId, Store, format_time,
    wire::{Request, Response},
};
use catalog_model::Revision;
use cluster_config::Layout;
use futures::future::join_all;
use serde::Serialize;
use server_kit::{security::transport, table::table, text::grouped};
use tokio::time::timeout;

use crate::{
    archiver::Link,
    failure::Failure,
    output::{Output, spinner},
};

/// How long a replica may take to tell its position.
const TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Debug, Serialize)]
struct Status {
    url: String,
    histories: Vec<HistoryStatus>,
    /// `None` if no replica responds.
    store: Option<StoreStatus>,
}

#[derive(Debug, Serialize)]
struct HistoryStatus {
    id: String,
    restored_from: Option<String>,
    bases: usize,
    segments: usize,
    bytes: u64,
    spans: Vec<SpanStatus>,
    /// Revisions after the first base that cannot be recovered.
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

/// The running store, when the listing began.
#[derive(Debug, Serialize)]
struct StoreStatus {
    history: String,
    revision: Revision,
    /// Its revisions that cannot be recovered yet. `None` if none can.
    lag: Option<u64>,
}

pub(super) async fn status(mut out: Output, store: &Store, layout: Option<&Layout>) -> Result<(), Failure> {
    let unreadable = |error: anyhow::Error| Failure::unavailable(format_args!("{error:#}"));
    let running = match layout {
        Some(layout) => running(layout).await,
        None => None,
    };
    let (mut all, progress) = (History::all(store).await.map_err(unreadable)?, spinner("segments"));
    for history in &mut all {
        // Day by day, to show progress.
        let bounds = Vec::from_iter(history.bases.iter().map(|(base, _)| Some(base.revision)).chain([None]));
        let mut after = 0;
        for upto in bounds {
            let before = history.segments.len();
            history.list_segments(store, after, upto).await.map_err(unreadable)?;
            progress.inc((history.segments.len() - before) as u64);
            after = upto.unwrap_or(after);
        }
    }
    progress.finish_and_clear();
    let running = running.map(|(id, revision)| {
        let span = all.iter().find(|history| history.id == id).and_then(|history| history.spans().pop());
        StoreStatus { history: id.to_string(), revision, lag: span.map(|span| revision.saturating_sub(span.last)) }
    });
    let status = Status { url: store.to_string(), histories: all.iter().map(of_history).collect(), store: running };
    if out.is_json() {
        out.json(&status)?;
    } else {
        print(&mut out, &status, layout.is_some())?;
    }
    out.flush()
}

/// The history and the revision of the most advanced replica.
async fn running(layout: &Layout) -> Option<(HistoryId, Revision)> {
    let catalog = &transport::catalog_client(layout, "catalogctl", &transport::of_tool(layout).ok()?);
    let positions = catalog.replicas().map(|replica| async move {
        match timeout(TIMEOUT, Link::default().ask(catalog, replica, Request::Position { archived: None })).await {
            Ok(Ok(Response::Position(position))) => Some((position.history?, position.applied)),
            _ => None,
        }
    });
    join_all(positions).await.into_iter().flatten().max_by_key(|(_, applied)| *applied)
}

fn of_history(history: &History) -> HistoryStatus {
    let spans = history.spans();
    let next_firsts = spans.iter().skip(1).map(|span| span.first).chain([history.end() + 1]);
    let gaps = spans.iter().zip(next_firsts).map(|(span, next)| Gap { first: span.last + 1, last: next - 1 });
    let span = |span: &archive::Span| SpanStatus {
        first: span.first,
        last: span.last,
        from: format_time(span.first_ms),
        to: format_time(span.last_ms),
    };
    HistoryStatus {
        id: history.id.to_string(),
        restored_from: history.parent().map(|parent| parent.to_string()),
        bases: history.bases.len(),
        segments: history.segments.len(),
        bytes: history.bytes,
        gaps: gaps.filter(|gap| gap.first <= gap.last).collect(),
        spans: spans.iter().map(span).collect(),
    }
}

fn print(out: &mut Output, status: &Status, has_layout: bool) -> Result<(), Failure> {
    if status.histories.is_empty() {
        out.line(format_args!("{} is empty: start catalogctl archive run", status.url))?;
    }
    for history in &status.histories {
        let parent = history.restored_from.as_ref().map_or_else(String::new, |id| format!(", restored from {id}"));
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
        if status.store.as_ref().is_some_and(|store| store.history != history.id) {
            out.line("this is not the store's history: it stays, with its customers' names, until you delete it")?;
        }
    }
    match &status.store {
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
