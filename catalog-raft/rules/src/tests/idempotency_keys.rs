//! Commands with client-chosen keys get their first answer again for a day, under any load.

use std::{io, sync::Arc};

use catalog_model::{Action, Command, CommandId, Order, OrderId, Outcome, Revision};

use super::{
    Catalogue, IdempotencyKeyRow, Ledger, Level, Limits, Replica, add, change, client, command, order, rows::Table,
    time_ms, withdraw,
};

const MINUTE_MS: u64 = 60_000;

/// The same command, sent again by its client after the last entry.
fn again(replica: &Replica, command: &Command) -> Command {
    Command { born: replica.catalogue.applied(), ..command.clone() }
}

/// The `n`-th change of a price, with its own client-chosen key. The key of a delivery would be kept for ever.
fn change_of(n: u128) -> Command {
    let cost = Some(100 + n as u64);
    let action =
        Action::ChangeItem { item_number: 1, title: None, topic: None, cost, add_quantity: None, if_match: None };
    client(command(1000 + n, action))
}

/// Sends the `n`-th change, and returns whether it got an earlier answer.
fn send(replica: &mut Replica, n: u128) -> bool {
    let command = again(replica, &change_of(n));
    let answer = replica.one(command);
    assert!(matches!(answer.outcome, Outcome::Changed(_)), "{answer:?}");
    answer.version.revision < replica.catalogue.applied()
}

/// Whether the first change still gets its first answer.
fn is_first_remembered(replica: &Replica) -> bool {
    let mut copy = Replica {
        newest: replica.newest,
        limits: replica.limits,
        upgraded: replica.upgraded,
        catalogue: replica.store.restore(replica.limits).unwrap(),
        store: replica.store.clone(),
    };
    send(&mut copy, 0)
}

/// The window alone would let a change that is sent again after 50,000 entries take effect twice.
#[test]
fn what_came_under_a_clients_key_is_answered_the_same_beyond_the_window() {
    let mut replica = Replica::stocked(&[5, 5]);
    let commands = [change(1, 3), order(&[(1, 99)]), order(&[(1, 1)]), add(None, "t"), withdraw(2)];
    let commands: Vec<_> = (1..).zip(commands).map(|(id, action)| client(command(id, action))).collect();
    let first = replica.entry(&commands).answers;
    replica.idle(30);
    assert_eq!(
        (replica.catalogue.remembered(), replica.catalogue.idempotency_keys().keys),
        (0, 4),
        "the ledger has the order"
    );
    let hash = replica.catalogue.state_hash();
    for restarted in [false, true] {
        if restarted {
            replica.catalogue = replica.store.restore_verified(replica.limits).unwrap();
        }
        let sent_again: Vec<_> = commands.iter().map(|command| again(&replica, command)).collect();
        assert_eq!(replica.entry(&sent_again).answers, first);
        assert_eq!(replica.entry(&commands).answers, first, "copies that were long on their way");
        for reused in &sent_again {
            let answer = replica.one(Command { action: change(1, 4), ..reused.clone() });
            assert_eq!(answer.outcome, Outcome::KeyReused);
        }
    }
    assert_eq!((replica.quantity(1), replica.catalogue.state_hash()), (7, hash));
}

#[test]
fn before_the_third_level_nothing_lasts() {
    let mut replica = Replica::stocked(&[5]);
    replica.upgrade_at([0, replica.next() + 12]);
    send(&mut replica, 0);
    replica.idle(11);
    assert_eq!((replica.level(), replica.catalogue.idempotency_keys().keys), (Level::NEWEST, 0));
    assert!(!send(&mut replica, 0), "as it always was");
    replica.idle(11);
    assert!(send(&mut replica, 0));
}

/// A replica with a window of two entries, which keeps records for ten minutes instead of a day.
fn ten_minutes() -> Replica {
    let limits = Limits { revisions: 2, records: 1000, lasts_ms: 10 * MINUTE_MS, ..Limits::default() };
    let mut replica = Replica { limits, ..Replica::stocked(&[5]) };
    replica.catalogue = replica.store.restore(limits).unwrap();
    replica
}

/// Applies an entry with a command that does nothing.
fn pass(replica: &mut Replica, time_ms: u64) {
    let id = u128::from(replica.next()) << 64;
    let command = again(replica, &command(id, order(&[])));
    replica.entry_at(time_ms, &[command]);
}

#[test]
fn time_is_the_stores_age_and_no_clock_that_jumps_makes_it_older() {
    let mut replica = ten_minutes();
    send(&mut replica, 0);
    let mut now = time_ms(replica.catalogue.applied());
    // Leaders alternate, one with a clock that is a day ahead. Each change ages the store by at most a minute.
    for _ in 0..4 {
        pass(&mut replica, now + 1440 * MINUTE_MS);
        pass(&mut replica, now);
    }
    assert_eq!(replica.catalogue.idempotency_keys().reach_ms(), 4 * MINUTE_MS);
    // Entries of Raft's own have no time.
    replica.entry_at(0, &[]);
    for _ in 0..11 {
        assert!(is_first_remembered(&replica));
        now += MINUTE_MS / 2;
        pass(&mut replica, now);
    }
    assert!(is_first_remembered(&replica));
    now += MINUTE_MS / 2;
    pass(&mut replica, now);
    assert!(!is_first_remembered(&replica));
    assert_eq!(replica.catalogue.idempotency_keys().oldest, None);
    assert!(
        [Table::IdempotencyKeys, Table::IdempotencyKeyIds].iter().all(|table| replica.store.rows(*table).count() == 0)
    );
}

#[test]
fn an_entry_forgets_two_others_of_a_day_ago() {
    let mut replica = ten_minutes();
    for n in 0..5 {
        send(&mut replica, n);
    }
    let (mut now, mut kept) = (time_ms(replica.catalogue.applied()), Vec::new());
    for _ in 0..13 {
        now += MINUTE_MS;
        pass(&mut replica, now);
        kept.push(replica.catalogue.idempotency_keys().keys);
    }
    assert_eq!(kept, [5, 5, 5, 5, 5, 5, 5, 5, 5, 3, 1, 0, 0]);
}

#[test]
fn where_there_are_too_many_the_oldest_go_but_none_that_the_window_has() {
    let limits = Limits { revisions: 4, idempotency_key_count: 6, ..Limits::default() };
    let mut replica = Replica { limits, ..Replica::stocked(&[5]) };
    replica.catalogue = replica.store.restore(limits).unwrap();
    for n in 0..6 {
        send(&mut replica, n);
    }
    assert!(is_first_remembered(&replica));
    let three: Vec<_> = (6..9).map(|n| again(&replica, &change_of(n))).collect();
    replica.entry(&three);
    // The window still has the last five of the first six. They stay, because a restart fills the window from them.
    assert_eq!(replica.catalogue.idempotency_keys().keys, 8);
    assert!(!is_first_remembered(&replica));
    replica.idle(4);
    send(&mut replica, 9);
    assert_eq!(
        (replica.catalogue.idempotency_keys().keys, replica.store.rows(Table::IdempotencyKeyIds).count()),
        (6, 6)
    );
}

/// A ledger whose day-long records must not be read.
struct Unasked;

impl Ledger for Unasked {
    fn order(&self, _: OrderId) -> io::Result<Option<Arc<Order>>> {
        Ok(None)
    }

    fn idempotency_keys(&self, _: CommandId) -> io::Result<Option<IdempotencyKeyRow>> {
        panic!("asked for a command")
    }

    fn idempotency_keys_from(&self, _: Revision) -> io::Result<Option<IdempotencyKeyRow>> {
        panic!("asked for the oldest")
    }

    fn selling(&self, _: Table, _: &[u8]) -> io::Result<Option<Vec<u8>>> {
        Ok(None)
    }
}

#[test]
fn keys_that_edges_make_cost_nothing() {
    let mut catalogue = Catalogue::new();
    let mut apply = |index: Revision, commands: &[Command]| {
        let applied = catalogue.apply(index, index, Level::NEWEST, &super::converted(commands), &Unasked).unwrap();
        applied
            .rows
            .iter()
            .filter(|row| matches!(row.table(), Table::IdempotencyKeys | Table::IdempotencyKeyIds))
            .count()
    };
    assert_eq!(apply(1, &[client(command(1, add(Some(1), "t")))]), 2, "a record, and where it is");
    assert_eq!(apply(2, &[command(2, change(1, 1)), command(3, order(&[(1, 99)])), command(4, order(&[(1, 1)]))]), 0);
}
