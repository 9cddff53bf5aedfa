//! The columns of an item file.

/// The columns of every export, in the order in which they are written.
pub const COLUMNS: [&str; 5] = ["item_number", "title", "topic", "cost", "quantity"];

/// The columns that an export appends if they are in use, after `held` and `per_customer`.
pub const PROFILE_COLUMNS: [&str; 9] =
    ["sku", "barcode", "product", "options", "source_id", "attributes", "tracked", "on_sale", "opens_at"];

/// Columns of an export, if an item has such units. They are no goods, so no other column includes them.
pub(crate) const BALANCE_COLUMNS: [&str; 2] = ["promised", "owed"];

/// See [`Field::KeptForOwed`](crate::field::Field::KeptForOwed).
pub(crate) const KEPT_COLUMN: &str = "kept_for_owed";

/// See [`Field::Unsold`](crate::field::Field::Unsold). With several locations, each has its own, such as `unsold:north`.
pub(crate) const UNSOLD_COLUMN: &str = "unsold";

/// A column of an export that is made to be edited: see [`StoredItem::state`](crate::StoredItem::state).
pub(crate) const STATE_COLUMN: &str = "exported_state";

/// A column that the reader knows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Column {
    ItemNumber,
    Title,
    Topic,
    Cost,
    /// Units on sale.
    Quantity,
    /// Units in live holds.
    Held,
    /// The sum of `Quantity` and `Held`, which it can replace.
    OnHand,
    PerCustomer,
    /// Of `Cost`.
    Currency,
}

impl Column {
    pub const ALL: [Self; 9] = [
        Self::ItemNumber,
        Self::Title,
        Self::Topic,
        Self::Cost,
        Self::Quantity,
        Self::Held,
        Self::OnHand,
        Self::PerCustomer,
        Self::Currency,
    ];

    pub fn name(self) -> &'static str {
        match self {
            Self::ItemNumber | Self::Title | Self::Topic | Self::Cost | Self::Quantity => COLUMNS[self as usize],
            Self::Held => "held",
            Self::OnHand => "on_hand",
            Self::PerCustomer => "per_customer",
            Self::Currency => "currency",
        }
    }
}
