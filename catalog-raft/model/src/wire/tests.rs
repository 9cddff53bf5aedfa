//! What readers of each level get, and what they do with variants of later versions.

use super::*;
use crate::levels::NEWEST_LEVEL;
use crate::{
    CommandId, Order,
    golden::hex,
    v2::{ChannelLine, ChannelOrder, Cursor, JournalLine, MatchedLine, Notes, OrderWarning},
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

fn received(level: u8, response: Response) -> Response {
    let (kind, payload) = ResponseEncoding::Level(level).encode(9, response);
    decode_response(kind, &payload).unwrap().body
}

/// Decodes `response` after the variant at the start of `part` was replaced by one that no version has yet.
fn with_later_variant(response: Response, part: &[u8]) -> Response {
    let (kind, mut payload) = ResponseEncoding::Level(NEWEST_LEVEL).encode(9, response);
    let at = payload.windows(part.len()).position(|window| window == part).unwrap();
    payload[at] = 200;
    decode_response(kind, &payload).unwrap().body
}

#[test]
fn level_6_gets_the_bytes_of_1_0_0() {
    for body in [submitted([Outcome::Released, Outcome::Cancelled]), journal([EntryKind::Order])] {
        let released = (v2::RESPONSE, encode(&Envelope { id: 9, body: &body }));
        assert_eq!(ResponseEncoding::Level(6).encode(9, body), released);
    }
}

#[test]
fn responses_with_lengths_keep_their_bytes() {
    for (response, bytes) in [
        (submitted([Outcome::Released, Outcome::Cancelled]), "090001020304010111030400011a"),
        (journal([EntryKind::Order]), "09010301000000000100010c000000050201070203320000"),
    ] {
        let (kind, payload) = ResponseEncoding::Level(7).encode(9, response.clone());
        assert_eq!((kind, hex(&payload).as_str()), (42, bytes));
        assert_eq!(received(7, response.clone()), response);
    }
}

#[test]
fn an_older_reader_gets_the_nearest_variant_and_never_a_false_refusal() {
    let response = submitted([Outcome::Released, unrecognized(false)]);
    assert_eq!(received(6, response), submitted([Outcome::Released, Outcome::Invalid]));
    assert_eq!(received(6, submitted([unrecognized(true)])), Response::Refused(Refusal::Unknown));
    assert_eq!(received(6, journal([EntryKind::Unrecognized])), journal([EntryKind::Adjustment]));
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

#[test]
fn level_9_gets_reported_lines_that_it_can_decode() {
    let responses = |line: ChannelLine| {
        let placed = Order { id: CommandId(9), version: VERSION, time_ms: 5, lines: Vec::new() };
        let mut order = OrderDetails::from(std::sync::Arc::new(placed));
        order.reported = Some(Box::new(ChannelOrder::new(1, vec![MatchedLine::new(line, None)])));
        let read = |data| Response::Read { revision: 3, data, last: true };
        [
            submitted([Outcome::Reported(order.clone()), Outcome::Shipped(order.clone())]),
            read(Data::Order(Ok(order.clone()))),
            read(Data::Orders { orders: vec![order], more: false, resume: None }),
        ]
    };
    let old = ChannelLine { sku: Some("a".into()), ..ChannelLine::new(2) };
    let text = Some("b".into());
    let new = ChannelLine {
        id: text.clone(),
        total: Some(3),
        location: text,
        taken_back: 1,
        none_shipped: true,
        ..old.clone()
    };
    for (sent, known) in responses(new).into_iter().zip(responses(old)) {
        assert_eq!(received(10, sent.clone()), sent);
        assert_eq!(received(9, sent), known);
    }
}

#[test]
fn level_10_gets_orders_without_the_warnings_that_it_cannot_decode() {
    let responses = |kinds: &[WarningKind]| {
        let placed = Order { id: CommandId(9), version: VERSION, time_ms: 5, lines: Vec::new() };
        let mut order = OrderDetails::from(std::sync::Arc::new(placed));
        order.warnings = kinds.iter().map(|kind| OrderWarning::new(*kind, 7, 2, 5)).collect();
        let variants = [Outcome::Placed, Outcome::Returned, Outcome::Shipped, Outcome::Reported, Outcome::Refunded];
        let outcomes = variants.map(|variant| variant(order.clone()));
        let replayed = |mut outcome: Outcome| {
            outcome.annotate(Notes { replayed: true, ..Notes::default() });
            outcome
        };
        let read = |data| Response::Read { revision: 3, data, last: true };
        [
            submitted(outcomes.clone()),
            submitted(outcomes.map(replayed)),
            read(Data::Order(Ok(order.clone()))),
            read(Data::Orders { orders: vec![order], more: false, resume: None }),
        ]
    };
    let all = responses(&[WarningKind::PartsChanged, WarningKind::BecameKit]);
    for (sent, known) in all.into_iter().zip(responses(&[WarningKind::BecameKit])) {
        assert_eq!(received(11, sent.clone()), sent);
        assert_eq!(received(10, sent), known);
    }
}

#[test]
fn level_10_gets_journal_lines_without_the_warnings_that_it_cannot_decode() {
    let response = |warnings: [Option<WarningKind>; 2]| {
        let lines = warnings.map(|warning| JournalLine { warning, ..JournalLine::new(7, 2, 0, 50) });
        let entry = JournalEntry::new(Cursor::START, 5, EntryKind::Warning, lines.into());
        let page = JournalPage::new(vec![entry], Cursor::START, true);
        Response::Read { revision: 3, data: Data::Journal(page), last: true }
    };
    let sent = response([Some(WarningKind::PartsChanged), Some(WarningKind::BecameKit)]);
    assert_eq!(received(11, sent.clone()), sent);
    assert_eq!(received(10, sent), response([None, Some(WarningKind::BecameKit)]));
}
