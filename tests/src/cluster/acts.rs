//! Kills, stops, pauses and starts the servers of a cluster, and prints each step.

use super::{STOP_TIMEOUT, TestCluster};

impl TestCluster {
    async fn resolve(&self, node: &str) -> String {
        if node == "leader" { self.leader().await } else { node.to_owned() }
    }

    /// SIGKILL for a node or `leader`. Returns its name once it is gone.
    ///
    /// # Panics
    /// When it does not run.
    pub async fn kill(&self, node: &str) -> String {
        let node = self.resolve(node).await;
        self.cluster.kill(&node).unwrap_or_else(|error| panic!("{error:#}"));
        self.say(&format!("killed {node}"));
        node
    }

    /// Lets the replicas found another store, once their folders are empty.
    ///
    /// # Panics
    /// When they have founded none yet.
    pub fn permit_new_store(&self) {
        std::fs::remove_file(self.data(cluster_config::run_files::FOUNDED)).expect("the note of the first store");
    }

    /// SIGKILL for several nodes at the same time.
    ///
    /// # Panics
    /// When one does not run.
    pub fn kill_at_once(&self, nodes: &[String]) {
        std::thread::scope(|scope| {
            for node in nodes {
                scope.spawn(|| self.cluster.kill(node).unwrap_or_else(|error| panic!("{error:#}")));
            }
        });
        self.say(&format!("killed {} at once", nodes.join(", ")));
    }

    /// SIGTERM for a node or `leader`. Returns its name once it has ended.
    ///
    /// # Panics
    /// When it does not run or does not end.
    pub async fn stop(&self, node: &str) -> String {
        let node = self.resolve(node).await;
        let (cluster, stopped) = (self.cluster.clone(), node.clone());
        let gone = tokio::task::spawn_blocking(move || cluster.stop(&stopped, STOP_TIMEOUT)).await;
        gone.expect("stopping does not panic").unwrap_or_else(|error| panic!("{error:#}"));
        self.say(&format!("stopped {node}"));
        node
    }

    /// SIGSTOP for a node or `leader`. Returns its name.
    ///
    /// # Panics
    /// When it does not run.
    pub async fn pause(&self, node: &str) -> String {
        let node = self.resolve(node).await;
        self.cluster.pause(&node).unwrap_or_else(|error| panic!("{error:#}"));
        self.say(&format!("paused {node}"));
        node
    }

    /// SIGCONT.
    ///
    /// # Panics
    /// When it does not run.
    pub fn resume(&self, node: &str) {
        self.cluster.resume(node).unwrap_or_else(|error| panic!("{error:#}"));
        self.say(&format!("resumed {node}"));
    }

    /// Starts a node on its own data, without waiting for it.
    ///
    /// # Panics
    /// When it runs already or cannot be started.
    pub fn launch(&self, node: &str) {
        let started = self.start_node(node).unwrap_or_else(|error| panic!("{error:#}"));
        assert!(started, "{node} runs already");
    }

    /// Starts a node on its own data and waits until it serves. A catalog must also catch up.
    ///
    /// # Panics
    /// When it takes too long.
    pub async fn restart(&self, node: &str) {
        self.launch(node);
        self.wait_serving(&[node]).await.unwrap_or_else(|error| panic!("{error:#}"));
        if self.is_catalog(node) {
            self.wait_caught_up().await;
        }
        self.say(&format!("restarted {node}"));
    }
}
