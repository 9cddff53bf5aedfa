//! Sets the stock of existing items to the quantities in a file, in a store below feature level 6.
//!
//! # Why no stock is set twice
//!
//! Setting the stock again would bring back units that were sold since. So each row is compared with the store only
//! once, and the resulting changes are saved before any of them is sent. Each change has an idempotency key, and the
//! condition that the item has not changed since it was read. After an interruption, the next run sends the saved
//! changes again without comparing their rows. A change that was already made returns its original response while the
//! store remembers its key, and fails its condition after that.

use std::io;

use futures::{StreamExt, TryStreamExt, stream};

use super::{check::Faults, progress::Tracker, rows::Unreadable};
use crate::{
    http::{RequestError, Store},
    key,
    legacy_stock::{self, Change, ChangeResult, ReadItem},
};

/// The most concurrent requests while setting stock.
pub(super) const AT_A_TIME: usize = 16;
/// The store remembers an idempotency key for at least this many revisions, however much time has passed.
const REMEMBERED: u64 = 1000;

/// Why an import stopped while setting stock.
#[derive(Debug)]
pub enum Stopped {
    Failed(RequestError),
    /// An item has holds, so a store below feature level 6 cannot set its stock. The text is the error message.
    Held(String),
    /// These rows count fewer units than are held.
    BelowHeld(Faults),
    /// The progress file cannot be written.
    NotSaved(io::Error),
    /// The imported file has changed since it was validated.
    Changed(Unreadable),
}

/// Resends the stock changes whose outcome an earlier run did not learn.
pub(super) async fn resume(store: &Store, tracker: &mut Tracker) -> Result<(), Stopped> {
    let left = std::mem::take(&mut tracker.stock_progress().in_doubt);
    send_all(store, tracker, left, true).await
}

/// Sets the stock for the next rows of the file, given as pairs of item number and quantity.
pub(super) async fn set(store: &Store, tracker: &mut Tracker, wanted: &[(u64, u64)]) -> Result<(), Stopped> {
    let changes = compare(store, wanted).await?;
    tracker.stock_progress().rows += wanted.len() as u64;
    send_all(store, tracker, changes, false).await
}

/// Reads an item, or returns `None` if it does not exist. Fails if the item has holds.
async fn read(store: &Store, item_number: u64) -> Result<Option<ReadItem>, Stopped> {
    let item = legacy_stock::read(store, item_number).await.map_err(Stopped::Failed)?;
    item.as_ref().map_or(Ok(()), ReadItem::check_no_holds).map_err(Stopped::Held)?;
    Ok(item)
}

/// Returns the stock changes that give existing items the `wanted` quantities. New items are skipped, because they get
/// their stock when they are added.
async fn compare(store: &Store, wanted: &[(u64, u64)]) -> Result<Vec<Change>, Stopped> {
    let changes: Vec<Option<Change>> = stream::iter(wanted.to_vec())
        .map(|(item_number, quantity)| async move {
            let item = read(store, item_number).await?;
            Ok::<_, Stopped>(item.and_then(|item| item.change_to(quantity, key::fresh())))
        })
        .buffered(AT_A_TIME)
        .try_collect()
        .await?;
    Ok(changes.into_iter().flatten().collect())
}

/// Sends stock changes, and retries with a fresh change for each item that was modified in the meantime. `were_sent`
/// says whether an earlier run may have sent `changes`.
async fn send_all(
    store: &Store,
    tracker: &mut Tracker,
    mut changes: Vec<Change>,
    mut were_sent: bool,
) -> Result<(), Stopped> {
    loop {
        tracker.stock_progress().in_doubt.clone_from(&changes);
        tracker.save().map_err(Stopped::NotSaved)?;
        if changes.is_empty() {
            return Ok(());
        }
        let mut under_way = stream::iter(changes.clone())
            .map(|change| async move { (change.send(store, were_sent).await, change) })
            .buffer_unordered(AT_A_TIME);
        let mut conflicts = Vec::new();
        let mut failed = None;
        while let Some((result, change)) = under_way.next().await {
            match result {
                Ok(ChangeResult::Done(_)) => tracker.stock_progress().set += 1,
                Ok(ChangeResult::Conflict) => {
                    conflicts.push(change);
                    continue;
                }
                // The item was withdrawn. Skip it here: its row is reported later, with its line number, when the rows
                // are sent.
                Err(RequestError::Refused { problem, .. }) if matches!(problem.status, 404 | 410) => {}
                Err(other) => {
                    failed = Some(other);
                    break;
                }
            }
            tracker.stock_progress().in_doubt.retain(|other| *other != change);
        }
        drop(under_way);
        if let Some(error) = failed {
            tracker.save().map_err(Stopped::NotSaved)?;
            return Err(Stopped::Failed(error));
        }
        changes = retry_conflicts(store, tracker, conflicts, were_sent).await?;
        were_sent = false;
    }
}

/// Rereads the items whose conditional changes failed, and returns new changes for them. If the store may have
/// forgotten whether an earlier run made a change, its item is recorded as unsure instead.
async fn retry_conflicts(
    store: &Store,
    tracker: &mut Tracker,
    conflicts: Vec<Change>,
    were_sent: bool,
) -> Result<Vec<Change>, Stopped> {
    let mut changes = Vec::new();
    for change in conflicts {
        let Some(item) = read(store, change.item_number).await? else { continue };
        let is_forgotten = were_sent && item.revision > change.revision + REMEMBERED;
        match item.change_to(change.quantity, key::fresh()) {
            Some(_) if is_forgotten => tracker.stock_progress().unsure.push(change.item_number),
            Some(change) => changes.push(change),
            None => {}
        }
    }
    Ok(changes)
}
