//! Builds the search index after a start, while the replica already serves.

use std::{
    sync::{Arc, Weak},
    time::{Duration, Instant},
};

use catalog_rules::IndexBuilder;

use super::State;
use crate::{disk::fatal, threads};

/// How long a start waits for the index. This is enough for some hundred thousand items, so most stores never refuse a search.
const START_WAIT: Duration = Duration::from_millis(500);
/// The last changes are added to the index while nothing can be applied. So many take some milliseconds.
const MAX_LAST_CHANGES: usize = 256;

/// Starts to build the index. Returns when it is complete, or after [`START_WAIT`].
pub(super) fn build_in_background(state: &Arc<State>) {
    let state = Arc::downgrade(state);
    threads::spawn_and_wait("index", START_WAIT, move || build(&state))
        .unwrap_or_else(|error| fatal("no thread for the index", &error));
}

/// Stops when the state is dropped, or has been replaced by one that has an index.
fn build(state: &Weak<State>) {
    let began = Instant::now();
    // The state is not held meanwhile, so that a replica that stops can be started again at once.
    let view = || state.upgrade()?.view().ok();
    let Some(mut index) = view().and_then(|view| threads::at_low_priority(|| IndexBuilder::of(view))) else { return };
    // Each round has fewer changes to add. The old view is dropped here too, rather than under the write lock.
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
