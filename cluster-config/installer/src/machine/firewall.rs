//! Manages the store's own nftables table, if the operator's folder has a `firewall.nft`. The machine's other firewall
//! rules are never touched.

use std::{path::Path, process::Command};

use anyhow::{Context, ensure};
use server_kit::{firewall::Firewall, say};

use super::{
    system::{ETC, output},
    units::{runs, systemctl},
};
use crate::bundle::FIREWALL;

const UNIT: &str = "catalog-store-firewall.service";
const WATCH: &str = "catalog-store-firewall-watch.service";
pub const SCRIPT: &str = include_str!("firewall.sh");

pub fn check(file: &Path) -> anyhow::Result<()> {
    output(Command::new("nft").arg("--version"))
        .with_context(|| format!("{FIREWALL} needs nft: install the package nftables"))?;
    run_check("refuse_flush", file)?;
    let warnings = run_check("refuse_names", file)?;
    output(Command::new("nft").args(["--check", "--file"]).arg(file)).with_context(|| format!("correct {FIREWALL}"))?;
    warnings.lines().for_each(|warning| say!("{warning}"));
    let without_network = output(Command::new("unshare").args(["--net", "nft", "--check", "--file"]).arg(file));
    if without_network.is_err_and(|error| error.to_string().contains("Interface does not exist")) {
        say!(
            "WARNING: {FIREWALL} does not load at boot if an interface that it names appears later: use iifname and oifname"
        );
    }
    Ok(())
}

/// Runs a `function` of [`SCRIPT`] that checks the rules in `file`, and returns its warnings.
fn run_check(function: &str, file: &Path) -> anyhow::Result<String> {
    let check = Command::new("sh").args(["-c", SCRIPT, "sh", function]).arg(file).output().context("cannot run sh")?;
    ensure!(check.status.success(), "{}", String::from_utf8_lossy(&check.stderr).trim());
    Ok(String::from_utf8_lossy(&check.stdout).into_owned())
}

/// Whether the installed `firewall.nft` declares a table that is not loaded in the kernel.
pub fn is_missing() -> bool {
    Firewall::of_machine(output(Command::new("nft").args(["list", "tables"])).ok().as_deref()) == Firewall::Missing
}

/// Whether [`load`] is needed: a firewall table is not loaded, or a firewall unit is disabled or stopped.
pub fn needs_loading() -> bool {
    is_missing() || systemctl(["is-enabled", UNIT]).is_err() || !runs(WATCH)
}

/// Deletes the nftables table `inet catalog_store`, and returns whether it existed. A table that `firewall.nft` gave
/// another name stays until the next boot.
pub fn unload() -> bool {
    output(Command::new("nft").args(["delete", "table", "inet", "catalog_store"])).is_ok()
}

/// Loads the installed `firewall.nft`, now and at each boot. If there is no such file, removes the store's firewall.
pub fn load() -> anyhow::Result<()> {
    if Path::new(ETC).join(FIREWALL).exists() {
        return systemctl(["enable", UNIT]).and_then(|_| systemctl(["restart", UNIT])).map(drop);
    }
    systemctl(["disable", "--now", UNIT])?;
    if runs(WATCH) {
        systemctl(["stop", WATCH])?;
    }
    if unload() {
        say!("removed the store's firewall, because there is no {FIREWALL}");
    }
    Ok(())
}
