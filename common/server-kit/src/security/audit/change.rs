//! Describes a change, such as an edit of items, a return, a refund or a cancellation, for the audit log.
//!
//! The HTTP gate knows who sent a request, but only the route parses the body and sees the outcome. The route therefore
//! adds the change and its outcome to a task-local audit line.

use std::cell::RefCell;

use catalog_model::v2::{
    Action, Answer, ChannelLine, Command, CountRow, NewItem, ProfilePatch, Return, Sells, SkuLine,
};
use http_api::json::{ItemChange, ReturnLine, ShopChange, Time};
use serde_json::{Value, json};

use super::Line;

tokio::task_local! {
    static LINE: RefCell<Line>;
}

/// Runs the handler `answering`, and returns its result together with `line`, completed by the handler's `note_*`
/// calls.
pub(crate) async fn collect<T>(line: Line, answering: impl Future<Output = T>) -> (T, Line) {
    LINE.scope(RefCell::new(line), async { (answering.await, LINE.with(RefCell::take)) }).await
}

/// Records `action` in the current request's audit line. Does nothing if the request is not audited.
pub fn note_change(action: &Action) {
    let _ = LINE.try_with(|line| {
        let mut line = line.borrow_mut();
        line.change = describe(action);
        line.done = None;
        line.revision = None;
    });
}

/// Records in the current request's audit line whether its change took effect, and at which revision.
pub fn note_answer(answer: &Answer) {
    let _ = LINE.try_with(|line| {
        let mut line = line.borrow_mut();
        line.done = Some(answer.outcome.took_effect());
        line.revision = Some(answer.version.revision);
    });
}

/// Records the returns and cancellations of a batch of orders in the current request's audit line.
pub fn note_batch(commands: &[Command]) {
    let _ = LINE.try_with(|line| {
        let entry = |(index, command): (usize, &Command)| {
            let mut change = describe(&command.action)?;
            change["index"] = index.into();
            Some(change)
        };
        let entries: Vec<_> = commands.iter().enumerate().filter_map(entry).collect();
        line.borrow_mut().change = (!entries.is_empty()).then(|| json!({"batch": entries}));
    });
}

/// Records the outcome of each audited command of a batch. `answer_at` returns the answer for a position in the batch.
pub fn note_batch_answers<'a>(answer_at: impl Fn(usize) -> Option<&'a Answer>) {
    let _ = LINE.try_with(|line| {
        let mut line = line.borrow_mut();
        for entry in line.change.as_mut().and_then(|change| change["batch"].as_array_mut()).into_iter().flatten() {
            if let Some(answer) = entry["index"].as_u64().and_then(|index| answer_at(index as usize)) {
                entry["done"] = answer.outcome.took_effect().into();
                entry["revision"] = answer.version.revision.into();
            }
        }
    });
}

/// Describes `action` as JSON, with the field names of the HTTP API. Returns `None` for actions that are not audited,
/// such as ordinary sales and holds.
#[deny(clippy::wildcard_enum_match_arm)]
pub fn describe(action: &Action) -> Option<Value> {
    let mut per_customer = None;
    let mut profile = None;
    let mut reference = None;
    let mut change = match action {
        Action::AddItem(item) => {
            per_customer = item.per_customer;
            profile = item.profile.as_deref();
            json!({
                "item_number": item.item_number, "title": item.title, "topic": item.topic, "cost": item.cost,
                "quantity": item.quantity, "locations": (!item.elsewhere.is_empty()).then_some(&item.elsewhere),
            })
        }
        Action::ChangeItem(patch) => {
            per_customer = patch.per_customer;
            profile = patch.profile.as_deref();
            json!({
                "item_number": patch.item_number, "title": patch.title, "topic": patch.topic, "cost": patch.cost,
                "add_quantity": patch.add_quantity, "location": patch.location, "reason": patch.reason,
                "promised": patch.promised.then_some(true), "arrived": patch.arrived, "accept_shortage": patch.accept_shortage.then_some(true),
            })
        }
        Action::WithdrawItem(item) => {
            json!({"item_number": item.item_number, "withdrawn": true, "end_holds": item.end_holds.then_some(true)})
        }
        Action::Open(opening) => json!({"item_number": opening.item_number, "opened": true}),
        Action::LoadItems { items } => json!({"imported": Value::from_iter(items.iter().map(key_of))}),
        Action::ImportItems { items, existing } => json!({
            "imported": Value::from_iter(items.iter().map(key_of)), "existing": (*existing != Default::default()).then_some(existing),
        }),
        Action::CountStock(count) => {
            let counts: Value = count.rows.iter().map(describe_count).collect();
            json!({
                "counts": counts, "end_holds": count.end_holds.then_some(true), "reason": count.reason,
                "accept_shortage": count.accept_shortage.then_some(true),
            })
        }
        Action::Return(units) => json!({
            "order": units.order.to_string(), "returned": describe_returned(units), "restock": units.restock,
            "reason": units.reason, "location": units.location, "unshipped": units.unshipped.then_some(true),
            "missing": units.missing,
        }),
        Action::Refund(refund) => json!({
            "order": refund.order.to_string(), "refunded": refund.amount, "line": refund.line, "reason": refund.reason,
        }),
        Action::Ship(shipment) => json!({
            "order": shipment.order.to_string(), "shipped": describe_lines(&shipment.lines, &shipment.sku_lines),
            "location": shipment.location, "reference": shipment.reference, "from": shipment.from,
        }),
        Action::ReportOrder(report) => json!({
            "channel": report.channel, "number": report.number, "version": report.version, "cancelled": report.cancelled.then_some(true),
            "lines": Value::from_iter(report.lines.iter().map(describe_reported)), "currency": report.currency,
            "locations": (!report.locations.is_empty()).then_some(&report.locations), "discount": report.discount,
            "sold_at": report.sold_at_ms.map(Time),
        }),
        Action::ChangeShipment(change) => {
            reference = change.reference.as_ref();
            json!({
                "order": change.order.to_string(), "shipment": change.shipment, "cancelled": change.cancel.then_some(true),
                "restock": change.restock, "reason": change.reason,
            })
        }
        Action::Reallocate(units) => json!({
            "order": units.order.to_string(), "reallocated": describe_lines(&units.lines, &units.sku_lines), "from": units.from,
            "to": units.to, "restock": units.restock, "reason": units.reason, "missing": units.missing,
        }),
        Action::Transfer(transfer) => json!({
            "from": transfer.from, "to": transfer.to, "lines": describe_lines(&transfer.lines, &transfer.sku_lines),
            "reason": transfer.reason,
        }),
        Action::ChangeLocation(change) => json!({
            "location": change.code, "name": change.name, "priority": change.priority, "sells": change.sells.map(Sells::name),
            "removed": change.remove.then_some(true),
        }),
        // Log only the host, because a URL's path and query may contain a credential.
        Action::ChangeWebhook(change) => json!({
            "webhook": change.id.map(|id| id.to_string()), "host": change.url.as_deref().and_then(|url| url.split(['/', '?', '#']).nth(2)),
            "types": change.types, "batch": change.batch, "paused": change.paused, "after": change.position.map(|at| at.to_string()),
            "headers": change.headers.as_ref().map(|all| Vec::from_iter(all.0.iter().map(|(name, _)| name))),
            "new_secret": change.secret.map(|_| true), "test": change.test.then_some(true), "removed": change.remove.then_some(true),
        }),
        Action::Erase(erasure) => json!({"erased": erasure.ids.len()}),
        Action::ReleaseHolds(release) => {
            json!({"released_holds_of": release.by, "after": release.after.map(|id| id.to_string())})
        }
        Action::RemoveTokens(removal) => json!({"removed_tokens": removal.hashes.len()}),
        Action::Cancel(cancel) => json!({
            "order": cancel.order.to_string(), "cancelled": true, "unless_bought": cancel.unless_bought.then_some(true),
            "reason": cancel.reason, "restock_shipped": cancel.restock_shipped,
        }),
        Action::ChangeShop(patch) => return Some(json!(ShopChange::from(patch))),
        Action::Buy(purchase) if purchase.ahead => {
            let by_number =
                purchase.lines.iter().map(|line| json!({"item_number": line.item_number, "quantity": line.quantity}));
            let by_sku = purchase.sku_lines.iter().map(|line| json!({"sku": line.sku, "quantity": line.quantity}));
            json!({"lines": by_number.chain(by_sku).collect::<Vec<_>>(), "ahead": true})
        }
        Action::BuyHoldAhead(purchase) => json!({"order": purchase.hold.to_string(), "ahead": true}),
        Action::Buy(_)
        | Action::Hold(_)
        | Action::BuyHold { .. }
        | Action::BuyHoldWith(_)
        | Action::ExtendHold { .. }
        | Action::ReportWebhook(_)
        | Action::EraseAged(_)
        | Action::ReleaseHold { .. } => return None,
        _ => json!({}),
    };
    change.as_object_mut()?.retain(|_, value| !value.is_null());
    if let Some(sku) = action.item_sku() {
        change["item_number"] = format!("sku:{sku}").into();
    }
    // These fields are added after nulls were dropped, because for them null means that the value is removed.
    if let Some(reference) = reference {
        change["reference"] = json!(reference);
    }
    if let Some(limit) = per_customer {
        change["per_customer"] = json!(limit);
    }
    if let Some(Value::Object(fields)) = profile.map(describe_profile) {
        change.as_object_mut()?.extend(fields);
    }
    Some(change)
}

/// Describes a change of an item's profile. Only the names of attributes are logged, because their values can be long.
fn describe_profile(patch: &ProfilePatch) -> Value {
    let mut fields = json!(ItemChange::default().with_profile(patch));
    if !patch.attributes.is_empty() {
        fields["attributes"] = patch.attributes.iter().map(|(name, _)| &**name).collect();
    }
    fields
}

fn describe_lines(lines: &[catalog_model::Line], sku_lines: &[SkuLine]) -> Value {
    let by_sku = sku_lines.iter().map(|line| json!({"sku": line.sku, "quantity": line.quantity}));
    let lines: Vec<_> = lines.iter().map(|line| json!(line)).chain(by_sku).collect();
    if lines.is_empty() { json!("all") } else { json!(lines) }
}

fn describe_returned(units: &Return) -> Value {
    let by_item = describe_lines(&units.lines, &units.sku_lines);
    if units.basket_lines.is_empty() {
        return by_item;
    }
    let by_line = units.basket_lines.iter().map(|line| {
        json!(ReturnLine {
            item_number: line.item_number.map(Into::into),
            sku: line.sku.as_deref().map(Into::into),
            quantity: line.quantity.into(),
            line: Some(line.line.to_string()),
        })
    });
    by_item.as_array().into_iter().flatten().cloned().chain(by_line).collect()
}

fn describe_reported(line: &ChannelLine) -> Value {
    let mut fields = json!({
        "item_number": line.item_number, "sku": line.sku, "source_id": line.source_id, "quantity": line.quantity,
        "unit_cost": line.unit_cost, "shipped": line.shipped, "returned": line.returned, "id": line.id,
        "total": line.total, "location": line.location, "taken_back": (line.taken_back > 0).then_some(line.taken_back),
        "none_shipped": line.none_shipped.then_some(true),
    });
    if let Some(fields) = fields.as_object_mut() {
        fields.retain(|_, value| !value.is_null());
    }
    fields
}

fn describe_count(row: &CountRow) -> Value {
    let mut count = row.sku.as_ref().map_or_else(|| json!({"item_number": row.item_number}), |sku| json!({"sku": sku}));
    match row.add_quantity {
        Some(change) => count["add_quantity"] = change.into(),
        None => count[if row.is_shelf { "on_shelf" } else { "on_hand" }] = row.on_hand.into(),
    }
    if row.without_committed {
        count["without_committed"] = true.into();
    }
    if row.tracked {
        count["tracked"] = true.into();
    }
    if row.promised {
        count["promised"] = true.into();
    }
    if let Some(arrived) = row.arrived {
        count["arrived"] = arrived.into();
    }
    if let Some(code) = &row.location {
        count["location"] = json!(code);
    }
    count
}

/// The key by which an imported row is matched to an item: its item number, or else its source id, or else its SKU.
fn key_of(row: &NewItem) -> Value {
    match (row.item_number, row.profile.as_deref()) {
        (None, Some(ProfilePatch { source_id: Some(Some(id)), .. })) => json!({"source_id": id}),
        (None, Some(ProfilePatch { sku, .. })) => json!({"sku": sku}),
        (number, _) => json!(number),
    }
}
