//! Divides amounts without losing a cent.

use std::cmp::Reverse;

use catalog_model::{MAX_NUMBER, v2::Outcome};

/// A number of units that all have the same price.
#[derive(Debug, Clone, Copy)]
pub(crate) struct AtPrice {
    pub quantity: u64,
    pub unit_cost: u64,
}

pub(crate) fn worth(units: &[AtPrice]) -> u64 {
    units.iter().map(|units| units.quantity * units.unit_cost).sum()
}

/// Sums amounts or quantities. Fails with `TooLarge` if the sum exceeds `MAX_NUMBER`.
pub(crate) fn checked_sum(numbers: impl Iterator<Item = u64>) -> Result<u64, Outcome> {
    let sum = numbers.fold(0, u64::saturating_add);
    if sum > MAX_NUMBER { Err(Outcome::TooLarge) } else { Ok(sum) }
}

/// Splits `total` into integer unit prices, the higher price first: 3 units for 1000 become one at 334 and two at 333.
pub(crate) fn whole_prices(total: u64, quantity: u64) -> impl Iterator<Item = AtPrice> {
    let unit_cost = total.checked_div(quantity).unwrap_or(0);
    let remainder = total.checked_rem(quantity).unwrap_or(0);
    let dearer = AtPrice { quantity: remainder, unit_cost: unit_cost + 1 };
    let others = AtPrice { quantity: quantity - remainder, unit_cost };
    [dearer, others].into_iter().filter(|units| units.quantity > 0)
}

/// Divides `amount` in proportion to `weights` by the largest remainder method. Ties go to the lowest index. At least
/// one weight must be positive, unless `amount` is 0.
pub(crate) fn spread(amount: u64, weights: &[u64]) -> Vec<u64> {
    let sum = weights.iter().copied().map(u128::from).sum::<u128>().max(1);
    let scaled = |at: usize| u128::from(amount) * u128::from(weights[at]);
    let mut shares: Vec<_> = (0..weights.len()).map(|at| (scaled(at) / sum) as u64).collect();
    let left = amount - shares.iter().sum::<u64>();
    let mut by_remainder = Vec::from_iter(0..weights.len());
    by_remainder.sort_by_cached_key(|at| Reverse(scaled(*at) % sum));
    for at in by_remainder.into_iter().take(left as usize) {
        shares[at] += 1;
    }
    shares
}
