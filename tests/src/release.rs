//! Mixes releases in one cluster. Programs built for tests can pretend to be of the previous release, which does not
//! know the newest level.

use std::path::PathBuf;

use anyhow::{Context, ensure};
use catalog_model::{
    levels::OLDEST_LIVE_LEVEL,
    protocol::{Rise, UpgradeStep},
};
use tokio::time::{Duration, Instant};

use crate::{Client, Request, TIMEOUT, cluster::TestCluster, eventually::try_eventually, watcher::direct_client};

/// The environment variable with the newest level that a program is to know.
const NEWEST_LEVEL: &str = "CATALOG_TEST_NEWEST_LEVEL";
/// The level of the previous release, which is the only one that programs can pretend to have.
pub const EARLIER_LEVEL: u8 = OLDEST_LIVE_LEVEL;
/// The newest level of this release.
pub const NEWEST: u8 = 12;
pub const FORMAT: u32 = 13;
/// How long an upgrade may take to finish once all replicas run this release.
const FINISHED_WITHIN: Duration = Duration::from_secs(10);

/// What clients can meet of the previous release during a run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Mix {
    /// Nothing, so every request that could mean two things is refused.
    #[default]
    Unmixed,
    /// Its level, at which the store guesses what such a request means.
    EarlierLevel,
    /// Also its front ends, which know neither the newest fields nor the refusals that ask for them.
    EarlierPrograms,
}

/// The folder with the real programs of the previous release, which is the newest one in the changelog.
pub fn released_binaries() -> Option<PathBuf> {
    binaries_in("CATALOG_STORE_RELEASED_BIN")
}

/// The folder with the real programs of 1.2.0, which stands for all releases that are too old for a rolling upgrade.
pub fn binaries_of_1_2_0() -> Option<PathBuf> {
    binaries_in("CATALOG_STORE_1_2_BIN")
}

/// The folder with scripts that run this version's arm64 programs under qemu-user.
pub fn arm64_binaries() -> Option<PathBuf> {
    binaries_in("CATALOG_STORE_ARM64_BIN")
}

/// The folder with `examples/released_client.rs` as the previous release compiles it.
pub fn released_client() -> Option<PathBuf> {
    binaries_in("CATALOG_STORE_CLIENT_BIN")
}

/// Reports the test as skipped if the variable is not set.
fn binaries_in(variable: &str) -> Option<PathBuf> {
    let folder = std::env::var_os(variable).filter(|folder| !folder.is_empty());
    if folder.is_none() {
        crate::skip(format!("{variable} names no programs; make test-full, test-upgrade or test-arm64 builds them"));
    }
    folder.map(PathBuf::from)
}

impl TestCluster {
    /// Finds out what the cluster has of the previous release. Its first replica and front end must be up.
    pub async fn mix(&self) -> anyhow::Result<Mix> {
        let client = Client::new();
        let mix = try_eventually("the level and the API are known", TIMEOUT, || async {
            let api = client.try_send(Request::get(self.front() + "/openapi.json")).await?;
            let status = client.try_send(Request::get(self.url("catalog-1") + "/v1/status")).await?;
            ensure!(api.status == 200 && status.status == 200, "{}, {}", api.status, status.status);
            Ok(if !api.text().contains("\"without_withdrawn\"") {
                Mix::EarlierPrograms
            } else if status.json()["level"] == NEWEST {
                Mix::Unmixed
            } else {
                Mix::EarlierLevel
            })
        });
        mix.await.context("the cluster serves")
    }

    /// Has `node` run the previous release, or this one, from its next start on.
    pub fn set_earlier(&self, node: &str, earlier: bool) {
        self.override_start(node, |start| {
            start.environment.retain(|(name, _)| name != NEWEST_LEVEL);
            if earlier {
                start.environment.push((NEWEST_LEVEL.into(), EARLIER_LEVEL.to_string().into()));
            }
        });
    }

    /// Restarts the catalogs one after the other with this release, and finishes the upgrade.
    pub async fn finish_upgrade(&self) -> anyhow::Result<()> {
        for node in self.catalogs() {
            self.set_earlier(&node, false);
            self.stop(&node).await;
            self.start_node(&node)?;
            self.wait_serving(&[&node]).await?;
        }
        self.raise_level().await
    }

    /// Finishes an upgrade after which all replicas run this release.
    pub async fn raise_level(&self) -> anyhow::Result<()> {
        let catalog = direct_client(&self.cluster.layout);
        let finished = try_eventually("the upgrade is finished", FINISHED_WITHIN, || async {
            let upgrade = catalog.upgrade(UpgradeStep::Finish, Instant::now() + Duration::from_secs(2)).await?;
            let upgrade = upgrade.map_err(anyhow::Error::msg)?;
            ensure!(upgrade.level == NEWEST && upgrade.rise == Rise::Done, "{upgrade:?}");
            Ok(())
        });
        finished.await.context("all replicas run this release")
    }
}
