//! Words the refusals that concern a basket or a kit.

use catalog_model::v2::{BasketFault, BasketRefusal, MAX_KITS_OF_PART, MAX_ROWS, Outcome};
use serde_json::json;

use crate::problem::Problem;

/// The problem of an import, whose row may have no item that a message could name.
pub(crate) fn of_import(refusal: &BasketRefusal) -> Problem {
    let problem = problem_of(refusal);
    let Some(index) = refusal.index else { return problem };
    Problem { detail: format!("row {index}: {}", problem.detail), ..problem }
}

pub(crate) fn problem_of(refusal: &BasketRefusal) -> Problem {
    let (cause, remedy) = cause_and_remedy(refusal);
    let outcome = Outcome::BasketRefused(Box::new(refusal.clone()));
    let problem = Problem::of(&outcome, format!("{cause}, and nothing was done: {remedy}"));
    let has_left = matches!(
        refusal.fault,
        BasketFault::DiscountTooLarge | BasketFault::NotLeftOfLine | BasketFault::RefundTooLarge
    );
    let unknown_sku = refusal.sku.as_ref().filter(|_| refusal.fault == BasketFault::NoSuchPart);
    let members = [
        ("item_number", json!(refusal.item_number)),
        ("sku", json!(refusal.sku)),
        ("skus", json!(unknown_sku.map(|sku| [sku]))),
        ("line", json!(refusal.line)),
        ("left", json!(has_left.then_some(refusal.left))),
        ("index", json!(refusal.index)),
        ("kit", json!(refusal.kit)),
    ];
    let present = members.into_iter().filter(|(_, value)| !value.is_null());
    present.fold(problem, |problem, (name, value)| problem.with(name, value))
}

#[deny(clippy::wildcard_enum_match_arm)]
fn cause_and_remedy(refusal: &BasketRefusal) -> (String, &'static str) {
    let item = match (refusal.item_number, &refusal.sku) {
        (Some(number), _) => format!("item {number}"),
        (None, Some(sku)) => format!("the item with the SKU {sku:?}"),
        (None, None) => "the item".to_owned(),
    };
    let line = refusal.line.as_ref().map_or("the order".to_owned(), |id| format!("line {id:?}"));
    let kit = refusal.kit.map_or("a kit".to_owned(), |number| format!("kit {number}"));
    let left = refusal.left;
    match refusal.fault {
        BasketFault::DiscountTooLarge => {
            (format!("the discount is more than the {left} that the lines cost"), "send at most that")
        }
        BasketFault::TooManyRows => (
            format!("the order would have more than {MAX_ROWS} rows, one for each part and price"),
            "split it into several orders",
        ),
        BasketFault::NoSuchLine => (format!("the order has no {line}"), "use an id from its basket, or name no line"),
        BasketFault::NoBasket => (
            "the order has no basket, so its lines have no ids".to_owned(),
            "leave line out, and name the item in a return",
        ),
        BasketFault::NotLeftOfLine => {
            (format!("{item}: {left} left of {line} to take back"), "read the order to see what has come back")
        }
        BasketFault::ReturnUnclear => (
            format!("{item} was sold at different prices or partly refunded"),
            "name the line of the order's basket that comes back",
        ),
        BasketFault::RefundTooLarge => {
            (format!("only {left} of {line} has not been paid back yet"), "refund at most that")
        }
        BasketFault::KitHasNoStock => {
            (format!("{item} is a kit, which has no stock of its own"), "send this request for its parts instead")
        }
        BasketFault::ItemHasStock => (
            format!("{item} cannot become a kit while it has stock, holds, a waiting list, or unshipped or owed units"),
            "clear those first, or add the kit as a new item",
        ),
        BasketFault::ItemIsPart => {
            (format!("{item} cannot become a kit, because it is a part of {kit}"), "remove it from that kit first")
        }
        BasketFault::PartIsKit => (format!("{item} cannot be a part, because it is a kit"), "list its parts instead"),
        BasketFault::NoSuchPart => {
            (format!("{item} cannot be a part, because it does not exist"), "add it first, or correct parts")
        }
        BasketFault::TooManyKits => {
            (format!("{item} is a part of {MAX_KITS_OF_PART} kits already"), "remove it from one of them first")
        }
        _ => ("the request does not fit a basket or a kit".to_owned(), "upgrade this server to learn why"),
    }
}
