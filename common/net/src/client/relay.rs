//! Chooses a replica that relays a request to the leader, and implements that replica's side of the relaying.
//!
//! A single relay hop suffices for any pattern of cut links: a client that reaches a majority of the replicas also
//! reaches one replica of the leader's majority.

use std::{sync::atomic::Ordering, time::Duration};

use catalog_model::{
    NodeId,
    protocol::{self, Refusal},
    v2::{Request, Response},
};
use tokio::time::{Instant, sleep, sleep_until};

use super::{CatalogClient, Shared};
use crate::{
    round_trips::nearest,
    route::{Route, Witness},
    timing::Timing,
};

/// How often a request that waits for its response checks whether its link has been cut.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

impl Shared {
    pub(super) fn uses_relays(&self) -> bool {
        self.uses_relays.load(Ordering::Relaxed)
    }

    /// The replica through which to relay `request` to `leader`; `None` to send the request directly. A read index
    /// request also uses a relay that is merely nearer than the leader, because the relay's [`Witness`] can save the
    /// leader a round trip.
    pub(super) fn relay_for(&self, leader: usize, request: &Request) -> Option<usize> {
        let direct = self.links.at(leader);
        match request {
            _ if !self.uses_relays() => None,
            Request::Submit { .. } => self.detour_to(leader),
            Request::Control(protocol::Request::ReadIndex { .. }) => self.nearest_relay(leader).filter(|relay| {
                let relay = self.links.at(*relay);
                let distance = relay.round_trips().distance();
                let is_nearer = !direct.round_trips().distance().is_as_near_as(distance);
                direct.is_cut() || (is_nearer && relay.is_live() && !relay.is_lagging())
            }),
            _ => None,
        }
    }

    /// A replica that can relay requests to `leader`, if the direct link to the leader is cut.
    pub(super) fn detour_to(&self, leader: usize) -> Option<usize> {
        (self.uses_relays() && self.links.at(leader).is_cut()).then(|| self.nearest_relay(leader)).flatten()
    }

    fn nearest_relay(&self, leader: usize) -> Option<usize> {
        let links = &self.links;
        let id = links.at(leader).replica.id;
        let relays = links.in_turn(0).filter(|index| *index != leader && links.at(*index).may_relay_to(id));
        nearest(relays.map(|index| (index, links.at(index).round_trips().distance())), 0)
    }
}

impl CatalogClient {
    /// Enables relaying: commands and read index requests may then reach the leader through another replica.
    #[doc(hidden)]
    pub fn use_relays(&self) {
        self.0.shared.uses_relays.store(true, Ordering::Relaxed);
    }

    /// Forwards a request that arrived with [`Route::To`] to `leader`, and returns the leader's response. The request
    /// is sent only if the leader's disk has this `incarnation`, because the original sender could not detect a
    /// response from a different Raft group. `report` receives the leader's stage timings for submitted commands.
    #[doc(hidden)]
    pub async fn relay(
        &self,
        leader: NodeId,
        incarnation: u128,
        request: &Request,
        witness: Option<Witness>,
        deadline: Instant,
        report: impl Fn(&Timing),
    ) -> Response {
        let not_sent = || Response::Refused(Refusal::NotLeader { leader: Some(leader) });
        let Some(link) = self.link(leader).filter(|link| !link.is_cut() && !link.has_lost_entries()) else {
            return not_sent();
        };
        let Some(connection) = link.opened().filter(|connection| connection.incarnation == incarnation) else {
            return not_sent();
        };
        let Ok(mut pending) = connection.send_by(witness.map(Route::From), request) else { return not_sent() };
        let response = tokio::select! {
            biased;
            response = pending.answer() => response,
            () = poll_until(|| link.is_cut()) => None,
            () = sleep_until(deadline) => None,
        };
        if let Some(timing) = pending.timing() {
            report(&timing);
        }
        response.unwrap_or(Response::Refused(Refusal::Unknown))
    }
}

pub(super) async fn poll_until(condition: impl Fn() -> bool) {
    loop {
        sleep(POLL_INTERVAL).await;
        if condition() {
            return;
        }
    }
}
