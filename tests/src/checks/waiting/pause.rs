//! During a pause nobody gets units, no place is sold out, and the sale does not open by itself.

use anyhow::ensure;

use super::Facts;
use crate::history::waiting::PlaceState;

/// Counts the pauses, and the places that waited in one.
pub(super) fn check(facts: &Facts<'_>) -> anyhow::Result<usize> {
    let (sale, mut count) = (facts.sale, 0);
    for pause in &sale.pauses {
        for take in &facts.takes {
            ensure!(!pause.covers(take.revision - 1, take.revision), "{take:?} got units during {pause:?}");
        }
        for (before, after) in sale.lists.iter().zip(sale.lists.iter().skip(1)) {
            let has_opened = before.opened_at.is_none() && after.opened_at.is_some() && !after.open_requested;
            ensure!(!(has_opened && pause.covers(before.revision, after.revision)), "it opened during {pause:?}");
        }
        for place in &sale.places {
            let last = place.read_at(|view| view.state == PlaceState::Waiting).last();
            let sold_out = place.read_at(|view| view.state == PlaceState::SoldOut).next();
            let is_lost = last.zip(sold_out).is_some_and(|(last, sold_out)| pause.covers(last, sold_out));
            ensure!(!is_lost, "{} was sold out during {pause:?}", place.id);
            count += usize::from(place.waited_through(pause.began[1]));
        }
    }
    Ok(count + sale.pauses.len())
}

#[cfg(test)]
mod tests {
    use super::super::testing::{accepts, rejects};
    use crate::history::waiting::Pause;

    fn pause(first: u64, last: u64) -> Pause {
        Pause { began: [first - 1, first], ended: [last, last + 1] }
    }

    #[test]
    fn rejects_a_promotion_a_sell_out_and_an_opening() {
        rejects("pause", |sale, _| sale.pauses.push(pause(55, 60)));
        rejects("pause", |sale, _| sale.pauses.push(pause(61, 75)));
        rejects("pause", |sale, _| {
            sale.places.clear();
            sale.pauses.push(pause(15, 25));
        });
    }

    #[test]
    fn accepts_idle_units_during_a_pause() {
        accepts(|sale, _| sale.available.push((40, 2)));
    }
}
