//! Encodes responses for the feature level that their reader has announced, and decodes responses.
//!
//! A reader gets the closest variant that it supports. From level 7 on, each outcome and each journal entry is also
//! length-prefixed, so that the reader can skip a value that it cannot decode and still read the others.

#[cfg(test)]
mod tests;

use std::io;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::{
    NodeId, Revision, Version,
    encoding::{decode, decode_first, encode, encode_with_room},
    frame::invalid,
    protocol::{self, Envelope, Refusal},
    v2::{
        self, Answer, Data, EntryKind, FIRST_LEVEL, JournalEntry, JournalPage, OrderDetails, Outcome, Response,
        Submitted, UnrecognizedOutcome, WarehouseFault, WarehouseRefusal, WarningKind, legacy::ResponseForm,
    },
};

/// The first feature level whose readers receive length-prefixed outcomes and journal entries.
pub const SIZED_LEVEL: u8 = 7;
/// The kind of a response frame whose answers or journal entries are length-prefixed.
pub const SIZED_RESPONSE: u8 = 42;
/// The initial buffer capacity for one outcome or journal entry, in bytes. Most of them fit into it.
const ROOM: usize = 128;

/// Converts `outcome` to the closest outcome that a reader of feature level `level` supports. Returns `None` if every
/// supported outcome would be misleading.
pub fn outcome_for_level(mut outcome: Outcome, level: u8) -> Option<Outcome> {
    fit_order_in(&mut outcome, level);
    match outcome {
        Outcome::Annotated(annotated) if level < 7 => outcome_for_level(annotated.outcome, level),
        Outcome::Unrecognized(outcome) if level < 7 => (!outcome.took_effect).then_some(Outcome::Invalid),
        // Clients below level 7 can get `CannotFill` too, when they buy an expired hold that must come from one
        // location.
        Outcome::WarehouseRefused(WarehouseRefusal {
            fault: WarehouseFault::CannotFill,
            item_number: Some(item_number),
            units,
            ..
        }) if level < 7 => Some(Outcome::OutOfStock { item_number, wanted: units, left: 0, held: 0, waiting: 0 }),
        Outcome::WarehouseRefused(_) | Outcome::WebhookRefused(_) if level < 7 => Some(Outcome::Invalid),
        // Clients below level 7 send no command that can produce these outcomes.
        Outcome::Shipped(_) | Outcome::Transferred(_) | Outcome::WarehouseCounted(_) | Outcome::WebhookChanged(_)
            if level < 7 =>
        {
            Some(Outcome::Loaded(0))
        }
        Outcome::Reported(_) if level < 7 => Some(Outcome::Loaded(0)),
        Outcome::Reported(_) if level < 9 => Some(Outcome::Unrecognized(UnrecognizedOutcome::new(true))),
        Outcome::Refunded(order) if level < 10 => Some(Outcome::Returned(order)),
        Outcome::HoldsReleased(_) if level < 10 => Some(Outcome::Released),
        Outcome::BasketRefused(_) | Outcome::Blocked(_) if level < 7 => Some(Outcome::Invalid),
        // Release 1.4.0 announces level 10 but lacks `Blocked`. It skips that outcome by its length prefix, and so also
        // sees `Unrecognized`.
        Outcome::BasketRefused(_) | Outcome::Blocked(_) if level < 10 => {
            Some(Outcome::Unrecognized(UnrecognizedOutcome::new(false)))
        }
        Outcome::Annotated(mut annotated) if level < 10 => {
            annotated.outcome = outcome_for_level(annotated.outcome, level)?;
            Some(Outcome::Annotated(annotated))
        }
        Outcome::WarehouseRefused(refusal) if level < 8 && refusal.fault > WarehouseFault::UnitsCommitted => {
            Some(match refusal.fault {
                WarehouseFault::LocationBusy | WarehouseFault::LastLocation => {
                    Outcome::WarehouseRefused(WarehouseRefusal { fault: WarehouseFault::LocationInUse, ..refusal })
                }
                _ => Outcome::Unrecognized(UnrecognizedOutcome::new(false)),
            })
        }
        Outcome::WarehouseRefused(refusal)
            if level < 9 && refusal.fault > WarehouseFault::LastLocation
                || level < 10 && refusal.fault > WarehouseFault::OrderOfChannel =>
        {
            Some(Outcome::Unrecognized(UnrecognizedOutcome::new(false)))
        }
        known => Some(known),
    }
}

fn fit_order_in(outcome: &mut Outcome, level: u8) {
    match outcome {
        Outcome::Placed(order)
        | Outcome::Returned(order)
        | Outcome::Shipped(order)
        | Outcome::Reported(order)
        | Outcome::Refunded(order) => fit_order(order, level),
        Outcome::Annotated(annotated) => fit_order_in(&mut annotated.outcome, level),
        _ => {}
    }
}

/// Removes the parts of an order that a reader of feature level `level` cannot decode. A single warning of an unknown
/// kind would make the whole order undecodable, and no older kind means the same, so the warning is dropped.
fn fit_order(order: &mut OrderDetails, level: u8) {
    fit_reported_lines(order, level);
    if order.warnings.iter().any(|warning| !knows_warning(warning.kind, level)) {
        order.warnings = order.warnings.iter().filter(|warning| knows_warning(warning.kind, level)).cloned().collect();
    }
}

/// Whether a warning of this kind can be sent to a reader of feature level `level`. Readers below level 10 skip the
/// fields that hold warnings.
fn knows_warning(kind: WarningKind, level: u8) -> bool {
    kind < WarningKind::PartsChanged || level >= 11
}

fn fit_entry(entry: &mut JournalEntry, level: u8) {
    entry.kind = kind_for_level(entry.kind, level);
    for line in &mut entry.lines {
        line.warning.take_if(|kind| !knows_warning(*kind, level));
    }
}

/// Clears the level 10 fields in the reported lines of a sales channel's order, for readers below that level. Those
/// lines are request records, in which an unknown field is a decoding error.
fn fit_reported_lines(order: &mut OrderDetails, level: u8) {
    if level >= 10 {
        return;
    }
    for line in order.reported.iter_mut().flat_map(|reported| &mut reported.lines).map(|line| &mut line.reported) {
        line.id = None;
        line.total = None;
        line.location = None;
        line.taken_back = 0;
        line.none_shipped = false;
    }
}

/// The closest kind of journal entry that a reader of feature level `level` supports. Readers below level 7 get an
/// adjustment, which keeps their stock totals correct.
fn kind_for_level(kind: EntryKind, level: u8) -> EntryKind {
    match kind {
        known if known.level() <= level.max(FIRST_LEVEL) => known,
        _ if level < 7 => EntryKind::Adjustment,
        _ => EntryKind::Unrecognized,
    }
}

fn response_for_level(mut response: Response, level: u8) -> Response {
    match &mut response {
        Response::Submitted(Submitted { answers, .. }) => {
            for Answer { outcome, .. } in answers {
                match outcome_for_level(std::mem::replace(outcome, Outcome::Invalid), level) {
                    Some(known) => *outcome = known,
                    None => return Response::Refused(Refusal::Unknown),
                }
            }
        }
        Response::Read { data: Data::Journal(page), .. } => {
            page.entries.iter_mut().for_each(|entry| fit_entry(entry, level));
        }
        Response::Read { data: Data::Order(Ok(order)), .. } => fit_order(order, level),
        Response::Read { data: Data::Orders { orders, .. }, .. } => {
            orders.iter_mut().for_each(|order| fit_order(order, level));
        }
        _ => {}
    }
    response
}

/// A command's answer with a length-prefixed outcome, so that a reader can skip an outcome that it cannot decode.
#[derive(Debug, Serialize, Deserialize)]
pub struct SizedAnswer {
    version: Version,
    took_effect: bool,
    outcome: Bytes,
}

impl From<&Answer> for SizedAnswer {
    fn from(Answer { version, outcome }: &Answer) -> Self {
        Self { version: *version, took_effect: outcome.took_effect(), outcome: encode_with_room(outcome, ROOM).into() }
    }
}

impl From<SizedAnswer> for Answer {
    fn from(SizedAnswer { version, took_effect, outcome }: SizedAnswer) -> Self {
        let unrecognized = |_| Outcome::Unrecognized(UnrecognizedOutcome::new(took_effect));
        Self { version, outcome: decode(&outcome).unwrap_or_else(unrecognized) }
    }
}

/// The body of a [`SIZED_RESPONSE`] frame. The entries of a journal page are moved out of the page and encoded one by
/// one.
#[derive(Serialize, Deserialize)]
enum SizedResponse {
    Submitted { leader: NodeId, answers: Vec<SizedAnswer> },
    Journal { revision: Revision, last: bool, page: JournalPage, entries: Vec<Bytes> },
}

/// Decodes a journal entry. If that fails, decodes only the required fields and marks the kind as unrecognized, because
/// skipping the entry would lose a change of stock.
fn decode_entry(bytes: &[u8]) -> io::Result<JournalEntry> {
    decode(bytes).or_else(|_| {
        let ((cursor, time_ms, _kind, lines), _) = decode_first::<(_, _, u32, _)>(bytes)?;
        Ok(JournalEntry::new(cursor, time_ms, EntryKind::Unrecognized, lines))
    })
}

/// The encoding in which the sender of a request expects the response.
#[derive(Debug, Clone)]
pub enum ResponseEncoding {
    /// The request used the frozen v1 types, so the response must use them too.
    Frozen(ResponseForm),
    /// The request used the [`v2`] types, and its client has announced this feature level.
    Level(u8),
}

impl ResponseEncoding {
    /// Encodes the response to request `id`. Returns the frame's kind and payload.
    pub fn encode(&self, id: u64, response: Response) -> (u8, Vec<u8>) {
        let level = match self {
            Self::Level(level) => *level,
            Self::Frozen(form) => {
                let body = form.response(response_for_level(response, FIRST_LEVEL));
                return (protocol::RESPONSE, encode(&Envelope { id, body }));
            }
        };
        let body = match response_for_level(response, level) {
            Response::Submitted(Submitted { leader, answers }) if level >= SIZED_LEVEL => {
                SizedResponse::Submitted { leader, answers: answers.iter().map(Into::into).collect() }
            }
            Response::Read { revision, data: Data::Journal(mut page), last } if level >= SIZED_LEVEL => {
                let entries = page.entries.drain(..).map(|entry| encode_with_room(&entry, ROOM).into()).collect();
                SizedResponse::Journal { revision, last, page, entries }
            }
            body => return (v2::RESPONSE, encode(&Envelope { id, body })),
        };
        (SIZED_RESPONSE, encode(&Envelope { id, body }))
    }
}

/// Decodes a response frame of any encoding. An undecodable body becomes [`Refusal::Unknown`] instead of an error,
/// because the other requests on the connection are not affected.
///
/// # Errors
/// `InvalidData` if the frame is not a response.
pub fn decode_response(kind: u8, payload: &[u8]) -> io::Result<Envelope<Response>> {
    let (id, body) = decode_first(payload)?;
    let body = match kind {
        SIZED_RESPONSE => decode(body).and_then(without_lengths),
        v2::RESPONSE => decode(body),
        protocol::RESPONSE => decode::<protocol::Response>(body).map(Response::from),
        _ => return Err(invalid("expected a response frame")),
    };
    Ok(Envelope { id, body: body.unwrap_or(Response::Refused(Refusal::Unknown)) })
}

fn without_lengths(response: SizedResponse) -> io::Result<Response> {
    Ok(match response {
        SizedResponse::Submitted { leader, answers } => {
            Response::Submitted(Submitted { leader, answers: answers.into_iter().map(Into::into).collect() })
        }
        SizedResponse::Journal { revision, last, mut page, entries } => {
            page.entries = entries.iter().map(|bytes| decode_entry(bytes)).collect::<io::Result<_>>()?;
            Response::Read { revision, data: Data::Journal(page), last }
        }
    })
}
