//! `--listen`. `tests/suites/hosts/dev_containers.rs` tries it beyond loopback, where it is safe to open a port.

use std::{fs, process::Stdio};

use cluster_config::launch::free_addresses;
use futures::future::join_all;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;
use tests::TIMEOUT;
use tokio::{
    io::{AsyncBufReadExt, BufReader},
    process::Command,
    time::timeout,
};

use super::{Dev, dev, program, refusal};

#[tokio::test]
async fn it_serves_at_the_given_address_and_never_announces_another_store() {
    let address = free_addresses(1).expect("a port").remove(0);
    let log = tempfile::NamedTempFile::new().expect("a file");
    let mut command = dev(&["--listen", "192.0.2.1:1", "--listen", &address.replace("127.0.0.1", "localhost")]);
    command.stderr(log.reopen().expect("a file"));
    let store = Dev::of(command).await;
    assert_eq!(store.url, format!("http://{address}"));
    store.send("POST /v1/test/clock", json!({"advance_seconds": 1})).await.expect(200);
    assert!(!fs::read_to_string(&log).expect("text").contains("beyond loopback"));

    let said = refusal(dev(&["--listen", &address])).await;
    assert!(said.contains("is taken by another program (frontend"), "{said}");
}

#[tokio::test]
async fn of_stores_that_start_together_at_one_address_only_one_prints_it() {
    let address = free_addresses(1).expect("a port").remove(0);
    let start = async |_| {
        let mut child =
            dev(&["--listen", &address]).stdout(Stdio::piped()).kill_on_drop(true).spawn().expect("it runs");
        let mut output = BufReader::new(child.stdout.take().expect("a pipe")).lines();
        (timeout(TIMEOUT, output.next_line()).await.expect("it serves or ends").expect("text"), child)
    };
    let stores = join_all((0..4).map(start)).await;
    assert_eq!(stores.iter().filter(|(url, _)| url.is_some()).count(), 1);
    for (_, mut child) in stores {
        kill_process(Pid::from_raw(child.id().expect("an id").cast_signed()).expect("a process"), Signal::TERM)
            .expect("it has not been reaped");
        child.wait().await.expect("a status");
    }
}

#[tokio::test]
async fn only_the_front_end_may_listen_beyond_loopback() {
    let folder = tempfile::Builder::new().prefix("catalog-store-dev-").tempdir().expect("a folder");
    let file = folder.path().join("dev-store.toml");
    let layout = "insecure = true\n[[catalog]]\nid = 1\nclient = '127.0.0.1:1'\npeer = '127.0.0.1:2'\n#1\n\
                  [[order]]\nid = 1\naddress = '127.0.0.1:3'\n#2\n[[frontend]]\nid = 1\naddress = '127.0.0.1:4'\n";
    let check = |text: String| {
        fs::write(&file, text).expect("a file");
        let mut command = Command::new(program("frontend"));
        command.args(["--dev-store", "--check-config", "-c"]).arg(&file).arg("--run-dir").arg(folder.path());
        command
    };
    let accepted = check(format!("{layout}listen = '0.0.0.0:5'")).output().await.expect("it runs");
    assert!(accepted.status.success(), "{accepted:?}");
    for (place, key) in [("#1", "listen_client"), ("#1", "listen_peer"), ("#2", "listen")] {
        let said = refusal(check(layout.replace(place, &format!("{key} = '0.0.0.0:5'")))).await;
        assert!(said.contains("only in a folder that cluster-config dev has made"), "{key}: {said}");
    }
}
