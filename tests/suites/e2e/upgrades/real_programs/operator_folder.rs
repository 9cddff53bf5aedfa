//! The operator's folder and the bundles of a release are stored data. The release's own programs write them for each
//! run, because the certificates in a saved copy would expire.

use std::{fs, path::Path};

use cluster_config::launch::{BINARIES, free_addresses};
use installer::bundle::Bundle;
use server_kit::security::token_file;
use tests::{
    cluster::binaries,
    eventually,
    release::{binaries_of_1_2_0, released_binaries},
};
use tokio::process::Command;

const BUNDLE: &str = "shop/machines/127.0.0.1.bundle";

fn command(programs: &Path, folder: &Path, line: &str) -> Command {
    let mut words = line.split(' ');
    let mut command = Command::new(std::path::absolute(programs.join(words.next().unwrap())).unwrap());
    command.args(words).current_dir(folder).kill_on_drop(true);
    command
}

async fn run(programs: &Path, folder: &Path, line: &str) -> Result<String, String> {
    let output = command(programs, folder, line).output().await.unwrap();
    if output.status.success() {
        Ok(String::from_utf8(output.stdout).unwrap())
    } else {
        Err(format!("{line}: {output:?}"))
    }
}

/// Returns the token of the shop's server.
async fn write_folder(old: &Path, folder: &Path) -> String {
    let printed = run(old, folder, "cluster-config init 127.0.0.1 --currency EUR").await.unwrap();
    let layout = folder.join("shop/layout.toml");
    let text = fs::read_to_string(&layout).unwrap();
    let mut free = free_addresses(4).unwrap().into_iter();
    let with_free_port = |line: &str| match line.split_once("127.0.0.1:") {
        Some((key, _)) => format!("{key}{}\"\n", free.next().unwrap()),
        None => format!("{line}\n"),
    };
    let text = String::from_iter(text.lines().map(with_free_port)).replace("\n# ", "\n");
    fs::write(layout, text.replace("s3://BUCKET/PREFIX", &format!("file://{}/archive", folder.display()))).unwrap();
    run(old, folder, "cluster-config -c shop/layout.toml bundle").await.unwrap();
    printed.split_whitespace().find(|word| word.len() == 64).unwrap().to_owned()
}

/// Puts the bundle's files where the servers read them, as `install` does under systemd. Returns the bundle's serial
/// number.
fn unpack(folder: &Path) -> u64 {
    let bundle = Bundle::read(&folder.join(BUNDLE)).unwrap();
    fs::create_dir_all(folder.join("machine/tls")).unwrap();
    for (name, text) in bundle.files {
        cluster_layout::file::replace(&folder.join("machine").join(name), text, 0o600).unwrap();
    }
    bundle.serial
}

#[tokio::test]
async fn a_folder_and_a_bundle_from_1_2_0_run_and_change_a_store() {
    let Some(old) = binaries_of_1_2_0() else { return };
    let folder = tempfile::tempdir().unwrap();
    run_and_change_a_store(&old, folder.path()).await;
}

#[tokio::test]
async fn a_folder_and_a_bundle_of_the_previous_release_run_and_change_a_store_and_can_go_back() {
    let Some(old) = released_binaries() else { return };
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    run_and_change_a_store(&old, folder).await;

    token_file::remove(&folder.join("shop/tokens.toml"), "staff").unwrap();
    // After a rollback, the previous release reads what this one has written.
    run(&old, folder, "catalogctl -c shop/layout.toml token add packer --can stock").await.unwrap();
    run(&old, folder, "catalogctl -c shop/layout.toml token remove packer").await.unwrap();
    let tokens = token_file::Contents::read(&folder.join("shop/tokens.toml")).unwrap();
    assert_eq!(tokens.removed.len(), 2, "its commands keep the record of a removal");
}

/// Lets the programs in `old` write an operator's folder in `folder`, and then uses only today's programs.
async fn run_and_change_a_store(old: &Path, folder: &Path) {
    let new = binaries().unwrap();
    let token = write_folder(old, folder).await;
    let (serial, written) = (unpack(folder), fs::read(folder.join(BUNDLE)).unwrap());
    run(&new, folder, "cluster-config -c shop/layout.toml bundle").await.unwrap();
    assert!(fs::read(folder.join(BUNDLE)).unwrap() == written, "an unchanged folder keeps its bundles");

    run(&new, folder, "catalog-raft -c machine/layout.toml -i 1 --run-dir data --new-store").await.unwrap();
    let start = |server| command(&new, folder, &format!("{server} -c machine/layout.toml -i 1 --run-dir data")).spawn();
    let _servers = BINARIES.map(|server| start(server).unwrap());
    let ctl = async |line: &str| run(&new, folder, &format!("catalogctl -c shop/layout.toml {line}")).await;
    eventually("the store serves", || ctl("add --title Mug --topic Home --cost 900 --quantity 5 --key mug")).await;
    ctl(&format!("--token {token} buy 1")).await.unwrap();
    ctl("archive base").await.unwrap();
    assert!(ctl("archive verify --identity shop/archive.key").await.unwrap().contains("recovered revision"));

    let till = ctl("token add till --can buy").await.unwrap();
    ctl("cert renew").await.unwrap();
    assert!(unpack(folder) > serial);
    let buy = format!("--token {} buy 1 --key till", till.lines().next().unwrap());
    eventually("the new token buys", || ctl(&buy)).await;
}
