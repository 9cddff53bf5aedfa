//! `sales`: prints the sales report, by day, month or item.

use std::collections::HashSet;

use http_api::{
    json::{SalesGrouping, SalesReport, SalesRow, SalesTotals},
    page::MAX_REPORT_PAGE,
};
use jiff::{Timestamp, civil::Time, tz::TimeZone};
use report_files::{
    Prices,
    sales::{self, period_of},
};
use server_kit::table::{Align, Columns};

use super::{Tools, listing::Query};
use crate::{
    cli::Sales,
    failure::Failure,
    output::{Format, note, spinner},
};

pub async fn sales(tools: &mut Tools, args: &Sales) -> Result<(), Failure> {
    let first = read(tools, args, args.currency.map(|currency| currency.to_string())).await?;
    let others = if args.currency.is_some() { Vec::new() } else { first.other_currencies.clone() };
    let prices = tools.prices().await;
    if tools.out.format == Format::Csv {
        note(caption(&first));
        tools.out.csv(sales::header(&first))?;
    }
    let mut reports = vec![first];
    for currency in others {
        reports.push(read(tools, args, Some(currency)).await?);
    }
    for report in &reports {
        let prices = prices.of_record(report.currency.as_deref());
        let currency = if report.other_currencies.is_empty() { None } else { report.currency.as_ref() };
        let currency = currency.map(|code| format!(", in {code}")).unwrap_or_default();
        match tools.out.format {
            Format::Json => tools.out.json(report)?,
            Format::Table => {
                tools.out.line(format_args!("{}{currency}\n{}", caption(report), table(report, prices)))?
            }
            Format::Csv => sales::rows(report, prices, true).try_for_each(|row| tools.out.csv(row))?,
        }
        if let Some(late) = report.total.late.filter(|_| !tools.out.is_json()) {
            tools.out.flush()?;
            let amount = prices.format_sum(late.amount);
            note(format_args!("{amount} of the net sales was reported only after this period had ended"));
        }
    }
    Ok(())
}

/// Reads the complete sales report for one currency.
async fn read(tools: &Tools, args: &Sales, currency: Option<String>) -> Result<SalesReport, Failure> {
    let chosen = [("currency", currency), ("by", (args.by == "month").then(|| args.by.clone()))];
    let query = args.period.query()?.into_iter().chain(chosen).chain(filters(args)).collect();
    match (args.by.as_str(), args.limit) {
        ("item", limit) => read_by_item(tools, query, args, limit.unwrap_or(u64::MAX)).await,
        (_, Some(_)) => Err(Failure::usage("--limit needs --by item: choose days with --from and --to")),
        (_, None) => tools.query("/v1/sales", query).await,
    }
}

/// Returns the filter parameters that the request for every page of a report needs.
fn filters(args: &Sales) -> Query {
    vec![("channel", args.channel.clone()), ("kits", (args.kits != "parts").then(|| args.kits.clone()))]
}

/// Reads a sales report by item page by page, and merges the pages into one report of at most `limit` rows.
async fn read_by_item(tools: &Tools, period: Query, args: &Sales, limit: u64) -> Result<SalesReport, Failure> {
    let read = |mut query: Query, offset: u64| {
        let limit = (limit - offset).min(MAX_REPORT_PAGE.into());
        query.extend([
            ("by", Some("item".into())),
            ("limit", Some(limit.to_string())),
            ("offset", Some(offset.to_string())),
        ]);
        tools.query::<SalesReport>("/v1/sales", query)
    };
    let mut report = read(period, 0).await?;
    let progress = spinner("items");
    let mut has_changed = false;
    while report.more && (report.rows.len() as u64) < limit {
        progress.set_position(report.rows.len() as u64);
        // Request later pages with the first page's exact period, because the default period would shift at midnight.
        let period = [("from", &report.from), ("to", &report.to), ("zone", &report.zone)];
        let currency = ("currency", if report.other_currencies.is_empty() { None } else { report.currency.clone() });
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

/// Returns the heading of a sales report: its period in local time, and the time zone.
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

/// Formats a sales report as a table. The columns for discounts, refunds, corrections and unmatched lines appear only
/// if the report has such amounts.
fn table(report: &SalesReport, prices: Prices) -> String {
    let rows = report.rows.iter().map(|row| {
        let name = row.item_number.map(|number| number.to_string()).or_else(|| period_of(row).map(Into::into));
        let title = row.options.added_to(row.title.as_deref().unwrap_or_default());
        let &SalesRow { sold, returned, net, refunded, corrected, discounted, unmatched, late, .. } = row;
        let sums = SalesTotals { sold, returned, net, refunded, corrected, discounted, unmatched, late };
        cells(&name.unwrap_or_default(), &sums, &title, prices)
    });
    let remark = if report.more { "(with the items that are not listed)" } else { "" };
    let rows: Vec<_> = rows.chain([cells("total", &report.total, remark, prices)]).collect();
    let texts = match report.by {
        SalesGrouping::Day => ["DAY", ""],
        SalesGrouping::Month => ["MONTH", ""],
        SalesGrouping::Item => ["ITEM", "TITLE"],
    };
    let [name, title] = texts.map(|heading| (heading, Align::Left));
    let [sold, returned, refunded, corrected, net, amount, discounts, unmatched] =
        ["SOLD", "RETURNED", "REFUNDED", "CORRECTED", "NET", "AMOUNT", "DISCOUNTS", "UNMATCHED"]
            .map(|text| (text, Align::Right));
    let columns = [name, sold, amount, returned, amount, refunded, corrected, net, amount, discounts, unmatched, title];
    let total = &report.total;
    let unused = [
        total.refunded.is_none().then_some(refunded),
        total.corrected.is_none().then_some(corrected),
        total.discounted.is_none().then_some(discounts),
        total.unmatched.is_none().then_some(unmatched),
    ];
    let hidden = Vec::from_iter(unused.into_iter().flatten());
    match hidden.len() {
        0 => Columns::new(columns).part(&rows),
        1 => table_without::<11>(&hidden, columns, &rows),
        2 => table_without::<10>(&hidden, columns, &rows),
        3 => table_without::<9>(&hidden, columns, &rows),
        _ => table_without::<8>(&hidden, columns, &rows),
    }
}

fn cells(name: &str, sums: &SalesTotals, title: &str, prices: Prices) -> [String; 12] {
    [
        name.to_owned(),
        sums.sold.units.to_string(),
        prices.format_sum(sums.sold.amount),
        sums.returned.units.to_string(),
        prices.format_sum(sums.returned.amount),
        prices.format_sum(sums.refunded.map_or(0, |refunds| refunds.amount)),
        prices.format_sum(sums.corrected.map_or(0, |corrections| corrections.amount)),
        sums.net.units.to_string(),
        prices.format_sum(sums.net.amount),
        prices.format_sum(sums.discounted.map_or(0, |discounts| discounts.amount)),
        prices.format_sum(sums.unmatched.map_or(0, |lines| lines.amount)),
        title.to_owned(),
    ]
}

/// Formats the table without the `hidden` columns. `N` must be the number of remaining columns.
fn table_without<const N: usize>(
    hidden: &[(&str, Align)],
    columns: [(&str, Align); 12],
    rows: &[[String; 12]],
) -> String {
    let shown: Vec<_> = (0..columns.len()).filter(|at| !hidden.contains(&columns[*at])).collect();
    let shown: [usize; N] = shown.try_into().expect("N columns are left");
    let rows: Vec<_> = rows.iter().map(|row| shown.map(|at| row[at].clone())).collect();
    Columns::new(shown.map(|at| columns[at])).part(&rows)
}
