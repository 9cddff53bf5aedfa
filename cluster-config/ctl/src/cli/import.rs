//! The arguments of `import`.

use std::path::PathBuf;

use clap::{Args, ValueEnum, value_parser};
use import_plan::{
    Choices, Shape, parse_all_locations, parse_arrived, parse_blank_stock, parse_changed_items, parse_count_kind,
    parse_decimal, parse_delivery, parse_encoding, parse_zero_price,
};
use item_files::{
    AllLocations, BlankStock, ChangedItems, ColumnChoice, CountKind, Encoding, HeaderRow, HeadingRows, Options,
    ZeroPrice,
};
use money::Decimal;
use serde::{Deserialize, Serialize};

use super::values::CountOptions;
use crate::{command_line::CommandLine, prompt};

pub(super) const IMPORT: &str = "\
Import items, stock counts or a delivery from a file.

Exports of Shopify, WooCommerce, Square, Wix, Squarespace, BigCommerce, Lightspeed, Etsy, eBay, SumUp, Loyverse, Zoho and this store, \
and Google Merchant feeds, need no option. Other tables are read by the usual column names (name, SKU, price, qty, category, EAN), or by \
--column. For prices such as 12.50, set the shop's currency first, with catalogctl currency.

At a terminal, a table that has other columns or sheets is shown first: each column with its values and meaning, and the first items. \
Correct that reading, and confirm it. The import then prints the command that repeats it without questions.

The import never guesses about prices, stock or what is on sale. In doubt it sends nothing, and prints its questions with a command to \
run next. Replace each option that has the word CHOOSE with your answer.

A row finds its item by its item_number, else its id or handle and options, else its SKU, else its barcode, else its title. A file without titles updates \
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
    /// The file to import: CSV, .xlsx, .xls, .ods or an XML product feed. - reads standard input, but then an
    /// interrupted import cannot be resumed
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// What to do with a row whose item already exists in the store. The default is refuse, or update if the file has
    /// no title column
    #[arg(long, value_enum)]
    pub existing: Option<Existing>,
    /// What to do with the stock of existing items. The default is keep, or set if the file has no title column. set
    /// needs --existing update
    #[arg(long, value_enum)]
    pub stock: Option<Stock>,
    #[command(flatten)]
    pub reading: ReadingOptions,
    /// Accept fractional quantities such as 9.4, and round them down
    #[arg(long, value_name = "HOW", value_parser = ["down"])]
    pub fractions: Option<String>,
    /// Accept prices with more decimals than the currency has, and round them to the nearest minor unit
    #[arg(long, value_name = "HOW", value_parser = ["nearest"])]
    pub round_prices: Option<String>,
    /// If a row's status cannot be read as yes or no, import the item as not on sale
    #[arg(long, value_name = "HOW", value_parser = ["hide"])]
    pub unknown_status: Option<String>,
    /// Ignore words in price cells: "20.00 plus VAT" is read as 20.00, and no tax is added
    #[arg(long, value_name = "HOW", value_parser = ["ignore"])]
    pub price_words: Option<String>,
    /// Ignore words and signs in quantity cells: "> 10" is read as 10, and "12 pcs" as 12
    #[arg(long, value_name = "HOW", value_parser = ["ignore"])]
    pub stock_words: Option<String>,
    /// If a row's price or stock is not a number, import the row without that value. An item without a price is taken
    /// off sale, even if it already exists. A new item without stock gets 0 units
    #[arg(long, value_name = "HOW", value_parser = ["clear"])]
    pub bad_values: Option<String>,
    /// Whether a price of 0 means that the item is free, or that its price is missing. Without this option, you are
    /// asked at a terminal, and a script uses free, with a warning
    #[arg(long, value_name = "free|missing", value_parser = parse_zero_price)]
    pub zero_price: Option<ZeroPrice>,
    /// What an empty stock cell means for a new item: zero units, or untracked (it never runs out). Without this
    /// option, you are asked at a terminal, and a script uses untracked, with a warning
    #[arg(long, value_name = "zero|untracked", value_parser = parse_blank_stock)]
    pub blank_stock: Option<BlankStock>,
    /// Whether to keep or overwrite items that have changed in the store since the file was exported. Without this
    /// option, you are asked at a terminal, and a script overwrites them, with a warning
    #[arg(long, value_name = "keep|overwrite", value_parser = parse_changed_items)]
    pub changed_items: Option<ChangedItems>,
    /// With --stock add: a name for the delivery, such as the number of its delivery note, so that it is not added
    /// twice. By default, the name is derived from the rows
    #[arg(long, value_name = "NAME", value_parser = parse_delivery)]
    pub delivery: Option<String>,
    /// With --stock add: yes if the delivery brings units that were announced with add-stock --promised, no if it is in
    /// addition to those units
    #[arg(long, value_name = "yes|no", value_parser = parse_arrived)]
    pub arrived: Option<bool>,
    /// Skip the rows that have errors, and list them in FILE.skipped.csv
    #[arg(long, value_name = "HOW", value_parser = ["skip"])]
    pub bad_rows: Option<String>,
    /// Show what would be added and changed, and change nothing
    #[arg(long, conflicts_with = "dry_run")]
    pub preview: bool,
    #[command(flatten)]
    pub count: CountOptions,
    /// Only check the file for errors, without contacting the store
    #[arg(long)]
    pub dry_run: bool,
    /// Discard the saved progress of an interrupted import of this file, and start again at the first row
    #[arg(long)]
    pub restart: bool,
    /// How many parts of the file (up to 1,000 rows each) to send concurrently, from 1 to 16. If new items have no item
    /// numbers, the parts are sent one at a time
    #[arg(long, value_name = "COUNT", default_value_t = 4, value_parser = value_parser!(u8).range(1..=16))]
    pub in_flight: u8,
    /// Ask nothing at a terminal, and import the file as a script would
    #[arg(long)]
    pub yes: bool,
    /// The command line with the answers given at a terminal.
    #[arg(skip)]
    pub answered: Option<Box<CommandLine>>,
}

/// The options that say how to read an item file: its columns, encoding, sheet and locations.
#[derive(Debug, Args)]
pub struct ReadingOptions {
    /// Map an item field to a column of the file: by heading (title=Bezeichnung), by position (title=2), or to no
    /// column (title=). none=COLUMN skips a column. Can be repeated
    #[arg(long, value_name = "FIELD=COLUMN")]
    pub column: Vec<ColumnChoice>,
    /// Recognise column headings in languages other than English, even if the file could be imported without those
    /// columns
    #[arg(long, value_name = "HOW", value_parser = ["translated"])]
    pub headers: Option<String>,
    /// Accept rows with more cells than the header, and read the extra cells as columns without headings
    #[arg(long, value_name = "HOW", value_parser = ["columns"])]
    pub extra_cells: Option<String>,
    /// Treat rows that repeat a title or a SKU, or that have no SKU, as separate items
    #[arg(long, value_name = "yes", value_parser = ["yes"])]
    pub separate_rows: Option<String>,
    /// The character encoding of a file that is not Unicode, such as windows-1252
    #[arg(long, value_name = "NAME", value_parser = parse_encoding)]
    pub encoding: Option<&'static Encoding>,
    /// The decimal separator of the file's numbers, if it cannot be detected: point (12.50) or comma (12,50)
    #[arg(long, value_name = "SEPARATOR", value_parser = parse_decimal)]
    pub decimal: Option<Decimal>,
    /// The location that the file's stock figures are for. If the file has several locations, the others are ignored
    #[arg(long, value_name = "NAME")]
    pub location: Option<String>,
    /// For a file with stock at several locations. all: import each location's stock, and add the locations that the
    /// store lacks. sum: import the total of all locations
    #[arg(long, value_name = "all|sum", value_parser = parse_all_locations, conflicts_with = "location")]
    pub locations: Option<AllLocations>,
    /// The name of the worksheet to read in a workbook. By default, the first sheet with recognised columns
    #[arg(long, value_name = "NAME")]
    pub sheet: Option<String>,
    /// Read all visible sheets of a workbook that have a similar header
    #[arg(long, value_name = "all", value_parser = ["all"], conflicts_with = "sheet")]
    pub sheets: Option<String>,
    /// The line number of the header, or none if the first row is an item
    #[arg(long, value_name = "LINE|none")]
    pub header_row: Option<HeaderRow>,
    /// The rows that are headings and not items: line numbers (2,5-6), lines of a further sheet (Mugs!4), groups for
    /// all rows that have just one text, or none. Can be repeated
    #[arg(long, value_name = "LINES")]
    pub heading_rows: Vec<HeadingRows>,
    /// Leave out each row that repeats an earlier row exactly
    #[arg(long, value_name = "once", value_parser = ["once"])]
    pub identical_rows: Option<String>,
    /// The code of the store's location that receives the stock, if the file calls that location something else
    #[arg(long, value_name = "CODE")]
    pub into: Option<String>,
    /// What the file's quantities mean: on-shelf includes units that are sold but not yet shipped, and
    /// without-committed excludes them
    #[arg(long, value_name = "on-shelf|without-committed", value_parser = parse_count_kind)]
    pub count: Option<CountKind>,
}

/// What an import does with a row whose item already exists in the store.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Existing {
    /// Stop the import with an error, and refuse the whole part (up to 1,000 rows) that contains the row
    Refuse,
    /// Leave the existing item unchanged
    Keep,
    /// Update the existing item from the file's columns. Its stock changes only with --stock
    Update,
}

/// What an import does with the stock of existing items.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Stock {
    /// Leave the stock as it is, because orders may have changed it since the file was written
    Keep,
    /// Set the units on hand to the row's quantity. The stock is set only once, even if the import is interrupted and
    /// run again
    Set,
    /// Add the row's quantity to the stock, as for a delivery. Prices and titles are not changed
    Add,
}

impl ReadingOptions {
    /// Converts these command-line options to the options of the item-file reader.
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
            reads_all_sheets: self.sheets.is_some(),
            header_row: self.header_row,
            heading_rows: self.heading_rows.clone(),
            drops_identical_rows: self.identical_rows.is_some(),
            ..Options::default()
        }
    }
}

impl Import {
    /// Returns the options of the item-file reader, including how to treat unclear or invalid cells.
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

    /// Returns the command that continues or repeats this import without questions, if it was confirmed at a terminal.
    pub fn repetition(&self) -> Option<String> {
        let mut command = self.answered.clone()?;
        // Starting again would set the stock a second time, and so bring back the units that were sold meanwhile.
        command.remove_flag("--restart");
        command.add_flag("--yes");
        Some(command.to_string())
    }

    /// Returns the user's choices for planning the import: how to read the file, and what to do with existing items.
    pub fn choices(&self) -> Choices {
        Choices {
            reading: self.options(),
            existing: self.existing.map(Into::into),
            sets_stock: self.stock.map(|stock| stock == Stock::Set),
            delivery: self.delivery.clone(),
            asks: !self.yes && prompt::can_ask(),
        }
    }

    /// Returns what the import does with existing items and their stock. The defaults depend on the file's `shape`,
    /// such as whether it has titles.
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

    /// Rejects the combinations of import options that clap cannot check.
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
