//! No command or query trips an overflow check. Releases have these checks, and a command that tripped one would stop
//! every replica.
//!
//! Commands and queries are generated from their types, so they include every field. Names mostly refer to what exists,
//! numbers lie at the limits, and some commands are repeated until a sum of the largest quantities would exceed 64
//! bits.

use std::collections::BTreeSet;

use catalog_model::{
    CommandId, Existing, KeyOrigin, MAX_NUMBER,
    v2::{
        Action, Cancellation, ChannelLine, Command, LocationChange, NewItem, NewPart, Outcome, ReadScope,
        SALES_STEP_MS, Shipment, ShopPatch, channel_order_id,
    },
};
use fuzzing::{
    field_paths,
    generator::{Choices, Path, generate},
};
use proptest::{
    prelude::*,
    test_runner::{RngAlgorithm, TestRng},
};

use super::{
    channels::report,
    warehouse::{ship, shipments},
};
use crate::{Level, MemoryStore, reports::check_sales_query};

const STEPS: usize = 400;
const REPEATS: usize = (u64::MAX / MAX_NUMBER) as usize + 2;
pub(super) const VALID: [u64; 10] = [0, 1, 1, 1, 2, 1 << 26, MAX_NUMBER / 2, MAX_NUMBER - 1, MAX_NUMBER, MAX_NUMBER];
/// As signed numbers, the last three are the most negative one, the lowest valid one, and -1.
pub(super) const EDGES: [u64; 7] =
    [0, u32::MAX as u64, MAX_NUMBER + 1, i64::MAX as u64, 1 << 63, MAX_NUMBER.wrapping_neg(), u64::MAX];
const LOCATIONS: [&str; 3] = ["main", "north", "south"];

struct Run {
    random: TestRng,
    store: MemoryStore,
    now_ms: u64,
    last_id: u128,
    /// The ids that later commands can refer to.
    holds: Vec<CommandId>,
    orders: Vec<CommandId>,
    shipped: Vec<CommandId>,
}

impl Run {
    fn below(&mut self, end: usize) -> usize {
        self.random.next_u32() as usize % end
    }

    fn pick<T: Copy>(&mut self, values: &[T]) -> T {
        values[self.below(values.len())]
    }

    /// Applies the actions as one entry, and returns whether all took effect.
    fn submit(&mut self, actions: impl IntoIterator<Item = Action>) -> bool {
        let commands = Vec::from_iter(actions.into_iter().map(|action| {
            self.last_id += 1;
            Command::new(CommandId(self.last_id), KeyOrigin::Made, self.store.catalogue().applied(), action)
        }));
        let cached = super::stock_events::CachedStock::of(self.store.catalogue());
        let applied = self.store.submit(self.now_ms, commands);
        cached.check(self.store.catalogue(), &applied);
        let answers = applied.answers;
        for answer in &answers {
            match &answer.outcome {
                Outcome::Held(details) => self.holds.push(details.hold.id),
                Outcome::Placed(details) | Outcome::Reported(details) => self.orders.push(details.order.id),
                Outcome::Shipped(details) => self.shipped.push(details.order.id),
                _ => {}
            }
        }
        answers.iter().all(|answer| answer.outcome.took_effect())
    }

    /// Free items can be bought in any quantity without exceeding the limit on an order's total.
    fn stock_up(&mut self) {
        for (number, cost, is_tracked) in [(1, 0, true), (2, 0, false), (3, 1, true), (4, MAX_NUMBER, false)] {
            let mut item = NewItem::new(Some(number), "a".into(), "a".into(), cost, MAX_NUMBER);
            let profile = item.profile.get_or_insert_default();
            (profile.sku, profile.tracked) = (Some(Some(number.to_string().into())), Some(is_tracked));
            assert!(self.submit([Action::AddItem(item)]));
        }
        let mut kit = NewItem::new(Some(6), "a".into(), "a".into(), self.pick(&VALID), 0);
        let parts = [self.pick(&[1, 3]), self.pick(&[2, 2, 4])].map(|part| NewPart::new(part, self.pick(&VALID[1..7])));
        kit.profile.get_or_insert_default().parts = Some(parts.into());
        assert_eq!(self.submit([Action::AddItem(kit)]), self.store.level >= Level::Ten);
        let mut shop = ShopPatch::default();
        shop.shipments = Some(self.below(3) > 0);
        self.submit([Action::ChangeShop(shop)]);
        let locations = &LOCATIONS[..self.pick(&[0, 3, 3])];
        self.submit(locations.iter().map(|code| Action::ChangeLocation(LocationChange::new((*code).into()))));
    }

    /// Repeats a purchase, or any other action, beside what refills the stock and what follows a purchase.
    fn repeat(&mut self, action: &Action) {
        let (item, refill) = (self.pick(&[1, 3]), self.below(2) == 0);
        let follow_up = self.below(4);
        let mut actions = Vec::new();
        for round in 0..REPEATS {
            actions.extend(
                refill.then(|| super::shop::edit(item, |patch| patch.add_quantity = Some(MAX_NUMBER.cast_signed()))),
            );
            let mut action = action.clone();
            if let Action::Hold(hold) = &mut action
                && hold.wait.is_some()
            {
                // A customer has only one place in a list.
                hold.purchase.buyer.customer = Some(round.to_string().into());
            }
            if let Action::ReportOrder(report) = &mut action {
                report.number = round.to_string().into();
            }
            actions.push(action);
            let id = CommandId(self.last_id + actions.len() as u128);
            actions.extend(match follow_up {
                0 => Some(Action::BuyHold { hold: id }),
                1 => Some(Action::Ship(Shipment::new(id, Vec::new()))),
                _ => None,
            });
        }
        let first = self.last_id + 1;
        self.submit(actions);
        if self.below(3) == 0 {
            self.submit((first..=self.last_id).map(|id| Action::Cancel(Cancellation::new(CommandId(id)))));
        }
    }

    fn read(&mut self) {
        let mut scope = generate(self).unwrap();
        if let ReadScope::Sales(query) = &mut scope {
            query.bounds_ms =
                vec![0, self.pick(&[self.now_ms * 2, MAX_NUMBER, u64::MAX]) / SALES_STEP_MS * SALES_STEP_MS];
            // A replica refuses these before it reads.
            if check_sales_query(query).is_err() {
                return;
            }
        }
        self.store.read(&scope);
    }
}

/// The innermost name that says what a part means.
pub(super) fn field(path: &Path) -> &'static str {
    path.iter().rfind(|name| !["0", "1"].contains(name)).unwrap_or(&"")
}

impl Choices for Run {
    fn number(&mut self, path: &Path) -> u64 {
        if self.below(12) == 0 {
            return self.pick(&EDGES);
        }
        match field(path) {
            "item_number" if path[0] == "LoadItems" => self.pick(&[9, MAX_NUMBER]),
            "item_number" | "item" | "numbers" | "Item" | "Stock" | "WaitingList" => {
                self.pick(&[1, 1, 2, 2, 3, 4, 5, 6])
            }
            "shipment" => 1,
            "erase_after_days" => self.pick(&[1, 36_500]),
            "sequence" => self.store.catalogue().meta().retention.map_or(0, |retention| retention.sequence),
            "version" if path[0] == "ReportOrder" => self.last_id as u64,
            "shipped" | "returned" | "unit_cost" if self.below(3) > 0 => 0,
            "add_quantity" if self.below(2) == 0 => self.pick(&VALID).wrapping_neg(),
            "opens_at_ms" => self.now_ms + 5_000,
            "limit" | "item_limit" => self.pick(&[1, 1_000]),
            name if name.ends_with("seconds") => self.pick(&[1, 60, 86_400]),
            _ => self.pick(&VALID),
        }
    }

    fn id(&mut self, path: &Path) -> u128 {
        let (back, is_any) = (self.below(3), self.below(6) == 0);
        let ids = match (path[0], field(path)) {
            (_, "hold" | "replaces" | "Hold") => &self.holds,
            _ if is_any => &self.holds,
            ("ChangeShipment", _) => &self.shipped,
            _ => &self.orders,
        };
        ids.get(ids.len().saturating_sub(back + 1)).map_or(u128::MAX, |id| id.0)
    }

    fn text(&mut self, path: &Path) -> String {
        let texts: &[&str] = match field(path) {
            _ if self.below(50) == 0 => &["", "\u{1f600}", "18446744073709551616"],
            "location" | "locations" | "elsewhere" | "code" | "from" | "to" => &LOCATIONS,
            "sku" | "skus" => &["1", "2", "3", "4"],
            "line" => &["1", "1", "2"],
            "currency" => &["EUR", "JPY"],
            _ => &["a", "b"],
        };
        self.pick(texts).to_owned()
    }

    fn flag(&mut self, path: &Path) -> bool {
        let is_common = ["cancel", "restock", "tracked", "on_sale", "accept_shortage"].contains(&field(path));
        // Without these answers, level 12 refuses most counts and returns.
        match (path[0], field(path)) {
            (_, "overwrite" | "without_withdrawn" | "states_restock" | "keep_prices" | "may_presume")
            | ("Return", "shipped") => return self.below(4) > 0,
            // A store that is mostly closed would try few orders.
            ("ChangeShop", "close") => return self.below(20) == 0,
            ("CountStock", "tracked") => return self.store.level >= Level::Twelve && self.below(4) == 0,
            ("CountStock", "without_committed") if self.store.level >= Level::Twelve => return self.below(4) > 0,
            _ => {}
        }
        self.below(if is_common { 2 } else { 5 }) == 0
    }

    fn is_some(&mut self, path: &Path) -> bool {
        let is_common = ["customer", "wait", "sells", "item_number", "add_quantity", "profile", "tracked", "location"]
            .contains(&field(path));
        let is_answer =
            self.store.level >= Level::Twelve && ["restock_shipped", "missing", "restock"].contains(&field(path));
        self.below(if is_common || is_answer { 2 } else { 6 }) == 0
    }

    fn length(&mut self, path: &Path) -> usize {
        match field(path) {
            _ if self.below(200) == 0 && path.len() < 4 => self.pick(&[100, 100, REPEATS]),
            // They would have most purchases refused at earlier levels.
            "line_terms" | "positions" | "basket_lines" if self.store.level < Level::Ten => 0,
            "locations" if path[0].starts_with("BuyHold") => {
                usize::from(self.store.level >= Level::Twelve && self.below(4) == 0)
            }
            "lines" if ["Ship", "Return", "Reallocate"].contains(&path[0]) => self.below(2),
            "lines" | "rows" | "items" | "locations" => self.pick(&[0, 1, 1, 1, 2]),
            _ => self.pick(&[0, 0, 0, 0, 1]),
        }
    }

    fn variant(&mut self, _: &Path, names: &[&str]) -> usize {
        // Most other commands need an order or a hold, and all need items.
        let weight = |name: &str| match name {
            "WithdrawItem" => 1,
            "Buy" | "Hold" => 80,
            "ChangeItem" | "CountStock" | "ReportOrder" => 40,
            "Ship" | "ChangeShipment" | "Reallocate" | "Return" | "Refund" | "Transfer" => 20,
            _ => 8,
        };
        self.pick(&Vec::from_iter(names.iter().enumerate().flat_map(|(at, name)| vec![at; weight(name)])))
    }
}

/// Returns the kinds of actions that took effect.
pub(super) fn run(seed: u64) -> BTreeSet<String> {
    let level = [Level::NEWEST, Level::NEWEST, Level::Seven, Level::Six, Level::Eleven][seed as usize % 5];
    let random = TestRng::from_seed(RngAlgorithm::ChaCha, &seed.to_le_bytes().repeat(4));
    let mut run = Run {
        random,
        store: MemoryStore::at_level(level),
        now_ms: 1_700_000_000_000,
        last_id: 0,
        holds: Vec::new(),
        orders: Vec::new(),
        shipped: Vec::new(),
    };
    run.stock_up();
    let (mut effective, mut repeats_left) = (BTreeSet::new(), 2);
    for _ in 0..STEPS {
        run.now_ms += run.pick(&[0, 1, 1_000, 86_400_000]);
        let action: Action = generate(&mut run).unwrap();
        if run.submit([action.clone()]) {
            let text = format!("{action:?}");
            effective.extend(text.split(['(', ' ']).next().map(str::to_owned));
            if repeats_left > 0
                && action.line_count() < 3
                && action.weight() < 9
                && text.contains(&format!("quantity: {MAX_NUMBER}"))
                && run.below(3) == 0
            {
                repeats_left -= 1;
                run.repeat(&action);
            }
        }
        run.read();
    }
    effective
}

#[test]
fn no_request_overflows() {
    let setting = |name, default: u64| std::env::var(name).map_or(default, |text| text.parse().unwrap());
    let first = setting("TESTS_SEED", 1);
    let (mut effective, mut failed) = (BTreeSet::new(), Vec::new());
    for seed in first..first + setting("PROPTEST_CASES", 100) {
        match std::panic::catch_unwind(|| run(seed)) {
            Ok(kinds) => effective.extend(kinds),
            Err(_) => failed.push(seed),
        }
    }
    assert!(failed.is_empty(), "repeat with TESTS_SEED set to one of {failed:?}");
    let kinds = BTreeSet::from_iter(field_paths::<Action>().iter().map(|path| path[0]));
    let refused = Vec::from_iter(kinds.into_iter().filter(|kind| !effective.contains(*kind)));
    // Subscriptions have no quantities or prices.
    assert!(refused.iter().all(|kind| kind.ends_with("Webhook")), "these rules were not reached: {refused:?}");
}

/// The generated commands have too few items for this.
#[test]
fn a_channels_order_ships_more_units_over_its_versions_than_64_bits_hold() {
    let mut store = MemoryStore::at_level(Level::Nine);
    let mut applied = 0_u64;
    let mut send = |action| {
        let command = Command::new(CommandId(u128::from(applied) + 1), KeyOrigin::Made, applied, action);
        applied += 1;
        let outcome = store.submit(0, vec![command]).answers.remove(0).outcome;
        assert!(outcome.took_effect(), "{outcome:?}");
    };
    let item = |number| NewItem::new(Some(number), "Free".into(), "t".into(), 0, MAX_NUMBER);
    let line = |number| {
        let mut line = ChannelLine::new(MAX_NUMBER);
        line.item_number = Some(number);
        line
    };
    send(shipments(true));
    for version in 1..=22 {
        let numbers = version * 100..(version + 1) * 100;
        let items = numbers.clone().map(item).collect();
        send(Action::ImportItems { items, existing: Existing::Update });
        send(report("1", version, &Vec::from_iter(numbers.map(line))));
        send(ship(channel_order_id("etsy", "1"), &[], None));
    }
}
