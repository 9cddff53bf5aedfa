//! The problems for commands that were refused or have no answer, and for reads that found nothing.

use catalog_model::{
    MAX_HOLDS, MAX_NUMBER,
    v2::{Absence, MAX_PLACES, Outcome},
};

use crate::{
    basket_problems,
    decided::NotPlaced,
    items::{no_such_item, no_such_sku, row_fault, row_refused, rows_taken},
    key::Key,
    problem::Problem,
    time::rfc3339,
    warehouse, webhooks,
};

/// Why a server cannot report the result of a command that took effect.
pub(crate) const UNREADABLE: &str = "the request took effect, but this server is too old to read the result: upgrade it, and \
                                     retry with the same Idempotency-Key";

/// Why a blocked request is refused. The leader does not look for an earlier attempt of every kind of request.
pub(crate) const BLOCKED: &str = "the store's operator has blocked this request, because it triggers a bug in the store. This \
    attempt did nothing, but an earlier one may have taken effect. Do not retry it: contact the operator";

/// The problem for an outcome without effect, or for one that this server cannot read; `None` for a success.
pub fn refusal_of(outcome: &Outcome) -> Option<Problem> {
    if outcome.took_effect() {
        return matches!(outcome, Outcome::Unrecognized(_)).then(|| Problem::new(503, "outcome-unknown", UNREADABLE));
    }
    Some(match outcome {
        Outcome::RowsTaken { count, rows } => rows_taken(*count, rows),
        Outcome::NoSuchItem { item_number } => no_such_item(*item_number),
        Outcome::RowRefused { index, fault } => row_refused(*index, *fault),
        Outcome::NoSuchSku { sku } => no_such_sku(sku),
        Outcome::WebhookRefused(refusal) => webhooks::problem_of(refusal.fault),
        Outcome::NotOnSale { item_number, .. } => {
            Problem::of(outcome, format!("item {item_number} is not on sale")).with("item_number", *item_number)
        }
        Outcome::NumberTaken { item_number } => {
            let detail = format!("the number {item_number} belongs or belonged to another item");
            Problem::of(outcome, detail).with("item_number", *item_number)
        }
        Outcome::BelowZero { item_number, left } => {
            let detail = format!("the stock of item {item_number} would go below zero: {left} left");
            Problem::of(outcome, detail).with("item_number", *item_number).with("left", *left)
        }
        Outcome::ChangedSince { version } => {
            let detail = format!("the item's last change is {version}: read it again");
            Problem::of(outcome, detail).with("etag", format!("\"{version}\""))
        }
        Outcome::TooLarge => Problem::of(outcome, format!("a number would exceed {MAX_NUMBER}")),
        Outcome::KeyReused => {
            let detail = "this Idempotency-Key was used before by a request with another content: use a new one";
            Problem::of(outcome, detail)
        }
        Outcome::Expired => {
            let detail = "the request is too old to tell whether it is a retry, and this attempt did nothing: check \
                          whether it took effect, and only if it did not, send it with a new Idempotency-Key";
            Problem::of(outcome, detail)
        }
        Outcome::OutOfStock { item_number, wanted, left, held, waiting } => {
            let mut detail = format!("item {item_number}: {wanted} wanted, {left} left");
            if *held > 0 || *waiting > 0 {
                detail = format!("{detail}, {held} held, {waiting} waiting");
            }
            Problem::of(outcome, detail)
                .with("item_number", *item_number)
                .with("wanted", *wanted)
                .with("left", *left)
                .with("held", *held)
                .with("waiting", *waiting)
        }
        Outcome::NotOpen { item_number, opens_at_ms, .. } => {
            let opens_at = rfc3339(*opens_at_ms);
            let detail = format!(
                "the sale of item {item_number} opens at {opens_at}: ask for a hold with wait to join its list"
            );
            Problem::of(outcome, detail).with("item_number", *item_number).with("opens_at", opens_at)
        }
        Outcome::AlreadyWaiting { item_number } => {
            let detail =
                format!("this customer already waits for item {item_number}: keep that place, or release it first");
            Problem::of(outcome, detail).with("item_number", *item_number)
        }
        Outcome::TooManyPlaces => {
            let detail = format!("the waiting lists are full with {MAX_PLACES} places: try again later");
            Problem::of(outcome, detail)
        }
        Outcome::SaleRunning { item_number } => {
            let detail = format!(
                "the sale of item {item_number} is open and customers are waiting, so nothing was done: set an opening \
                 time once its list is empty"
            );
            Problem::of(outcome, detail).with("item_number", *item_number)
        }
        Outcome::EditConflict { item_number } => {
            let detail = format!(
                "item {item_number} no longer has the values in if_unchanged, and nothing was done: read it again"
            );
            Problem::of(outcome, detail).with("item_number", *item_number)
        }
        Outcome::PriceChanged { item_number, cost, max_unit_cost } => {
            let detail = format!(
                "item {item_number} costs {cost}, more than {max_unit_cost}, and nothing was done: to accept the new \
                 cost, send it as max_unit_cost with a new Idempotency-Key"
            );
            Problem::of(outcome, detail)
                .with("item_number", *item_number)
                .with("cost", *cost)
                .with("max_unit_cost", *max_unit_cost)
        }
        Outcome::CustomerNeeded { item_number } => {
            let detail = format!("item {item_number} has a limit for each customer: name the buyer in customer");
            Problem::of(outcome, detail).with("item_number", *item_number)
        }
        Outcome::LimitReached { item_number, limit, has } => {
            let detail = format!("item {item_number}: {limit} for each customer, and this one has {has}");
            Problem::of(outcome, detail).with("item_number", *item_number).with("limit", *limit).with("has", *has)
        }
        Outcome::NotBought { item_number, left } => {
            let detail = format!("item {item_number}: {left} left of the order to take back, and nothing was done");
            Problem::of(outcome, detail).with("item_number", *item_number).with("left", *left)
        }
        Outcome::Cancelled => {
            let detail = "it was cancelled before it arrived, and nothing was done: use a new Idempotency-Key";
            Problem::of(outcome, detail)
        }
        Outcome::NoSuchOrder => no_such_order(),
        Outcome::NoSuchHold(absence) => absent_hold(*absence),
        Outcome::AlreadyBought => already_bought(),
        Outcome::OrderStands { order } => already_bought().with("order", order.to_string()),
        Outcome::TooManyHolds => {
            let detail = format!("there are {MAX_HOLDS} holds, and nothing was held: try again later");
            Problem::of(outcome, detail)
        }
        Outcome::BelowHeld { item_number, on_hand, held } => {
            let detail = format!(
                "item {item_number}: {on_hand} counted, but {held} held, and nothing was done: count held units too, \
                 or send end_holds to end the newest holds"
            );
            Problem::of(outcome, detail).with("item_number", *item_number).with("on_hand", *on_hand).with("held", *held)
        }
        Outcome::StockChanged { item_number, on_hand } => {
            let detail = format!("item {item_number} has {on_hand} on hand now, and nothing was done: count again");
            Problem::of(outcome, detail).with("item_number", *item_number).with("on_hand", *on_hand)
        }
        Outcome::WarehouseRefused(refusal) => warehouse::problem_of(refusal),
        Outcome::BasketRefused(refusal) => basket_problems::problem_of(refusal),
        Outcome::UpgradeRequired { .. } => upgrade_required(),
        Outcome::Blocked(_) => Problem::of(outcome, BLOCKED),
        _ => Problem::of(outcome, invalid().detail),
    })
}

/// The problem for an outcome that is not what a command about items asked for.
pub(crate) fn refusal(outcome: &Outcome) -> Problem {
    refusal_of(outcome).unwrap_or_else(invalid)
}

/// As [`refusal`], for the addition or change of one item.
pub(crate) fn item_refusal(outcome: &Outcome) -> Problem {
    if let Outcome::RowRefused { fault, .. } = outcome { row_fault(*fault) } else { import_refusal(outcome) }
}

/// As [`refusal`], for a command that may switch tracking on.
pub(crate) fn import_refusal(outcome: &Outcome) -> Problem {
    let Outcome::BelowHeld { item_number, on_hand, held } = outcome else { return refusal(outcome) };
    let detail = format!(
        "item {item_number} cannot be tracked with {on_hand} on hand and {held} held, and nothing was done: count its \
         stock or release holds first"
    );
    Problem { detail, ..refusal(outcome) }
}

fn invalid() -> Problem {
    Problem::of(&Outcome::Invalid, "the request cannot be carried out as it stands, and nothing was done")
}

pub(crate) fn already_bought() -> Problem {
    Problem::of(&Outcome::AlreadyBought, "the hold has become an order")
}

/// The refusal of what not all replicas can do yet.
pub fn upgrade_required() -> Problem {
    let detail = "this request needs a finished upgrade, and nothing was done: upgrade all servers, run \
                  `catalogctl upgrade finish`, and send it again";
    Problem::of(&Outcome::UpgradeRequired { level: 0 }, detail)
}

/// The 404 for a hold, with what became of it, or the 409 for a place that is not a hold.
#[deny(clippy::wildcard_enum_match_arm)]
pub fn absent_hold(absence: Absence) -> Problem {
    let problem = |detail| Problem::of(&Outcome::NoSuchHold(absence), detail);
    match absence {
        Absence::Released => problem("the hold was released").with("released", true),
        Absence::Cancelled => problem("the hold was cancelled").with("cancelled", true),
        Absence::Ended => problem("the hold has ended: buy it or replace it").with("ended", true),
        Absence::Bought => problem("the hold has become an order"),
        Absence::Waiting => problem("this place has no units yet: wait until its state is held"),
        Absence::NotServed => problem("this place ended without units: its state says why"),
        Absence::Unknown => problem("there is no such hold, or it has ended"),
        _ => problem("the hold is gone"),
    }
}

pub(crate) fn absent_order(absence: Absence) -> Problem {
    if absence == Absence::Cancelled {
        return Problem::of(&Outcome::NoSuchOrder, "it was cancelled before it was placed").with("cancelled", true);
    }
    no_such_order()
}

/// The problem of a write under `key` without an answer, which speaks of this attempt alone. A 429 or 503 goes with
/// `Retry-After`.
pub fn not_placed(why: &NotPlaced, key: &Key) -> Problem {
    without_answer(why, key.nothing_done(), || {
        let detail = format!("timed out waiting for a response; ask again with Idempotency-Key {}", key.text);
        Problem::new(503, "outcome-unknown", detail).with("idempotency_key", key.text.as_str())
    })
}

/// As [`not_placed`], for a write that needs no key, because it can be sent again as it is.
pub fn not_settled(why: &NotPlaced) -> Problem {
    let then = "this attempt did nothing, but an earlier one may have: send the same request again";
    without_answer(why, then, || {
        let detail = "timed out waiting for a response; send the same request again, which does nothing twice";
        Problem::new(503, "outcome-unknown", detail)
    })
}

fn without_answer(why: &NotPlaced, then: &str, unknown: impl FnOnce() -> Problem) -> Problem {
    match why {
        NotPlaced::Overloaded => Problem::new(429, "overloaded", format!("too many orders are waiting; {then}")),
        NotPlaced::Unavailable(why) => Problem::new(503, "unavailable", format!("{why}; {then}")),
        NotPlaced::Unknown => unknown(),
    }
}

/// The problem of an order that is not in the ledger.
pub fn no_such_order() -> Problem {
    Problem::of(&Outcome::NoSuchOrder, "there is no order with this id")
}
