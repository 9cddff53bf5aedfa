//! Turns the query of `GET /v1/sales` into time ranges for a replica, and turns the replica's sums into a report.

use catalog_model::{
    Revision,
    protocol::CHUNK,
    v2::{ItemSales, SALES_STEP_MS, Sales, SalesQuery, Totals},
};
use jiff::{SignedDuration, Timestamp, ToSpan, civil::Date, tz::TimeZone};
use money::Currency;

use crate::{
    channels::channel_filter,
    json::{SalesDiscounts, SalesGrouping, SalesLate, SalesReport, SalesRow, SalesTotals, SalesUnmatched},
    page::{MAX_REPORT_PAGE, digits, parse_limit_up_to},
    problem::{Problem, bad_request},
    time::{Period, end_of, parse_calendar_period, rfc3339, start_of, to_millis},
};

/// The length of the report's period, in days, if the request has no `from`.
const DEFAULT_DAYS: i32 = 30;

/// A validated request for a sales report.
#[derive(Debug)]
pub struct SalesRequest {
    /// The query to send to a replica.
    pub query: SalesQuery,
    by: SalesGrouping,
    /// The first day of each row. Empty for a report by item.
    days: Vec<Date>,
    zone: TimeZone,
}

impl SalesRequest {
    /// Parses the query of `GET /v1/sales`. `parameter` looks up a query parameter by name.
    pub fn parse<'a>(parameter: impl Fn(&str) -> Option<&'a str>, now: Timestamp) -> Result<Self, Problem> {
        let Period { mut from, mut to, zone } = Period::parse(parameter("from"), parameter("to"), parameter("zone"))?;
        if let Some([first, last]) = parameter("period").map(parse_calendar_period).transpose()? {
            if from.or(to).is_some() {
                return Err(bad_request("period cannot be combined with from or to: leave out one or the other"));
            }
            from = Some(start_of(first, &zone));
            to = Some(end_of(last, &zone));
        }
        let day_of = |time| zone.to_datetime(time).date();
        let to = to.unwrap_or_else(|| end_of(day_of(now), &zone));
        let last_day = day_of(to.checked_sub(SignedDuration::from_nanos(1)).unwrap_or(to));
        let from = from.unwrap_or_else(|| start_of(last_day.saturating_sub((DEFAULT_DAYS - 1).days()), &zone));
        let by = match parameter("by") {
            None | Some("day") => SalesGrouping::Day,
            Some("month") => SalesGrouping::Month,
            Some("item") => SalesGrouping::Item,
            Some(_) => return Err(bad_request("by must be day, month or item")),
        };
        let (mut days, bounds_ms) = split(from, to, &zone, by)?;

        let limit = parameter("limit");
        let offset = parameter("offset");
        let mut query = SalesQuery::new(bounds_ms);
        if by == SalesGrouping::Item {
            days.clear();
            query.bounds_ms = vec![to_millis(from), to_millis(to)];
            query.item_limit = parse_limit_up_to(MAX_REPORT_PAGE, limit)?;
            let offset = offset.map_or(Some(0), |text| digits(text)?.try_into().ok());
            query.item_offset = offset.ok_or_else(|| bad_request("offset must be the number of items to skip"))?;
        } else if limit.or(offset).is_some() {
            return Err(bad_request("limit and offset need by=item: choose days with from and to"));
        }
        let code = |text| {
            Currency::from_code(text).ok_or_else(|| bad_request("currency must be an ISO 4217 code, such as EUR"))
        };
        query.currency = parameter("currency").map(code).transpose()?.map(|currency| currency.code().into());
        query.channel = channel_filter(parameter("channel"))?;
        query.whole_kits = match parameter("kits") {
            None | Some("parts") => false,
            Some("whole") => true,
            Some(_) => return Err(bad_request("kits must be parts or whole")),
        };
        Ok(Self { query, by, days, zone })
    }

    /// Builds the report from the sums that a replica returned.
    pub fn report(&self, sales: &Sales, revision: Revision) -> SalesReport {
        let sums = |totals, refunded: u128, corrected: i128, discounted: i128| {
            let refunded = (!sales.refunded.is_empty()).then_some(refunded);
            let corrected = (!sales.corrected.is_empty()).then_some(corrected);
            let discounted = (!sales.discounted.is_empty()).then_some(SalesDiscounts { amount: discounted });
            SalesTotals { discounted, ..SalesTotals::new(totals, refunded, corrected) }
        };
        let unmatched = |amount| (!sales.unmatched.is_empty()).then_some(SalesUnmatched { amount });
        let late = |amount| (!sales.late.is_empty()).then_some(SalesLate { amount });
        let period_row = |(at, (day, totals)): (usize, (&Date, &Totals))| SalesRow {
            day: (self.by == SalesGrouping::Day).then(|| day.to_string()),
            month: (self.by == SalesGrouping::Month).then(|| day.strftime("%Y-%m").to_string()),
            unmatched: unmatched(nth(&sales.unmatched, at)),
            late: late(nth(&sales.late, at)),
            ..row(sums(*totals, nth(&sales.refunded, at), nth(&sales.corrected, at), nth(&sales.discounted, at)))
        };
        let item_row = |item: &ItemSales| SalesRow {
            item_number: Some(item.item_number),
            title: item.title.as_deref().map(Into::into),
            sku: item.sku.as_deref().map(Into::into),
            options: (&item.options).into(),
            ..row(sums(item.totals, item.refunded, item.corrected, item.discounted))
        };
        let (rows, more) = match self.by {
            SalesGrouping::Item => (sales.items.iter().map(item_row).collect(), sales.more),
            _ => (self.days.iter().zip(&sales.periods).enumerate().map(period_row).collect(), false),
        };
        let mut total = Totals::default();
        sales.periods.iter().for_each(|period| total += *period);
        let bounds = &self.query.bounds_ms;
        SalesReport {
            from: rfc3339(bounds[0]),
            to: rfc3339(bounds[bounds.len() - 1]),
            zone: self.zone.iana_name().unwrap_or("UTC").to_owned(),
            by: self.by,
            rows,
            total: SalesTotals {
                unmatched: unmatched(sales.unmatched.iter().sum()),
                late: late(sales.late.iter().sum()),
                ..sums(total, sales.refunded.iter().sum(), sales.corrected.iter().sum(), sales.discounted.iter().sum())
            },
            more,
            revision,
            currency: sales.currency.as_deref().map(Into::into),
            other_currencies: sales.other_currencies.iter().map(ToString::to_string).collect(),
            discounts_known: sales.discounts_known,
        }
    }
}

fn nth<T: Copy + Default>(amounts: &[T], at: usize) -> T {
    amounts.get(at).copied().unwrap_or_default()
}

fn row(SalesTotals { sold, returned, net, refunded, corrected, discounted, .. }: SalesTotals) -> SalesRow {
    SalesRow { sold, returned, net, refunded, corrected, discounted, ..SalesRow::default() }
}

/// Splits a period into calendar days in `zone` for a report by day, and otherwise into months. Returns the first day
/// of each part, and the parts' boundaries in Unix milliseconds, clipped to the period.
fn split(from: Timestamp, to: Timestamp, zone: &TimeZone, by: SalesGrouping) -> Result<(Vec<Date>, Vec<u64>), Problem> {
    if from < Timestamp::UNIX_EPOCH || from >= to {
        return Err(bad_request("from must be after 1969, and before to, which is today unless it is given"));
    }
    let is_daily = by == SalesGrouping::Day;
    let first = zone.to_datetime(from).date();
    let mut days = Vec::new();
    let mut bounds_ms = vec![to_millis(from)];
    let mut reached = from;
    for day in if is_daily { first.series(1.day()) } else { first.first_of_month().series(1.month()) } {
        if reached == to {
            break;
        }
        if days.len() == CHUNK {
            return Err(bad_request(match is_daily {
                true => format!("a report by day covers at most {CHUNK} days: ask for shorter periods, or by month"),
                false => format!("a report covers at most {CHUNK} months: ask for shorter periods"),
            }));
        }
        // A day can be empty, because a time zone that moves across the date line skips a day.
        let end = end_of(if is_daily { day } else { day.last_of_month() }, zone).min(to);
        if end > reached {
            days.push(day);
            bounds_ms.push(to_millis(end));
            reached = end;
        }
    }
    if !bounds_ms.iter().all(|bound| bound.is_multiple_of(SALES_STEP_MS)) {
        return Err(bad_request("sales are summed by quarter hours: give dates, or times at :00, :15, :30 or :45"));
    }
    Ok((days, bounds_ms))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(query: &str) -> Result<SalesRequest, Problem> {
        let parameter = |name: &str| query.split('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='));
        SalesRequest::parse(parameter, "2026-06-30T23:00:00Z".parse().unwrap())
    }

    #[test]
    fn a_period_is_split_at_local_midnights() {
        for (query, first, hours) in [
            ("", "2026-06-01", vec![24; 30]),
            ("zone=Asia/Tokyo", "2026-06-02", vec![24; 30]),
            ("to=2026-01-30", "2026-01-01", vec![24; 30]),
            ("from=2026-06-29T18:00:00Z", "2026-06-29", vec![6, 24]),
            ("from=2026-03-07&to=2026-03-09&zone=America/New_York", "2026-03-07", vec![24, 23, 24]),
            ("from=2011-12-29&to=2011-12-31&zone=Pacific/Apia", "2011-12-29", vec![24, 24]),
            ("from=2020-01-01&to=2022-09-26", "2020-01-01", vec![24; 1000]),
            ("period=2026-02&zone=Asia/Kathmandu", "2026-02-01", vec![24; 28]),
            ("period=2026-Q1&by=month&zone=Europe/Berlin", "2026-01-01", vec![31 * 24, 28 * 24, 31 * 24 - 1]),
            ("from=2026-01-31&to=2026-03-02&by=month", "2026-01-01", vec![24, 28 * 24, 48]),
        ] {
            let request = parse(query).unwrap();
            let lengths: Vec<_> = request.query.bounds_ms.windows(2).map(|day| (day[1] - day[0]) / 3_600_000).collect();
            assert_eq!((request.days[0].to_string().as_str(), lengths), (first, hours), "{query}");
        }
    }

    #[test]
    fn errors_name_the_cause() {
        for (query, expected) in [
            ("from=2020-01-01&to=2022-09-27", "1000 days"),
            ("from=2020-01-01&to=9999-12-31", "1000 days"),
            ("from=2026-07-01", "today"),
            ("to=0000-01-01", "1969"),
            ("from=2026-06-01T10:05:00Z", "quarter hours"),
            ("from=1970-01-01&to=2053-05-01&by=item", "1000 months"),
            ("period=2026&to=2026-03-01", "cannot be combined"),
            ("by=week", "day, month or item"),
            ("by=month&limit=5", "by=item"),
            ("limit=5", "by=item"),
            ("by=item&offset=-1", "offset"),
        ] {
            assert!(parse(query).unwrap_err().detail.contains(expected), "{query}");
        }
    }
}
