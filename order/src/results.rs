//! Names the result of each command about an order or a hold, for the metric `order_results_total`.

use catalog_model::outcomes::facts;
use http_api::refusals::{Refusal, not_settled};
use order_link::{NotPlaced, v2::Placed};

/// The names of the successes that an order server can get. Each refusal is counted under its error code.
pub(crate) const SUCCESSES: [&str; 7] = ["placed", "held", "waiting", "released", "returned", "refunded", "voided"];

pub(crate) fn name_of(result: &Result<Placed, NotPlaced>) -> &'static str {
    match result {
        Ok(Placed { answer, .. }) => {
            facts(&answer.outcome).success.unwrap_or_else(|| Refusal::of(&answer.outcome).code)
        }
        Err(why) => not_settled(why).code,
    }
}

#[cfg(test)]
mod tests {
    use catalog_model::{
        Version,
        v2::{Absence, Answer, BasketFault, BasketRefusal, Outcome},
    };

    use super::*;

    #[test]
    fn refusals_are_counted_by_their_codes() {
        let (item_number, left) = (1, 0);
        let outcomes = [
            (Outcome::OutOfStock { item_number, wanted: 1, left, held: 0, waiting: 0 }, "out-of-stock"),
            (Outcome::NoSuchItem { item_number }, "no-such-item"),
            (Outcome::PriceChanged { item_number, cost: 2, max_unit_cost: 1 }, "price-changed"),
            (Outcome::CustomerNeeded { item_number }, "customer-needed"),
            (Outcome::LimitReached { item_number, limit: 1, has: 1 }, "limit-reached"),
            (Outcome::NoSuchHold(Absence::Unknown), "no-such-hold"),
            (Outcome::AlreadyBought, "already-bought"),
            (Outcome::TooManyHolds, "too-many-holds"),
            (Outcome::NoSuchOrder, "no-such-order"),
            (Outcome::NotBought { item_number, left }, "not-bought"),
            (Outcome::Cancelled, "cancelled"),
            (Outcome::NotOnSale { item_number, wanted: 1 }, "not-on-sale"),
            (Outcome::NotOpen { item_number, wanted: 1, opens_at_ms: 1 }, "not-open"),
            (Outcome::AlreadyWaiting { item_number }, "already-waiting"),
            (Outcome::NoSuchHold(Absence::Waiting), "still-waiting"),
            (Outcome::NoSuchHold(Absence::NotServed), "not-served"),
            (Outcome::TooManyPlaces, "too-many-places"),
            (Outcome::BasketRefused(BasketRefusal::new(BasketFault::RefundTooLarge).into()), "refund-too-large"),
            (Outcome::TooLarge, "too-large"),
            (Outcome::KeyReused, "key-reused"),
            (Outcome::Expired, "expired"),
            (Outcome::Invalid, "invalid"),
            (Outcome::Released, "released"),
        ];
        let failures = [
            (NotPlaced::Overloaded, "overloaded"),
            (NotPlaced::Unavailable(String::new()), "unavailable"),
            (NotPlaced::Unknown, "outcome-unknown"),
        ];
        let answer = |outcome| Placed { leader: 1, answer: Answer { version: Version { revision: 1, n: 0 }, outcome } };
        let decided = outcomes.into_iter().map(|(outcome, name)| (Ok(answer(outcome)), name));
        for (result, name) in decided.chain(failures.into_iter().map(|(why, name)| (Err(why), name))) {
            let results = server_kit::metrics::ByCode::new(&SUCCESSES);
            results.count(name_of(&result));
            let counted: Vec<_> = results.all().filter(|(_, count)| *count > 0).collect();
            assert_eq!(counted, [(name, 1)]);
        }
    }
}
