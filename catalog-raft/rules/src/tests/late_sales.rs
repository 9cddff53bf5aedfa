//! A channel's first sale counts at its `sold_at`, in sales and in past stock, however far the indexer has come. The
//! store restarts from its rows after every entry.

use catalog_model::v2::{ChannelLine, Data, PastStockQuery, ReadScope, SALES_STEP_MS, SalesQuery};

use super::{
    Store,
    absent_units::{arrive, count_short},
    channels::{line, report_with},
    draws::Draws,
    reconcile::assert_reconciles,
    shop::{Shop, edit_profile},
    warehouse::shipments,
};
use crate::{
    Level,
    reports::{Bounds, LaterChanges, Reports},
    retention::DAY_MS,
};

const UNITS: u64 = 6;
const PRICE: u64 = 100;
const TIP: u64 = 7;

/// Money that counts at one time, and was reported at another.
struct Booked {
    counts_ms: u64,
    reported_ms: u64,
    /// The net, the discounted and the unmatched amount.
    amounts: [i128; 3],
}

struct Moved {
    time_ms: u64,
    item: u64,
    units: i64,
    /// When the units were reported, which is after `time_ms` if they were backdated.
    reported_ms: u64,
}

struct Fair {
    shop: Shop,
    draws: Draws,
    start_ms: u64,
    booked: Vec<Booked>,
    moved: Vec<Moved>,
    /// When each of the two items was last added or counted.
    stated_ms: [u64; 2],
}

impl Fair {
    fn new(seed: u64) -> Self {
        let mut shop = Shop::new(&[UNITS; 2]);
        shop.set_level(Level::NEWEST);
        shop.ok(shipments(true));
        shop.now_ms = shop.now_ms.next_multiple_of(SALES_STEP_MS);
        let start_ms = shop.now_ms;
        Self { shop, draws: Draws(seed), start_ms, booked: Vec::new(), moved: Vec::new(), stated_ms: [0; 2] }
    }

    fn shelf(&self, item: u64, before_ms: u64) -> i64 {
        let moved = self.moved.iter().filter(|moved| moved.item == item && moved.time_ms < before_ms);
        UNITS.cast_signed() + moved.map(|moved| moved.units).sum::<i64>()
    }

    fn move_now(&mut self, item: u64, units: i64) {
        self.moved.push(Moved { time_ms: self.shop.now_ms, item, units, reported_ms: self.shop.now_ms });
    }

    fn step(&mut self, number: u64) {
        self.shop.now_ms += self.draws.pick(&[0, SALES_STEP_MS, DAY_MS / 3, 5 * DAY_MS]);
        let item = 1 + self.draws.below(2);
        let units = 1 + self.draws.below(4);
        match self.draws.below(6) {
            0 => {
                self.shop.ok(count_short(item, None, units));
                self.move_now(item, units.cast_signed() - self.shelf(item, u64::MAX));
                self.stated_ms[item as usize - 1] = self.shop.now_ms;
            }
            1 => {
                self.shop.ok(arrive(item, None, units, None));
                self.move_now(item, units.cast_signed());
            }
            _ => self.sell(&number.to_string(), item, units),
        }
    }

    fn sell(&mut self, number: &str, item: u64, units: u64) {
        let earlier_ms = self.shop.now_ms - self.draws.below(self.shop.now_ms - self.start_ms + 1);
        let sold_at_ms = self.draws.pick(&[None, Some(earlier_ms), Some(earlier_ms), Some(self.shop.now_ms + DAY_MS)]);
        let shipped = self.draws.below(units + 1);
        let mut tip = ChannelLine::new(1);
        tip.total = Some(TIP);
        let version = |version, units, shipped, sold_at_ms| {
            let mut sold = line(item, units, shipped, 0);
            sold.unit_cost = Some(PRICE);
            // The tip gets no share of this discount, because its share is less than half a cent.
            report_with(number, version, &[sold, tip.clone()], |report| {
                report.sold_at_ms = sold_at_ms;
                report.discount = Some(1);
            })
        };
        self.shop.ok(version(1, units, shipped, sold_at_ms));
        let reported_ms = self.shop.now_ms;
        let counts_ms = sold_at_ms.map_or(reported_ms, |time_ms| time_ms.min(reported_ms));
        self.booked.push(Booked { counts_ms, reported_ms, amounts: [(units * PRICE - 1).into(), 1, TIP.into()] });
        let time_ms = if self.stated_ms[item as usize - 1] >= counts_ms { reported_ms } else { counts_ms };
        self.moved.extend((shipped > 0).then_some(Moved { time_ms, item, units: -shipped.cast_signed(), reported_ms }));

        // A later version adds a unit and ships the rest. Its other date moves nothing.
        self.shop.ok(version(2, units + 1, units + 1, Some(self.start_ms)));
        let now_ms = self.shop.now_ms;
        self.booked.push(Booked { counts_ms: now_ms, reported_ms: now_ms, amounts: [PRICE.into(), 0, 0] });
        self.move_now(item, -(units + 1 - shipped).cast_signed());
    }

    fn some_time(&mut self) -> u64 {
        let quarters = (self.shop.now_ms - self.start_ms) / SALES_STEP_MS + 2;
        self.start_ms + self.draws.below(quarters) * SALES_STEP_MS
    }

    /// Returns whether the report had a late amount.
    fn check_sales(&mut self, store: &Store) -> bool {
        let mut bounds = Vec::from_iter((0..3).map(|_| self.some_time()));
        bounds.sort_unstable();
        let mut query = SalesQuery::new(bounds.clone());
        query.channel = self.draws.one_in(2).then(|| "etsy".into());
        let (_, Data::Sales(sales)) = reports(store).read(&ReadScope::Sales(query), 0, None).unwrap() else { panic!() };
        for (at, ends) in bounds.windows(2).enumerate() {
            let booked = self.booked.iter().filter(|booked| (ends[0]..ends[1]).contains(&booked.counts_ms));
            let [net, discounted, unmatched] = [0, 1, 2].map(|kind| booked.clone().map(|it| it.amounts[kind]).sum());
            let late = booked.filter(|booked| booked.reported_ms >= bounds[2]).map(|booked| booked.amounts[0]).sum();
            let nth = |amounts: &[i128]| amounts.get(at).copied().unwrap_or(0);
            let sold = sales.periods[at].sold.amount.cast_signed() + nth(&sales.corrected);
            let found = [sold, nth(&sales.discounted), nth(&sales.unmatched), nth(&sales.late)];
            assert_eq!(found, [net, discounted, unmatched, late], "period {at} of {bounds:?}");
        }
        !sales.late.is_empty()
    }

    /// Returns whether the report had a negative row.
    fn check_stock(&mut self, store: &Store) -> bool {
        let time_ms = self.some_time() + 1;
        let query = PastStockQuery::new(time_ms, 0, 100);
        let present = self.shop.replica.catalogue.present_shelves(0);
        let mut changes = LaterChanges::new(time_ms);
        let page = loop {
            let mut reports = reports(store);
            reports.bounds.page = self.draws.pick(&[1, 1 << 20]);
            match reports.past_stock(&query, &present, &mut changes).unwrap() {
                Some((_, Data::PastStock(page))) if page.percent == 100 => break page,
                _ => {}
            }
        };
        for item in [1, 2] {
            let shelf = self.shelf(item, time_ms);
            let is_backdated = |it: &Moved| it.item == item && it.time_ms < time_ms && time_ms <= it.reported_ms;
            let expected = (shelf.max(0).unsigned_abs(), shelf < 0 && self.moved.iter().any(is_backdated));
            let row = page.shelves.iter().find(|row| row.item_number == item);
            assert_eq!(row.map_or((0, false), |row| (row.on_shelf, row.is_negative)), expected, "{item} at {time_ms}");
        }
        page.shelves.iter().any(|row| row.is_negative)
    }
}

fn reports(store: &Store) -> Reports<'_> {
    let mut reports = Reports::new(store, store.applied, store.meta);
    reports.bounds = Bounds { batch: 900, tail: usize::MAX, ..Bounds::default() };
    reports
}

/// Indexes one batch, and returns whether there was one.
fn index(store: &mut Store) -> bool {
    let Some(batch) = reports(store).next_batch().unwrap() else { return false };
    for row in batch.customers.iter().chain(&batch.rows) {
        store.tables.entry(row.table()).or_default().insert(row.key().to_vec(), row.value().unwrap().to_vec());
    }
    true
}

#[test]
fn sales_and_past_stock_count_a_first_sale_when_it_happened() {
    let mut late = 0;
    let mut negative = 0;
    for seed in 0..40 {
        println!("seed {seed}");
        let mut fair = Fair::new(seed);
        (0..16).for_each(|number| fair.step(number));
        let mut store = fair.shop.replica.store.clone();
        assert_reconciles(&store);
        loop {
            late += usize::from(fair.check_sales(&store));
            negative += usize::from(fair.check_stock(&store));
            if !index(&mut store) {
                break;
            }
        }
    }
    assert!(late > 30 && negative > 10, "{late} late and {negative} negative reports");
}

#[test]
fn a_sale_from_before_the_upgrade_keeps_its_day() {
    let mut shop = Shop::new(&[UNITS]);
    shop.set_level(Level::Eleven);
    let today_ms = shop.now_ms / SALES_STEP_MS * SALES_STEP_MS;
    let sale = |number, version, units| {
        report_with(number, version, &[line(1, units, 0, 0)], |report| report.sold_at_ms = Some(today_ms - DAY_MS))
    };
    shop.ok(sale("old", 1, 1));
    shop.set_level(Level::NEWEST);
    shop.ok(sale("old", 2, 2));
    shop.ok(sale("new", 1, 4));
    let scope = ReadScope::Sales(SalesQuery::new(vec![today_ms - DAY_MS, today_ms, today_ms + DAY_MS]));
    let (_, Data::Sales(sales)) = reports(&shop.replica.store).read(&scope, 0, None).unwrap() else { panic!() };
    assert_eq!(Vec::from_iter(sales.periods.iter().map(|period| period.sold.units)), [4, 2]);
}

#[test]
fn a_line_of_the_first_version_that_matches_later_counts_on_the_day_of_the_sale() {
    let mut shop = Shop::new(&[UNITS; 2]);
    shop.set_level(Level::NEWEST);
    let today_ms = shop.now_ms / SALES_STEP_MS * SALES_STEP_MS;
    let mut unknown = ChannelLine::new(2);
    unknown.sku = Some("MUG".into());
    unknown.unit_cost = Some(PRICE);
    let lines = [line(1, 1, 0, 0), unknown];
    let sale = || report_with("1", 1, &lines, |report| report.sold_at_ms = Some(today_ms - DAY_MS));
    let scope = ReadScope::Sales(SalesQuery::new(vec![today_ms - DAY_MS, today_ms, today_ms + DAY_MS]));
    let figures = |shop: &Shop| {
        let (_, Data::Sales(sales)) = reports(&shop.replica.store).read(&scope, 0, None).unwrap() else { panic!() };
        (Vec::from_iter(sales.periods.iter().map(|period| period.sold.units)), sales.unmatched)
    };
    shop.ok(sale());
    assert_eq!(figures(&shop), (vec![1, 0], vec![200, 0]));
    shop.ok(edit_profile(2, |profile| profile.sku = Some(Some("MUG".into()))));
    shop.ok(sale());
    assert_eq!(figures(&shop), (vec![3, 0], vec![]));
}
