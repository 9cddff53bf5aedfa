//! Cuts responses that would not fit into one frame.
//!
//! Senders bound a batch by its lines, and a page by its rows. That does not bound the bytes of baskets and kits: only
//! the store knows that one line stands for thirty parts. So responses with those are measured, and no others.

use catalog_model::{
    encoding::encode_onto,
    frame::MAX_PAYLOAD,
    v2::{Answer, Data, ItemDetails, JournalEntry, Outcome, Response, Submitted},
    wire::ResponseEncoding,
};
use serde::Serialize;

/// The first level whose clients join answers that come in several frames.
pub(crate) const JOINING_LEVEL: u8 = 10;
/// The most bytes of values in one frame. The rest is for their lengths and the envelope.
const MAX_BYTES: usize = MAX_PAYLOAD - (1 << 20);
/// So many values fit without being measured: the longest order has less than 4 MiB.
const ALWAYS_FIT: usize = 4;

/// Whether an answer can be much longer than its command suggests.
pub fn may_be_long(answer: &Answer) -> bool {
    match answer.outcome.plain() {
        Outcome::Placed(order) | Outcome::Returned(order) | Outcome::Refunded(order) | Outcome::Shipped(order) => {
            order.basket().is_some() || !order.warnings.is_empty()
        }
        Outcome::Held(hold) => hold.basket().is_some(),
        Outcome::Added(item) | Outcome::Changed(item) => is_kit(item),
        Outcome::Reported(_) => true,
        // A refusal names each part that is short, with its SKU.
        _ => matches!(&answer.outcome, Outcome::Annotated(annotated) if !annotated.notes.short.is_empty()),
    }
}

/// The position of the first value that does not fit into one frame with those before it. It is never 0.
pub fn first_beyond_frame<T: Serialize>(values: &[T], may_be_long: impl Fn(&T) -> bool) -> Option<usize> {
    if values.len() <= ALWAYS_FIT || !values.iter().any(may_be_long) {
        return None;
    }
    let mut encoded = Vec::new();
    let mut bytes = 0;
    let beyond = values.iter().position(|value| {
        encoded.clear();
        encode_onto(&mut encoded, value);
        bytes += encoded.len();
        bytes > MAX_BYTES
    });
    beyond.map(|at| at.max(1))
}

/// Shortens `response` to one frame, and returns what must follow it. A page with a cursor just ends earlier.
pub fn cut(response: &mut Response, encoding: &ResponseEncoding) -> Option<Response> {
    match response {
        Response::Submitted(Submitted { leader, answers })
            if matches!(encoding, ResponseEncoding::Level(JOINING_LEVEL..)) =>
        {
            let at = first_beyond_frame(answers, may_be_long)?;
            Some(Response::Submitted(Submitted { leader: *leader, answers: answers.split_off(at) }))
        }
        Response::Read { revision, data: Data::Items { items, more }, last } => {
            let at = first_beyond_frame(items, is_kit)?;
            let data = Data::Items { items: items.split_off(at), more: *more };
            Some(Response::Read { revision: *revision, data, last: std::mem::take(last) })
        }
        Response::Read { data, .. } => {
            shorten_page(data);
            None
        }
        _ => None,
    }
}

/// Pages of orders need nothing here, because their scan is bounded in bytes.
fn shorten_page(data: &mut Data) {
    match data {
        Data::Holds { holds, more, resume } => {
            let Some(at) = first_beyond_frame(holds, |hold| hold.basket().is_some()) else { return };
            holds.truncate(at);
            *more = true;
            *resume = None;
        }
        Data::Changes(Some(page)) => {
            let beyond = first_beyond_frame(&page.items, |changed| changed.details.as_ref().is_some_and(is_kit));
            let Some(at) = beyond else { return };
            page.items.truncate(at);
            page.next = page.items[at - 1].cursor;
            page.more = true;
        }
        Data::Journal(page) => {
            // Each row repeats the id of its line, which is stored only once.
            let has_ids = |entry: &JournalEntry| entry.lines.iter().any(|row| row.line.is_some());
            let Some(at) = first_beyond_frame(&page.entries, has_ids) else { return };
            page.entries.truncate(at);
            page.next = page.entries[at - 1].cursor;
            page.more = true;
        }
        _ => {}
    }
}

fn is_kit(item: &ItemDetails) -> bool {
    !item.parts.is_empty()
}
