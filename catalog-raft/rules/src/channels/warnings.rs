//! Warnings about the assumptions that the store made when it applied an ambiguous version of a channel order.

use std::io;

use catalog_model::{
    ItemNumber, Line, Version,
    v2::{OrderWarning, WarningKind},
};

use super::{
    figures::Reported,
    lines::{id_of, items_of, portion, units_of},
};
use crate::{
    context::Context,
    rows::{OrderExtras, Source},
    units::Units,
};

/// If a till's report of a return has no time, the return is assumed to have happened up to this long before the
/// report.
const REPORT_DELAY_MS: u64 = 24 * 60 * 60 * 1000;

/// Removes from `now` the warnings that the new version resolves, and returns the new warnings. `placed` is the version
/// at which the order was first reported.
pub(super) fn of_version(
    context: &Context<'_>,
    placed: Version,
    before: &OrderExtras,
    now: &mut OrderExtras,
) -> io::Result<Vec<OrderWarning>> {
    let is_same = |one: &OrderWarning, other: &OrderWarning| {
        (one.kind, one.item_number, one.quantity, &one.line)
            == (other.kind, other.item_number, other.quantity, &other.line)
    };
    let mut warnings = of_lines(context, now);
    now.warnings.retain(|old| {
        !matches!(old.kind, WarningKind::UnitsKept | WarningKind::OverShipped)
            || warnings.iter().any(|new| is_same(old, new))
    });
    warnings.retain(|new| !now.warnings.iter().any(|old| is_same(old, new)));
    for &item_number in items_of(before).union(&items_of(now)) {
        warnings.extend(of_change(context, placed, before, now, item_number)?);
    }
    Ok(warnings)
}

/// The warnings that follow from the order's current lines alone: kept units, and more units shipped than ordered.
fn of_lines(context: &Context<'_>, extras: &OrderExtras) -> Vec<OrderWarning> {
    let order = &extras.stored_report().order;
    let mut kept = Units::default();
    for line in &order.kept {
        let wanted = if extras.cancelled { 0 } else { line.reported.quantity };
        units_of(line, wanted.max(line.reported.shipped) - line.reported.returned).for_each(|units| kept.add(units));
    }
    let mut warnings: Vec<_> = kept.iter().map(|units| context.warning(WarningKind::UnitsKept, *units)).collect();
    for (at, line) in order.lines.iter().enumerate() {
        let reported = &line.reported;
        for units in units_of(line, reported.shipped.saturating_sub(reported.quantity.max(reported.returned))) {
            let mut warning = context.warning(WarningKind::OverShipped, units);
            warning.line = Some(id_of(at, reported));
            warnings.push(warning);
        }
    }
    warnings.retain(|warning| warning.quantity > 0);
    warnings
}

/// The warnings about an item's units that the new version has put back on a shelf or on sale, or could not move.
fn of_change(
    context: &Context<'_>,
    placed: Version,
    before: &OrderExtras,
    now: &OrderExtras,
    item_number: ItemNumber,
) -> io::Result<Vec<OrderWarning>> {
    let old = Reported::of(&context.selling.shop, before, item_number).all;
    let new = Reported::of(&context.selling.shop, now, item_number).all;
    let units = |quantity| Line { item_number, quantity };
    let sum = |extras: &OrderExtras, count: &dyn Fn(&Source) -> u64| -> u64 {
        extras.sources.iter().filter(|source| source.item_number == item_number).map(count).sum()
    };
    if context.view.is_kit(item_number) {
        // The item has become a kit. Its current parts may differ from what was sold, so staff must check which stock
        // changed.
        let out = |extras| sum(extras, &|source| source.committed + source.shipped - source.returned);
        let change = (out(now) + old.taken_back).abs_diff(out(before) + new.taken_back);
        return Ok(Vec::from_iter((change > 0).then(|| context.warning(WarningKind::BecameKit, units(change)))));
    }
    let decrease = |count: &dyn Fn(&Source) -> u64| sum(before, count).saturating_sub(sum(now, count));
    let report = now.stored_report();

    let unshipped = decrease(&|source| source.shipped);
    let lowered = unshipped.min(old.left.saturating_sub(new.left));
    let mut warnings = vec![context.warning(WarningKind::ShippedLowered, units(lowered))];

    let mut explained = unshipped;
    for earlier in before.stored_report().shipped_by_channel.iter().filter(|units| units.item_number == item_number) {
        let fewer = earlier.quantity.saturating_sub(report.shipped_at(item_number, &earlier.location));
        let moved = (fewer - portion(&mut explained, fewer)).min(old.left);
        let mut warning = context.warning(WarningKind::LocationChanged, units(moved));
        warning.location = Some(earlier.location.clone());
        warnings.push(warning);
    }

    let in_both = new.shipped.saturating_sub(sum(now, &|source| report.shipped_at(item_number, &source.location)));
    let freed = decrease(&|source| source.committed + source.shipped);
    warnings.push(context.warning(WarningKind::ParcelUnclear, units(in_both.min(freed))));

    // In a shop that does not track shipments, cancelled units count as returned too.
    let came_back = new.returned.saturating_sub(old.returned) + unshipped - lowered;
    let were_out = sum(before, &|source| source.shipped - source.returned);
    let first_shipped_ms = before.first_shipped_ms(item_number);
    warnings.extend(context.counted_since(units(came_back.min(were_out)), placed, first_shipped_ms)?);

    let taken_back = new.taken_back.saturating_sub(old.taken_back);
    let mut of_changed_kits = 0;
    for line in &report.order.lines {
        let row = line.item.as_ref().and_then(|item| context.view.shelves.row(item.item_number));
        if row.is_some_and(|row| row.had_other_parts) {
            of_changed_kits += Units::from_iter(units_of(line, line.reported.taken_back)).of_item(item_number);
        }
    }
    warnings.push(context.warning(WarningKind::PartsChanged, units(taken_back.min(of_changed_kits))));
    let sold_at_ms = report.order.sold_at_ms.unwrap_or(context.changes.time_ms.saturating_sub(REPORT_DELAY_MS));
    warnings.extend(context.counted_since(units(taken_back), Version { revision: 0, n: 0 }, sold_at_ms)?);
    warnings.retain(|warning| warning.quantity > 0);
    Ok(warnings)
}
