//! Decides which of the store's locations receives a file's stock, and whether the file's quantities include sold
//! units.
//!
//! If the store has only `main`, the stock of any single location in the file goes there, because other systems always
//! name their location.

use std::collections::BTreeSet;

use catalog_model::v2::{Location, LocationCode};

use super::{
    Mapping,
    locations::{Undecided, own_column, shelves_remedy},
};
use crate::{
    AllLocations, CountKind, Options, Remedy,
    mapping::{field::Field, formats::Rule, location_codes::find},
    messages::escaping::shown,
    reading::table::Line,
};

/// Further headings that mark a column of locations. Magento uses `source_code`.
const OTHER_NAMES: &str =
    "location|location code|location name|source_code|warehouse code|warehouse name|outlet|branch";
/// The maximum number of locations that a question offers as answers.
const MAX_OFFERED: usize = 10;

impl Mapping {
    /// Returns `options` with the location settings that can be inferred by comparing the file with the store's
    /// locations.
    pub(super) fn with_store_locations(&mut self, lines: &[Line], options: &Options, store: &[Location]) -> Options {
        if store.len() > 1
            && let Some(column) = self.other_location_column(lines, store)
        {
            self.fields.insert(Field::Location, column);
        }
        let mut options = options.clone();
        if self.has(Field::Location) {
            let names: BTreeSet<_> = lines.iter().map(|line| self.text(line, Field::Location)).collect();
            let are_known = names.len() > 1 && names.iter().all(|name| !name.is_empty() && find(store, name).is_some());
            if are_known && options.location.is_none() && options.into.is_none() {
                options.locations.get_or_insert(AllLocations::Each);
            }
        } else if self.local_columns().is_empty()
            && self.names.iter().all(|name| own_column(name).is_none())
            && self.location_columns.is_empty()
            && options.into.is_none()
        {
            options.into = options.location.take();
        }
        options
    }

    /// Finds an otherwise skipped column that holds locations, judging by its heading or its first value.
    fn other_location_column(&self, lines: &[Line], store: &[Location]) -> Option<usize> {
        let is_open = !self.has(Field::Location) && !self.is_chosen(Field::Location) && self.has_stock();
        if !is_open || !(self.format.is_generic() || self.follows(Rule::Exact)) {
            return None;
        }
        // A location name must contain a letter here, because a number may equal a location code by chance.
        let is_known = |name: &str| name.contains(char::is_alphabetic) && find(store, name).is_some();
        let named = self.find(OTHER_NAMES);
        self.unused()
            .find(|column| named.contains(column) || lines.first().is_some_and(|line| is_known(line.text(*column))))
    }

    pub(super) fn find_destination(
        &self,
        options: &Options,
        store: &[Location],
    ) -> Result<Option<LocationCode>, Undecided> {
        let unknown = |name: &str, advice: &str| {
            let codes: Vec<_> = store.iter().map(|location| &*location.code).collect();
            format!("the store has no location \"{}\", only {}: {advice}", shown(name), codes.join(", "))
        };
        let add = || Remedy::new("locations", "all", "to add it as a new location");
        let is_each = self.all_locations == Some(AllLocations::Each);
        if let Some(name) = &options.into {
            if is_each {
                let why = "the stock goes to one location, but the file has several: choose one of the file's";
                return Err((why.to_owned(), vec![Remedy::new("locations", "sum", "to add them up")]));
            }
            return match find(store, name) {
                Some(location) => Ok(Some(location.code.clone())),
                None => Err((unknown(name, "name one of those, or add it first"), Vec::new())),
            };
        }
        if store.len() <= 1 {
            return Ok(None);
        }
        // An export may add new locations, but in a stock count an unknown location is more likely a typo.
        if let Some(new) = self.location_columns.iter().find(|one| find(store, &one.name).is_none())
            && is_each
            && options.locations.is_none()
            && self.is_partial()
        {
            return Err((unknown(&new.name, "correct the column, or add the location"), vec![add()]));
        }
        let into = |one: &Location| Remedy::new("into", &*one.code, format!("if it is \"{}\"", shown(&one.name)));
        let Some(name) = self.location.as_deref().filter(|name| !name.is_empty()) else {
            let why = "the file does not say where the delivery has arrived".to_owned();
            let is_open = self.is_delivery && !is_each;
            return if is_open { Err((why, store.iter().take(MAX_OFFERED).map(into).collect())) } else { Ok(None) };
        };
        find(store, name).map(|location| Some(location.code.clone())).ok_or_else(|| {
            let mut remedies: Vec<_> = store.iter().take(MAX_OFFERED).map(into).collect();
            if options.location.is_none() {
                remedies.push(add());
                remedies.extend(self.has(Field::Location).then(shelves_remedy));
            }
            (unknown(name, "say which one the file means"), remedies)
        })
    }

    pub(super) fn settle_count(&mut self, options: &Options) -> Result<(), String> {
        let name_of = |field| self.fields.get(&field).map_or("", |column| &self.normalized[*column]);
        let says_shelf = self.is_shelf || name_of(Field::OnHand) == "onshelf";
        let says_unsold = name_of(Field::Quantity).starts_with("available") && !says_shelf;
        if says_shelf && options.count == Some(CountKind::WithoutCommitted) {
            return Err(
                "a column on_shelf includes the units that are sold and not shipped, so it cannot leave them out"
                    .into(),
            );
        }
        self.is_shelf = options.count.map_or(says_shelf, |kind| kind == CountKind::OnShelf);
        self.is_without_committed = options.count.map_or(says_unsold, |kind| kind == CountKind::WithoutCommitted);
        Ok(())
    }
}
