//! Nobody who would wait is told "sold out" while enough units are available or held.

use anyhow::ensure;

use super::Facts;
use crate::history::waiting::{PlaceState, Rejection};

/// Counts the places that were sold out, and the requests to join that were refused.
pub(super) fn check(facts: &Facts<'_>) -> anyhow::Result<usize> {
    let ended = facts.sale.places.iter().filter_map(|place| {
        let revision = place.read_at(|view| view.state == PlaceState::SoldOut).next()?;
        let after = place.read_at(|view| view.state == PlaceState::Waiting).last();
        Some(Rejection { quantity: place.quantity, after: after.unwrap_or(place.first.revision - 1), revision })
    });
    let mut count = 0;
    for Rejection { quantity, after, revision } in ended.chain(facts.sale.rejections.iter().copied()) {
        let before = facts.on_hand.iter().rfind(|(at, _)| *at <= after);
        let between = facts.on_hand.iter().filter(|(at, _)| after < *at && *at <= revision);
        let least = between.chain(before).map(|(_, units)| *units).min().unwrap_or(0);
        ensure!(
            least < quantity.cast_signed(),
            "sold out for {quantity} between revisions {after} and {revision}, with at least {least} on hand"
        );
        count += 1;
    }
    Ok(count)
}

#[cfg(test)]
mod tests {
    use super::{
        super::testing::{accepts, rejects},
        Rejection,
    };

    #[test]
    fn rejects_sold_out_while_units_are_only_held() {
        rejects("sold_out_truth", |sale, _| sale.places[2].reads[1].0 = 69);
        rejects("sold_out_truth", |sale, _| sale.rejections.push(Rejection { quantity: 2, after: 61, revision: 65 }));
    }

    #[test]
    fn accepts_sold_out_for_more_than_there_is() {
        accepts(|sale, _| sale.rejections.push(Rejection { quantity: 3, after: 61, revision: 65 }));
    }
}
