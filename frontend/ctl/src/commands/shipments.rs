//! `ship`, `shipment` and `reallocate`.

use http_api::json::{NewReallocation, NewShipment, ShipmentCancellation, ShipmentChange, ShipmentList};

use super::{Tools, body, items::write, orders, returns::unpriced_lines};
use crate::{
    cli::{Correction, Reallocate, Ship, ShipmentAction},
    failure::Failure,
    http::StoreRequest,
    key::{self, Key},
    output::note,
};

fn path(order: &str) -> String {
    key::path("/v1/orders", order) + "/shipments"
}

async fn send(tools: &mut Tools, request: StoreRequest, key: &Key) -> Result<(), Failure> {
    let order = write(tools, request, key).await?.json()?;
    orders::print(tools, &order).await
}

pub async fn ship(tools: &mut Tools, args: Ship) -> Result<(), Failure> {
    let (key, lines) = (args.key.get(), unpriced_lines(&args.lines)?);
    let body = body(&NewShipment { lines, location: args.location, from: None, reference: args.reference });
    send(tools, StoreRequest::post(path(&args.order), body, &key.text), &key).await
}

pub async fn shipment(tools: &mut Tools, action: ShipmentAction) -> Result<(), Failure> {
    match action {
        ShipmentAction::List { order } => {
            let ShipmentList { shipments, .. } = tools.store.read(StoreRequest::get(path(&order))).await?;
            if tools.out.is_json() {
                return shipments.iter().try_for_each(|shipment| tools.out.json(shipment));
            }
            if shipments.is_empty() {
                tools.out.line("no shipments")
            } else {
                orders::print_shipments(tools, &shipments)
            }
        }
        ShipmentAction::Change { which: Correction { order, shipment, why, key }, reference } => {
            let change =
                ShipmentChange { reference: Some(reference).filter(|text| !text.is_empty()), reason: why.reason };
            let (key, path) = (key.get(), format!("{}/{shipment}", path(&order)));
            send(tools, StoreRequest::patch(path, body(&change), &key.text), &key).await
        }
        ShipmentAction::Cancel(Correction { order, shipment, why, key }) => {
            let (key, path) = (key.get(), format!("{}/{shipment}/cancel", path(&order)));
            send(tools, StoreRequest::post(path, body(&ShipmentCancellation { reason: why.reason }), &key.text), &key)
                .await?;
            note("if a count since the shipment has included these units, count that shelf again");
            Ok(())
        }
    }
}

pub async fn reallocate(tools: &mut Tools, args: Reallocate) -> Result<(), Failure> {
    let (key, lines, restock) = (args.key.get(), unpriced_lines(&args.lines)?, Some(!args.no_restock));
    let body = body(&NewReallocation { to: args.to, from: args.from, lines, restock, reason: args.why.reason });
    send(tools, StoreRequest::post(key::path("/v1/orders", &args.order) + "/reallocations", body, &key.text), &key)
        .await
}
