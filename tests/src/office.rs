//! The back office of a trial: a consumer of the journal, erasures of customers, and limited sales with their customers.
//! They use items of their own, and wait for level 6 where they need it.

use std::sync::Arc;

use cluster_config::Layout;
use tokio::{task::JoinSet, time::Instant};

use crate::{
    TestCluster,
    checks::{self, Findings, finding},
    history::reports::OfficeHistory,
};

mod audit;
mod caller;
mod consumer;
mod customer;
mod eraser;
pub mod restore;
mod seller;

use caller::{Caller, Shared};

/// The running clients. Dropping it aborts them.
#[derive(Debug)]
pub struct Office {
    caller: Caller,
    tasks: JoinSet<anyhow::Result<()>>,
}

impl Office {
    /// Starts the clients. Up to `erasures` customers are erased, and times count from `began`.
    pub fn start(layout: &Layout, seed: u64, erasures: u32, began: Instant) -> Self {
        let mut caller = Caller::new(Arc::new(Shared::new(layout, began)), seed);
        let mut tasks = JoinSet::new();
        tasks.spawn(consumer::run(caller.fork()));
        tasks.spawn(eraser::run(caller.fork(), erasures));
        for kind in seller::Kind::ALL {
            tasks.spawn(seller::run(caller.fork(), kind));
        }
        Self { caller, tasks }
    }

    /// Whether what the clients have recorded so far satisfies `test`. A sale is recorded when it is over.
    pub fn has_seen(&self, test: impl Fn(&OfficeHistory) -> bool) -> bool {
        test(&self.caller.history())
    }

    /// Ends all writes, and returns the responses that no client should get. All servers must be up.
    pub(crate) async fn stop(&mut self) -> Vec<String> {
        self.caller.stop_all();
        let results = std::mem::take(&mut self.tasks).join_all().await;
        results.into_iter().filter_map(Result::err).map(|error| format!("{error:#}")).collect()
    }

    /// Lets the consumer catch up, reads the books of all replicas, and runs the checks. Nothing may write meanwhile.
    pub(crate) async fn judge(mut self, cluster: &TestCluster) -> (OfficeHistory, Findings) {
        let caught_up = consumer::catch_up(&mut self.caller).await;
        let history = std::mem::take(&mut *self.caller.history());
        let findings = match caught_up.and(audit::read_all(cluster).await) {
            Ok(reports) => [
                checks::reports::judge(&history, &reports),
                checks::waiting::judge(&history.sales, &reports[0].journal),
            ]
            .concat(),
            Err(error) => vec![finding("judged", Err(error.context("the books cannot be read")))],
        };
        (history, findings)
    }
}
