//! The account of one order: what each line cost, and what has been paid back for it.

use std::{borrow::Cow, sync::Arc};

use catalog_model::{
    ItemNumber, Order, OrderLine,
    v2::{BasketFault, BasketLine, Credits, JournalLine, LineCredit, Outcome},
};

use super::{
    amounts::{AtPrice, spread, whole_prices, worth},
    refusal,
    rows::{parts_of, prices_of},
};
use crate::rows::OrderExtras;

/// What each line of an order cost, and what has been paid back for the line. An order without a basket gets one line
/// per row, so that the same rules apply to all orders.
pub(crate) struct Account<'a> {
    extras: &'a OrderExtras,
    /// See [`OrderExtras::net_amounts`].
    pub(super) net_amounts: Vec<Vec<i64>>,
    pub(super) lines: Cow<'a, [BasketLine]>,
    credits: Credits,
}

impl<'a> Account<'a> {
    pub fn of(order: &Order, extras: &'a OrderExtras) -> Self {
        let line_of_row = |row: &OrderLine| {
            let total = row.quantity * row.unit_cost;
            BasketLine::new(Arc::default(), row.item_number, row.title.clone(), row.quantity, total)
        };
        let lines: Cow<'_, [_]> = match extras.basket() {
            Some(basket) => Cow::Borrowed(&basket.lines),
            None => order.lines.iter().map(line_of_row).collect(),
        };
        // Stored credits are missing after a return only if the order has no basket. Derive them from the returned
        // units.
        let derived_credit = |line: &BasketLine| {
            let returned = extras.returned.iter().find(|units| units.item_number == line.item_number);
            let returned = returned.map_or(0, |units| units.quantity);
            LineCredit::new(vec![returned; line.parts.len().max(1)], returned * (line.total / line.quantity), 0)
        };
        let stored = extras.credits.as_deref().cloned();
        let credits = stored.unwrap_or_else(|| Credits::new(lines.iter().map(derived_credit).collect(), 0));
        Self { extras, net_amounts: extras.net_amounts.clone(), lines, credits }
    }

    /// Writes the account back to `extras`. The credits are omitted if they can be derived from the order's returned
    /// units.
    pub fn store(self, extras: &mut OrderExtras) {
        extras.credits = (self.extras.basket().is_some() || self.credits.refunded > 0).then(|| Box::new(self.credits));
        extras.net_amounts = self.net_amounts;
    }

    /// Starts tracking the net amount of each item in the order. Call this before booking a refund. Does nothing if the
    /// order already has a refund: refunds at earlier feature levels did not record each item's share.
    pub fn follow_refund_shares(&mut self) {
        let has_several_parts = self.lines.len() > 1 || self.lines.iter().any(|line| line.parts.len() > 1);
        if self.credits.refunded == 0 && has_several_parts {
            let signed = |at| self.worths_left(at).into_iter().map(u64::cast_signed).collect();
            self.net_amounts = (0..self.lines.len()).map(signed).collect();
        }
    }

    /// For each part of the line at index `at`, the total price of the units that have not been returned.
    pub(super) fn worths_left(&self, at: usize) -> Vec<u64> {
        self.next_prices(at, &self.units_left(at)).iter().map(|units| worth(units)).collect()
    }

    /// The index of the order's line with this `id`, or a refusal if the id identifies no line.
    pub(super) fn position(&self, id: &Arc<str>) -> Result<usize, Outcome> {
        let fault = match (self.extras.basket(), self.lines.len()) {
            (Some(basket), _) => match basket.lines.iter().position(|line| line.id == *id) {
                Some(at) => return Ok(at),
                None => BasketFault::NoSuchLine,
            },
            (None, 1) if &**id == "1" => return Ok(0),
            (None, 1) => BasketFault::NoSuchLine,
            // Without a basket, the order's rows are sorted by item, so the line positions of the request are lost.
            (None, _) => BasketFault::NoBasket,
        };
        Err(refusal(fault, |refusal| refusal.line = Some(id.clone())))
    }

    /// For each part of the line at index `at`, the number of units that have not been returned.
    pub(super) fn units_left(&self, at: usize) -> Vec<u64> {
        let line = &self.lines[at];
        let returned = &self.credits.lines[at].returned;
        parts_of(line).iter().zip(returned).map(|(part, returned)| line.quantity * part.quantity - returned).collect()
    }

    /// Whether a refund was booked against the line at index `at`. That lowers what returning its last units pays back.
    pub(super) fn has_refund(&self, at: usize) -> bool {
        self.credits.lines[at].refunded > 0
    }

    pub(super) fn left_of_line(&self, at: usize) -> u64 {
        let credit = &self.credits.lines[at];
        self.lines[at].total - credit.returned_total - credit.refunded
    }

    pub(super) fn left_of_order(&self) -> u64 {
        let paid: u64 = self.lines.iter().map(|line| line.total).sum();
        let returned: u64 = self.credits.lines.iter().map(|credit| credit.returned_total).sum();
        paid - returned - self.credits.refunded
    }

    /// For each part of the line at index `at`, the prices of the next `units[part]` units to be returned.
    fn next_prices(&self, at: usize, units: &[u64]) -> Vec<Vec<AtPrice>> {
        let ranges = self.credits.lines[at].returned.iter().zip(units).map(|(from, units)| *from..from + units);
        ranges.enumerate().map(|(part, range)| prices_of(&self.lines[at], part, range)).collect()
    }

    /// Books the return of `units`, which is indexed by line and part. Returns the journal rows, sorted by item, with
    /// their stock changes not yet filled in.
    pub fn book_return(&mut self, units: &[Vec<u64>]) -> Vec<JournalLine> {
        let claim =
            |(at, units): (usize, &Vec<u64>)| worth(&self.next_prices(at, units).concat()).min(self.left_of_line(at));
        let claims: Vec<_> = units.iter().enumerate().map(claim).collect();
        let granted = spread(self.left_of_order().min(claims.iter().sum()), &claims);
        let mut rows = Vec::new();
        for (at, amount) in granted.into_iter().enumerate() {
            rows.extend(self.book_line(at, &units[at], amount));
        }
        rows.sort_by_key(|row| row.item_number);
        rows
    }

    fn book_line(&mut self, at: usize, units: &[u64], amount: u64) -> Vec<JournalLine> {
        let line = &self.lines[at];
        let mut prices = self.next_prices(at, units);
        let worths: Vec<_> = prices.iter().map(|units| worth(units)).collect();
        if amount < worths.iter().sum() {
            // Earlier refunds have paid back the difference. Journal readers multiply quantity by price, so lower the
            // prices in the rows.
            let shares = spread(amount, &worths).into_iter().zip(units);
            prices = shares.map(|(share, units)| whole_prices(share, *units).collect()).collect();
        }
        lower(self.net_amounts.get_mut(at), prices.iter().map(|units| worth(units)));
        let mut rows = Vec::new();
        for (part, prices) in parts_of(line).iter().zip(prices) {
            rows.extend(prices.into_iter().map(|units| self.journal_row(line, part.item_number, units)));
        }
        let credit = &mut self.credits.lines[at];
        let kits_before = line.returned(credit);
        credit.returned.iter_mut().zip(units).for_each(|(returned, units)| *returned += units);
        credit.returned_total += amount;
        if line.is_kit()
            && let Some(first) = rows.first_mut()
        {
            first.kit_quantity = line.returned(credit) - kits_before;
        }
        rows
    }

    /// Books a refund of `amount`, against the line `id` if given. Returns the journal rows, which divide the refund
    /// among the items in proportion to the amount not yet paid back for each item.
    pub fn book_refund(&mut self, amount: u64, id: Option<&Arc<str>>) -> Result<Vec<JournalLine>, Outcome> {
        let named = id.map(|id| self.position(id)).transpose()?;
        let refundable = |at| if named.is_none_or(|named| named == at) { self.left_of_line(at) } else { 0 };
        let refundable: Vec<_> = (0..self.lines.len()).map(refundable).collect();
        let left = self.left_of_order().min(refundable.iter().sum());
        if amount > left {
            return Err(refusal(BasketFault::RefundTooLarge, |refusal| {
                refusal.line = id.cloned();
                refusal.left = left;
            }));
        }
        let mut rows = Vec::new();
        for (at, share) in spread(amount, &refundable).into_iter().enumerate() {
            let line = &self.lines[at];
            let shares = spread(share, &self.worths_left(at));
            lower(self.net_amounts.get_mut(at), shares.iter().copied());
            for (part, share) in parts_of(line).iter().zip(shares).filter(|(_, share)| *share > 0) {
                let mut row = self.journal_row(line, part.item_number, AtPrice { quantity: 0, unit_cost: 0 });
                row.refunded = share;
                rows.push(row);
            }
        }
        self.credits.refunded += amount;
        if let Some(at) = named {
            self.credits.lines[at].refunded += amount;
        }
        rows.sort_by_key(|row| row.item_number);
        Ok(rows)
    }

    pub(super) fn journal_row(&self, line: &BasketLine, item_number: ItemNumber, units: AtPrice) -> JournalLine {
        let mut row = self.extras.journal_line(item_number, units.quantity, units.unit_cost);
        row.line = self.extras.basket().map(|_| line.id.clone());
        row.kit = line.is_kit().then_some(line.item_number);
        row.fee = line.fee;
        row
    }
}

fn lower(net_amounts: Option<&mut Vec<i64>>, amounts: impl Iterator<Item = u64>) {
    for (net, amount) in net_amounts.into_iter().flatten().zip(amounts) {
        *net -= amount.cast_signed();
    }
}
