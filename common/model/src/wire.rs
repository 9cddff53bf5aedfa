//! Encodes and decodes responses.
//!
//! Each outcome and each journal entry is length-prefixed, so that a reader of the previous release can skip a value
//! that it cannot decode and still read the others.

pub mod bare;
#[cfg(test)]
mod tests;

use std::io;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::{
    NodeId, Revision, Version,
    encoding::{decode, decode_first, encode, encode_with_room},
    frame::invalid,
    protocol::{Envelope, Refusal},
    v2::{self, Answer, Data, EntryKind, JournalEntry, JournalPage, Outcome, Response, Submitted, UnrecognizedOutcome},
};

/// The kind of a response frame whose answers or journal entries are length-prefixed.
pub const SIZED_RESPONSE: u8 = 42;
/// The initial buffer capacity for one outcome or journal entry, in bytes. Most of them fit into it.
const ROOM: usize = 128;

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

/// Encodes the response to request `id`. Returns the frame's kind and payload.
pub fn encode_response(id: u64, response: Response) -> (u8, Vec<u8>) {
    let body = match response {
        Response::Submitted(Submitted { leader, answers }) => {
            SizedResponse::Submitted { leader, answers: answers.iter().map(Into::into).collect() }
        }
        Response::Read { revision, data: Data::Journal(mut page), last } => {
            let entries = page.entries.drain(..).map(|entry| encode_with_room(&entry, ROOM).into()).collect();
            SizedResponse::Journal { revision, last, page, entries }
        }
        body => return (v2::RESPONSE, encode(&Envelope { id, body })),
    };
    (SIZED_RESPONSE, encode(&Envelope { id, body }))
}

/// Decodes a response frame. An undecodable body becomes [`Refusal::Unknown`] instead of an error,
/// because the other requests on the connection are not affected.
///
/// # Errors
/// `InvalidData` if the frame is not a response.
pub fn decode_response(kind: u8, payload: &[u8]) -> io::Result<Envelope<Response>> {
    let (id, body) = decode_first(payload)?;
    let body = match kind {
        SIZED_RESPONSE => decode(body).and_then(without_lengths),
        v2::RESPONSE => decode(body),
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
