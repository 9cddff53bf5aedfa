//! Counts commands about orders and holds by what became of them.

use catalog_model::outcomes::facts;
use http_api::refusals::not_settled;
use order_link::{NotPlaced, REFUSALS, v2::Placed};
use server_kit::metrics::Counter;

/// What took effect, and the refusals that only this server counts. All others count as the last.
const OWN: [&str; 25] = [
    "placed",
    "held",
    "waiting",
    "released",
    "returned",
    "refunded",
    "voided",
    "not-on-sale",
    "not-open",
    "already-waiting",
    "still-waiting",
    "not-served",
    "too-many-places",
    "discount-too-large",
    "too-many-rows",
    "no-such-line",
    "price-unclear",
    "refund-too-large",
    "item-is-kit",
    "too-large",
    "key-reused",
    "expired",
    "upgrade-required",
    "request-blocked",
    "invalid",
];
const COUNT: usize = REFUSALS.len() + OWN.len();

/// All results that are counted.
fn names() -> impl Iterator<Item = &'static str> {
    REFUSALS.into_iter().chain(OWN)
}

/// What became of a command. Of a refusal, its code.
fn name_of(result: &Result<Placed, NotPlaced>) -> &'static str {
    match result {
        Ok(placed) => facts(&placed.answer.outcome).code,
        Err(why) => not_settled(why).code,
    }
}

#[derive(Debug)]
pub(crate) struct Results([Counter; COUNT]);

impl Default for Results {
    fn default() -> Self {
        Self(std::array::from_fn(|_| Counter::default()))
    }
}

impl Results {
    pub(crate) fn count(&self, result: &Result<Placed, NotPlaced>) {
        let name = name_of(result);
        let which = names().position(|one| one == name);
        self.0[which.unwrap_or(COUNT - 1)].inc();
    }

    /// How many there were with each result.
    pub(crate) fn all(&self) -> impl Iterator<Item = (&'static str, u64)> {
        names().zip(self.0.iter().map(Counter::get))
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
            let results = Results::default();
            results.count(&result);
            let counted: Vec<_> = results.all().filter(|(_, count)| *count > 0).collect();
            assert_eq!(counted, [(name, 1)]);
        }
    }
}
