//! Kits: items that have no stock of their own, and are sold as their parts.

use std::sync::Arc;

use crate::{ItemNumber, record};

/// The maximum number of parts in one kit (bundle).
pub const MAX_PARTS: usize = 30;
/// The maximum number of kits that one item can be a part of. The limit bounds the work of a sale, which may have to
/// update each of those kits.
pub const MAX_KITS_OF_PART: usize = 100;

record! {
    /// A part in the definition of a kit (bundle). Several parts with the same item are added up.
    #[non_exhaustive]
    pub struct NewPart: Request {
        /// The part's item, which must not be a kit itself.
        item_number: ItemNumber,
        /// The number of units of the part in one kit, at least 1.
        quantity: u64,
    }
    optional {
        /// Identifies the part by SKU instead of by number. If this is set, `item_number` is 0. The SKU may belong to
        /// another row of the same import.
        sku: Option<Arc<str>> = (tag 1, level 10),
    }
}

record! {
    /// A part of a kit (bundle), with the part's current title and SKU.
    #[non_exhaustive]
    pub struct KitPart: Response {
        /// The number of the item.
        item_number: ItemNumber,
        /// The number of units of the part in one kit.
        quantity: u64,
    }
    optional {
        /// The part's title; `None` if its item was withdrawn.
        title: Option<Arc<str>> = (tag 1, level 10),
        /// The item's SKU.
        sku: Option<Arc<str>> = (tag 2, level 10),
    }
}
