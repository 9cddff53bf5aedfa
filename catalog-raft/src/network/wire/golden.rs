//! The bytes of everything that replicas send each other, fixed.

use super::*;
use crate::{
    disk::codec::StoredPayload,
    golden::{keeps, variants_keep},
    state::golden_tests::membership,
};

const ID: StoredLogId = StoredLogId { term: 2, index: 300 };
const VOTE: StoredVote = StoredVote { term: 2, node: 1, committed: true };

#[test]
fn sent_bytes_stay_the_same() {
    let entries = vec![StoredEntry { log_id: ID, payload: StoredPayload::Blank }];
    keeps(&AppendFrame { vote: VOTE, prev: Some(ID), commit: None, entries }, "0201010102fb2c01000102fb2c0100");
    variants_keep(&[
        (AppendAnswer::Matching(Some(ID)), "000102fb2c01"),
        (AppendAnswer::Conflict(ID), "0102fb2c01"),
        (AppendAnswer::HigherVote(VOTE), "02020101"),
    ]);
    keeps(&VoteFrame { vote: VOTE, last_log_id: Some(ID), leadership_transfer: true }, "0201010102fb2c0101");
    keeps(&VoteAnswer { vote: VOTE, granted: true, last_log_id: Some(ID) }, "020101010102fb2c01");
    keeps(&TransferFrame { from: VOTE, to: 3, last_log_id: Some(ID) }, "020101030102fb2c01");
    variants_keep(&[
        (TransferAnswer::Accepted, "00"),
        (TransferAnswer::VoteChanged { expected: VOTE, actual: VOTE }, "01020101020101"),
        (TransferAnswer::LogNotFlushed { expected: Some(ID), actual: None }, "020102fb2c0100"),
    ]);
    let last_log_id = Some(ID);
    let membership_log_id = None;
    let begin = SnapshotBegin { vote: VOTE, last_log_id, membership_log_id, membership: membership(), length: 1 << 20 };
    keeps(
        &begin,
        "0201010102fb2c0100010101020109636174616c6f672d3103613a31fe000000000000000000000000100000000409636174616c6f672d3403613a31fe00000000000000000000000010000000fc00001000",
    );
    keeps(&Some(LeaderReport { is_gone: true, last_log_id: Some(ID) }), "01010102fb2c01");
    keeps(&SnapshotInstalled { vote: VOTE }, "020101");
}

#[test]
fn kinds_of_frames_keep_their_numbers() {
    let raft = [
        kind::APPEND,
        kind::APPEND_ANSWER,
        kind::VOTE,
        kind::PRE_VOTE,
        kind::VOTE_ANSWER,
        kind::TRANSFER,
        kind::TRANSFER_ANSWER,
    ];
    assert_eq!(raft, [10, 11, 12, 13, 14, 15, 16]);
    let snapshots = [
        kind::SNAPSHOT_BEGIN,
        kind::SNAPSHOT_CHUNK,
        kind::SNAPSHOT_END,
        kind::SNAPSHOT_INSTALLED,
        kind::SNAPSHOT_CHUNK_ANSWER,
    ];
    assert_eq!(snapshots, [17, 18, 19, 20, 21]);
    assert_eq!([kind::SPACE, kind::SPACE_ANSWER], [22, 23]);
    assert_eq!([kind::LEADER_CHECK, kind::LEADER_REPORT, kind::PULSE], [26, 27, 28]);
    assert_eq!([kind::APPEND_PART, kind::APPEND_RECEIPT], [32, 33]);
}

#[test]
fn a_condition_begins_with_what_earlier_releases_respond() {
    let condition = Condition {
        is_fit: true,
        sync: Duration::from_secs(1),
        stuck: Duration::from_secs(2),
        is_preferred: true,
        is_transferring: true,
        exhausted: 2,
    };
    assert_eq!(condition.encode()[..9], [1, 1, 0, 2, 0, 1, 1, 2, 0]);
    assert_eq!(condition.exhausted(), Some(catalog_net::shortage::Resource::Threads));
    assert_eq!(Condition::decode(&condition.encode()).unwrap(), condition);
}
