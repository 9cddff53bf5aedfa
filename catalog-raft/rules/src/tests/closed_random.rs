//! A closed store decides each lost command as an open store does: at several locations, and with untracked items,
//! owed and promised units, and channels' orders.

use catalog_model::{
    CommandId, KeyOrigin,
    v2::{Action, Command, NewHold, Outcome},
};
use proptest::{collection::vec, prelude::*, test_runner::RngSeed};

use super::{
    Level, Limits, Replica,
    absent_random::NEW_KINDS,
    add,
    warehouse::{location, shipments},
    warehouse_random::{CODES, KINDS, SELLS, Step, any_action, orders, stock, with_answers},
};

fn opening() -> Vec<Action> {
    let items = [(); 2].map(|()| add(None, "t").into());
    let locations = (1..4).map(|one| location(CODES[one], Some(SELLS[one]), 2));
    items.into_iter().chain([shipments(true)]).chain(locations).collect()
}

/// Applies `action` to both replicas, and returns the open one's outcome and the closed one's.
fn send(replicas: &mut [Replica; 2], id: usize, action: &Action) -> [Outcome; 2] {
    replicas.each_mut().map(|replica| {
        let mut command = Command::new(CommandId(id as u128), KeyOrigin::Client, replica.next() - 1, action.clone());
        command.lost = replica.store.meta.is_closed;
        let mut outcome = replica.apply(1_000 * (id as u64 + 1), &[command]).answers.remove(0).outcome;
        if let Outcome::ShopChanged(shop) = &mut outcome {
            shop.closed = false;
        }
        outcome
    })
}

fn run(steps: &[Step]) {
    let mut replicas = [(); 2].map(|()| Replica::new(Limits::default()));
    let opening = opening();
    for (id, action) in opening.iter().enumerate() {
        send(&mut replicas, id, action);
    }
    for (replica, is_closed) in replicas.iter_mut().zip([false, true]) {
        replica.store.meta = replica.store.meta.restored(Level::NEWEST, 7 << 120);
        replica.store.meta.is_closed = is_closed;
        replica.catalogue = replica.store.restore_verified(replica.limits).unwrap();
    }
    for (id, &step) in (opening.len()..).zip(steps) {
        let earlier = CommandId(id.saturating_sub(step.4) as u128);
        let order = orders(&replicas[0], None).last().map_or(earlier, |last| last.order.id);
        let action = with_answers(step, any_action(step, id, earlier, order));
        // Waiting lists are the one thing that a closed store stops.
        if matches!(action, Action::Hold(NewHold { wait: Some(_), .. })) {
            continue;
        }
        let [open, closed] = send(&mut replicas, id, &action);
        assert_eq!(open, closed, "{action:?}");
    }
    assert!(replicas[1].catalogue.meta().is_closed);
    assert_eq!(stock(&replicas[0], |stock| stock.available), stock(&replicas[1], |stock| stock.available));
    assert_eq!(stock(&replicas[0], |stock| stock.owed), stock(&replicas[1], |stock| stock.owed));
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(12), cases: 64, ..ProptestConfig::default() })]

    #[test]
    fn a_closed_store_decides_lost_commands_as_an_open_one(
        steps in vec((0..KINDS + NEW_KINDS, 1..3_u64, 0..9_u64, [0..4_usize, 0..4_usize], 1..9_usize), 10..120),
    ) {
        run(&steps);
    }
}
