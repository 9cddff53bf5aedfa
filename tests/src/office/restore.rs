//! What the back office expects of a restore: the store is closed, places keep their turns, and the consumer of the
//! journal can go on.

use std::sync::Arc;

use anyhow::ensure;
use jiff::Timestamp;
use reqwest::Method;
use serde_json::{Value, json};
use tokio::time::Instant;

use super::{
    audit,
    caller::{Caller, Shared, line},
    consumer,
    seller::FAR_AHEAD,
};
use crate::{
    TestCluster, checks,
    history::{
        Item,
        reports::{OfficeHistory, PLENTIFUL},
    },
    release::Mix,
    shop::Shop,
};

/// An item whose places have tickets.
const OPEN: Item = 9001;
/// An item whose places wait for the draw.
const SCHEDULED: Item = 9002;
const ORDERS: &str = "/v1/orders";
const PLACES: &str = "/v1/holds?state=waiting&read=linearizable";

/// Accompanies a backup and its restore. Nothing else may write meanwhile.
#[derive(Debug)]
pub struct RestoreProbe {
    caller: Caller,
    places: Value,
    /// The cursor of an entry that the backup lacks.
    dropped: String,
}

impl RestoreProbe {
    /// Fills two waiting lists, and lets the consumer of `history` catch up.
    pub async fn before_backup(cluster: &TestCluster, history: OfficeHistory) -> anyhow::Result<Self> {
        let mut caller = Caller::new(Arc::new(Shared::new(&cluster.cluster.layout, Mix::Unmixed, Instant::now())), 0);
        caller.stop_all();
        *caller.history() = history;
        for (item, opens_at) in [(OPEN, None), (SCHEDULED, Some(Timestamp::now() + FAR_AHEAD))] {
            caller.add_item(item, 1, opens_at).await?;
            for customer in ["ada", "bob", "cy"] {
                let join = json!({"lines": [line(item, 1)], "customer": customer, "wait": true});
                caller.write(Method::POST, "/v1/holds", &join).await?.success()?;
            }
        }
        let places = caller.get(PLACES).await?.success()?.body["holds"].take();
        ensure!(places.as_array().is_some_and(|places| places.len() == 5), "five places should wait: {places}");
        consumer::catch_up(&mut caller).await?;
        Ok(Self { caller, places, dropped: String::new() })
    }

    /// Writes an entry that the restore will drop.
    pub async fn after_backup(&mut self) -> anyhow::Result<()> {
        order(&mut self.caller, ORDERS).await?;
        let newest = self.caller.get("/v1/journal?order=newest&limit=1").await?.success()?;
        self.dropped = serde_json::from_value(newest.body["entries"][0]["cursor"].clone())?;
        Ok(())
    }

    /// Compares the places, resumes the consumer across the lost order, checks the books again, and reopens the store.
    pub async fn after_restore(self, cluster: &TestCluster) -> anyhow::Result<()> {
        let Self { mut caller, places, dropped } = self;
        order(&mut caller, &format!("{ORDERS}?lost=true")).await?;
        let refused = Shop::new(cluster).post(ORDERS, json!({"lines": [line(PLENTIFUL, 1)]})).await;
        ensure!(refused.status == 503, "a restored store has not refused a new order: {}", refused.text());
        let now = caller.get(PLACES).await?.success()?.body["holds"].take();
        ensure!(now == places, "the places {places} became {now}");

        let (reply, last) =
            (caller.get(&format!("/v1/journal?after={dropped}")).await?, caller.history().cursor.clone());
        ensure!(
            reply.is("cursor-gone") && reply.body["resume_after"] == json!(last),
            "the backup ends at {last:?}: {reply:?}"
        );

        consumer::catch_up(&mut caller).await?;
        let reports = audit::read_all(cluster).await?;
        let findings = {
            let history = caller.history();
            [
                checks::reports::judge(&history, &reports),
                checks::warehouse::judge(&history, &reports),
                checks::channels::judge(&history.market, &reports),
                checks::kits::judge(&history.kits, &reports),
            ]
            .concat()
        };
        findings.into_iter().try_for_each(|(_, result)| result.map(drop))?;
        cluster.reopen().await;
        order(&mut caller, ORDERS).await
    }
}

async fn order(caller: &mut Caller, path: &str) -> anyhow::Result<()> {
    caller.write(Method::POST, path, &json!({"lines": [line(PLENTIFUL, 1)]})).await?.success()?;
    Ok(())
}
