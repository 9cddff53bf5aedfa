//! The file of a sales report, with a row for each day, month or item.

use http_api::json::{SalesGrouping, SalesReport, SalesRow};
use item_files::CsvRow;

use crate::Prices;

pub fn header(report: &SalesReport) -> CsvRow {
    let (first, options, late) = match report.by {
        SalesGrouping::Day => ("day", "", ",late_amount"),
        SalesGrouping::Month => ("month", "", ",late_amount"),
        SalesGrouping::Item => ("item_number,sku,title", ",options", ""),
    };
    CsvRow::header(&format!(
        "{first},sold_units,sold_amount,returned_units,returned_amount,net_units,net_amount,currency{options},\
         refunded_amount,corrected_amount,discounted_amount,unmatched_amount{late}"
    ))
}

/// Returns the CSV rows of a sales report. There is no row for the total, because it would double the sum of each
/// column. A report by item may be read in pages, of which `is_last` must mark the last.
pub fn rows(report: &SalesReport, prices: Prices, is_last: bool) -> impl Iterator<Item = CsvRow> {
    let rows = report.rows.iter().map(move |row| {
        let mut cells = match row.item_number {
            Some(number) => CsvRow::default().number(number).text(row.sku.as_deref()).text(row.title.as_deref()),
            None => CsvRow::default().text(period_of(row)),
        };
        for sum in [row.sold, row.returned, row.net] {
            cells = cells.number(sum.units).number(prices.decimal(sum.amount));
        }
        let discounted = row.discounted.map_or(0, |discounts| discounts.amount);
        let cells = cells.text(prices.code());
        let cells = if row.item_number.is_some() { cells.options(&row.options.0) } else { cells };
        let cells = cells
            .number(prices.decimal(row.refunded.map_or(0, |refunds| refunds.amount)))
            .number(prices.decimal(row.corrected.map_or(0, |corrections| corrections.amount)))
            .number(prices.decimal(discounted))
            .number(prices.decimal(row.unmatched.map_or(0, |lines| lines.amount)));
        let late = prices.decimal(row.late.map_or(0, |sales| sales.amount));
        if row.item_number.is_some() { cells } else { cells.number(late) }
    });
    let unmatched = report.total.unmatched.filter(|_| is_last && report.by == SalesGrouping::Item);
    rows.chain(unmatched.map(|lines| unmatched_row(lines.amount, prices)))
}

/// Returns the last CSV row of a report by item, for the amount that belongs to no item.
fn unmatched_row(amount: i128, prices: Prices) -> CsvRow {
    let zero = prices.decimal(0);
    let mut cells = CsvRow::default().text(None).text(None).text("(lines that match no item)");
    for _sum in ["sold", "returned", "net"] {
        cells = cells.number(0).number(&zero);
    }
    cells.text(prices.code()).text(None).number(&zero).number(&zero).number(&zero).number(prices.decimal(amount))
}

/// The day or the month of a row. `None` in a report by item.
pub fn period_of(row: &SalesRow) -> Option<&str> {
    row.day.as_deref().or(row.month.as_deref())
}
