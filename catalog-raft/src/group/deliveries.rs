//! Runs the sender of webhooks while this replica leads.

use std::{sync::Arc, time::Duration};

use catalog_model::{
    CommandId, KeyOrigin, Revision,
    v2::{Action, Command, Data, PausedBy, ReadScope, Webhook, WebhookProgress},
};
use catalog_net::next_tick;
use cluster_layout::webhooks::Guard;
use http_api::symptoms::Finding;
use tokio::{sync::watch, time::Instant};
use webhooks::{Counters, Http, Store, Subscription};

use super::{
    clocks::{machine_ms, now_ms},
    hold_clock::leadership,
    proposals::Proposals,
    reads::Reads,
};
use crate::state::{Raft, State};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
const TIMEOUT: Duration = Duration::from_secs(2);

struct Leader {
    state: Arc<State>,
    reads: Reads,
    proposals: Proposals,
}

/// Delivers webhooks whenever this replica leads and there are active subscriptions. Never returns.
pub async fn run(raft: Raft, reads: Reads, proposals: Proposals, guard: Guard) {
    let leader = Arc::new(Leader { state: reads.state().clone(), reads: reads.clone(), proposals });
    let has_work = || leadership(&raft) == Some(true) && reads.fault().get().is_none() && !leader.ids().is_empty();
    loop {
        next_tick(POLL_INTERVAL).await;
        // Catch up first: a new leader may not have applied the latest pause or removal of a webhook yet.
        let deadline = Instant::now() + TIMEOUT;
        let catch_up = async { reads.wait_for(reads.confirm_read_index(deadline).await?, deadline).await };
        if has_work() && catch_up.await.is_ok() {
            let until_deposed = async {
                while has_work() {
                    next_tick(POLL_INTERVAL).await;
                }
            };
            tokio::select! {
                () = webhooks::run(leader.clone(), Http::new(guard.clone())) => {}
                () = until_deposed => {}
            }
        }
    }
}

/// A warning for each webhook that is failing, or was paused by something other than an operator.
pub fn warnings(state: &State) -> Vec<Finding> {
    let warning = |webhook: Webhook| {
        let id = webhook.id;
        let resume = format!("no event is lost; continue with catalogctl webhook resume {id}");
        let (code, state) = match webhook.paused_by {
            Some(PausedBy::Receiver) => {
                ("webhook_paused", format!("paused, because its receiver answered 410: {resume}"))
            }
            Some(PausedBy::Restore) => ("webhook_paused", format!("paused since the restore: {resume}")),
            _ if webhook.state(now_ms()) == "failing" => {
                ("webhook_failing", format!("failing, and is retried: {}", webhook.health.last_failure?.error?))
            }
            _ => return None,
        };
        Some(Finding::new(code, id, format!("webhook {id} is {state}")))
    };
    state.webhooks().into_iter().flat_map(|(_, all)| all).filter_map(warning).collect()
}

impl Store for Leader {
    fn ids(&self) -> Vec<CommandId> {
        self.state.webhooks_to_send()
    }

    fn subscription(&self, id: CommandId) -> Option<Subscription> {
        let stored = self.state.webhook(id)?;
        let previous = stored.previous.filter(|(_, until_ms)| now_ms() < *until_ms).map(|(secret, _)| secret);
        Some(Subscription {
            webhook: stored.webhook,
            secrets: [stored.secret].into_iter().chain(previous).collect(),
            headers: stored.headers,
        })
    }

    fn revisions(&self) -> watch::Receiver<Revision> {
        self.state.watch_buffer().progress()
    }

    // Bypasses the pool for expensive reads, which is throttled while many orders arrive, just when there are most
    // events.
    fn read(&self, scope: &ReadScope) -> Option<Data> {
        if let ReadScope::Changes(query) = scope {
            let (view, group) = self.state.view_for_changes().ok()?;
            return Some(Data::Changes(view.changes(group, query)));
        }
        let at_least = self.state.written_revision().ok()?;
        Some(self.state.read_reports(scope, at_least, None, Default::default()).ok()?.1)
    }

    async fn still_leads(&self) -> bool {
        self.reads.confirm_read_index(Instant::now() + TIMEOUT).await.is_ok()
    }

    async fn report(&self, reports: Vec<WebhookProgress>) -> bool {
        let issued_at = self.state.applied();
        let command = |report| {
            Command::new(CommandId::new(), KeyOrigin::Made, issued_at, Action::ReportWebhook(Box::new(report)))
        };
        self.proposals.submit(reports.into_iter().map(command).collect(), TIMEOUT).await.is_ok()
    }

    fn now_ms(&self) -> u64 {
        now_ms()
    }

    fn signing_ms(&self) -> u64 {
        machine_ms()
    }

    fn counters(&self) -> &Counters {
        &self.state.db().metrics().webhooks
    }
}
