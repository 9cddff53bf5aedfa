//! How the careless merchant takes units back and pays money back. Goods may reach the shelf before that is recorded.

use catalog_model::v2::{Action, LineReturn, Reallocation, Refund, Return, ShipmentChange};

use super::{
    Lapse,
    requests::{Omissions, done},
    sales::LINES,
    world::{Arrival, Cause, Checked, Merchant, Order},
};
use crate::tests::{merchant::market::LOCATIONS, sold_units::cancel, warehouse::lines};

/// What really became of the one unit that a return is about.
#[derive(Clone, Copy, PartialEq)]
enum Fate {
    BackOnShelf { was_counted: bool },
    BackDamaged,
    NeverLeft,
    WrittenOff { was_missing: bool },
}

impl Order {
    /// Books the value of returned units, which cannot exceed what the customer has not got back yet.
    fn credit(&mut self, line: usize, units: u64) {
        let value = if line == 0 { units * self.price } else { 0 };
        self.kept[line] -= units;
        self.returned += value.min(self.paid - self.returned - self.refunded);
    }

    fn return_of(&self, line: usize, fate: Fate, open: &Omissions) -> Action {
        let mut request = Return::new(self.id(), lines(&[(self.item, 1)]), true);
        if self.kept[1] > 0 && !open.omits(Lapse::Line) {
            request.lines.clear();
            request.basket_lines.push(LineReturn::new(LINES[line].into(), 1));
        }
        if !open.omits(Lapse::Unshipped) {
            request.unshipped = matches!(fate, Fate::NeverLeft | Fate::WrittenOff { .. });
            request.shipped = !request.unshipped;
        }
        let restock = match fate {
            Fate::BackOnShelf { was_counted } => open.answer(Lapse::Counted, !was_counted),
            Fate::NeverLeft => open.answer(Lapse::Counted, true),
            Fate::BackDamaged | Fate::WrittenOff { .. } => Some(false),
        };
        request.restock = restock.unwrap_or(true);
        request.states_restock = restock.is_some();
        if let Fate::WrittenOff { was_missing } = fate {
            request.missing = open.answer(Lapse::Missing, was_missing);
        }
        Action::Return(request)
    }
}

impl Merchant {
    fn record_return(&mut self, number: usize, fate: Fate) -> Checked {
        let order = self.orders[number].clone();
        let line = usize::from(order.kept[0] == 0 || (order.kept[1] > 0 && self.draws.one_in(2)));
        done(&self.ask(|open| order.return_of(line, fate, open))?)?;
        let order = &mut self.orders[number];
        order.credit(line, 1);
        match fate {
            Fate::BackOnShelf { .. } | Fate::BackDamaged => order.with_customer -= 1,
            Fate::NeverLeft | Fate::WrittenOff { .. } => order.to_ship -= 1,
        }
        Ok(())
    }

    /// `are_back` says whether the shipped units are on the shelf, and `were_counted` whether a count has found them.
    fn record_cancellation(&mut self, number: usize, are_back: bool, were_counted: bool) -> Checked {
        let Order { item, location, to_ship, kept, .. } = self.orders[number];
        let id = self.orders[number].id();
        let has_shipments = self.has_shipments;
        done(&self.ask(|open| {
            // One field answers both questions. Without shipments, a cancellation means that the goods have not left.
            let is_open = if has_shipments {
                open.omits(Lapse::ParcelBack) && (open.omits(Lapse::Counted) || !are_back)
            } else {
                open.omits(Lapse::Counted) && are_back
            };
            cancel(id, (!is_open).then_some(are_back && !were_counted))
        })?)?;
        let order = &mut self.orders[number];
        order.credit(0, kept[0]);
        order.credit(1, kept[1]);
        order.to_ship = 0;
        order.with_customer = 0;
        self.set_free(item, location, to_ship);
        Ok(())
    }

    fn record_cancelled_shipment(&mut self, number: usize, shipment: u64, arrival: Arrival) -> Checked {
        let id = self.orders[number].id();
        let can_deny = !self.is_before_upgrade();
        let mut open = self.omissions();
        let outcome = self.ask_with(&mut open, |open| {
            let mut change = ShipmentChange::new(id, shipment);
            change.cancel = true;
            change.restock = open.answer(Lapse::Counted, !arrival.was_counted).filter(|restock| *restock || can_deny);
            Action::ChangeShipment(change)
        })?;
        done(&outcome)?;
        let order = &mut self.orders[number];
        order.parcel = None;
        order.with_customer -= arrival.units;
        order.to_ship += arrival.units;
        let location = order.location;
        // Before the upgrade, only another count can say that the last one included the parcel.
        if arrival.was_counted && !can_deny && !open.omits(Lapse::Counted) {
            self.count_at_once(location)?;
        }
        Ok(())
    }

    /// Shipped units come back, and somebody puts them on the shelf. Half the time, the record follows only later.
    pub fn get_back(&mut self, number: usize, cause: Cause) -> Checked {
        let order = &mut self.orders[number];
        let units = match cause {
            Cause::Return => 1,
            Cause::CancelledOrder => order.with_customer,
            Cause::CancelledShipment(_) => order.parcel.unwrap().1,
        };
        if units > order.with_customer {
            return Ok(());
        }
        order.arrival = Some(Arrival { cause, units, was_counted: false });
        let location = order.location;
        self.shelves[location].units += units;
        self.shelves[location].unrecorded += units;
        self.log.push(format!("{units} units of order {} are back on shelf {location}", order.id));
        // The store cannot ask whether the count of one item has included the parcel of another, withdrawn one.
        let is_urgent = order.item != self.item && matches!(cause, Cause::CancelledShipment(_));
        match self.draws.below(4) {
            _ if is_urgent => self.record_arrival(number),
            0..=1 => self.record_arrival(number),
            2 => self.count(location),
            _ => Ok(()),
        }
    }

    pub fn get_parcel_back(&mut self, number: usize) -> Checked {
        let Some((shipment, _)) = self.orders[number].parcel else { return Ok(()) };
        self.get_back(number, Cause::CancelledShipment(shipment))
    }

    pub fn record_arrival(&mut self, number: usize) -> Checked {
        let Order { item, location, was_followed, .. } = self.orders[number];
        let arrival @ Arrival { cause, units, was_counted } = self.orders[number].arrival.take().unwrap();
        // Only a count finds the returned units of a withdrawn item or, before the upgrade, of a sale that took none.
        let is_restocked = item == self.item && (was_followed || !self.is_before_upgrade());
        if !was_counted && (is_restocked || matches!(cause, Cause::CancelledShipment(_))) {
            self.shelves[location].unrecorded -= units;
        }
        match cause {
            Cause::Return => self.record_return(number, Fate::BackOnShelf { was_counted }),
            Cause::CancelledOrder => self.record_cancellation(number, true, was_counted),
            Cause::CancelledShipment(shipment) => self.record_cancelled_shipment(number, shipment, arrival),
        }
    }

    /// The customer keeps whatever has been shipped.
    pub fn cancel_without_goods(&mut self, number: usize) -> Checked {
        self.record_cancellation(number, false, false)
    }

    pub fn take_back_damaged(&mut self, number: usize) -> Checked {
        if self.orders[number].with_customer == 0 { Ok(()) } else { self.record_return(number, Fate::BackDamaged) }
    }

    pub fn take_back_unshipped(&mut self, number: usize) -> Checked {
        let Order { item, location, to_ship, .. } = self.orders[number];
        if to_ship > 0 {
            self.record_return(number, Fate::NeverLeft)?;
            self.set_free(item, location, 1);
        }
        Ok(())
    }

    /// The packer finds sold units damaged, or finds too few. The customer is served from the other shelf, or is paid
    /// back for one unit.
    pub fn write_off(&mut self, number: usize) -> Checked {
        let Order { item, location, to_ship, has_shipped, .. } = self.orders[number];
        let other = 1 - location;
        let is_served = !has_shipped && self.spare(other) >= to_ship.cast_signed() && !self.draws.one_in(3);
        let units = if is_served { to_ship } else { 1 };
        let shortage = (self.spare(location) + self.shelves[location].promised.cast_signed()).min(0).unsigned_abs();
        let was_missing = shortage > 0 && (self.recorded(location) < units || self.draws.one_in(2));
        let damaged = if was_missing { units.saturating_sub(shortage) } else { units };
        // Before the upgrade, the store takes each written-off unit of an untracked item for a damaged one.
        let can_say = !was_missing || self.is_tracked || !self.is_before_upgrade();
        if to_ship == 0 || item != self.item || damaged > self.recorded(location) || !can_say {
            return Ok(());
        }
        self.hand_over(location, damaged)?;
        if !is_served {
            return self.record_return(number, Fate::WrittenOff { was_missing });
        }
        let id = self.orders[number].id();
        self.orders[number].location = other;
        done(&self.ask(|open| {
            let mut request = Reallocation::new(id, LOCATIONS[other].into(), Vec::new(), false);
            request.missing = open.answer(Lapse::Missing, was_missing);
            Action::Reallocate(request)
        })?)
    }

    pub fn refund(&mut self, number: usize) -> Checked {
        let order = &mut self.orders[number];
        let amount = (order.paid - order.returned - order.refunded).min(7);
        if amount == 0 {
            return Ok(());
        }
        order.refunded += amount;
        let request = Refund::new(order.id(), amount);
        self.tell(Action::Refund(request))
    }
}
