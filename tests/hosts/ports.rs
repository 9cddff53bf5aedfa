//! Servers with ports from the range that the kernel uses for outgoing connections, like those of the default layout.

use std::path::Path;

use cluster_config::Layout;
use tests::cluster;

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
