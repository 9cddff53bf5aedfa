//! Damaged messages between replicas, and their conversion to openraft's types and back.

use fuzzing::{fuzz_encoded, fuzz_values, made};
use proptest::{collection::vec, prelude::*};

use super::*;
use crate::disk::codec::fuzz::entries;

type Parts = (StoredVote, Option<StoredLogId>, Option<StoredLogId>);

#[test]
fn fuzz_appends() {
    let appends = (made::<Parts>(), vec(entries(), 0..5)).prop_map(|((vote, prev, commit), entries)| AppendFrame {
        vote,
        prev,
        commit,
        entries,
    });
    fuzz_values("appends", appends, encode::<AppendFrame>, |bytes| {
        let request = AppendFrame::decode(bytes).ok()?;
        Some(decode(&AppendFrame::encode(&request)).expect("what was decoded can be encoded"))
    });
}

#[test]
fn fuzz_vote_requests() {
    fuzz_values("vote requests", made(), encode::<VoteFrame>, |bytes| {
        let request: VoteFrame = decode(bytes).ok()?;
        let predecessor = request.vote.term.checked_sub(1).map(|term| StoredVote { term, node: 1, committed: true });
        // No leader precedes term 0, so nobody can have handed over.
        let is_dropped = request.leadership_transfer && predecessor.is_none();
        let mut again = VoteFrame::from(request.into_request(predecessor));
        again.leadership_transfer |= is_dropped;
        Some(again)
    });
}

#[test]
fn fuzz_answers_to_votes() {
    fuzz_values("answers to votes", made(), encode::<VoteAnswer>, |bytes| {
        let answer: VoteAnswer = decode(bytes).ok()?;
        Some(VoteAnswer::from(VoteResponse::from(answer)))
    });
}

#[test]
fn fuzz_answers_to_appends() {
    fuzz_values("answers to appends", made(), encode::<AppendAnswer>, |bytes| {
        let answer: AppendAnswer = decode(bytes).ok()?;
        Some(AppendAnswer::from(AppendResult::from(answer)))
    });
}

#[test]
fn fuzz_transfers() {
    fuzz_values("transfers", made(), encode::<TransferFrame>, |bytes| {
        let transfer: TransferFrame = decode(bytes).ok()?;
        Some(TransferFrame::from(TransferLeaderRequest::from(transfer)))
    });
    fuzz_encoded::<TransferAnswer>("answers to transfers");
}

#[test]
fn fuzz_snapshot_transfers() {
    fuzz_encoded::<SnapshotBegin>("starts of snapshots");
    fuzz_encoded::<SnapshotInstalled>("answers to snapshots");
}
