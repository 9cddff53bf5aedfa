//! Finds the locations of a file that has rows or columns for several, and reads either one location or all of them.

use std::collections::{BTreeMap, BTreeSet};

use catalog_model::v2::Sells;

use super::Mapping;
use super::looks::amount;
use crate::{
    AllLocations, Options, Remedy,
    columns::UNSOLD_COLUMN,
    entries::flags::has_quantity,
    mapping::{
        field::Field,
        formats::{Concern, Locations},
    },
    messages::escaping::{escaped, shown},
    plan::shelf_moves::REVISION_COLUMN,
    reading::{header::plain, table::Line},
};

const ELSEWHERE: &str = "left out, because they are at other locations";

/// The error when the import cannot decide about locations: a message, and the answers to offer.
pub(super) type Undecided = (String, Vec<Remedy>);

/// A location whose stock has its own columns in the file.
#[derive(Debug)]
pub struct LocationColumns {
    pub name: String,
    /// The location's `sells` setting, which only the store's own format can specify.
    pub sells: Sells,
    /// The columns with the location's stock. In each row, the first that has a value is used.
    pub columns: Vec<usize>,
    /// The column with the location's priority.
    pub priority: Option<usize>,
    /// The column with the location's [unsold units](Field::Unsold).
    pub unsold: Option<usize>,
}

impl Mapping {
    pub(super) fn locate(&mut self, lines: &mut Vec<Line>, options: &Options) -> Result<(), Undecided> {
        if let Some(column) = self.find(REVISION_COLUMN).first() {
            self.fields.insert(Field::SheetRevision, *column);
        }
        let mut own = self.own_columns().map_err(|why| (why, Vec::new()))?;
        // The user may have given further columns to locations.
        own.append(&mut self.location_columns);
        if !own.is_empty() {
            return self.take_own_columns(own, options);
        }
        match options.locations {
            Some(how) => self.take_all(lines, how),
            None => self.pick_one(lines, options.location.as_deref()),
        }
    }

    pub(super) fn all_stock_columns(&self) -> Vec<usize> {
        let is_stock = |field: &Field| matches!(field, Field::Quantity | Field::NewQuantity);
        let local = self.local_columns().into_iter().filter(|(_, field, _)| is_stock(field));
        local.map(|(.., column)| column).chain(self.columns(Field::Quantity)).collect()
    }

    /// The names of the file's locations, sorted, and at most 100.
    pub(super) fn location_names(&self, lines: &[Line]) -> Vec<String> {
        let columns = self.local_columns();
        let mut names: BTreeSet<_> = lines.iter().map(|line| self.text(line, Field::Location)).collect();
        names.extend(columns.iter().map(|(name, ..)| name.as_str()));
        names.extend(self.names.iter().filter_map(|name| own_column(name)?.1.split(':').next()));
        names.into_iter().filter(|name| !name.is_empty()).take(100).map(Into::into).collect()
    }

    /// Finds the location columns of the store's own format, such as `on_hand:berlin` and `on_hand:returns:never`.
    fn own_columns(&mut self) -> Result<Vec<LocationColumns>, String> {
        let mut found: Vec<LocationColumns> = Vec::new();
        for column in self.unused().collect::<Vec<_>>() {
            let Some((figure, rest)) = own_column(&self.names[column]) else { continue };
            let (name, sells) = rest.split_once(':').unwrap_or((rest, Sells::Always.name()));
            let is_odd = !found.is_empty() && self.is_shelf != (figure == "on_shelf")
                || found.iter().any(|one| one.name == name);
            let Some(sells) = Sells::ALL.into_iter().find(|known| !is_odd && known.name() == sells) else {
                return Err(format!(
                    "the column {} does not fit: give each location one column, on_hand:CODE or on_shelf:CODE in all, with \
                     :when-named or :never after it if it does not sell always",
                    shown(&self.names[column])
                ));
            };
            self.is_shelf = figure == "on_shelf";
            let column_of = |figure: &str| {
                let wanted = format!("{figure}:{name}").to_lowercase();
                self.unused().find(|other| self.names[*other].to_lowercase() == wanted)
            };
            let priority = column_of("priority");
            let unsold = if self.is_delivery { None } else { column_of(UNSOLD_COLUMN) };
            found.push(LocationColumns { name: name.to_owned(), sells, columns: vec![column], priority, unsold });
        }
        Ok(found)
    }

    fn take_own_columns(&mut self, mut own: Vec<LocationColumns>, options: &Options) -> Result<(), Undecided> {
        self.all_locations = options.locations.or(Some(AllLocations::Each));
        if let Some(wanted) = &options.location {
            self.location = pick(&own.iter().map(|one| (&*one.name, true)).collect(), Some(wanted))?;
            own.retain(|one| Some(&one.name) == self.location.as_ref());
            self.fields.retain(|field, _| !matches!(field, Field::Quantity | Field::Held | Field::OnHand));
            self.all_locations = Some(AllLocations::Sum);
        }
        if let ([_], Some(column)) = (&own[..], self.find("expected").first()) {
            self.fields.insert(Field::Expected, *column);
        }
        self.location_columns = own;
        self.chosen.push(Field::Quantity);
        Ok(())
    }

    fn take_all(&mut self, lines: &[Line], how: AllLocations) -> Result<(), Undecided> {
        self.all_locations = Some(how);
        if self.has(Field::Location) {
            return Ok(());
        }
        let mut columns = self.local_columns();
        columns.sort_by_key(|(_, field, _)| *field != Field::NewQuantity);
        let prices: Vec<_> =
            columns.iter().filter(|(_, field, _)| *field == Field::LocalPrice).map(|(.., column)| *column).collect();
        if !prices.is_empty() && !self.is_chosen(Field::Price) && !self.is_chosen(Field::Cost) {
            self.fields.entry(Field::Price).or_insert(prices[0]);
        }
        for (name, field, column) in columns {
            let differs = |line: &Line| {
                amount(line.text(column)).is_some_and(|price| Some(price) != amount(self.text(line, Field::Price)))
            };
            if field == Field::LocalPrice && !self.is_chosen(Field::Price) && lines.iter().any(differs) {
                let base = self.fields.get(&Field::Price).filter(|base| !prices.contains(base));
                let offers = base.into_iter().chain(&prices).map(|column| self.offer(Concern::Price, *column, lines));
                let name = shown(&name);
                let why = format!("\"{name}\" has prices of its own, and an item has one price");
                return Err((why, offers.chain([Concern::Price.none()]).collect()));
            }
            if matches!(field, Field::Quantity | Field::NewQuantity) {
                match self.location_columns.iter_mut().find(|one| one.name == name) {
                    Some(known) => known.columns.push(column),
                    None => self.location_columns.push(LocationColumns {
                        name,
                        sells: Sells::Always,
                        columns: vec![column],
                        priority: None,
                        unsold: None,
                    }),
                }
            }
        }
        if self.location_columns.is_empty() {
            let why = "the file has no locations: do not ask for all of them, or give a column the meaning location";
            return Err((why.to_owned(), Vec::new()));
        }
        self.chosen.push(Field::Quantity);
        Ok(())
    }

    fn pick_one(&mut self, lines: &mut Vec<Line>, wanted: Option<&str>) -> Result<(), Undecided> {
        // For each location's name, whether the file has any values for that location.
        let mut locations = BTreeMap::<&str, bool>::new();
        if self.has(Field::Location) {
            for line in lines.iter() {
                let fields = [Field::Quantity, Field::OnHand, Field::Price, Field::Cost];
                let has_value = fields.into_iter().any(|field| has_quantity(self.text(line, field)));
                *locations.entry(self.text(line, Field::Location)).or_default() |= has_value;
            }
            self.location = pick(&locations, wanted).map_err(|(why, mut remedies)| {
                // Suggest no answer for a list of products, because its location column may only name shelves.
                remedies.iter_mut().for_each(|remedy| remedy.is_suggested &= !self.has(Field::Title));
                remedies.extend((wanted.is_none() && self.has(Field::Title)).then(shelves_remedy));
                (why, remedies)
            })?;
            let is_elsewhere =
                |line: &mut Line| self.location.as_ref().is_some_and(|name| name != self.text(line, Field::Location));
            let others: Vec<_> = lines.extract_if(.., is_elsewhere).collect();
            let count = |line| self.cell(line, Field::Quantity).or(self.cell(line, Field::OnHand));
            let units = sum(others.iter().filter_map(count).map(|cell| cell.text()));
            if !others.is_empty() {
                self.remarks.caution(format!("{ELSEWHERE}: rows: {}, units: {units}", others.len()));
            }
            return Ok(());
        }
        let mut columns = self.local_columns();
        columns.retain(|(_, field, _)| match field {
            Field::LocalPrice => !self.is_chosen(Field::Price) && !self.is_chosen(Field::Cost),
            Field::Status => !self.is_chosen(Field::OnSale),
            _ => !self.is_chosen(Field::Quantity),
        });
        for (name, field, column) in &columns {
            *locations.entry(name).or_default() |=
                *field != Field::Status && lines.iter().any(|line| has_quantity(line.text(*column)));
        }
        self.location = pick(&locations, wanted)?;
        let picked = columns.iter().filter(|(name, ..)| Some(name) == self.location.as_ref());
        self.fields.extend(picked.map(|(_, field, column)| (*field, *column)));
        let others =
            columns.iter().filter(|(name, field, _)| *field == Field::Quantity && Some(name) != self.location.as_ref());
        let units = sum(others.flat_map(|(.., column)| lines.iter().map(|line| line.text(*column))));
        if units > 0 {
            self.remarks.caution(format!("{ELSEWHERE}: units: {units}"));
        }
        // Even if no location has a value, these columns are the file's stock columns, so the import must not ask for
        // another.
        if self.location.is_none() && !columns.is_empty() {
            self.chosen.push(Field::Quantity);
        }
        Ok(())
    }

    /// The location name, meaning and position of each column that belongs to a location.
    pub(super) fn local_columns(&self) -> Vec<(String, Field, usize)> {
        match self.format.locations {
            Locations::AllBut(names) if !self.has(Field::Quantity) => {
                let others = self.find(names);
                let columns =
                    self.unused().filter(|column| !others.contains(column) && !self.names[*column].is_empty());
                columns.map(|column| (self.names[column].clone(), Field::Quantity, column)).collect()
            }
            Locations::Prefixed(prefixes) => {
                let local = |column: usize| {
                    prefixes.iter().find_map(|(field, prefix)| {
                        let (start, rest) = self.names[column].split_at_checked(prefix.len())?;
                        let rest = rest.trim_matches([' ', '_']);
                        let name = rest.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(rest);
                        (plain(start) == plain(prefix)).then(|| (name.to_owned(), *field, column))
                    })
                };
                let all: Vec<_> = self.unused().filter_map(local).collect();
                let has_stock = |location: &str| {
                    all.iter().any(|(name, field, _)| {
                        name == location && matches!(field, Field::Quantity | Field::NewQuantity)
                    })
                };
                all.iter().filter(|(name, ..)| has_stock(name)).cloned().collect()
            }
            _ => Vec::new(),
        }
    }
}

pub(super) fn shelves_remedy() -> Remedy {
    Remedy::new("column", "location=", "if the column names shelves or bins")
}

/// Splits a heading such as `on_hand:berlin` into its prefix (`on_hand` or `on_shelf`, in lower case) and the rest.
/// `None` for other headings.
pub(super) fn own_column(name: &str) -> Option<(String, &str)> {
    let (figure, rest) = name.split_once(':')?;
    Some((figure.to_lowercase(), rest)).filter(|(figure, _)| figure == "on_hand" || figure == "on_shelf")
}

/// The sum of the units in `cells`. Negative quantities count as 0, as they do in an import.
fn sum<'a>(cells: impl Iterator<Item = &'a str>) -> u64 {
    let positive = cells.filter(|text| !text.trim_start_matches('\'').starts_with(['-', '−']));
    positive.filter_map(amount).map(|units| units / 10_000).fold(0, u64::saturating_add)
}

fn pick(locations: &BTreeMap<&str, bool>, wanted: Option<&str>) -> Result<Option<String>, Undecided> {
    let names = || locations.keys().take(100).map(|name| format!("\"{}\"", shown(name))).collect::<Vec<_>>().join(", ");
    let is_candidate = |name: &&&str| match wanted {
        Some(wanted) if locations.contains_key(wanted) => **name == wanted,
        Some(wanted) => plain(name) == plain(wanted),
        None => locations[**name],
    };
    match (&locations.keys().filter(is_candidate).collect::<Vec<_>>()[..], wanted) {
        ([name], _) => Ok(Some((**name).to_owned())),
        ([], None) => Ok(None),
        ([], Some(_)) if locations.is_empty() => {
            Err(("the file has no locations, so none can be chosen".to_owned(), Vec::new()))
        }
        ([], Some(wanted)) => {
            Err((format!("there is no location \"{}\": choose one of {}", shown(wanted), names()), Vec::new()))
        }
        (several, _) => {
            let remedy =
                |name: &&&str| Remedy::new("location", escaped(name), format!("for the stock at \"{}\"", shown(name)));
            let all = [("all", "to keep the stock of each location"), ("sum", "to add them up")];
            let all = all.map(|(how, condition)| Remedy::new("locations", how, condition).suggested(how == "all"));
            let remedies = all.into_iter().chain(several.iter().take(10).map(remedy));
            let why = format!("several locations have values: {}", names());
            Err((why, if wanted.is_none() { remedies.collect() } else { Vec::new() }))
        }
    }
}
