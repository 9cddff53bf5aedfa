//! Examples of erasure by age.

use catalog_model::{
    OrderId,
    v2::{
        Action, Data, Erasure, ErasurePreviewQuery, ErasureRun, ErasureStep, ErasureSurvey, HoldState,
        MAX_ERASE_AFTER_DAYS, Outcome, ReadScope, Return, ShopPatch, Wait,
    },
};

use super::{
    absent_units::with_shipments,
    channels::{line, report_with},
    corrections::correct,
    erasure::has_name,
    shop::{Shop, buy, hold, join},
    waiting::schedule,
    warehouse::ship,
};
use crate::{reports::Reports, retention::DAY_MS};

pub(super) fn erase_after(days: Option<u32>) -> Action {
    let mut patch = ShopPatch::new();
    patch.erase_after_days = Some(days);
    Action::ChangeShop(patch)
}

impl Shop {
    pub fn pass_days(&mut self, days: u32) {
        self.pass(days * 86_400);
    }

    /// Pages of a few orders.
    fn short_pages(&self) -> Reports<'_> {
        let store = &self.replica.store;
        let mut reports = Reports::new(store, store.applied, store.meta);
        reports.bounds.page = 2_500;
        reports
    }

    pub fn next_step(&self) -> Box<ErasureStep> {
        Box::new(self.short_pages().next_erasure_step().unwrap())
    }

    /// Returns whether a step was due.
    pub fn take_step(&mut self) -> bool {
        let is_due = self.replica.catalogue.is_erasure_due(self.now_ms + 1_000);
        if is_due {
            self.ok(Action::EraseAged(self.next_step()));
        }
        is_due
    }

    pub fn finish_run(&mut self) -> ErasureRun {
        assert!((0..200).any(|_| !self.take_step()), "the run does not end");
        self.replica.catalogue.retention().run.unwrap()
    }

    pub fn preview(&self, days: u32) -> ErasureSurvey {
        let mut query = ErasurePreviewQuery::new(days);
        loop {
            let (_, data) = self.short_pages().read(&ReadScope::ErasurePreview(query.clone()), 0, None).unwrap();
            let Data::ErasurePreview(survey) = data else { panic!("{data:?}") };
            if survey.is_complete {
                return *survey;
            }
            query.resume = Some(survey);
        }
    }

    pub fn is_erased(&self, order: OrderId) -> bool {
        self.replica.catalogue.order(order, &self.replica.store).unwrap().unwrap().erased
    }

    fn buy_one(&mut self) -> OrderId {
        self.ok(buy(&[(1, 1)]))
    }

    /// Does something while the clock is so many days ahead.
    pub fn with_wrong_clock<T>(&mut self, days: i64, act: impl FnOnce(&mut Self) -> T) -> T {
        let error_ms = days * DAY_MS.cast_signed();
        self.now_ms = self.now_ms.checked_add_signed(error_ms).unwrap();
        let result = act(self);
        self.now_ms = self.now_ms.checked_add_signed(-error_ms).unwrap();
        result
    }

    /// Takes steps until the next would erase orders, and returns that.
    fn next_erasing_step(&mut self) -> Action {
        while self.next_step().orders.is_empty() {
            assert!(self.take_step());
        }
        Action::EraseAged(self.next_step())
    }
}

#[test]
fn no_row_keeps_an_old_name_once_its_order_is_shipped() {
    let mut shop = with_shipments(&[9]);
    let unshipped = shop.buy_one();
    let returned = shop.ok(hold(&[(1, 1)]));
    shop.ok(Action::BuyHold { hold: returned });
    shop.ok(ship(returned, &[], None));
    shop.ok(Action::Return(Return::new(returned, Vec::new(), true)));
    let mut engraved = line(1, 1, 1, 0);
    engraved.title = Some("Mug for ada".into());
    shop.ok(report_with("titled", 1, &[engraved], |_| {}));
    shop.ok(report_with("named later", 1, &[line(1, 1, 1, 0)], |_| {}));
    shop.pass_days(31);
    assert!(!shop.take_step(), "it is off by default");
    assert_eq!(shop.preview(32).orders, 0);
    let preview = shop.preview(30);
    assert_eq!((preview.orders, preview.waiting), (2, 1));

    shop.ok(erase_after(Some(30)));
    let run = shop.finish_run();
    assert_eq!((run.due, run.orders, run.waiting), (2, 2, 1));
    assert!(shop.is_erased(returned) && !shop.is_erased(unshipped));
    shop.ok(ship(unshipped, &[], None));
    shop.ok(report_with("named later", 2, &[line(1, 1, 1, 0)], |report| report.customer = Some("ada".into())));
    shop.pass(23 * 3_600);
    assert!(!shop.take_step() && has_name(&shop));
    shop.pass(3_600);
    assert_eq!(shop.finish_run().orders, 2);
    assert!(matches!(shop.send(unshipped, buy(&[(1, 1)])), Outcome::Placed(order) if order.erased));
    assert!(!has_name(&shop));
}

#[test]
fn ended_holds_and_places_are_erased_but_nobody_loses_a_place() {
    let mut shop = Shop::new(&[1, 9]);
    shop.replica.limits.steps = 1;
    shop.ok(schedule(Some(shop.now_ms + 9 * DAY_MS)));
    shop.ok(hold(&[(2, 1)]));
    shop.ok(join("ada", (1, 1), Wait::new(9, Some(5))));
    let waiting = shop.ok(join("bob", (1, 1), Wait::new(9, None)));
    shop.pass(3_600);
    shop.ok(erase_after(Some(1)));
    assert_eq!(shop.finish_run().holds, 0);
    shop.pass_days(1);
    assert_eq!(shop.finish_run().holds, 2);
    assert!(!has_name(&shop));
    assert_eq!(shop.hold(waiting).unwrap().state(), HoldState::Waiting);
}

#[test]
fn a_run_has_one_scrub_and_postpones_no_other() {
    let mut shop = Shop::new(&[99]);
    let orders = Vec::from_iter((0..30).map(|_| shop.buy_one()));
    shop.pass_days(31);
    shop.ok(erase_after(Some(30)));
    let step = shop.next_erasing_step();
    shop.ok(step);
    assert!(shop.is_erased(orders[0]) && !shop.is_erased(orders[20]));
    assert_eq!(shop.replica.catalogue.scrub_to(), 0);
    shop.ok(Action::Erase(Erasure::new(Vec::new())));
    let requested = shop.replica.store.applied;
    assert!(shop.take_step());
    assert_eq!(shop.replica.catalogue.scrub_to(), requested);
    let run = shop.finish_run();
    assert_eq!((run.orders, run.revision), (30, shop.replica.catalogue.scrub_to()));
}

#[test]
fn a_change_of_the_setting_stops_the_step_in_flight_and_scrubs_what_was_erased() {
    for days in [None, Some(300)] {
        let mut shop = Shop::new(&[99]);
        let orders = Vec::from_iter((0..12).map(|_| shop.buy_one()));
        shop.pass_days(31);
        shop.ok(erase_after(Some(30)));
        let first = shop.next_erasing_step();
        shop.ok(first);
        let erased_at = shop.replica.store.applied;
        let second = shop.next_erasing_step();
        shop.ok(erase_after(days));
        assert_eq!(shop.act(second), Outcome::Invalid);
        assert_eq!(shop.replica.catalogue.scrub_to(), erased_at);
        while shop.take_step() {}
        assert!(!shop.is_erased(orders[11]));
    }
}

#[test]
fn an_order_whose_shipment_is_cancelled_meanwhile_keeps_its_address() {
    let mut shop = with_shipments(&[9]);
    let order = shop.buy_one();
    shop.ok(ship(order, &[], None));
    shop.pass_days(31);
    shop.ok(erase_after(Some(30)));
    let step = shop.next_erasing_step();
    shop.ok(correct(order, 1, None));
    assert_eq!(shop.act(step), Outcome::Erased { orders: 0, holds: 0 });
}

#[test]
fn a_jump_of_all_clocks_counts_only_once_it_is_confirmed() {
    let mut shop = Shop::new(&[9]);
    for days in [0, MAX_ERASE_AFTER_DAYS + 1] {
        assert_eq!(shop.act(erase_after(Some(days))), Outcome::Invalid);
    }
    shop.ok(erase_after(Some(30)));
    let older = shop.buy_one();
    shop.pass_days(20);
    let newer = shop.buy_one();
    shop.now_ms += 365 * DAY_MS + 60_000;
    assert_eq!(shop.finish_run().orders, 0);
    shop.pass_days(11);
    shop.finish_run();
    assert!(shop.is_erased(older) && !shop.is_erased(newer));
    assert_eq!(shop.replica.catalogue.retention().behind_ms / DAY_MS, 365);
    shop.ok(erase_after(Some(30)));
    shop.finish_run();
    assert!(shop.is_erased(newer));
    assert_eq!(shop.replica.catalogue.retention().behind_ms, 0);
}

#[test]
fn short_outages_do_not_add_up() {
    let mut shop = Shop::new(&[9]);
    shop.ok(erase_after(Some(30)));
    for outage_ms in [DAY_MS / 2, DAY_MS / 2, DAY_MS / 2, 0] {
        shop.now_ms += outage_ms;
        shop.pass_days(1);
        let run = shop.finish_run();
        assert_eq!(run.started_ms - run.before_ms, 30 * DAY_MS + outage_ms);
    }
}

#[test]
fn a_misdated_order_is_not_erased_early_and_blocks_no_other() {
    for error_days in [-19_000, -400, -25, 25, 400, 30_000] {
        let mut shop = Shop::new(&[9]);
        shop.with_wrong_clock(-19_000, Shop::buy_one);
        shop.pass(1);
        assert_eq!(shop.preview(30).orders, 0, "the first order has no earlier one to contradict it");
        shop.buy_one();
        shop.pass_days(20);
        shop.with_wrong_clock(error_days, Shop::buy_one);
        for _ in 0..3 {
            shop.pass_days(1);
            shop.buy_one();
        }
        shop.pass_days(26);
        assert_eq!(shop.preview(30).orders, 2, "{error_days}");
        shop.pass_days(5);
        assert_eq!(shop.preview(30).orders, 6, "{error_days}");
    }
}
