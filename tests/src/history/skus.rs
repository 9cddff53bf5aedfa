//! What clients did and saw who move SKUs, order by them, and switch tracking.

use uuid::Uuid;

use super::{Item, Revision};

/// The items that these clients add, with their stock. The last one runs out.
pub const VARIANTS: [(Item, u64); 3] = [(201, 1_000_000), (202, 1_000_000), (203, 5)];

/// Whether an item is one of [`VARIANTS`].
pub fn is_variant(item: Item) -> bool {
    VARIANTS.iter().any(|(variant, _)| *variant == item)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SkuCommand {
    /// Adds [`VARIANTS`] without SKUs, unless they are there.
    Create,
    /// Sets or removes the SKU of one item.
    Assign(Item, Option<char>),
    /// Sets the SKUs of all items in one batch.
    AssignAll([char; 3]),
    /// Switches tracking without a count.
    Track(Item, bool),
    /// Counts the unsold units, and turns tracking on.
    CountAndTrack(Item, u64),
    Order(char, u64),
}

/// What became of a write.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SkuOutcome {
    Changed,
    /// The order has this item, with this SKU.
    Sold(Item, char),
    /// Likewise, and its units stay on the shelf because shipments are on.
    Committed(Item, char),
    /// The code of the refusal.
    Refused(String),
}

/// A write, or a later retry of it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SkuWrite {
    pub key: Uuid,
    pub command: SkuCommand,
    /// Where and how it was decided; `None` if the client never learnt that.
    pub decision: Option<(Revision, SkuOutcome)>,
}

/// An item, as a page shows it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, serde::Deserialize)]
pub struct Variant {
    pub item_number: Item,
    pub sku: Option<char>,
    pub quantity: u64,
    /// Absent while it is tracked.
    pub tracked: Option<bool>,
}

/// A page that was read.
#[derive(Debug, Clone, PartialEq, Eq, serde::Deserialize)]
pub struct SkuRead {
    /// The SKU that was looked up; `None` for all items.
    pub sku: Option<char>,
    /// The revision of the page.
    pub revision: Revision,
    pub items: Vec<Variant>,
}
