//! What each token holds, and the release of all of it.
//!
//! A release goes through holds and places together, by id. Freed units may turn a place of the same token into a hold,
//! but that keeps its id, which is still ahead. So one pass leaves nothing that existed when it began.

use std::{cmp::Reverse, collections::BTreeSet, io};

use catalog_model::{
    protocol::CHUNK,
    v2::{HoldRelease, HoldState, Holder, HoldsReleased, Outcome},
};

use crate::{catalogue::Catalogue, context::Context};

/// How many ids a step looks at for each line that it may release.
const SCAN_FACTOR: usize = 10;

/// Releases about as many lines as an entry takes steps of other long work.
pub(crate) fn release(context: &mut Context<'_>, release: &HoldRelease) -> io::Result<Outcome> {
    let selling = &context.selling;
    let by = Some(release.by.clone());
    let max_lines = selling.max_steps;
    let scan = SCAN_FACTOR * max_lines;
    let holds = selling.holds.live_after(release.after);
    let holds = holds.map(|(id, hold)| (id, (hold.by == by).then_some(hold.lines.len())));
    let places = selling.waiting.after(release.after);
    let places = places.map(|(id, place)| (id, (place.by == by && place.state == HoldState::Waiting).then_some(1)));
    let mut seen: Vec<_> = holds.take(scan).chain(places.take(scan)).collect();
    seen.sort();

    let mut released = HoldsReleased::new(0, 0, None);
    let mut released_lines = 0;
    for (scanned, (id, own_lines)) in (1..).zip(seen) {
        if let Some(lines) = own_lines {
            released_lines += lines;
            if context.leave(id) {
                released.places += 1;
            } else {
                context.release_hold(id)?;
                released.holds += 1;
            }
        }
        if scanned == scan || released_lines >= max_lines {
            released.next = Some(id);
            break;
        }
    }
    Ok(Outcome::HoldsReleased(released))
}

impl Catalogue {
    /// What each token holds and waits for, the one with most units first.
    pub fn holders(&self) -> Vec<Holder> {
        let holds = &self.selling.holds.by_token;
        let places = &self.selling.waiting.by_token;
        let tokens: BTreeSet<_> = holds.tokens().chain(places.tokens()).collect();
        let holders = tokens.into_iter().map(|by| {
            let held = holds.of(by);
            Holder::new(by.clone(), held.records, places.of(by).records, held.units.try_into().unwrap_or(u64::MAX))
        });
        let mut holders: Vec<_> = holders.collect();
        holders.sort_by_key(|holder| Reverse((holder.units, holder.places)));
        holders.truncate(CHUNK);
        holders
    }
}
