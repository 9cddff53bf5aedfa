//! Units do not stay free while the head of the list could have them.
//!
//! The promise is five seconds with a leader. The check counts log entries instead: only a leader commits them, and
//! each one serves lists as short as these completely. Nothing else takes units while the head waits, so units that
//! were free once stay so.

use anyhow::ensure;

use super::Facts;

/// For how many log entries units may stay free.
const IDLE_ENTRIES: u64 = 10;

/// Counts the stocks that were read while a known head waited.
pub(super) fn check(facts: &Facts<'_>) -> anyhow::Result<usize> {
    let mut count = 0;
    for head in &facts.sale.places {
        let Some(since) = head.read_at(|view| view.position == Some(1)).next() else { continue };
        for &(revision, available) in &facts.sale.available {
            let is_paused = facts.sale.pauses.iter().any(|pause| pause.touches(revision, revision + IDLE_ENTRIES));
            if !is_paused && revision >= since && head.waited_through(revision + IDLE_ENTRIES) {
                let (id, wanted) = (head.id, head.quantity);
                ensure!(
                    available < wanted,
                    "{available} were free at revision {revision}, but {id} kept waiting for {wanted}"
                );
                count += 1;
            }
        }
    }
    Ok(count)
}

#[cfg(test)]
mod tests {
    use super::super::testing::{accepts, rejects};

    #[test]
    fn rejects_free_units_that_would_satisfy_the_head() {
        rejects("no_idle_unit", |sale, _| sale.available.push((26, 2)));
    }

    #[test]
    fn accepts_free_units_before_the_opening_and_just_before_a_promotion() {
        accepts(|sale, _| sale.available.extend([(15, 3), (59, 2)]));
    }
}
