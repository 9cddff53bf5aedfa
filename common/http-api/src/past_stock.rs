//! Turns the query of `GET /v1/stock` into a read of a replica, and the replica's page into a report.

use catalog_model::{
    Revision,
    v2::{PastShelf, PastStock, PastStockQuery},
};
use jiff::{Timestamp, civil::Date, tz::TimeZone};

use crate::{
    json::{Incompleteness, ShelfRow, StockReport},
    locations::parse_code,
    page::{MAX_REPORT_PAGE, digits, parse_after, parse_limit_up_to},
    problem::{Problem, bad_request},
    time::{end_of, parse_day, parse_zone, rfc3339, to_millis},
};

/// A validated request for the stock at the end of a day.
#[derive(Debug)]
pub struct PastStockRequest {
    /// The query to send to a replica.
    pub query: PastStockQuery,
    day: Date,
    zone: TimeZone,
}

impl PastStockRequest {
    /// Parses the query of `GET /v1/stock`. `parameter` looks up a query parameter by name.
    pub fn parse<'a>(parameter: impl Fn(&str) -> Option<&'a str>, now: Timestamp) -> Result<Self, Problem> {
        let zone = parameter("zone").map_or(Ok(TimeZone::UTC), parse_zone)?;
        let today = zone.to_datetime(now).date();
        let day = parameter("day").map_or(Some(today), parse_day);
        let day = day.ok_or_else(|| bad_request("day must be a date such as 2026-12-31"))?;
        if day > today {
            let zone = zone.iana_name().unwrap_or("UTC");
            return Err(bad_request(format!(
                "{day} has not begun in the time zone {zone}: ask for {today} or earlier"
            )));
        }
        let after = parse_after(parameter("after"), digits)?.unwrap_or(0);
        let limit = parse_limit_up_to(MAX_REPORT_PAGE, parameter("limit"))?;
        let mut query = PastStockQuery::new(to_millis(end_of(day, &zone)), after, limit);
        query.location = parameter("location").map(parse_code).transpose().map_err(bad_request)?;
        Ok(Self { query, day, zone })
    }

    /// Builds the report from the page that a replica returned.
    pub fn report(&self, page: &PastStock, revision: Revision) -> StockReport {
        let estimated = page.is_estimate.then_some(Incompleteness::BeforeLevel11);
        let row = |shelf: &PastShelf| ShelfRow {
            item_number: shelf.item_number,
            title: shelf.title.as_deref().map(Into::into),
            sku: shelf.sku.as_deref().map(Into::into),
            options: (&shelf.options).into(),
            location: shelf.location.to_string(),
            on_shelf: shelf.on_shelf,
            committed: shelf.committed,
            unit_cost: shelf.unit_cost,
            incomplete: estimated
                .or(shelf.untracked.then_some(Incompleteness::Untracked))
                .or(shelf.is_negative.then_some(Incompleteness::Negative)),
        };
        StockReport {
            day: self.day.to_string(),
            zone: self.zone.iana_name().unwrap_or("UTC").to_owned(),
            time: rfc3339(self.query.time_ms),
            rows: page.shelves.iter().map(row).collect(),
            next: page.next.map(|after| after.to_string()),
            percent: page.percent,
            incomplete: page.is_estimate,
            currency: page.currency.as_deref().map(Into::into),
            revision,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(query: &str) -> Result<PastStockRequest, Problem> {
        let parameter = |name: &str| query.split('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='));
        PastStockRequest::parse(parameter, "2026-06-30T23:00:00Z".parse().unwrap())
    }

    #[test]
    fn a_day_ends_at_the_midnight_of_its_zone() {
        for (query, end) in [
            ("", "2026-07-01T00"),
            ("zone=Asia/Tokyo", "2026-07-01T15"),
            ("day=2026-07-01&zone=Asia/Tokyo", "2026-07-01T15"),
            ("day=2026-03-29&zone=Europe/Berlin", "2026-03-29T22"),
            ("day=0001-01-01", "1970-01-01T00"),
        ] {
            assert_eq!(rfc3339(parse(query).unwrap().query.time_ms), format!("{end}:00:00.000Z"), "{query}");
        }
    }

    #[test]
    fn errors_name_the_cause() {
        for (query, expected) in [
            ("day=2026-07-01", "2026-07-01 has not begun in the time zone UTC: ask for 2026-06-30"),
            ("day=2026-02-30", "day must be a date"),
            ("day=2026-06-01T10:00:00Z", "day must be a date"),
            ("day=31.12.2025", "day must be a date"),
            ("after=-1", "after must be"),
        ] {
            assert!(parse(query).unwrap_err().detail.contains(expected), "{query}");
        }
    }
}
