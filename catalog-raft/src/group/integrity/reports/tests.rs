//! What replicas conclude from reports: refused folders, and states that differ.

use super::*;
use crate::{golden::keeps, raft::Peer};

fn report() -> ReplicaReport {
    ReplicaReport {
        id: 2,
        incarnation: 7,
        address: "b:1".into(),
        start: Start { count: 3, number: 30 },
        sequence: 5,
        last_log: 105,
        synced: 100,
        term: 4,
        hashes: Vec::new(),
    }
}

#[test]
fn refuses_a_folder_that_lacks_what_it_had() {
    let known = KnownReplica::from(&report());
    let refused = |change: fn(&mut ReplicaReport)| {
        let mut report = report();
        change(&mut report);
        refuse_older_copy(&known, "catalog-2", &report)
    };
    assert_eq!(refused(|_| ()), None, "the same start again");
    let restarted = |report: &mut ReplicaReport| report.start = Start { count: 4, number: 40 };
    assert_eq!(refused(restarted), None);
    // A power failure may lose what was not synced, and entries that were not committed may be truncated.
    let after_power_loss = |report: &mut ReplicaReport| {
        (report.start, report.last_log, report.synced) = (Start { count: 4, number: 40 }, 100, 98);
    };
    assert_eq!(refused(after_power_loss), None);
    let contains =
        |why: Option<String>, words: &str| assert!(why.as_ref().is_some_and(|why| why.contains(words)), "{why:?}");
    assert_eq!(
        refused(|report| (report.sequence, report.last_log) = (4, 99)),
        None,
        "an earlier report that came late"
    );
    contains(refused(|report| (report.start.count, report.last_log) = (4, 99)), "entries up to 100");
    contains(refused(|report| (report.start.count, report.term) = (4, 3)), "voted in term 4");
    contains(refused(|report| report.start = Start { count: 3, number: 31 }), "started 3 times");
    contains(refused(|report| report.start = Start { count: 2, number: 20 }), "start 2");
    assert_eq!(refused(|report| (report.incarnation, report.last_log) = (8, 0)), None, "refuse_wrong_disk handles it");
}

#[test]
fn remembers_the_greatest_index_and_term_of_a_disk() {
    let mut known = BTreeMap::new();
    remember(&mut known, &report());
    remember(&mut known, &ReplicaReport { start: Start { count: 4, number: 40 }, synced: 90, term: 3, ..report() });
    let now = known[&2];
    assert_eq!((now.start.count, now.synced, now.term), (4, 100, 4));
    remember(&mut known, &ReplicaReport { incarnation: 8, synced: 1, term: 1, ..report() });
    assert_eq!((known[&2].synced, known[&2].term), (1, 1), "of another disk");
}

#[test]
fn refuses_the_folder_of_another_replica() {
    let peer = |incarnation| Peer { name: "catalog-2".into(), address: "b:1".into(), incarnation };
    let membership = |incarnation| Membership::new(vec![[2].into()], BTreeMap::from([(2, peer(incarnation))])).unwrap();
    assert_eq!(refuse_wrong_disk(&membership(7), "catalog-2", &report()), None);
    let why = refuse_wrong_disk(&membership(8), "catalog-2", &report()).unwrap();
    assert!(why.contains("cluster-config replace catalog-2"));
    assert_eq!(refuse_wrong_disk(&Membership::default(), "catalog-2", &report()), None, "no members yet");
}

#[test]
fn the_majority_decides_which_state_is_right() {
    type Hashes = &'static [(Revision, u128)];
    let divergence = |reported: &[(NodeId, Hashes)]| {
        find_divergence(3, &reported.iter().map(|(id, hashes)| (*id, hashes.to_vec())).collect())
    };
    assert_eq!(divergence(&[(1, &[(8, 1)]), (2, &[(8, 1)]), (3, &[(8, 1)])]), None);
    assert_eq!(divergence(&[(1, &[(8, 1)]), (2, &[(9, 2)]), (3, &[(7, 3)])]), None, "no revision in common");
    assert_eq!(divergence(&[(1, &[(8, 1)])]), None);
    let one = Divergence { revision: 8, replicas: vec![2], is_decided: true };
    assert_eq!(divergence(&[(1, &[(8, 1)]), (2, &[(8, 5)]), (3, &[(8, 1)])]), Some(one.clone()));
    // A replica that lags behind is found as well.
    assert_eq!(divergence(&[(1, &[(8, 1), (16, 9)]), (2, &[(8, 5)]), (3, &[(8, 1), (16, 9)])]), Some(one));
    let undecided = Divergence { revision: 8, replicas: vec![1, 2], is_decided: false };
    assert_eq!(divergence(&[(1, &[(8, 1)]), (2, &[(8, 5)])]), Some(undecided));
}

#[test]
fn fuzz_reports() {
    fuzzing::fuzz_encoded::<ReportAnswer>("replica reports");
}

#[test]
fn sent_and_stored_bytes_stay_the_same() {
    let report = ReplicaReport {
        incarnation: 1 << 100,
        start: Start { count: 3, number: 300 },
        hashes: vec![(64, 7)],
        ..report()
    };
    keeps(&KnownReplica::from(&report), "fe0000000000000000000000001000000003fb2c01056404");
    let answer = ReportAnswer { report, refusal: Some("no".into()), is_undecided: false };
    keeps(&answer, "02fe0000000000000000000000001000000003623a3103fb2c010569640401400701026e6f00");
}
