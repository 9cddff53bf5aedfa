//! Times, dates and time zones in queries and documents.

use std::time::{Duration, UNIX_EPOCH};

use jiff::{Timestamp, ToSpan, civil::Date, tz::TimeZone};

use crate::problem::{Problem, bad_request};

/// Formats milliseconds since the Unix epoch, in UTC.
pub fn rfc3339(time_ms: u64) -> String {
    plain_text::utc::millis(UNIX_EPOCH + Duration::from_millis(time_ms))
}

/// The time period given by the query parameters `from`, `to` and `zone`.
#[derive(Debug, Clone)]
pub struct Period {
    /// The start of the period, inclusive.
    pub from: Option<Timestamp>,
    /// The end of the period, exclusive.
    pub to: Option<Timestamp>,
    /// The time zone in which dates are interpreted.
    pub zone: TimeZone,
}

impl Period {
    /// Each bound is a time, or a date whose whole day belongs to the period.
    pub fn parse(from: Option<&str>, to: Option<&str>, zone: Option<&str>) -> Result<Self, Problem> {
        let zone = zone.map_or(Ok(TimeZone::UTC), parse_zone)?;
        let from = from.map(|text| parse_bound("from", text, |day| start_of(day, &zone))).transpose()?;
        let to = to.map(|text| parse_bound("to", text, |day| end_of(day, &zone))).transpose()?;
        if from.zip(to).is_some_and(|(from, to)| from >= to) {
            return Err(bad_request("the period is empty: from must be before to, or the same date"));
        }
        Ok(Self { from, to, zone })
    }
}

/// Looks up a zone by its IANA name.
pub fn parse_zone(name: &str) -> Result<TimeZone, Problem> {
    let zone = TimeZone::get(name).ok().filter(|zone| !zone.is_unknown());
    zone.ok_or_else(|| bad_request("zone must be the IANA name of a time zone, such as Europe/Berlin or UTC"))
}

/// Parses a date such as `2026-12-01`.
pub fn parse_day(text: &str) -> Option<Date> {
    // jiff's date parser also accepts a time without an offset, and drops the hours.
    text.parse().ok().filter(|_| text.len() == "2026-12-01".len())
}

/// The first and the last day of a year (`2026`), a quarter (`2026-Q4`), a month (`2026-12`) or a day (`2026-12-31`).
pub fn parse_calendar_period(text: &str) -> Result<[Date; 2], Problem> {
    let months = |first: String, count: i32| {
        let first = parse_day(&first)?;
        Some([first, first.checked_add((count - 1).months()).ok()?.last_of_month()])
    };
    let days = match text.to_ascii_uppercase().split_once("-Q") {
        Some((year, quarter)) => {
            let at = ["1", "2", "3", "4"].iter().position(|known| *known == quarter);
            at.and_then(|at| months(format!("{year}-{:02}-01", 3 * at + 1), 3))
        }
        None => (parse_day(text).map(|day| [day, day]))
            .or_else(|| months(format!("{text}-01"), 1))
            .or_else(|| months(format!("{text}-01-01"), 12)),
    };
    days.ok_or_else(|| {
        bad_request("period must be a year, a quarter, a month or a day, such as 2026, 2026-Q4, 2026-12 or 2026-12-31")
    })
}

fn parse_bound(name: &str, text: &str, of_day: impl FnOnce(Date) -> Timestamp) -> Result<Timestamp, Problem> {
    parse_day(text).map(of_day).or_else(|| text.parse().ok()).ok_or_else(|| {
        let hint = if text.contains(' ') { "; in a URL, write + as %2B" } else { "" };
        bad_request(format!("{name} must be a date such as 2026-12-01, or a time such as 2026-12-01T09:00:00Z{hint}"))
    })
}

/// The first instant of `day` in `zone`. That instant is after midnight if a daylight-saving change skips midnight.
pub(crate) fn start_of(day: Date, zone: &TimeZone) -> Timestamp {
    zone.to_timestamp(day.at(0, 0, 0, 0)).unwrap_or(Timestamp::MAX)
}

pub(crate) fn end_of(day: Date, zone: &TimeZone) -> Timestamp {
    day.tomorrow().map_or(Timestamp::MAX, |next| start_of(next, zone))
}

/// Converts `time` to milliseconds since the Unix epoch, rounding up. Times before the epoch give 0.
pub(crate) fn to_millis(time: Timestamp) -> u64 {
    u128::try_from(time.as_nanosecond()).map_or(0, |nanos| nanos.div_ceil(1_000_000) as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bounds(from: &str, to: &str, zone: &str) -> Result<[String; 2], Problem> {
        let period = Period::parse(Some(from), Some(to), Some(zone))?;
        Ok([period.from, period.to].map(|bound| rfc3339(to_millis(bound.unwrap()))))
    }

    #[test]
    fn a_date_is_its_whole_day_in_the_zone() {
        for (day, zone, from, to) in [
            ("2026-03-29", "Europe/Berlin", "2026-03-28T23:00", "2026-03-29T22:00"),
            ("2026-10-25", "Europe/Berlin", "2026-10-24T22:00", "2026-10-25T23:00"),
            ("2026-06-01", "Asia/Kathmandu", "2026-05-31T18:15", "2026-06-01T18:15"),
            // No midnight, and two of them.
            ("2024-03-10", "America/Havana", "2024-03-10T05:00", "2024-03-11T04:00"),
            ("2024-11-03", "America/Havana", "2024-11-03T04:00", "2024-11-04T05:00"),
        ] {
            assert_eq!(bounds(day, day, zone), Ok([from, to].map(|time| format!("{time}:00.000Z"))), "{zone}");
        }
    }

    #[test]
    fn times_ignore_the_zone_and_extreme_dates_are_clamped() {
        let times = bounds("2026-01-01T01:00:00+01:00", "2026-01-01T00:00:00.0001Z", "Asia/Tokyo").unwrap();
        assert_eq!(times, ["2026-01-01T00:00:00.000Z", "2026-01-01T00:00:00.001Z"]);
        let [from, to] = bounds("0001-01-01", "9999-12-31", "UTC").unwrap();
        assert!(from.starts_with("1970-01-01") && to.starts_with("9999-12"), "{from} {to}");
    }

    #[test]
    fn a_calendar_period_has_all_its_days() {
        for (text, first, last) in [
            ("2026", "2026-01-01", "2026-12-31"),
            ("2026-Q1", "2026-01-01", "2026-03-31"),
            ("2026-q4", "2026-10-01", "2026-12-31"),
            ("2028-02", "2028-02-01", "2028-02-29"),
            ("9999-12", "9999-12-01", "9999-12-31"),
            ("2026-12-31", "2026-12-31", "2026-12-31"),
        ] {
            assert_eq!(parse_calendar_period(text).unwrap().map(|day| day.to_string()), [first, last]);
        }
        for text in ["", "26", "202612", "20261201", "2026-13", "2026-1", "2026-Q0", "2026-Q5", "12/2026", "December"] {
            assert!(parse_calendar_period(text).is_err(), "{text}");
        }
    }

    #[test]
    fn errors_name_the_cause() {
        for (from, zone, expected) in [
            ("2026-02-30", "UTC", "from must be a date"),
            ("2026-01-01T10:00:00", "UTC", "from must be a date"),
            ("2026-01-01T10:00:00 01:00", "UTC", "%2B"),
            ("2026-06-02", "UTC", "empty"),
            ("2026-01-01", "Berlin", "IANA"),
            ("2026-01-01", "Etc/Unknown", "IANA"),
        ] {
            assert!(bounds(from, "2026-06-01", zone).unwrap_err().detail.contains(expected), "{from} {zone}");
        }
    }
}
