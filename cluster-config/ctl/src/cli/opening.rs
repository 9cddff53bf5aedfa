//! Parses the value of `--opens-at`: a local time, a time with a zone, or a delay.

use jiff::{Span, Timestamp, ZonedDateTime, civil};

const FORMS: &str = "write a local time such as 18:00, 'tomorrow 9:30' or '2030-12-01 18:00', one with its zone such as \
                     2030-12-01T18:00Z or '2030-12-01T18:00[Europe/Berlin]', a delay such as +10m, or none";

/// The value of `--opens-at`, in milliseconds since the Unix epoch. `None` removes the opening time.
#[derive(Debug, Clone, Copy)]
pub(super) struct OpensAt(pub(super) Option<u64>);

pub(super) fn opens_at(text: &str) -> Result<OpensAt, String> {
    if text == "none" {
        return Ok(OpensAt(None));
    }
    let ms = parse(text.trim(), &ZonedDateTime::now())?.as_millisecond();
    u64::try_from(ms).map(|ms| OpensAt(Some(ms))).map_err(|_| "give a time in 1970 or later".to_owned())
}

fn parse(text: &str, now: &ZonedDateTime) -> Result<Timestamp, String> {
    // An exact time may be in the past when a command is retried with its key, so `check_opening` checks it later.
    if let Ok(exact) = text.parse::<Timestamp>() {
        return Ok(exact);
    }
    let time = if let Some(delay) = text.strip_prefix('+').or_else(|| text.strip_prefix("in ")) {
        delay.parse::<Span>().and_then(|delay| now.checked_add(delay)).map_err(|_| FORMS)?
    } else if text.contains('[') {
        text.parse::<ZonedDateTime>().map_err(|error| error.to_string())?
    } else {
        let local = now.time_zone().to_ambiguous_zoned_datetime(local_time(text, now.date()).ok_or(FORMS)?);
        local
            .unambiguous()
            .map_err(|_| "the clocks change at that time: add an offset, as in 2030-10-27T02:30+01:00")?
    };
    // Opening a sale cannot be undone, so a mistyped time in the past must not open it.
    if time < *now {
        return Err(format!("{} is in the past: give a later time, or use catalogctl open", time.strftime("%F %T %Z")));
    }
    Ok(time.timestamp())
}

fn local_time(text: &str, today: civil::Date) -> Option<civil::DateTime> {
    if let Ok(time) = text.parse() {
        return Some(time);
    }
    let (day, time) = match text.split_once(' ').unwrap_or(("today", text)) {
        ("today", time) => (today, time),
        ("tomorrow", time) => (today.tomorrow().ok()?, time),
        (date, time) => (date.parse().ok()?, time),
    };
    let time = ["%H:%M", "%H:%M:%S"].into_iter().find_map(|format| civil::Time::strptime(format, time).ok())?;
    Some(day.to_datetime(time))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Noon on the day before the clocks go back.
    fn read(text: &str) -> Result<String, String> {
        parse(text, &"2030-10-26T12:00[Europe/Berlin]".parse().unwrap()).map(|time| time.to_string())
    }

    #[test]
    fn times_are_local_unless_they_name_a_zone() {
        for (text, expected) in [
            ("18:00", "10-26T16:00"),
            ("tomorrow 9:30", "10-27T08:30"),
            ("2030-12-01 9:30", "12-01T08:30"),
            ("2030-12-01T18:00:00", "12-01T17:00"),
            ("2030-12-02", "12-01T23:00"),
            ("2030-01-01T18:00Z", "01-01T18:00"),
            ("2030-12-01 18:00-05:00", "12-01T23:00"),
            ("2030-12-01T18:00[Asia/Tokyo]", "12-01T09:00"),
            ("+1h30m", "10-26T11:30"),
            ("in 10 minutes", "10-26T10:10"),
        ] {
            assert_eq!(read(text), Ok(format!("2030-{expected}:00Z")), "{text}");
        }
    }

    #[test]
    fn doubtful_times_are_refused() {
        for (text, why) in
            [("9:00", "in the past"), ("tomorrow 2:30", "clocks change"), ("2030-12-01T18:00[Mars]", "Mars")]
        {
            assert!(read(text).is_err_and(|error| error.contains(why)), "{text}");
        }
        for text in ["", "18", "+10", "18:00 UTC", "6:00pm", "1/12/2030 18:00", "2030-02-30 18:00", "+19998y", "é"] {
            assert_eq!(read(text), Err(FORMS.to_owned()), "{text}");
        }
    }
}
