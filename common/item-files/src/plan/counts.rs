//! Decides which quantities in a file become stock counts of existing items.

use catalog_model::v2::{LocationCode, LocationStock, MAIN};

use crate::{
    Code, Entries, Entry, Faults, Notes, Options, Remedy, ShelfMoves, StoredItem,
    messages::bad_rows::RowError,
    plan::shelf_moves::{REVISION_COLUMN, write_revision},
};

const UNKNOWN_REVISION: &str = "the store cannot tell what has moved since the sheet was made, because the sheet is \
    from another store, from before a restore, or too old: export a new sheet, and enter the counts that are still true";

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
    /// The count's condition: the [recorded](StoredItem::recorded) figure. The store refuses the count if that has
    /// changed, as when a unit is sold or a parcel leaves during the import.
    pub condition: u64,
    /// Whether the count turns tracking on. All such counts of an item must be in one request.
    pub starts_tracking: bool,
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
    moves: ShelfMoves,
    outdated: Faults,
}

impl Counter {
    pub fn new(file: &mut Entries, sets_stock: bool) -> Self {
        let moves = std::mem::take(&mut file.moves);
        let Entries { is_shelf, is_without_committed, is_own_format, .. } = *file;
        let Options { accepts_shortage, ends_holds, .. } = file.options;
        let is_clear = is_shelf || is_without_committed;
        Self { sets_stock, is_shelf, is_clear, is_own_format, accepts_shortage, ends_holds, moves, ..Self::default() }
    }

    /// The outdated rows of a count sheet, and the question whether the quantities include sold, unshipped units.
    pub fn questions(self) -> impl Iterator<Item = Faults> {
        [Faults { code: Code::OutdatedCount, ..self.outdated }].into_iter().chain(self.unclear)
    }

    /// The counts that a row needs. Fails if the store would refuse them.
    pub fn count<'a>(
        &mut self,
        entry: &Entry,
        before: &'a StoredItem,
        notes: &mut Notes,
    ) -> Result<Vec<Count<'a>>, RowError> {
        self.check_tracking(entry, before)?;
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
        let starts_tracking = starts_tracking(entry, before);
        let counts = entry.stock().map(|(location, on_hand)| {
            let stored = stored(location.as_deref());
            let condition = before.recorded(location.as_deref(), self.is_shelf);
            Count { line, before, on_hand, stored, location, condition, starts_tracking }
        });
        let mut counts: Vec<_> = counts.collect();
        let differs = |count: &Count<'_>| count.on_hand != count.stored;
        if !self.sets_stock {
            if counts.iter().any(differs) {
                let what = "existing items that keep their stock, although the file has another quantity";
                notes.warn_of(what, line, &before.title).offer("stock", "set", "if the quantities are a count");
            }
            return Ok(Vec::new());
        }
        let is_needed = |count: &Count<'_>| differs(count) || starts_tracking;
        // Ask even if the number is unchanged, because as a shelf count it would mean different stock. Only in the
        // store's own export is an unchanged number known to be the stored value.
        let is_open =
            |count: &&Count<'_>| !self.is_clear && count.committed() > 0 && (is_needed(count) || !self.is_own_format);
        if let Some(count) = counts.iter().find(is_open) {
            self.unclear.get_or_insert_with(|| question(count));
        }
        counts.retain(|count| is_needed(count) && self.is_current(count, entry, notes));
        if !counts.is_empty() && before.profile.untracked && !starts_tracking {
            notes.warn("counted items that stay untracked, so they never run out", line);
        }
        counts.iter().try_for_each(|count| self.check(count))?;
        Ok(counts)
    }

    /// Fails if the row turns tracking on without a count of each location that has units of the item. The
    /// sales of an untracked item do not lower its stock, so the stored figures would offer sold units.
    fn check_tracking(&self, entry: &Entry, item: &StoredItem) -> Result<(), RowError> {
        if !starts_tracking(entry, item) {
            return Ok(());
        }
        // Counts are sent before the rows, so the item would still be a fee when its count arrives.
        if item.profile.fee {
            let why = "the row turns a fee into tracked goods: turn the item's fee off first, and then import the file";
            return Err(RowError::from(why.to_owned()));
        }
        let is_counted = |code: &str| entry.stock().any(|(location, _)| location.as_deref().unwrap_or(MAIN) == code);
        let uncounted = item.stock(None).into_iter().find(|there| {
            let units = there.available + there.held + there.committed + there.owed;
            units + item.unsold_units(Some(&there.location)) > 0 && !is_counted(&there.location)
        });
        let error = |step: &str| RowError::from(format!("the row turns tracking on, which needs a count: {step}"));
        let error = match uncounted {
            _ if entry.on_hand.is_none() => error("give the row a quantity"),
            _ if !self.sets_stock => {
                error("set the stock too").or(Remedy::new("stock", "set", "if the quantities are a count"))
            }
            Some(there) => error(&format!("give its quantity at {} too", there.location)),
            None => return Ok(()),
        };
        Err(error.or(Remedy::new("column", "tracked=", "to leave tracking off")))
    }

    /// Fails if the store would refuse a count: it lacks a location, or is lower than the sold or held units.
    fn check(&self, Count { before, on_hand, location, .. }: &Count<'_>) -> Result<(), RowError> {
        let has_units = |there: &&LocationStock| there.available + there.held + there.committed > 0;
        let elsewhere = before.locations.iter().filter(has_units).find(|there| *there.location != *MAIN);
        if let Some(there) = elsewhere.filter(|_| location.is_none()) {
            let why = format!("the item has units at {}, so say which location was counted", there.location);
            let into = |code: &str| Remedy::new("into", code, format!("if {code} was counted"));
            return Err(RowError::from(why).or(into(MAIN)).or(into(&there.location)));
        }
        let Some(there) = before.stock(Some(location.as_deref().unwrap_or(MAIN))).pop() else { return Ok(()) };
        let (sold, absent) = if self.is_shelf { (there.committed, there.promised + there.owed) } else { (0, 0) };
        let needed = (sold + if self.ends_holds { 0 } else { there.held }).saturating_sub(absent);
        if self.accepts_shortage || *on_hand >= needed {
            return Ok(());
        }
        let mut error = Code::Shortage.with(format!(
            "{on_hand} counted, but {needed} sold or held, so the store refuses the count and the old stock stays on sale"
        ));
        if *on_hand >= sold.saturating_sub(absent) {
            error = error.or(Remedy::new("end_holds", "true", "to end the newest holds"));
        }
        Err(error.or(Remedy::new("accept_shortage", "true", "to record the missing units as owed")))
    }

    /// Whether the shelf has not moved since the count sheet was made. An outdated row is not applied, because it would
    /// undo the arrivals and departures since then. Only the revision shows moves that cancel each other out.
    fn is_current(&mut self, count: &Count<'_>, entry: &Entry, notes: &mut Notes) -> bool {
        let &Count { line, before, on_hand, stored, .. } = count;
        let location = count.location.as_deref().unwrap_or(MAIN);
        let has_moved =
            entry.revision.map_or(Some(false), |revision| self.moves.has_moved(before.item_number, location, revision));
        let other_figure = entry.expected.filter(|expected| *expected != stored);
        if has_moved == Some(false) && other_figure.is_none() {
            return true;
        }
        if entry.expected == Some(on_hand) && !count.starts_tracking {
            let what = "unedited rows whose stock has changed since the sheet was made, left as the store has them";
            notes.warn(what, line);
            return false;
        }
        if has_moved.is_none() {
            self.outdated.add(line, UNKNOWN_REVISION.to_owned());
            return false;
        }
        let change = match other_figure {
            Some(expected) => format!("the stock has gone from {expected} to {stored}"),
            None => "units have arrived and left".to_owned(),
        };
        let revision = entry.revision.and(self.moves.present);
        let cells = [
            other_figure.map(|_| format!("{stored} under expected")),
            revision.map(|revision| format!("{} under {REVISION_COLUMN}", write_revision(revision))),
        ];
        let cells = Vec::from_iter(cells.into_iter().flatten()).join(" and ");
        let why = format!("{change} since the sheet was made: check that {on_hand} are there now, and write {cells}");
        self.outdated.add(line, why);
        false
    }
}

fn starts_tracking(entry: &Entry, item: &StoredItem) -> bool {
    let is_fee = entry.profile.fee.unwrap_or(item.profile.fee);
    item.profile.untracked && entry.profile.tracked == Some(true) && !is_fee
}

fn question(count: &Count<'_>) -> Faults {
    let why = format!(
        "item {} has {} sold and not shipped: say whether the quantities include such units",
        count.before.item_number,
        count.committed()
    );
    let remedies =
        [("on-shelf", "if everything on the shelf was counted"), ("without-committed", "if sold units were left out")];
    Faults::question(
        Code::CountUnclear,
        count.line,
        why,
        remedies.map(|(kind, condition)| Remedy::new("count", kind, condition)).into(),
    )
}
