//! A folder in which `cluster-config` runs with a shell script in place of each server.

use std::{
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use cluster_config::launch::{Cluster, free_addresses};
use cluster_layout::Layout;
use tempfile::TempDir;

/// A folder with programs, a layout with free ports, and a run folder.
pub struct TestFolder {
    folder: TempDir,
    pub cluster: Cluster,
}

/// The result of a run.
#[derive(Debug)]
pub struct Run {
    pub status: Option<i32>,
    pub out: String,
    pub err: String,
}

/// A cluster in `folder` with free ports. Its programs run `script`, and lie uninstalled in the folder `built`.
pub fn scripted_cluster(folder: &Path, built: &Path, script: &str) -> Cluster {
    let layout = Layout::load("4").expect("layout 4");
    let addresses = free_addresses(layout.address_count()).expect("free ports");
    let path = folder.join("layout.toml");
    std::fs::write(&path, layout.moved_to(&addresses).expect("enough addresses")).expect("a file");
    std::fs::create_dir_all(built).expect("a folder");
    for name in ["catalog-raft", "order", "frontend"] {
        let program = built.join(name);
        std::fs::write(&program, format!("#!/bin/sh\n{script}\n")).expect("a file");
        std::fs::set_permissions(&program, std::fs::Permissions::from_mode(0o755)).expect("rights");
    }
    let selector = path.to_str().expect("UTF-8").to_owned();
    let layout = Layout::load(&selector).expect("a layout");
    Cluster { layout, selector, run_dir: folder.join("run"), is_installed: false }
}

impl TestFolder {
    /// Servers run `script`; `$4` is their id.
    pub fn new(script: &str) -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        let cluster = scripted_cluster(folder.path(), &folder.path().join("run/built"), script);
        Self { folder, cluster }
    }

    /// A cluster in which `nodes` run, as after `up`.
    pub fn running(nodes: &[&str]) -> Self {
        let test = Self::new("exec sleep 1000");
        test.cluster.install_binaries(&test.built()).expect("binaries");
        cluster_config::clusters::remember(&test.cluster).expect("a file");
        for node in nodes {
            assert!(test.cluster.start(node).expect("a start"));
        }
        test
    }

    pub fn built(&self) -> PathBuf {
        self.cluster.run_dir.join("built")
    }

    pub fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_cluster-config"));
        command.arg("--run-dir").arg(&self.cluster.run_dir).args(arguments).current_dir(self.folder.path());
        command.env("RUST_BACKTRACE", "1").stdin(Stdio::null());
        command
    }

    pub fn run(&self, arguments: &[&str]) -> Run {
        let output = self.command(arguments).output().expect("it runs");
        let text = |bytes| String::from_utf8(bytes).expect("it prints text");
        Run { status: output.status.code(), out: text(output.stdout), err: text(output.stderr) }
    }

    pub fn up(&self) -> Run {
        self.run(&["-c", &self.cluster.selector, "up", "--from", self.built().to_str().expect("UTF-8")])
    }

    pub fn runs(&self) -> Vec<String> {
        let nodes = self.cluster.nodes().into_iter();
        nodes.filter(|node| self.cluster.process(node).is_some()).collect()
    }
}

impl Drop for TestFolder {
    fn drop(&mut self) {
        for node in self.runs() {
            let _ = self.cluster.kill(&node);
        }
    }
}

pub fn files(folder: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let mut names: Vec<String> = entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
    names.sort();
    names
}
