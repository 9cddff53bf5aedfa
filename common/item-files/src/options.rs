//! The import options, with which the user specifies what a file leaves unclear.

use std::str::FromStr;

use encoding_rs::Encoding;
use money::Decimal;

use crate::{ColumnChoice, HeadingRows};

/// The user's options: what the file is for, and how to read it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Options {
    pub existing: Option<ExistingItems>,
    pub stock: Option<StockUse>,
    /// Whether counts record missing units as owed. Otherwise a row that counts fewer units than are sold or held is
    /// a bad row.
    pub accepts_shortage: bool,
    /// Whether counts end the holds for which too few units remain.
    pub ends_holds: bool,
    pub columns: Vec<ColumnChoice>,
    /// The encoding of a text file that has no byte-order mark.
    pub encoding: Option<&'static Encoding>,
    pub decimal: Option<Decimal>,
    /// The one location in the file whose stock is read.
    pub location: Option<String>,
    /// How to import the stock of all locations, as an alternative to `location`.
    pub locations: Option<AllLocations>,
    /// The name of the workbook's sheet to read.
    pub sheet: Option<String>,
    /// The store's location that receives the stock, regardless of the location's name in the file.
    pub into: Option<String>,
    pub count: Option<CountKind>,
    /// Whether headings in other languages are recognised even if the file could be imported without them.
    pub translates: bool,
    /// Whether fractional quantities are rounded down, so that 9.4 becomes 9.
    pub rounds_down: bool,
    pub skips_bad_rows: bool,
    /// Whether prices with too many decimals are rounded, so that 11.888 becomes 11.89.
    pub rounds_prices: bool,
    /// Whether a row whose status is neither yes nor no is imported as not on sale.
    pub hides_unknown_status: bool,
    pub blank_stock: Option<BlankStock>,
    pub changed_items: Option<ChangedItems>,
    /// Whether a delivery contains the units that were already on sale as promised (preorder) units.
    pub has_arrived: Option<bool>,
    pub zero_price: Option<ZeroPrice>,
    /// Whether rows that repeat a key, or have only a title, are imported as separate items.
    pub separates_rows: bool,
    /// Whether words after a price are ignored, so that `20.00 plus VAT` is read as 20.00.
    pub ignores_price_words: bool,
    /// Whether words and signs around a quantity are ignored, so that `> 10` is read as 10.
    pub ignores_stock_words: bool,
    /// Whether a row whose price or quantity is not a number is imported without that value.
    pub clears_bad_values: bool,
    /// Whether a title is cut to its first line, and to the length that the store accepts.
    pub shortens_titles: bool,
    /// Whether an item whose rows have different prices gets the highest.
    pub takes_highest_price: bool,
    /// Whether cells to the right of a text file's last heading are accepted as columns without headings.
    pub reads_extra_cells: bool,
    /// Whether this is a trial reading that skips the columns in question, only to discover further questions.
    pub is_probe: bool,
    /// Whether all sheets with a similar header are read, as an alternative to `sheet`.
    pub reads_all_sheets: bool,
    pub header_row: Option<HeaderRow>,
    /// The rows below the header that are not items.
    pub heading_rows: Vec<HeadingRows>,
    /// Whether a row that repeats an earlier row exactly is left out.
    pub drops_identical_rows: bool,
}

impl Options {
    /// Whether the file's quantities are added to the stock, and no other values are imported.
    pub fn is_delivery(&self) -> bool {
        matches!(self.stock, Some(StockUse::Add | StockUse::AddAgain))
    }

    /// Whether the file is a price list or a count, which adds no items and changes no texts.
    pub(crate) fn only_updates(&self) -> bool {
        self.existing == Some(ExistingItems::Prices) || !self.reads_prices() && !self.is_delivery()
    }

    pub(crate) fn reads_prices(&self) -> bool {
        !self.is_delivery() && (self.existing.is_some() || self.stock != Some(StockUse::Set))
    }

    pub(crate) fn reads_stock(&self) -> bool {
        self.existing != Some(ExistingItems::Prices) || self.stock == Some(StockUse::Set)
    }
}

/// What an import does with the items that the store has already, apart from their stock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ExistingItems {
    Refuse,
    /// They stay as they are, and the other rows are added.
    Keep,
    /// They get the file's prices, and the other rows are skipped.
    Prices,
    /// They get the values of all columns, and the other rows are added.
    Update,
}

/// What a file's quantities do to the stock of existing items.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StockUse {
    Keep,
    Set,
    Add,
    /// As `Add`, although a recent delivery had mostly the same rows.
    AddAgain,
}

/// Where the user says that the header is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HeaderRow {
    Line(u64),
    /// The first row is an item.
    Missing,
}

impl FromStr for HeaderRow {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text.parse() {
            Ok(line @ 1..) => Ok(Self::Line(line)),
            _ if text == "none" => Ok(Self::Missing),
            _ => Err("write a line number, or none"),
        }
    }
}

/// How an import interprets a price of 0.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ZeroPrice {
    Free,
    /// The item has no price yet.
    Missing,
}

/// How an import treats a new item for which the file has no quantity.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BlankStock {
    Zero,
    Untracked,
}

/// What an import of an export does with an item that has changed in the store since the export.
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

/// How a file's stock at several locations is imported.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AllLocations {
    /// Each location's stock goes to the store's location with the same name.
    Each,
    Sum,
}
