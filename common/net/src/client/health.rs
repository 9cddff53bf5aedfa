//! Polls each replica's status in the background, to learn which replicas are reachable and near, which one is the
//! leader, and who the group's members are.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use catalog_model::{
    protocol::{DIFFERS, Request, Response, Status},
    v2,
};
use tokio::time::{Instant, sleep_until, timeout, timeout_at};
use tokio_util::task::AbortOnDropHandle;

use super::{Shared, lag::Lag, link::ReplicaLink, links::bit, members::members_of, newest::lost_entries};
use crate::next_tick;

/// The interval between two status checks of a replica.
const INTERVAL: Duration = Duration::from_millis(250);
/// The interval between two status checks while a request is waiting for a leader.
const FAST_INTERVAL: Duration = Duration::from_millis(20);
/// The timeout of a status check. It applies once to connecting, and again to the response.
const TIMEOUT: Duration = Duration::from_millis(500);
/// The delay before requesting the group's members again after such a request has failed.
const MEMBERS_PAUSE: Duration = Duration::from_secs(2);
/// A connection is closed if a status check fails and no data has arrived for this long.
const SILENCE: Duration = Duration::from_secs(3);

/// Starts one task for each replica that polls its status. Dropping the returned handle stops all of these tasks.
pub(super) fn start(shared: &Arc<Shared>) -> AbortOnDropHandle<()> {
    AbortOnDropHandle::new(tokio::spawn(run_checks(shared.clone())))
}

async fn run_checks(shared: Arc<Shared>) {
    let mut tasks: BTreeMap<usize, AbortOnDropHandle<()>> = BTreeMap::new();
    loop {
        let voters = shared.links.voters();
        tasks.retain(|index, _| voters & bit(*index) != 0);
        for index in shared.links.in_turn(0) {
            let start = || AbortOnDropHandle::new(tokio::spawn(check_repeatedly(shared.clone(), index)));
            tasks.entry(index).or_insert_with(start);
        }
        shared.links.changed().await;
    }
}

async fn check_repeatedly(shared: Arc<Shared>, index: usize) {
    let link = shared.links.at(index);
    let is_in_layout = shared.options.replicas.iter().any(|replica| replica.id == link.replica.id);
    let mut ask_members = Instant::now();
    let mut lag = Lag::default();
    loop {
        let newest = shared.newest.of(shared.links.group.count());
        match check(link).await {
            Ok(status) => {
                let lost_entries = lost_entries(&status, newest);
                link.set_lost_entries(lost_entries.is_some());
                link.set_lagging(lag.observe(status.applied, newest));
                let differs =
                    (status.role == DIFFERS).then(|| "its state differs from that of the other replicas".to_owned());
                let fault = lost_entries.or(differs);
                if let Some(fault) = &fault {
                    link.set_down(fault);
                } else {
                    shared.learn_leader(&status);
                    shared.newest.learn(shared.links.group.count(), status.applied);
                    link.set_live();
                }
                let others_vote = shared.links.voters_differ(&status.voters);
                link.set_last_status(status);
                let is_new = !is_in_layout && link.client_address().is_none();
                if fault.is_none() && (others_vote || is_new) && Instant::now() >= ask_members {
                    ask_members = Instant::now() + update_members(&shared, link).await;
                }
            }
            Err(why) => {
                link.set_down(&why);
                if let Some(connection) = link.opened().filter(|connection| connection.silence() > SILENCE) {
                    connection.close();
                }
            }
        }
        let earliest = Instant::now() + FAST_INTERVAL;
        tokio::select! {
            () = next_tick(INTERVAL) => {}
            () = shared.check_now.notified() => sleep_until(earliest).await,
        }
    }
}

/// Requests the group's members from a replica, and updates the known voters. Returns the delay before the next such
/// request.
async fn update_members(shared: &Shared, link: &ReplicaLink) -> Duration {
    match members_of(&shared.options, &shared.transport, &link.replica).await {
        Ok(members) => {
            link.set_client_address(&members.client);
            shared.update_voters(&members);
            Duration::ZERO
        }
        Err(error) => {
            tracing::info!(
                "{} did not send the list of replicas, so the request will be retried: {error}",
                link.replica.name
            );
            MEMBERS_PAUSE
        }
    }
}

/// Requests a replica's status and records the round-trip time. Connecting has a separate timeout, so that a replica
/// which has just started gets the full time to respond.
async fn check(link: &Arc<ReplicaLink>) -> Result<Status, String> {
    match timeout(TIMEOUT, link.open()).await {
        Ok(Ok(_)) => {
            let began = Instant::now();
            status(link, began + TIMEOUT).await.inspect(|_| link.round_trips().record(began))
        }
        Ok(Err(why)) => Err(why.0.to_string()),
        Err(_) => Err("it does not answer".to_owned()),
    }
}

/// Requests a replica's status. The error describes why the request failed.
pub(super) async fn status(link: &Arc<ReplicaLink>, deadline: Instant) -> Result<Status, String> {
    match ask(link, Request::Status, deadline).await? {
        Response::Status(status) => Ok(*status),
        Response::Refused(refusal) => Err(refusal.to_string()),
        _ => Err("it sent an unexpected answer".to_owned()),
    }
}

/// Sends a request to one replica, without retries. The error describes why no response arrived.
pub(super) async fn ask(link: &Arc<ReplicaLink>, request: Request, deadline: Instant) -> Result<Response, String> {
    let answer = timeout_at(deadline, async {
        let connection = link.open().await.map_err(|why| why.to_string())?;
        let mut pending = connection.send(&v2::Request::Control(request)).map_err(|why| why.to_string())?;
        let response = pending.answer().await.ok_or_else(|| "the connection was lost".to_owned())?;
        Ok(response.into_control())
    });
    answer.await.unwrap_or_else(|_| Err("it does not answer".to_owned()))
}
