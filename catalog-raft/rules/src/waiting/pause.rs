//! Pauses the limited sales of a restored store. The backup lacks the latest draws and purchases, so continuing a
//! waiting list would give already sold units to other customers.

use std::{collections::BTreeSet, io};

use catalog_model::{
    ItemNumber,
    v2::{HoldState, Profile},
};

use crate::{
    context::Context,
    rows::{StoredHold, StoredPlace, Table, read_item_key, read_value},
};

/// Pauses the sale of each item whose opening time has passed, or that has waiting customers or a hold from its waiting
/// list. Kits that contain such an item are paused too, because a part that is off sale does not stop its kits.
pub(crate) fn pause_sales(context: &mut Context<'_>) {
    context.selling.must_pause_sales = false;
    let waiting = &context.selling.waiting;
    let mut items: BTreeSet<_> = context.view.profiles.opening_by(context.changes.time_ms).collect();
    items.extend(waiting.lists.keys().filter(|item_number| waiting.count(**item_number) > 0));
    items.extend(context.selling.holds.live_after(None).filter_map(|(_, hold)| item_from_list(hold)));
    let kits: Vec<_> = items.iter().flat_map(|part| context.view.profiles.kits_with(*part)).collect();
    items.extend(kits);
    items.retain(|item_number| context.view.item(*item_number).is_some() && !context.view.is_paused(*item_number));
    for &item_number in &items {
        let mut profile = context.view.profiles.unpacked(item_number).unwrap_or_default();
        profile.off_sale = true;
        context.ensure_opening(item_number);
        context.set_profile(item_number, profile);
        context.note_price(item_number, true);
        context.renew_version(item_number);
    }
    context.changes.paused.extend(items);
}

/// The item of `hold`, if the hold is live and came from a waiting list.
fn item_from_list(hold: &StoredHold) -> Option<ItemNumber> {
    if hold.claim.is_some() && !hold.has_ended { hold.lines.first().map(|line| line.item_number) } else { None }
}

/// Determines from a backup's rows which sales a restore of the backup will pause.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SalesInBackup {
    with_list: BTreeSet<ItemNumber>,
    openings: Vec<(ItemNumber, u64)>,
    paused: BTreeSet<ItemNumber>,
    /// Pairs of a part's item number and the number of a kit that contains the part.
    kits: Vec<(ItemNumber, ItemNumber)>,
}

impl SalesInBackup {
    /// Processes one row of the backup. Rows of irrelevant tables are ignored.
    pub fn row(&mut self, table: Table, key: &[u8], value: &[u8]) -> io::Result<()> {
        if table == Table::Profiles {
            let item_number = read_item_key(key)?;
            let profile: Profile = read_value(value)?;
            if profile.off_sale {
                self.paused.insert(item_number);
            } else if let Some(at_ms) = profile.opens_at_ms {
                self.openings.push((item_number, at_ms));
            }
            self.kits.extend(profile.parts.iter().map(|part| (part.item_number, item_number)));
        } else if table == Table::Holds {
            self.with_list.extend(item_from_list(&read_value(value)?));
        } else if table == Table::Places {
            let place: StoredPlace = read_value(value)?;
            self.with_list.extend((place.state == HoldState::Waiting).then_some(place.line.item_number));
        }
        Ok(())
    }

    /// The items that a restore at `time_ms` pauses.
    pub fn to_pause(&self, time_ms: u64) -> BTreeSet<ItemNumber> {
        let due = self.openings.iter().filter(|(_, at_ms)| *at_ms <= time_ms).map(|(item_number, _)| item_number);
        let sales: BTreeSet<_> = self.with_list.iter().chain(due).copied().collect();
        let kits = self.kits.iter().filter(|(part, _)| sales.contains(part)).map(|(_, kit)| kit);
        sales.iter().chain(kits).filter(|item_number| !self.paused.contains(item_number)).copied().collect()
    }
}
