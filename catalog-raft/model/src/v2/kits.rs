//! Kits: items that have no stock of their own, and are sold as their parts.

use std::sync::Arc;

use crate::{ItemNumber, record};

/// The most parts of one kit.
pub const MAX_PARTS: usize = 30;
/// The most kits that one item can be part of. A sale of the item may rewrite each of them.
pub const MAX_KITS_OF_PART: usize = 100;

record! {
    /// A part to give to a kit. Several for one item are added up.
    #[non_exhaustive]
    pub struct NewPart: Request {
        /// The item, which must not be a kit.
        item_number: ItemNumber,
        /// Its units in one kit, at least 1.
        quantity: u64,
    }
    optional {
        /// Names the item in place of `item_number`, which is 0 then. It may be the SKU of another row of the same import.
        sku: Option<Arc<str>> = (tag 1, level 10),
    }
}

record! {
    /// A part of a kit, with its present names.
    #[non_exhaustive]
    pub struct KitPart: Response {
        /// The item.
        item_number: ItemNumber,
        /// Its units in one kit.
        quantity: u64,
    }
    optional {
        /// Its title; `None` if it was withdrawn.
        title: Option<Arc<str>> = (tag 1, level 10),
        /// Its SKU.
        sku: Option<Arc<str>> = (tag 2, level 10),
    }
}
