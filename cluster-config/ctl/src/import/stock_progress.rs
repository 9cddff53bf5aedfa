//! The part of an import's progress file that tracks `--stock set`.

use std::{collections::BTreeSet, fmt, time::SystemTime};

use serde::{Deserialize, Serialize};

use crate::{cli::CountOptions, failure::Failure, output::many};

/// How far an import with `--stock set` has got in setting stock.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StockProgress {
    /// The number of rows whose stock counts are finished.
    pub(super) rows: u64,
    /// The stock changes whose outcome is unknown, in a stored progress file of an import into a store below feature
    /// level 6. They are reported as `unsure`.
    pub(super) in_doubt: Vec<StoredChange>,
    /// The batch of counts for the next rows, if it may have been sent and its outcome is unknown.
    pub(super) pending: Option<PendingCount>,
    /// Number of holds that counts have ended.
    #[serde(default)]
    pub ended_holds: u64,
    /// Number of items whose stock was changed.
    pub set: u64,
    /// The numbers of the items that somebody else changed while the import was interrupted. It is unknown whether
    /// their stock was set.
    pub unsure: Vec<u64>,
    /// The numbers of the items that were not counted, because their stock changed during the import.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub moved: BTreeSet<u64>,
}

/// A change of one item's stock, as old progress files have it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct StoredChange {
    pub item_number: u64,
}

/// Everything that is needed to send a batch of counts again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct PendingCount {
    pub key: String,
    pub sent_at: SystemTime,
    pub options: CountOptions,
    pub counts: Vec<Count>,
}

/// The stock count of one item at one location, as saved in the progress file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Count {
    pub item_number: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
    /// Whether `on_hand` and `before.on_hand` are everything on the shelf, including units that are sold but not
    /// shipped.
    #[serde(default)]
    pub is_shelf: bool,
    #[serde(default)]
    pub without_committed: bool,
    /// The figure that the store must still have. Progress files of earlier releases have one only for count sheets.
    #[serde(default, rename = "if_on_shelf", skip_serializing_if = "Option::is_none")]
    pub condition: Option<u64>,
    #[serde(default)]
    pub starts_tracking: bool,
    pub on_hand: u64,
    /// The item's stock as it was read before the count.
    pub before: ItemStock,
}

impl Count {
    /// Whether both count the same item at the same location.
    pub fn has_shelf_of(&self, other: &Self) -> bool {
        self.item_number == other.item_number && self.location == other.location
    }
}

/// The stock of an item in the store.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ItemStock {
    pub on_hand: u64,
    pub held: u64,
    /// The revision of the item's last change.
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
    /// Fails with the numbers of the items whose stock a finished import has left alone.
    pub fn check_complete(&self) -> Result<(), Failure> {
        let items = Vec::from_iter(self.unsure.iter().chain(&self.moved).map(u64::to_string)).join(", ");
        let next = format!("so it was left alone; count these items, and use catalogctl set-stock: {items}");
        if !self.unsure.is_empty() {
            let what = "it is unknown whether the stock of some items was set before the interruption";
            Err(Failure::unknown(format_args!("{what}, {next}")))
        } else if !self.moved.is_empty() {
            Err(Failure::refused(format_args!("the stock of some items changed during the import, {next}")))
        } else {
            Ok(())
        }
    }

    /// Whether the import has started to set stock, or may have.
    pub fn is_begun(&self) -> bool {
        self.rows > 0 || self.pending.is_some()
    }
}
