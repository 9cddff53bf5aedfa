//! Divides an order's discount among its items, for the sales reports.

use std::collections::BTreeMap;

use super::{
    amounts::spread,
    rows::{parts_of, weights_of},
};
use crate::rows::{DiscountShare, OrderExtras};

/// Each item's share of the discount that the order has now. A kit's share is divided among its parts as its price is.
pub(crate) fn discounts_of(extras: &OrderExtras) -> Vec<DiscountShare> {
    let mut shares = Vec::new();
    for line in extras.basket().into_iter().flat_map(|basket| &basket.lines).filter(|line| line.discount > 0) {
        let parts = parts_of(line);
        let kit = line.is_kit().then_some(line.item_number);
        for (part, amount) in parts.iter().zip(spread(line.discount, &weights_of(&parts))) {
            shares.push(DiscountShare { item_number: part.item_number, kit, amount: amount.cast_signed() });
        }
    }
    difference(&[], &shares)
}

/// What must be added to the shares `before` to get the shares `now`, sorted by item.
pub(crate) fn difference(before: &[DiscountShare], now: &[DiscountShare]) -> Vec<DiscountShare> {
    let mut sums = BTreeMap::<_, i64>::new();
    for (sign, shares) in [(-1, before), (1, now)] {
        for share in shares {
            *sums.entry((share.item_number, share.kit)).or_default() += sign * share.amount;
        }
    }
    let shares = sums.into_iter().map(|((item_number, kit), amount)| DiscountShare { item_number, kit, amount });
    shares.filter(|share| share.amount != 0).collect()
}
