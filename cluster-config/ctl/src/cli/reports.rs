//! Arguments of `orders`, `journal`, `sales` and `stock`.

use catalog_model::v2::Cursor;
use clap::{Args, builder::PossibleValuesParser, value_parser};
use http_api::{
    json::schema::kind_names,
    time::{Period, parse_calendar_period, parse_zone},
};
use jiff::{Timestamp, ToSpan, civil::Date, tz::TimeZone};
use money::Currency;

use super::{
    ItemRef,
    values::{buyer_text, channel_code, location_code},
};
use crate::{failure::Failure, output::note};

/// Arguments of `orders`.
#[derive(Debug, Args)]
pub struct Orders {
    /// The order to show: its id, or the idempotency key (--key) with which it was placed. Without it, orders are
    /// listed
    #[arg(conflicts_with_all = ["limit", "after", "newest", "customer", "reference", "shipment_reference", "item", "state", "fulfilment", "location", "channel", "unmatched", "period", "from", "to", "zone"])]
    pub id: Option<String>,
    /// List at most this many orders. By default, all are listed
    #[arg(long, value_name = "COUNT", value_parser = value_parser!(u64).range(1..))]
    pub limit: Option<u64>,
    /// Continue a list after this cursor, which is the field `next` of a response to GET /v1/orders
    #[arg(long, value_name = "REVISION.PLACE")]
    pub after: Option<String>,
    /// List the newest orders first
    #[arg(long)]
    pub newest: bool,
    /// List only the orders of this customer. The id is case-sensitive
    #[arg(long, value_name = "ID", value_parser = buyer_text)]
    pub customer: Option<String>,
    /// List only orders with this reference (your own order number). The text is case-sensitive
    #[arg(long, value_name = "TEXT", value_parser = buyer_text)]
    pub reference: Option<String>,
    /// List only orders that have a shipment with this reference, such as a tracking number
    #[arg(long, value_name = "TEXT", value_parser = buyer_text)]
    pub shipment_reference: Option<String>,
    /// List only orders that contain this item or kit: its number, such as 7, or its SKU, such as sku:MUG
    #[arg(long)]
    pub item: Option<ItemRef>,
    /// List only orders in this state
    #[arg(long, value_parser = ["placed", "partly-returned", "returned", "cancelled"])]
    pub state: Option<String>,
    /// List only orders with this shipping status. unshipped includes partly shipped orders
    #[arg(long, value_parser = ["unshipped", "partly-shipped", "shipped"])]
    pub fulfilment: Option<String>,
    /// List only unshipped orders that can be packed now, because all their units are on the shelf. With --location,
    /// only the units at that location are considered
    #[arg(long, conflicts_with_all = ["id", "waiting"])]
    pub ready: bool,
    /// List only unshipped orders that cannot be packed yet, because some units are not on the shelf. Units on the
    /// shelf are assigned to the oldest orders first
    #[arg(long, conflicts_with = "id")]
    pub waiting: bool,
    /// List only orders that take units from the location with this code
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub location: Option<String>,
    /// List only the orders of this sales channel, such as etsy
    #[arg(long, value_name = "CODE", value_parser = channel_code)]
    pub channel: Option<String>,
    /// List only reported channel orders with an unmatched line: a line that should change stock, but names an item
    /// that the store does not have
    #[arg(long)]
    pub unmatched: bool,
    #[command(flatten)]
    pub period: PeriodOptions,
}

/// Arguments of `journal`.
#[derive(Debug, Args)]
pub struct Journal {
    /// Keep running, and print new entries as they are written. If a front end fails, another one is used automatically
    #[arg(short, long, conflicts_with = "newest")]
    pub follow: bool,
    /// List only the entries of this item: its number, such as 7, or its SKU, such as sku:MUG. The sales of a kit are
    /// listed under its parts
    #[arg(long)]
    pub item: Option<ItemRef>,
    /// List only entries of these kinds, separated by commas
    #[arg(long, value_delimiter = ',', value_parser = PossibleValuesParser::new(kind_names()))]
    pub kind: Vec<String>,
    /// List only the entries of the location with this code
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub location: Option<String>,
    /// List only the entries for orders of this sales channel, such as etsy
    #[arg(long, value_name = "CODE", value_parser = channel_code)]
    pub channel: Option<String>,
    /// Start after the entry with this cursor, from the column CURSOR of an earlier list. now skips all existing
    /// entries
    #[arg(long, value_name = "CURSOR|now", value_parser = cursor)]
    pub after: Option<String>,
    /// Stop after this many entries. By default, all are listed
    #[arg(long, value_name = "COUNT", value_parser = value_parser!(u64).range(1..))]
    pub limit: Option<u64>,
    /// List the newest entries first
    #[arg(long)]
    pub newest: bool,
    #[command(flatten)]
    pub period: PeriodOptions,
}

/// Arguments of `sales`.
#[derive(Debug, Args)]
pub struct Sales {
    /// How to group the report: one row per day, per month, or per item with the best sellers first
    #[arg(long, default_value = "day", value_parser = ["day", "month", "item"])]
    pub by: String,
    /// How to count the sales of kits (bundles): under the items that they consist of (parts), or under the kits
    /// themselves (whole)
    #[arg(long, default_value = "parts", value_parser = ["parts", "whole"])]
    pub kits: String,
    /// With --by item: list at most this many items
    #[arg(long, value_name = "COUNT", value_parser = value_parser!(u64).range(1..))]
    pub limit: Option<u64>,
    /// Report only the sales in this currency, such as EUR. By default, there is one report for each currency with
    /// sales
    #[arg(long, value_name = "CODE")]
    pub currency: Option<Currency>,
    /// Report only the sales of this sales channel, such as etsy
    #[arg(long, value_name = "CODE", value_parser = channel_code)]
    pub channel: Option<String>,
    #[command(flatten)]
    pub period: PeriodOptions,
}

/// Arguments of `stock`.
#[derive(Debug, Args)]
pub struct PastStock {
    /// The day at whose end the stock is reported: 2026-12-31 or yesterday. By default, today's stock so far
    #[arg(long, value_name = "DAY")]
    pub day: Option<String>,
    /// Report only the location with this code
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub location: Option<String>,
    /// The time zone in which the day ends, such as Europe/Berlin. By default, this machine's time zone
    #[arg(long, value_name = "NAME")]
    pub zone: Option<String>,
}

impl PastStock {
    /// Returns the query parameters `day`, `zone` and `location`.
    pub fn query(&self) -> Result<[(&'static str, Option<String>); 3], Failure> {
        let (zone, today) = zone_and_today(self.zone.as_deref())?;
        let day = self.day.as_deref().map(|day| resolve_day(day, today));
        Ok([("day", day), ("zone", Some(zone)), ("location", self.location.clone())])
    }
}

/// The options `--period`, `--from`, `--to` and `--zone`, which limit a list or report to a period.
#[derive(Debug, Args)]
pub struct PeriodOptions {
    /// A calendar period, in place of --from and --to: a month (2026-12, last-month), a quarter (2026-Q4) or a year
    /// (2026, last-year)
    #[arg(long, value_name = "PERIOD", conflicts_with_all = ["from", "to"])]
    pub period: Option<String>,
    /// Start of the period, inclusive: a day (2026-12-01, today, yesterday) or a time (2026-12-01T09:00:00+01:00)
    #[arg(long, value_name = "DAY|TIME")]
    pub from: Option<String>,
    /// End of the period: a day, which is included (2026-12-31, today, yesterday), or a time, which is excluded
    /// (2026-12-31T18:00:00+01:00)
    #[arg(long, value_name = "DAY|TIME")]
    pub to: Option<String>,
    /// The time zone in which days begin and end, such as Europe/Berlin. By default, this machine's time zone
    #[arg(long, value_name = "NAME")]
    pub zone: Option<String>,
}

impl PeriodOptions {
    /// Returns the time zone of `--zone`, or else this machine's.
    pub fn time_zone(&self) -> Result<TimeZone, Failure> {
        let zone = self.zone.as_deref().map_or_else(|| Ok(TimeZone::system()), parse_zone);
        zone.map_err(|problem| Failure::usage(format_args!("--{}", problem.detail)))
    }

    /// Returns the query parameters `from`, `to` and `zone`, or nothing if no period was given.
    pub fn filters(&self) -> Result<Vec<(&'static str, Option<String>)>, Failure> {
        if self.period.is_none() && self.from.is_none() && self.to.is_none() {
            return Ok(Vec::new());
        }
        let period = self.query()?;
        if let ([.., (_, Some(zone))], None) = (&period, &self.zone) {
            let options = if self.period.is_some() { "--period" } else { "--from and --to" };
            note(format_args!("the days of {options} are in the time zone {zone}"));
        }
        Ok(period.into())
    }

    /// Validates the period, and returns it as the query parameters `from`, `to` and `zone`.
    pub fn query(&self) -> Result<[(&'static str, Option<String>); 3], Failure> {
        let (name, today) = zone_and_today(self.zone.as_deref())?;
        let [from, to] = match &self.period {
            Some(period) => days_of(period, today)?.map(|day| Some(day.to_string())),
            None => [&self.from, &self.to].map(|text| text.as_deref().map(|text| resolve_day(text, today))),
        };
        Period::parse(from.as_deref(), to.as_deref(), Some(&name)).map_err(|problem| Failure::usage(problem.detail))?;
        Ok([("from", from), ("to", to), ("zone", Some(name))])
    }
}

/// Returns the name of the time zone, which is this machine's unless one is `given`, and today's date there.
fn zone_and_today(given: Option<&str>) -> Result<(String, Date), Failure> {
    let name = given.map_or_else(local_zone, Into::into);
    let zone = parse_zone(&name).map_err(|problem| Failure::usage(format_args!("--{}", problem.detail)))?;
    Ok((name, zone.to_datetime(Timestamp::now()).date()))
}

fn resolve_day(text: &str, today: Date) -> String {
    match text {
        "today" => today.to_string(),
        "yesterday" => today.saturating_sub(1.day()).to_string(),
        other => other.replace(' ', "T"),
    }
}

/// Returns the first and the last day of a calendar period.
fn days_of(period: &str, today: Date) -> Result<[Date; 2], Failure> {
    let period = match period {
        "last-month" => today.saturating_sub(1.month()).strftime("%Y-%m").to_string(),
        "last-year" => (today.year() - 1).to_string(),
        other => resolve_day(other, today),
    };
    parse_calendar_period(&period)
        .map_err(|problem| Failure::usage(format_args!("--{}, or last-month or last-year", problem.detail)))
}

fn local_zone() -> String {
    TimeZone::system().iana_name().map(Into::into).unwrap_or_else(|| {
        note("this machine's time zone has no name, so days are in UTC: choose another with --zone");
        "UTC".to_owned()
    })
}

fn cursor(text: &str) -> Result<String, String> {
    if text != "now" {
        text.parse::<Cursor>().map_err(|error| error.to_string())?;
    }
    Ok(text.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn last_month_and_last_year_are_whole_calendar_periods() {
        for (today, period, expected) in [
            ("2027-03-31", "last-month", ["2027-02-01", "2027-02-28"]),
            ("2027-01-01", "last-month", ["2026-12-01", "2026-12-31"]),
            ("2027-12-31", "last-year", ["2026-01-01", "2026-12-31"]),
        ] {
            assert_eq!(days_of(period, today.parse().unwrap()).unwrap().map(|day| day.to_string()), expected);
        }
    }
}
