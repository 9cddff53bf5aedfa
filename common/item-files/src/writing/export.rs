//! Writes an export with only the columns that are in use, such that importing it gives the same items.

use std::collections::BTreeSet;

use catalog_model::v2::{Location, Sells};
use money::{Currency, Decimal};

use crate::{
    Access, COLUMNS, CsvRow, For, ItemField, StoredItem,
    columns::{BALANCE_COLUMNS, GUARD_COLUMN, KEPT_COLUMN, PROFILE_COLUMNS, STATE_COLUMN, UNSOLD_COLUMN},
    entries::parts::write_parts,
    plain_fields,
    writing::{profile_cells::cells, write::identifier},
};

/// The optional columns that an export has in addition to its five fixed columns.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ExportColumns {
    stock: bool,
    profile: [bool; PROFILE_COLUMNS.len()],
    plain: BTreeSet<&'static str>,
    balances: bool,
    /// Whether any item may have both owed units and units on hand.
    debts: bool,
    parts: bool,
    unsold: bool,
    /// Whether the guard may change a text inside, so that the file must be marked for the import.
    guard: bool,
    currency: Option<Currency>,
    locations: Vec<Location>,
    prices: Option<Decimal>,
}

impl ExportColumns {
    /// Starts with no optional column except the currency, which another store needs to interpret the costs.
    pub fn new(currency: Option<Currency>) -> Self {
        Self { currency, ..Self::default() }
    }

    /// Includes the optional columns of stock and item fields, for a caller that cannot scan the items before writing
    /// the header.
    pub fn all(currency: Option<Currency>) -> Self {
        Self {
            stock: true,
            profile: [true; PROFILE_COLUMNS.len()],
            plain: plain_fields().map(|field| field.name).collect(),
            unsold: true,
            guard: true,
            ..Self::new(currency)
        }
    }

    /// Adds a column for each location, if there are several.
    #[must_use]
    pub fn with_locations(self, locations: Vec<Location>) -> Self {
        Self { locations: if locations.len() > 1 { locations } else { Vec::new() }, ..self }
    }

    /// Sets whether to write the columns of promised and owed units (`balances`) and the column `parts`, for a caller
    /// that cannot scan the items first.
    #[must_use]
    pub fn with_optional(self, balances: bool, parts: bool) -> Self {
        Self { balances, debts: balances, parts, ..self }
    }

    /// Writes prices in major units with this decimal separator, if the store has a currency. A decimal comma also
    /// makes semicolons separate the cells, as spreadsheets in such locales expect.
    #[must_use]
    pub fn with_prices(self, prices: Option<Decimal>) -> Self {
        // Include all columns, because that is how an import recognises an export with prices.
        let Self { stock, profile, plain, .. } = Self::all(self.currency);
        if self.currency.and(prices).is_some() { Self { prices, stock, profile, plain, ..self } } else { self }
    }

    /// Whether to write the column `exported_state`. Exports for programs omit it, so that they keep the columns that
    /// programs expect.
    fn has_state(&self, reader: For) -> bool {
        reader != For::Programs || self.prices.is_some()
    }

    fn has_guard(&self, reader: For) -> bool {
        self.guard && reader != For::Programs
    }

    fn empty_row(&self, reader: For) -> CsvRow {
        CsvRow::new(reader, if self.prices == Some(Decimal::Comma) { b';' } else { b',' })
    }

    /// Adds the columns that this item needs.
    pub fn include(&mut self, item: &StoredItem) {
        let StoredItem { held, per_customer, profile, owed, promised, .. } = item;
        self.debts |= *owed > 0 && item.units(None, false) > 0;
        self.balances |= *owed > 0 || *promised > 0;
        self.parts |= !profile.parts.is_empty();
        self.unsold |= !item.unsold.is_empty();
        self.stock |= *held > 0 || per_customer.is_some();
        self.plain.extend(plain_fields().filter(|field| field.describe(profile).is_some()).map(|field| field.name));
        let needed = [
            profile.sku.is_some(),
            profile.barcode.is_some(),
            profile.product.is_some(),
            !profile.options.is_empty(),
            profile.source_id.is_some(),
            !profile.attributes.is_empty(),
            profile.untracked,
            profile.off_sale,
            profile.opens_at_ms.is_some(),
        ];
        self.profile = std::array::from_fn(|at| self.profile[at] || needed[at]);
        self.guard = self.guard || self.row(For::Anyone, item).needs_unguarding();
    }

    pub fn write_header(&self, to: &mut Vec<u8>, reader: For) {
        let stock = self.stock.then_some(["held", "per_customer"]).into_iter().flatten();
        let currency = self.currency.map(|_| "currency");
        let name = |Location { code, sells, .. }: &Location| match sells {
            Sells::Always => format!("on_hand:{code}"),
            other => format!("on_hand:{code}:{}", other.name()),
        };
        let priorities = self.with_own_priority().map(|location| format!("priority:{}", location.code));
        let mut locations: Vec<_> = self.locations.iter().map(name).chain(priorities).collect();
        locations.extend(self.plain_in_use(false).map(|field| field.name.to_owned()));
        if self.balances {
            locations.extend(BALANCE_COLUMNS.map(Into::into));
        }
        locations.extend(self.parts.then(|| "parts".to_owned()));
        locations.extend(self.has_state(reader).then(|| STATE_COLUMN.to_owned()));
        locations.extend(self.has_kept_units().then(|| KEPT_COLUMN.to_owned()));
        locations.extend(self.unsold_places().map(|place| match place {
            Some(code) => format!("{UNSOLD_COLUMN}:{code}"),
            None => UNSOLD_COLUMN.to_owned(),
        }));
        locations.extend(self.has_guard(reader).then(|| GUARD_COLUMN.to_owned()));
        locations.extend(self.plain_in_use(true).map(|field| field.name.to_owned()));
        let first = COLUMNS.map(|name| if name == "cost" && self.prices.is_some() { "price" } else { name });
        let names = first.into_iter().chain(stock).chain(self.in_use(PROFILE_COLUMNS)).chain(currency);
        self.empty_row(reader).names(names.chain(locations.iter().map(String::as_str))).write(to);
    }

    /// Writes the row of an item, which must have been passed to [`ExportColumns::include`] unless all columns are
    /// written.
    pub fn write_row(&self, to: &mut Vec<u8>, reader: For, item: &StoredItem) {
        self.row(reader, item).write(to);
    }

    fn row(&self, reader: For, item: &StoredItem) -> CsvRow {
        let price = match self.currency.zip(self.prices) {
            Some((currency, Decimal::Point)) => currency.major_sum(item.cost.into()),
            Some((currency, Decimal::Comma)) => currency.major_sum(item.cost.into()).replace('.', ","),
            None => item.cost.to_string(),
        };
        let plain = |row: CsvRow, field: &ItemField| match field.access {
            Access::Text { get, .. } => {
                row.encoded(&get(&item.profile).map(|text| identifier(&text, reader)).unwrap_or_default())
            }
            Access::Switch { get, .. } => row.number(get(&item.profile)),
        };
        let (quantity, held) = self.goods(item);
        let mut row = self.empty_row(reader).number(item.item_number).title(&item.title).title(&item.topic);
        row = row.number(price).number(quantity);
        if self.stock {
            row = row.number(held).optional_number(item.per_customer);
        }
        if self.profile.contains(&true) {
            row = self.in_use(cells(&item.profile, reader)).fold(row, |row, cell| row.encoded(&cell));
        }
        row = self.currency.iter().fold(row, CsvRow::number);
        row = self.locations.iter().map(|location| item.units(Some(&location.code), false)).fold(row, CsvRow::number);
        row = self.with_own_priority().map(|location| location.priority).fold(row, CsvRow::number);
        row = self.plain_in_use(false).fold(row, plain);
        if self.balances {
            row = row.number(item.promised).number(item.owed);
        }
        if self.parts {
            row = row.encoded(&write_parts(&item.parts()));
        }
        if self.has_state(reader) {
            row = row.number(item.state());
        }
        if self.has_kept_units() {
            row = row.number(self.kept_units(item));
        }
        for place in self.unsold_places() {
            let unsold = || format!("{} of {}", item.unsold_units(place), item.units(place, false));
            row = row.optional_number((!item.unsold.is_empty()).then(unsold));
        }
        if self.has_guard(reader) {
            row = row.number(true);
        }
        self.plain_in_use(true).fold(row, plain)
    }

    /// The item's available and held units, without promised and owed units. An import adds both numbers to the stock.
    fn goods(&self, item: &StoredItem) -> (u64, u64) {
        if item.is_kit() {
            return (0, 0);
        }
        let mut quantity = item.quantity;
        let mut held = item.held;
        for there in item.stock(None) {
            let absent = there.promised + there.owed;
            let free = absent.min(there.available);
            if self.locations.iter().all(|one| one.code != there.location || one.sells == Sells::Always) {
                quantity = quantity.saturating_sub(free);
            }
            held = held.saturating_sub((absent - free).min(there.held));
        }
        (quantity, held)
    }

    /// The plain fields in use: only the first plain field, or with `are_later` all the others. The later fields are
    /// written at the end of a row, so that the columns of earlier releases keep their positions.
    fn plain_in_use(&self, are_later: bool) -> impl Iterator<Item = &'static ItemField> {
        let wanted = plain_fields().enumerate().filter(move |(at, _)| (*at > 0) == are_later);
        wanted.map(|(_, field)| field).filter(|field| self.plain.contains(field.name))
    }

    /// The location code of each column of unsold units. A file without locations has a single such column, given as
    /// `None`.
    fn unsold_places(&self) -> impl Iterator<Item = Option<&str>> {
        let places = self.locations.iter().map(|one| Some(&*one.code)).chain(self.locations.is_empty().then_some(None));
        self.unsold.then_some(places).into_iter().flatten()
    }

    fn has_kept_units(&self) -> bool {
        self.debts && self.pooled().count() > 1
    }

    /// The number of exported units that are needed for units that other locations owe. Units that only a hold lacks do
    /// not count, because holds are not imported.
    fn kept_units(&self, item: &StoredItem) -> u64 {
        let mut debt = 0;
        let mut goods = 0;
        for there in item.stock(None).iter().filter(|there| self.pooled().any(|one| one.code == there.location)) {
            let unsold = (there.available + there.held).saturating_sub(there.promised);
            debt += there.owed.saturating_sub(unsold);
            goods += unsold.saturating_sub(there.owed);
        }
        debt.min(goods)
    }

    fn pooled(&self) -> impl Iterator<Item = &Location> {
        self.locations.iter().filter(|one| one.sells == Sells::Always)
    }

    fn with_own_priority(&self) -> impl Iterator<Item = &Location> {
        self.locations.iter().filter(|one| one.priority != Location::with_code(one.code.clone()).priority)
    }

    fn in_use<T>(&self, all: [T; PROFILE_COLUMNS.len()]) -> impl Iterator<Item = T> {
        all.into_iter().zip(self.profile).filter_map(|(cell, is_used)| is_used.then_some(cell))
    }
}
