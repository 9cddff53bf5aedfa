//! Fixes the bytes of everything that a replica stores. The catalogue's own rows are in `rules/src/tests/golden.rs`.

use std::{collections::BTreeMap, fs};

use catalog_model::{Action, Command, CommandId, KeyOrigin};
use catalog_rules::{
    IdempotencyKeys, Level,
    rows::{Clock, Hashes, Meta, Table},
};
use tempfile::TempDir;

use super::{
    Applied, Restored,
    snapshot::{self, SnapshotWriter},
};
use crate::{
    disk::{
        Start,
        codec::{StoredEntry, StoredLogId, StoredMembership, StoredPayload, StoredVote, to_bytes},
        keys,
    },
    golden::{hex, keeps, variants_keep},
    log::mark::{Mark, MarkFile},
    raft::{Batch, Commands, Membership, Peer},
    state::encode_applied,
};

const ID: StoredLogId = StoredLogId { term: 2, index: 300 };
const VOTE: StoredVote = StoredVote { term: 2, node: 1, committed: true };

/// A membership of one voter and one learner.
pub fn membership() -> StoredMembership {
    let peer = |name: &str| Peer { name: name.into(), address: "a:1".into(), incarnation: 1 << 100 };
    let nodes = BTreeMap::from([(1, peer("catalog-1")), (4, peer("catalog-4"))]);
    (&Membership::new(vec![[1].into()], nodes).unwrap()).into()
}

fn unhex(text: &str) -> Vec<u8> {
    (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16).unwrap()).collect()
}

fn applied() -> Applied {
    let hashes = Hashes { items: 1, orders: u128::MAX, dedup: 3, idempotency_keys: 5, selling: 10 };
    let clock = Clock { now_ms: 11, time_ms: 12 };
    let idempotency_keys = IdempotencyKeys { keys: 6, age_ms: 7, time_ms: 8, oldest: Some((300, 9)) };
    let (level, group) = (Level::Five, 1 << 100);
    let state = Meta {
        horizon: 300,
        orders: 2,
        hashes,
        remembered: 4,
        idempotency_keys,
        clock,
        level,
        group,
        ..Meta::default()
    };
    Applied { last_log_id: Some(ID), membership_log_id: None, membership: membership(), state }
}

#[test]
fn records_keep_their_bytes() {
    keeps(&ID, "02fb2c01");
    keeps(&VOTE, "020101");
    keeps(
        &membership(),
        "010101020109636174616c6f672d3103613a31fe000000000000000000000000100000000409636174616c6f672d3403613a31fe00000000000000000000000010000000",
    );
    variants_keep(&[
        (StoredPayload::Blank, "00"),
        (StoredPayload::Batch(vec![1, 2, 3].into()), "0103010203"),
        (
            StoredPayload::Membership(membership()),
            "02010101020109636174616c6f672d3103613a31fe000000000000000000000000100000000409636174616c6f672d3403613a31fe00000000000000000000000010000000",
        ),
    ]);
    keeps(&StoredEntry { log_id: ID, payload: StoredPayload::Blank }, "02fb2c0100");
    keeps(
        &applied(),
        "0102fb2c0100010101020109636174616c6f672d3103613a31fe000000000000000000000000100000000409636174616c6f672d3403613a31fe00000000000000000000000010000000fb2c010201feffffffffffffffffffffffffffffffff03050a0406070801fb2c01090b0c04fe00000000000000000000000010000000",
    );
    assert_eq!(hex(&to_bytes(&ID)), "0102fb2c01", "each record starts with its version");
    let before = applied();
    let of_level_4 = Applied { state: Meta { level: Level::Four, ..before.state }, ..before };
    assert_eq!([encode_applied(&of_level_4)[0], encode_applied(&applied())[0]], [3, 4], "versions of their own");
    keeps(&Start { count: 3, number: 300 }, "03fb2c01");
    keeps(&Restored { revision: 300, hash: 7 }, "fb2c0107");
}

/// The first byte is the level by which the rest is decoded.
#[test]
fn batches_keep_their_bytes() {
    let action = Action::WithdrawItem { item_number: 7, if_match: None };
    let command = Command { id: CommandId(0xABCD), origin: KeyOrigin::Made, born: 9, action };
    let commands = Commands::new(1_700_000_000_000, vec![command.into()]);
    let of_level_5 = Batch(unhex("05fd0068e5cf8b01000001fbcdab0009020700").into());
    assert_eq!(of_level_5.decode().unwrap(), (Level::Five, commands.clone()));
    for (level, idle_ms, bytes) in [
        (Level::Six, 0, "06fd0068e5cf8b01000001fbcdab0009020700000000"),
        (Level::Six, 9, "06fd0068e5cf8b01000001fbcdab0009020700000001010109"),
    ] {
        let commands = Commands { idle_ms, ..commands.clone() };
        let batch = Batch::encode(level, &commands);
        assert_eq!(hex(&batch.0), bytes);
        assert_eq!(batch.decode().unwrap(), (level, commands));
    }
    let skip = Commands { skipped_ms: Some(9), ..Commands::new(1_700_000_000_000, Vec::new()) };
    assert_eq!(hex(&Batch::encode(Level::Ten, &skip).0), "0afd0068e5cf8b010000000102020109");
}

/// A replica with an earlier program ends with this, rather than apply an entry by other rules.
#[test]
fn a_batch_of_an_unknown_level_says_what_to_install() {
    let error = Batch(vec![13, 0, 0].into()).decode().unwrap_err().to_string();
    assert!(error.starts_with("is of level 13, and this program knows levels up to 12: install"), "{error}");
}

#[test]
fn keys_keep_their_bytes() {
    let families = "meta log state items profiles shop order_extras orders order_ids dedup lasting lasting_ids holds customer_limits \
                    customer_units journal waiting_lists places customer_orders postings sales shelves unshipped webhooks \
                    surpluses removed_tokens permanent_keys";
    assert_eq!(keys::all().collect::<Vec<_>>().join(" "), families);
    let names = [
        keys::META_FORMAT,
        keys::META_INCARNATION,
        keys::META_VOTE,
        keys::META_PURGED,
        keys::META_COMMITTED,
        keys::META_START,
        keys::META_KNOWN_REPLICAS,
        keys::META_PROGRAM,
        keys::META_NOTES,
        keys::META_RESTORED,
        keys::META_FAULT,
        keys::STATE_APPLIED,
        keys::STATE_INSTALLING,
    ];
    assert_eq!(
        names.join(&b' '),
        b"format incarnation vote purged committed start fellows program notes restored fault applied installing"
    );
    assert_eq!(hex(&keys::log_key(300)), "000000000000012c");
}

#[test]
fn the_mark_keeps_its_bytes() {
    let dir = TempDir::new().unwrap();
    let mut file = MarkFile::open(dir.path(), true).unwrap();
    file.write(Mark { log: Some(ID), vote: Some(VOTE) }).unwrap();
    let bytes = fs::read(dir.path().join("mark")).unwrap();
    let slots = bytes.chunks(4096).map(|slot| hex(slot).trim_end_matches('0').to_owned());
    assert_eq!(slots.collect::<Vec<_>>(), ["a82143e00000000b01020102fb2c0101020101", "eb724921000000040101"]);
}

/// Each in the format of its group's level, so that replicas of the release before can read it.
#[test]
fn snapshots_keep_their_bytes() {
    let written = |level, group| {
        let dir = TempDir::new().unwrap();
        let before = applied();
        let applied = Applied { state: Meta { level, group, ..before.state }, ..before };
        let mut writer = SnapshotWriter::begin(dir.path(), snapshot::header_of(&applied)).unwrap();
        writer.row(Table::Items, b"key", b"value").unwrap();
        writer.row(Table::Orders, b"key", b"value").unwrap();
        writer.row(Table::Dedup, b"key", b"value").unwrap();
        writer.row(Table::IdempotencyKeys, b"key", b"value").unwrap();
        let file = writer.finish().unwrap();
        assert_eq!(file.path().file_name().unwrap(), "00000000000000000300-00000000000000000002.snap");
        hex(&fs::read(file.path()).unwrap())
    };
    let rows = "1500000002c2d1b6020101000000030000006b65790500000076616c756515000000e140cfcd020201000000030000006b65790500000076616c7565150000007fc31552020301000000030000006b65790500000076616c756515000000b9c628a4020501000000030000006b65790500000076616c7565120000003140a2470304fea9b5a440be30d3aa33742221bd5da584";
    assert_eq!(
        written(Level::Four, 0),
        format!(
            "6f000000b558f2c801050102fb2c0100010101020109636174616c6f672d3103613a31fe000000000000000000000000100000000409636174616c6f672d3403613a31fe00000000000000000000000010000000fb2c010201feffffffffffffffffffffffffffffffff03050a0406070801fb2c01090b0c{rows}"
        )
    );
    assert_eq!(
        written(Level::Five, 1 << 100),
        format!(
            "810000002bfb5e6201060102fb2c0100010101020109636174616c6f672d3103613a31fe000000000000000000000000100000000409636174616c6f672d3403613a31fe00000000000000000000000010000000fb2c010201feffffffffffffffffffffffffffffffff03050a0406070801fb2c01090b0c04fe00000000000000000000000010000000{rows}"
        )
    );
}

/// A replica may still have one from before the upgrade, and sends it to others.
#[test]
fn snapshots_of_format_4_are_read() {
    let bytes = "6c000000416a04e401040102fb2c0100010101020109636174616c6f672d3103613a31fe000000000000000000000000100000000409636174616c6f672d3403613a31fe00000000000000000000000010000000fb2c010201feffffffffffffffffffffffffffffffff03050406070801fb2c01091500000002c2d1b6020101000000030000006b65790500000076616c756515000000e140cfcd020201000000030000006b65790500000076616c7565150000007fc31552020301000000030000006b65790500000076616c756515000000b9c628a4020501000000030000006b65790500000076616c7565120000003140a2470304fea9b5a440be30d3aa33742221bd5da584";
    let dir = TempDir::new().unwrap();
    let path = dir.path().join("00000000000000000300-00000000000000000002.snap");
    fs::write(&path, unhex(bytes)).unwrap();
    let (header, _) = snapshot::newest(dir.path()).unwrap().unwrap();
    let Applied { state, .. } = applied();
    let hashes = Hashes { selling: 0, ..state.hashes };
    assert_eq!(header.state, Meta { hashes, clock: Clock::default(), level: Level::One, group: 0, ..state });
}
