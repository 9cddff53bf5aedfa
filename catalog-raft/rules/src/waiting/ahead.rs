//! Orders that bypass a waiting list, such as orders that were paid for and then lost in a restore.

use catalog_model::v2::{HoldPurchase, HoldState, Outcome};

use crate::{
    context::{Context, Stop},
    currencies::inherited_mark,
    holds::purchase::{buy, sourcing_of},
    orders::{rules as orders, supply::Supply},
    rows::{OrderExtras, OrderSource},
    sale::Sale,
    stock::Account::Free,
};

/// Turns a hold or a waiting-list entry into an order, bypassing the list. An entry is sold at the price from when it
/// joined, and only if its customer has not left the list.
pub(crate) fn buy_hold_or_place(context: &mut Context<'_>, purchase: &HoldPurchase) -> Result<Outcome, Stop> {
    let HoldPurchase { hold: id, shipped: is_shipped, .. } = *purchase;
    let Some(place) = context.selling.waiting.place(id).filter(|place| place.state != HoldState::Ended).cloned() else {
        return buy(context, purchase, Supply::Ahead);
    };
    let sourcing = sourcing_of(context, purchase)?;
    let item_number = place.line.item_number;
    let customer = place.buyer.customer.as_deref();
    let skus = place.skus();
    let mut sale = Sale::priced(place.rows(), place.terms);
    sale.check_again(context, sourcing.as_ref(), Supply::Ahead)?;
    context.check_commitment(&sale.units)?;
    sale.allocate(context, sourcing.as_ref(), Supply::Ahead, is_shipped)?;
    if customer.is_some() {
        sale.check_limits(context, customer, Supply::Ahead)?;
    }
    context.put_place(id, None);
    sale.count_for_limits(context, customer, Supply::Ahead)?;
    if place.state == HoldState::Waiting {
        context.change_list(item_number).stored.served += 1;
        context.changes.waiting.served += 1;
    }
    let extras = OrderExtras {
        source: OrderSource::EndedHold,
        erased: customer.is_none(),
        sources: sale.take(context, Free, is_shipped),
        is_ahead: context.marks_ahead(Supply::Ahead),
        buyer: place.buyer,
        terms: sale.terms,
        skus,
        options: place.options.into(),
        currency_era: inherited_mark(&context.selling.shop, place.version, None),
        ..OrderExtras::default()
    };
    Ok(Outcome::Placed(orders::record(context, id, sale.rows, extras)))
}
