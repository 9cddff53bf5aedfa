//! The programs outside a clone, as a package, the tarball and `cargo install` leave them.

use std::{fs, path::Path, process::Command};

use tests::{Options, TestCluster, cluster::binaries};

use crate::{Run, ctl};

fn cluster_layout(folder: &Path, arguments: &[&str]) -> Run {
    let program = binaries().unwrap().join("cluster-config").canonicalize().unwrap();
    Run::of(&Command::new(program).args(arguments).current_dir(folder).env("PATH", "/nonexistent").output().unwrap())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn up_finds_the_servers_beside_itself() {
    let mut cluster = TestCluster::prepare("installed", &Options::single()).await;
    for program in fs::read_dir(cluster.cluster.run_dir.join("bin")).unwrap() {
        fs::remove_file(program.unwrap().path()).unwrap();
    }
    cluster.operate(&["up"]).await;
    ctl(&cluster, &["buy", "1"]).await.expect(0);
    cluster.operate(&["down"]).await;
}

#[test]
fn messages_name_a_command_that_exists_in_the_folder() {
    let folder = tempfile::tempdir().unwrap();
    for (file, tool) in [
        ("Makefile", "cluster-config"),
        ("run/bin/cluster-config", "run/bin/cluster-config"),
        ("common/layout/Cargo.toml", "make"),
    ] {
        let file = folder.path().join(file);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, "").unwrap();
        let run = cluster_layout(folder.path(), &["status"]).expect(1);
        assert_eq!(run.err.trim(), format!("no cluster here: run {tool} up first"));
    }
}

#[test]
fn up_refuses_a_run_folder_with_other_files() {
    let folder = tempfile::tempdir().unwrap();
    fs::create_dir_all(folder.path().join("run/marathon")).unwrap();
    // Without a layout, nothing starts even if the check fails.
    let run = cluster_layout(folder.path(), &["-c", "missing.toml", "up"]).expect(1);
    assert!(run.err.contains("has files that are not a cluster's"), "{run:?}");
}
