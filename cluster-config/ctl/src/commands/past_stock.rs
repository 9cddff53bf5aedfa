//! `stock`: prints the units on each shelf at the end of a day.

use http_api::{
    json::{Incompleteness, ShelfRow, StockReport},
    page::MAX_REPORT_PAGE,
};
use item_files::CsvRow;
use jiff::Timestamp;
use report_files::{
    Prices,
    stock::{self, reason},
};
use server_kit::table::{Align, Columns};

use super::Tools;
use crate::{
    cli::PastStock,
    failure::Failure,
    output::{Format, note, percent_bar},
};

pub async fn past_stock(tools: &mut Tools, args: &PastStock) -> Result<(), Failure> {
    let report = read(tools, args).await?;
    let prices = Prices::default().of_record(report.currency.as_deref());
    let place = args.location.as_ref().map(|code| format!(" of {code}")).unwrap_or_default();
    let caption = format!("stock{place} {} {}, time zone {}", moment(&report.time), report.day, report.zone);
    match tools.out.format {
        Format::Json => tools.out.json(&report)?,
        Format::Table if report.rows.is_empty() => tools.out.line(format_args!("{caption}\nno shelf had units"))?,
        Format::Table => tools.out.line(format_args!("{caption}\n{}", table(&report, prices)))?,
        Format::Csv => {
            note(caption);
            tools.out.csv(CsvRow::header(stock::HEADER))?;
            stock::rows(&report).try_for_each(|row| tools.out.csv(row))?;
        }
    }
    tools.out.flush()?;
    if report.incomplete {
        note("this report is incomplete: the store was below level 11 on that day, so the figures are estimates");
        return Ok(());
    }
    let has = |reason| report.rows.iter().any(|row| row.incomplete == Some(reason));
    if has(Incompleteness::Untracked) {
        note("the rows marked untracked are incomplete: the store may not have followed all units of those items");
    }
    if has(Incompleteness::Negative) {
        note("the rows marked negative are incomplete: sales that were reported later took more than the shelf had");
    }
    Ok(())
}

/// The words before the day. A day that ends at `end` can still change until then.
fn moment(end: &str) -> &'static str {
    if end.parse().is_ok_and(|end: Timestamp| end > Timestamp::now()) { "so far on" } else { "at the end of" }
}

/// Reads all pages before anything is printed, so that a failure leaves no partial file.
async fn read(tools: &Tools, args: &PastStock) -> Result<StockReport, Failure> {
    let [mut day, zone, location] = args.query()?;
    let progress = percent_bar("reading the changes since that day");
    let mut rows = Vec::new();
    let mut after = None;
    loop {
        let limit = ("limit", Some(MAX_REPORT_PAGE.to_string()));
        let query = vec![day, zone.clone(), location.clone(), limit, ("after", after)];
        let page = tools.query::<StockReport>("/v1/stock", query).await;
        let mut page = page.inspect_err(|_| progress.finish_and_clear())?;
        rows.append(&mut page.rows);
        progress.set_position(page.percent.into());
        progress.set_message(format!("({} rows)", rows.len()));
        // Name the day from now on, because today may end between two pages.
        day = ("day", Some(page.day.clone()));
        after = page.next.take();
        if after.is_none() {
            progress.finish_and_clear();
            return Ok(StockReport { rows, ..page });
        }
    }
}

fn table(report: &StockReport, prices: Prices) -> String {
    let [item, on_shelf, committed, price] =
        ["ITEM", "ON SHELF", "COMMITTED", "LIST PRICE"].map(|heading| (heading, Align::Right));
    let [location, sku, title] = ["LOCATION", "SKU", "TITLE"].map(|heading| (heading, Align::Left));
    let cells = |row: &ShelfRow| {
        let title = row.options.added_to(row.title.as_deref().unwrap_or("-"));
        [
            row.item_number.to_string(),
            row.location.clone(),
            row.on_shelf.to_string(),
            row.committed.to_string(),
            row.unit_cost.map_or_else(|| "-".to_owned(), |cost| prices.format(cost)),
            row.sku.clone().unwrap_or_else(|| "-".to_owned()),
            reason(row).map_or_else(|| title.to_string(), |reason| format!("{title} (incomplete: {reason})")),
        ]
    };
    let rows: Vec<_> = report.rows.iter().map(cells).collect();
    Columns::new([item, location, on_shelf, committed, price, sku, title]).part(&rows)
}

#[cfg(test)]
mod tests {
    use super::moment;

    #[test]
    fn a_day_that_is_not_over_is_not_called_ended() {
        assert_eq!(moment("2020-12-31T23:00:00.000Z"), "at the end of");
        assert_eq!(moment("9000-12-31T23:00:00.000Z"), "so far on");
    }
}
