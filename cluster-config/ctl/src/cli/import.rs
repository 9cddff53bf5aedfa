//! The arguments of `import`.

use std::path::PathBuf;

use clap::{Args, ValueEnum, value_parser};
use import_plan::{
    Choices, parse_all_locations, parse_arrived, parse_blank_stock, parse_changed_items, parse_count_kind,
    parse_decimal, parse_delivery, parse_encoding, parse_zero_price,
};
use item_files::{
    AllLocations, BlankStock, ChangedItems, ColumnChoice, CountKind, Encoding, ExistingItems, HeaderRow, HeadingRows,
    Options, StockUse, ZeroPrice,
};
use money::Decimal;

use super::values::CountOptions;
use crate::{command_line::CommandLine, prompt};

pub(super) const IMPORT: &str = "\
Import items, prices, stock counts or a delivery from a file.

A file that matches existing items must say what it is for:
  --existing keep      new products: nothing that exists changes
  --existing prices    a price list: only prices change, and unknown rows are skipped
  --stock set          a count: only the stock changes, and unknown rows are skipped
  --stock add          a delivery: its units are added, once
  --existing update    your full catalogue: all columns change, the stock only with --stock set

Exports of Shopify, WooCommerce, Square, Wix, Squarespace, BigCommerce, Lightspeed, Etsy, eBay, SumUp, Loyverse, Zoho and this store, \
and Google Merchant feeds, need no further option. Other tables are read by the usual column names (name, SKU, price, qty, category, EAN), or by \
--column. For prices such as 12.50, set the shop's currency first, with catalogctl currency.

The import never guesses about prices, stock or what is on sale. A terminal asks its questions, and shows the plan before existing items \
change. A script gets the same questions with a command to run next, and nothing is sent. Replace each option that has the word CHOOSE with \
your answer.

A row finds its item by its item_number, else its id or handle and options, else its SKU, else its barcode, else its title.

The store's own header is item_number,title,topic,cost,quantity, in any order and case, with cost in minor units. The optional column \
held is added to quantity, on_hand can replace both, and per_customer is the limit for each customer.

A column parts, with cells such as 6 x CAN; 1 x BOX, makes kits. If their parts are not rows of the same file, add \
--column parts=COLUMN.

The whole file is checked first. If a row is wrong, nothing is sent, unless you give --bad-rows skip. The rows are then sent in parts of \
up to 1,000, and each part is applied as a whole or not at all. If a part fails, the finished parts stay.

After an interruption, run the same command again: the import continues where it stopped, and no row takes effect twice. It keeps its \
progress in FILE.import-progress and FILE.import-plan. When it is complete, FILE.undo remains, with which catalogctl undo FILE takes it back.

See docs/staff/import.md and docs/staff/item-files.md in the manual.";

pub(super) const UNDO: &str = "\
Take back an import, or a change of several items.

A value goes back only if it is still the one that the import gave it. Stock goes back by the difference that the import made, so later \
sales stay sold. An item that the import added is withdrawn, or taken off sale if it has been used since or the file gave its number. \
Whatever cannot be taken back is listed and left.

An interrupted import can be undone too. After an interrupted undo, run it again: it takes effect once.

See docs/staff/import.md in the manual.";

/// Arguments of `undo`.
#[derive(Debug, Args)]
pub struct Undo {
    /// The file that was imported, or an undo file, such as one that the Admin view has downloaded
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// Show what would be taken back, and change nothing
    #[arg(long)]
    pub preview: bool,
    /// Confirm the plan without being asked. A script needs this
    #[arg(long)]
    pub yes: bool,
}

/// Arguments of `import`.
#[derive(Debug, Args)]
pub struct Import {
    /// The file to import: CSV, .xlsx, .xls, .ods or an XML product feed. - reads standard input, but then an
    /// interrupted import cannot be resumed
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// What the file does to the items that the store has already. Without this or --stock, a file that matches any
    /// raises a question
    #[arg(long, value_enum)]
    pub existing: Option<Existing>,
    /// What the file's quantities do to the stock of existing items, which stays by default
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
    /// clear: if a row's price or stock is not a number, import the row without that value. An item without a price is
    /// taken off sale, and a new item without stock gets 0 units. shorten: cut titles to their first line. highest:
    /// give an item the highest of its prices at several locations. Can be repeated
    #[arg(long, value_name = "HOW", value_parser = ["clear", "shorten", "highest"])]
    pub bad_values: Vec<String>,
    /// Whether a price of 0 means that the item is free, or that its price is missing, which keeps it off sale. The
    /// default is missing, except in this store's own format
    #[arg(long, value_name = "free|missing", value_parser = parse_zero_price)]
    pub zero_price: Option<ZeroPrice>,
    /// What a new item without a quantity has: zero units, which is the default, or untracked stock that never runs out
    #[arg(long, value_name = "zero|untracked", value_parser = parse_blank_stock)]
    pub blank_stock: Option<BlankStock>,
    /// Whether to keep or overwrite items that have changed since the file was exported, or share only their id with
    /// their row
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
    /// Confirm the plan without being asked. This answers no question about the file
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
    /// column (title=). none=COLUMN skips a column, and quantity:north=COLUMN makes it the stock of a location. Can be
    /// repeated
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
    /// all rows that have just one cell, or none. Can be repeated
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

/// What an import does with the items that the store has already.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Existing {
    /// Stop before anything is sent, if the file matches any
    Refuse,
    /// New products: add the other rows, and leave existing items unchanged
    Keep,
    /// A price list: change only prices, and skip the other rows
    Prices,
    /// A full catalogue: give existing items the values of all columns, and add the other rows. The stock changes only
    /// with --stock
    Update,
}

/// What an import does with the stock of existing items.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Stock {
    /// Leave the stock as it is, because orders may have changed it since the file was written
    Keep,
    /// A count: set the units on hand to the row's quantity, once. Without --existing, nothing else changes
    Set,
    /// A delivery: add the row's quantity to the stock. Nothing else changes
    Add,
    /// As add, although a recent delivery had mostly the same rows
    AddAgain,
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
    fn options(&self) -> Options {
        let repairs = |how: &str| self.bad_values.iter().any(|given| given == how);
        let existing = self.existing.map(|existing| match existing {
            Existing::Refuse => ExistingItems::Refuse,
            Existing::Keep => ExistingItems::Keep,
            Existing::Prices => ExistingItems::Prices,
            Existing::Update => ExistingItems::Update,
        });
        let stock = self.stock.map(|stock| match stock {
            Stock::Keep => StockUse::Keep,
            Stock::Set => StockUse::Set,
            Stock::Add => StockUse::Add,
            Stock::AddAgain => StockUse::AddAgain,
        });
        Options {
            existing,
            stock,
            accepts_shortage: self.count.accept_shortage,
            ends_holds: self.count.end_holds,
            rounds_down: self.fractions.is_some(),
            skips_bad_rows: self.bad_rows.is_some(),
            rounds_prices: self.round_prices.is_some(),
            hides_unknown_status: self.unknown_status.is_some(),
            ignores_price_words: self.price_words.is_some(),
            ignores_stock_words: self.stock_words.is_some(),
            clears_bad_values: repairs("clear"),
            shortens_titles: repairs("shorten"),
            takes_highest_price: repairs("highest"),
            zero_price: self.zero_price,
            blank_stock: self.blank_stock,
            changed_items: self.changed_items,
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
        Choices { reading: self.options(), delivery: self.delivery.clone(), reason: self.count.reason.clone() }
    }

    /// Whether a person is there to answer questions, and to confirm the plan.
    pub fn asks(&self) -> bool {
        !self.yes && prompt::can_ask()
    }

    /// Rejects the combinations of import options that clap cannot check.
    pub(super) fn check(&self) -> Result<(), &'static str> {
        let sets_stock = self.stock == Some(Stock::Set);
        let is_piped = self.file.as_os_str() == "-";
        let is_delivery = matches!(self.stock, Some(Stock::Add | Stock::AddAgain));
        let has_count_options = self.count != CountOptions::default();
        if is_delivery && self.existing.is_some_and(|existing| existing != Existing::Update) {
            Err("--stock add changes existing items: leave out --existing")
        } else if is_delivery && has_count_options {
            Err("--reason, --end-holds and --accept-shortage belong to a stock count: name a delivery with --delivery")
        } else if !is_delivery && (self.delivery.is_some() || self.arrived.is_some()) {
            Err("--delivery and --arrived belong to a delivery: add --stock add")
        } else if sets_stock && matches!(self.existing, Some(Existing::Refuse | Existing::Keep)) {
            Err("--stock set changes existing items: leave out --existing, or give update or prices")
        } else if sets_stock && is_piped {
            Err(
                "--stock set needs a file: an import of standard input cannot continue after an interruption, and would set stock twice",
            )
        } else if has_count_options && self.stock == Some(Stock::Keep) {
            Err("--reason, --end-holds and --accept-shortage belong to a stock count: leave out --stock keep")
        } else if self.restart && is_piped {
            Err("an import of standard input always starts from the beginning: leave out --restart")
        } else {
            Ok(())
        }
    }
}
