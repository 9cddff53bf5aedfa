//! `ship`, `shipment` and `reallocate`.

use http_api::{
    json::{NewReallocation, NewShipment, Order, ShipmentCancellation, ShipmentChange, ShipmentList},
    response::REPLAYED,
};
use reqwest::Method;

use super::{
    Tools, body,
    doubts::{self, Draft, Subject},
    items::write,
    orders,
    returns::unpriced_lines,
};
use crate::{
    cli::{Correction, Reallocate, Ship, ShipmentAction},
    failure::Failure,
    http::{StoreRequest, path_with},
    key,
    output::warn,
};

fn path(order: &str) -> String {
    key::path("/v1/orders", order) + "/shipments"
}

async fn send(tools: &mut Tools, mut draft: Draft) -> Result<(), Failure> {
    let order = doubts::write(tools, &mut draft).await?.json()?;
    orders::print(tools, &order).await
}

pub async fn ship(tools: &mut Tools, args: Ship) -> Result<(), Failure> {
    let key = args.key.get();
    let lines = unpriced_lines(&args.lines)?;
    let if_shipped = args.if_shipped.map(Into::into);
    let body =
        body(&NewShipment { lines, location: args.location, from: args.from, reference: args.reference, if_shipped });
    let request = StoreRequest::post(path_with(&path(&args.order), args.lost.query()), body, &key.text);
    let answer = write(tools, request, &key).await?;
    let order: Order = answer.json()?;
    let cancelled: Vec<_> =
        order.shipments.iter().filter(|one| one.cancelled.is_some()).map(|one| one.id.to_string()).collect();
    // A replayed response shows the order's current state, but not which shipment this key created. That shipment may
    // have been cancelled since, so warn.
    if key.is_given && answer.headers.contains_key(REPLAYED) && !cancelled.is_empty() {
        warn(format_args!(
            "this key has made a shipment before, so no further one was made, and the order has cancelled shipments ({}): to ship \
             their units again, use a new --key",
            cancelled.join(", ")
        ));
    }
    orders::print(tools, &order).await
}

pub async fn shipment(tools: &mut Tools, action: ShipmentAction) -> Result<(), Failure> {
    match action {
        ShipmentAction::List { order } => {
            let ShipmentList { shipments, .. } = tools.store.read(StoreRequest::get(path(&order))).await?;
            if tools.out.is_json() {
                return shipments.iter().try_for_each(|shipment| tools.out.json(shipment));
            }
            if shipments.is_empty() {
                return tools.out.line("no shipments");
            }
            orders::print_shipments(tools, &shipments)
        }
        ShipmentAction::Change { which: Correction { order, shipment, why, key }, reference } => {
            let change =
                ShipmentChange { reference: Some(reference).filter(|text| !text.is_empty()), reason: why.reason };
            let key = key.get();
            let path = format!("{}/{shipment}", path(&order));
            let order = write(tools, StoreRequest::patch(path, body(&change), &key.text), &key).await?.json()?;
            orders::print(tools, &order).await
        }
        ShipmentAction::Cancel { which: Correction { order, shipment, why, key }, restock } => {
            let path = format!("{}/{shipment}/cancel", path(&order));
            let request = ShipmentCancellation { reason: why.reason, restock };
            send(tools, Draft::new(Subject::ShipmentCancellation, Method::POST, path, &request, key.get())).await
        }
    }
}

pub async fn reallocate(tools: &mut Tools, args: Reallocate) -> Result<(), Failure> {
    let lines = unpriced_lines(&args.lines)?;
    let restock = args.no_restock.then_some(false);
    let Reallocate { to, from, missing, .. } = args;
    let request = NewReallocation { to, from, lines, restock, reason: args.why.reason, missing };
    let path = key::path("/v1/orders", &args.order) + "/reallocations";
    send(tools, Draft::new(Subject::Reallocation, Method::POST, path, &request, args.key.get())).await
}
