//! What the merchant does, and tells the store.

use std::collections::{BTreeMap, BTreeSet};

use catalog_model::v2::{Action, OrderWarning, Outcome, Sells, WarehouseFault, channel_order_id};

use super::{
    Habit,
    market::{LOCATIONS, MarketLine, MarketOrder},
};
use crate::tests::{
    Level,
    absent_units::{arrive, count_short},
    answers::track_with_count,
    draws::Draws,
    shop::{Shop, buy, edit_profile},
    warehouse::{fault, location, ship, shipments},
};

pub(super) const ITEMS: [u64; 2] = [1, 2];

pub(super) struct Merchant {
    pub shop: Shop,
    /// The units that really lie at each location.
    pub shelves: BTreeMap<u64, [u64; 2]>,
    pub orders: Vec<MarketOrder>,
    /// Those since the item's stock was last known to be right.
    pub warnings: Vec<OrderWarning>,
    /// Items with a report that has two readings, so that the store may offer too few.
    pub ambiguous: BTreeSet<u64>,
    /// The units that the marketplace has ever sold.
    pub sold: u64,
    seed: u64,
    draws: Draws,
    log: Vec<String>,
}

impl Merchant {
    pub fn new(seed: u64, level: Level) -> Self {
        let mut shop = Shop::new(&[0, 6]);
        shop.set_level(level);
        shop.ok(shipments(true));
        shop.ok(location("north", Some(Sells::Always), 2));
        for item in ITEMS {
            shop.ok(edit_profile(item, |profile| profile.sku = Some(Some(format!("SKU-{item}").into()))));
        }
        Self {
            shop,
            shelves: [(1, [0, 0]), (2, [6, 0])].into(),
            orders: Vec::new(),
            warnings: Vec::new(),
            ambiguous: BTreeSet::new(),
            sold: 0,
            seed,
            draws: Draws(seed),
            log: Vec::new(),
        }
    }

    pub fn trade(&mut self, habits: &[Habit], steps: usize) -> Result<(), String> {
        let result = (0..steps).try_for_each(|_| self.step(habits)).and_then(|()| self.check_sales());
        result.map_err(|violation| format!("seed {}: {violation}\n{}", self.seed, self.log.join("\n")))
    }

    fn step(&mut self, habits: &[Habit]) -> Result<(), String> {
        let item = self.draws.pick(&ITEMS);
        let habit = self.draws.pick(habits);
        let number = self.orders.len().saturating_sub(1 + self.draws.below(3) as usize);
        match self.draws.below(10) {
            _ if self.orders.is_empty() => self.sell(habit),
            0 => self.sell(habit),
            1..=2 => self.receive(item),
            3..=5 if habit == Habit::SwitchesTracking => self.switch_tracking(item),
            3..=5 if habit == Habit::ShipsFromBoth => self.ship_from_store(number),
            3..=5 if habit == Habit::ReportsAfterCounts => self.report_after_count(number)?,
            _ => self.edit_and_report(number, habits),
        }
        self.check_stock()
    }

    fn tell(&mut self, action: Action) {
        self.log.push(format!("{action:?}"));
        let outcome = self.shop.act(action);
        assert!(outcome.took_effect(), "seed {}: {outcome:?}", self.seed);
        if let Outcome::Reported(order) = outcome {
            self.warnings.extend(order.warnings.into_iter().filter(|warning| warning.time_ms == self.shop.now_ms));
        }
    }

    fn shelf(&mut self, item: u64, location: usize) -> &mut u64 {
        &mut self.shelves.get_mut(&item).unwrap()[location]
    }

    fn next_version(&mut self, number: usize) -> Action {
        let has_ids = self.seed % 2 == 1 && self.shop.replica.newest >= Level::Ten;
        self.orders[number].next_version(number, has_ids)
    }

    fn receive(&mut self, item: u64) {
        let location = self.draws.pick(&[0, 1, 1]);
        let units = 1 + self.draws.below(5);
        *self.shelf(item, location) += units;
        self.tell(arrive(item, Some(LOCATIONS[location]), units, None));
    }

    fn sell(&mut self, habit: Habit) {
        let mut order = MarketOrder { names_location: habit != Habit::ShipsFromAnywhere, ..MarketOrder::default() };
        order.location = self.draws.pick(&[0, 1]);
        for id in 0..=self.draws.below(2) {
            let item = self.draws.pick(&ITEMS);
            let quantity = 1 + self.draws.below(4);
            let sku = Some(format!("SKU-{item}"));
            order.lines.push(MarketLine { id, item, sku, quantity, price: 1000, ..MarketLine::default() });
            self.sold += quantity;
        }
        self.orders.push(order);
        let report = self.next_version(self.orders.len() - 1);
        self.tell(report);
    }

    /// Some versions are lost, and the others come in any order, some twice.
    fn edit_and_report(&mut self, number: usize, habits: &[Habit]) {
        let mut versions = Vec::new();
        for _ in 0..=self.draws.below(3) {
            let habit = self.draws.pick(habits);
            self.edit(number, habit);
            versions.push(self.next_version(number));
        }
        let newest = versions.len() as u64 - 1;
        for at in [self.draws.below(newest + 1), newest, self.draws.below(newest + 1)] {
            self.tell(versions[at as usize].clone());
        }
    }

    fn edit(&mut self, number: usize, habit: Habit) {
        let order = &mut self.orders[number];
        let at = self.draws.below(order.lines.len() as u64) as usize;
        let item = order.lines[at].item;
        match (self.draws.below(20), habit) {
            (0..=5, _) => self.ship_from_market(number, at),
            (6..=8, _) => self.take_back(number, at),
            (9, _) => order.cancelled = true,
            (10, _) => order.lines[at].quantity -= order.to_ship(&order.lines[at]).min(1),
            (11..=14, Habit::Renames) => {
                let sku = self.draws.one_in(2).then(|| format!("NEW-{item}"));
                order.lines.iter_mut().filter(|line| line.item == item).for_each(|line| line.sku.clone_from(&sku));
            }
            (11..=14, Habit::ShipsFromBoth) => order.lines[at].shipped += std::mem::take(&mut order.lines[at].untold),
            (11..=14, Habit::SplitsAndMerges) => order.split(at, &mut self.draws),
            (_, Habit::SplitsAndMerges) => order.merge(at),
            (_, Habit::ChangesLocations) if !order.has_parcel() => order.location = 1 - order.location,
            (_, Habit::CorrectsPrices) => order.lines[at].price = self.draws.pick(&[900, 1000, 1001]),
            _ => {}
        }
    }

    fn ship_from_market(&mut self, number: usize, at: usize) {
        let order = &mut self.orders[number];
        let item = order.lines[at].item;
        let shelves = self.shelves.get_mut(&item).unwrap();
        if !order.names_location && !order.has_parcel() {
            order.location = usize::from(shelves[0] == 0);
        }
        let is_evident = order.names_location || shelves[1 - order.location] == 0;
        let units = order.to_ship(&order.lines[at]).min(shelves[order.location]).min(1 + self.draws.below(2));
        if is_evident && units > 0 {
            shelves[order.location] -= units;
            order.lines[at].shipped += units;
            // The store takes this parcel for its own.
            if order.lines.iter().any(|line| line.item == item && line.untold > 0) {
                self.ambiguous.insert(item);
            }
        }
    }

    fn take_back(&mut self, number: usize, at: usize) {
        let order = &mut self.orders[number];
        let line = &mut order.lines[at];
        if line.returned < line.shipped {
            line.returned += 1;
            self.shelves.get_mut(&line.item).unwrap()[order.location] += 1;
        }
    }

    fn ship_from_store(&mut self, number: usize) {
        let order = &self.orders[number];
        let item = order.lines[0].item;
        let location = order.location;
        let units = order.to_ship(&order.lines[0]).min(self.shelves[&item][location]).min(2);
        let shipment = ship(channel_order_id("etsy", &number.to_string()), &[(item, units)], Some(LOCATIONS[location]));
        if units > 0 && self.shop.act(shipment.clone()).took_effect() {
            self.log.push(format!("{shipment:?}"));
            *self.shelf(item, location) -= units;
            self.orders[number].lines[0].untold += units;
        }
    }

    /// Before tracking starts again, the web shop sells a unit, which the packer takes from wherever one is.
    fn switch_tracking(&mut self, item: u64) {
        let is_tracked = self.shop.replica.catalogue.view.is_tracked(item);
        if let Some(location) = self.shelves[&item].iter().position(|units| *units > 0).filter(|_| !is_tracked) {
            let order = self.shop.ok(buy(&[(item, 1)]));
            *self.shelf(item, location) -= 1;
            self.tell(ship(order, &[], None));
        }
        let switch = edit_profile(item, |profile| profile.tracked = Some(!is_tracked));
        self.log.push(format!("{switch:?}"));
        let outcome = self.shop.act(switch);
        if !outcome.took_effect() {
            assert_eq!(fault(outcome), WarehouseFault::CountNeeded);
            self.track_by_count(item);
        }
    }

    fn track_by_count(&mut self, item: u64) {
        let Action::CountStock(mut count) = track_with_count(item, &LOCATIONS, 0) else { unreachable!() };
        for (row, units) in count.rows.iter_mut().zip(self.shelves[&item]) {
            row.on_hand = units;
        }
        count.accept_shortage = true;
        self.tell(Action::CountStock(count));
    }

    fn count(&mut self, item: u64) {
        for (code, units) in LOCATIONS.into_iter().zip(self.shelves[&item]) {
            self.tell(count_short(item, Some(code), units));
        }
    }

    /// A second count then puts the stock right, as the warning and the manual say.
    fn report_after_count(&mut self, number: usize) -> Result<(), String> {
        let item = self.orders[number].lines[0].item;
        if !self.is_certain(item) {
            return Ok(());
        }
        if self.draws.one_in(3) && self.orders[number].names_location {
            self.ship_from_market(number, 0);
        } else {
            self.take_back(number, 0);
        }
        self.count(item);
        let report = self.next_version(number);
        self.tell(report);
        self.check_offer(item)?;
        self.count(item);
        if self.is_certain(item) {
            self.warnings.retain(|warning| warning.item_number != item);
        }
        Ok(())
    }
}
