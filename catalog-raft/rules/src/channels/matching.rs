//! Matches the lines of a channel's order report to items of the catalogue.

use catalog_model::{
    OrderLine,
    v2::{ChannelLine, ChannelOrder, MatchedLine},
};

use crate::items::{profiles::Identifier, view::View};

/// Matches each reported line to an item. An identifier that matched in an earlier version keeps its item, even if the
/// item's SKU has changed since. A line with an id also keeps its item, unless the line now identifies a different
/// item.
pub(super) fn matched(view: &View, lines: &[ChannelLine], known: &ChannelOrder) -> Vec<MatchedLine> {
    let earlier = |is_same: &dyn Fn(&ChannelLine) -> bool| {
        known.all_lines().filter(|other| is_same(&other.reported)).find_map(|other| other.item.clone())
    };
    let by_id = |line: &ChannelLine| earlier(&|other| have_same_id(line, other));
    let find = |line: &ChannelLine| {
        earlier(&|other| have_same_id(line, other) && have_same_name(line, other))
            // Prefer an earlier line that agrees on whether a price was reported. A line without a price then keeps its
            // default price, and does not inherit the explicit price of another line.
            .or_else(|| earlier(&|other| have_same_name(line, other) && has_price(line) == has_price(other)))
            .or_else(|| earlier(&|other| have_same_name(line, other)))
            .or_else(|| {
                let today = live_item(view, line)?;
                Some(by_id(line).filter(|item| item.item_number == today.item_number).unwrap_or(today))
            })
            .or_else(|| by_id(line))
            // Last resort: this line was split off a line whose product was renamed, so use that line's item.
            .or_else(|| lines.iter().filter(|other| have_same_name(line, other)).find_map(by_id))
    };
    // The order keeps a kit's parts, and whether an item is a fee, as they were when the item was first reported.
    let parts_and_fee = |item_number| {
        let has_item = |line: &&MatchedLine| line.item.as_ref().is_some_and(|item| item.item_number == item_number);
        match known.all_lines().find(has_item) {
            Some(line) => (line.parts.clone(), line.fee),
            None => (view.priced_parts(item_number), view.is_fee(item_number)),
        }
    };
    let with_item = |(at, reported): (usize, &ChannelLine)| {
        let item =
            find(reported).or_else(|| of_same_exchange(lines, known, at)).map(|item| as_reported(item, reported));
        let mut line = MatchedLine::new(reported.clone(), item);
        (line.parts, line.fee) = line.item.as_ref().map(|item| parts_and_fee(item.item_number)).unwrap_or_default();
        line
    };
    lines.iter().enumerate().map(with_item).collect()
}

/// The item of the earlier line at index `at`, if the new line takes back the same quantity at the same price and only
/// its identifier has changed. Without this match, a renamed product would count as sold again.
fn of_same_exchange(lines: &[ChannelLine], known: &ChannelOrder, at: usize) -> Option<OrderLine> {
    let old = known.lines.get(at).filter(|old| old.reported.taken_back > 0)?;
    let terms = |line: &ChannelLine| (line.taken_back, line.unit_cost, line.total);
    let has_moved = lines.iter().any(|new| have_same_name(new, &old.reported) || have_same_id(new, &old.reported));
    if !has_moved && terms(&lines[at]) == terms(&old.reported) { old.item.clone() } else { None }
}

/// Returns `item` with the quantity and the unit price of `line`. A unit price derived from a line total is rounded
/// down.
pub(super) fn as_reported(item: OrderLine, line: &ChannelLine) -> OrderLine {
    let of_total = line.total.and_then(|total| total.checked_div(line.quantity + line.taken_back));
    OrderLine { quantity: line.quantity, unit_cost: line.unit_cost.or(of_total).unwrap_or(item.unit_cost), ..item }
}

pub(super) fn has_price(line: &ChannelLine) -> bool {
    line.unit_cost.is_some() || line.total.is_some()
}

pub(super) fn have_same_id(one: &ChannelLine, other: &ChannelLine) -> bool {
    one.id.is_some() && one.id == other.id
}

pub(super) fn have_same_name(one: &ChannelLine, other: &ChannelLine) -> bool {
    one.has_identifier()
        && (one.item_number, &one.sku, &one.source_id) == (other.item_number, &other.sku, &other.source_id)
}

fn live_item(view: &View, line: &ChannelLine) -> Option<OrderLine> {
    let by_text = [(Identifier::SourceId, &line.source_id), (Identifier::Sku, &line.sku)];
    let number = by_text.into_iter().find_map(|(identifier, text)| view.profiles.find(identifier, text.as_ref()?));
    let item = view.item(number.or(line.item_number)?)?;
    Some(OrderLine { item_number: item.item_number, title: item.title.clone(), quantity: 0, unit_cost: item.cost })
}
