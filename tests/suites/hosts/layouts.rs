//! Layouts 1 and 3 on a trusted network, with each server on its own host, started as an operator would. Also layouts
//! with names and IPv6 addresses.

use std::{path::Path, time::Duration};

use cluster_config::launch::BINARIES;
use cluster_layout::Layout;
use tests::{
    TIMEOUT, TestCluster, cluster,
    lab::{self, Lab, Running},
    shop::{Shop, client_flow},
    trial::Trial,
    try_eventually,
};
use tokio::time::sleep;

use crate::{must_be_kept, stock_up};

/// The host of the clients. It runs no server.
pub const CLIENT: &str = "client";
/// Its address, in the same range as the examples of layouts 1 and 3.
const CLIENT_ADDRESS: &str = "192.0.2.99/24";
const CLIENTS: u64 = 16;
/// Load before, between and after faults.
const STRETCH: Duration = Duration::from_millis(1500);
/// How long the first buy after a fault may take. The goal is 2 s; a busy machine gets more.
const FIRST_BUY_TIMEOUT: Duration = Duration::from_secs(10);

/// Prints why this machine cannot have such hosts, if it cannot.
pub fn is_skipped(test: &str) -> bool {
    let unavailable = lab::unavailable();
    if let Some(why) = &unavailable {
        tests::skip(format!("{test}: {why}"));
    }
    unavailable.is_some()
}

/// Each server of a layout: its host, program and instance number.
fn servers(layout: &Layout) -> Vec<(String, &'static str, u64)> {
    let catalogs = layout.catalogs.iter().map(|node| (node.name.clone(), BINARIES[0], node.id));
    let orders = layout.orders.iter().map(|node| (node.name.clone(), BINARIES[1], node.id));
    let frontends = layout.frontends.iter().map(|node| (node.name.clone(), BINARIES[2], node.id));
    catalogs.chain(orders).chain(frontends).collect()
}

/// A host for each server with its address in the layout, and one for clients.
pub fn lab_of(layout: &Layout) -> Lab {
    let catalogs = layout.catalogs.iter().map(|node| (&node.name, &node.client));
    let edges = layout.orders.iter().chain(&layout.frontends).map(|node| (&node.name, &node.address));
    let address = |at: &String| format!("{}/24", at.rsplit_once(':').expect("a port").0);
    let hosts: Vec<(String, String)> = catalogs.chain(edges).map(|(name, at)| (name.clone(), address(at))).collect();
    let addresses: Vec<[&str; 1]> = hosts.iter().map(|(_, address)| [address.as_str()]).collect();
    let mut all: Vec<(&str, &[&str])> =
        hosts.iter().zip(&addresses).map(|((name, _), one)| (name.as_str(), one.as_slice())).collect();
    all.push((CLIENT, &[CLIENT_ADDRESS]));
    Lab::new(&all)
}

/// Writes the included layout `number` with `insecure = true` and the further `tables`. Returns the file's path.
pub fn trusting(lab: &Lab, number: &str, tables: &str) -> String {
    let text = Layout::text(number).expect("an included layout").0.replace("# insecure = true", "insecure = true");
    let path = lab.folder(CLIENT).join("trusting.toml");
    std::fs::write(&path, text + tables).expect("a file");
    path.to_str().expect("a path in UTF-8").to_owned()
}

/// Starts a new store with an operator's command on each host: `catalog-raft -c layout.toml -i 2`.
pub fn start_all(lab: &Lab, layout: &Layout, selector: &str) -> Vec<Running> {
    let programs = cluster::binaries().expect("built programs");
    let founder = &layout.catalogs[0].name;
    let run_dir = lab.folder(founder).join("run");
    let permit = ["-c", selector, "--run-dir", run_dir.to_str().expect("a path in UTF-8"), "--new-store"];
    let (is_permitted, said) = lab.output(founder, &programs.join(BINARIES[0]), &permit);
    assert!(is_permitted, "{said}");
    let start = |(host, program, id): (String, &str, u64)| {
        lab.start(&host, &programs.join(program), &["-c", selector, "-i", &id.to_string()])
    };
    servers(layout).into_iter().map(start).collect()
}

/// The servers as seen from the clients' host, once all are ready.
pub async fn ready(test: &str, layout: Layout) -> TestCluster {
    let began = std::time::Instant::now();
    let cluster = TestCluster::elsewhere(test, layout).await;
    for node in cluster.cluster.nodes() {
        let serves = try_eventually(&format!("{node} serves"), TIMEOUT, || cluster.ready(&node)).await;
        serves.unwrap_or_else(|error| panic!("{error}"));
    }
    let count = cluster.cluster.nodes().len();
    cluster.say(&format!("{count} hosts serve after {:.2} s", began.elapsed().as_secs_f64()));
    cluster
}

#[test]
fn layout_1_runs_on_three_hosts() {
    if is_skipped("layout-1") {
        return;
    }
    let layout = Layout::load("1").expect("layout 1");
    let lab = lab_of(&layout);
    lab.run_on(CLIENT, async {
        let _servers = start_all(&lab, &layout, &trusting(&lab, "1", ""));
        let cluster = ready("layout-1", layout.clone()).await;
        client_flow(&Shop::new(&cluster), 100).await;
        is_loud(&lab, &layout);
    });
}

/// Checks that each server warns in its log that its traffic is not encrypted.
fn is_loud(lab: &Lab, layout: &Layout) {
    for (host, program, _) in servers(layout) {
        let log = lab.log(&host);
        let lines = log.lines().filter(|line| line.contains("WARN") && line.contains("INSECURE")).count();
        let expected = if program == BINARIES[0] { 2 } else { 1 };
        assert!(lines >= expected, "{host} has {lines} lines of {expected} about its ports:\n{log}");
    }
}

/// Six hosts under load from a seventh. The leader's host drops all packets for a while, then that of an order server.
/// All promises are kept.
#[test]
fn layout_3_keeps_its_promises_while_a_host_is_cut_off() {
    if is_skipped("layout-3") {
        return;
    }
    let layout = Layout::load("3").expect("layout 3");
    let lab = lab_of(&layout);
    lab.run_on(CLIENT, async {
        let _servers = start_all(&lab, &layout, &trusting(&lab, "3", ""));
        let cluster = ready("layout-3", layout.clone()).await;
        is_loud(&lab, &layout);
        stock_up(&Shop::new(&cluster)).await;
        let mut trial = Trial::begin(cluster, tests::seed(), CLIENTS).await.expect("a cluster that serves");
        for victim in ["leader", "order-1"] {
            sleep(STRETCH).await;
            let before = trial.cluster.leader().await;
            let host = if victim == "leader" { before.clone() } else { victim.to_owned() };
            lab.cut(&host);
            trial.cluster.say(&format!("the firewall of {host} drops everything"));
            let took = trial.first_buy(FIRST_BUY_TIMEOUT).await;
            let took = took.unwrap_or_else(|| panic!("no buy within {FIRST_BUY_TIMEOUT:?} while {host} is cut off"));
            trial.cluster.say(&format!("first buy after {} ms", took.as_millis()));
            assert!(trial.cluster.ready(&host).await.is_err(), "{host} answers though it is cut off");
            if victim == "leader" {
                assert_ne!(trial.cluster.leader().await, before, "whoever is cut off cannot lead");
            }
            sleep(STRETCH).await;
            lab.heal(&host);
            trial.cluster.say(&format!("{host} is healed"));
            sleep(STRETCH).await;
        }
        trial.faults_ended().await;
        let (cluster, _history, report) = trial.judge().await.expect("a cluster at rest can be read");
        must_be_kept(&report);
        let shop = Shop::new(&cluster);
        client_flow(&shop, shop.stock(1).await).await;
    });
}

/// Addresses can be names, IPv4 and IPv6. A server may listen on all interfaces.
const MIXED: &str = r#"
insecure = true
[[catalog]]
id = 1
client = "store-1.example:50001"
peer = "store-1.example:51001"
[[catalog]]
id = 2
client = "[2001:db8::12]:50001"
peer = "[2001:db8::12]:51001"
[[catalog]]
id = 3
client = "store-3.example:50001"
peer = "store-3.example:51001"
listen_client = "[::]:50001"
listen_peer = "[::]:51001"
[[order]]
id = 1
address = "[2001:db8::21]:35301"
[[order]]
id = 2
address = "desk-2.example:35301"
listen = "0.0.0.0:35301"
[[frontend]]
id = 1
address = "[2001:db8::31]:35303"
"#;

/// Names as a name service would resolve them. The first has only IPv4, the second only IPv6.
const NAMES: &str = "192.0.2.11 store-1.example\n2001:db8::13 store-3.example\n192.0.2.22 desk-2.example\n";

#[test]
fn names_and_ipv6_addresses_work() {
    if is_skipped("names") {
        return;
    }
    let layout = Layout::parse(MIXED, Path::new("mixed.toml")).expect("a good layout");
    let hosts = servers(&layout);
    let numbers = ["11", "12", "13", "21", "22", "31", "99"];
    let addresses: Vec<[String; 2]> =
        numbers.iter().map(|last| [format!("192.0.2.{last}/24"), format!("2001:db8::{last}/64")]).collect();
    let addresses: Vec<[&str; 2]> = addresses.iter().map(|both| both.each_ref().map(String::as_str)).collect();
    let names = hosts.iter().map(|(host, ..)| host.as_str()).chain([CLIENT]);
    let all: Vec<(&str, &[&str])> = names.zip(&addresses).map(|(host, both)| (host, both.as_slice())).collect();
    let lab = Lab::new(&all);
    for (host, ..) in &hosts {
        lab.set_names(host, NAMES);
    }
    let path = lab.folder(CLIENT).join("mixed.toml");
    std::fs::write(&path, MIXED).expect("a file");
    // The clients' host has no names, so it gets addresses.
    let numeric = NAMES.lines().filter_map(|line| line.split_once(' ')).fold(MIXED.to_owned(), |text, (ip, name)| {
        let ip = if ip.contains(':') { format!("[{ip}]") } else { ip.to_owned() };
        text.replace(name, &ip)
    });
    let seen = Layout::parse(&numeric, Path::new("numeric.toml")).expect("a good layout");
    lab.run_on(CLIENT, async {
        let _servers = start_all(&lab, &layout, path.to_str().expect("its name is text"));
        let cluster = ready("names", seen).await;
        client_flow(&Shop::new(&cluster), 100).await;
        cluster.wait_equal_hashes().await;
        let programs = cluster::binaries().expect("built programs");
        for (host, program, id) in &hosts {
            let arguments = ["-c", path.to_str().expect("its name is text"), "-i", &id.to_string(), "--check"];
            let (well, said) = lab.output(host, &programs.join(program), &arguments);
            assert!(well, "{host} does not say that it is ready: {said}");
        }
    });
}
