//! What the network between servers sees, and what it can do to them.

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use tests::{
    Client, Options, TestCluster, eventually,
    net::{Cut, Link},
    shop::{BOUGHT, Shop},
};
use tokio::net::{TcpListener, TcpStream};
use tokio_util::io::{InspectReader, InspectWriter};

use crate::stranger::edit_layout;

const TITLE: &str = "The Secret Garden";

/// Carries connections from `listener` to `server`, and keeps all their bytes.
async fn overhear(listener: TcpListener, server: String, heard: Arc<Mutex<Vec<u8>>>) {
    while let Ok((client, _)) = listener.accept().await {
        let Ok(mut server) = TcpStream::connect(&server).await else { continue };
        [&client, &server].iter().for_each(|socket| socket.set_nodelay(true).unwrap());
        let heard = heard.clone();
        tokio::spawn(async move {
            let keep = |bytes: &[u8]| heard.lock().unwrap().extend(bytes);
            tokio::io::copy_bidirectional(&mut InspectReader::new(InspectWriter::new(client, keep), keep), &mut server)
                .await
        });
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_proxy_between_servers_sees_no_title_and_no_cluster_name() {
    for (options, is_readable) in [(Options::new(), true), (Options::new().secure(), false)] {
        let mut cluster = TestCluster::prepare("overheard", &options).await;
        let (layout, heard) = (cluster.cluster.layout.clone(), Arc::<Mutex<Vec<u8>>>::default());
        let peers = layout.catalogs.iter().map(|node| ("peer", "listen_peer", &node.peer));
        for (key, listen, real) in peers.chain(layout.orders.iter().map(|node| ("address", "listen", &node.address))) {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let behind = format!("{key} = \"{}\"\n{listen} = \"{real}\"", listener.local_addr().unwrap());
            edit_layout(&mut cluster, |text| text.replace(&format!("{key} = \"{real}\""), &behind));
            tokio::spawn(overhear(listener, real.clone(), heard.clone()));
        }
        cluster.start_all().await.unwrap();
        cluster.kill("leader").await;
        let item = format!(r#"{{"item_number": 9, "title": "{TITLE}", "topic": "t", "cost": 1, "quantity": 5}}"#);
        Client::new().post(cluster.front() + "/v1/items", item).await.expect(201);
        assert_eq!(Shop::new(&cluster).buy(9).await.text(), BOUGHT);
        cluster.backup(&cluster.data("a.backup"), &cluster.leader().await).await;
        let heard = String::from_utf8_lossy(&heard.lock().unwrap()).into_owned();
        assert!(heard.len() > 2_000);
        for secret in [TITLE, &layout.cluster, "frontend-1", "/v1/orders"] {
            assert_eq!(heard.contains(secret), is_readable, "{secret}");
        }
    }
}

/// TLS adds a round trip to each new connection, also to those for votes.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn distant_replicas_replace_a_leader_that_is_cut_off() {
    let times = Options::new().raft("heartbeat_ms", 120).raft("election_min_ms", 480).raft("election_max_ms", 840);
    let cluster = TestCluster::start("distant-tls", times.secure().proxied()).await;
    let (leader, followers) = (cluster.leader().await, cluster.followers().await);
    cluster.net().set_both(
        &followers[0],
        &followers[1],
        Link { latency: Duration::from_millis(40), ..Link::default() },
    );
    cluster.net().part(std::slice::from_ref(&leader), &followers, Cut::Silent);
    eventually("another leader", || async { (cluster.leader().await != leader).then_some(()).ok_or("the same") }).await;
    assert_eq!(Shop::new(&cluster).buy(1).await.text(), BOUGHT);
}
