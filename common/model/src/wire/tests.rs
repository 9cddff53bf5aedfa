//! The bytes of responses, and what readers do with variants of later versions.

use super::*;
use crate::{
    golden::hex,
    v2::{Cursor, JournalLine},
};

const VERSION: Version = Version { revision: 3, n: 4 };

fn submitted(outcomes: impl IntoIterator<Item = Outcome>) -> Response {
    let answers = outcomes.into_iter().map(|outcome| Answer { version: VERSION, outcome }).collect();
    Response::Submitted(Submitted { leader: 1, answers })
}

fn journal(kinds: impl IntoIterator<Item = EntryKind>) -> Response {
    let entry = |kind| JournalEntry::new(Cursor::START, 5, kind, vec![JournalLine::new(7, 2, -2, 50)]);
    let page = JournalPage::new(kinds.into_iter().map(entry).collect(), Cursor::START, true);
    Response::Read { revision: 3, data: Data::Journal(page), last: true }
}

fn unrecognized(took_effect: bool) -> Outcome {
    Outcome::Unrecognized(UnrecognizedOutcome::new(took_effect))
}

/// Decodes `response` after the variant at the start of `part` was replaced by one that no version has yet.
fn with_later_variant(response: Response, part: &[u8]) -> Response {
    let (kind, mut payload) = encode_response(9, response);
    let at = payload.windows(part.len()).position(|window| window == part).unwrap();
    payload[at] = 200;
    decode_response(kind, &payload).unwrap().body
}

#[test]
fn responses_with_lengths_keep_their_bytes() {
    for (response, bytes) in [
        (submitted([Outcome::Released, Outcome::Cancelled]), "090001020304010111030400011a"),
        (journal([EntryKind::Order]), "09010301000000000100010c000000050201070203320000"),
    ] {
        let (kind, payload) = encode_response(9, response.clone());
        assert_eq!((kind, hex(&payload).as_str()), (42, bytes));
        assert_eq!(decode_response(kind, &payload).unwrap().body, response);
    }
}

#[test]
fn a_later_outcome_keeps_its_effect_and_spoils_no_other() {
    for (later, took_effect) in [(Outcome::Loaded(77), true), (Outcome::NoSuchItem { item_number: 77 }, false)] {
        let response = submitted([Outcome::Released, later.clone(), Outcome::Cancelled]);
        let expected = submitted([Outcome::Released, unrecognized(took_effect), Outcome::Cancelled]);
        assert_eq!(with_later_variant(response, &encode(&later)), expected);
    }
}

#[test]
fn an_entry_of_a_later_kind_keeps_its_lines() {
    let response = journal([EntryKind::Order, EntryKind::Withdrawn, EntryKind::Return]);
    let expected = journal([EntryKind::Order, EntryKind::Unrecognized, EntryKind::Return]);
    assert_eq!(with_later_variant(response, &encode(&(EntryKind::Withdrawn, 1_u8, 7_u8))), expected);
}
