//! When a rescue proceeds, which folder it chooses, and when it refuses.

use server_kit::{
    examination::{BuildInUse, LogPosition},
    failed_entry::{FailedCommand, Stage},
};

use super::*;

const FAILING: u64 = 10;

fn failed() -> FailedEntry {
    let command = FailedCommand {
        position: 0,
        kind: "Buy".into(),
        id: "its-id".into(),
        fingerprint: "its-fingerprint".into(),
        is_request: true,
    };
    FailedEntry {
        term: 1,
        index: FAILING,
        time_ms: 1_000,
        commands: 1,
        build: "faulty".into(),
        place: "sale.rs:1:1".into(),
        message: "a bug".into(),
        stage: Stage::Command,
        command: Some(command),
    }
}

fn sound(term: u64, index: u64) -> Examination {
    Examination {
        group: Some("a".into()),
        applied: index.min(FAILING - 1),
        last_log: LogPosition { term, index },
        revision: index,
        build: Some(BuildInUse { build: "faulty".into(), since_index: 0, since_ms: 0 }),
        ..Examination::default()
    }
}

fn halted(index: u64) -> Examination {
    Examination { revision: FAILING - 1, failed: Some(failed()), noted: Some(failed()), ..sound(1, index) }
}

fn decided(found: &[Option<Examination>], archived: Result<u64, String>, is_forced: bool) -> Result<Plan, String> {
    let folder = |(id, found): (u64, &Option<Examination>)| Folder {
        replica: format!("catalog-{id}"),
        found: found.clone().ok_or_else(|| "it has no data".to_owned()),
    };
    let folders = Vec::from_iter((1..).zip(found).map(folder));
    Survey::of(&folders).and_then(|survey| survey.decide(archived, is_forced)).map_err(|error| error.to_string())
}

#[test]
fn an_entry_that_nobody_has_applied_is_dropped_and_its_request_blocked() {
    let plan = decided(&[Some(halted(10)), Some(halted(12)), Some(sound(1, 8))], Ok(FAILING - 1), false).unwrap();
    assert_eq!((plan.source.as_str(), plan.revision), ("catalog-2", FAILING - 1));
    assert_eq!(plan.blocked, ["its-id", "its-fingerprint"]);
}

#[test]
fn a_rescue_without_doubts_reopens_only_a_store_that_was_open() {
    for is_forced in [false, true] {
        assert!(decided(&[Some(halted(10))], Ok(0), is_forced).unwrap().reopens);
        let closed = Examination { is_closed: true, ..halted(10) };
        assert!(!decided(&[Some(closed)], Ok(0), is_forced).unwrap().reopens);
    }
}

#[test]
fn any_sign_that_the_entry_was_acknowledged_needs_force() {
    let with_build = |build: &str, since_index, since_ms| {
        Some(Examination { build: Some(BuildInUse { build: build.into(), since_index, since_ms }), ..halted(10) })
    };
    let fixed = |third: Option<Examination>| third.map(|found| Examination { noted: None, ..found });
    let applied = Examination { applied: FAILING, ..sound(1, FAILING) };
    for (third, archived, reason) in [
        (None, Ok(0), "catalog-3 may have acknowledged orders"),
        (Some(Examination { damage: Some("a hole".into()), ..halted(10) }), Ok(0), "a hole"),
        (Some(Examination { build: None, ..halted(10) }), Ok(0), "catalog-3 last ran 1.4.0"),
        (fixed(with_build("fixed", 0, 0)), Ok(0), "catalog-3 has run build fixed"),
        (with_build("faulty", FAILING, 0), Ok(0), "catalog-3 has run another build"),
        (with_build("faulty", FAILING - 1, 1_001), Ok(0), "catalog-3 has run another build"),
        (Some(applied), Ok(0), "the program of catalog-3 applies entry 10"),
        (Some(halted(10)), Ok(FAILING), "a replica has applied the entry"),
        (Some(halted(10)), Err("no bucket".to_owned()), "no bucket"),
    ] {
        let found = [Some(halted(10)), Some(halted(11)), third];
        let refusal = decided(&found, archived.clone(), false).unwrap_err();
        assert!(refusal.contains(reason), "{refusal}");
        let forced = decided(&found, archived, true).unwrap();
        assert_eq!(forced.blocked.last().unwrap(), "its-fingerprint", "{reason}");
        assert!(!forced.reopens, "{reason}");
    }
}

#[test]
fn a_forced_rescue_keeps_an_entry_that_a_replica_has_applied() {
    let applied = Examination { applied: FAILING, ..sound(1, FAILING) };
    let plan = decided(&[Some(halted(12)), Some(applied), Some(halted(12))], Ok(FAILING), true).unwrap();
    assert_eq!((plan.source.as_str(), plan.revision), ("catalog-2", FAILING));
    assert_eq!(plan.blocked, ["its-fingerprint"]);
}

#[test]
fn a_panic_without_a_request_needs_force_and_blocks_nothing() {
    let sweep = FailedEntry { command: None, stage: Stage::BeforeCommands, ..failed() };
    let found = [Some(Examination { failed: Some(sweep), noted: None, ..halted(10) })];
    assert!(decided(&found, Ok(0), false).unwrap_err().contains("would probably halt again"));
    assert_eq!(decided(&found, Ok(0), true).unwrap().blocked, [] as [&str; 0]);
}

#[test]
fn after_the_loss_of_a_majority_the_later_term_wins_over_the_longer_log() {
    let found = [Some(sound(1, 9)), Some(sound(2, 7)), None, None, None];
    assert_eq!(decided(&found, Ok(7), true).unwrap().source, "catalog-2");
}

#[test]
fn force_does_not_restore_less_than_there_is() {
    let other_store = Examination { group: Some("b".into()), ..sound(1, 5) };
    for (found, archived, reason) in [
        ([Some(sound(1, 5)), Some(sound(1, 5)), None], 0, "nothing to rescue"),
        ([Some(sound(1, 5)), None, None], 6, "Restore the archive instead"),
        ([Some(halted(10)), Some(other_store), None], 0, "different stores"),
        ([None, None, None], 0, "no replica's folder"),
    ] {
        let refusal = decided(&found, Ok(archived), true).unwrap_err();
        assert!(refusal.contains(reason), "{refusal}");
    }
}
