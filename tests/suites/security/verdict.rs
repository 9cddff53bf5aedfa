//! `status --production` reports what each running server sees. `make test-systemd` tests the whole verdict on three
//! machines.

use cluster_config::launch::ARCHIVER;
use tests::{
    Options, TestCluster,
    archive::{
        TestArchive, guard,
        minio::{self, Minio},
    },
    eventually,
    net::{Cut, Link},
};

use crate::stranger::{edit_layout, says};

const VERDICT: &[&str] = &["status", "--production"];
const NO_DRILL: &str = "no recent drill";

/// Waits for a verdict that has checked everything, and lacks these words.
async fn lacks(cluster: &TestCluster, words: &str) {
    eventually(&format!("the verdict lacks {words:?}"), || async {
        let (_, said) = cluster.runs("catalogctl", VERDICT).await;
        let is_whole = said.contains("all replicas on one host") && !said.contains("could not be checked");
        (is_whole && !said.contains(words) && !said.contains("cannot archive")).then_some(()).ok_or(said)
    })
    .await;
}

async fn drill(archive: &TestArchive, cluster: &TestCluster) {
    let key = archive.key().display().to_string();
    eventually("the drill passes", || async {
        let (status, _, said) = archive.ctl(cluster, &["verify", "--identity", &key]).await.unwrap();
        (status == 0).then_some(()).ok_or(said)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn followers_that_cannot_reach_each_other_and_settings_that_are_not_in_use_are_gaps() {
    let mut cluster = TestCluster::start("verdict-peers", Options::new().secure().proxied()).await;
    lacks(&cluster, "cannot connect").await;
    let followers = cluster.followers().await;
    for cut in [Cut::Refused, Cut::Silent] {
        cluster.net().set(&followers[0], &followers[1], Link::cut(cut));
        says(&cluster, VERDICT, &format!("{} cannot connect to {}", followers[0], followers[1])).await;
        cluster.net().heal();
        lacks(&cluster, "cannot connect").await;
    }

    lacks(&cluster, "other settings").await;
    edit_layout(&mut cluster, |text| text + "\n[webhooks]\nallow = [\"public\"]\n");
    cluster.kill("catalog-2").await;
    cluster.restart("catalog-2").await;
    says(&cluster, VERDICT, "other settings than the layout's are in use at catalog-1, catalog-3, frontend-1:").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_drill_counts_only_for_its_keys_and_each_archiver_needs_access() {
    let Some(mut archive) = minio::archive() else { return };
    let cluster = TestCluster::start("verdict-archive", archive.add_to(Options::single().secure())).await;
    let _minio = Minio::start(&cluster, &mut archive).await.unwrap();
    archive.start(&cluster).unwrap();
    says(&cluster, VERDICT, NO_DRILL).await;
    drill(&archive, &cluster).await;
    lacks(&cluster, NO_DRILL).await;

    archive.replace_key(&cluster).unwrap();
    says(&cluster, VERDICT, "has another `url` or other `recipients`").await;
    cluster.stop(ARCHIVER).await;
    archive.start(&cluster).unwrap();
    says(&cluster, VERDICT, NO_DRILL).await;
    drill(&archive, &cluster).await;
    lacks(&cluster, NO_DRILL).await;

    let mut command = archive.command("catalogctl");
    command.args(["-c", &cluster.cluster.selector, "archive", "run", "--take-turns"]);
    let standby = command.env("AWS_SECRET_ACCESS_KEY", "mistyped").spawn().unwrap();
    guard(&cluster, "standby", standby.id().unwrap()).unwrap();
    says(&cluster, VERDICT, "SignatureDoesNotMatch").await;
}
