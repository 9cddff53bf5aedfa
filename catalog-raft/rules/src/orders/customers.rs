//! Purchase limits: the maximum number of units of an item that one customer can have.
//!
//! Units count towards the limit while they are held, and after purchase until they are returned. The counters are on
//! disk, because there is one for each customer.

use std::{collections::BTreeSet, io};

use catalog_model::{ItemNumber, Line, Version, v2::Outcome};

use super::supply::Supply;
use crate::{
    context::{Context, Stop},
    level::Feature,
    rows::{CustomerLimit, StoredHold, Table, customer_key, item_key},
    units::Units,
};

impl StoredHold {
    fn limited_units(&self) -> Units {
        Units::limited(&self.lines, self.terms.as_deref())
    }
}

impl Context<'_> {
    /// Refuses `lines` if they would take the customer over a purchase limit. The units of `replaced`, a live hold that
    /// is being replaced, are not counted.
    pub fn check_limits(
        &self,
        customer: Option<&str>,
        lines: &[Line],
        replaced: Option<&StoredHold>,
    ) -> Result<(), Stop> {
        for &Line { item_number, quantity } in lines {
            let Some(limit) = self.selling.limit(item_number) else { continue };
            let customer = customer.ok_or(Outcome::CustomerNeeded { item_number })?;
            let is_counted = |hold: &&StoredHold| {
                hold.buyer.customer.as_deref() == Some(customer) && self.counts_hold(hold, item_number)
            };
            let freed = replaced.filter(is_counted).map_or(0, |hold| hold.limited_units().of_item(item_number));
            let has = self.units_of(customer, item_number)?.saturating_sub(freed);
            if has.saturating_add(quantity) > limit {
                return Err(Outcome::LimitReached { item_number, limit, has }.into());
            }
        }
        Ok(())
    }

    /// Refuses a purchase that bypasses a waiting list, such as one at a till, if the purchase plus the customer's own
    /// waiting-list entry would exceed the purchase limit.
    pub fn check_limits_with_places(
        &self,
        customer: Option<&str>,
        lines: &[Line],
        supply: Supply<'_>,
    ) -> Result<(), Stop> {
        let waiting = &self.selling.waiting;
        for &Line { item_number, quantity } in lines.iter().filter(|line| supply.waits_for(self, line.item_number)) {
            let (Some(customer), Some(limit)) = (customer, self.selling.limit(item_number)) else { continue };
            let place = waiting.lists[&item_number].customers.get(customer).and_then(|id| waiting.place(*id));
            let Some(place) = place else { continue };
            let has = self.units_of(customer, item_number)?.saturating_add(place.line.quantity);
            if has.saturating_add(quantity) > limit {
                return Err(Outcome::LimitReached { item_number, limit, has }.into());
            }
        }
        Ok(())
    }

    /// Counts `lines` towards the customer's purchase limits.
    pub fn add_units(&mut self, customer: Option<&str>, lines: &[Line]) -> io::Result<()> {
        let add = |line: &Line| self.count(customer, line.item_number, |has| has.saturating_add(line.quantity));
        lines.iter().try_for_each(add)
    }

    /// Removes `lines` of the order placed at `version` from the customer's purchase limits.
    pub fn remove_bought_units(&mut self, customer: Option<&str>, version: Version, lines: &[Line]) -> io::Result<()> {
        for &Line { item_number, quantity } in lines {
            if self.selling.limits.get(&item_number).is_some_and(|limit| version > limit.since) {
                self.count(customer, item_number, |has| has.saturating_sub(quantity))?;
            }
        }
        Ok(())
    }

    /// Removes a live hold's units from its customer's purchase limits.
    pub fn remove_held_units(&mut self, hold: &StoredHold) -> io::Result<()> {
        for &Line { item_number, quantity } in hold.limited_units().iter() {
            if self.counts_hold(hold, item_number) {
                self.count(hold.buyer.customer.as_deref(), item_number, |has| has.saturating_sub(quantity))?;
            }
        }
        Ok(())
    }

    /// Counts a hold's units towards purchase limits that did not count the hold yet, because they were set later and
    /// below feature level 6. Call this when the hold is bought.
    pub fn add_missed_units(&mut self, hold: &StoredHold) -> io::Result<()> {
        for &Line { item_number, quantity } in hold.limited_units().iter() {
            if !self.counts_hold(hold, item_number) {
                self.count(hold.buyer.customer.as_deref(), item_number, |has| has.saturating_add(quantity))?;
            }
        }
        Ok(())
    }

    fn counts_hold(&self, hold: &StoredHold, item_number: ItemNumber) -> bool {
        let limit = self.selling.limits.get(&item_number);
        limit.is_some_and(|limit| limit.counts_earlier_holds || hold.version > limit.since)
    }

    fn count(
        &mut self,
        customer: Option<&str>,
        item_number: ItemNumber,
        count: impl FnOnce(u64) -> u64,
    ) -> io::Result<()> {
        let Some(customer) = customer else { return Ok(()) };
        if !self.selling.limits.contains_key(&item_number) {
            return Ok(());
        }
        let before = self.units_of(customer, item_number)?;
        let now = count(before);
        let row = |units: u64| (units > 0).then_some(units);
        let key = customer_key(item_number, customer);
        self.changes.selling.change(Table::CustomerUnits, &key, row(before).as_ref(), row(now).as_ref());
        Ok(())
    }

    fn units_of(&self, customer: &str, item_number: ItemNumber) -> io::Result<u64> {
        let key = customer_key(item_number, customer);
        Ok(self.changes.selling.read(Table::CustomerUnits, &key, self.ledger)?.unwrap_or(0))
    }

    /// Sets or removes the per-customer purchase limits of distinct items.
    pub fn set_limits(&mut self, limits: impl IntoIterator<Item = (ItemNumber, Option<u64>)>) -> io::Result<()> {
        let counts_earlier_holds = self.has(Feature::LimitsCountHolds);
        let mut first_limits = BTreeSet::new();
        for (item_number, units) in limits {
            let before = self.selling.limits.get(&item_number).copied();
            let now = match before {
                Some(before) => CustomerLimit { units, ..before },
                None if units.is_none() => continue,
                None => {
                    first_limits.extend(counts_earlier_holds.then_some(item_number));
                    CustomerLimit { units, since: self.changes.version, counts_earlier_holds }
                }
            };
            self.changes.selling.change(Table::CustomerLimits, &item_key(item_number), before.as_ref(), Some(&now));
            self.selling.limits.insert(item_number, now);
        }
        for id in self.selling.holds.newest_with(&first_limits) {
            let hold = self.selling.holds.get(id).expect("it is live");
            let customer = hold.buyer.customer.clone();
            let mut lines = hold.limited_units().to_vec();
            lines.retain(|line| first_limits.contains(&line.item_number));
            self.add_units(customer.as_deref(), &lines)?;
        }
        Ok(())
    }
}
