//! The store's own nftables table, if the operator's folder has one. The machine's other rules are never touched.

use std::{path::Path, process::Command};

use anyhow::{Context, ensure};
use server_kit::say;

use super::{
    system::{ETC, output},
    units::systemctl,
};
use crate::bundle::FIREWALL;

const UNIT: &str = "catalog-store-firewall.service";

pub fn check(file: &Path) -> anyhow::Result<()> {
    let rules = std::fs::read_to_string(file)?;
    let flushes =
        |line: &str| line.split('#').next().unwrap_or_default().split_whitespace().take(2).eq(["flush", "ruleset"]);
    ensure!(
        !rules.split(['\n', ';']).any(flushes),
        "{FIREWALL} has `flush ruleset`, which would delete the rules of ufw and Docker: remove that line"
    );
    output(Command::new("nft").arg("--version"))
        .with_context(|| format!("{FIREWALL} needs nft: install the package nftables"))?;
    output(Command::new("nft").args(["--check", "--file"]).arg(file))
        .map(drop)
        .with_context(|| format!("correct {FIREWALL}"))
}

/// Loads the installed file, now and at each boot.
pub fn load() -> anyhow::Result<()> {
    let (file, has_unit) = (Path::new(ETC).join(FIREWALL), systemctl(["cat", UNIT]).is_ok());
    match (file.exists(), has_unit) {
        (true, true) => return systemctl(["enable", UNIT]).and_then(|_| systemctl(["restart", UNIT])).map(drop),
        (true, false) => {
            say!("WARNING: release 1.2.0 does not load {FIREWALL} at a boot");
            return output(Command::new("nft").arg("--file").arg(file)).map(drop);
        }
        (false, true) => drop(systemctl(["disable", "--now", UNIT])?),
        (false, false) => {}
    }
    // It does not exist if the file has named its table otherwise. That one stays until the next boot.
    if output(Command::new("nft").args(["delete", "table", "inet", "catalog_store"])).is_ok() {
        say!("removed the store's firewall, because there is no {FIREWALL}");
    }
    Ok(())
}
