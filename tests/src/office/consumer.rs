//! A consumer of the journal. It reads pages and streams from any front end, and keeps crashing: it drops its
//! connection and what it has not processed, and remembers only its cursor.

use std::time::Duration;

use anyhow::{Context, ensure};
use rand::RngExt;
use reqwest::Method;
use serde::Deserialize;
use tokio::time::timeout;

use super::caller::{Caller, POLL_MS};
use crate::{history::reports::Consumed, sse};

#[derive(Deserialize)]
struct Page {
    entries: Vec<Consumed>,
    next: String,
    more: bool,
}

pub(super) async fn run(mut caller: Caller) -> anyhow::Result<()> {
    while !caller.is_stopped() {
        // The cursor alone must be enough, also at a replica that is behind it.
        caller.revision = 0;
        if caller.rng.random_ratio(1, 4) {
            let lifetime = Duration::from_millis(caller.rng.random_range(100..1500));
            timeout(lifetime, follow(&mut caller)).await.unwrap_or(Ok(()))?;
        } else {
            read_page(&mut caller).await?;
        }
        caller.pause(POLL_MS).await;
    }
    Ok(())
}

/// Reads to the end of the journal.
pub(super) async fn catch_up(caller: &mut Caller) -> anyhow::Result<()> {
    loop {
        let path = next_page(caller, 1000) + "&read=linearizable";
        let Page { entries, next, more } = caller.get(&path).await?.success()?.parse()?;
        ensure!(!more || caller.history().cursor.as_ref() != Some(&next), "{path} makes no progress");
        commit(caller, entries, next);
        if !more {
            return Ok(());
        }
    }
}

fn next_page(caller: &Caller, limit: u32) -> String {
    let after = caller.history().cursor.as_ref().map(|cursor| format!("&after={cursor}"));
    format!("/v1/journal?limit={limit}{}", after.unwrap_or_default())
}

/// Stores entries and the cursor in one step, as a consumer's database would.
fn commit(caller: &Caller, entries: Vec<Consumed>, cursor: String) {
    let mut history = caller.history();
    history.consumed.extend(entries);
    history.cursor = Some(cursor);
}

async fn read_page(caller: &mut Caller) -> anyhow::Result<()> {
    let limit = [1, 7, 100, 1000, 1000][caller.rng.random_range(0..5)];
    let path = next_page(caller, limit);
    let Page { mut entries, mut next, .. } = caller.get(&path).await?.success()?.parse()?;
    if !entries.is_empty() && caller.rng.random_ratio(1, 3) {
        let last = caller.rng.random_range(0..entries.len());
        entries.truncate(last + 1);
        next.clone_from(&entries[last].cursor);
    }
    commit(caller, entries, next);
    Ok(())
}

/// Follows the stream until it breaks.
async fn follow(caller: &mut Caller) -> anyhow::Result<()> {
    let Some(cursor) = caller.history().cursor.clone() else { return Ok(()) };
    let url = caller.url("/v1/journal");
    let request = caller.shared.http.request(Method::GET, &url).header("accept", "text/event-stream");
    let Ok(mut response) = request.header("last-event-id", &cursor).send().await else { return Ok(()) };
    ensure!(response.status() != 410, "{url} does not know the cursor {cursor}");
    let mut text = String::new();
    while let Ok(Some(chunk)) = response.chunk().await {
        text.push_str(&String::from_utf8_lossy(&chunk));
        while let Some(message) = sse::take_message(&mut text) {
            let field = |name: &str| sse::field(&message, name);
            ensure!(!message.contains("cursor-gone"), "{url} does not know a cursor: {message}");
            if field("event") == Some("entry") {
                let (id, data) = field("id").zip(field("data")).with_context(|| format!("{url} sent {message}"))?;
                commit(caller, vec![serde_json::from_str(data)?], id.to_owned());
            }
        }
    }
    Ok(())
}
