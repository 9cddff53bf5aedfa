//! Describes the machine and the programs of a run.

use std::{fs, path::PathBuf};

use serde::{Deserialize, Serialize};
use tokio::process::Command;

use crate::{
    process::{find, output},
    system::postgres,
};

/// What must be equal for figures to belong to one run.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Setup {
    pub build: String,
    pub machine: String,
    /// The versions of the other systems.
    pub peers: String,
    /// The load generator for HTTP.
    pub driver: String,
}

impl Setup {
    pub async fn detect(driver: &str) -> anyhow::Result<Self> {
        let ours = ::tests::cluster::binaries()?.join("catalog-raft");
        let mut build = output(Command::new(ours).arg("--version")).await?.trim().to_owned();
        if cfg!(debug_assertions) {
            build += ", **not a release build**";
        }
        let peers = [
            ("etcd", version_of(find("etcd"), "--version").await),
            ("nginx", version_of(find("nginx"), "-v").await),
            ("PostgreSQL", version_of(postgres::programs().map(|bin| bin.join("postgres")), "--version").await),
            ("Redis", version_of(find("redis-server"), "--version").await),
        ];
        let peers = peers.map(|(name, version)| format!("{name} {}", version.as_deref().unwrap_or("not installed")));
        Ok(Self { build, machine: machine()?, peers: peers.join(", "), driver: driver.to_owned() })
    }
}

fn machine() -> anyhow::Result<String> {
    let field = |file: &str, name: &str| {
        let text = fs::read_to_string(file).ok()?;
        Some(text.lines().find(|line| line.starts_with(name))?.split_once(':')?.1.trim().to_owned())
    };
    let processor = field("/proc/cpuinfo", "model name").unwrap_or_else(|| std::env::consts::ARCH.to_owned());
    let kib = field("/proc/meminfo", "MemTotal").and_then(|total| total.strip_suffix(" kB")?.parse::<u64>().ok());
    let memory = kib.map_or_else(String::new, |kib| format!(", {} GiB of memory", kib >> 20));
    Ok(format!("{} cores of {processor}{memory}", std::thread::available_parallelism()?))
}

async fn version_of(program: Option<PathBuf>, flag: &str) -> Option<String> {
    version_in(&output(Command::new(program?).arg(flag)).await.ok()?)
}

/// The first dotted number.
fn version_in(text: &str) -> Option<String> {
    let numbers = text.split(|c: char| !c.is_ascii_digit() && c != '.');
    numbers.map(|number| number.trim_matches('.')).find(|number| number.contains('.')).map(str::to_owned)
}

#[cfg(test)]
mod tests {
    #[test]
    fn finds_the_version_in_program_output() {
        for (text, version) in [
            ("nginx version: nginx/1.22.1", Some("1.22.1")),
            ("postgres (PostgreSQL) 15.8 (Debian 15.8-0+deb12u1)", Some("15.8")),
            ("Redis server v=7.0.15 sha=00000000:0 malloc=jemalloc-5.3.0", Some("7.0.15")),
            ("Failed with status 2.", None),
        ] {
            assert_eq!(super::version_in(text).as_deref(), version);
        }
    }
}
