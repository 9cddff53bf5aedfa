//! The columns of an item file.

/// The columns of every export, in the order in which they are written.
pub const COLUMNS: [&str; 5] = ["item_number", "title", "topic", "cost", "quantity"];

/// The columns that an export appends if they are in use, after `held` and `per_customer`.
pub const PROFILE_COLUMNS: [&str; 9] =
    ["sku", "barcode", "product", "options", "source_id", "attributes", "tracked", "on_sale", "opens_at"];

/// The export columns for promised and owed units, written if any item has such units. These units do not physically
/// exist, so no other column includes them.
pub(crate) const BALANCE_COLUMNS: [&str; 2] = ["promised", "owed"];

/// The name of the export column for [`Field::KeptForOwed`](crate::mapping::field::Field::KeptForOwed).
pub(crate) const KEPT_COLUMN: &str = "kept_for_owed";

/// The name of the export column for [`Field::Unsold`](crate::mapping::field::Field::Unsold). With several locations,
/// there is one column for each, such as `unsold:north`.
pub(crate) const UNSOLD_COLUMN: &str = "unsold";

/// The column that holds each item's hash in an export meant for editing: see
/// [`StoredItem::state`](crate::StoredItem::state).
pub(crate) const STATE_COLUMN: &str = "exported_state";

/// The column that marks a file as guarded: its texts have [apostrophes inside them](crate::writing::guard), which an
/// import removes.
pub(crate) const GUARD_COLUMN: &str = "formula_guard";
