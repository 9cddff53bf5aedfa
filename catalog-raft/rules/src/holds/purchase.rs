//! Turns a hold into an order.

use catalog_model::v2::{HoldPurchase, Outcome, Sourcing};

use crate::{
    context::{Context, Stop},
    currencies::inherited_mark,
    level::Feature,
    orders::{rules as orders, supply::Supply},
    rows::{OrderExtras, OrderSource, StoredHold},
    sale::Sale,
    stock::Account::{Free, Held},
    warehouse::locations::allocated,
};

/// The locations that a purchase names, if any.
pub(crate) fn sourcing_of(context: &Context<'_>, purchase: &HoldPurchase) -> Result<Option<Sourcing>, Outcome> {
    if purchase.locations.is_empty() {
        return Ok(None);
    }
    if !purchase.shipped {
        return Err(Outcome::Invalid);
    }
    let mut sourcing = Sourcing::default();
    sourcing.locations.clone_from(&purchase.locations);
    context.check_sourcing(Some(&sourcing))?;
    Ok(Some(sourcing))
}

/// Repeating the command returns the same order. A hold that has ended takes its units from `supply` again.
pub(crate) fn buy(context: &mut Context<'_>, purchase: &HoldPurchase, supply: Supply<'_>) -> Result<Outcome, Stop> {
    let HoldPurchase { hold: id, shipped: is_shipped, .. } = *purchase;
    let Some(hold) = context.selling.holds.get(id).filter(|hold| !hold.released).cloned() else {
        return match context.order_of_hold(id)? {
            Some(order) => Ok(Outcome::Placed(order)),
            None => Err(context.no_such_hold(id)?.into()),
        };
    };
    let named = sourcing_of(context, purchase)?;
    let sourcing = named.as_ref().or(hold.sourcing.as_deref());
    let mut sale = Sale::priced(hold.lines.clone(), hold.terms.clone());
    sale.from = hold.from.to_vec();
    context.check_commitment(&sale.units)?;
    if hold.has_ended {
        let customer = hold.buyer.customer.as_deref();
        sale.check_again(context, sourcing, supply)?;
        if !hold.erased {
            sale.check_limits(context, customer, supply)?;
        }
        sale.allocate(context, sourcing, supply, is_shipped)?;
        sale.count_for_limits(context, customer, supply)?;
    } else if context.has(Feature::Journal) {
        let is_elsewhere =
            |named: &&Sourcing| allocated(&hold.from, &sale.units).any(|(_, code, _)| !named.locations.contains(code));
        if let Some(named) = named.as_ref().filter(is_elsewhere) {
            allocate_again(context, &mut sale, &hold, named)?;
            context.put_hold(id, None);
            context.put_hold(id, Some(StoredHold { from: sale.from.clone().into(), ..hold.clone() }));
        } else if is_shipped {
            context.check_handover(&sale.units, sourcing)?;
            context.check_held_on_shelf(&hold)?;
        }
        context.add_missed_units(&hold)?;
        // Buying the hold lowers the units on hand without changing the item, so journal the opening balances first.
        for line in sale.units.iter() {
            context.ensure_opening(line.item_number);
        }
    }
    context.remove_bought_hold(id);
    let extras = OrderExtras {
        source: if hold.has_ended { OrderSource::EndedHold } else { OrderSource::Hold },
        sources: sale.take(context, if hold.has_ended { Free } else { Held }, is_shipped),
        is_ahead: context.marks_ahead(supply),
        buyer: hold.buyer,
        terms: hold.terms,
        skus: hold.skus.into(),
        erased: hold.erased,
        options: hold.options.into(),
        currency_era: inherited_mark(&context.selling.shop, hold.version, hold.currency_era),
        ..OrderExtras::default()
    };
    context.restore_former_skus(&extras.skus);
    Ok(Outcome::Placed(orders::record(context, id, hold.lines, extras)))
}

/// Allocates the units of a live hold to the locations at which they are handed over.
fn allocate_again(context: &Context<'_>, sale: &mut Sale, hold: &StoredHold, named: &Sourcing) -> Result<(), Outcome> {
    let supply = Supply::Stock { replaced: Some(hold) };
    sale.check_stock_at(context, named, supply)?;
    sale.allocate(context, Some(named), supply, true)
}
