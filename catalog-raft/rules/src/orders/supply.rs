//! The source from which a purchase gets its units.

use catalog_model::ItemNumber;

use crate::{context::Context, rows::StoredHold};

/// Where a purchase gets its units from.
#[derive(Clone, Copy)]
pub(crate) enum Supply<'a> {
    /// From the current stock, including the units of `replaced`, a live hold that the purchase releases.
    Stock { replaced: Option<&'a StoredHold> },
    /// From the current stock, bypassing any waiting list, even before the sale opens or while it is paused.
    Ahead,
    /// From a waiting list, when units become available.
    List,
}

impl<'a> Supply<'a> {
    pub const FREE: Self = Self::Stock { replaced: None };

    /// Whether the item has a waiting list whose customers take priority over this purchase.
    pub fn waits_for(self, context: &Context<'_>, item_number: ItemNumber) -> bool {
        matches!(self, Self::Stock { .. }) && context.selling.waiting.count(item_number) > 0
    }

    pub fn replaced(self) -> Option<&'a StoredHold> {
        if let Self::Stock { replaced } = self { replaced } else { None }
    }
}
