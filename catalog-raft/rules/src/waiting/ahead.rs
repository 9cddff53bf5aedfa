//! Orders that go ahead of a waiting list, such as those that were paid for and then lost in a restore.

use catalog_model::{
    OrderId,
    v2::{HoldState, Outcome},
};

use crate::{
    context::{Context, Stop},
    currencies::inherited_mark,
    holds::rules as holds,
    idempotency::body::unpriced,
    items::stock::Cause,
    orders::{rules as orders, supply::Supply},
    rows::{OrderExtras, OrderSource},
};

/// Makes an order of a hold, or of a place that its customer has not left, at the price of joining.
pub(crate) fn buy_hold_or_place(context: &mut Context<'_>, id: OrderId, is_shipped: bool) -> Result<Outcome, Stop> {
    let Some(place) = context.selling.waiting.place(id).filter(|place| place.state != HoldState::Ended).cloned() else {
        return holds::buy(context, id, Supply::Ahead, is_shipped);
    };
    let (item_number, customer) = (place.line.item_number, place.buyer.customer.as_deref());
    let lines = vec![place.line];
    orders::price(context, &unpriced(&lines), &[], None, Supply::Ahead)?;
    context.check_commitment(&lines)?;
    let from = context.allocate(&lines, None, Supply::Ahead)?;
    if is_shipped {
        context.check_real_units(&lines, &from, None, Supply::Ahead)?;
    }
    if customer.is_some() {
        context.check_limits(customer, &lines, None)?;
    }
    context.put_place(id, None);
    context.take_stock(&lines, &from, Cause::Sale);
    context.add_units(customer, &lines)?;
    context.note_overtaking(customer, &lines)?;
    if place.state == HoldState::Waiting {
        context.change_list(item_number).stored.served += 1;
        context.changes.waiting.served += 1;
    }
    let extras = OrderExtras {
        source: OrderSource::EndedHold,
        erased: customer.is_none(),
        sources: context.commit(&lines, &from, is_shipped),
        buyer: place.buyer,
        terms: place.terms,
        skus: place.sku.map(|sku| (item_number, sku)).into_iter().collect(),
        options: place.options.into(),
        currency_era: inherited_mark(&context.selling.shop, place.version, None),
        ..OrderExtras::default()
    };
    Ok(Outcome::Placed(orders::record(context, id, lines, extras)))
}
