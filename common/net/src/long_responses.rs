//! Splits or shortens responses that would not fit into one frame.
//!
//! Senders limit a batch by its number of lines, and a page by its number of rows. That does not limit the bytes of
//! baskets and kits, because only the store knows that one line expands to thirty parts. So only responses that may
//! contain baskets or kits, and the long pages of reports, have their size measured.

use catalog_model::{
    encoding::encode_onto,
    frame::MAX_PAYLOAD,
    protocol::CHUNK,
    v2::{Answer, Data, ItemDetails, JournalEntry, Outcome, Response, Submitted},
};
use serde::Serialize;

/// The maximum total size of the encoded values in one frame, in bytes. The rest of the frame is reserved for their
/// length prefixes and the envelope.
const MAX_BYTES: usize = MAX_PAYLOAD - (1 << 20);
/// This many values always fit into a frame without being measured, because the largest order is smaller than 4 MiB.
const ALWAYS_FIT: usize = 4;

/// Whether an answer can be much larger than the size of its command suggests, for example because of a basket or a
/// kit.
pub fn may_be_long(answer: &Answer) -> bool {
    match answer.outcome.plain() {
        Outcome::Placed(order) | Outcome::Returned(order) | Outcome::Refunded(order) | Outcome::Shipped(order) => {
            order.basket().is_some() || !order.warnings.is_empty()
        }
        Outcome::Held(hold) => hold.basket().is_some(),
        Outcome::Added(item) | Outcome::Changed(item) => is_kit(item),
        Outcome::Reported(_) => true,
        // An out-of-stock refusal can be large too: its notes list each kit part that lacks stock, with the part's SKU.
        _ => matches!(&answer.outcome, Outcome::Annotated(annotated) if !annotated.notes.short.is_empty()),
    }
}

/// The index of the first value that does not fit into one frame together with the values before it, but at least 1.
/// `None` if all values fit. Sizes are measured only if `may_be_long` is true for some value.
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

/// Shortens `response` so that it fits into one frame, and returns the remainder to send next. A page with a cursor has
/// no remainder: it just ends earlier.
pub fn cut(response: &mut Response) -> Option<Response> {
    match response {
        Response::Submitted(Submitted { leader, answers }) => {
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

/// Truncates a page of changed items, journal entries or a report to fit into one frame, and adjusts its cursor. Pages
/// of orders and of holds need no truncation, because the rules limit their bytes.
fn shorten_page(data: &mut Data) {
    match data {
        Data::Changes(Some(page)) => {
            let beyond = first_beyond_frame(&page.items, |changed| changed.details.as_ref().is_some_and(is_kit));
            let Some(at) = beyond else { return };
            page.items.truncate(at);
            page.next = page.items[at - 1].cursor;
            page.more = true;
        }
        Data::Sales(sales) if sales.items.len() > CHUNK => {
            let Some(at) = first_beyond_frame(&sales.items, |_| true) else { return };
            sales.items.truncate(at);
            sales.more = true;
        }
        Data::PastStock(page) if page.shelves.len() > CHUNK => {
            let Some(at) = first_beyond_frame(&page.shelves, |_| true) else { return };
            let divided = page.shelves[at].item_number;
            page.shelves.retain(|shelf| shelf.item_number < divided);
            page.next = Some(divided - 1);
        }
        Data::Journal(page) => {
            // Entries with line ids can be larger than their stored size: each row repeats its line's id, which is
            // stored only once.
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

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use catalog_model::v2::{ItemSales, PastShelf, PastStock, Sales, Totals};

    use super::*;

    #[test]
    fn a_report_with_very_long_titles_ends_early_and_says_where_to_continue() {
        let title = Some(Arc::<str>::from("t".repeat(1024)));
        let sold = |number| {
            let mut row = ItemSales::new(number, Totals::default());
            row.title = title.clone();
            row
        };
        let mut data = Data::Sales(Sales::new(Vec::new(), (1..=50_000).map(sold).collect(), false));
        shorten_page(&mut data);
        let Data::Sales(sales) = data else { panic!() };
        assert!(sales.more && (20_000..MAX_BYTES / 1024).contains(&sales.items.len()));

        let shelf = |row: u64| {
            let mut shelf = PastShelf::new(1 + row / 7, format!("shelf-{}", row % 7).as_str().into(), 1, 0);
            shelf.title = title.clone();
            shelf
        };
        let mut data = Data::PastStock(Box::new(PastStock::new((0..50_000).map(shelf).collect(), None, 100)));
        shorten_page(&mut data);
        let Data::PastStock(page) = data else { panic!() };
        assert!((20_000..MAX_BYTES / 1024).contains(&page.shelves.len()));
        assert_eq!(page.next.map(|last| last * 7), Some(page.shelves.len() as u64), "no item is divided");
    }
}
