//! Folders and machines in temporary directories. Their files pass through the code of the commands, without ssh and
//! systemd.

use std::{
    fs,
    path::{Path, PathBuf},
};

use cluster_layout::Right;
use cluster_tls::sha256;
use server_kit::security::token_file::{self, Contents, Removals};
use tempfile::TempDir;

use super::{TokenChange, TokenFile};
use crate::{
    apply::tokens::record_missing,
    bundle::Bundle,
    machine::{
        files::{self, Edits},
        record::Installed,
    },
    pull,
    step::messages::Export,
};

const TOKENS: &str = "tokens.toml";
pub const ALL: [usize; 3] = [0, 1, 2];

/// An operator's folder, or a machine's.
pub struct Folder {
    directory: TempDir,
    /// An operator's, for each machine.
    pub bundles: [Option<Bundle>; 3],
}

impl Default for Folder {
    fn default() -> Self {
        // In memory if possible, because each write is synced.
        let directory = tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).unwrap();
        Self { directory, bundles: Default::default() }
    }
}

impl Folder {
    pub fn path(&self) -> &Path {
        self.directory.path()
    }

    pub fn file(&self) -> PathBuf {
        self.path().join(TOKENS)
    }

    pub fn text(&self) -> String {
        fs::read_to_string(self.file()).unwrap()
    }

    pub fn contents(&self) -> Contents {
        Contents::read(&self.file()).unwrap()
    }

    pub fn record(&self) -> Option<Installed> {
        Installed::read(self.path()).unwrap()
    }

    /// Returns the hash, unless the name is taken.
    pub fn add(&self, name: &str) -> Option<String> {
        token_file::add(&self.file(), name, &[Right::Buy], None, None).ok().map(|secret| sha256(secret.as_bytes()))
    }

    /// As an editor does, or `token remove` of 1.3.0.
    pub fn delete_table(&self, hash: &str) {
        let mut document: toml::Table = self.text().parse().unwrap();
        document["token"].as_array_mut().unwrap().retain(|table| table["sha256"].as_str() != Some(hash));
        document.retain(|_, tables| tables.as_array().is_some_and(|tables| !tables.is_empty()));
        let comments = String::from_iter(self.text().split_inclusive('\n').filter(|line| line.starts_with('#')));
        fs::write(self.file(), format!("{document}# edited\n{comments}")).unwrap();
    }

    pub fn copy(&self) -> Self {
        let copy = Self { bundles: self.bundles.clone(), ..Self::default() };
        fs::copy(self.file(), copy.file()).unwrap();
        copy
    }

    pub fn write_bundles(&mut self, now: u64) {
        let text = self.text();
        for bundle in &mut self.bundles {
            if let Some(next) =
                Bundle::after(bundle.as_ref(), String::new(), [(TOKENS.into(), text.clone())].into(), now)
            {
                *bundle = Some(next);
            }
        }
    }
}

#[derive(Default)]
pub struct Store {
    pub machines: [Folder; 3],
    /// The removals in the replicated data.
    pub data: Removals,
    pub now: u64,
}

impl Store {
    fn check(&self, folder: &Folder, at: usize) -> anyhow::Result<TokenChange> {
        let machine = &self.machines[at];
        let bundle = folder.bundles[at].as_ref().unwrap();
        machine.record().map(|record| record.admit(bundle)).transpose()?;
        let change = TokenChange {
            record: machine.record().unwrap_or_default(),
            file: TokenFile::read(machine.path(), TOKENS.as_ref()),
            wanted: TokenFile::read(folder.path(), TOKENS.as_ref()),
            records_removals: bundle.records_removals,
        };
        change.ensure_none_returns().map(|()| change)
    }

    pub fn install(&self, folder: &mut Folder, at: usize) -> anyhow::Result<()> {
        folder.write_bundles(self.now);
        let change = self.check(folder, at)?;
        change.ensure_none_is_lost()?;
        let path = self.machines[at].path();
        let bundle = folder.bundles[at].as_ref().unwrap();
        let mut record = change.record.clone();
        files::place(&bundle.files, Some(&record), Edits::Replace, path, rustix::process::getegid().as_raw()).unwrap();
        record.note_bundle(bundle, "shop");
        change.note_installed(&mut record, path).unwrap();
        record.write(path)
    }

    pub fn apply(&self, folder: &mut Folder, up: &[usize]) -> anyhow::Result<()> {
        folder.write_bundles(self.now);
        let mut known = self.data.clone();
        for &at in up {
            known.extend(self.check(folder, at)?.removals());
        }
        record_missing(&folder.file(), &known, false).unwrap();
        folder.write_bundles(self.now);
        let changes = up.iter().map(|&at| self.check(folder, at)).collect::<anyhow::Result<Vec<_>>>()?;
        for (change, &at) in changes.iter().zip(up).filter(|(change, _)| !change.revoked_names().is_empty()) {
            change.revoke(self.machines[at].path()).unwrap();
        }
        changes.iter().try_for_each(TokenChange::ensure_none_is_lost)?;
        up.iter().try_for_each(|&at| self.install(folder, at))
    }

    pub fn export(&self, at: usize) -> Option<Export> {
        let record = self.machines[at].record()?;
        let bundle = Bundle {
            host: at.to_string(),
            serial: record.serial,
            ancestors: Some(vec![record.id()]),
            files: [(TOKENS.into(), self.machines[at].text())].into(),
            records_removals: true,
        };
        let removals = &record.removed_tokens | &self.data;
        Some(Export { bundle, tokens: Some((TOKENS.into(), Vec::new())), removals })
    }

    pub fn pull(&self, folder: &mut Folder, up: &[usize]) {
        let mut exports = Vec::from_iter(up.iter().filter_map(|&at| self.export(at)));
        exports.sort_by_key(|export| export.bundle.serial);
        let merged = pull::tokens::merge(&exports, &folder.contents(), &folder.file()).unwrap();
        fs::write(folder.file(), merged.text).unwrap();
        for Export { bundle, .. } in exports {
            let at: usize = bundle.host.parse().unwrap();
            folder.bundles[at] = Some(bundle);
        }
    }

    /// How many machines' files have the token.
    pub fn accepting(&self, hash: &str) -> usize {
        self.machines.iter().filter(|machine| machine.contents().has(hash)).count()
    }
}
