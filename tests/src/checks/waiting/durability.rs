//! An acknowledged place is never lost and never falls back. `faults::backups` checks that backups have it.

use anyhow::{Context, ensure};

use super::Facts;
use crate::history::waiting::{PlaceState, PlaceView};

/// Counts the reads of places.
pub(super) fn check(facts: &Facts<'_>) -> anyhow::Result<usize> {
    for place in &facts.sale.places {
        let (id, mut previous) = (place.id, place.first);
        for (revision, view) in &place.reads {
            let view = view.with_context(|| format!("{id} is gone at revision {revision}"))?;
            ensure!(place.may_time_out || view.state != PlaceState::TimedOut, "{id} timed out without a time limit");
            if let Some(joined) = place.joined().filter(|_| view.state != PlaceState::Held) {
                ensure!(view.revision == joined, "{id} joined at revision {joined}, and again: {view:?}");
            }
            let before = std::mem::replace(&mut previous, view);
            ensure!(!falls_back(before, view), "{id} was {before:?}, and at revision {revision} {view:?}");
        }
    }
    Ok(facts.sale.places.iter().map(|place| place.reads.len()).sum())
}

fn falls_back(before: PlaceView, after: PlaceView) -> bool {
    after.state == PlaceState::Waiting
        && (before.state != PlaceState::Waiting
            || after.position.unwrap_or(u64::MAX) > before.position.unwrap_or(u64::MAX))
}

#[cfg(test)]
mod tests {
    use super::{
        super::testing::{rejects, waiting},
        PlaceState,
    };

    #[test]
    fn rejects_a_lost_place() {
        rejects("durability", |sale, _| sale.places[2].reads[1].1 = None);
        rejects("durability", |sale, _| sale.places[2].reads[1].1.as_mut().unwrap().state = PlaceState::TimedOut);
    }

    #[test]
    fn rejects_a_place_that_falls_back() {
        rejects("durability", |sale, _| sale.places[2].first.state = PlaceState::Held);
        rejects("durability", |sale, _| sale.places[2].reads[1].1 = Some(waiting(30, Some((3, 3)))));
        rejects("durability", |sale, _| sale.places[2].reads[1].1 = Some(waiting(30, None)));
        rejects("durability", |sale, _| sale.places[2].reads[1].1 = Some(waiting(50, Some((3, 1)))));
    }
}
