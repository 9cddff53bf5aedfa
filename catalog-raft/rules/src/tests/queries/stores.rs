//! Stores of any size with two years of orders, in which some values of each filter are common, and others rare.

use catalog_model::{
    CommandId, KeyOrigin, OrderId,
    v2::{Action, Cancellation, ChannelLine, Command, MAIN, NewItem, Return, SALES_STEP_MS, Sells, Shipment},
};

use super::filters::START_MS;
use crate::{
    MemoryStore,
    tests::{
        absent_units::{arrive, count_short, promise},
        channels::report,
        warehouse::{lines, location, purchase_from, shipments},
    },
};

const QUARTERS: u64 = 730 * 96;
pub const BESTSELLER: u64 = 1;
/// Only the rare orders have this item, and no other item is in its bucket of the index.
const RARE_ITEM: u64 = 100;
/// Only the rare orders have this item, but it shares its bucket with the bestseller.
const BESTSELLERS_NEIGHBOUR: u64 = 252;
const PLENTY: u64 = 1_000_000_000;
/// The indexer runs once for this many orders.
const ORDERS_PER_BATCH: u64 = 200;
/// The newest orders stay unindexed, as in a store that is selling.
const UNINDEXED_ORDERS: u64 = 10;

/// What has become of the ordinary orders.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Shape {
    Shipped,
    /// They are unshipped, and nothing is short.
    Backlog,
    /// They are unshipped, and all wait for the bestseller, of which no unit has arrived.
    Preorders,
    /// They are unshipped, and the newest few wait for the bestseller.
    Oversold,
    /// They are cancelled, and none came from the location `main`.
    Cancelled,
}

pub struct Builder {
    pub store: MemoryStore,
    pub time_ms: u64,
}

impl Builder {
    /// A store with items and locations, but no orders.
    pub fn new(shape: Shape) -> Self {
        let mut builder = Self { store: MemoryStore::new(), time_ms: START_MS };
        builder.act(shipments(true));
        builder.act(location("north", Some(Sells::Always), 2));
        builder.act(location("south", Some(Sells::Always), 3));
        for item in (1..=20).chain([RARE_ITEM, BESTSELLERS_NEIGHBOUR]) {
            builder.act(Action::AddItem(NewItem::new(Some(item), "Title".into(), "t".into(), 10, 0)));
            for code in [MAIN, "north", "south"] {
                // The location `north` stays rare in the journal too.
                if code == "north" && (2..=20).contains(&item) {
                    continue;
                }
                builder.act(match item == BESTSELLER && shape == Shape::Preorders {
                    true => promise(item, Some(code), PLENTY.cast_signed(), false),
                    false => arrive(item, Some(code), PLENTY, None),
                });
            }
        }
        builder
    }

    /// Applies an action that must take effect, in a log entry of its own.
    pub fn act(&mut self, action: Action) -> OrderId {
        let applied = self.store.catalogue().applied();
        let id = CommandId(applied.into());
        let answers = self.store.apply(self.time_ms, vec![Command::new(id, KeyOrigin::Made, applied, action)]).answers;
        assert!(answers[0].outcome.took_effect(), "{answers:?}");
        id
    }

    fn ship(&mut self, order: OrderId, units: &[(u64, u64)], reference: &str) {
        let mut shipment = Shipment::new(order, lines(units));
        shipment.reference = Some(reference.into());
        self.act(Action::Ship(shipment));
    }

    fn ordinary_order(&mut self, shape: Shape, number: u64) {
        let item = if number.is_multiple_of(2) || shape == Shape::Preorders { BESTSELLER } else { 2 + number % 19 };
        let code = if number.is_multiple_of(3) || shape == Shape::Cancelled { "south" } else { MAIN };
        let mut purchase = purchase_from(&[(item, 1)], &[code], true);
        purchase.buyer.customer = Some(if number % 5 < 2 { "common".into() } else { format!("c{number}").into() });
        purchase.reference = Some(number.to_string().into());
        purchase.channel = (number % 7 < 3).then(|| "web".into());
        let order = self.act(Action::Buy(purchase));
        match shape {
            Shape::Shipped => self.ship(order, &[], &format!("parcel {number}")),
            Shape::Cancelled => _ = self.act(Action::Cancel(Cancellation::new(order))),
            Shape::Backlog | Shape::Preorders | Shape::Oversold => {}
        }
    }

    fn rare_orders(&mut self) {
        let units = [(BESTSELLER, 1), (RARE_ITEM, 1), (BESTSELLERS_NEIGHBOUR, 1)];
        let mut purchase = purchase_from(&units, &["north"], true);
        purchase.buyer.customer = Some("rare".into());
        purchase.reference = Some("rare".into());
        purchase.channel = Some("fair".into());
        let [_, _, shipped, partly_returned, returned, cancelled] =
            [(); 6].map(|()| self.act(Action::Buy(purchase.clone())));
        self.ship(shipped, &[(RARE_ITEM, 1)], "rare");
        for (order, units) in [(partly_returned, &units[1..]), (returned, &units[..])] {
            let mut back = Return::new(order, lines(units), true);
            back.unshipped = true;
            self.act(Action::Return(back));
        }
        self.act(Action::Cancel(Cancellation::new(cancelled)));
        let mut unmatched = ChannelLine::new(1);
        unmatched.sku = Some("UNKNOWN".into());
        self.act(report("7", 1, &[unmatched]));
    }

    pub fn index(&mut self) {
        while let Some(batch) = self.store.reports().next_batch().unwrap() {
            self.store.write_index(&batch);
        }
    }
}

/// A store with `orders` ordinary orders at even intervals, and the rare orders in the middle of them.
pub fn store(shape: Shape, orders: u64) -> MemoryStore {
    let mut builder = Builder::new(shape);
    for number in 0..orders {
        builder.time_ms = START_MS + number * QUARTERS * SALES_STEP_MS / orders;
        if number == orders / 2 {
            builder.rare_orders();
        }
        builder.ordinary_order(shape, number);
        if (orders - number) % ORDERS_PER_BATCH == UNINDEXED_ORDERS {
            builder.index();
        }
    }
    if shape == Shape::Oversold {
        let catalogue = builder.store.catalogue();
        let committed = catalogue.selling.stock_at(&catalogue.view, BESTSELLER, &MAIN.into()).committed;
        builder.act(count_short(BESTSELLER, Some(MAIN), committed - 5));
        // An old order waits too, for a shelf that is short but not empty.
        builder.act(count_short(RARE_ITEM, Some("north"), 1));
    }
    builder.store
}
