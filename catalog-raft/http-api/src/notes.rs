//! Adds what a replica has noted about a refusal to its problem.

use catalog_model::v2::{Notes, Outcome};
use serde_json::json;

use crate::{json, problem::Problem};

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
