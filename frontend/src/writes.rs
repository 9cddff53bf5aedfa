//! Forwards writes to an order server or to the leader. Before the outcome of a write is returned, the cached items
//! whose state the outcome reveals are invalidated.

use std::{convert::Infallible, iter, mem::take, slice, sync::Arc};

use catalog_model::{
    ItemNumber, NodeId,
    protocol::Refusal,
    v2::{Action, Command},
};
use catalog_net::{
    batch::{Batcher, Limits},
    client::CatalogClient,
    timing::{Stage, Timing},
};
use http_api::{
    backend::{Author, Decided, NotPlaced, Placed},
    key::Key,
};
use order_link::{Orders, not_placed};
use server_kit::{http::trace, security::audit};
use tokio::time::Instant;

use crate::{
    cache::{
        invalidation::{changes_unnamed, hides_items, hides_stock, items_in, revealed_items, revealed_skus, skus_in},
        state::State,
    },
    isolation::Isolation,
};

/// The maximum total weight (`Action::weight`) of the commands in one request to the leader.
const BATCH: usize = 1024;
/// Limits the commands in flight to the leader, as a multiple of `BATCH`.
const IN_FLIGHT: usize = 2;

/// The items and SKUs that a command names. They are saved for cache invalidation, because sending the command consumes
/// it.
struct Named {
    items: Vec<ItemNumber>,
    skus: Vec<Arc<str>>,
    /// Whether the command may also change items that are not in `items` or `skus`.
    is_incomplete: bool,
}

impl Named {
    fn of(action: &Action) -> Self {
        Self { items: items_in(action), skus: skus_in(action), is_incomplete: changes_unnamed(action) }
    }
}

/// Forwards a front end's writes: orders to the order servers, and all other commands to the leader.
#[derive(Debug)]
pub struct Writes {
    orders: Orders,
    changes: Batcher<Command, (Decided, Timing), Infallible>,
    state: Arc<State>,
    isolation: Arc<Isolation>,
    catalog: CatalogClient,
    /// The id of the Raft group to which the revisions in `state` belong. A reset or restore creates a new group.
    group: u64,
}

impl Writes {
    /// `queue` limits the commands that wait to be sent to the leader. Must be called within a tokio runtime.
    pub fn new(
        catalog: CatalogClient,
        orders: Orders,
        state: Arc<State>,
        isolation: Arc<Isolation>,
        queue: usize,
    ) -> Self {
        let limits = Limits { queued: queue, batch: BATCH, in_flight: IN_FLIGHT, gather: false };
        let client = catalog.clone();
        let changes = Batcher::pipelined(limits, move |commands: Vec<Command>, deadline| {
            let catalog = client.clone();
            async move {
                let count = commands.len();
                let mut timing = Timing::default();
                Ok(match catalog.submit_timed(commands, deadline, &mut timing).await {
                    Ok(submitted) => {
                        let placed = |answer| (Ok(Placed { leader: submitted.leader, answer }), timing);
                        submitted.answers.into_iter().map(placed).collect()
                    }
                    Err(error) => vec![(Err(NotPlaced::from(Refusal::from(error))), timing); count],
                })
            }
        });
        Self { orders, changes, state, isolation, group: catalog.group(), catalog }
    }

    /// The number of commands that are waiting to be sent to the leader.
    pub fn changes_queued(&self) -> usize {
        self.changes.queued()
    }

    /// The client of the order servers.
    pub fn orders(&self) -> &Orders {
        &self.orders
    }

    /// Submits `action` with the idempotency key `key`, and returns its outcome. Before returning, invalidates the
    /// cached items whose state the outcome reveals.
    ///
    /// # Errors
    /// [`NotPlaced`] says whether the write may have taken effect.
    pub async fn decide(&self, action: Action, key: &Key, by: Author, deadline: Instant) -> Decided {
        trace::begin_write(iter::once(key.id));
        self.admit(action.is_order(), deadline).await.inspect_err(note_not_admitted)?;
        let issued_at = self.state.coherence().need(0);
        let named = Named::of(&action);
        let is_order = action.is_order();
        audit::note_change(&action);
        let command = by.command(key, issued_at, action);
        let mut timing = Timing::default();
        let leader = self.catalog.leader();
        let placed = {
            let decided = if is_order {
                self.orders.place_timed(command, deadline, &mut timing).await
            } else {
                self.change(command, deadline, &mut timing).await
            };
            blame_election(&mut timing, leader);
            trace::end_write(&timing, slice::from_ref(&decided));
            decided?
        };
        if placed.is_untimely() && self.was_reset(deadline).await {
            return placed.after_reset();
        }
        audit::note_answer(&placed.answer);
        self.invalidate(&mut [(named, &placed)], deadline).await;
        Ok(placed)
    }

    /// Submits a batch of orders with their idempotency keys. Each order succeeds or fails independently. Before
    /// returning, invalidates the cached items whose state the outcomes reveal.
    pub async fn decide_orders(
        &self,
        orders: Vec<(Key, Action)>,
        by: Author,
        deadline: Instant,
    ) -> Vec<(Key, Decided)> {
        trace::begin_write(orders.iter().map(|(key, _)| key.id));
        if let Err(why) = self.admit(true, deadline).await {
            note_not_admitted(&why);
            return orders.into_iter().map(|(key, _)| (key, Err(why.clone()))).collect();
        }
        let issued_at = self.state.coherence().need(0);
        let named: Vec<_> = orders.iter().map(|(_, action)| Named::of(action)).collect();
        let command = |(key, action): (Key, Action)| {
            let command = by.clone().command(&key, issued_at, action);
            (key, command)
        };
        let (keys, commands): (Vec<_>, Vec<_>) = orders.into_iter().map(command).unzip();
        let mut timing = Timing::default();
        let leader = self.catalog.leader();
        let mut decided = self.orders.place_all_timed(commands, deadline, &mut timing).await;
        blame_election(&mut timing, leader);
        trace::end_write(&timing, &decided);
        if decided.iter().flatten().any(Placed::is_untimely) && self.was_reset(deadline).await {
            decided = decided.into_iter().map(|decided| decided?.after_reset()).collect();
        }
        let mut placed = Vec::with_capacity(decided.len());
        for (named, decided) in named.into_iter().zip(&decided) {
            placed.extend(decided.as_ref().ok().map(|one| (named, one)));
        }
        self.invalidate(&mut placed, deadline).await;
        keys.into_iter().zip(decided).collect()
    }

    /// Stops accepting writes, and waits for the outcomes of the writes in flight.
    pub async fn close(&self) {
        tokio::join!(self.orders.close(), self.changes.close());
    }

    /// Waits until the front end is ready to forward writes. Fails at once if the front end is cut off from the
    /// replicas, unless the write is an order and an order server is healthy.
    async fn admit(&self, is_order: bool, deadline: Instant) -> Result<(), NotPlaced> {
        if let Err(refusal) = self.isolation.check()
            && !(is_order && self.orders.health().iter().any(|(_, trouble)| trouble.is_none()))
        {
            return Err(refusal.into());
        }
        if self.state.wait_for_beginning(deadline).await {
            return Ok(());
        }
        Err(NotPlaced::Unavailable("the catalog has no quorum yet, or is still loading its first items".to_owned()))
    }

    /// Invalidates the cache entries that would contradict the outcomes of `writes`. For the whole batch, waits for the
    /// stream of changes at most once, and invalidates items once per revision.
    async fn invalidate(&self, writes: &mut [(Named, &Placed)], deadline: Instant) {
        self.state.count_writes(writes.len());
        let revision_of = |(_, placed): &(Named, &Placed)| placed.answer.version.revision;
        writes.sort_unstable_by_key(revision_of);
        let mut last_unnamed = None;
        for (named, Placed { answer, .. }) in &mut *writes {
            let revision = answer.version.revision;
            if named.is_incomplete || hides_items(&answer.outcome) {
                last_unnamed = Some(revision);
            }
            if hides_stock(&answer.outcome) {
                self.state.hide_stock(revision);
            }
            self.state.answer_skus(&revealed_skus(take(&mut named.skus), answer.outcome.plain()), revision);
            named.items = revealed_items(take(&mut named.items), &answer.outcome);
        }
        // These writes changed items that their outcomes do not name, so wait until the cache has applied those
        // changes.
        if let Some(revision) = last_unnamed {
            self.state.settle(revision, deadline).await;
        }
        for writes in writes.chunk_by_mut(|one, other| revision_of(one) == revision_of(other)) {
            let mut items = take(&mut writes[0].0.items);
            items.extend(writes.iter().flat_map(|(named, _)| &named.items));
            items.sort_unstable();
            items.dedup();
            self.state.answer(&items, revision_of(&writes[0]));
        }
    }

    /// Whether the cluster may have been reset or restored. An order server can discover the new Raft group before this
    /// front end does, so this function asks the leader. It also returns true if that request fails.
    async fn was_reset(&self, deadline: Instant) -> bool {
        // Boxed because this is rare, and every order's future would otherwise need room for the whole call.
        Box::pin(self.catalog.read_index(deadline)).await.is_err() || self.catalog.group() != self.group
    }

    async fn change(&self, command: Command, deadline: Instant, timing: &mut Timing) -> Decided {
        let weight = command.action.weight();
        let decided = self.changes.run_timed(weight, command, deadline, Stage::Queue, timing).await;
        decided.map_err(|no_result| not_placed(&no_result, "no leader with a quorum took it in time"))?
    }
}

fn note_not_admitted(why: &NotPlaced) {
    trace::end_write(&Timing::default(), &[Err(why.clone())]);
}

/// If the leader changed during a write, counts the write's retry time as election time. A second order server that got
/// the write just after the election never saw the election, so the delay would be blamed on the first order server.
fn blame_election(timing: &mut Timing, leader_before: Option<NodeId>) {
    if timing.leader != 0 && leader_before != Some(timing.leader) {
        for retry in [Stage::OrderRetry, Stage::LeaderRetry] {
            timing.shift(retry, Stage::Election, timing.get(retry));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retries_count_as_an_election_only_if_the_leader_has_changed() {
        for (before, after, blamed) in [
            (Some(1), 2, Stage::Election),
            (None, 2, Stage::Election),
            (Some(1), 1, Stage::OrderRetry),
            (Some(1), 0, Stage::OrderRetry),
        ] {
            let mut timing = Timing::default();
            timing.leader = after;
            timing.add_micros(Stage::OrderRetry, 1_500_000);
            blame_election(&mut timing, before);
            assert_eq!(timing.longest(), blamed);
        }
    }
}
