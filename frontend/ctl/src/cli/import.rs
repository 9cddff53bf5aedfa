//! The arguments of `import`.

use std::path::PathBuf;

use clap::{Args, ValueEnum, value_parser};
use import_plan::{
    Choices, Shape, parse_all_locations, parse_arrived, parse_blank_stock, parse_changed_items, parse_count_kind,
    parse_decimal, parse_delivery, parse_encoding, parse_zero_price,
};
use item_files::{AllLocations, BlankStock, ChangedItems, ColumnChoice, CountKind, Encoding, Options, ZeroPrice};
use money::Decimal;
use serde::{Deserialize, Serialize};

use super::values::CountOptions;
use crate::prompt;

pub(super) const IMPORT: &str = "\
Import items, stock counts or a delivery from a file.

Exports of Shopify, WooCommerce, Square, Wix, Squarespace, BigCommerce, Lightspeed, Etsy, eBay, SumUp, Loyverse, Zoho and this store, \
and Google Merchant feeds, need no option. Other tables are read by the usual column names (name, SKU, price, qty, category, EAN), or by \
--column. For prices such as 12.50, set the shop's currency first, with catalogctl currency.

The import never guesses about prices, stock or what is on sale. In doubt it sends nothing, and prints its questions with a command to \
run next. Replace each option that has the word CHOOSE with your answer.

A row finds its item by its item_number, else its id or handle and options, else its SKU, else its title. A file without titles updates \
only the stock or prices of existing items. With --stock add, the file is a delivery: its units are added to existing items, and nothing \
else changes. The journal records the delivery, so that it is not added twice.

The store's own header is item_number,title,topic,cost,quantity, in any order and case, with cost in minor units. The optional column \
held is added to quantity, on_hand can replace both, and per_customer is the limit for each customer.

A column parts, with cells such as 6 x CAN; 1 x BOX, makes kits. If their parts are not rows of the same file, add \
--column parts=COLUMN.

The whole file is checked first. If a row is wrong, nothing is sent, unless you give --bad-rows skip. The rows are then sent in parts of \
up to 1,000, and each part is added as a whole or not at all. If a part fails, the finished parts stay.

After an interruption, run the same command again: the import continues where it stopped, and no row takes effect twice. It keeps its \
progress in FILE.import-progress and FILE.import-plan, and removes both when it is complete.

See docs/guides/import.md and docs/item-files.md in the manual.";

/// Arguments of `import`.
#[derive(Debug, Args)]
pub struct Import {
    /// The file: CSV, .xlsx, .xls, .ods or an XML product feed. - reads standard input, but then an interrupted import cannot continue
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// What to do with rows whose item exists. The default is refuse, and update for a file without titles
    #[arg(long, value_enum)]
    pub existing: Option<Existing>,
    /// What to do with the stock of existing items. The default is keep, and set for a file without titles. set needs
    /// --existing update
    #[arg(long, value_enum)]
    pub stock: Option<Stock>,
    /// How to read it.
    #[command(flatten)]
    pub reading: ReadingOptions,
    /// Round quantities such as 9.4 down
    #[arg(long, value_name = "HOW", value_parser = ["down"])]
    pub fractions: Option<String>,
    /// Round prices that have more decimals than the currency
    #[arg(long, value_name = "HOW", value_parser = ["nearest"])]
    pub round_prices: Option<String>,
    /// Import rows whose status is neither a yes nor a no as not on sale
    #[arg(long, value_name = "HOW", value_parser = ["hide"])]
    pub unknown_status: Option<String>,
    /// Take the amount alone from prices such as "20.00 plus VAT". Nothing is added to it
    #[arg(long, value_name = "HOW", value_parser = ["ignore"])]
    pub price_words: Option<String>,
    /// Take the number alone from quantities such as "> 10" or "12 pcs"
    #[arg(long, value_name = "HOW", value_parser = ["ignore"])]
    pub stock_words: Option<String>,
    /// Import a row whose price or stock is no number without that value. Without a price, even an existing item is
    /// taken off sale. Without stock, a new item has no units
    #[arg(long, value_name = "HOW", value_parser = ["clear"])]
    pub bad_values: Option<String>,
    /// What a price of 0 means. At a terminal you are asked; a script gets free, with a warning
    #[arg(long, value_name = "free|missing", value_parser = parse_zero_price)]
    pub zero_price: Option<ZeroPrice>,
    /// The stock of a new item whose stock cell is empty. At a terminal you are asked; a script gets untracked, with a warning
    #[arg(long, value_name = "zero|untracked", value_parser = parse_blank_stock)]
    pub blank_stock: Option<BlankStock>,
    /// What to do with items that have changed since the export. At a terminal you are asked; a script overwrites, with a warning
    #[arg(long, value_name = "keep|overwrite", value_parser = parse_changed_items)]
    pub changed_items: Option<ChangedItems>,
    /// With --stock add: the name of the delivery, such as the number of its note. By default, a name is derived from the rows
    #[arg(long, value_name = "NAME", value_parser = parse_delivery)]
    pub delivery: Option<String>,
    /// With --stock add: whether the delivery has the units that were promised
    #[arg(long, value_name = "yes|no", value_parser = parse_arrived)]
    pub arrived: Option<bool>,
    /// Skip the rows that have errors, and list them in FILE.skipped.csv
    #[arg(long, value_name = "HOW", value_parser = ["skip"])]
    pub bad_rows: Option<String>,
    /// Show what would be added and changed, and change nothing
    #[arg(long, conflicts_with = "dry_run")]
    pub preview: bool,
    /// Options of `--stock set`.
    #[command(flatten)]
    pub count: CountOptions,
    /// Only check the file, without asking the store
    #[arg(long)]
    pub dry_run: bool,
    /// Forget an interrupted import of this file, and start with the first row
    #[arg(long)]
    pub restart: bool,
    /// The most parts to send at the same time. New items without numbers are sent in order
    #[arg(long, value_name = "COUNT", default_value_t = 4, value_parser = value_parser!(u8).range(1..=16))]
    pub in_flight: u8,
}

/// What the user says about an item file.
#[derive(Debug, Args)]
pub struct ReadingOptions {
    /// Say what a column means: title=Bezeichnung, by position title=2, or title= for none. May be repeated
    #[arg(long, value_name = "FIELD=COLUMN")]
    pub column: Vec<ColumnChoice>,
    /// Read headers in other languages even if the file can be imported without them
    #[arg(long, value_name = "HOW", value_parser = ["translated"])]
    pub headers: Option<String>,
    /// Read cells beyond the end of the header as columns without headings
    #[arg(long, value_name = "HOW", value_parser = ["columns"])]
    pub extra_cells: Option<String>,
    /// Take rows that repeat a title or a SKU, or have no SKU, as items of their own
    #[arg(long, value_name = "yes", value_parser = ["yes"])]
    pub separate_rows: Option<String>,
    /// The encoding of a file that is not Unicode, such as windows-1252
    #[arg(long, value_name = "NAME", value_parser = parse_encoding)]
    pub encoding: Option<&'static Encoding>,
    /// The decimal separator, if the file does not show it: point or comma
    #[arg(long, value_name = "SEPARATOR", value_parser = parse_decimal)]
    pub decimal: Option<Decimal>,
    /// The location that was counted. If the file has several, the others are left out
    #[arg(long, value_name = "NAME")]
    pub location: Option<String>,
    /// all: keep the stock of each location of the file, and add those that the store lacks. sum: add them up
    #[arg(long, value_name = "all|sum", value_parser = parse_all_locations, conflicts_with = "location")]
    pub locations: Option<AllLocations>,
    /// The sheet of a workbook. The default is the first with known columns
    #[arg(long, value_name = "NAME")]
    pub sheet: Option<String>,
    /// The store's location that gets the stock, if the file has another name for it
    #[arg(long, value_name = "CODE")]
    pub into: Option<String>,
    /// Whether the quantities include the units that are sold and not shipped
    #[arg(long, value_name = "on-shelf|without-committed", value_parser = parse_count_kind)]
    pub count: Option<CountKind>,
}

/// What an import does with rows whose item exists.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Existing {
    /// Refuse the part of the file that contains the row
    Refuse,
    /// Leave the item as it is
    Keep,
    /// Give the item the values of all columns that the file has. Its stock stays
    Update,
}

/// What an import does with the stock of existing items.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Stock {
    /// Leave the stock as it is, because orders may have changed it since the file was written
    Keep,
    /// Set the units on hand to those of the row. The stock is set once, even if the import is interrupted and run again
    Set,
    /// Add the units of the row, as for a delivery. Prices and titles stay
    Add,
}

impl ReadingOptions {
    /// The same for the reader.
    pub fn options(&self) -> Options {
        Options {
            columns: self.column.clone(),
            encoding: self.encoding,
            decimal: self.decimal,
            location: self.location.clone(),
            locations: self.locations,
            sheet: self.sheet.clone(),
            into: self.into.clone(),
            count: self.count,
            translates: self.headers.is_some(),
            reads_extra_cells: self.extra_cells.is_some(),
            separates_rows: self.separate_rows.is_some(),
            ..Options::default()
        }
    }
}

impl Import {
    /// What the user says about the file.
    pub fn options(&self) -> Options {
        Options {
            rounds_down: self.fractions.is_some(),
            skips_bad_rows: self.bad_rows.is_some(),
            rounds_prices: self.round_prices.is_some(),
            hides_unknown_status: self.unknown_status.is_some(),
            ignores_price_words: self.price_words.is_some(),
            ignores_stock_words: self.stock_words.is_some(),
            clears_bad_values: self.bad_values.is_some(),
            zero_price: self.zero_price,
            blank_stock: self.blank_stock,
            changed_items: self.changed_items,
            is_delivery: self.stock == Some(Stock::Add),
            has_arrived: self.arrived,
            ..self.reading.options()
        }
    }

    /// The same, with what becomes of existing items.
    pub fn choices(&self) -> Choices {
        Choices {
            reading: self.options(),
            existing: self.existing.map(Into::into),
            sets_stock: self.stock.map(|stock| stock == Stock::Set),
            delivery: self.delivery.clone(),
            asks: prompt::can_ask(),
        }
    }

    /// What happens to existing items and their stock, with a file of this shape.
    pub fn modes(&self, shape: Shape) -> (Existing, Stock) {
        let (existing, sets_stock) =
            shape.modes(self.existing.map(Into::into), self.stock.map(|stock| stock == Stock::Set));
        let existing = match existing {
            catalog_model::Existing::Refuse => Existing::Refuse,
            catalog_model::Existing::Keep => Existing::Keep,
            catalog_model::Existing::Update => Existing::Update,
        };
        (existing, if sets_stock { Stock::Set } else { Stock::Keep })
    }

    /// Checks the combinations that clap cannot check.
    pub(super) fn check(&self) -> Result<(), &'static str> {
        let sets_stock = self.stock == Some(Stock::Set);
        let is_piped = self.file.as_os_str() == "-";
        let is_delivery = self.stock == Some(Stock::Add);
        if is_delivery && self.existing.is_some_and(|existing| existing != Existing::Update) {
            Err("--stock add changes existing items: leave out --existing")
        } else if is_delivery && self.count != CountOptions::default() {
            Err("--reason, --end-holds and --accept-shortage belong to a stock count: name a delivery with --delivery")
        } else if !is_delivery && (self.delivery.is_some() || self.arrived.is_some()) {
            Err("--delivery and --arrived belong to a delivery: add --stock add")
        } else if sets_stock && self.existing != Some(Existing::Update) {
            Err("--stock set changes existing items: add --existing update")
        } else if sets_stock && is_piped {
            Err(
                "--stock set needs a file: an import of standard input cannot continue after an interruption, and would set stock twice",
            )
        } else if self.count.accept_shortage && self.stock == Some(Stock::Keep) {
            Err("--accept-shortage belongs to a stock count: leave out --stock keep")
        } else if !sets_stock && (self.count.end_holds || self.count.reason.is_some()) {
            Err("--end-holds and --reason belong to a stock count: add --existing update --stock set")
        } else if self.restart && is_piped {
            Err("an import of standard input always starts from the beginning: leave out --restart")
        } else {
            Ok(())
        }
    }
}

impl From<Existing> for catalog_model::Existing {
    fn from(existing: Existing) -> Self {
        match existing {
            Existing::Refuse => Self::Refuse,
            Existing::Keep => Self::Keep,
            Existing::Update => Self::Update,
        }
    }
}
