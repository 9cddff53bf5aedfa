//! A removed token stays removed through restores, whichever copy of the file of tokens the servers then have.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs::{self, File},
    path::PathBuf,
};

use cluster_config::launch::ARCHIVER;
use cluster_layout::{Right, layout::edit::save};
use rand::{
    SeedableRng,
    rngs::StdRng,
    seq::{IndexedRandom, SliceRandom},
};
use server_kit::security::token_file;
use tests::{Options, TestCluster, archive::TestArchive, eventually, shop::Shop};

use crate::support;

/// What an operator has kept of one moment.
struct Moment {
    file: String,
    backup: PathBuf,
    history: String,
    revision: u64,
    /// The names whose removal the data had.
    removed: BTreeSet<String>,
}

struct Store {
    cluster: TestCluster,
    archive: TestArchive,
    secrets: BTreeMap<String, String>,
    removed: BTreeSet<String>,
}

impl Store {
    async fn start(name: &str) -> Self {
        let archive = TestArchive::new();
        let cluster = support::start(name, &archive, Options::single().secure()).await;
        let file = cluster.data("tokens.toml");
        let add = |name: String| (name.clone(), token_file::add(&file, &name, &[Right::Buy], None, None).unwrap());
        let secrets = (0..5).map(|n| add(format!("till-{n}"))).collect();
        Self { cluster, archive, secrets, removed: BTreeSet::new() }
    }

    async fn moment(&self) -> Moment {
        let revision = self.cluster.wait_archived().await.unwrap();
        let backup = self.cluster.data(&format!("{}.backup", uuid::Uuid::new_v4()));
        self.cluster.ctl(&["backup", backup.to_str().unwrap()]).await;
        let (_, state) = snapshot_file::peek_state(File::open(&backup).unwrap()).unwrap();
        let file = fs::read_to_string(self.cluster.data("tokens.toml")).unwrap();
        Moment { file, backup, history: format!("{:032x}", state.group), revision, removed: self.removed.clone() }
    }

    async fn remove(&mut self, name: &str) {
        token_file::remove(&self.cluster.data("tokens.toml"), name).unwrap();
        self.removed.insert(name.to_owned());
        self.wait_recorded().await;
    }

    async fn wait_recorded(&self) {
        let layout = &self.cluster.cluster.layout;
        let transport = server_kit::security::transport::of_tool(layout).unwrap();
        let catalog = server_kit::security::transport::catalog_client(layout, "test", &transport);
        eventually("the data has the removals", || async {
            let removals = server_kit::security::removed_tokens::read(&catalog).await.map(|it| it.removals);
            removals.filter(|all| all.len() == self.removed.len()).ok_or("it has others")
        })
        .await;
    }

    async fn lose_all(&self) {
        for node in self.cluster.cluster.nodes().iter().map(String::as_str).chain([ARCHIVER]) {
            if self.cluster.cluster.process(node).is_some() {
                self.cluster.kill(node).await;
            }
        }
        fs::remove_dir_all(self.cluster.data("catalog-1")).unwrap();
    }

    async fn recover(&self, moment: &Moment) -> PathBuf {
        self.archive.recover(&["--history", &moment.history, "--until", &moment.revision.to_string()]).await.unwrap().0
    }

    /// The name of each token with the status that it gets.
    async fn statuses(&self, node: &str) -> reqwest::Result<BTreeMap<&str, u16>> {
        let shop = Shop::new(&self.cluster);
        let mut statuses = BTreeMap::new();
        for (name, secret) in &self.secrets {
            let request = shop.client.http().get(self.cluster.url(node) + "/v1/items/1").bearer_auth(secret);
            statuses.insert(name.as_str(), request.send().await?.status().as_u16());
        }
        Ok(statuses)
    }

    /// Starts the replica last. Returns what the restore has printed.
    async fn restore(&self, backup: PathBuf, file: &str) -> String {
        save(&self.cluster.data("tokens.toml"), file).unwrap();
        let (is_staged, said) = self.cluster.restore(backup.to_str().unwrap()).await;
        assert!(is_staged, "{said}");
        let live = Vec::from_iter(self.secrets.keys().filter(|name| !self.removed.contains(*name)).cloned());
        assert!(said.contains(&format!("accepts these tokens: admin, {}\n", live.join(", "))), "{said}");

        self.cluster.launch("frontend-1");
        let shop = Shop::new(&self.cluster);
        for name in &self.removed {
            let access =
                || shop.client.http().get(self.cluster.front() + "/v1/access").bearer_auth(&self.secrets[name]);
            let status = eventually("the front end listens", || access().send()).await.status().as_u16();
            assert_eq!(status, if file.contains(name) { 503 } else { 401 }, "{name}");
        }
        let order = || {
            let request = shop.client.http().post(self.cluster.front() + "/v1/orders");
            request.bearer_auth(&self.secrets[&live[0]]).header("idempotency-key", "early").send()
        };
        let refused = eventually("the front end listens", order).await;
        assert_eq!(refused.status(), 503);
        assert_eq!(refused.headers()["idempotency-key"], "early");
        self.cluster.start_all().await.unwrap();
        for node in self.cluster.cluster.nodes() {
            for (name, status) in self.statuses(&node).await.unwrap() {
                assert_eq!(status == 401, self.removed.contains(name), "{name} gets {status} from {node}");
                assert!(status < 500, "{name} gets {status} from {node}");
            }
        }
        self.wait_recorded().await;
        said
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_restore_in_a_seeded_history_revives_a_token_or_loses_another() {
    let mut random = StdRng::seed_from_u64(tests::seed());
    let mut store = Store::start("archive-token-history").await;
    let mut moments = vec![store.moment().await];
    let mut sources = ["newest backup", "earlier backup", "archive"];
    sources.shuffle(&mut random);
    for source in sources.into_iter().chain(["archive"]) {
        let live = Vec::from_iter(store.secrets.keys().filter(|name| !store.removed.contains(*name)).cloned());
        store.remove(live.choose(&mut random).unwrap()).await;
        let now = store.moment().await;
        store.lose_all().await;
        let earlier = moments.choose(&mut random).unwrap();
        let copy = moments.choose(&mut random).unwrap();
        let (backup, file) = match source {
            "newest backup" => (now.backup.clone(), &copy.file),
            "earlier backup" => {
                store.removed.retain(|name| earlier.removed.contains(name) || !now.file.contains(name));
                (earlier.backup.clone(), &now.file)
            }
            _ => {
                store.removed.extend(moments.iter().flat_map(|moment| moment.removed.clone()));
                (store.recover(earlier).await, &copy.file)
            }
        };
        store.removed.extend(store.secrets.keys().filter(|name| !file.contains(*name)).cloned());
        let said = store.restore(backup, file).await;
        let is_older = store.removed.iter().any(|name| file.contains(name));
        assert_eq!(said.contains("the folder is older than the data"), is_older, "{source}: {said}");
        store.archive.start(&store.cluster).unwrap();
        moments.push(now);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removal_whose_segment_is_lost_is_found_in_a_later_base() {
    let mut store = Store::start("archive-token-gap").await;
    let before = store.moment().await;
    store.cluster.kill(ARCHIVER).await;
    store.remove("till-1").await;
    let (code, _, said) = store.archive.ctl(&store.cluster, &["base"]).await.unwrap();
    assert_eq!(code, 0, "{said}");
    store.lose_all().await;
    let said = store.restore(store.recover(&before).await, &before.file).await;
    assert!(said.contains("these stay removed: till-1\n"), "{said}");
    eventually("status names the token", || async {
        let (_, said) = store.cluster.runs("catalogctl", &["status"]).await;
        said.contains("older than the data: till-1 is refused").then_some(()).ok_or(said)
    })
    .await;
}
