//! Matches the locations of a file with those of a store.

use std::collections::BTreeMap;

use catalog_model::v2::{
    Location, LocationCode, MAIN, MAX_IDENTIFIER, MAX_LOCATION_CODE, MAX_LOCATIONS, Sells, is_location_code,
};

use crate::{Code, Entries, Faults, Notes, messages::escaping::shown, reading::header::plain};

impl Entries {
    /// Whether the file assigns any stock to a specific location.
    pub fn has_locations(&self) -> bool {
        self.entries.iter().any(|entry| !entry.locations.is_empty())
    }

    /// The store's location `main` with the file's settings, if `main` has `sells: always` in the store but not in the
    /// file. These settings may be applied to a store that has no items.
    pub fn closed_main(&self, store: &[Location]) -> Option<Location> {
        let &(sells, priority) = self.settings.get(MAIN).filter(|(sells, _)| *sells != Sells::Always)?;
        let mut main = store.iter().find(|one| *one.code == *MAIN && one.sells == Sells::Always)?.clone();
        main.sells = sells;
        main.priority = priority.unwrap_or(main.priority);
        Some(main)
    }

    /// Calls `place` as if the store had this `main`, and returns the locations to write. `main` comes last,
    /// because another location must have `sells: always` before `main` can lose it.
    ///
    /// # Errors
    /// If the locations of the file do not fit those of the store.
    pub fn place_with(
        &mut self,
        store: &[Location],
        main: Option<Location>,
        notes: &mut Notes,
    ) -> Result<Vec<Location>, Faults> {
        let changed = |one: &Location| main.clone().filter(|main| main.code == one.code).unwrap_or_else(|| one.clone());
        let missing = self.place(&store.iter().map(changed).collect::<Vec<_>>(), notes)?;
        Ok(missing.into_iter().chain(main).collect())
    }

    /// Replaces each location name in the entries with the code of the store's location that has that code or name.
    /// Returns the locations that the store lacks, which must be created.
    ///
    /// # Errors
    /// If two locations of the file would get the same code, if there would be too many locations, or if stock that the
    /// file sets aside would be for sale.
    fn place(&mut self, store: &[Location], notes: &mut Notes) -> Result<Vec<Location>, Faults> {
        let mut codes = BTreeMap::<LocationCode, LocationCode>::new();
        let mut missing = Vec::new();
        for entry in &mut self.entries {
            let refuse = |why| Err(Faults::question(Code::Location, entry.line, why, Vec::new()));
            for (name, _) in &mut entry.locations {
                if !codes.contains_key(name) {
                    let (sells, priority) = self.settings.get(&**name).copied().unwrap_or_default();
                    let known = find(store, name).cloned();
                    let location = known.clone().unwrap_or_else(|| new_location(name, sells, priority));
                    let Location { code, priority: kept, .. } = &location;
                    if let Some(priority) = priority.filter(|priority| priority != kept) {
                        notes.caution(format!("{code} keeps its priority {kept}, although the file has {priority}"));
                    }
                    if let Some((other, _)) = codes.iter().find(|(_, taken)| *taken == code) {
                        let names = format!("\"{}\" and \"{}\"", shown(other), shown(name));
                        return refuse(format!("{names} would be one location: rename one"));
                    }
                    if location.sells == Sells::Always && sells != Sells::Always {
                        return refuse(format!(
                            "{code} sells always in the store, but not in the file: change one of them"
                        ));
                    }
                    codes.insert(name.clone(), code.clone());
                    missing.extend(known.is_none().then_some(location));
                    if store.len() + missing.len() > MAX_LOCATIONS {
                        return refuse(format!(
                            "a store has at most {MAX_LOCATIONS} locations: add them up, or choose one"
                        ));
                    }
                }
                *name = codes[name].clone();
            }
        }
        Ok(missing)
    }
}

/// Finds the store's location that has this code or name. An empty name means `main`.
pub(crate) fn find<'a>(store: &'a [Location], name: &str) -> Option<&'a Location> {
    let code = code_of(name);
    let name = if name.is_empty() { MAIN } else { name };
    let by = |is_it: &dyn Fn(&Location) -> bool| store.iter().find(|location| is_it(location));
    by(&|one| *one.code == *name)
        .or_else(|| by(&|one| plain(&one.name) == plain(name)))
        .or_else(|| by(&|one| one.code == code))
}

fn new_location(name: &str, sells: Sells, priority: Option<u32>) -> Location {
    let mut location = Location::with_code(code_of(name));
    location.name = name.chars().take(MAX_IDENTIFIER / 4).collect::<String>().into();
    location.sells = sells;
    location.priority = priority.unwrap_or(location.priority);
    location
}

/// Derives a location code from a name: `Köln Outlet` becomes `koln-outlet`.
fn code_of(name: &str) -> LocationCode {
    if is_location_code(name) {
        return name.into();
    }
    let words = deunicode::deunicode(name).to_lowercase();
    let words = words.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    let mut code = words.collect::<Vec<_>>().join("-");
    code.truncate(MAX_LOCATION_CODE);
    if code.is_empty() { "unnamed".into() } else { code.into() }
}
