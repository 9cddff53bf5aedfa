//! Matches the locations of a file with those of a store.

use std::collections::BTreeMap;

use catalog_model::v2::{
    Location, LocationCode, MAIN, MAX_IDENTIFIER, MAX_LOCATION_CODE, MAX_LOCATIONS, Sells, is_location_code,
};

use crate::{Entries, Faults, Unreadable, WARNING, header::plain, remarks::shown};

impl Entries {
    /// Whether any stock is for a certain location.
    pub fn has_locations(&self) -> bool {
        self.entries.iter().any(|entry| !entry.locations.is_empty())
    }

    /// The store's `main` with the file's settings, if only the file has it closed. A store without items can take those.
    pub fn closed_main(&self, store: &[Location]) -> Option<Location> {
        let &(sells, priority) = self.settings.get(MAIN).filter(|(sells, _)| *sells != Sells::Always)?;
        let mut main = store.iter().find(|one| *one.code == *MAIN && one.sells == Sells::Always)?.clone();
        main.sells = sells;
        main.priority = priority.unwrap_or(main.priority);
        Some(main)
    }

    /// As [`Entries::place`], in a store that gets this `main`. It comes last, because another location must sell before it closes.
    ///
    /// # Errors
    /// As [`Entries::place`].
    pub fn place_with(&mut self, store: &[Location], main: Option<Location>) -> Result<Vec<Location>, Faults> {
        let changed = |one: &Location| main.clone().filter(|main| main.code == one.code).unwrap_or_else(|| one.clone());
        let missing = self.place(&store.iter().map(changed).collect::<Vec<_>>())?;
        Ok(missing.into_iter().chain(main).collect())
    }

    /// Gives each location of the file the code of the store's with that code or name. Returns those that the store lacks.
    ///
    /// # Errors
    /// If two would become one, there are too many, or stock that the file sets aside would be for sale.
    pub fn place(&mut self, store: &[Location]) -> Result<Vec<Location>, Faults> {
        let (mut codes, mut missing) = (BTreeMap::<LocationCode, LocationCode>::new(), Vec::new());
        for entry in &mut self.entries {
            let refuse = |why| Err(Unreadable { line: entry.line, why }.into());
            for (name, _) in &mut entry.locations {
                if !codes.contains_key(name) {
                    let (sells, priority) = self.settings.get(&**name).copied().unwrap_or_default();
                    let known = find(store, name).cloned();
                    let location = known.clone().unwrap_or_else(|| new_location(name, sells, priority));
                    if let Some(priority) = priority.filter(|priority| *priority != location.priority) {
                        self.notes.push(format!(
                            "{WARNING}{} keeps its priority {}, although the file has {priority}",
                            location.code, location.priority
                        ));
                    }
                    if let Some((other, _)) = codes.iter().find(|(_, code)| **code == location.code) {
                        return refuse(format!(
                            "\"{}\" and \"{}\" would be one location: rename one",
                            shown(other),
                            shown(name)
                        ));
                    }
                    if location.sells == Sells::Always && sells != Sells::Always {
                        return refuse(format!(
                            "{} sells always in the store, but not in the file: change one of them",
                            location.code
                        ));
                    }
                    codes.insert(name.clone(), location.code.clone());
                    missing.extend(known.is_none().then_some(location));
                    if store.len() + missing.len() > MAX_LOCATIONS {
                        return refuse(format!(
                            "a store has at most {MAX_LOCATIONS} locations: use --locations sum or --location NAME"
                        ));
                    }
                }
                *name = codes[name].clone();
            }
        }
        Ok(missing)
    }
}

/// A row without a location is at main.
pub(crate) fn find<'a>(store: &'a [Location], name: &str) -> Option<&'a Location> {
    let (name, code) = (if name.is_empty() { MAIN } else { name }, code_of(name));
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

/// `Köln Outlet` becomes `koln-outlet`.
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
