//! What the careless merchant knows without asking the store. The shop sells one product from two locations.

use std::collections::BTreeSet;

use catalog_model::{
    CommandId, OrderId,
    v2::{Action, Sells},
};

use super::Lapse;
use crate::tests::{
    Level,
    draws::Draws,
    shop::{Shop, edit, edit_profile, set_currency},
    warehouse::{location, shipments, transfer},
};

pub(super) const SKU: &str = "MUG";
pub(super) const FIRST_PRICE: u64 = 50;

/// A violation of the store's guarantees.
pub(super) type Checked<T = ()> = Result<T, String>;

#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Shelf {
    /// All intact units that lie there, whether or not they are sold.
    pub units: u64,
    /// Those of them that the store cannot know of, because nobody has recorded or counted them yet.
    pub unrecorded: u64,
    pub promised: u64,
}

/// An order of the product, which one location supplies.
#[derive(Debug, Clone, Default)]
pub(super) struct Order {
    pub id: u128,
    /// The product gets a new number each time that it is withdrawn and added again.
    pub item: u64,
    pub location: usize,
    pub price: u64,
    /// The units that have not been returned: those at `price`, and the free gifts.
    pub kept: [u64; 2],
    pub to_ship: u64,
    pub with_customer: u64,
    /// The id and the units of the last shipment, unless it was cancelled.
    pub parcel: Option<(u64, u64)>,
    pub has_shipped: bool,
    /// Whether the store took the units off its shelf figure.
    pub was_followed: bool,
    pub paid: u64,
    pub returned: u64,
    pub refunded: u64,
    pub arrival: Option<Arrival>,
}

/// Shipped units that are back on the shelf, although their order does not say so yet.
#[derive(Debug, Clone, Copy)]
pub(super) struct Arrival {
    pub cause: Cause,
    pub units: u64,
    pub was_counted: bool,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Cause {
    Return,
    CancelledOrder,
    CancelledShipment(u64),
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Hold {
    pub id: OrderId,
    pub item: u64,
    pub location: usize,
    pub names_location: bool,
    pub units: u64,
    pub price: u64,
}

pub(super) struct Merchant {
    pub shop: Shop,
    pub draws: Draws,
    pub lapses: Vec<Lapse>,
    pub has_shipments: bool,
    pub item: u64,
    pub is_tracked: bool,
    /// In the shop's present currency.
    pub price: u64,
    pub shelves: [Shelf; 2],
    pub orders: Vec<Order>,
    /// The holds that are live.
    pub holds: Vec<Hold>,
    /// The writes that took effect, with their keys.
    pub writes: Vec<(CommandId, Action)>,
    /// Each kind of refusal that the merchant has answered, with the kind of request.
    pub refusals: BTreeSet<String>,
    pub log: Vec<String>,
}

impl Order {
    pub fn id(&self) -> OrderId {
        CommandId(self.id)
    }
}

impl Merchant {
    /// Two seeds in three have shipments.
    pub fn new(seed: u64, level: Level, lapses: &[Lapse]) -> Self {
        let has_shipments = !seed.is_multiple_of(3);
        let mut shop = Shop::new(&[7]);
        shop.set_level(level);
        shop.ok(shipments(has_shipments));
        shop.ok(set_currency("EUR"));
        shop.ok(location("north", Some(Sells::Always), 2));
        shop.ok(transfer("main", "north", &[(1, 3)]));
        shop.ok(edit_profile(1, |profile| profile.sku = Some(Some(SKU.into()))));
        shop.ok(edit(1, |patch| patch.cost = Some(FIRST_PRICE)));
        Self {
            shop,
            draws: Draws(seed),
            lapses: lapses.to_vec(),
            has_shipments,
            item: 1,
            is_tracked: true,
            price: FIRST_PRICE,
            shelves: [4, 3].map(|units| Shelf { units, ..Shelf::default() }),
            orders: Vec::new(),
            holds: Vec::new(),
            writes: Vec::new(),
            refusals: BTreeSet::new(),
            log: Vec::new(),
        }
    }

    pub fn step(&mut self) -> Checked {
        let at = self.draws.below(2) as usize;
        match self.draws.below(40) {
            0..=4 => self.sell_online(at),
            5..=6 => self.sell_at_till(at),
            7..=8 => self.hold(at),
            9..=10 => self.end_hold(at),
            11..=13 => self.receive(at),
            14 => self.promise_or_carry(at),
            15..=17 => self.count(at),
            18..=19 => self.lose(at),
            20 => self.switch_tracking(),
            21 if self.draws.one_in(3) => self.change_currency(),
            21 => self.replace_item(),
            22 => self.retry_days_later(),
            _ => self.attend_to_order(),
        }?;
        self.forget_ended_holds();
        self.check()
    }

    fn attend_to_order(&mut self) -> Checked {
        let open = self.orders.iter().enumerate().filter(|(_, order)| order.to_ship + order.with_customer > 0);
        let recent: Vec<_> = open.map(|(number, _)| number).rev().take(3).collect();
        if recent.is_empty() {
            return Ok(());
        }
        let number = self.draws.pick(&recent);
        if self.orders[number].arrival.is_some() {
            return self.record_arrival(number);
        }
        match self.draws.below(16) {
            0..=4 => self.ship(number),
            5..=6 => self.get_back(number, Cause::Return),
            7 => self.get_back(number, Cause::CancelledOrder),
            8..=9 => self.get_parcel_back(number),
            10 => self.cancel_without_goods(number),
            11 => self.take_back_damaged(number),
            12 => self.take_back_unshipped(number),
            13..=14 => self.write_off(number),
            _ => self.refund(number),
        }
    }

    /// The units that a location has to ship, of the items that `is_meant` accepts.
    pub fn to_ship(&self, at: usize, is_meant: impl Fn(u64) -> bool) -> u64 {
        let orders = self.orders.iter().filter(|order| order.location == at && is_meant(order.item));
        orders.map(|order| order.to_ship).sum()
    }

    /// The units that orders and holds claim at a location, of the items that `is_meant` accepts.
    pub fn claimed(&self, at: usize, is_meant: impl Fn(u64) -> bool) -> u64 {
        let holds = self.holds.iter().filter(|hold| hold.location == at && is_meant(hold.item));
        holds.map(|hold| hold.units).sum::<u64>() + self.to_ship(at, &is_meant)
    }

    /// The units on a shelf that belong to the orders and holds of withdrawn items.
    pub fn of_withdrawn(&self, at: usize) -> u64 {
        self.claimed(at, |item| item != self.item)
    }

    /// The units of the present item on a shelf that the store has been told of.
    pub fn recorded(&self, at: usize) -> u64 {
        self.shelves[at].units - self.shelves[at].unrecorded - self.of_withdrawn(at)
    }

    /// The recorded units on a shelf that nobody claims. Negative if the shelf has too few.
    pub fn spare(&self, at: usize) -> i64 {
        self.recorded(at).cast_signed() - self.claimed(at, |item| item == self.item).cast_signed()
    }

    /// Takes units of the present item off a shelf.
    pub fn hand_over(&mut self, at: usize, units: u64) -> Checked {
        if self.recorded(at) < units {
            return Err(format!("{units} units are to leave shelf {at}, which is {:?}", self.shelves[at]));
        }
        self.shelves[at].units -= units;
        Ok(())
    }

    /// Notes that an order or a hold no longer claims units. Those of a withdrawn item go back to the others, which
    /// only a count tells the store.
    pub fn set_free(&mut self, item: u64, at: usize, units: u64) {
        if item != self.item {
            self.shelves[at].unrecorded += units;
        }
    }

    /// Holds also end by time and by counts, which the store decides.
    pub fn forget_ended_holds(&mut self) {
        for hold in std::mem::take(&mut self.holds) {
            if self.shop.replica.catalogue.selling.holds.get(hold.id).is_some_and(|stored| !stored.has_ended) {
                self.holds.push(hold);
            } else {
                self.set_free(hold.item, hold.location, hold.units);
            }
        }
    }
}
