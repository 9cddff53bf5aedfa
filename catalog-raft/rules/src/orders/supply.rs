//! Which units a purchase may have.

use catalog_model::ItemNumber;

use crate::{context::Context, rows::StoredHold};

/// Where the units of a purchase are to come from.
#[derive(Clone, Copy)]
pub(crate) enum Supply<'a> {
    /// From stock now, once `replaced`, a live hold, is released.
    Stock { replaced: Option<&'a StoredHold> },
    /// From stock now, whoever waits, and also before the opening or during a pause.
    Ahead,
    /// From a waiting list, later.
    List,
}

impl<'a> Supply<'a> {
    pub const FREE: Self = Self::Stock { replaced: None };

    /// Whether others wait for the item's quantity, and come first.
    pub fn waits_for(self, context: &Context<'_>, item_number: ItemNumber) -> bool {
        matches!(self, Self::Stock { .. }) && context.selling.waiting.count(item_number) > 0
    }

    pub fn replaced(self) -> Option<&'a StoredHold> {
        if let Self::Stock { replaced } = self { replaced } else { None }
    }
}
