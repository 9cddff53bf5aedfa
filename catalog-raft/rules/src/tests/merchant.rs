//! A seeded merchant with the habits of real ones, who knows where each unit is without asking the store.
//!
//! The store never offers more units than exist, unless it has warned about exactly that item. And where no report is
//! ambiguous, its stock and sales are exactly those of the newest versions, in whatever order the versions came.

pub(super) mod careless;
mod checks;
mod item_changes;
mod market;
mod trade;

use self::trade::Merchant;
use super::Level;

#[derive(Debug, Clone, Copy, PartialEq)]
enum Habit {
    /// Renames or deletes a product, which changes the SKU in old orders.
    Renames,
    ShipsFromBoth,
    ChangesLocations,
    /// Names no location, and ships from the one that has the goods.
    ShipsFromAnywhere,
    SwitchesTracking,
    ReportsAfterCounts,
    CorrectsPrices,
    SplitsAndMerges,
}

/// The rules of level 9 fail on each of these.
const HARMFUL: [Habit; 7] = [
    Habit::Renames,
    Habit::ShipsFromBoth,
    Habit::ChangesLocations,
    Habit::ShipsFromAnywhere,
    Habit::SwitchesTracking,
    Habit::ReportsAfterCounts,
    Habit::CorrectsPrices,
];
const STEPS: usize = 40;

fn seeds() -> std::ops::Range<u64> {
    0..std::env::var("PROPTEST_CASES").map_or(60, |cases| cases.parse().unwrap())
}

fn first_violation(level: Level, habits: &[Habit]) -> Option<String> {
    seeds().find_map(|seed| Merchant::new(seed, level).trade(habits, STEPS).err())
}

fn all_habits() -> Vec<Habit> {
    HARMFUL.into_iter().chain([Habit::SplitsAndMerges]).collect()
}

pub(super) fn trade_with_all_habits(seed: u64) {
    Merchant::new(seed, Level::NEWEST).trade(&all_habits(), STEPS).unwrap_or_else(|violation| panic!("{violation}"));
}

#[test]
fn no_habit_puts_an_absent_unit_on_sale() {
    let all = all_habits();
    for habits in all.chunks(1).chain([&all[1..], &all[..]]) {
        if let Some(violation) = first_violation(Level::NEWEST, habits) {
            panic!("{habits:?}: {violation}");
        }
    }
}

#[test]
fn the_model_finds_each_fault_of_level_nine() {
    assert_eq!(first_violation(Level::Nine, &[Habit::SplitsAndMerges]), None);
    for habit in HARMFUL {
        let violation = first_violation(Level::Nine, &[habit]).unwrap_or_else(|| panic!("{habit:?} did no harm"));
        println!("{habit:?}: {}", violation.lines().next().unwrap());
    }
}

#[test]
fn orders_of_level_nine_continue_with_and_without_line_ids() {
    for seed in seeds() {
        let mut merchant = Merchant::new(seed, Level::Nine);
        merchant.trade(&[Habit::SplitsAndMerges], STEPS / 3).unwrap();
        merchant.shop.set_level(Level::NEWEST);
        merchant.trade(&all_habits(), STEPS).unwrap_or_else(|violation| panic!("{violation}"));
    }
}
