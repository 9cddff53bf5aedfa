//! A careless merchant, who leaves optional answers out, retries days later, and counts while selling.
//!
//! The merchant knows where each unit is, and answers truthfully whenever the store refuses a request. After every
//! step, the store's stock and amounts must be exactly the real ones. No warning excuses a difference.

mod checks;
mod items;
mod requests;
mod returns;
mod sales;
mod stock;
mod world;

use std::collections::BTreeSet;

use self::world::Merchant;
use super::seeds;
use crate::tests::Level;

/// A kind of carelessness. All but the last leave out the answer to one question.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Lapse {
    /// Have the shipped units of a cancelled order come back?
    ParcelBack,
    /// Does a count include the sold units?
    Committed,
    /// Is a return about shipped or unshipped units?
    Unshipped,
    /// Which line of the order comes back?
    Line,
    /// Was a written-off unit missing or damaged?
    Missing,
    /// Is a delivery the promised one?
    Arrived,
    /// What is on the shelves when tracking starts?
    FirstCount,
    /// Has a count included the units that come back?
    Counted,
    /// Does a figure include the sold units of a withdrawn item?
    Withdrawn,
    /// Which shelf does the till sell from?
    Till,
    /// Which figure did the store have when the merchant looked at the shelf?
    Condition,
    /// What does an item cost that goes on sale?
    Price,
    /// Are the prices meant in the new currency?
    Currency,
    /// Sends a write again under its key, days later.
    LateRetry,
}

const LAPSES: [Lapse; 14] = [
    Lapse::ParcelBack,
    Lapse::Committed,
    Lapse::Unshipped,
    Lapse::Line,
    Lapse::Missing,
    Lapse::Arrived,
    Lapse::FirstCount,
    Lapse::Counted,
    Lapse::Withdrawn,
    Lapse::Till,
    Lapse::Condition,
    Lapse::Price,
    Lapse::Currency,
    Lapse::LateRetry,
];
const STEPS: usize = 70;
/// A search for an example stops at the first seed that has it.
const SEEDS_TO_SEARCH: u64 = 300;

/// The merchant after all steps, or the first violation with the requests that led to it.
fn trade(seed: u64, level: Level, lapses: &[Lapse]) -> Result<Merchant, String> {
    let mut merchant = Merchant::new(seed, level, lapses);
    match (0..STEPS).try_for_each(|_| merchant.step()) {
        Ok(()) => Ok(merchant),
        Err(violation) => Err(format!("seed {seed}: {violation}\n{}", merchant.log.join("\n"))),
    }
}

pub(in crate::tests) fn trade_carelessly(seed: u64) -> BTreeSet<String> {
    trade(seed, Level::NEWEST, &LAPSES).unwrap_or_else(|violation| panic!("{violation}")).refusals
}

#[test]
fn no_carelessness_makes_stock_or_money_wrong() {
    let violations = Vec::from_iter(seeds().filter_map(|seed| trade(seed, Level::NEWEST, &LAPSES).err()));
    assert!(violations.is_empty(), "{}", violations.join("\n\n"));
}

#[test]
fn the_careless_merchant_meets_each_refusal() {
    let mut unmet = BTreeSet::from([
        "CancellationUnclear of a cancellation",
        "ConditionNeeded of a count",
        "CountNeeded of a change",
        "CountUnclear of a count",
        "CountedSince of a cancellation",
        "CountedSince of a return",
        "CountedSince of a shipment's cancellation",
        "CurrencyUnclear of a change",
        "DeliveryUnclear of a change",
        "LocationUnclear of a hold's purchase",
        "LocationUnclear of an order",
        "LossUnclear of a reallocation",
        "LossUnclear of a return",
        "PriceNeeded of a change",
        "PriceUnclear of a return",
        "ReturnUnclear of a return",
        "StockChanged of a count",
        "WithdrawnCommitted of a count",
        "WithdrawnCommitted of a new item",
    ]);
    for seed in 0..SEEDS_TO_SEARCH {
        let met = trade_carelessly(seed);
        unmet.retain(|refusal| !met.contains(*refusal));
        if unmet.is_empty() {
            return;
        }
    }
    panic!("never met: {unmet:?}");
}

/// Otherwise a violation at level 11 could be a fault of the model, and not the result of a lapse.
#[test]
fn a_careful_merchant_is_safe_at_level_eleven() {
    for seed in seeds() {
        trade(seed, Level::Eleven, &[]).unwrap_or_else(|violation| panic!("{violation}"));
    }
}

#[test]
fn each_lapse_does_harm_at_level_eleven_and_none_at_the_newest() {
    for lapse in LAPSES {
        let harm = (0..SEEDS_TO_SEARCH).find_map(|seed| Some((seed, trade(seed, Level::Eleven, &[lapse]).err()?)));
        let (seed, violation) = harm.unwrap_or_else(|| panic!("{lapse:?} did no harm"));
        println!("{lapse:?}: {}", violation.lines().next().unwrap());
        trade(seed, Level::Eleven, &[]).unwrap_or_else(|violation| panic!("without {lapse:?}: {violation}"));
        trade(seed, Level::NEWEST, &[lapse]).unwrap_or_else(|violation| panic!("{lapse:?}: {violation}"));
    }
}
