//! Decides which quantities in a file become stock counts of existing items.

use catalog_model::v2::{LocationCode, MAIN};

use crate::{Entries, Entry, Faults, Remedy, StoredItem, notes::Notes};

/// A stock count: a row that sets the stock of an existing item.
#[derive(Debug)]
pub struct Count<'a> {
    pub line: u64,
    pub before: &'a StoredItem,
    /// The number of units in the file. It includes sold, unshipped units only if the file is a shelf count.
    pub on_hand: u64,
    /// The store's current number of units, measured in the same way as `on_hand`.
    pub stored: u64,
    /// The location that was counted, if the file names one.
    pub location: Option<LocationCode>,
    /// The units on the shelf that a count sheet expects. The store refuses the count if that number has changed, as
    /// when a parcel leaves during the import.
    pub if_on_shelf: Option<u64>,
}

impl Count<'_> {
    fn committed(&self) -> u64 {
        self.before.stock(self.location.as_deref()).iter().map(|there| there.committed).sum()
    }
}

#[derive(Default)]
pub(super) struct Counter {
    sets_stock: bool,
    is_shelf: bool,
    /// Whether it is known if the file's quantities include units that are sold and not shipped.
    is_clear: bool,
    is_own_format: bool,
    accepts_shortage: bool,
    ends_holds: bool,
    unclear: Option<Faults>,
    outdated: Faults,
}

impl Counter {
    pub fn new(file: &Entries, sets_stock: bool) -> Self {
        let &Entries { is_shelf, is_without_committed, is_own_format, accepts_shortage, ends_holds, .. } = file;
        let is_clear = is_shelf || is_without_committed;
        Self { sets_stock, is_shelf, is_clear, is_own_format, accepts_shortage, ends_holds, ..Self::default() }
    }

    /// Fails if rows of a count sheet are outdated. Otherwise returns the question whether the quantities include sold,
    /// unshipped units, if it must be asked.
    pub fn finish(self) -> Result<Option<Faults>, Faults> {
        if self.outdated.count > 0 { Err(self.outdated) } else { Ok(self.unclear) }
    }

    pub fn count<'a>(&mut self, entry: &Entry, before: &'a StoredItem, notes: &mut Notes) -> Vec<Count<'a>> {
        let line = entry.line;
        if entry.on_hand.is_none()
            && entry.in_stock == Some(before.units(None, false) == 0 && !before.profile.untracked)
        {
            notes.warn("existing items whose availability differs, left alone because the row has no quantity", line);
        }
        // Measure the stored stock in the same way as the file does, so that importing an export into its own store
        // changes nothing.
        let stored = |location: Option<&str>| {
            if entry.is_stock_unsold && !self.is_shelf {
                before.unsold_units(location)
            } else {
                before.units(location, self.is_shelf)
            }
        };
        let if_on_shelf = if self.is_shelf { entry.expected } else { None };
        let counts = entry.stock().map(|(location, on_hand)| {
            let stored = stored(location.as_deref());
            Count { line, before, on_hand, stored, location, if_on_shelf }
        });
        let mut counts: Vec<_> = counts.collect();
        let differs = |count: &Count<'_>| count.on_hand != count.stored;
        if !self.sets_stock {
            if counts.iter().any(differs) {
                notes.warn_of("existing items that keep their stock, although the file has another quantity (--stock set takes the file's)", line, &before.title);
            }
            return Vec::new();
        }
        // Ask even if the number is unchanged, because as a shelf count it would mean different stock. Only in the
        // store's own export is an unchanged number known to be the stored value.
        let is_open =
            |count: &&Count<'_>| !self.is_clear && count.committed() > 0 && (differs(count) || !self.is_own_format);
        if let Some(count) = counts.iter().find(is_open) {
            let what =
                "counted items with units that are sold and not shipped (if the count has those, add --count on-shelf)";
            notes.warn(what, line);
            self.unclear.get_or_insert_with(|| question(count));
        }
        counts.retain(|count| differs(count) && self.is_current(count, entry.expected, notes));
        if !counts.is_empty() && before.profile.untracked && entry.profile.tracked != Some(true) {
            notes.warn("counted items that stay untracked, so they never run out", line);
        }
        counts
    }

    /// The error message if the store would refuse these counts, because they are lower than the sold or held units.
    pub fn shortage(&self, counts: &[Count<'_>]) -> Option<String> {
        if self.accepts_shortage {
            return None;
        }
        counts.iter().find_map(|Count { before, on_hand, location, .. }| {
            let there = before.stock(Some(location.as_deref().unwrap_or(MAIN))).pop()?;
            let (sold, absent) = if self.is_shelf { (there.committed, there.promised + there.owed) } else { (0, 0) };
            let needed = (sold + if self.ends_holds { 0 } else { there.held }).saturating_sub(absent);
            (*on_hand < needed).then(|| {
                format!(
                    "{on_hand} counted, but {needed} sold or held, so the old stock stays on sale: count again, or record the \
                     missing units as owed with --accept-shortage"
                )
            })
        })
    }

    /// Whether the stock is unchanged since the count sheet was made. An outdated row is not applied, because it would
    /// undo the arrivals and departures since then.
    fn is_current(
        &mut self,
        &Count { line, on_hand, stored, .. }: &Count<'_>,
        expected: Option<u64>,
        notes: &mut Notes,
    ) -> bool {
        let Some(expected) = expected.filter(|expected| *expected != stored) else { return true };
        if on_hand == expected {
            let what = "unedited rows whose stock has changed since the sheet was made, left as the store has them";
            notes.warn(what, line);
        } else {
            let why = format!(
                "the stock has gone from {expected} to {stored} since the sheet was made: check that {on_hand} are there now, \
                 and write {stored} under expected"
            );
            self.outdated.add(line, why);
        }
        false
    }
}

fn question(count: &Count<'_>) -> Faults {
    let why = format!(
        "item {} has {} sold and not shipped: say with --count whether the quantities include such units",
        count.before.item_number,
        count.committed()
    );
    let remedies =
        [("on-shelf", "if everything on the shelf was counted"), ("without-committed", "if sold units were left out")];
    Faults::question(count.line, why, remedies.map(|(kind, condition)| Remedy::new("--count", kind, condition)).into())
}
