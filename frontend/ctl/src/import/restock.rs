//! Sets the stock of existing items to the quantities in a file, in a store below level 6.
//!
//! # Why no stock is set twice
//!
//! Setting it again would return units that were sold since. So each row is compared with the store only once. The
//! necessary changes are noted before any of them is sent. Each has a key, and the condition that the item is still as
//! it was read. After an interruption, the next run sends the noted changes again and does not compare their rows. A
//! change that was made before gives its first answer while the store remembers its key, and fails its condition after
//! that.

use std::io;

use futures::{StreamExt, TryStreamExt, stream};

use super::{check::Faults, progress::Tracker, rows::Unreadable};
use crate::{
    http::{RequestError, Store},
    key,
    legacy_stock::{self, Change, ChangeResult, ReadItem},
};

/// Requests at the same time.
pub(super) const AT_A_TIME: usize = 16;
/// The store remembers a key for at least so many revisions, however much time has passed.
const REMEMBERED: u64 = 1000;

/// Why the setting of stock stopped.
#[derive(Debug)]
pub enum Stopped {
    Failed(RequestError),
    /// An item has holds, and the store is below level 6.
    Held(String),
    /// These rows count fewer units than are held.
    BelowHeld(Faults),
    /// The progress file cannot be written.
    NotSaved(io::Error),
    /// The file has changed since the check.
    Changed(Unreadable),
}

/// Sends the changes that an earlier run left in doubt.
pub(super) async fn resume(store: &Store, tracker: &mut Tracker) -> Result<(), Stopped> {
    let left = std::mem::take(&mut tracker.stock_progress().in_doubt);
    send_all(store, tracker, left, true).await
}

/// Sets the stock for the next rows of the file, given as item number and quantity.
pub(super) async fn set(store: &Store, tracker: &mut Tracker, wanted: &[(u64, u64)]) -> Result<(), Stopped> {
    let changes = compare(store, wanted).await?;
    tracker.stock_progress().rows += wanted.len() as u64;
    send_all(store, tracker, changes, false).await
}

/// Reads an item, and refuses one with holds.
async fn read(store: &Store, item_number: u64) -> Result<Option<ReadItem>, Stopped> {
    let item = legacy_stock::read(store, item_number).await.map_err(Stopped::Failed)?;
    item.as_ref().map_or(Ok(()), ReadItem::check_no_holds).map_err(Stopped::Held)?;
    Ok(item)
}

/// The changes that give items these quantities. New items get theirs when they are added.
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

/// Sends changes, and new ones for items that are sold meanwhile. `were_sent`: whether an earlier run may have sent them.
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
                // The item was withdrawn. Its row will be refused later, with its line.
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

/// New changes for items that somebody else changed in between.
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
