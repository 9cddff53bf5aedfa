//! A machine's record of its installed bundle. With it, the machine refuses any bundle that would silently undo a
//! change.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use cluster_layout::{file::replace, file::unless_missing};
use cluster_tls::sha256;
use serde::{Deserialize, Serialize};
use server_kit::security::token_file::Removals;

use crate::bundle::{self, Bundle, Hashes, INSTALLED_BUNDLE};

const CATCH_UP: &str = "Use the copy of the operator's folder that made the last change. Or run cluster-config pull, which brings \
    this copy up to date from the machines, and make your change again";

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Installed {
    pub cluster: String,
    pub serial: u64,
    /// The hashes of the bundle's files at the time of installation.
    pub hashes: Hashes,
    /// The installed bundle's id. Release 1.2.0 did not write this field, nor `tokens` and `removed_tokens`.
    id: Option<String>,
    /// The hashes of the tokens that the machine accepted after the last installation.
    pub(super) tokens: Option<BTreeSet<String>>,
    #[serde(default)]
    pub removed_tokens: Removals,
}

impl Installed {
    pub fn read(folder: &Path) -> anyhow::Result<Option<Self>> {
        let path = folder.join(INSTALLED_BUNDLE);
        let read = unless_missing(std::fs::read(&path)).with_context(|| format!("cannot read {}", path.display()));
        let Some(bytes) = read? else { return Ok(None) };
        let read: Self =
            serde_json::from_slice(&bytes).with_context(|| format!("{} is damaged: remove it", path.display()))?;
        Ok(Some(Self { id: Some(read.id()), ..read }))
    }

    pub fn write(&self, folder: &Path) -> anyhow::Result<()> {
        Ok(replace(&folder.join(INSTALLED_BUNDLE), serde_json::to_vec_pretty(self)?, 0o600)?)
    }

    pub fn id(&self) -> String {
        self.id.clone().unwrap_or_else(|| bundle::id(self.serial, &self.hashes))
    }

    pub fn has_installed(&self, name: &Path, bytes: &[u8]) -> bool {
        self.hashes.get(name) == Some(&sha256(bytes))
    }

    /// Refuses a bundle that does not descend from the installed bundle, because it comes from an outdated operator's
    /// folder.
    pub fn admit(&self, bundle: &Bundle) -> anyhow::Result<()> {
        if bundle.hashes() == self.hashes || bundle.lineage().contains(&self.id()) {
            return Ok(());
        }
        ensure!(self.serial <= bundle.serial, "this machine has a newer bundle, and nothing was changed. {CATCH_UP}");
        ensure!(
            bundle.ancestors.is_none(),
            "this machine has a bundle from another copy of the operator's folder, whose change this one would undo. {CATCH_UP}"
        );
        Ok(())
    }

    /// Records that `files` were rolled back to their state in the record `old`. The record of tokens is left
    /// unchanged.
    pub fn go_back_to<'a>(&mut self, old: &Self, files: impl Iterator<Item = &'a PathBuf>) {
        self.serial = old.serial;
        self.id = Some(old.id());
        for name in files {
            self.hashes.remove(name);
            self.hashes.extend(old.hashes.get(name).map(|hash| (name.clone(), hash.clone())));
        }
    }

    pub fn note_bundle(&mut self, bundle: &Bundle, cluster: &str) {
        self.cluster = cluster.to_owned();
        self.serial = bundle.serial;
        self.hashes = bundle.hashes();
        self.id = Some(bundle::id(self.serial, &self.hashes));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn next(old: &Bundle, serial: u64, text: String) -> Bundle {
        Bundle { serial, ancestors: Some(old.lineage()), files: [("tokens".into(), text)].into(), ..Bundle::default() }
    }

    #[test]
    fn a_machine_of_1_2_0_takes_its_folders_bundles_and_no_others() {
        let folder = tempfile::tempdir().unwrap();
        let record = r#"{"cluster": "shop-0a1b2c3d", "serial": 1798617870,
            "hashes": {"tokens": "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"}}"#;
        std::fs::write(folder.path().join("installed.json"), record).unwrap();
        let record = Installed::read(folder.path()).unwrap().unwrap();
        let old = |serial, text: &str| Bundle { ancestors: None, ..next(&Bundle::default(), serial, text.into()) };
        let admits = |bundle| record.admit(&bundle).is_ok();
        assert!(record.has_installed("tokens".as_ref(), b"abc"));
        assert!(admits(old(1_798_617_871, "new")) && !admits(old(1_798_617_869, "older")));
        assert!(admits(next(&old(1_798_617_870, "abc"), 1_800_000_000, "new".into())));
        assert!(!admits(next(&old(1_798_617_869, "older"), 1_800_000_000, "new".into())));
    }
}
