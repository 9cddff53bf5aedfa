//! Builds the search index after a start, while the replica already serves.

use std::{
    sync::{Arc, Weak},
    time::{Duration, Instant},
};

use catalog_rules::IndexBuilder;

use super::State;
use crate::{disk::fatal, threads};

/// How long startup waits for the search index. This is enough for a few hundred thousand items, so most stores never
/// refuse a search.
const START_WAIT: Duration = Duration::from_millis(500);
/// The maximum number of changes that are added to the search index under the write lock, which blocks applying. This
/// many take a few milliseconds.
const MAX_LAST_CHANGES: usize = 256;

/// Starts to build the search index. Returns when the index is complete, or after [`START_WAIT`].
pub(super) fn build_in_background(state: &Arc<State>) {
    let state = Arc::downgrade(state);
    threads::spawn_and_wait("index", START_WAIT, move || build(&state))
        .unwrap_or_else(|error| fatal("no thread for the search index: check the limit on threads", &error));
}

/// Builds the search index. Gives up if the state is dropped, or is replaced by a snapshot, which comes with its own
/// index.
fn build(state: &Weak<State>) {
    let began = Instant::now();
    // Hold no strong reference to the state meanwhile, so that a replica that stops can be restarted at once.
    let view = || state.upgrade()?.view().ok();
    let Some(mut index) = view().and_then(|view| threads::at_low_priority(|| IndexBuilder::of(view))) else { return };
    // Catch up in rounds, each with fewer changes. This also drops the old view here, rather than under the write lock.
    loop {
        let Some(now) = view() else { return };
        let lacked = index.lacks(&now);
        index.follow(now);
        if lacked <= MAX_LAST_CHANGES {
            break;
        }
    }
    let Some(state) = state.upgrade() else { return };
    let mut catalog = state.write_lock();
    catalog.set_index(&mut index);
    let items = catalog.items().len();
    drop(catalog);
    tracing::info!("{items} items can be searched, {:?} after they were read", began.elapsed());
}
