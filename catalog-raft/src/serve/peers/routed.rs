//! Serves requests that are relayed to the leader through another replica, both on the relaying replica and on the
//! leader.

use std::time::Duration;

use catalog_model::{
    protocol::{self, Refusal},
    v2::{Request, Response},
};
use catalog_net::{route::Route, timing::Timing};
use openraft::async_runtime::watch::WatchReceiver;
use tokio::time::Instant;

use super::Peers;

impl Peers {
    /// Relays a request to the leader, or as the leader answers a relayed request for a read index. The caller must
    /// have checked the sender's rights, because the leader sees only the relaying replica's certificate.
    pub(super) async fn routed(
        &self,
        route: Route,
        request: &Request,
        max_wait: Duration,
        report: impl Fn(&Timing),
    ) -> Response {
        let invalid = || Response::Refused(Refusal::Invalid("this request must go directly to the leader".to_owned()));
        let (wait_ms, is_read) = match request {
            Request::Submit { wait_ms, .. } => (*wait_ms, false),
            Request::Control(protocol::Request::ReadIndex { wait_ms }) => (*wait_ms, true),
            _ => return invalid(),
        };
        let deadline = Instant::now() + Duration::from_millis(wait_ms.into()).min(max_wait);
        match route {
            Route::To(leader) => {
                let members = self.raft.metrics().borrow_watched().membership_config.clone();
                let Some(peer) = members.membership().get_node(&leader) else {
                    return Response::Refused(Refusal::NotLeader { leader: Some(leader) });
                };
                let witness = if is_read { self.reads.witness() } else { None };
                self.reads.peers().relay(leader, peer.incarnation, request, witness, deadline, report).await
            }
            Route::From(witness) if is_read => match self.reads.read_index_for(witness, deadline).await {
                Ok(revision) => protocol::Response::ReadIndex(revision).into(),
                Err(refusal) => Response::Refused(refusal),
            },
            Route::From(_) => invalid(),
        }
    }
}
