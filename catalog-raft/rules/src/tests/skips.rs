//! Skipped time has the effects of time that passes.

use catalog_model::{
    CommandId,
    v2::{Absence, Action, HoldState, Outcome, Wait},
};
use proptest::prelude::*;

use super::{
    shop::{Shop, edit, hold, hold_with, join},
    waiting::{schedule, states, wait},
};

const DAY: u64 = 86_400;

impl Shop {
    /// Skips as the leader of a dev store does, and restarts from the rows.
    fn skip(&mut self, seconds: u64) {
        let mut left_ms = seconds * 1_000;
        loop {
            let longest = self.replica.catalogue.longest_skip(self.now_ms);
            if left_ms == 0 && longest != Some(0) {
                break;
            }
            let step_ms = longest.unwrap_or(left_ms).min(left_ms);
            left_ms -= step_ms;
            self.now_ms += step_ms;
            self.replica.catalogue.skip(step_ms);
            self.replica.apply(self.now_ms, &[]);
        }
        self.replica.catalogue = self.replica.store.restore_verified(self.replica.limits).unwrap();
    }

    fn state(&self, id: CommandId) -> Result<HoldState, Absence> {
        self.hold(id).map(|hold| hold.state())
    }
}

#[test]
fn a_hold_is_held_exactly_as_long_as_it_has_its_units() {
    let mut shop = Shop::new(&[1]);
    let id = shop.ok(hold_with(&[(1, 1)], |hold| hold.seconds = 1));
    let mut seen = Vec::new();
    for _ in 0..4 {
        let hold = shop.hold(id).unwrap();
        seen.push((hold.left_ms, hold.state(), shop.stock(1).1));
        shop.pass(1);
    }
    let held = HoldState::Held;
    assert_eq!(seen, [(1_000, held, 1), (0, held, 1), (0, held, 1), (0, HoldState::Ended, 0)]);
}

#[test]
fn a_hold_and_its_grace_period_end_on_the_second() {
    let mut shop = Shop::new(&[1]);
    let id = shop.ok(hold_with(&[(1, 1)], |hold| hold.grace_seconds = Some(100)));
    for (seconds, state, stock) in [
        (29, Ok(HoldState::Held), (0, 1)),
        (1, Ok(HoldState::Ended), (1, 0)),
        (99, Ok(HoldState::Ended), (1, 0)),
        (1, Err(Absence::Unknown), (1, 0)),
    ] {
        shop.skip(seconds);
        assert_eq!((shop.state(id), shop.stock(1)), (state, stock));
    }
}

#[test]
fn a_skip_does_not_take_the_slack_of_later_entries() {
    let mut shop = Shop::new(&[1]);
    let id = shop.ok(hold(&[(1, 1)]));
    shop.replica.catalogue.skip(0);
    shop.replica.apply(shop.now_ms, &[]);
    shop.pass(31);
    assert_eq!(shop.state(id), Ok(HoldState::Held));
}

#[test]
fn one_skip_serves_a_list_turn_by_turn() {
    use HoldState::{Ended, Held, TimedOut, Waiting};
    let mut shop = Shop::new(&[1]);
    let first = shop.ok(hold(&[(1, 1)]));
    let second = shop.ok(wait("b", 1));
    let impatient = shop.ok(join("c", (1, 1), Wait::new(10, Some(35))));
    let [third, fourth] = ["d", "e"].map(|name| shop.ok(wait(name, 1)));
    shop.skip(41);
    assert_eq!(states(&shop, [first, second, impatient, third, fourth]), [Ended, Ended, TimedOut, Held, Waiting]);
    assert_eq!(shop.hold(third).unwrap().left_ms, 5_000);
}

#[test]
fn a_skip_stops_at_an_opening() {
    let mut shop = Shop::new(&[1]);
    let opens_ms = shop.now_ms + 50_000;
    shop.ok(schedule(Some(opens_ms)));
    assert_eq!(shop.replica.catalogue.longest_skip(opens_ms - 7), Some(7));
}

#[test]
fn a_key_is_remembered_for_a_day_and_those_of_orders_and_deliveries_for_ever() {
    let mut shop = Shop::new(&[5]);
    let price = |cost| edit(1, |patch| patch.cost = Some(cost));
    let cost = |shop: &Shop| shop.replica.catalogue.view.item(1).unwrap().cost;
    let deliver = || edit(1, |patch| patch.add_quantity = Some(10));
    let buy = || super::shop::buy(&[(1, 1)]);
    let order = shop.ok(buy());
    let delivery = shop.ok(deliver());
    let early = shop.ok(price(20));
    shop.skip(DAY - 10);
    let recent = shop.ok(price(30));
    shop.ok(price(40));
    shop.send(early, price(20));
    assert_eq!(cost(&shop), 40);
    shop.skip(10);
    shop.send(recent, price(30));
    assert!(matches!(shop.send(order, buy()), Outcome::Placed(_)));
    shop.send(delivery, deliver());
    assert_eq!((shop.stock(1), cost(&shop)), ((14, 0), 40));
    shop.send(early, price(20));
    assert_eq!(cost(&shop), 20);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn one_skip_equals_many_short_ones(
        customers in prop::collection::vec((1..3_u64, 1..40_u32, prop::option::of(1..90_u32), 0..60_u32), 1..8),
        seconds in 1..150_u64,
    ) {
        let outcome = |steps: &[u64]| {
            let mut shop = Shop::new(&[2]);
            let mut ids = Vec::new();
            for (n, &(units, claim_seconds, wait_seconds, grace_seconds)) in customers.iter().enumerate() {
                let mut action = join(&n.to_string(), (1, units), Wait::new(claim_seconds, wait_seconds));
                if let Action::Hold(hold) = &mut action {
                    hold.grace_seconds = Some(grace_seconds);
                }
                ids.push(shop.ok(action));
            }
            steps.iter().for_each(|step| shop.skip(*step));
            let seen = |id| shop.hold(id).map(|hold| (hold.state(), hold.left_ms, hold.time_ms));
            (Vec::from_iter(ids.into_iter().map(seen)), shop.stock(1))
        };
        prop_assert_eq!(outcome(&[seconds]), outcome(&vec![1; seconds as usize]));
    }
}
