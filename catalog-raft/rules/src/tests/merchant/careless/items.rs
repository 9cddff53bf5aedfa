//! How the careless merchant changes the item itself: its tracking, its number, its price and its currency.

use catalog_model::v2::{Action, NewItem, ShopPatch, Withdrawal};

use super::{
    Lapse,
    requests::done,
    stock::count_of,
    world::{Cause, Checked, FIRST_PRICE, Merchant, SKU},
};
use crate::tests::{
    merchant::market::LOCATIONS,
    shop::{edit, edit_profile},
};

/// What a euro is worth in the shop's other currency.
const ZLOTY_PER_EURO: u64 = 4;

impl Merchant {
    pub fn switch_tracking(&mut self) -> Checked {
        if !self.is_tracked {
            return self.start_tracking();
        }
        if self.shelves.iter().any(|shelf| shelf.promised > 0) {
            return Ok(());
        }
        self.is_tracked = false;
        self.tell(edit_profile(self.item, |profile| profile.tracked = Some(false)))?;
        // Most shops track the item again before long.
        if self.draws.one_in(2) {
            self.sell_online(0)?;
            self.sell_at_till(1)?;
            self.start_tracking()?;
        }
        Ok(())
    }

    fn start_tracking(&mut self) -> Checked {
        let switch = edit_profile(self.item, |profile| profile.tracked = Some(true));
        let looks = [0, 1].map(|at| self.look(at));
        let can_switch_by_count = !self.is_before_upgrade();
        let mut open = self.omissions();
        let outcome = self.ask_with(&mut open, |open| {
            if open.omits(Lapse::FirstCount) {
                return switch.clone();
            }
            let mut rows = looks.each_ref().map(|look| look.row(open));
            rows.iter_mut().for_each(|row| row.tracked = can_switch_by_count);
            count_of(rows.into())
        })?;
        done(&outcome)?;
        self.is_tracked = true;
        if !open.omits(Lapse::FirstCount) {
            if !can_switch_by_count {
                self.tell(switch)?;
            }
            (0..LOCATIONS.len()).for_each(|at| self.note_count(at));
        }
        Ok(())
    }

    /// Withdraws the item, and adds its SKU again with what is on the shelves. The new item may have no price at first.
    pub fn replace_item(&mut self) -> Checked {
        // The store cannot ask whether the stock of one item includes the parcel of another, withdrawn one.
        for number in 0..self.orders.len() {
            if self.orders[number].arrival.is_some_and(|arrival| matches!(arrival.cause, Cause::CancelledShipment(_))) {
                self.record_arrival(number)?;
            }
        }
        // Each order keeps its own units, which the shelves must therefore have.
        if (0..LOCATIONS.len()).any(|at| self.spare(at) < 0) {
            return Ok(());
        }
        let mut withdrawal = Withdrawal::new(self.item, None);
        withdrawal.end_holds = self.draws.one_in(2);
        self.tell(Action::WithdrawItem(withdrawal))?;
        self.forget_ended_holds();
        self.item += 1;
        self.is_tracked = true;
        self.shelves.iter_mut().for_each(|shelf| shelf.promised = 0);
        let Self { item, price, shelves, .. } = *self;
        let sold = [0, 1].map(|at| self.of_withdrawn(at));
        let has_price = self.draws.one_in(2);
        done(&self.ask(|open| {
            let without_withdrawn = !open.omits(Lapse::Withdrawn);
            let units = |at: usize| shelves[at].units - if without_withdrawn { sold[at] } else { 0 };
            let mut row = NewItem::new(Some(item), "Mug".into(), "t".into(), price * u64::from(has_price), units(0));
            row.elsewhere.push((LOCATIONS[1].into(), units(1)));
            row.profile.get_or_insert_default().sku = Some(Some(SKU.into()));
            row.keep_cost = !has_price;
            row.without_withdrawn = without_withdrawn;
            Action::AddItem(row)
        })?)?;
        (0..LOCATIONS.len()).for_each(|at| self.note_count(at));
        if has_price {
            return Ok(());
        }
        done(&self.ask(|open| {
            edit(item, |patch| {
                patch.cost = open.answer(Lapse::Price, price);
                patch.profile.get_or_insert_default().on_sale = Some(true);
            })
        })?)
    }

    /// Unless the store asks, the merchant takes it for granted that the prices are converted.
    pub fn change_currency(&mut self) -> Checked {
        let was_euro = self.price == FIRST_PRICE;
        let price = if was_euro { FIRST_PRICE * ZLOTY_PER_EURO } else { FIRST_PRICE };
        self.price = price;
        let mut open = self.omissions();
        let outcome = self.ask_with(&mut open, |open| {
            let mut patch = ShopPatch::new();
            patch.currency = Some(Some(if was_euro { "PLN" } else { "EUR" }.into()));
            patch.keep_prices = !open.omits(Lapse::Currency);
            Action::ChangeShop(patch)
        })?;
        done(&outcome)?;
        if open.omits(Lapse::Currency) { Ok(()) } else { self.tell(edit(self.item, |patch| patch.cost = Some(price))) }
    }
}
