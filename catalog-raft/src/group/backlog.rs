//! The leader's own proposals: it opens sales on time, and keeps proposing entries while the catalogue has work left.
//!
//! Long work is spread over many entries. Draws, promotions from waiting lists and the journal's opening entries
//! advance by at most 500 steps per entry, since doing everything at once would delay all later orders. A background
//! task cannot do the work either, because the state changes only in `apply`. So while work is left, the leader makes
//! sure that another entry follows, even if no client writes.
//!
//! # Invariants
//!
//! - The progress of the work is in the replicated state, not here. A new leader simply continues.

use std::time::Duration;

use catalog_model::{
    CommandId, KeyOrigin,
    v2::{Action, Command, Opening},
};
use catalog_net::next_tick;

use super::{hold_clock::leadership, proposals::Proposals};
use crate::state::{Raft, State};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
const TIMEOUT: Duration = Duration::from_secs(1);
/// The maximum number of limited sales that one log entry opens.
const MAX_OPENINGS: usize = 500;

/// Proposes entries for pending work whenever this replica leads. Never returns. A failed proposal is retried, here or
/// by the next leader.
pub async fn run(raft: &Raft, state: &State, proposals: &Proposals) {
    loop {
        next_tick(POLL_INTERVAL).await;
        while leadership(raft) == Some(true) && propose(state, proposals).await {}
    }
}

/// Opens the sales that are due, or else proposes an entry that advances pending work. Returns whether there was work
/// and its entry was applied.
pub(super) async fn propose(state: &State, proposals: &Proposals) -> bool {
    let open = |item_number| {
        let mut opening = Opening::new(item_number);
        opening.if_due = true;
        Command::new(CommandId::new(), KeyOrigin::Made, state.applied(), Action::Open(opening))
    };
    let openings: Vec<_> = state.due_to_open(proposals.time_ms().await, MAX_OPENINGS).into_iter().map(open).collect();
    if openings.is_empty() {
        state.has_backlog() && proposals.next_entry(TIMEOUT).await
    } else {
        proposals.submit(openings, TIMEOUT).await.is_ok()
    }
}
