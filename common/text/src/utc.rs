//! Writes and reads times in UTC, in the format of RFC 3339.
//!
//! The calculations use civil times, because jiff's `Timestamp` ends before the last day of the year 9999, which
//! certificates and token files use to mean "never".

use std::{
    fmt::Write,
    time::{SystemTime, UNIX_EPOCH},
};

use jiff::{
    civil::{DateTime, datetime},
    fmt::temporal::Pieces,
    tz::Offset,
};

const EPOCH: DateTime = datetime(1970, 1, 1, 0, 0, 0, 0);

/// Formats `time` like `2030-01-31T18:00:00Z`.
pub fn seconds(time: SystemTime) -> String {
    format(time, 0)
}

/// Formats `time` like `2030-01-31T18:00:00.250Z`.
pub fn millis(time: SystemTime) -> String {
    format(time, 3)
}

/// Parses a time such as `2030-01-31T18:00:00Z`. Returns `None` for a time before 1970, or in another zone.
pub fn parse(text: &str) -> Option<SystemTime> {
    let pieces = Pieces::parse(text).ok().filter(|pieces| pieces.to_numeric_offset() == Some(Offset::UTC))?;
    let since_epoch = pieces.date().to_datetime(pieces.time()?).duration_since(EPOCH);
    UNIX_EPOCH.checked_add(since_epoch.try_into().ok()?)
}

/// A time outside the years 1970 to 9999 becomes the nearest one inside them.
fn format(time: SystemTime, decimals: usize) -> String {
    let civil = EPOCH.saturating_add(time.duration_since(UNIX_EPOCH).unwrap_or_default());
    // Each response with an order has a time, so it takes only one allocation.
    let mut text = String::with_capacity("2030-01-31T18:00:00.250Z".len());
    // Writing to a string cannot fail.
    let _ = write!(text, "{civil:.decimals$}Z");
    text
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn times_are_written_and_read_up_to_the_end_of_9999() {
        for (time_ms, text) in [
            (0, "1970-01-01T00:00:00.000Z"),
            (1_709_251_199_999, "2024-02-29T23:59:59.999Z"),
            (253_402_300_799_999, "9999-12-31T23:59:59.999Z"),
        ] {
            let time = UNIX_EPOCH + Duration::from_millis(time_ms);
            assert_eq!((millis(time).as_str(), parse(text)), (text, Some(time)));
            assert_eq!(seconds(time), format!("{}Z", &text[..19]));
        }
        assert_eq!(millis(UNIX_EPOCH + Duration::from_millis(u64::MAX)), "9999-12-31T23:59:59.999Z");
    }

    #[test]
    fn a_time_that_is_not_clearly_in_utc_is_refused() {
        for text in ["2030-01-31", "2030-01-31T18:00:00", "2030-01-31T18:00:00+01:00", "1969-12-31T23:59:59Z", "90d"] {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
