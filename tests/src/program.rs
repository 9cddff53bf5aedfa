//! Runs one of the store's programs to its end, for commands that act on a cluster.

use std::{path::Path, process::Stdio};

use serde_json::{Value, json};
use tokio::process::Command;

use crate::{
    cluster::{TestCluster, binaries},
    eventually,
    shop::Shop,
};

impl TestCluster {
    /// Runs `program` with the cluster's layout. Returns whether it succeeded, and all that it printed.
    ///
    /// # Panics
    /// When it cannot be started.
    pub async fn runs(&self, program: &str, arguments: &[&str]) -> (bool, String) {
        self.say(&format!("$ {program} {}", arguments.join(" ")));
        let output = Command::new(binaries().expect("built programs").join(program))
            .args(["-c", &self.cluster.selector])
            .args(arguments)
            .stdin(Stdio::null())
            .kill_on_drop(true)
            .output();
        let output = output.await.unwrap_or_else(|error| panic!("{program}: {error}"));
        let text = [output.stdout, output.stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).concat();
        text.lines().for_each(|line| self.say(line));
        (output.status.success(), text)
    }

    /// Runs `catalogctl` and returns what it prints.
    ///
    /// # Panics
    /// When it fails.
    pub async fn ctl(&self, arguments: &[&str]) -> String {
        let (succeeded, text) = self.runs("catalogctl", arguments).await;
        assert!(succeeded, "{arguments:?} failed: {text}");
        text
    }
    /// Has the replica `from` make a backup, and returns what `catalogctl` says of it.
    ///
    /// # Panics
    /// When there is none.
    pub async fn backup(&self, target: &Path, from: &str) -> Value {
        let target = target.to_str().expect("a path that is text");
        let said = self.ctl(&["backup", target, "--from", from, "-o", "json"]).await;
        said.lines().next().and_then(|line| serde_json::from_str(line).ok()).expect("a document")
    }

    /// Has the leader of a store under load take snapshots until its log begins after `revision`. Returns the last
    /// purged revision. A replica's own snapshots become rarer as the store grows, so no timeout would fit a wait for
    /// one.
    ///
    /// # Panics
    /// When the log is not purged in time.
    pub async fn purge_log_beyond(&self, revision: u64) -> u64 {
        eventually(&format!("the log is purged beyond {revision}"), || async {
            let leader = self.leader().await;
            let purged = self.try_status(&leader).await?.purged;
            if purged > revision {
                return Ok(purged);
            }
            let (_, said) = self.runs("catalogctl", &["snapshot", &leader]).await;
            anyhow::bail!("it is purged up to {purged}: {said}")
        })
        .await
    }

    /// Lays a backup ready for the next start. Returns whether that succeeded, and what was printed.
    ///
    /// # Panics
    /// When the program cannot be started.
    pub async fn restore(&self, backup: &str) -> (bool, String) {
        let run_dir = self.cluster.run_dir.to_str().expect("a path that is text");
        self.runs("catalog-raft", &["-i", "1", "--run-dir", run_dir, "--restore", backup]).await
    }

    /// Reopens a restored store, as soon as its front end serves it.
    ///
    /// # Panics
    /// When that does not succeed in time.
    pub async fn reopen(&self) {
        let shop = Shop::new(self);
        eventually("the store is reopened", || async {
            let answer = shop.patch("/v1/shop", json!({"closed": false})).await;
            if answer.status == 200 { Ok(()) } else { Err(answer.text()) }
        })
        .await;
    }
}
