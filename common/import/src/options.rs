//! The user's choices for an import, given as command-line options or as query parameters.

use item_files::{
    AllLocations, BlankStock, ChangedItems, CountKind, Encoding, ExistingItems, Options, StockUse, ZeroPrice,
};
use money::Decimal;

/// The word that a suggested command has in place of an answer that the user must choose.
pub const PLACEHOLDER: &str = "CHOOSE";
/// The maximum number of characters in a delivery's name, so that the name fits into the reason of a journal entry.
const MAX_NAME: usize = 200;

/// The user's choices of how to read a file, and what to do with items that already exist.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Choices {
    pub reading: Options,
    /// The name of a delivery, such as the number of its delivery note.
    pub delivery: Option<String>,
    /// Why the stock was counted, for the journal.
    pub reason: Option<String>,
}

impl Choices {
    /// Parses the query parameters of a request. Unknown parameters are ignored.
    pub fn parse(query: &[(String, String)]) -> Result<Self, String> {
        let mut choices = Self::default();
        for (name, value) in query {
            choices.set(name, value).map_err(|why| format!("{name}: {why}"))?;
        }
        let Options { existing, stock, .. } = choices.reading;
        if stock == Some(StockUse::Set) && matches!(existing, Some(ExistingItems::Refuse | ExistingItems::Keep)) {
            return Err("stock=set changes existing items: leave out existing, or give update or prices".to_owned());
        }
        if choices.reading.is_delivery() && existing.is_some_and(|existing| existing != ExistingItems::Update) {
            return Err("stock=add changes existing items: leave out existing".to_owned());
        }
        if !choices.reading.is_delivery() && choices.delivery.is_some() {
            return Err("the parameter delivery applies only to a delivery: add stock=add".to_owned());
        }
        if choices.reading.location.is_some() && choices.reading.locations.is_some() {
            return Err("the parameters location and locations exclude each other: give only one".to_owned());
        }
        if choices.reading.sheet.is_some() && choices.reading.reads_all_sheets {
            return Err("the parameters sheet and sheets exclude each other: give only one".to_owned());
        }
        Ok(choices)
    }

    pub(crate) fn set(&mut self, name: &str, value: &str) -> Result<(), String> {
        let reading = &mut self.reading;
        match (name, value) {
            ("column", _) => reading.columns.push(value.parse()?),
            ("encoding", _) => reading.encoding = Some(parse_encoding(value)?),
            ("decimal", _) => reading.decimal = Some(parse_decimal(value)?),
            ("location", _) => reading.location = Some(value.to_owned()),
            ("locations", _) => reading.locations = Some(parse_all_locations(value)?),
            ("into", _) => reading.into = Some(value.to_owned()),
            ("count", _) => reading.count = Some(parse_count_kind(value)?),
            ("sheet", _) => reading.sheet = Some(value.to_owned()),
            ("sheets", _) => reading.reads_all_sheets = is(value, "all")?,
            ("header_row", _) => reading.header_row = Some(value.parse()?),
            ("heading_rows", _) => reading.heading_rows.push(value.parse()?),
            ("identical_rows", _) => reading.drops_identical_rows = is(value, "once")?,
            ("headers", _) => reading.translates = is(value, "translated")?,
            ("fractions", _) => reading.rounds_down = is(value, "down")?,
            ("bad_rows", _) => reading.skips_bad_rows = is(value, "skip")?,
            ("bad_values", "clear") => reading.clears_bad_values = true,
            ("bad_values", "shorten") => reading.shortens_titles = true,
            ("bad_values", "highest") => reading.takes_highest_price = true,
            ("bad_values", _) => return Err("write clear, shorten or highest".to_owned()),
            ("extra_cells", _) => reading.reads_extra_cells = is(value, "columns")?,
            ("separate_rows", _) => reading.separates_rows = is(value, "yes")?,
            ("price_words", _) => reading.ignores_price_words = is(value, "ignore")?,
            ("stock_words", _) => reading.ignores_stock_words = is(value, "ignore")?,
            ("existing", "refuse") => reading.existing = Some(ExistingItems::Refuse),
            ("existing", "keep") => reading.existing = Some(ExistingItems::Keep),
            ("existing", "prices") => reading.existing = Some(ExistingItems::Prices),
            ("existing", "update") => reading.existing = Some(ExistingItems::Update),
            ("existing", _) => return Err("write refuse, keep, prices or update".to_owned()),
            ("stock", "keep") => reading.stock = Some(StockUse::Keep),
            ("stock", "set") => reading.stock = Some(StockUse::Set),
            ("stock", "add") => reading.stock = Some(StockUse::Add),
            ("stock", "add-again") => reading.stock = Some(StockUse::AddAgain),
            ("stock", _) => return Err("write keep, set, add or add-again".to_owned()),
            ("end_holds", _) => reading.ends_holds = value.parse().map_err(|_| "write true or false")?,
            ("accept_shortage", _) => reading.accepts_shortage = value.parse().map_err(|_| "write true or false")?,
            ("round_prices", _) => reading.rounds_prices = is(value, "nearest")?,
            ("unknown_status", _) => reading.hides_unknown_status = is(value, "hide")?,
            ("zero_price", _) => reading.zero_price = Some(parse_zero_price(value)?),
            ("blank_stock", _) => reading.blank_stock = Some(parse_blank_stock(value)?),
            ("changed_items", _) => reading.changed_items = Some(parse_changed_items(value)?),
            ("arrived", _) => reading.has_arrived = Some(parse_arrived(value)?),
            ("delivery", _) => self.delivery = Some(parse_delivery(value)?),
            _ => {}
        }
        Ok(())
    }
}

/// Parses an option that accepts only the value `only`.
fn is(value: &str, only: &str) -> Result<bool, String> {
    if value == only { Ok(true) } else { Err(format!("write {only}")) }
}

pub fn parse_zero_price(text: &str) -> Result<ZeroPrice, &'static str> {
    match text {
        "free" => Ok(ZeroPrice::Free),
        "missing" => Ok(ZeroPrice::Missing),
        _ => Err("write free or missing"),
    }
}

pub fn parse_encoding(label: &str) -> Result<&'static Encoding, &'static str> {
    Encoding::for_label_no_replacement(label.as_bytes())
        .ok_or("give a name such as windows-1252, macintosh or shift_jis")
}

pub fn parse_decimal(text: &str) -> Result<Decimal, &'static str> {
    match text {
        "point" | "dot" | "." => Ok(Decimal::Point),
        "comma" | "," => Ok(Decimal::Comma),
        _ => Err("write point (1,234.50) or comma (1.234,50)"),
    }
}

pub fn parse_all_locations(text: &str) -> Result<AllLocations, &'static str> {
    match text {
        "all" => Ok(AllLocations::Each),
        "sum" => Ok(AllLocations::Sum),
        _ => Err("write all or sum; --location NAME takes one"),
    }
}

pub fn parse_count_kind(text: &str) -> Result<CountKind, &'static str> {
    match text {
        "on-shelf" => Ok(CountKind::OnShelf),
        "without-committed" => Ok(CountKind::WithoutCommitted),
        _ => Err("write on-shelf or without-committed"),
    }
}

pub fn parse_blank_stock(text: &str) -> Result<BlankStock, &'static str> {
    match text {
        "zero" => Ok(BlankStock::Zero),
        "untracked" => Ok(BlankStock::Untracked),
        _ => Err("write zero or untracked"),
    }
}

pub fn parse_changed_items(text: &str) -> Result<ChangedItems, &'static str> {
    match text {
        "keep" => Ok(ChangedItems::Keep),
        "overwrite" => Ok(ChangedItems::Overwrite),
        _ => Err("write keep or overwrite"),
    }
}

pub fn parse_arrived(text: &str) -> Result<bool, &'static str> {
    match text {
        "yes" => Ok(true),
        "no" => Ok(false),
        _ => Err("write yes or no"),
    }
}

pub fn parse_delivery(name: &str) -> Result<String, String> {
    match name.trim() {
        PLACEHOLDER => Err("this word is a placeholder: replace it with one of the offered answers".to_owned()),
        name if (1..=MAX_NAME).contains(&name.chars().count()) && !name.contains(char::is_control) => {
            Ok(name.to_owned())
        }
        _ => Err(format!("give a name of 1 to {MAX_NAME} characters, such as the number of the delivery note")),
    }
}
