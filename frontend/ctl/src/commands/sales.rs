//! `sales`.

use std::collections::HashSet;

use http_api::{
    json::{SalesGrouping, SalesRefunds, SalesReport, SalesSum},
    page::MAX_PAGE,
};
use jiff::{Timestamp, civil::Time, tz::TimeZone};
use server_kit::table::{Align, Columns};

use super::{Tools, listing::Query, lookup::Prices};
use crate::{
    cli::Sales,
    csv::CsvRow,
    failure::Failure,
    output::{Format, note, spinner},
};

pub async fn sales(tools: &mut Tools, args: &Sales) -> Result<(), Failure> {
    let first = read(tools, args, args.currency.map(|currency| currency.to_string())).await?;
    let others = if args.currency.is_some() { Vec::new() } else { first.other_currencies.clone() };
    let prices = tools.prices().await;
    if tools.out.format == Format::Csv {
        note(caption(&first));
        tools.out.csv(csv_header(&first))?;
    }
    let mut reports = vec![first];
    for currency in others {
        reports.push(read(tools, args, Some(currency)).await?);
    }
    for report in &reports {
        let prices = prices.of_record(report.currency.as_deref());
        let currency = report.currency.as_ref().filter(|_| !report.other_currencies.is_empty());
        let currency = currency.map(|code| format!(", in {code}")).unwrap_or_default();
        match tools.out.format {
            Format::Json => tools.out.json(report)?,
            Format::Table => {
                tools.out.line(format_args!("{}{currency}\n{}", caption(report), table(report, prices)))?
            }
            Format::Csv => csv_rows(report, prices).try_for_each(|row| tools.out.csv(row))?,
        }
    }
    Ok(())
}

/// The report of one currency.
async fn read(tools: &Tools, args: &Sales, currency: Option<String>) -> Result<SalesReport, Failure> {
    let query = args.period.query()?.into_iter().chain([("currency", currency)]).chain(filters(args)).collect();
    match (args.by.as_str(), args.limit) {
        ("item", limit) => read_by_item(tools, query, args, limit.unwrap_or(u64::MAX)).await,
        (_, Some(_)) => Err(Failure::usage("--limit needs --by item: choose days with --from and --to")),
        (_, None) => tools.query("/v1/sales", query).await,
    }
}

/// What every page of a report repeats. The default view of kits is not sent, because older servers know none.
fn filters(args: &Sales) -> Query {
    vec![("channel", args.channel.clone()), ("kits", (args.kits != "parts").then(|| args.kits.clone()))]
}

/// Joins the pages of a report.
async fn read_by_item(tools: &Tools, period: Query, args: &Sales, limit: u64) -> Result<SalesReport, Failure> {
    let read = |mut query: Query, offset: u64| {
        let limit = (limit - offset).min(MAX_PAGE.into());
        query.extend([
            ("by", Some("item".into())),
            ("limit", Some(limit.to_string())),
            ("offset", Some(offset.to_string())),
        ]);
        tools.query::<SalesReport>("/v1/sales", query)
    };
    let mut report = read(period, 0).await?;
    let (progress, mut has_changed) = (spinner("items"), false);
    while report.more && (report.rows.len() as u64) < limit {
        progress.set_position(report.rows.len() as u64);
        // A default period would move at midnight.
        let period = [("from", &report.from), ("to", &report.to), ("zone", &report.zone)];
        let currency = ("currency", report.currency.clone().filter(|_| !report.other_currencies.is_empty()));
        let query =
            period.into_iter().map(|(name, value)| (name, Some(value.clone()))).chain([currency]).chain(filters(args));
        let page = read(query.collect(), report.rows.len() as u64).await?;
        has_changed |= page.total != report.total;
        report.more = page.more;
        report.rows.extend(page.rows);
    }
    progress.finish_and_clear();
    if has_changed {
        let mut seen = HashSet::new();
        report.rows.retain(|row| seen.insert(row.item_number));
        note(
            "sales continued while the pages were read, so an item may be missing: a period that is over, as with --to yesterday, is exact",
        );
    }
    Ok(report)
}

/// The period in local time, and its zone.
fn caption(report: &SalesReport) -> String {
    let local = |text: &str, is_end: bool| {
        let time = TimeZone::get(&report.zone).ok()?.to_datetime(text.parse::<Timestamp>().ok()?);
        Some(match (time.time() == Time::midnight(), is_end) {
            (true, false) => time.date().to_string(),
            (true, true) => time.date().yesterday().ok()?.to_string(),
            (false, _) => time.to_string(),
        })
    };
    let shown = |text: &str, is_end| local(text, is_end).unwrap_or_else(|| text.to_owned());
    format!("sales from {} to {}, time zone {}", shown(&report.from, false), shown(&report.to, true), report.zone)
}

/// The column of refunds appears only if the report has any.
fn table(report: &SalesReport, prices: Prices) -> String {
    let cells = |name: String, [sold, returned, net]: [SalesSum; 3], refunds: Option<SalesRefunds>, title: &str| {
        [
            name,
            sold.units.to_string(),
            prices.format_sum(sold.amount),
            returned.units.to_string(),
            prices.format_sum(returned.amount),
            prices.format_sum(refunds.map_or(0, |refunds| refunds.amount)),
            net.units.to_string(),
            prices.format_sum(net.amount),
            title.to_owned(),
        ]
    };
    let rows = report.rows.iter().map(|row| {
        let name = row.item_number.map(|number| number.to_string()).or_else(|| row.day.clone());
        let title = row.options.added_to(row.title.as_deref().unwrap_or_default());
        cells(name.unwrap_or_default(), [row.sold, row.returned, row.net], row.refunded, &title)
    });
    let remark = if report.more { "(with the items that are not listed)" } else { "" };
    let total = &report.total;
    let rows = rows.chain([cells("total".to_owned(), [total.sold, total.returned, total.net], total.refunded, remark)]);
    let (name, title) = if report.by == SalesGrouping::Day { ("DAY", "") } else { ("ITEM", "TITLE") };
    let [sold, returned, refunded, net, amount] =
        ["SOLD", "RETURNED", "REFUNDED", "NET", "AMOUNT"].map(|heading| (heading, Align::Right));
    let columns = [(name, Align::Left), sold, amount, returned, amount, refunded, net, amount, (title, Align::Left)];
    if total.refunded.is_some() {
        return Columns::new(columns).part(&rows.collect::<Vec<_>>());
    }
    Columns::new(without_refunds(columns)).part(&rows.map(without_refunds).collect::<Vec<_>>())
}

fn without_refunds<T>(cells: [T; 9]) -> [T; 8] {
    let [name, sold, sold_amount, returned, returned_amount, _, net, net_amount, title] = cells;
    [name, sold, sold_amount, returned, returned_amount, net, net_amount, title]
}

fn csv_header(report: &SalesReport) -> CsvRow {
    let (first, last) =
        if report.by == SalesGrouping::Day { ("day", "") } else { ("item_number,sku,title", ",options") };
    CsvRow::header(&format!(
        "{first},sold_units,sold_amount,returned_units,returned_amount,net_units,net_amount,currency{last},refunded_amount"
    ))
}

/// Without a row for the total, which would double the sum of a column.
fn csv_rows(report: &SalesReport, prices: Prices) -> impl Iterator<Item = CsvRow> {
    report.rows.iter().map(move |row| {
        let mut cells = match row.item_number {
            Some(number) => CsvRow::default().number(number).text(row.sku.as_deref()).text(row.title.as_deref()),
            None => CsvRow::default().text(row.day.as_deref()),
        };
        for sum in [row.sold, row.returned, row.net] {
            cells = cells.number(sum.units).number(prices.decimal(sum.amount));
        }
        let cells = cells.text(prices.code());
        let cells = if row.item_number.is_some() { cells.options(&row.options) } else { cells };
        cells.number(prices.decimal(row.refunded.map_or(0, |refunds| refunds.amount)))
    })
}
