//! How the careless merchant receives, moves, loses and counts units.

use catalog_model::v2::{Action, CountRow, LocationStock, Outcome, StockCount, WarehouseFault};

use super::{
    Lapse,
    requests::{Omissions, done},
    world::{Checked, Merchant, Order},
};
use crate::tests::{
    absent_units::{arrive, promise},
    merchant::market::LOCATIONS,
    warehouse::transfer,
};

/// What the merchant notes at a shelf, after reading the store's figures for it.
pub(super) struct Look {
    item: u64,
    read: LocationStock,
    /// All units on the shelf.
    units: u64,
    of_withdrawn: u64,
    /// How the merchant accounts for the sold units when asked: by counting the whole shelf, or by leaving them out.
    is_of_shelf: bool,
    to_ship: u64,
}

impl Look {
    pub fn row(&self, open: &Omissions) -> CountRow {
        let mut row = CountRow::new(self.item, self.units);
        row.location = Some(self.read.location.clone());
        if !open.omits(Lapse::Committed) {
            row.is_shelf = self.is_of_shelf;
            row.without_committed = !self.is_of_shelf;
            row.on_hand -= if row.without_committed { self.to_ship } else { 0 };
        }
        // The sold units of a withdrawn item are sold units too.
        row.without_withdrawn = !open.omits(Lapse::Withdrawn);
        if row.without_withdrawn || row.without_committed {
            row.on_hand -= self.of_withdrawn;
        }
        if open.omits(Lapse::Condition) {
            return row;
        }
        if row.is_shelf {
            row.if_on_shelf = Some(self.read.on_shelf());
        } else {
            row.if_on_hand = Some(self.read.available + self.read.held);
        }
        row
    }
}

/// A count that is recorded whatever it finds.
pub(super) fn count_of(rows: Vec<CountRow>) -> Action {
    let mut count = StockCount::new(rows);
    count.end_holds = true;
    count.accept_shortage = true;
    Action::CountStock(count)
}

impl Merchant {
    pub fn receive(&mut self, at: usize) -> Checked {
        let promised = self.shelves[at].promised;
        let is_promised = promised > 0 && self.draws.one_in(2);
        let units = 1 + self.draws.below(if is_promised { promised } else { 4 });
        self.shelves[at].units += units;
        self.shelves[at].promised -= if is_promised { units } else { 0 };
        let item = self.item;
        done(&self.ask(|open| arrive(item, Some(LOCATIONS[at]), units, open.answer(Lapse::Arrived, is_promised)))?)
    }

    /// A supplier promises units, or a van takes a spare one to the other location.
    pub fn promise_or_carry(&mut self, at: usize) -> Checked {
        if self.draws.one_in(2) && self.has_shipments && self.is_tracked {
            self.shelves[at].promised += 3;
            return self.tell(promise(self.item, Some(LOCATIONS[at]), 3, false));
        }
        let request = transfer(LOCATIONS[at], LOCATIONS[1 - at], &[(self.item, 1)]);
        if self.spare(at) > 0 && self.send(request).took_effect() {
            self.hand_over(at, 1)?;
            self.shelves[1 - at].units += 1;
        }
        Ok(())
    }

    /// Units are stolen, and the merchant counts. A loss that offsets unrecorded units would leave the count without a
    /// surplus, so that no store could notice either of them. The merchant therefore counts those first.
    pub fn lose(&mut self, at: usize) -> Checked {
        if !self.is_tracked {
            return Ok(());
        }
        if self.shelves[at].unrecorded > 0 {
            self.count_at_once(at)?;
        }
        // The loss that takes one sold unit is the hardest for the store, so it is the most frequent.
        let one_too_many = (self.spare(at) + 1).max(0).unsigned_abs();
        let takes_sold_unit = self.to_ship(at, |item| item == self.item) > 0 && !self.draws.one_in(3);
        let units = self.recorded(at).min(if takes_sold_unit { one_too_many } else { 1 + self.draws.below(3) });
        self.hand_over(at, units)?;
        self.log.push(format!("{units} units vanish from shelf {at}"));
        self.count_at_once(at)?;
        let is_open = |order: &Order| order.location == at && order.to_ship > 0 && order.arrival.is_none();
        match self.orders.iter().rposition(is_open) {
            Some(number) if self.draws.one_in(2) => self.write_off(number),
            _ => Ok(()),
        }
    }

    pub fn look(&mut self, at: usize) -> Look {
        let catalogue = &self.shop.replica.catalogue;
        let read = catalogue.selling.stock_at(&catalogue.view, self.item, &LOCATIONS[at].into());
        let units = self.shelves[at].units;
        let to_ship = self.to_ship(at, |item| item == self.item);
        let of_withdrawn = self.of_withdrawn(at);
        // A figure without the sold units cannot say that some of them are missing or promised.
        let is_plain = units >= to_ship + of_withdrawn && read.owed + read.promised == 0;
        let is_of_shelf = (self.draws.one_in(2) || !is_plain) && self.has_shipments;
        Look { item: self.item, read, units, of_withdrawn, is_of_shelf, to_ship }
    }

    /// Notes that the store now knows all units on a shelf.
    pub fn note_count(&mut self, at: usize) {
        self.shelves[at].unrecorded = 0;
        for order in self.orders.iter_mut().filter(|order| order.location == at) {
            if let Some(arrival) = &mut order.arrival {
                arrival.was_counted = true;
            }
        }
        self.forget_ended_holds();
    }

    /// Reads the store's figures, looks at the shelf, serves a customer, and only then sends the count.
    pub fn count(&mut self, at: usize) -> Checked {
        let look = self.look(at);
        match self.draws.below(3) {
            // The store's figures for an untracked item need not show a sale, so that no condition could.
            _ if !self.is_tracked => {}
            0 => self.sell_at_till(at)?,
            1 => self.sell_online(at)?,
            _ => {}
        }
        let outcome = self.ask(|open| count_of(vec![look.row(open)]))?;
        if matches!(&outcome, Outcome::WarehouseRefused(refusal) if refusal.fault == WarehouseFault::StockChanged) {
            self.note_refusal("StockChanged", &count_of(Vec::new()));
            return self.count_at_once(at);
        }
        self.note_count(at);
        done(&outcome)
    }

    /// Nothing happens between the look and the request, so the merchant may overwrite the store's figure.
    pub fn count_at_once(&mut self, at: usize) -> Checked {
        let look = self.look(at);
        let overwrites = self.draws.one_in(2);
        let outcome = self.ask(|open| {
            let mut row = look.row(open);
            if overwrites && !open.omits(Lapse::Condition) {
                row.if_on_hand = None;
                row.if_on_shelf = None;
                row.overwrite = true;
            }
            count_of(vec![row])
        })?;
        self.note_count(at);
        done(&outcome)
    }
}
