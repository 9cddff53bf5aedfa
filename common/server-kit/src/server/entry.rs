//! The format of a log entry.

use std::{
    fmt::{self, Debug, Write},
    time::SystemTime,
};

use cluster_layout::LogFormat;
use tracing::{
    Event, Subscriber,
    field::{Field, Visit},
};
use tracing_subscriber::{
    fmt::{FmtContext, FormatEvent, FormatFields, format::Writer},
    registry::LookupSpan,
};

use super::spans::SpanFields;
use plain_text::{shown, shown_lines};

/// Formats a log entry: the time in UTC (RFC 3339, with milliseconds), the level, the thread, the message, and the
/// fields as `name=value`. Each line of a field called `lines` becomes a separate entry with the same prefix.
///
/// The default format of `tracing` is too slow: an order server logs each sale on the thread that handles orders, and
/// would spend a sixth of its time on formatting.
#[derive(Debug)]
pub(super) struct Entry {
    pub format: LogFormat,
    pub server: String,
    /// Whether each line starts with a priority prefix for the systemd journal, such as `<6>`.
    pub has_priority: bool,
}

impl<S, N> FormatEvent<S, N> for Entry
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
{
    fn format_event(&self, context: &FmtContext<'_, S, N>, mut log: Writer<'_>, event: &Event<'_>) -> fmt::Result {
        let span = SpanFields::of(context);
        if !self.has_priority {
            return self.write(log, event, &span);
        }
        let mut text = String::new();
        self.write(Writer::new(&mut text), event, &span)?;
        log.write_str(&super::systemd::with_priority(*event.metadata().level(), &text))
    }
}

impl Entry {
    fn write(&self, mut log: Writer<'_>, event: &Event<'_>, span: &SpanFields) -> fmt::Result {
        if self.format == LogFormat::Json {
            return super::json::write(&mut log, &self.server, event, span);
        }
        let now = plain_text::utc::millis(SystemTime::now());
        let thread = std::thread::current();
        let head = format!("{now} {:>5} {} ", event.metadata().level(), thread.name().unwrap_or("?"));
        let mut fields = Fields::default();
        event.record(&mut fields);
        span.record(&mut fields);
        // Escape control characters: a line break in a logged title or request would look like a new log entry.
        let text = shown(&fields.text);
        let text = Some(text.trim_start()).filter(|text| !text.is_empty());
        for line in text.into_iter().chain(shown_lines(&fields.lines).lines()) {
            log.write_str(&head)?;
            log.write_str(line)?;
            log.write_char('\n')?;
        }
        Ok(())
    }
}

#[derive(Default)]
struct Fields {
    text: String,
    lines: String,
}

impl Visit for Fields {
    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        // Writing to a string cannot fail.
        let _ = match field.name() {
            "message" => write!(self.text, "{value:?}"),
            "lines" => write!(self.lines, "{value:?}"),
            name => write!(self.text, " {name}={value:?}"),
        };
    }
}
