//! Servers with ports from the range that the kernel uses for outgoing connections, like those of the default layout,
//! and a machine on which that range is used up.

use std::path::Path;

use cluster_layout::Layout;
use tests::{Options, TestCluster, cluster, shop::Shop};

use tests::lab::{Lab, unavailable};

/// Ports of the servers, and the kernel's range. Most of the range is in use at any time.
const FIRST: u16 = 20_000;
const RANGE: &str = "20000 20050";
const ROUNDS: usize = 3;

/// A script that runs in the host's folder. Its arguments follow `$0`.
const SCRIPT: &str = r#"cd "$0" && exec "$@""#;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn outgoing_connections_do_not_take_a_servers_port() {
    if let Some(why) = unavailable() {
        tests::skip(why);
        return;
    }
    let lab = Lab::new(&[("one", &["192.0.2.1/24"])]);
    let folder = lab.folder("one");
    let layout = Layout::load("4").expect("layout 4");
    let addresses = (FIRST..).take(layout.address_count()).map(|port| format!("127.0.0.1:{port}"));
    let text = layout.moved_to(&addresses.collect::<Vec<_>>()).expect("enough addresses");
    std::fs::write(folder.join("layout.toml"), text).expect("a file");
    let run = |words: &[&str]| {
        let folder = folder.to_str().expect("its name is text");
        let (succeeded, said) = lab.output("one", Path::new("sh"), &[&["-c", SCRIPT, folder], words].concat());
        println!("$ {}\n{said}", words.join(" "));
        assert!(succeeded, "{words:?} failed:\n{said}");
    };
    run(&["sh", "-c", &format!("echo '{RANGE}' >/proc/sys/net/ipv4/ip_local_port_range")]);
    let programs = std::path::absolute(cluster::binaries().expect("built programs")).expect("a path");
    let programs = programs.to_str().expect("its name is text");
    let program = format!("{programs}/cluster-config");
    run(&[&program, "-c", "layout.toml", "up", "--from", programs]);
    for _ in 0..ROUNDS {
        run(&[&program, "restart", "all"]);
    }
    run(&[&program, "down"]);
}

#[test]
fn a_server_without_ephemeral_ports_says_so() {
    if let Some(why) = unavailable() {
        return tests::skip(why);
    }
    let lab = Lab::new(&[("one", &["192.0.2.1/24"])]);
    lab.run_on("one", async {
        let cluster = TestCluster::start("no-ports", Options::new()).await;
        let leader = cluster.leader().await;
        let follower = cluster.followers().await.remove(0);
        // The only port of the range has a listener, so no program on this host can connect any more.
        let listener = std::net::TcpListener::bind("0.0.0.0:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        let range = "/proc/sys/net/ipv4/ip_local_port_range";
        let usual = std::fs::read_to_string(range).unwrap();
        std::fs::write(range, format!("{port} {port}")).unwrap();
        cluster.kill_at_once(std::slice::from_ref(&follower));
        cluster.wait_for_log("frontend-1", "this server has run out of ephemeral ports").await;
        cluster.wait_for_log(&leader, &format!("{leader} is sick: it has run out of ephemeral ports")).await;

        std::fs::write(range, usual).unwrap();
        cluster.restart(&follower).await;
        cluster.wait_for_log(&leader, "no longer short of ports").await;
        Shop::new(&cluster).order_with_retries("after", 1).await;

        // Without a source address, the kernel gives the same error as without a port.
        std::fs::write("/proc/sys/net/ipv6/conf/all/disable_ipv6", "1").unwrap();
        let error = catalog_net::connect("[::1]:9").await.unwrap_err();
        assert!(error.kind() == std::io::ErrorKind::AddrNotAvailable && error.raw_os_error().is_some(), "{error}");
    });
}
