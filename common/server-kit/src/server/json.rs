//! Formats log entries as JSON, one object per line. The JSON format of `tracing` is not used because it cannot split
//! the field `lines` into separate entries.

use std::{fmt, time::SystemTime};

use serde::Serialize;
use serde_json::{Map, Value};
use tracing::{
    Event,
    field::{Field, Visit},
};
use tracing_subscriber::fmt::format::Writer;

use super::spans::SpanFields;
use plain_text::shown_json;

#[derive(Serialize)]
struct Record<'a> {
    time: &'a str,
    level: &'a str,
    server: &'a str,
    thread: &'a str,
    #[serde(flatten)]
    fields: &'a Map<String, Value>,
}

pub(super) fn write(log: &mut Writer<'_>, server: &str, event: &Event<'_>, span: &SpanFields) -> fmt::Result {
    let time = &plain_text::utc::millis(SystemTime::now());
    let level = event.metadata().level().as_str();
    let thread = std::thread::current();
    let mut write = |fields: &Map<String, Value>| {
        let record = Record { time, level, server, thread: thread.name().unwrap_or("?"), fields };
        writeln!(log, "{}", shown_json(&serde_json::to_string(&record).map_err(|_| fmt::Error)?))
    };
    let mut fields = Fields::default();
    event.record(&mut fields);
    span.record(&mut fields);
    let Some(Value::String(lines)) = fields.0.remove("lines") else { return write(&fields.0) };
    lines.lines().try_for_each(|line| {
        fields.0.insert("message".to_owned(), line.into());
        write(&fields.0)
    })
}

#[derive(Default)]
struct Fields(Map<String, Value>);

impl Fields {
    fn insert(&mut self, field: &Field, value: impl Into<Value>) {
        let name = match field.name() {
            taken @ ("time" | "level" | "server" | "thread") => format!("field_{taken}"),
            name => name.to_owned(),
        };
        self.0.insert(name, value.into());
    }
}

impl Visit for Fields {
    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        self.insert(field, format!("{value:?}"));
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        self.insert(field, value);
    }

    fn record_u64(&mut self, field: &Field, value: u64) {
        self.insert(field, value);
    }

    fn record_i64(&mut self, field: &Field, value: i64) {
        self.insert(field, value);
    }

    fn record_f64(&mut self, field: &Field, value: f64) {
        self.insert(field, value);
    }

    fn record_bool(&mut self, field: &Field, value: bool) {
        self.insert(field, value);
    }
}
