//! Sets stock below feature level 6, where the store has no count command: reads the item, then adds the difference, on
//! the condition that the item has not changed.
//!
//! This is only correct if the item has no holds, because buying a hold does not change the item. Creating a hold does
//! change it, so it is enough to check for holds after reading the item.

use http_api::json::{Item, ItemChange};
use serde::{Deserialize, Serialize};

use crate::{
    http::{RequestError, Store, StoreRequest},
    stock,
};

/// The note that is printed if the store is too old to accept `--reason`.
pub const REASON_IGNORED: &str = "--reason is ignored, because the store is below level 6: see catalogctl upgrade";

/// An item as it was read, with the entity tag that makes a later stock change conditional.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReadItem {
    pub item: Item,
    /// The store's revision when the item was read.
    pub revision: u64,
    held: u64,
    etag: String,
}

/// A conditional change of an item's stock. It takes effect once, however often it is sent: the store first recognises
/// the idempotency key, and once it has forgotten the key, the condition fails.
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

/// The result of a conditional change of stock.
#[derive(Debug, Clone, PartialEq)]
pub enum ChangeResult {
    /// The item now has the wanted quantity.
    Done(Box<Item>),
    /// Somebody has bought or changed the item since it was read. Nothing was done, unless the store has forgotten the
    /// key of an earlier attempt.
    Conflict,
}

/// Reads an item and its held units with linearizable reads. Returns `None` if the item does not exist.
pub async fn read(store: &Store, item_number: u64) -> Result<Option<ReadItem>, RequestError> {
    let answer = match store.send(&StoreRequest::get(format!("/v1/items/{item_number}?read=linearizable"))).await {
        Err(RequestError::Refused { problem, .. }) if matches!(problem.status, 404 | 410) => return Ok(None),
        other => other?,
    };
    let unexpected = || RequestError::Unavailable("the response is not an item: check the address".to_owned());
    let item = answer.json().map_err(|_| unexpected())?;
    let (revision, etag) = answer.revision.zip(answer.etag).ok_or_else(unexpected)?;
    let held = stock::read(store, item_number).await?.map_or(0, |stock| stock.held);
    Ok(Some(ReadItem { item, revision, held, etag }))
}

impl ReadItem {
    /// Fails if the item has held units, because its stock then cannot be set safely below feature level 6.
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

    /// Returns the change that sets the item's stock to `quantity`, or `None` if the item already has that quantity.
    pub fn change_to(&self, quantity: u64, key: String) -> Option<Change> {
        // The casts cannot overflow, because both quantities are at most 2^53.
        let add_quantity = quantity as i64 - self.item.quantity as i64;
        let Self { item: Item { item_number, .. }, revision, .. } = *self;
        let if_match = self.etag.clone();
        (add_quantity != 0).then_some(Change { item_number, quantity, revision, add_quantity, if_match, key })
    }
}

impl Change {
    /// Sends the stock change. `was_sent` says whether an earlier run may have sent it.
    pub async fn send(&self, store: &Store, was_sent: bool) -> Result<ChangeResult, RequestError> {
        let change = ItemChange { add_quantity: Some(self.add_quantity.into()), ..ItemChange::default() };
        let body = serde_json::to_vec(&change).expect("a struct of numbers is always JSON");
        let request =
            StoreRequest::patch(format!("/v1/items/{}", self.item_number), body, &self.key).if_match(&self.if_match);
        match store.send(&request.repeated(was_sent)).await {
            Ok(answer) => answer
                .json()
                .map(ChangeResult::Done)
                .map_err(|_| RequestError::Unknown("the response is not an item".to_owned())),
            Err(RequestError::Refused { problem, .. }) if problem.code == "changed-since" => Ok(ChangeResult::Conflict),
            Err(error) => Err(error),
        }
    }
}
