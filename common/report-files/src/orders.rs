//! The file of orders, with a row for each item and price of an order's lines, and for each line that a channel took
//! back.
//!
//! A figure of a whole order, kit or item is on its first row only, so that the sum of a column counts it once.

use std::{cmp::Reverse, collections::BTreeSet};

use http_api::json::{BasketLine, Order, OrderLine, OrderState, ReportedLine, UnitsToShip};
use item_files::CsvRow;
use jiff::{Timestamp, tz::TimeZone};

use crate::Prices;

pub const HEADER: &str = "order,time,state,customer,note,item_number,sku,title,quantity,unit_price,amount,currency,\
    returned,options,to_ship,reference,list_price,day,channel,line,kit,returned_total,refunded,waiting_for,taken_back,\
    taken_back_amount,warnings,kit_title,kit_quantity,discount,taken_back_total,sold_at";

/// The day in `zone` of a record's `time`.
pub fn day_of(time: &str, zone: &TimeZone) -> Option<String> {
    Some(zone.to_datetime(time.parse::<Timestamp>().ok()?).date().to_string())
}

/// The rows of an order that was placed on `day`.
pub fn rows(order: &Order, prices: Prices, day: Option<&str>) -> Vec<CsvRow> {
    let start = CsvRow::default().text(&*order.id).text(&*order.time).text(&*state(order).to_string());
    let start = start.text(order.customer.as_deref()).text(order.note.as_deref());
    let sold = order.lines.iter().enumerate().map(|(at, line)| {
        let row = with_sold(start.clone(), order, at, prices).text(day).text(order.channel.as_deref());
        (with_line_and_kit(row, line, &order.basket), None)
    });
    let taken_back = taken_back(order).map(|line| {
        let row = with_taken_back(start.clone(), order, line, prices).text(day).text(order.channel.as_deref());
        (row.text(line.id.as_deref()).text(None), Some(line))
    });
    let rows = sold.chain(taken_back).enumerate();
    rows.map(|(at, (row, taken_back))| with_last_cells(row, order, at, taken_back, prices)).collect()
}

/// Appends the cells from `item_number` to `list_price` for the order's line at index `at`.
fn with_sold(row: CsvRow, order: &Order, at: usize, prices: Prices) -> CsvRow {
    let line = &order.lines[at];
    let item = item_of_first_row(order, at);
    let returned = order.returned.iter().find(|units| Some(units.item_number) == item);
    with_line(row, line, prices)
        .number(returned_of_row(order, at).or(returned.map(|units| units.quantity)).unwrap_or(0))
        .options(&line.options.0)
        .optional_number(order.to_ship.as_ref().map(|all| units_of_row(order, at, all)))
        .text(order.reference.as_deref())
        .optional_number(line.list_cost.map(|cost| prices.decimal(cost)))
}

/// Appends the cells from `item_number` to `list_price` for a channel's line with a negative quantity (a return). Its
/// `amount` is 0, so that the column still adds up to the order's total.
fn with_taken_back(row: CsvRow, order: &Order, line: &ReportedLine, prices: Prices) -> CsvRow {
    let item = row.optional_number(line.item_number).text(line.sku.as_deref()).text(line.title.as_deref());
    let nothing_sold = item.number(0).number(prices.decimal(0)).number(prices.decimal(0)).text(prices.code());
    let nothing_to_ship = nothing_sold.number(0).text(None).optional_number(order.to_ship.as_ref().map(|_| 0));
    nothing_to_ship.text(order.reference.as_deref()).text(None)
}

/// Appends the cells from `returned_total` on, to the order's row at index `at`.
fn with_last_cells(row: CsvRow, order: &Order, at: usize, taken_back: Option<&ReportedLine>, prices: Prices) -> CsvRow {
    let once = |amount: Option<u64>| amount.filter(|_| at == 0);
    let decimal = |amount: Option<u64>| amount.map(|amount| prices.decimal(amount));
    let kit = order.lines.get(at).and_then(|line| kit_of(line, &order.basket));
    let is_first_of = |kit: &BasketLine| order.lines[..at].iter().all(|earlier| earlier.line.as_ref() != Some(&kit.id));
    row.optional_number(decimal(once(order.returned_total)))
        .optional_number(decimal(once(order.refunded)))
        .optional_number(order.to_ship.as_ref().map(|_| units_of_row(order, at, &order.waiting_for)))
        .optional_number(taken_back.and_then(|line| line.taken_back))
        .optional_number(decimal(taken_back.map(paid_back)))
        .text((at == 0 && !order.warnings.is_empty()).then(|| warning_codes(order)).as_deref())
        .text(kit.map(|kit| &*kit.title))
        .optional_number(kit.map(|kit| if is_first_of(kit) { kit.quantity } else { 0 }))
        .number(prices.decimal(once(order.discount).unwrap_or(0)))
        .number(prices.decimal(taken_back.map_or(0, paid_back)))
        .text(order.reported.as_ref().and_then(|reported| reported.counts_at.as_deref()))
}

/// Appends the CSV cells from `item_number` to `currency` for one order line.
pub fn with_line(row: CsvRow, line: &OrderLine, prices: Prices) -> CsvRow {
    row.number(line.item_number)
        .text(line.sku.as_deref())
        .text(&*line.title)
        .number(line.quantity)
        .number(prices.decimal(line.unit_cost))
        .number(prices.decimal(line.unit_cost.saturating_mul(line.quantity)))
        .text(prices.code())
}

fn line_of<'a>(row: &OrderLine, basket: &'a [BasketLine]) -> Option<&'a BasketLine> {
    basket.iter().find(|line| row.line.as_ref() == Some(&line.id))
}

/// Appends the CSV cells `line` and `kit`: the basket line that `row` belongs to, and its item number if it is a kit.
pub fn with_line_and_kit(cells: CsvRow, row: &OrderLine, basket: &[BasketLine]) -> CsvRow {
    cells.text(row.line.as_deref()).optional_number(kit_of(row, basket).map(|line| line.item_number))
}

fn kit_of<'a>(row: &OrderLine, basket: &'a [BasketLine]) -> Option<&'a BasketLine> {
    line_of(row, basket).filter(|line| !line.parts.is_empty())
}

/// Returns how many units of the order row at index `at` were returned, or `None` if the order has no basket. The store
/// counts returns per basket line and item, so they are assigned to the more expensive rows first.
fn returned_of_row(order: &Order, at: usize) -> Option<u64> {
    let row = &order.lines[at];
    let line = line_of(row, &order.basket)?;
    let part = line.parts.iter().find(|part| part.item_number == row.item_number);
    let returned = part.map_or(line.returned, |part| part.returned);
    let comes_first = |(position, other): &(usize, &OrderLine)| {
        let is_sibling = other.item_number == row.item_number && other.line == row.line;
        is_sibling && (Reverse(other.unit_cost), *position) < (Reverse(row.unit_cost), at)
    };
    let earlier = order.lines.iter().enumerate().filter(comes_first).map(|(_, other)| other.quantity).sum();
    Some(returned.saturating_sub(earlier).min(row.quantity))
}

/// Returns the item number of the order row at index `at`, but only if it is the item's first row.
fn item_of_first_row(order: &Order, at: usize) -> Option<u64> {
    let item_number = order.lines.get(at)?.item_number;
    order.lines[..at].iter().all(|earlier| earlier.item_number != item_number).then_some(item_number)
}

fn units_of_row(order: &Order, at: usize, all: &[UnitsToShip]) -> u64 {
    let item = item_of_first_row(order, at);
    all.iter().filter(|units| Some(units.item_number) == item).map(|units| units.quantity).sum()
}

/// Returns the state of an order, which the JSON type has as an optional field.
pub fn state(order: &Order) -> OrderState {
    order.state.unwrap_or(OrderState::Placed)
}

/// Returns the lines of a sales channel's order that return units from another sale. A cancelled order has none,
/// because the cancellation undoes them.
pub fn taken_back(order: &Order) -> impl Iterator<Item = &ReportedLine> {
    let is_live = order.state != Some(OrderState::Cancelled);
    let lines = order.reported.iter().flat_map(|reported| &reported.lines);
    lines.filter(move |line| is_live && !line.unmatched && line.taken_back.is_some())
}

/// Returns the amount, in minor units, that was paid back for a line that returns units from another sale.
pub fn paid_back(line: &ReportedLine) -> u64 {
    line.total.unwrap_or_else(|| line.unit_cost.unwrap_or(0).saturating_mul(line.taken_back.unwrap_or(0)))
}

/// The codes of an order's warnings, each once, separated by spaces.
pub fn warning_codes(order: &Order) -> String {
    let codes: BTreeSet<_> = order.warnings.iter().map(|warning| warning.code.as_str()).collect();
    Vec::from_iter(codes).join(" ")
}
