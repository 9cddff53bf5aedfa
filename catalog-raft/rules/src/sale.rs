//! The steps that every sale goes through: resolve, price, check, allocate, take.
//!
//! A new order or hold goes through all steps. A waiting-list entry stops after the check, and continues when it is
//! served. An ended hold, or a waiting-list entry that bypasses its list, already has its prices and begins with the
//! check.
//!
//! # Invariants
//!
//! - Only the last step changes anything, so a refused sale leaves no trace.
//! - Stock and purchase limits see only `Units`: the total of each item, however it was packed or priced.
//! - Refusals are stored and hashed, so the order of the checks is part of the rules of each feature level.

pub(crate) mod check;
pub(crate) mod price;
mod resolve;

use std::{io, sync::Arc};

use catalog_model::{
    Line, OrderLine,
    v2::{Allocation, Outcome, Purchase, Sourcing, Terms},
};

use crate::{
    context::{Context, Stop},
    orders::supply::Supply,
    rows::Source,
    stock::{
        Account::{self, Committed, Outside},
        Movement,
    },
    units::Units,
    warehouse::locations::allocated,
};

/// A purchase with its prices.
pub(crate) struct Sale {
    /// The order's rows, sorted by item.
    pub rows: Vec<OrderLine>,
    /// The reference, channel and list prices, if any. Includes the basket if the rows alone do not show what was
    /// bought.
    pub terms: Option<Arc<Terms>>,
    /// The units that leave the stock, summed by item.
    pub units: Units,
    /// The locations that supply the units, set by `allocate`. Empty if all units come from `main`.
    pub from: Vec<Allocation>,
}

impl Sale {
    /// Resolves, prices and checks a new purchase.
    pub fn checked(context: &Context<'_>, purchase: &Purchase, supply: Supply<'_>) -> Result<Self, Stop> {
        let mut request = resolve::Request::empty(purchase);
        let asked = resolve::resolve(context, &mut request, supply)?;
        let sale = price::price(context, &request, asked)?;
        check::price_guards(&request)?;
        let sourcing = purchase.sourcing.as_deref();
        if request.needs_basket {
            check::stock(context, &sale.units, sourcing, supply)?;
        } else {
            check::stock_of_items(context, request.items.iter().copied().map(Ok), sourcing, supply)?;
        }
        sale.check_limits(context, purchase.buyer.customer.as_deref(), supply)?;
        // A sale without terms has list prices, and the stock check above has already checked their total.
        if sale.terms.is_some() {
            check::terms(&request, &sale.rows)?;
        }
        Ok(sale)
    }

    pub fn priced(rows: Vec<OrderLine>, terms: Option<Arc<Terms>>) -> Self {
        Self { units: Units::of_rows(&rows), rows, terms, from: Vec::new() }
    }

    /// Checks that a sale that was priced earlier is still on offer and in stock.
    pub fn check_again(
        &self,
        context: &Context<'_>,
        sourcing: Option<&Sourcing>,
        supply: Supply<'_>,
    ) -> Result<(), Outcome> {
        for line in Units::bought(&self.rows, self.terms.as_deref()).iter() {
            resolve::on_offer(context, line, supply)?;
        }
        check::stock(context, &self.units, sourcing, supply)
    }

    /// Checks that the locations of `sourcing` can supply the units of a live hold, which is part of `supply`.
    pub fn check_stock_at(
        &self,
        context: &Context<'_>,
        sourcing: &Sourcing,
        supply: Supply<'_>,
    ) -> Result<(), Outcome> {
        let shortage = |line: &Line| {
            let item_number = line.item_number;
            let Some(item) = context.view.item(item_number) else { return Some(Outcome::NoSuchItem { item_number }) };
            check::shortage(context, item, line.quantity, Some(sourcing), supply)
        };
        self.units.iter().find_map(shortage).map_or(Ok(()), Err)
    }

    pub fn check_limits(&self, context: &Context<'_>, customer: Option<&str>, supply: Supply<'_>) -> Result<(), Stop> {
        if context.selling.limits.is_empty() {
            return Ok(());
        }
        context.check_limits(customer, &Units::limited(&self.rows, self.terms.as_deref()), supply.replaced())?;
        context.check_limits_with_places(customer, &self.units, supply)
    }

    /// Chooses the locations that supply the units. If `is_shipped`, the units must be physically there, and not just
    /// promised.
    pub fn allocate(
        &mut self,
        context: &Context<'_>,
        sourcing: Option<&Sourcing>,
        supply: Supply<'_>,
        is_shipped: bool,
    ) -> Result<(), Outcome> {
        self.from = context.allocate(&self.units, sourcing, supply)?;
        if is_shipped {
            context.check_handover(&self.units, sourcing)?;
            context.check_real_units(&self.units, &self.from, sourcing, supply)?;
        }
        Ok(())
    }

    /// Counts the units towards the customer's limits.
    pub fn count_for_limits(
        &self,
        context: &mut Context<'_>,
        customer: Option<&str>,
        supply: Supply<'_>,
    ) -> io::Result<()> {
        if customer.is_some() && !context.selling.limits.is_empty() {
            context.add_units(customer, &Units::limited(&self.rows, self.terms.as_deref()))?;
        }
        if matches!(supply, Supply::Ahead) {
            context.note_overtaking(customer, &self.units)?;
        }
        Ok(())
    }

    /// Takes the allocated units from `account` for an order. Units that wait for a shipment become committed, and the
    /// others leave the stock at once. Returns the sources to store with the order, which are empty if all units left
    /// from `main` with no shipment to follow.
    pub fn take(&self, context: &mut Context<'_>, account: Account, is_shipped: bool) -> Vec<Source> {
        let ships_later = context.selling.shop.shipments && !is_shipped;
        let mut sources = Vec::new();
        for (item_number, code, units) in allocated(&self.from, &self.units) {
            let waits = ships_later && context.view.requires_shipping(item_number);
            let destination = if waits { Committed } else { Outside };
            context.move_sold_units(item_number, code, Movement::new(units, account, destination));
            if ships_later || !self.from.is_empty() {
                sources.push(Source::new(item_number, code.clone(), units, waits));
            }
        }
        sources
    }
}
