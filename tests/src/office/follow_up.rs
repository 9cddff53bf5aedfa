//! Reads what an event, a journal entry or a response has just told of, at any front end.

use serde_json::Value;

use super::caller::Caller;
use crate::history::reports::FollowUp;

/// The read for the `data` of an event, if that is an item or names an order.
pub(super) fn of(source: &Value, revision: &Value, data: &Value) -> Option<FollowUp> {
    let (path, min_revision, told) = match data["order"].as_str() {
        Some(order) => (format!("/v1/orders/{order}"), 0, 0),
        None => {
            (format!("/v1/items/{}", data["item_number"].as_u64()?), revision.as_u64()?, data["revision"].as_u64()?)
        }
    };
    Some(FollowUp { source: source.as_str()?.to_owned(), path, min_revision, told, found: None })
}

/// Follows up on an event, on the response to that, and on the newest entry.
pub(super) async fn run(caller: &mut Caller, event: FollowUp) -> anyhow::Result<Vec<FollowUp>> {
    let first = read(caller, event).await?;
    let (source, told) = (format!("the read after {}", first.source), first.found.unwrap_or(0));
    let second = read(caller, FollowUp { source, told, min_revision: caller.revision, ..first.clone() }).await?;
    let mut done = vec![first, second];
    let entry = caller.get("/v1/journal?order=newest&limit=1").await?.body["entries"][0].clone();
    if let Some(wanted) = of(&entry["cursor"], &entry["revision"], &entry) {
        done.push(read(caller, wanted).await?);
    }
    Ok(done)
}

async fn read(caller: &mut Caller, wanted: FollowUp) -> anyhow::Result<FollowUp> {
    caller.revision = wanted.min_revision;
    let reply = caller.get(&wanted.path).await?.unless(&["no-such-order", "no-such-item"])?;
    Ok(FollowUp { found: reply.and_then(|reply| reply.body["revision"].as_u64()), ..wanted })
}
