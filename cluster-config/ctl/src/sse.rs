//! A parser for Server-Sent Events (HTML living standard, section 9.2.6).

/// The longest accepted line, in bytes. It exceeds the event for a batch of a thousand items with long titles.
const MAX_LINE: usize = 64 << 20;

#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Event {
    /// The event's `id:` field, if present.
    pub id: Option<String>,
    /// The event's `event:` field, or an empty text if it is absent.
    pub kind: String,
    /// The event's `data:` lines, joined with line breaks.
    pub data: String,
}

/// An incremental parser that turns received bytes into Server-Sent Events.
#[derive(Debug, Default)]
pub struct Parser {
    line: Vec<u8>,
    event: Event,
    has_data: bool,
}

impl Parser {
    /// Parses the next bytes of the stream, and returns the events that they complete.
    pub fn feed(&mut self, bytes: &[u8]) -> Result<Vec<Event>, &'static str> {
        let mut events = Vec::new();
        for part in bytes.split_inclusive(|byte| *byte == b'\n') {
            if self.line.len() + part.len() > MAX_LINE {
                return Err("a line that is too long");
            }
            self.line.extend_from_slice(part);
            if part.ends_with(b"\n") {
                let line = std::mem::take(&mut self.line);
                let line = std::str::from_utf8(&line).map_err(|_| "a line that is not UTF-8")?;
                events.extend(self.take(line.trim_end_matches(['\r', '\n'])));
            }
        }
        Ok(events)
    }

    fn take(&mut self, line: &str) -> Option<Event> {
        if line.is_empty() {
            let event = std::mem::take(&mut self.event);
            return std::mem::take(&mut self.has_data).then_some(event);
        }
        let (field, value) = line.split_once(':').unwrap_or((line, ""));
        let value = value.strip_prefix(' ').unwrap_or(value);
        match field {
            "id" => self.event.id = Some(value.to_owned()),
            "event" => value.clone_into(&mut self.event.kind),
            "data" => {
                if self.has_data {
                    self.event.data.push('\n');
                }
                self.event.data.push_str(value);
                self.has_data = true;
            }
            _ => {}
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_do_not_depend_on_how_the_bytes_arrive() {
        let text =
            "event: change\r\nid: 7\r\ndata: {\"a\":1}\r\n\r\n: a comment\n\nid: 8\ndata: x\ndata:y\n\nevent: change\n";
        let expected = [("change", "7", "{\"a\":1}"), ("", "8", "x\ny")];
        for size in 1..text.len() {
            let mut parser = Parser::default();
            let events: Vec<Event> =
                text.as_bytes().chunks(size).flat_map(|bytes| parser.feed(bytes).expect("text")).collect();
            let parsed: Vec<_> = events
                .iter()
                .map(|event| (event.kind.as_str(), event.id.as_deref().unwrap_or_default(), event.data.as_str()))
                .collect();
            assert_eq!(parsed, expected, "in pieces of {size}");
        }
        assert!(Parser::default().feed(b"data: \xff\n").is_err());
    }
}
