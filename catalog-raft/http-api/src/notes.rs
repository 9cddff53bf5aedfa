//! Words what a replica has noted about an outcome: in the problem of a refusal, or as warnings.

use catalog_model::{
    Line,
    v2::{Notes, Outcome},
};
use serde_json::json;

use crate::{backend::Decided, json, problem::Problem};

/// The most unknown SKUs that `detail` names. `skus` has them all.
const NAMED_SKUS: usize = 5;

/// The problem of `outcome` with the SKU of its item, all short lines, or all unknown SKUs.
pub(crate) fn with_notes(mut problem: Problem, outcome: &Outcome, notes: &Notes) -> Problem {
    if let Some(sku) = &notes.sku {
        problem = problem.with("sku", &**sku);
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
            let (count, named) = (notes.unknown_skus.len(), &notes.unknown_skus);
            problem.detail = format!("no item has these {count} SKUs: {:?}", &named[..count.min(NAMED_SKUS)]);
            if count > NAMED_SKUS {
                problem.detail.push_str(" and the others in skus");
            }
            problem.with("skus", json!(named))
        }
        _ => problem,
    }
}

/// See [`Notes::committed`].
pub(crate) fn committed(decided: &Decided) -> &[Line] {
    match decided.as_ref().map(|placed| &placed.answer.outcome) {
        Ok(Outcome::Annotated(annotated)) => &annotated.notes.committed,
        _ => &[],
    }
}

pub(crate) fn count_warnings(decided: &Decided) -> Vec<json::StockWarning> {
    let warning = |Line { item_number, quantity }: &Line| json::StockWarning {
        code: "count-unclear".to_owned(),
        detail: format!(
            "item {item_number} has {quantity} sold and not shipped: if the count includes those, they are on sale again, so \
             repeat it as on_shelf"
        ),
    };
    committed(decided).iter().map(warning).collect()
}

pub(crate) fn cancellation_warnings(outcome: &Outcome) -> Vec<json::StockWarning> {
    let Outcome::Returned(order) = outcome else { return Vec::new() };
    let warning = |units| json::StockWarning {
        code: "cancellation-unclear".to_owned(),
        detail: format!(
            "shipped units that count as back in stock: {units}; if they are not, remove them with add_quantity, and send \
             restock_shipped next time"
        ),
    };
    order.shipping.iter().map(|shipping| shipping.presumed_back).filter(|units| *units > 0).map(warning).collect()
}
