//! Times, dates and time zones in queries and documents.

use std::time::{Duration, UNIX_EPOCH};

use jiff::{Timestamp, civil::Date, tz::TimeZone};

use crate::problem::{Problem, bad_request};

/// The last moment that RFC 3339 can express, in milliseconds since the Unix epoch.
const LAST_TIME_MS: u64 = 253_402_300_799_999;

/// Formats milliseconds since the Unix epoch, in UTC.
pub fn rfc3339(time_ms: u64) -> String {
    humantime::format_rfc3339_millis(UNIX_EPOCH + Duration::from_millis(time_ms.min(LAST_TIME_MS))).to_string()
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

fn parse_bound(name: &str, text: &str, of_day: impl FnOnce(Date) -> Timestamp) -> Result<Timestamp, Problem> {
    // Choose the format by length, because jiff's date parser also accepts a time without an offset, and drops the
    // hours.
    let bound = if text.len() == "2026-12-01".len() { text.parse().map(of_day) } else { text.parse() };
    bound.map_err(|_| {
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
