//! How the careless merchant sells and ships: online, through holds, and at the till of each location.

use catalog_model::v2::{Action, Allocation, HoldPurchase, LineTerms, NewHold, OrderDetails, Outcome, Purchase};

use super::{
    Lapse,
    requests::done,
    world::{Checked, Hold, Merchant, Order},
};
use crate::tests::{
    merchant::market::LOCATIONS,
    warehouse::{purchase_from, ship},
};

/// The ids of an order's line at the list price, and of its line with a free gift.
pub(super) const LINES: [&str; 2] = ["paid", "gift"];

fn location_of(from: &[Allocation]) -> usize {
    usize::from(from.first().is_some_and(|units| *units.location == *LOCATIONS[1]))
}

/// Units at the list price and free gifts, all from one location.
fn purchase(item: u64, [units, gifts]: [u64; 2], location: Option<&str>) -> Purchase {
    let lines = [(item, units), (item, gifts)];
    let mut purchase = purchase_from(&lines[..=usize::from(gifts > 0)], location.as_slice(), false);
    if gifts > 0 {
        for (id, total) in LINES.into_iter().zip([None, Some(0)]) {
            let mut terms = LineTerms::new();
            terms.id = Some(id.into());
            terms.total = total;
            purchase.line_terms.push(terms);
        }
    }
    purchase
}

impl Merchant {
    fn draw_basket(&mut self) -> [u64; 2] {
        [1 + self.draws.below(2), self.draws.one_in(3).into()]
    }

    /// The store decides about a tracked item. Of an untracked one, the merchant sells only what the shelf can spare.
    fn may_offer(&self, at: usize, units: u64) -> bool {
        self.is_tracked || self.spare(at) >= units.cast_signed()
    }

    /// A web shop names a location only if the customer collects the goods, or if the store cannot know their place.
    fn draw_location(&mut self, at: usize) -> Option<&'static str> {
        (self.draws.one_in(3) || !self.is_tracked).then_some(LOCATIONS[at])
    }

    fn note_order(&mut self, details: &OrderDetails, price: u64, kept: [u64; 2]) -> usize {
        self.orders.push(Order {
            id: details.order.id.0,
            item: details.order.lines[0].item_number,
            location: location_of(&details.from),
            price,
            kept,
            to_ship: kept.iter().sum(),
            was_followed: self.is_tracked || self.has_shipments,
            paid: price * kept[0],
            ..Order::default()
        });
        self.orders.len() - 1
    }

    /// Takes units of an order off a shelf, and gives them to the customer.
    fn send_off(&mut self, number: usize, at: usize, units: u64) -> Checked {
        if self.orders[number].item == self.item {
            self.hand_over(at, units)?;
        } else {
            self.shelves[at].units -= units;
        }
        let order = &mut self.orders[number];
        order.to_ship -= units;
        order.with_customer += units;
        order.has_shipped = true;
        Ok(())
    }

    /// Without shipments, the packer takes the units at once from the shelf that the order names.
    fn pack_unless_shipments(&mut self, number: usize) -> Checked {
        let Order { location, to_ship, .. } = self.orders[number];
        if self.has_shipments { Ok(()) } else { self.send_off(number, location, to_ship) }
    }

    pub fn sell_online(&mut self, at: usize) -> Checked {
        let basket = self.draw_basket();
        let location = self.draw_location(at);
        if self.may_offer(at, basket.iter().sum())
            && let Outcome::Placed(details) = self.send(Action::Buy(purchase(self.item, basket, location)))
        {
            let number = self.note_order(&details, self.price, basket);
            self.pack_unless_shipments(number)?;
        }
        Ok(())
    }

    pub fn sell_at_till(&mut self, at: usize) -> Checked {
        let basket = self.draw_basket();
        let units: u64 = basket.iter().sum();
        if self.spare(at) < units.cast_signed() {
            return Ok(());
        }
        let item = self.item;
        let outcome = self.ask(|open| {
            let mut sale = purchase(item, basket, open.answer(Lapse::Till, LOCATIONS[at]));
            sale.shipped = true;
            Action::Buy(sale)
        })?;
        let Outcome::Placed(details) = outcome else { return Ok(()) };
        let number = self.note_order(&details, self.price, basket);
        self.send_off(number, at, units)
    }

    pub fn hold(&mut self, at: usize) -> Checked {
        let units = 1 + self.draws.below(2);
        let location = self.draw_location(at);
        let request = Action::Hold(NewHold::new(purchase(self.item, [units, 0], location), 3_600));
        if self.may_offer(at, units)
            && let Outcome::Held(details) = self.send(request)
        {
            self.holds.push(Hold {
                id: details.hold.id,
                item: self.item,
                location: location_of(&details.from),
                names_location: location.is_some(),
                units,
                price: self.price,
            });
        }
        Ok(())
    }

    /// The customer gives the hold up, pays online, or pays at the till of location `at`.
    pub fn end_hold(&mut self, at: usize) -> Checked {
        let Some(hold) = self.holds.pop() else { return Ok(()) };
        match self.draws.below(5) {
            0 => {
                self.set_free(hold.item, hold.location, hold.units);
                self.tell(Action::ReleaseHold { hold: hold.id })
            }
            1..=2 => {
                let outcome = self.send(Action::BuyHold { hold: hold.id });
                let Outcome::Placed(details) = outcome else { return done(&outcome) };
                let number = self.note_order(&details, hold.price, [hold.units, 0]);
                self.pack_unless_shipments(number)
            }
            _ => self.buy_hold_at_till(hold, at),
        }
    }

    fn buy_hold_at_till(&mut self, hold: Hold, at: usize) -> Checked {
        // Before the upgrade, a careful merchant has no way to name the till, and so sends the customer to the hold.
        let may_differ = !self.is_before_upgrade() || self.lapses.contains(&Lapse::Till);
        let at = if may_differ && !hold.names_location && hold.item == self.item { at } else { hold.location };
        let can_name = !self.is_before_upgrade();
        if hold.item == self.item && self.spare(at) < hold.units.cast_signed() {
            self.holds.push(hold);
            return Ok(());
        }
        let outcome = self.ask(|open| {
            let mut purchase = HoldPurchase::new(hold.id);
            purchase.shipped = true;
            if can_name && !open.omits(Lapse::Till) {
                purchase.locations.push(LOCATIONS[at].into());
            }
            Action::BuyHoldWith(purchase)
        })?;
        let Outcome::Placed(details) = outcome else {
            self.holds.push(hold);
            return Ok(());
        };
        let number = self.note_order(&details, hold.price, [hold.units, 0]);
        self.send_off(number, at, hold.units)
    }

    pub fn ship(&mut self, number: usize) -> Checked {
        let Order { item, location, to_ship, .. } = self.orders[number];
        let units = to_ship.min(self.draws.pick(&[1, 1, 2]));
        if units == 0 || (item == self.item && self.recorded(location) < units) {
            return Ok(());
        }
        let outcome = self.send(ship(self.orders[number].id(), &[(item, units)], None));
        let Outcome::Shipped(details) = outcome else { return done(&outcome) };
        let shipment = details.shipping.unwrap().shipments.last().unwrap().id;
        self.orders[number].parcel = Some((shipment, units));
        self.send_off(number, location, units)
    }
}
