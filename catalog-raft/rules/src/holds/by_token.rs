//! Lists the holds and waiting-list entries of each API token, and releases all those of one token.
//!
//! A release scans holds and waiting-list entries together, in order of id. Freed units may turn a waiting-list entry
//! of the same token into a hold, but the hold keeps the id, which the scan has not reached yet. One pass therefore
//! releases everything that existed when it began.

use std::{cmp::Reverse, collections::BTreeSet, io};

use catalog_model::{
    protocol::CHUNK,
    v2::{HoldRelease, HoldState, Holder, HoldsReleased, Outcome},
};

use crate::{catalogue::Catalogue, context::Context};

/// One release step scans at most this many ids for each line that it is allowed to release.
const SCAN_FACTOR: usize = 10;

/// Performs one step of releasing a token's holds and waiting-list entries. A step releases about `max_steps` lines,
/// and its outcome has the id from which to continue.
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
    /// Each token's numbers of holds, held units and waiting-list entries. The token with the most held units comes
    /// first.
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
