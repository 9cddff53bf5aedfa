//! The file of a stock report, with a row for each shelf.

use http_api::json::{Incompleteness, ShelfRow, StockReport};
use item_files::CsvRow;

use crate::Prices;

pub const HEADER: &str = "day,item_number,sku,title,options,location,on_shelf,committed,list_price,currency,incomplete";

pub fn rows(report: &StockReport) -> impl Iterator<Item = CsvRow> {
    let prices = Prices::default().of_record(report.currency.as_deref());
    report.rows.iter().map(move |row| csv_row(&report.day, row, prices))
}

/// Why a row's figures are incomplete, if they are.
pub fn reason(row: &ShelfRow) -> Option<&'static str> {
    row.incomplete.map(|reason| match reason {
        Incompleteness::BeforeLevel11 => "before-level-11",
        Incompleteness::Untracked => "untracked",
        Incompleteness::Negative => "negative",
    })
}

fn csv_row(day: &str, row: &ShelfRow, prices: Prices) -> CsvRow {
    CsvRow::default()
        .text(day)
        .number(row.item_number)
        .text(row.sku.as_deref())
        .text(row.title.as_deref())
        .options(&row.options.0)
        .text(row.location.as_str())
        .number(row.on_shelf)
        .number(row.committed)
        .optional_number(row.unit_cost.map(|cost| prices.decimal(cost)))
        .text(prices.code())
        .text(reason(row))
}
