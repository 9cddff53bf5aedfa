//! Turns the `Notes` that a replica attaches to an outcome into details of an error, or into warnings.

use axum::http::HeaderMap;
use catalog_model::{
    Line,
    v2::{Allocation, Notes, Outcome},
};
use serde_json::json;

use crate::{backend::Decided, json, problem::Problem};

/// The code of the warning for a return that does not say, with `unshipped`, whether its units had been shipped.
pub(crate) const RETURN_UNCLEAR: &str = "return-unclear";
/// The maximum number of unknown SKUs that an error's `detail` lists. The error's field `skus` lists all of them.
const NAMED_SKUS: usize = 5;

/// Adds details from `notes` to the error for `outcome`: the item's SKU and kit, every line that is out of stock, or
/// every unknown SKU.
pub(crate) fn with_notes(mut problem: Problem, outcome: &Outcome, notes: &Notes) -> Problem {
    if let Some(sku) = &notes.sku {
        problem = problem.with("sku", &**sku);
    }
    if let Some(kit) = notes.kit {
        problem.detail = format!("a part of kit {kit}: {}", problem.detail);
        problem = problem.with("kit", kit);
    }
    match *outcome {
        Outcome::OutOfStock { item_number, wanted, left, .. } => {
            let sku = notes.sku.as_deref().map(Into::into);
            let mut lines = vec![json::ShortLine { item_number, sku, wanted, left }];
            if !notes.short.is_empty() {
                lines = notes.short.iter().map(Into::into).collect();
            }
            problem.with("lines", json!(lines))
        }
        Outcome::NoSuchSku { ref sku } if notes.unknown_skus.is_empty() => problem.with("skus", json!([sku])),
        Outcome::NoSuchSku { .. } => {
            let count = notes.unknown_skus.len();
            let named = &notes.unknown_skus;
            problem.detail = format!("no item has these {count} SKUs: {:?}", &named[..count.min(NAMED_SKUS)]);
            if count > NAMED_SKUS {
                problem.detail.push_str(" and the others in skus");
            }
            problem.with("skus", json!(named))
        }
        _ => problem,
    }
}

pub(crate) fn notes_of(decided: &Decided) -> Option<&Notes> {
    match decided.as_ref().map(|placed| &placed.answer.outcome) {
        Ok(Outcome::Annotated(annotated)) => Some(&annotated.notes),
        _ => None,
    }
}

/// Marks an error as the stored response to an earlier request with the same idempotency key. Without the mark, the
/// message would seem to describe the current state, which may have changed since.
pub(crate) fn as_replayed(mut problem: Problem) -> Problem {
    problem
        .detail
        .push_str(" (this is the stored response to an earlier request with this key: to ask again, use a new key)");
    problem
}

/// The warnings for a write that changed stock, one for each assumption that the replica noted.
pub(crate) fn warnings(decided: &Decided) -> Vec<json::StockWarning> {
    notes_of(decided).map(warnings_in).unwrap_or_default()
}

pub(crate) fn warnings_in(notes: &Notes) -> Vec<json::StockWarning> {
    let arrived = notes.presumed_arrived.iter().map(|units @ Line { item_number, quantity }| {
        let detail = format!(
            "item {item_number}: {quantity} count as promised units that have arrived, which were on sale already; \
             if the promised units are still to come, add them as promised again, and send arrived next time"
        );
        warning_about(units, "delivery-unclear", detail)
    });
    let shipped = notes.presumed_shipped.iter().map(|units @ Line { item_number, quantity }| {
        let detail = format!(
            "item {item_number}: {quantity} count as shipped units that have come back, so the unshipped units must \
             still be shipped; if you meant the unshipped units, count the shelf, and send unshipped next time"
        );
        warning_about(units, RETURN_UNCLEAR, detail)
    });
    let withdrawn = notes.withdrawn_committed.iter().map(|units @ Line { item_number, quantity }| {
        let detail = format!(
            "the withdrawn item {item_number} had the same SKU, and has {quantity} sold and not shipped: if the stock includes \
             those, remove them with add_quantity, or they are sold twice"
        );
        warning_about(units, "withdrawn-committed", detail)
    });
    let priced = notes.presumed_price.iter().map(|units @ Line { item_number, quantity }| {
        let detail = format!(
            "item {item_number} was sold at different prices or partly refunded, and the store chose the lines of \
             the {quantity} that came back: check returned_total, and send line next time"
        );
        warning_about(units, "price-unclear", detail)
    });
    let missing = notes.presumed_missing.iter().map(loss_unclear);
    let unfollowed = notes.unfollowed.iter().map(count_needed);
    let assumptions = arrived.chain(shipped).chain(withdrawn).chain(priced).chain(missing).chain(unfollowed);
    assumptions.chain(notes.not_restocked.iter().map(not_restocked)).collect()
}

fn not_restocked(units @ Line { item_number, quantity }: &Line) -> json::StockWarning {
    let detail = format!(
        "item {item_number} has been withdrawn or has become a kit, so the {quantity} that came back went into no \
         stock; to sell them, add them to the stock of another item"
    );
    warning_about(units, "not-restocked", detail)
}

fn loss_unclear(units @ Line { item_number, quantity }: &Line) -> json::StockWarning {
    let detail = format!(
        "item {item_number}: {quantity} count as not found, so fewer units are owed and the shelf is unchanged; if \
         they were damaged units from the shelf, count the shelf again, and send missing next time"
    );
    warning_about(units, "loss-unclear", detail)
}

fn count_needed(units @ Line { item_number, quantity }: &Line) -> json::StockWarning {
    let detail = format!(
        "item {item_number} is tracked again with {quantity} available, but the store may not have followed all units \
         that came and went while it was untracked; count it"
    );
    warning_about(units, "count-needed", detail)
}

pub(crate) fn counted_since(units: &Allocation) -> json::StockWarning {
    let &Allocation { item_number, quantity, .. } = units;
    let detail = format!(
        "a count has found a surplus of item {item_number} after this shipment: if it included these {quantity}, they \
         are on sale twice, so count the item again, and send restock next time"
    );
    let warning = warning_about(&Line { item_number, quantity }, "counted-since", detail);
    json::StockWarning { location: Some(units.location.to_string()), ..warning }
}

fn warning_about(units: &Line, code: &str, detail: String) -> json::StockWarning {
    json::StockWarning {
        item_number: Some(units.item_number),
        quantity: Some(units.quantity),
        ..json::StockWarning::new(code, detail)
    }
}

/// The response headers that report what a withdrawn item leaves behind: committed units, missing units and broken
/// kits. They are headers because the response to a withdrawal has no body.
pub(crate) fn withdrawal_headers(decided: &Decided) -> HeaderMap {
    let mut headers = HeaderMap::new();
    let Some(notes) = notes_of(decided) else { return headers };
    for (name, lines) in [("committed-units", &notes.committed), ("absent-units", &notes.absent)] {
        if let Some(line) = lines.first() {
            headers.insert(name, line.quantity.into());
        }
    }
    if !notes.broken_kits.is_empty() {
        let numbers = Vec::from_iter(notes.broken_kits.iter().map(u64::to_string));
        headers.insert("broken-kits", numbers.join(", ").parse().expect("digits and commas fit a header"));
    }
    headers
}

pub(crate) fn count_warnings(decided: &Decided) -> Vec<json::StockWarning> {
    let warning = |units @ Line { item_number, quantity }: &Line| {
        let detail = format!(
            "item {item_number} has {quantity} sold and not shipped: if the count includes those, they are on sale \
             again, so repeat it as on_shelf"
        );
        warning_about(units, "count-unclear", detail)
    };
    notes_of(decided).into_iter().flat_map(|notes| &notes.committed).map(warning).chain(warnings(decided)).collect()
}

pub(crate) fn cancellation_warnings(outcome: &Outcome) -> Vec<json::StockWarning> {
    let Outcome::Returned(order) = outcome else { return Vec::new() };
    let warning = |units| {
        let detail = format!(
            "shipped units that count as back in stock: {units}; if they are not, remove them with add_quantity, and \
             send restock_shipped next time"
        );
        json::StockWarning::new("cancellation-unclear", detail)
    };
    order.shipping.iter().map(|shipping| shipping.presumed_back).filter(|units| *units > 0).map(warning).collect()
}
