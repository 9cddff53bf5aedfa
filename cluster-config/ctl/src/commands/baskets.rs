//! Shows the basket of an order or a hold: each line with its exact amount, and the parts under their kit.

use std::collections::BTreeMap;

use http_api::json::{BasketLine, BasketPart, OrderLine};
use report_files::Prices;
use server_kit::table::{Align, Columns};

/// The columns of a basket's table. There is no unit price, because the units of one line may differ by a cent.
const COLUMNS: [(&str, Align); 6] = [
    ("LINE", Align::Left),
    ("ITEM", Align::Right),
    ("QUANTITY", Align::Right),
    ("TOTAL", Align::Right),
    ("SKU", Align::Left),
    ("TITLE", Align::Left),
];

/// Formats a basket as a table, with each kit's parts under it. `rows` is the field `lines` of the same order or hold.
pub fn table(basket: &[BasketLine], rows: &[OrderLine], prices: Prices) -> String {
    let mut cells = Vec::new();
    for line in basket {
        cells.push(line_cells(line, rows, prices));
        cells.extend(line.parts.iter().map(|part| part_cells(line, part, rows)));
    }
    Columns::new(COLUMNS).part(&cells)
}

fn line_cells(line: &BasketLine, rows: &[OrderLine], prices: Prices) -> [String; 6] {
    let amounts = [
        ("list price", line.list_cost),
        ("discount", line.discount),
        ("returns worth", line.returned_total),
        ("refunded", line.refunded),
    ];
    let mut remarks = about_units(rows_of(line, line.item_number, rows), line.returned);
    remarks.extend(amounts.into_iter().filter_map(|(name, amount)| Some(format!("{name} {}", prices.format(amount?)))));
    [
        line.id.clone(),
        line.item_number.to_string(),
        line.quantity.to_string(),
        prices.format(line.total),
        line.sku.as_deref().unwrap_or("-").to_owned(),
        with_remarks(line.options.added_to(&line.title), &remarks),
    ]
}

/// Returns the table row for one part of a kit. Its quantity is the total for all kits on the line, which is what a
/// packer has to pick.
fn part_cells(line: &BasketLine, part: &BasketPart, rows: &[OrderLine]) -> [String; 6] {
    let first_row = rows_of(line, part.item_number, rows).next();
    let title = first_row.map_or_else(|| part.title.clone(), |row| row.options.added_to(&part.title));
    let remarks = about_units(rows_of(line, part.item_number, rows), part.returned);
    [
        String::new(),
        part.item_number.to_string(),
        part.quantity.saturating_mul(line.quantity).to_string(),
        String::new(),
        part.sku.as_deref().unwrap_or("-").to_owned(),
        with_remarks(format!("- {title}"), &remarks),
    ]
}

fn rows_of<'a>(line: &BasketLine, item_number: u64, rows: &'a [OrderLine]) -> impl Iterator<Item = &'a OrderLine> {
    rows.iter().filter(move |row| row.item_number == item_number && row.line.as_ref() == Some(&line.id))
}

/// Returns remarks such as `2 from berlin` and `1 returned` for the units of these order rows.
fn about_units<'a>(rows: impl Iterator<Item = &'a OrderLine>, returned: u64) -> Vec<String> {
    let mut by_location = BTreeMap::<&str, u64>::new();
    for units in rows.flat_map(|row| &row.from) {
        *by_location.entry(&units.location).or_default() += units.quantity;
    }
    let sources = by_location.iter().map(|(location, quantity)| format!("{quantity} from {location}"));
    sources.chain((returned > 0).then(|| format!("{returned} returned"))).collect()
}

fn with_remarks(title: String, remarks: &[String]) -> String {
    if remarks.is_empty() { title } else { format!("{title} ({})", remarks.join(", ")) }
}
