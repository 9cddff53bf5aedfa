//! Adds the fields of the tracing span `request` to each log entry inside that span. The spans of libraries are
//! ignored, because their fields contain whole messages.

use std::fmt::Debug;

use tracing::{
    Subscriber,
    field::{Field, Visit},
    span::{Attributes, Id},
};
use tracing_subscriber::{
    Layer,
    fmt::{FmtContext, FormatFields},
    layer::Context,
    registry::LookupSpan,
};

/// A tracing layer that stores the fields of each `request` span in the span's extensions.
pub(super) struct RequestSpans;

#[derive(Debug, Clone, Default)]
pub(super) struct SpanFields(Vec<(Field, String)>);

impl<S: Subscriber + for<'a> LookupSpan<'a>> Layer<S> for RequestSpans {
    fn on_new_span(&self, attributes: &Attributes<'_>, id: &Id, context: Context<'_, S>) {
        if let Some(span) = context.span(id).filter(|span| span.name() == "request") {
            let mut fields = SpanFields::default();
            attributes.record(&mut fields);
            span.extensions_mut().insert(fields);
        }
    }
}

impl SpanFields {
    /// The fields of the `request` span around the log event that is being formatted. Empty outside a request.
    pub fn of<S, N>(context: &FmtContext<'_, S, N>) -> Self
    where
        S: Subscriber + for<'a> LookupSpan<'a>,
        N: for<'a> FormatFields<'a> + 'static,
    {
        let mut spans = context.event_scope().into_iter().flatten();
        spans.find_map(|span| span.extensions().get::<Self>().cloned()).unwrap_or_default()
    }

    pub fn record(&self, visitor: &mut impl Visit) {
        for (field, value) in &self.0 {
            visitor.record_str(field, value);
        }
    }
}

impl Visit for SpanFields {
    fn record_str(&mut self, field: &Field, value: &str) {
        self.0.push((field.clone(), value.to_owned()));
    }

    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        self.record_str(field, &format!("{value:?}"));
    }
}
