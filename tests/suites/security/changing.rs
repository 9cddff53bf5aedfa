//! An open cluster changes over as the operating guide says, and then gets new certificates, all under load.

use serde_json::Value;
use tests::{
    Options, TIMEOUT, TestCluster, eventually,
    trial::{ITEMS, Trial, items_csv},
};

use crate::stranger::{client, edit_layout, status};

async fn restart_each(trial: &mut Trial) {
    for node in trial.cluster.cluster.nodes() {
        trial.cluster.stop(&node).await;
        trial.cluster.restart(&node).await;
        trial.first_buy(TIMEOUT).await.unwrap_or_else(|| panic!("nothing is sold since {node} was restarted"));
    }
}

/// Waits until all servers present the certificates of their files, and returns these.
async fn presented(cluster: &TestCluster) -> Vec<Value> {
    eventually("all servers have read their files", || async {
        let mut rows: Vec<Value> = serde_json::from_str(&cluster.ctl(&["cert", "show", "-o", "json"]).await).unwrap();
        rows.retain(|row| row["holder"] != "operator");
        rows.iter()
            .map(|row| if row["file"] == row["presented"] { Ok(row["file"].clone()) } else { Err(row.to_string()) })
            .collect()
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_open_cluster_changes_over_and_exchanges_its_authority_while_it_sells() {
    let mut cluster = TestCluster::start("change-over", Options::new().frontends(2).items_csv(items_csv(&ITEMS))).await;
    edit_layout(&mut cluster, |text| text + "[tls]\nalso_plain = true\n");
    cluster.ctl(&["cert", "make"]).await;
    let mut trial = Trial::begin_with(cluster, 7, 6, true, None).await.unwrap();
    restart_each(&mut trial).await;

    edit_layout(&mut trial.cluster, |text| text.replace("also_plain = true", "[roles]\nanyone = [\"browse\"]"));
    let said = trial.cluster.ctl(&["token", "add", "shop", "--can", "read,buy,edit"]).await;
    trial.cluster.token = said.lines().next().map(str::to_owned);
    trial.cluster.reload_layout();
    restart_each(&mut trial).await;
    assert_eq!(status(client(&trial.cluster).get(trial.cluster.front() + "/buy/1")).await, 401);

    for (command, differs) in [("renew", "sha256"), ("new-authority", "authority")] {
        let before = presented(&trial.cluster).await;
        trial.cluster.ctl(&["cert", command]).await;
        let after = presented(&trial.cluster).await;
        assert_eq!(before.iter().zip(after).filter(|(before, after)| before[differs] != after[differs]).count(), 7);
        trial.first_buy(TIMEOUT).await.expect(command);
    }
    trial.faults_ended().await;
    let (_cluster, _, report) = trial.judge().await.unwrap();
    assert!(report.violations.is_empty() && report.reads_checked > 0, "{report:?}");
}
