//! The compatible routes (`/lookup/1`, `/buy/1`, …) for clients that predate `/v1`. Paths and bodies must stay the same
//! byte for byte. Bodies have the format of Python's `json.dumps`.
//!
//! A server calls [`parse_get`] or [`parse_post`]. If the result is `None`, [`methods_of`] distinguishes a wrong method
//! (405) from a wrong path (404).

mod json;
mod parse;
pub mod serve;
#[cfg(test)]
mod tests;

use bytes::Bytes;
use catalog_model::{Action, Item, ItemNumber, Line, Outcome, v2::ItemQuery};

pub(crate) use self::parse::{Route, route_of};
pub use self::parse::{methods_of, parse_get, parse_post};

use self::json::Writer;
use crate::refusals::UNREADABLE;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct BadRequest {
    /// The HTTP status: 400, 413 or 415.
    pub status: u16,
    /// What is wrong, in one sentence.
    pub message: String,
}

/// A parsed request to one of the compatible routes, with its arguments.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Operation {
    /// `/list`
    List,
    /// `/search/{topic}`
    Search(String),
    /// `/lookup/{n}`
    Lookup(ItemNumber),
    /// `/get_quantity/{n}`
    Quantity(ItemNumber),
    /// `/get_name/{n}`
    Name(ItemNumber),
    /// `/update_c/{n}/{cost}`
    SetCost(ItemNumber, u64),
    /// `/update_q/{n}/{delta}`
    ChangeStock(ItemNumber, i64),
    /// `/buy/{n}`
    Buy(ItemNumber),
    /// `/invalidate/{n}`
    Invalidate(ItemNumber),
}

/// The action to submit for an operation that changes the catalogue. `None` for all other operations.
pub fn command_action(operation: &Operation) -> Option<Action> {
    let change = |item_number, cost, add_quantity| Action::ChangeItem {
        item_number,
        title: None,
        topic: None,
        cost,
        add_quantity,
        if_match: None,
    };
    match *operation {
        Operation::SetCost(item_number, cost) => Some(change(item_number, Some(cost), None)),
        Operation::ChangeStock(item_number, delta) => Some(change(item_number, None, Some(delta))),
        Operation::Buy(item_number) => Some(Action::PlaceOrder { lines: vec![Line { item_number, quantity: 1 }] }),
        Operation::List
        | Operation::Search(_)
        | Operation::Lookup(_)
        | Operation::Quantity(_)
        | Operation::Name(_)
        | Operation::Invalidate(_) => None,
    }
}

/// Selects the fields that are written for each item: `/list` has more fields than `/search`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Rows {
    List,
    Search,
}

/// Writes the body of `/list` or `/search` in parts, for lists that are too long to hold in memory.
#[derive(Debug)]
pub struct ListWriter {
    rows: Rows,
    /// The text to write before the next item: `[` before the first item, and `, ` afterwards.
    lead: &'static str,
}

impl ListWriter {
    /// Creates a writer for the body of `/list`.
    pub fn list() -> Self {
        Self::of(Rows::List)
    }

    /// Creates a writer for the body of `/search`.
    pub fn search() -> Self {
        Self::of(Rows::Search)
    }

    fn of(rows: Rows) -> Self {
        Self { rows, lead: "[" }
    }

    /// Serializes `items` as the next part of the body.
    pub fn part<'a>(&mut self, items: impl IntoIterator<Item = &'a Item>) -> Bytes {
        let mut out = Writer::default();
        self.put(&mut out, items);
        out.finish()
    }

    /// Returns the bytes that close the JSON array.
    pub fn end(self) -> Bytes {
        Bytes::from_static(self.tail().as_bytes())
    }

    fn put<'a>(&mut self, out: &mut Writer, items: impl IntoIterator<Item = &'a Item>) {
        for item in items {
            out.raw(std::mem::replace(&mut self.lead, ", "));
            out.raw("{\"item_number\": ");
            out.number(item.item_number);
            out.raw(", \"title\": ");
            out.string(&item.title);
            if self.rows == Rows::List {
                out.raw(", \"topic\": ");
                out.string(&item.topic);
                out.raw(", \"cost\": ");
                out.number(item.cost);
                out.raw(", \"quantity\": ");
                out.number(item.quantity);
            }
            out.raw("}");
        }
    }

    fn tail(&self) -> &'static str {
        if self.lead == "[" { "[]" } else { "]" }
    }
}

pub fn list_body<'a>(items: impl IntoIterator<Item = &'a Item>) -> Bytes {
    array(Rows::List, items)
}

pub fn search_body<'a>(items: impl IntoIterator<Item = &'a Item>) -> Bytes {
    array(Rows::Search, items)
}

fn array<'a>(rows: Rows, items: impl IntoIterator<Item = &'a Item>) -> Bytes {
    let mut out = Writer::default();
    let mut list = ListWriter::of(rows);
    list.put(&mut out, items);
    out.raw(list.tail());
    out.finish()
}

/// The body of `/lookup`; `null` for an unknown item.
pub fn lookup_body(item: Option<&Item>) -> Bytes {
    or_null(item, |out, item| {
        out.raw("{\"title\": ");
        out.string(&item.title);
        out.raw(", \"cost\": ");
        out.number(item.cost);
        out.raw(", \"quantity\": ");
        out.number(item.quantity);
        out.raw("}");
    })
}

/// The body of `/get_quantity`; `null` for an unknown item.
pub fn quantity_body(item: Option<&Item>) -> Bytes {
    or_null(item, |out, item| {
        out.raw("{\"quantity\": ");
        out.number(item.quantity);
        out.raw("}");
    })
}

/// The body of `/get_name`; `null` for an unknown item.
pub fn name_body(item: Option<&Item>) -> Bytes {
    or_null(item, |out, item| {
        out.raw("{\"title\": ");
        out.string(&item.title);
        out.raw("}");
    })
}

fn or_null(item: Option<&Item>, put: impl FnOnce(&mut Writer, &Item)) -> Bytes {
    let Some(item) = item else {
        return Bytes::from_static(b"null");
    };
    let mut out = Writer::default();
    put(&mut out, item);
    out.finish()
}

/// The HTTP status and the response body for the outcome of a write through a compatible route.
pub fn write_body(operation: &Operation, outcome: &Outcome) -> (u16, Bytes) {
    match (operation, outcome) {
        (_, Outcome::KeyReused) => {
            (422, error_body("this Idempotency-Key was used before by a request with another content: use a new one"))
        }
        (_, Outcome::Expired) => (
            422,
            error_body(
                "expired: the request came so late that it can no longer be told from a repeated one, and this attempt did nothing: unless an earlier one did, send it again with a new Idempotency-Key",
            ),
        ),
        (Operation::SetCost(n, cost), Outcome::Changed(_)) => {
            (200, string_body(&format!("Cost of item :{n} successfully updated to:{cost}")))
        }
        (Operation::ChangeStock(n, delta), Outcome::Changed(_)) => {
            (200, string_body(&format!("Quantity of record {n} successfully changed by {delta}")))
        }
        (
            Operation::SetCost(..) | Operation::ChangeStock(..),
            Outcome::NoSuchItem { .. } | Outcome::BelowZero { .. } | Outcome::TooLarge,
        ) => (200, Bytes::from_static(b"\"error in update operation\"")),
        (Operation::Buy(_), Outcome::Placed(_)) => (200, Bytes::from_static(b"\"Record successfully bought\"")),
        (_, Outcome::Cancelled) => {
            (422, error_body("the order with this Idempotency-Key was cancelled, and nothing was done: use a new one"))
        }
        // Clients of `/buy` recognise only this one refusal text, and cannot name a customer.
        (
            Operation::Buy(_),
            Outcome::OutOfStock { .. }
            | Outcome::NoSuchItem { .. }
            | Outcome::PriceChanged { .. }
            | Outcome::CustomerNeeded { .. }
            | Outcome::LimitReached { .. },
        ) => (200, Bytes::from_static(b"\"Item is unavailable.\"")),
        _ if outcome.took_effect() => (503, error_body(&format!("outcome-unknown: {UNREADABLE}"))),
        _ => (422, error_body("the request cannot be carried out as it stands, and nothing was done")),
    }
}

/// The error body of the compatible routes: `{"error": "…"}`.
pub fn error_body(message: &str) -> Bytes {
    let mut out = Writer::default();
    out.raw("{\"error\": ");
    out.string(message);
    out.raw("}");
    out.finish()
}

fn string_body(text: &str) -> Bytes {
    let mut out = Writer::default();
    out.string(text);
    out.finish()
}

/// The query for `/list`, or for `/search` with a `topic`. It leaves out the items' profiles, which these lists lack.
pub fn list_query(topic: Option<String>, limit: Option<u32>) -> ItemQuery {
    let mut query = ItemQuery::new(topic, None, None, limit);
    query.without_profiles = true;
    query
}
