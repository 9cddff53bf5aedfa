//! `journal --follow` while servers fail.

use serde_json::Value;
use tests::{Options, TIMEOUT, TestCluster};
use tokio::{
    io::{AsyncBufReadExt, BufReader},
    time::timeout,
};

use crate::{begin, ctl};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn following_survives_the_loss_of_the_leader_and_of_each_front_end() {
    let cluster = TestCluster::start("ctl-journal", Options::new().orders(1).frontends(2)).await;
    let mut follow = begin(&cluster, &["journal", "--follow", "--kind", "adjustment", "--timeout", "60", "-o", "json"]);
    let mut lines = BufReader::new(follow.stdout.take().expect("piped")).lines();
    let mut adjust = async |reason: &str| {
        ctl(&cluster, &["add-stock", "1", "1", "--reason", reason, "--timeout", "60"]).await.expect(0);
        let line = timeout(TIMEOUT, lines.next_line()).await.expect(reason).expect("text").expect("a line");
        assert_eq!(serde_json::from_str::<Value>(&line).expect("JSON")["reason"], reason);
    };
    adjust("before").await;
    for node in [cluster.leader().await.as_str(), "frontend-1", "frontend-2"] {
        cluster.kill(node).await;
        adjust(node).await;
        cluster.restart(node).await;
    }
}
