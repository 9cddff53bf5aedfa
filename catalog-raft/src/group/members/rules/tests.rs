//! Which changes of members and handovers the rules accept.

use catalog_model::protocol::Progress;

use super::*;

const INDEX: u64 = 40;
const LAST: u64 = 5_000;
const REQUESTED_MS_AGO: u64 = 60;

/// Replica 1 leads `voters` and `learners`; all answer and have everything.
fn group(voters: &[NodeId], learners: &[NodeId]) -> Group {
    let ids = || voters.iter().chain(learners).copied();
    let progress = Progress { matched: LAST, heard_ms: Some(30) };
    let members = Members {
        index: INDEX,
        voters: voters.to_vec(),
        all: ids().map(member).collect(),
        changing: false,
        last_log: LAST,
        progress: ids().map(|id| (id, progress)).collect(),
        client: String::new(),
    };
    let configs = vec![voters.iter().copied().collect()];
    Group {
        leader: 1,
        configs,
        requested_ms_ago: REQUESTED_MS_AGO,
        has_committed_in_term: true,
        is_committed: true,
        log_id: None,
        backlogged: BTreeSet::new(),
        members,
    }
}

fn member(id: NodeId) -> Member {
    Member { id, name: format!("catalog-{id}"), address: format!("host:{id}"), incarnation: u128::from(id) << 70 }
}

fn with(mut group: Group, id: NodeId, progress: Progress) -> Group {
    group.members.progress.iter_mut().filter(|(of, _)| *of == id).for_each(|(_, known)| *known = progress);
    group
}

fn silent(group: Group, id: NodeId) -> Group {
    with(group, id, Progress { matched: LAST, heard_ms: Some(REQUESTED_MS_AGO) })
}

fn voters(ids: &[NodeId]) -> MemberChange {
    MemberChange::Voters(ids.to_vec())
}

fn replaced(ids: &[NodeId]) -> Decision {
    Decision::Make(ChangeMembers::ReplaceAllVoters(ids.iter().copied().collect()))
}

#[track_caller]
fn is_refused(group: &Group, change: MemberChange, words: &str) {
    match decide(group, INDEX, &change) {
        Err(Refusal::Final(why)) => assert!(why.contains(words), "{why}"),
        other => panic!("{other:?}"),
    }
}

#[track_caller]
fn must_wait(group: &Group, change: MemberChange, words: &str) {
    match decide(group, INDEX, &change) {
        Err(Refusal::NotYet(why)) => assert!(why.contains(words), "{why}"),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_learner_joins_once_and_only_under_a_new_id() {
    let now = group(&[1, 2, 3], &[]);
    let peer = Peer { name: "catalog-4".into(), address: "host:4".into(), incarnation: 4 << 70 };
    let added = Ok(Decision::Make(ChangeMembers::AddNodes([(4, peer)].into())));
    assert_eq!(decide(&now, INDEX, &MemberChange::AddLearner(member(4))), added);
    assert_eq!(decide(&now, INDEX, &MemberChange::AddLearner(member(3))), Ok(Decision::AlreadyDone));
    is_refused(
        &now,
        MemberChange::AddLearner(Member { incarnation: 9, ..member(3) }),
        "catalog-3 has joined with another",
    );
    is_refused(&group(&[1, 3, 4], &[]), MemberChange::AddLearner(member(2)), "never used again: the next one is 5");
}

#[test]
fn a_learner_that_has_caught_up_replaces_a_voter_that_is_down() {
    let now = silent(group(&[1, 2, 3], &[4]), 2);
    assert_eq!(decide(&now, INDEX, &voters(&[1, 3, 4])), Ok(replaced(&[1, 3, 4])));
    assert_eq!(decide(&group(&[1, 3, 4], &[]), INDEX, &voters(&[4, 3, 1])), Ok(Decision::AlreadyDone));
}

#[test]
fn a_new_voter_must_have_joined_and_caught_up() {
    let now = group(&[1, 2, 3], &[4]);
    is_refused(&now, voters(&[1, 2, 3, 5]), "replica 5 is not a member");
    let behind = Progress { matched: LAST - MAX_LAG_TO_VOTE - 1, heard_ms: Some(1) };
    must_wait(&with(now.clone(), 4, behind), voters(&[1, 3, 4]), "catalog-4 has not caught up: entry 3999 of 5000");
    must_wait(&with(now.clone(), 4, Progress::default()), voters(&[1, 3, 4]), "entry 0 of");
    let near = Progress { matched: LAST - MAX_LAG_TO_VOTE, heard_ms: Some(1) };
    assert_eq!(decide(&with(now, 4, near), INDEX, &voters(&[1, 3, 4])), Ok(replaced(&[1, 3, 4])));
}

#[test]
fn a_change_that_would_cost_the_quorum_is_refused() {
    // Removing a replica that answers, while one of the two others does not.
    let two_left = silent(group(&[1, 2, 3], &[]), 3);
    must_wait(
        &two_left,
        voters(&[1, 3]),
        "no quorum for it: of the voters catalog-1, catalog-3, 2 must answer, and catalog-3",
    );
    assert_eq!(decide(&two_left, INDEX, &voters(&[1, 2])), Ok(replaced(&[1, 2])));
    // The old voters could not commit these.
    let none = silent(silent(group(&[1, 2, 3], &[4]), 2), 3);
    for change in [voters(&[1, 3, 4]), MemberChange::AddLearner(member(5)), MemberChange::RemoveLearner(4)] {
        must_wait(&none, change, "catalog-2, catalog-3 does not");
    }
    // Five voters can lose two.
    let five = silent(silent(group(&[1, 2, 3, 4, 5], &[6]), 2), 3);
    assert_eq!(decide(&five, INDEX, &voters(&[1, 3, 4, 5, 6])), Ok(replaced(&[1, 3, 4, 5, 6])));
    is_refused(&group(&[1], &[]), voters(&[]), "without voters");
}

#[test]
fn a_leaving_leader_hands_over_to_a_voter_that_stays_and_answers() {
    let now = silent(group(&[1, 2, 3, 4, 5], &[]), 3);
    assert_eq!(decide(&now, INDEX, &voters(&[2, 3, 4])), Ok(Decision::HandOver([2, 4].into())));
    is_refused(&group(&[1], &[4]), voters(&[4]), "catalog-1 leads");
}

#[test]
fn a_change_waits_for_the_last_one_and_must_be_based_on_the_newest_membership() {
    let under_way = Group { is_committed: false, ..group(&[1, 2, 3], &[4]) };
    must_wait(&under_way, voters(&[1, 3, 4]), "under way");
    let late = decide(&group(&[1, 2, 3], &[4]), INDEX - 1, &voters(&[1, 3, 4]));
    assert!(matches!(late, Err(Refusal::Final(why)) if why.contains("changed meanwhile")));
}

/// The removal of a leader asks its successor at once. Followers answer its heartbeats before they have stored its
/// first entry.
#[test]
fn a_change_waits_until_a_new_leader_has_committed_an_entry() {
    let new = Group { has_committed_in_term: false, ..group(&[1, 2, 3, 4], &[5]) };
    for change in [voters(&[1, 2, 3]), MemberChange::AddLearner(member(6)), MemberChange::RemoveLearner(5)] {
        must_wait(&new, change, "still taking over");
    }
    let half_done = Group { configs: vec![[1, 2, 3, 4].into(), [1, 2, 3].into()], ..new };
    must_wait(&half_done, voters(&[1, 2, 3]), "still taking over");
}

/// While it hands over, a leader takes no writes and sends no heartbeats.
#[test]
fn a_leader_does_not_hand_over_to_a_voter_far_behind() {
    let behind = |group, id| with(group, id, Progress { matched: LAST - MAX_LAG_TO_LEAD - 1, heard_ms: Some(30) });
    let now = behind(group(&[1, 2, 3], &[4]), 2);
    assert_eq!(decide(&now, INDEX, &voters(&[2, 3, 4])), Ok(Decision::HandOver([3].into())));
    must_wait(&behind(now, 3), voters(&[2, 3, 4]), "catalog-2, catalog-3 is still behind");
}

#[test]
fn a_replica_that_lacks_a_few_long_entries_neither_leads_nor_joins_the_voters() {
    let now = Group { backlogged: [2, 4].into(), ..group(&[1, 2, 3], &[4]) };
    assert_eq!(successors(&now, None), Ok(vec![3]));
    assert!(matches!(successors(&now, Some(2)), Err(Refusal::NotYet(_))));
    must_wait(&now, voters(&[1, 3, 4]), "catalog-4 has not caught up");
}

#[test]
fn a_half_done_change_is_finished_first() {
    let mut half = silent(group(&[1, 2, 3, 4], &[]), 2);
    half.configs = vec![[1, 2, 3].into(), [1, 3, 4].into()];
    for change in [voters(&[1, 3, 4]), voters(&[1, 2, 3]), MemberChange::AddLearner(member(5))] {
        assert_eq!(decide(&half, INDEX, &change), Ok(Decision::Finish));
    }
    half.configs = vec![[1, 2, 3].into(), [3, 4].into()];
    assert_eq!(decide(&half, INDEX, &voters(&[3, 4])), Ok(Decision::HandOver([3, 4].into())));
}

#[test]
fn a_learner_can_be_removed_and_a_voter_cannot() {
    let now = group(&[1, 2, 3], &[4]);
    let removed = Ok(Decision::Make(ChangeMembers::RemoveNodes([4].into())));
    assert_eq!(decide(&now, INDEX, &MemberChange::RemoveLearner(4)), removed);
    assert_eq!(decide(&now, INDEX, &MemberChange::RemoveLearner(9)), Ok(Decision::AlreadyDone));
    is_refused(&now, MemberChange::RemoveLearner(3), "catalog-3 is a voter");
}

#[test]
fn a_successor_is_a_voter_that_answers_and_has_nearly_all_entries() {
    let far = Progress { matched: LAST - MAX_LAG_TO_LEAD - 1, heard_ms: Some(30) };
    let close = Progress { matched: LAST - MAX_LAG_TO_LEAD, heard_ms: Some(30) };
    let all = group(&[1, 2, 3], &[4]);
    assert_eq!(successors(&all, Some(3)), Ok(vec![3]));
    assert_eq!(successors(&with(all.clone(), 2, close), None), Ok(vec![3, 2]), "the most advanced first");
    assert_eq!(successors(&with(all.clone(), 2, far), None), Ok(vec![3]));
    assert_eq!(successors(&silent(all.clone(), 3), None), Ok(vec![2]));
    for (to, words) in [(1, "leads already"), (4, "not a voter"), (9, "replica 9 is not a voter")] {
        assert!(matches!(successors(&all, Some(to)), Err(Refusal::Final(why)) if why.contains(words)), "{words}");
    }
    assert!(matches!(successors(&group(&[1], &[2]), None), Err(Refusal::Final(why)) if why.contains("only voter")));
    let none_ready = silent(with(all.clone(), 2, far), 3);
    for (group, to, words) in [
        (with(all.clone(), 2, far), Some(2), "catalog-2 is at entry 4799 of 5000"),
        (silent(all.clone(), 3), Some(3), "catalog-3 does not answer"),
        (none_ready, None, "catalog-2 is at entry 4799 of 5000, catalog-3 does not answer"),
        (Group { members: Members { changing: true, ..all.members.clone() }, ..all }, None, "under way"),
    ] {
        assert!(matches!(successors(&group, to), Err(Refusal::NotYet(why)) if why.contains(words)), "{words}");
    }
}
