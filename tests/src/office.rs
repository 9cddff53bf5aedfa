//! The back office of a trial: a consumer of the journal, erasures of customers, limited sales with their customers, a
//! warehouse, a shop with kits, and another system. They use items of their own.

use std::sync::Arc;

use cluster_layout::Layout;
use tokio::{task::JoinSet, time::Instant};

use crate::{
    TestCluster,
    checks::{self, Findings, finding},
    history::reports::{OfficeHistory, STORED},
    release::Mix,
};

mod audit;
mod caller;
mod careless;
mod cashier;
mod clerk;
mod consumer;
mod customer;
mod eraser;
mod follow_up;
mod kit_shop;
mod marketplace;
mod merchant;
mod partner;
pub mod restore;
mod seller;
mod storekeeper;

use caller::{Caller, Shared};
pub use partner::Partner;

/// The running clients. Dropping it aborts them.
#[derive(Debug)]
pub struct Office {
    caller: Caller,
    tasks: JoinSet<anyhow::Result<()>>,
    partner: Option<Partner>,
}

impl Office {
    /// Starts the clients. Up to `erasures` customers are erased, and times count from `began`.
    pub fn start(layout: &Layout, mix: Mix, seed: u64, erasures: u32, began: Instant) -> Self {
        let mut caller = Caller::new(Arc::new(Shared::new(layout, mix, began)), seed);
        let mut tasks = JoinSet::new();
        tasks.spawn(consumer::run(caller.fork()));
        tasks.spawn(eraser::run(caller.fork(), erasures));
        for kind in seller::Kind::ALL {
            tasks.spawn(seller::run(caller.fork(), kind));
        }
        tasks.spawn(kit_shop::run(caller.fork()));
        Self { caller, tasks, partner: None }
    }

    /// Turns on shipments and locations for the whole shop, and starts the clerks, the storekeeper and the merchant.
    pub fn open_warehouse(&mut self) {
        self.tasks.spawn(storekeeper::run(self.caller.fork()));
        self.tasks.spawn(merchant::run(self.caller.fork()));
        for items in STORED {
            self.tasks.spawn(clerk::run(self.caller.fork(), items));
        }
    }

    /// Connects another system by webhooks and the feed.
    pub fn connect(&mut self, partner: Partner) {
        self.tasks.spawn(partner.clone().run(self.caller.fork()));
        self.tasks.spawn(partner.clone().follow_up(self.caller.fork()));
        self.partner = Some(partner);
    }

    /// Lets that system catch up. All other writes must have ended.
    pub(crate) async fn disconnect(&mut self) -> anyhow::Result<()> {
        if let Some(partner) = &self.partner {
            let seen = partner.finish(&mut self.caller).await?;
            self.caller.history().integration = seen;
        }
        Ok(())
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
                checks::warehouse::judge(&history, &reports),
                checks::channels::judge(&history.market, &reports),
                checks::kits::judge(&history.kits, &reports),
                history
                    .integration
                    .iter()
                    .flat_map(|seen| checks::integration::judge(seen, &reports[0].journal))
                    .collect(),
            ]
            .concat(),
            Err(error) => vec![finding("judged", Err(error.context("the books cannot be read")))],
        };
        (history, findings)
    }
}
