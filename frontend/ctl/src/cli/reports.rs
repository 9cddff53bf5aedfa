//! Arguments of `orders`, `journal` and `sales`.

use catalog_model::v2::Cursor;
use clap::{Args, builder::PossibleValuesParser, value_parser};
use http_api::{
    json::schema::kind_names,
    time::{Period, parse_zone},
};
use jiff::{Timestamp, ToSpan, tz::TimeZone};
use money::Currency;

use super::{
    ItemRef,
    values::{buyer_text, channel_code, location_code},
};
use crate::{failure::Failure, output::note};

/// Arguments of `orders`.
#[derive(Debug, Args)]
pub struct Orders {
    /// Id of the order to show, or the key under which it was sent
    #[arg(conflicts_with_all = ["limit", "after", "newest", "customer", "reference", "shipment_reference", "item", "state", "fulfilment", "location", "channel", "unmatched", "from", "to", "zone"])]
    pub id: Option<String>,
    /// List at most this many orders
    #[arg(long, value_name = "COUNT", value_parser = value_parser!(u64).range(1..))]
    pub limit: Option<u64>,
    /// List only orders after this position, as in the `next` of a page
    #[arg(long, value_name = "REVISION.PLACE")]
    pub after: Option<String>,
    /// List the newest orders first
    #[arg(long)]
    pub newest: bool,
    /// Only orders of this customer. Case matters
    #[arg(long, value_name = "ID", value_parser = buyer_text)]
    pub customer: Option<String>,
    /// Only orders with this reference. Case matters
    #[arg(long, value_name = "TEXT", value_parser = buyer_text)]
    pub reference: Option<String>,
    /// Only orders with a shipment that has this reference, such as a tracking number
    #[arg(long, value_name = "TEXT", value_parser = buyer_text)]
    pub shipment_reference: Option<String>,
    /// Only orders with this item or kit: its number, or sku:TEXT
    #[arg(long)]
    pub item: Option<ItemRef>,
    /// Only orders in this state
    #[arg(long, value_parser = ["placed", "partly-returned", "returned", "cancelled"])]
    pub state: Option<String>,
    /// Only orders that are shipped this far. unshipped lists all orders with something left to ship
    #[arg(long, value_parser = ["unshipped", "partly-shipped", "shipped"])]
    pub fulfilment: Option<String>,
    /// Only unshipped orders whose units are all on the shelf. With --location, only the units there count
    #[arg(long, conflicts_with_all = ["id", "waiting"])]
    pub ready: bool,
    /// Only unshipped orders that wait for units. The oldest orders get what is on the shelf
    #[arg(long, conflicts_with = "id")]
    pub waiting: bool,
    /// Only orders with units from this location
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub location: Option<String>,
    /// Only orders of this sales channel
    #[arg(long, value_name = "CODE", value_parser = channel_code)]
    pub channel: Option<String>,
    /// Only orders of other channels with a line that names an unknown item, and would change its stock
    #[arg(long)]
    pub unmatched: bool,
    /// When they were placed.
    #[command(flatten)]
    pub period: PeriodOptions,
}

/// Arguments of `journal`.
#[derive(Debug, Args)]
pub struct Journal {
    /// Keep printing new entries. Switches to another front end by itself
    #[arg(short, long, conflicts_with = "newest")]
    pub follow: bool,
    /// Only this item: its number, or sku:TEXT. The sales of a kit stand under its parts
    #[arg(long)]
    pub item: Option<ItemRef>,
    /// Only these kinds, separated by commas
    #[arg(long, value_delimiter = ',', value_parser = PossibleValuesParser::new(kind_names()))]
    pub kind: Vec<String>,
    /// Only what concerns this location
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub location: Option<String>,
    /// Only what concerns the orders of this sales channel
    #[arg(long, value_name = "CODE", value_parser = channel_code)]
    pub channel: Option<String>,
    /// Continue after the entry with this cursor. now is the newest entry
    #[arg(long, value_name = "CURSOR|now", value_parser = cursor)]
    pub after: Option<String>,
    /// Stop after this many entries
    #[arg(long, value_name = "COUNT", value_parser = value_parser!(u64).range(1..))]
    pub limit: Option<u64>,
    /// List the newest entries first
    #[arg(long)]
    pub newest: bool,
    /// When they were made.
    #[command(flatten)]
    pub period: PeriodOptions,
}

/// Arguments of `sales`.
#[derive(Debug, Args)]
pub struct Sales {
    /// One row for each day, or for each item with the best sellers first
    #[arg(long, default_value = "day", value_parser = ["day", "item"])]
    pub by: String,
    /// Count the units and amounts of kits under their parts, or under the whole kits
    #[arg(long, default_value = "parts", value_parser = ["parts", "whole"])]
    pub kits: String,
    /// With --by item: list at most this many items
    #[arg(long, value_name = "COUNT", value_parser = value_parser!(u64).range(1..))]
    pub limit: Option<u64>,
    /// Only the sales in this currency. If none is given, each currency with sales gets a report
    #[arg(long, value_name = "CODE")]
    pub currency: Option<Currency>,
    /// Only the sales of this channel
    #[arg(long, value_name = "CODE", value_parser = channel_code)]
    pub channel: Option<String>,
    /// The period.
    #[command(flatten)]
    pub period: PeriodOptions,
}

/// A period of days or times.
#[derive(Debug, Args)]
pub struct PeriodOptions {
    /// The first day: 2026-12-01, today or yesterday. Or a time: 2026-12-01T09:00:00+01:00
    #[arg(long, value_name = "DAY|TIME")]
    pub from: Option<String>,
    /// The last day, which is included. Or a time, which is not
    #[arg(long, value_name = "DAY|TIME")]
    pub to: Option<String>,
    /// The time zone of days, such as Europe/Berlin. This machine's if none is given
    #[arg(long, value_name = "NAME")]
    pub zone: Option<String>,
}

impl PeriodOptions {
    /// The time zone of days.
    pub fn time_zone(&self) -> Result<TimeZone, Failure> {
        let zone = self.zone.as_deref().map_or_else(|| Ok(TimeZone::system()), parse_zone);
        zone.map_err(|problem| Failure::usage(format_args!("--{}", problem.detail)))
    }

    /// As [`PeriodOptions::query`], for a list that needs no period. Older servers know none of the parameters.
    pub fn filters(&self) -> Result<Vec<(&'static str, Option<String>)>, Failure> {
        if self.from.is_none() && self.to.is_none() {
            return Ok(Vec::new());
        }
        let period = self.query()?;
        if let ([.., (_, Some(zone))], None) = (&period, &self.zone) {
            note(format_args!("the days of --from and --to are in the time zone {zone}"));
        }
        Ok(period.into())
    }

    /// The query parameters `from`, `to` and `zone`.
    pub fn query(&self) -> Result<[(&'static str, Option<String>); 3], Failure> {
        let name = self.zone.clone().unwrap_or_else(local_zone);
        let zone = parse_zone(&name).map_err(|problem| Failure::usage(format_args!("--{}", problem.detail)))?;
        let today = zone.to_datetime(Timestamp::now()).date();
        let resolve = |text: &str| match text {
            "today" => today.to_string(),
            "yesterday" => today.saturating_sub(1.day()).to_string(),
            other => other.replace(' ', "T"),
        };
        let from = self.from.as_deref().map(resolve);
        let to = self.to.as_deref().map(resolve);
        Period::parse(from.as_deref(), to.as_deref(), Some(&name)).map_err(|problem| Failure::usage(problem.detail))?;
        Ok([("from", from), ("to", to), ("zone", Some(name))])
    }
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
