//! Sets stock below level 6, where the store has no count: reads the item, then changes its stock by the difference, on
//! the condition that the item has not changed.
//!
//! This is only correct without holds, because buying a hold does not change the item. Making one does, so it is enough
//! to look for holds after reading the item.

use http_api::json::{Item, ItemChange};
use serde::{Deserialize, Serialize};

use crate::{
    http::{RequestError, Store, StoreRequest},
    stock,
};

/// The note for a `--reason` that cannot be sent.
pub const REASON_IGNORED: &str = "--reason is ignored, because the store is below level 6";

/// An item as it was read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReadItem {
    pub item: Item,
    /// The revision of the read.
    pub revision: u64,
    held: u64,
    etag: String,
}

/// A change of stock. It takes effect once, however often it is sent: the store remembers the key, and after that the
/// condition fails.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    pub item_number: u64,
    /// The stock after the change.
    pub quantity: u64,
    /// The revision at which the item was read.
    pub revision: u64,
    add_quantity: i64,
    if_match: String,
    key: String,
}

/// The result of a change.
#[derive(Debug, Clone, PartialEq)]
pub enum ChangeResult {
    /// The stock has the wanted quantity.
    Done(Box<Item>),
    /// Somebody has bought or changed the item since it was read. Nothing was done, unless the store has forgotten the
    /// key of an earlier attempt.
    Conflict,
}

/// Reads an item, linearizable. `None` if it does not exist.
pub async fn read(store: &Store, item_number: u64) -> Result<Option<ReadItem>, RequestError> {
    let answer = match store.send(&StoreRequest::get(format!("/v1/items/{item_number}?read=linearizable"))).await {
        Err(RequestError::Refused { problem, .. }) if matches!(problem.status, 404 | 410) => return Ok(None),
        other => other?,
    };
    let unexpected = || RequestError::Unavailable("the answer is not an item: check the address".to_owned());
    let item = answer.json().map_err(|_| unexpected())?;
    let (revision, etag) = answer.revision.zip(answer.etag).ok_or_else(unexpected)?;
    let held = stock::read(store, item_number).await?.map_or(0, |stock| stock.held);
    Ok(Some(ReadItem { item, revision, held, etag }))
}

impl ReadItem {
    /// Checks that the stock can be set.
    pub fn check_no_holds(&self) -> Result<(), String> {
        if self.held == 0 {
            return Ok(());
        }
        Err(format!(
            "item {}: {} units are held, and a count under holds needs level 6: wait for the holds to end, or upgrade the \
             servers and run catalogctl upgrade finish",
            self.item.item_number, self.held
        ))
    }

    /// The change that sets the stock to `quantity`. `None` if it has that quantity.
    pub fn change_to(&self, quantity: u64, key: String) -> Option<Change> {
        // Both are at most 2^53.
        let add_quantity = quantity as i64 - self.item.quantity as i64;
        let item_number = self.item.item_number;
        let revision = self.revision;
        let if_match = self.etag.clone();
        (add_quantity != 0).then_some(Change { item_number, quantity, revision, add_quantity, if_match, key })
    }
}

impl Change {
    /// Sends the change. `was_sent`: whether an earlier run may have sent it.
    pub async fn send(&self, store: &Store, was_sent: bool) -> Result<ChangeResult, RequestError> {
        let change = ItemChange { add_quantity: Some(self.add_quantity.into()), ..ItemChange::default() };
        let body = serde_json::to_vec(&change).expect("a struct of numbers is always JSON");
        let request =
            StoreRequest::patch(format!("/v1/items/{}", self.item_number), body, &self.key).if_match(&self.if_match);
        match store.send(&request.repeated(was_sent)).await {
            Ok(answer) => answer
                .json()
                .map(ChangeResult::Done)
                .map_err(|_| RequestError::Unknown("the answer is not an item".to_owned())),
            Err(RequestError::Refused { problem, .. }) if problem.code == "changed-since" => Ok(ChangeResult::Conflict),
            Err(error) => Err(error),
        }
    }
}
