//! Erasure by age in seeded histories with wrong clocks, repeated steps and restores, judged by the orders' true ages.

use catalog_model::{
    OrderId,
    v2::{Action, Outcome},
};

use super::{
    Level,
    absent_units::with_shipments,
    draws::Draws,
    retention::erase_after,
    shop::{Shop, buy},
    warehouse::ship,
};
use crate::retention::DAY_MS;

const DAYS: u32 = 5;
const CLOCK_ERRORS_IN_DAYS: [i64; 8] = [-19_000, -400, -6, -3, 3, 9, 400, 30_000];
/// Each jump of the clock adds up to 2 seconds to the store's own time.
const SLACK_MS: u64 = 60_000;

struct Placed {
    id: OrderId,
    true_ms: u64,
    is_shipped: bool,
}

struct History {
    seed: u64,
    draws: Draws,
    shop: Shop,
    orders: Vec<Placed>,
}

impl History {
    fn clock_error(&mut self) -> i64 {
        if self.draws.one_in(2) { self.draws.pick(&CLOCK_ERRORS_IN_DAYS) } else { 0 }
    }

    fn place(&mut self, error_days: i64) {
        let true_ms = self.shop.now_ms;
        let id = self.shop.with_wrong_clock(error_days, |shop| shop.ok(buy(&[(1, 1)])));
        let is_shipped = !self.draws.one_in(4);
        if is_shipped {
            self.shop.ok(ship(id, &[], None));
        }
        self.orders.push(Placed { id, true_ms, is_shipped });
    }

    /// Takes some steps, as a leader that may be replaced within a run.
    fn lead(&mut self) {
        let error_days = self.clock_error();
        for _ in 0..self.draws.below(12) {
            let step = Action::EraseAged(self.shop.next_step());
            if self.shop.with_wrong_clock(error_days, Shop::take_step) && self.draws.one_in(6) {
                assert_eq!(self.shop.act(step), Outcome::Invalid, "seed {}", self.seed);
            }
        }
        if self.draws.one_in(4) {
            let replica = &mut self.shop.replica;
            replica.store.meta = replica.store.meta.restored(Level::NEWEST, replica.store.applied.into());
            replica.store.meta.is_closed = false;
            replica.catalogue = replica.store.restore_verified(replica.limits).unwrap();
        }
    }

    fn check_none_is_early(&self) {
        for order in self.orders.iter().filter(|order| self.shop.is_erased(order.id)) {
            let age_ms = self.shop.now_ms - order.true_ms;
            assert!(order.is_shipped && age_ms + SLACK_MS >= u64::from(DAYS) * DAY_MS, "seed {}: {age_ms}", self.seed);
        }
    }
}

#[test]
fn no_order_is_erased_early_and_each_is_in_the_end() {
    let setting = |name, default: u64| std::env::var(name).map_or(default, |text| text.parse().unwrap());
    let first = setting("TESTS_SEED", 1);
    for seed in first..first + setting("PROPTEST_CASES", 20) {
        let mut history = History { seed, draws: Draws(seed), shop: with_shipments(&[999]), orders: Vec::new() };
        history.shop.ok(erase_after(Some(DAYS)));
        for day in 0..18 {
            history.place(0);
            if day < 10 {
                let error_days = history.clock_error();
                (0..history.draws.below(3)).for_each(|_| history.place(error_days));
            }
            history.lead();
            history.check_none_is_early();
            history.shop.pass(80_000 + history.draws.below(20_000) as u32);
        }
        // Orders that are dated before an earlier one need a later order to prove their age.
        history.shop.pass_days(2);
        history.place(0);
        let History { mut shop, orders, .. } = history;
        shop.finish_run();
        shop.pass_days(DAYS + 2);
        let preview = shop.preview(DAYS);
        let run = shop.finish_run();
        assert_eq!((run.orders, run.waiting), (preview.orders, preview.waiting), "seed {seed}");
        assert!(orders.iter().all(|order| shop.is_erased(order.id) == order.is_shipped), "seed {seed}");
    }
}
