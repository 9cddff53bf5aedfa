//! Pauses the sales of a restored store. Its backup lacks the latest draws and purchases, so a list that went on would give sold
//! units to other customers.

use std::{collections::BTreeSet, io};

use catalog_model::{
    ItemNumber,
    v2::{HoldState, Profile},
};

use crate::{
    context::Context,
    rows::{StoredHold, StoredPlace, Table, read_item_key, read_value},
};

/// Pauses each sale whose opening time has passed, or for which somebody waits or has a hold from the list.
/// Their kits are paused too, because a part that is off sale stops no kit.
pub(crate) fn pause_sales(context: &mut Context<'_>) {
    context.selling.must_pause_sales = false;
    let holds = &context.selling.holds;
    let waiting = &context.selling.waiting;
    let mut items: BTreeSet<_> = context.view.profiles.opening_by(context.changes.time_ms).collect();
    items.extend(waiting.lists.keys().filter(|item_number| waiting.count(**item_number) > 0));
    items.extend(holds.live_after(None).filter_map(|(_, hold)| item_from_list(hold)));
    let kits: Vec<_> = items.iter().flat_map(|part| context.view.profiles.kits_with(*part)).collect();
    items.extend(kits);
    items.retain(|item_number| context.view.item(*item_number).is_some() && !context.view.is_paused(*item_number));
    for &item_number in &items {
        let mut profile = context.view.profiles.unpacked(item_number).unwrap_or_default();
        profile.off_sale = true;
        context.ensure_opening(item_number);
        context.set_profile(item_number, profile);
        context.renew_version(item_number);
    }
    context.changes.paused.extend(items);
}

/// The item of a live hold that came from its list.
fn item_from_list(hold: &StoredHold) -> Option<ItemNumber> {
    hold.lines.first().filter(|_| hold.claim.is_some() && !hold.has_ended).map(|line| line.item_number)
}

/// Tells from the rows of a backup which sales its restore will pause.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SalesInBackup {
    with_list: BTreeSet<ItemNumber>,
    openings: Vec<(ItemNumber, u64)>,
    paused: BTreeSet<ItemNumber>,
    /// Each part with each kit that has it.
    kits: Vec<(ItemNumber, ItemNumber)>,
}

impl SalesInBackup {
    /// Reads a row of any table.
    pub fn row(&mut self, table: Table, key: &[u8], value: &[u8]) -> io::Result<()> {
        if table == Table::Profiles {
            let (item_number, profile): (_, Profile) = (read_item_key(key)?, read_value(value)?);
            self.paused.extend(profile.off_sale.then_some(item_number));
            self.openings.extend(profile.opens_at_ms.filter(|_| !profile.off_sale).map(|at_ms| (item_number, at_ms)));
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
