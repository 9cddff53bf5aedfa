//! Runs a worker for each webhook subscription, and commits the workers' progress.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use catalog_model::{CommandId, v2::WebhookProgress};
use tokio::{
    sync::watch,
    task::JoinSet,
    time::{Instant, sleep},
};

use crate::{
    ports::{Store, Transport},
    worker::{Worker, stored_progress},
};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
const REPORT_INTERVAL: Duration = Duration::from_secs(1);

struct Running {
    progress: watch::Receiver<WebhookProgress>,
    reported: WebhookProgress,
}

/// Sends the events of all subscriptions until the future is dropped, which cancels all requests in flight.
pub async fn run<S: Store>(store: Arc<S>, transport: impl Transport) {
    let mut workers = JoinSet::new();
    let mut running = BTreeMap::<CommandId, Running>::new();
    let mut reported_at = Instant::now();
    loop {
        while workers.try_join_next().is_some() {}
        running.retain(|_, worker| worker.progress.has_changed().is_ok());
        for id in store.ids() {
            if !running.contains_key(&id)
                && let Some(subscription) = store.subscription(id)
            {
                let reported = stored_progress(&subscription.webhook);
                let (published, progress) = watch::channel(reported.clone());
                workers.spawn(Worker::new(store.clone(), transport.clone(), published).run());
                running.insert(id, Running { progress, reported });
            }
        }
        let is_due = reported_at.elapsed() >= REPORT_INTERVAL;
        let unreported = |worker: &Running| {
            let progress = worker.progress.borrow();
            // The result of a test delivery is committed at once, because a client is waiting for it.
            (*progress != worker.reported && (is_due || progress.test != worker.reported.test))
                .then(|| progress.clone())
        };
        let reports: Vec<_> = running.values().filter_map(unreported).collect();
        if !reports.is_empty() {
            reported_at = Instant::now();
            if store.report(reports.clone()).await {
                for report in reports {
                    running.entry(report.id).and_modify(|worker| worker.reported = report);
                }
            }
        }
        sleep(POLL_INTERVAL).await;
    }
}
