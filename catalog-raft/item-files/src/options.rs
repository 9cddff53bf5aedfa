//! What the user says about a file, where the file does not say it.

use encoding_rs::Encoding;
use money::Decimal;

use crate::ColumnChoice;

/// What the user says about a file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Options {
    pub columns: Vec<ColumnChoice>,
    /// The encoding of a text without a byte-order mark.
    pub encoding: Option<&'static Encoding>,
    pub decimal: Option<Decimal>,
    /// The location whose stock counts.
    pub location: Option<String>,
    /// What to do with all locations instead.
    pub locations: Option<AllLocations>,
    /// The sheet of a workbook.
    pub sheet: Option<String>,
    /// The store's location that gets the stock, whatever the file calls it.
    pub into: Option<String>,
    pub count: Option<CountKind>,
    /// Whether headers in other languages are read even if the file can be imported without them.
    pub translates: bool,
    /// Whether a quantity of 9.4 is 9.
    pub rounds_down: bool,
    pub skips_bad_rows: bool,
    /// Whether a price of 11.888 is 11.89.
    pub rounds_prices: bool,
    /// Whether a row is not on sale if its status is neither a yes nor a no.
    pub hides_unknown_status: bool,
    pub blank_stock: Option<BlankStock>,
    pub changed_items: Option<ChangedItems>,
    /// Whether the quantities have arrived, and are added to the stock. Nothing else is read then.
    pub is_delivery: bool,
    /// Whether the units of a delivery are those that were promised.
    pub has_arrived: Option<bool>,
    pub zero_price: Option<ZeroPrice>,
    /// Whether rows that repeat a key, or have only a title, are items of their own.
    pub separates_rows: bool,
    /// Whether `20.00 plus VAT` is a price of 20.00.
    pub ignores_price_words: bool,
    /// Whether `> 10` is a stock of 10.
    pub ignores_stock_words: bool,
    /// Whether a row comes in without its price or stock if that is no number.
    pub clears_bad_values: bool,
    /// Whether cells beyond the end of a text file's header are columns without headings.
    pub reads_extra_cells: bool,
    /// Whether the columns that are in question were left out, only to find further questions.
    pub is_probe: bool,
}

/// What a price of 0 means.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ZeroPrice {
    Free,
    /// The item has no price yet.
    Missing,
}

/// What a new item gets whose cell for the stock is empty.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BlankStock {
    Zero,
    Untracked,
}

/// What becomes of an item that was changed after the export that is now imported.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ChangedItems {
    Keep,
    Overwrite,
}

/// Whether a file's quantities include the units that are sold and not shipped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CountKind {
    OnShelf,
    WithoutCommitted,
}

/// How a file's stock at several locations comes in.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AllLocations {
    /// Each at the store's location of that name.
    Each,
    Sum,
}
