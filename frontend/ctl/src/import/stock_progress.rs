//! The part of the progress file about setting stock.

use std::{fmt, time::SystemTime};

use serde::{Deserialize, Serialize};

use crate::{cli::CountOptions, legacy_stock::Change, output::many};

/// How far the setting of stock is.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StockProgress {
    /// Rows that were compared. Their items have the stock of the file, except for the changes in doubt.
    pub(super) rows: u64,
    /// Changes that may have been sent to a store below level 6.
    pub(super) in_doubt: Vec<Change>,
    /// The count of the next rows, if it may have been sent.
    pub(super) pending: Option<PendingCount>,
    /// Number of holds that counts have ended.
    #[serde(default)]
    pub ended_holds: u64,
    /// Number of items whose stock was changed.
    pub set: u64,
    /// Items that somebody else changed during an interruption, so it is unknown whether their stock was set.
    pub unsure: Vec<u64>,
}

/// Everything that is needed to send a batch of counts again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct PendingCount {
    pub key: String,
    pub sent_at: SystemTime,
    pub options: CountOptions,
    pub counts: Vec<Count>,
}

/// The count of one item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Count {
    pub item_number: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
    /// Whether the units here and in `before` are those on the shelf.
    #[serde(default)]
    pub is_shelf: bool,
    #[serde(default)]
    pub without_committed: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub if_on_shelf: Option<u64>,
    pub on_hand: u64,
    /// The item as it was read before the count.
    pub before: ItemStock,
}

/// The stock of an item in the store.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ItemStock {
    pub on_hand: u64,
    pub held: u64,
    /// Of the item's last change.
    pub revision: u64,
}

impl fmt::Display for StockProgress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the stock of {} was set", many(self.set, "item"))?;
        if self.ended_holds > 0 {
            write!(f, " (holds ended: {})", self.ended_holds)?;
        }
        Ok(())
    }
}

impl StockProgress {
    /// Whether anything is done, or may be done.
    pub fn is_begun(&self) -> bool {
        self.rows > 0 || self.pending.is_some()
    }
}
