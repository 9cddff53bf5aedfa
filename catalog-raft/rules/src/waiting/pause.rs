//! Pauses the limited sales of a store that was restored below feature level 12, and so is not closed. The backup lacks
//! the latest draws and purchases, so continuing a waiting list would give already sold units to other customers.

use std::collections::BTreeSet;

use catalog_model::ItemNumber;

use crate::{context::Context, rows::StoredHold};

/// Pauses the sale of each item whose opening time has passed, or that has waiting customers or a hold from its waiting
/// list. Kits that contain such an item are paused too, because a part that is off sale does not stop its kits.
pub(crate) fn pause_sales(context: &mut Context<'_>) {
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
