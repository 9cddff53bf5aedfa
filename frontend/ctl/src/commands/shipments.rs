//! `ship`, `shipment` and `reallocate`.

use http_api::{
    json::{
        JournalPage, NewReallocation, NewShipment, Order, ShipmentCancellation, ShipmentChange, ShipmentList,
        UnitsToShip,
    },
    response::REPLAYED,
};
use jiff::Timestamp;

use super::{
    Tools, body,
    items::write,
    orders,
    returns::{read_order, unpriced_lines},
};
use crate::{
    cli::{Correction, Reallocate, Ship, ShipmentAction},
    failure::Failure,
    http::StoreRequest,
    key::{self, Key},
    output::{note, warn},
    prompt,
};

fn path(order: &str) -> String {
    key::path("/v1/orders", order) + "/shipments"
}

async fn send(tools: &mut Tools, request: StoreRequest, key: &Key) -> Result<(), Failure> {
    let order = write(tools, request, key).await?.json()?;
    orders::print(tools, &order).await
}

pub async fn ship(tools: &mut Tools, args: Ship) -> Result<(), Failure> {
    let key = args.key.get();
    let lines = unpriced_lines(&args.lines)?;
    let if_shipped = args.if_shipped.map(Into::into);
    let body =
        body(&NewShipment { lines, location: args.location, from: args.from, reference: args.reference, if_shipped });
    let answer = write(tools, StoreRequest::post(path(&args.order), body, &key.text), &key).await?;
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

/// Asks for confirmation before a shipment is cancelled if its items were counted after it was recorded. The count may
/// have included the units, and the cancellation would then add them a second time.
async fn confirm_if_counted(tools: &Tools, order: &str, id: u64) -> Result<(), Failure> {
    let mut shipments = read_order(tools, order).await?.into_iter().flat_map(|order| order.shipments);
    let Some(shipment) = shipments.find(|one| one.id == id && one.cancelled.is_none()) else { return Ok(()) };
    let time = |text: &str| text.parse::<Timestamp>().ok();
    let Some(shipped_at) = shipment.time.as_deref().and_then(time) else { return Ok(()) };
    for UnitsToShip { item_number, quantity, location } in &shipment.lines {
        let path = format!(
            "/v1/journal?item={item_number}&location={location}&kind=count&order=newest&limit=1&read=linearizable"
        );
        // Skip the check if the read fails: a token may be allowed to ship but not to read the journal.
        let Ok(page) = tools.store.read::<JournalPage>(StoreRequest::get(path)).await else { return Ok(()) };
        if page.entries.first().and_then(|entry| time(&entry.time)) >= Some(shipped_at) {
            return prompt::confirm(format_args!(
                "item {item_number} was counted at {location} after this shipment: if the count included its {quantity}, they will be \
                 in stock twice until you count again; cancel the shipment?"
            ));
        }
    }
    Ok(())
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
            send(tools, StoreRequest::patch(path, body(&change), &key.text), &key).await
        }
        ShipmentAction::Cancel(Correction { order, shipment, why, key }) => {
            if prompt::can_ask() {
                confirm_if_counted(tools, &order, shipment).await?;
            }
            let key = key.get();
            let path = format!("{}/{shipment}/cancel", path(&order));
            send(tools, StoreRequest::post(path, body(&ShipmentCancellation { reason: why.reason }), &key.text), &key)
                .await?;
            note("if a count since the shipment has included these units, count that shelf again");
            Ok(())
        }
    }
}

pub async fn reallocate(tools: &mut Tools, args: Reallocate) -> Result<(), Failure> {
    let key = args.key.get();
    let lines = unpriced_lines(&args.lines)?;
    let restock = Some(!args.no_restock);
    let Reallocate { to, from, missing, .. } = args;
    let body = body(&NewReallocation { to, from, lines, restock, reason: args.why.reason, missing });
    send(tools, StoreRequest::post(key::path("/v1/orders", &args.order) + "/reallocations", body, &key.text), &key)
        .await
}
