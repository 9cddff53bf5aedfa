//! Tracks which items of a channel order need no shipping. Each item keeps the setting that it had when it first
//! appeared in the order, so that a later version neither ships its units nor puts them back on the packing list.

use std::collections::BTreeSet;

use catalog_model::{ItemNumber, Line};

use super::{figures::Reported, lines::items_of};
use crate::{context::Context, rows::OrderExtras, warehouse::sources::with_customer};

/// Fills in `now.no_shipping` for all `items` of the new version.
pub(super) fn keep_settings(
    context: &Context<'_>,
    before: &OrderExtras,
    now: &mut OrderExtras,
    items: &BTreeSet<ItemNumber>,
) {
    let known = items_of(before);
    let has_settings = before.stored_report().has_shipping_settings;
    now.no_shipping.clear();
    for &item_number in items {
        let needs_none = match known.contains(&item_number) {
            true if has_settings => before.no_shipping.contains(&item_number),
            true => needed_none(context, before, item_number),
            false => !context.view.requires_shipping(item_number),
        };
        if !needs_none {
            continue;
        }
        now.no_shipping.push(item_number);
        let quantity = with_customer(&before.sources, item_number);
        // Earlier feature levels did not deduct untracked items without shipping from the shelf, so record these units
        // as not deducted.
        if !has_settings && before.unstocked.contains(&item_number) && quantity > 0 {
            now.undeducted.push(Line { item_number, quantity });
        }
    }
    now.undeducted.retain(|line| items.contains(&line.item_number));
    now.report.as_deref_mut().expect("it has a report").has_shipping_settings = true;
}

/// Whether the item needed no shipping in an order of an earlier feature level, which did not store that setting. The
/// answer is inferred from how the item's units were committed and shipped.
fn needed_none(context: &Context<'_>, extras: &OrderExtras, item_number: ItemNumber) -> bool {
    let report = extras.stored_report();
    let mut by_channel = 0;
    for source in extras.sources.iter().filter(|source| source.item_number == item_number) {
        let shipped = report.shipped_at(item_number, &source.location);
        if source.committed > 0 || source.shipped > shipped {
            return false;
        }
        by_channel += shipped;
    }
    let left_unreported =
        report.commits && by_channel > Reported::of(&context.selling.shop, extras, item_number).all.left;
    left_unreported || !context.view.requires_shipping(item_number)
}
