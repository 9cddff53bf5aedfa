//! Converts the basket of an order or a hold (its lines as requested, with their totals) to JSON documents.

use catalog_model::{
    OrderLine,
    v2::{Basket, BasketLine, Credits, LineCredit, LineSkus},
};

use crate::json;

/// Converts a basket's lines to JSON documents. Empty if there is no basket. `skus` has the SKUs of the order's stock
/// rows, which include the parts of kits.
pub(super) fn basket_of(basket: Option<&Basket>, skus: &LineSkus, credits: Option<&Credits>) -> Vec<json::BasketLine> {
    let Some(basket) = basket else { return Vec::new() };
    let nothing = LineCredit::default();
    let credit_at = |at: usize| credits.and_then(|credits| credits.lines.get(at)).unwrap_or(&nothing);
    basket.lines.iter().enumerate().map(|(at, line)| line_of(line, skus, credit_at(at))).collect()
}

pub(super) fn discount_of(basket: Option<&Basket>) -> Option<u64> {
    above_zero(basket?.discount())
}

fn line_of(line: &BasketLine, skus: &LineSkus, credit: &LineCredit) -> json::BasketLine {
    let part = |(at, part): (usize, &OrderLine)| json::BasketPart {
        item_number: part.item_number,
        title: part.title.to_string(),
        sku: skus.iter().find(|(number, _)| *number == part.item_number).map(|(_, sku)| sku.to_string()),
        quantity: part.quantity,
        returned: credit.returned.get(at).copied().unwrap_or(0),
    };
    json::BasketLine {
        id: line.id.to_string(),
        item_number: line.item_number,
        title: line.title.to_string(),
        sku: line.sku.as_deref().map(Into::into),
        options: (&line.options).into(),
        quantity: line.quantity,
        total: line.total,
        returned: line.returned(credit),
        discount: above_zero(line.discount),
        list_cost: line.list_cost,
        returned_total: above_zero(credit.returned_total),
        refunded: above_zero(credit.refunded),
        parts: line.parts.iter().enumerate().map(part).collect(),
        fee: line.fee.then_some(true),
    }
}

fn above_zero(amount: u64) -> Option<u64> {
    (amount > 0).then_some(amount)
}
