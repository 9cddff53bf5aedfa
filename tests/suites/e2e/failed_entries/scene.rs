//! A cluster with a planted bug, customers who retry throughout, and a watcher of the state hashes.

use std::{
    collections::BTreeMap,
    fs,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    time::Duration,
};

use serde_json::{Value, json};
use tests::{Client, Options, Request, TestCluster, cluster::binaries, eventually, shop::Shop};
use tokio::{task::JoinHandle, time::sleep};

use crate::backup::sh;

pub const VARIABLE: &str = "CATALOG_TEST_PLANTED_BUG";
/// The customer whose order triggers the bug.
pub const VICTIM: &str = "unlucky-customer";
pub const BUG: &str = "order:unlucky-customer";
pub const VICTIMS_KEY: &str = "victim";
const STOCK: u64 = 1_000_000;
const PAUSE: Duration = Duration::from_millis(20);

pub struct Scene {
    pub cluster: TestCluster,
    pub item: u64,
    /// The keys of the orders that were acknowledged.
    pub sold: Arc<Mutex<Vec<String>>>,
    is_over: Arc<AtomicBool>,
    tasks: Vec<JoinHandle<()>>,
    victim: Option<JoinHandle<u16>>,
}

impl Scene {
    /// Starts all replicas with `bug`, and returns when the customers have bought something.
    pub async fn start(name: &str, options: Options, bug: &str) -> Self {
        let plant =
            |cluster: &TestCluster| cluster.catalogs().iter().for_each(|replica| set_bug(cluster, replica, bug));
        let (cluster, ()) = TestCluster::start_after(name, options, plant).await;
        cluster_config::clusters::remember(&cluster.cluster).unwrap();
        // As after `make up`, so that the commands copy no programs.
        for program in ["cluster-config", "catalogctl"] {
            let from = binaries().unwrap().join(program);
            let to = cluster.data("bin").join(program);
            fs::hard_link(&from, &to).or_else(|_| fs::copy(&from, &to).map(drop)).unwrap();
        }
        let item = Shop::new(&cluster).own_item(1, STOCK).await.number;
        let mut scene =
            Self { cluster, item, sold: Arc::default(), is_over: Arc::default(), tasks: vec![], victim: None };
        scene.tasks = (0..3).map(|customer| scene.keep_buying(customer)).collect();
        scene.tasks.push(scene.watch_hashes());
        scene.wait_for_sales().await;
        scene
    }

    pub fn shop(&self) -> Shop<'_> {
        Shop::new(&self.cluster)
    }

    pub fn set_bug(&self, replica: &str, bug: &str) {
        set_bug(&self.cluster, replica, bug);
    }

    /// Restarts one replica with `bug`.
    pub async fn plant(&self, replica: &str, bug: &str) {
        self.cluster.stop(replica).await;
        self.set_bug(replica, bug);
        self.cluster.restart(replica).await;
    }

    /// Runs a command whose programs have `bug`.
    pub async fn sh(&self, bug: &str, command: &str, status: i32, words: &str) -> String {
        sh(&self.cluster, &format!("{VARIABLE}={bug} {command}"), status, words).await
    }

    pub async fn tool(&self, bug: &str, arguments: &str, status: i32, words: &str) -> String {
        self.sh(bug, &format!("bin/cluster-config --run-dir \"$PWD\" {arguments}"), status, words).await
    }

    pub fn victims_order(&self) -> Value {
        json!({"lines": [{"item_number": self.item, "quantity": 1}], "customer": VICTIM})
    }

    pub fn order_as_victim(&mut self) {
        let front = self.cluster.front();
        let order = self.victims_order();
        self.victim = Some(tokio::spawn(async move { insist(&Client::new(), &front, VICTIMS_KEY, &order).await }));
    }

    fn keep_buying(&self, customer: u32) -> JoinHandle<()> {
        let front = self.cluster.front();
        let sold = self.sold.clone();
        let is_over = self.is_over.clone();
        let order = json!({"lines": [{"item_number": self.item, "quantity": 1}]});
        tokio::spawn(async move {
            let client = Client::new();
            for key in (0..).map(|count| format!("{customer}-{count}")).take_while(|_| !is_over.load(Relaxed)) {
                assert_eq!(insist(&client, &front, &key, &order).await, 201, "{key}");
                sold.lock().unwrap().push(key);
                sleep(PAUSE).await;
            }
        })
    }

    fn watch_hashes(&self) -> JoinHandle<()> {
        let urls = Vec::from_iter(self.cluster.catalogs().iter().map(|node| self.cluster.url(node) + "/v1/status"));
        let is_over = self.is_over.clone();
        tokio::spawn(async move {
            let client = Client::new();
            let mut hashes = BTreeMap::new();
            while !is_over.load(Relaxed) {
                for url in &urls {
                    let Some(answer) = client.try_send(Request::get(url)).await.ok().filter(|it| it.status == 200)
                    else {
                        continue;
                    };
                    let status = answer.json();
                    let first = hashes.entry(status["applied"].as_u64()).or_insert(status["state_hash"].clone());
                    assert_eq!(*first, status["state_hash"], "{status}");
                }
                sleep(PAUSE * 2).await;
            }
        })
    }

    pub async fn wait_for_sales(&self) {
        let sold = || self.sold.lock().unwrap().len();
        let goal = sold() + 6;
        eventually("customers buy", || async { (sold() >= goal).then_some(()).ok_or_else(sold) }).await;
    }

    /// Waits until all halted replicas give this next step, and `status` prints these words. Returns one of them.
    pub async fn wait_for_advice(&self, code: &str, words: &str) -> String {
        let halted = eventually(&format!("the next step is {code}"), || async {
            let statuses = tool_kit::probe::statuses(&self.cluster.cluster.layout, |_| true).await;
            let halted = Vec::from_iter(statuses.iter().filter(|(_, status)| status.role == "halted"));
            let agree = halted.iter().all(|(_, status)| status.next_step.as_deref() == Some(code));
            let needed = if code == "repair-replica" { 1 } else { self.cluster.catalogs().len().div_ceil(2) };
            let is_settled = agree && halted.len() >= needed && statuses.len() == self.cluster.catalogs().len();
            if is_settled { Ok(halted[0].0.clone()) } else { Err(format!("{statuses:?}")) }
        })
        .await;
        self.tool("", "status", 0, words).await;
        halted
    }

    pub async fn failed_index(&self, replica: &str) -> u64 {
        self.shop().get_at(replica, "/v1/status").await.expect(200).json()["failed_entry"]["index"].as_u64().unwrap()
    }

    pub async fn wait_for_no_notes(&self) {
        let has_note = |replica: &String| self.cluster.data(replica).join("failed-entry.json").exists();
        eventually("no note is left", || async {
            self.cluster.catalogs().into_iter().find(has_note).map_or(Ok(()), Err)
        })
        .await;
    }

    pub async fn stop_customers(&mut self) {
        self.is_over.store(true, Relaxed);
        for task in self.tasks.drain(..) {
            task.await.unwrap();
        }
    }

    /// Checks that the store sells, and has each acknowledged order once and no other. Returns the victim's final
    /// status.
    pub async fn finish(&mut self) -> u16 {
        self.wait_for_sales().await;
        self.stop_customers().await;
        let victim = match self.victim.take() {
            Some(victim) => victim.await.unwrap(),
            None => 0,
        };
        let mut keys = self.sold.lock().unwrap().clone();
        keys.extend((victim == 201).then(|| VICTIMS_KEY.to_owned()));
        let shop = self.shop();
        assert_eq!(shop.stock(self.item).await, STOCK - keys.len() as u64);
        let ids = keys.iter().map(|key| catalog_model::CommandId::from_key(key).unwrap().to_string());
        let mut ids = Vec::from_iter(ids);
        self.cluster.wait_equal_hashes().await;
        let ledger = shop.ledger("frontend-1").await;
        let mut placed = Vec::from_iter(ledger.iter().map(|order| order["id"].as_str().unwrap()));
        ids.sort();
        placed.sort_unstable();
        assert_eq!(placed, ids);
        victim
    }
}

fn set_bug(cluster: &TestCluster, replica: &str, bug: &str) {
    cluster.override_start(replica, |start| start.environment = vec![(VARIABLE.into(), bug.into())]);
}

/// Sends an order until its status is final.
async fn insist(client: &Client, front: &str, key: &str, order: &Value) -> u16 {
    loop {
        let request = Request::post(format!("{front}/v1/orders"), order.to_string()).header("idempotency-key", key);
        match client.try_send(request).await {
            Ok(answer) if answer.status < 500 && answer.status != 429 => return answer.status,
            _ => sleep(PAUSE * 5).await,
        }
    }
}
