//! Retains the units that a new version of a channel order omits, as separate "kept" lines.
//!
//! Channels split and merge lines, so versions are compared by the sums of each item. Shipped units are kept
//! unless the channel states a lower figure. While an unmatched line may be a renamed line, all missing units are
//! kept, with their amount.
//!
//! | earlier version | report | kept |
//! |---|---|---|
//! | 3 × A, none shipped | no line for A | nothing: the units are free again |
//! | 3 × A, 2 shipped | no line for A | 2 × A, shipped |
//! | 3 × A, 2 shipped | 3 × A, without `shipped` | the fact that 2 were shipped |
//! | 3 × A, 2 shipped | 3 × A, `shipped` 1 | nothing: the channel has lowered its figure |
//! | 3 × A, 2 shipped | 2 × A shipped, and 1 × A | nothing: the line was split |
//! | 3 × A, 2 shipped | 3 of an unknown SKU | 3 × A, 2 shipped, with their amount |

use std::collections::BTreeSet;

use catalog_model::{
    ItemNumber,
    v2::{ChannelLine, ChannelOrder, MatchedLine, Outcome},
};

use super::{
    lines::portion,
    matching::{as_reported, have_same_id, have_same_name},
    money::priced_lines,
};
use crate::baskets::amounts::spread;

#[derive(Clone, Copy, Default)]
struct Sums {
    lines: usize,
    ordered: u64,
    left: u64,
    returned: u64,
}

impl Sums {
    fn of<'a>(lines: impl Iterator<Item = &'a MatchedLine>) -> Self {
        lines.fold(Self::default(), |sums, line| Self {
            lines: sums.lines + 1,
            ordered: sums.ordered + line.reported.quantity,
            left: sums.left + line.reported.have_left(),
            returned: sums.returned + line.reported.returned,
        })
    }
}

fn sells(line: &MatchedLine, item_number: ItemNumber) -> bool {
    line.reported.taken_back == 0 && line.item.as_ref().is_some_and(|item| item.item_number == item_number)
}

/// Fills `now.kept` with the units of the previous version that the new version omits, but that must stay sold.
pub(super) fn keep_missing_units(before: &ChannelOrder, now: &mut ChannelOrder) -> Result<(), Outcome> {
    mark_newly_unmatched(before, now);
    let renamed = |order: &ChannelOrder| Sums::of(order.lines.iter().filter(|line| line.may_be_renamed));
    let items: BTreeSet<_> = before.all_lines().filter_map(|line| Some(line.item.as_ref()?.item_number)).collect();
    let missing: Vec<_> = items.iter().map(|item| missing_units(before, now, *item)).collect();

    // Units newly shipped on possibly renamed lines may belong to any missing item. Count them as shipped for each such
    // item, or a cancellation would return them to stock.
    let kept_left: u64 = missing.iter().map(|units| units.left).sum();
    let accounted = (renamed(before).left + kept_left).saturating_sub(Sums::of(before.kept.iter()).left);
    let newly_shipped = renamed(now).left.saturating_sub(accounted);
    let priced = priced_lines(before)?;
    for (item_number, mut units) in items.into_iter().zip(missing) {
        units.left += newly_shipped.min(units.ordered.saturating_sub(units.left));
        let is_paid = may_be_renamed(before, now, item_number);
        let earlier = before.all_lines().zip(priced.iter().map(|line| if is_paid { line.total } else { 0 }));
        let mut earlier: Vec<_> = earlier.filter(|(line, _)| sells(line, item_number)).collect();
        earlier.sort_by_cached_key(|(line, _)| !before.kept.contains(line) && has_successor(&line.reported, now));
        now.kept.extend(cut_lines(&earlier, units));
    }
    if now.kept.is_empty() {
        now.lines.iter_mut().for_each(|line| line.may_be_renamed = false);
    }
    Ok(())
}

/// Sets `may_be_renamed` on the lines that match no item and are new in this version. A line that never matched an
/// item, such as a tip, is not marked, so it causes no units to be kept.
fn mark_newly_unmatched(before: &ChannelOrder, now: &mut ChannelOrder) {
    let familiar = before.lines.iter().filter(|line| line.item.is_none() && !line.may_be_renamed);
    let mut familiar: Vec<_> = familiar.map(|line| &line.reported).collect();
    for line in now.lines.iter_mut().filter(|line| line.item.is_none()) {
        let new = &line.reported;
        let is_same = |old: &&ChannelLine| {
            let looks_alike = !old.has_identifier()
                && !new.has_identifier()
                && (&old.title, old.unit_cost, old.total) == (&new.title, new.unit_cost, new.total);
            new.quantity <= old.quantity && (have_same_id(old, new) || have_same_name(old, new) || looks_alike)
        };
        match familiar.iter().position(is_same) {
            Some(at) => _ = familiar.remove(at),
            None => line.may_be_renamed = new.quantity > 0,
        }
    }
}

/// Whether a line of `now` that matches no item may be a renamed line of `item_number`. False if the item has no kept
/// units and all its earlier lines still have their ids and names.
fn may_be_renamed(before: &ChannelOrder, now: &ChannelOrder, item_number: ItemNumber) -> bool {
    let is_unchanged = |old: &ChannelLine| {
        now.lines.iter().any(|new| have_same_id(old, &new.reported) && have_same_name(old, &new.reported))
    };
    now.lines.iter().any(|line| line.may_be_renamed)
        && (before.kept.iter().any(|line| sells(line, item_number))
            || before.lines.iter().any(|line| sells(line, item_number) && !is_unchanged(&line.reported)))
}

fn missing_units(before: &ChannelOrder, now: &ChannelOrder, item_number: ItemNumber) -> Sums {
    let has_renamed = may_be_renamed(before, now, item_number);
    let of_item = |line: &&MatchedLine| sells(line, item_number);
    let old = Sums::of(before.lines.iter().filter(of_item));
    let kept = Sums::of(before.kept.iter().filter(of_item));
    let new = Sums::of(now.lines.iter().filter(of_item));
    let states_figure = |line: &MatchedLine| line.reported.shipped > 0 || line.reported.none_shipped;
    let has_all_lines = new.lines >= (old.lines + usize::from(kept.ordered > 0)).max(1);
    if !has_renamed && has_all_lines && now.lines.iter().filter(of_item).all(states_figure) {
        return Sums::default();
    }
    // Only newly added units can account for kept units. Shipping or returning the existing lines does not settle kept
    // units.
    let added = new.ordered.saturating_sub(old.ordered);
    let missing = |old: u64, of_kept: u64, new| {
        (old + of_kept).saturating_sub(new).max(of_kept.min(kept.ordered).saturating_sub(added))
    };
    let left = missing(old.left, kept.left, new.left);
    let ordered = missing(old.ordered, kept.ordered, new.ordered).min(if has_renamed { u64::MAX } else { left });
    let returned = missing(old.returned, kept.returned, new.returned).min(left).min(ordered);
    Sums { lines: 0, ordered, left, returned }
}

fn has_successor(old: &ChannelLine, now: &ChannelOrder) -> bool {
    now.lines.iter().map(|line| &line.reported).any(|new| match (&old.id, &new.id) {
        (Some(old), Some(new)) => old == new,
        _ => have_same_name(old, new) && (old.unit_cost, old.total) == (new.unit_cost, new.total),
    })
}

/// Builds the kept lines by taking `units` from the `earlier` lines, in order. Each kept line gets a proportional share
/// of its earlier line's amount.
fn cut_lines(earlier: &[(&MatchedLine, u64)], mut units: Sums) -> Vec<MatchedLine> {
    let mut lines = Vec::new();
    for &(old, amount) in earlier {
        let mut line = old.clone();
        let kept = &mut line.reported;
        kept.quantity = portion(&mut units.ordered, kept.quantity);
        kept.shipped = portion(&mut units.left, kept.have_left().min(kept.quantity));
        kept.returned = portion(&mut units.returned, kept.returned.min(kept.shipped));
        kept.total = Some(spread(amount, &[kept.quantity, old.reported.quantity - kept.quantity])[0]);
        kept.unit_cost = None;
        line.item = line.item.map(|item| as_reported(item, kept));
        lines.push(line);
    }
    for kept in lines.iter_mut().map(|line| &mut line.reported) {
        kept.shipped += portion(&mut units.left, kept.quantity - kept.shipped);
        kept.returned += portion(&mut units.returned, kept.shipped - kept.returned);
    }
    if let Some(first) = lines.first_mut() {
        first.reported.shipped += units.left;
    }
    lines.retain(|line| line.reported.quantity + line.reported.shipped > 0);
    lines
}
