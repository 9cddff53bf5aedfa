//! Saves a machine's files before `apply` changes them, so that the change can be undone if the machine stops serving.
//!
//! The saved files are kept until a change has succeeded or been undone. So even after a power failure, the next change
//! can roll back to the last files that worked.

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
};

use anyhow::Context;
use cluster_layout::file::{Replacement, replace};
use serde::{Deserialize, Serialize};

use super::{
    Machine, files, firewall,
    package::{PROGRAMS, Package},
    record::Installed,
    system::{ETC, User},
};

/// The file with the saved files. It contains private keys, so it is in the same folder as the keys.
const SAVED: &str = "/etc/catalog-store/previous.json";
const SAVED_PROGRAMS: &str = "/var/cache/catalog-store/previous";

#[derive(Default, Serialize, Deserialize)]
pub struct Previous {
    record: Option<Installed>,
    /// The old contents of each changed file; `None` for a file that did not exist.
    files: BTreeMap<PathBuf, Option<Vec<u8>>>,
    /// The kind of package whose installation replaces the saved programs. `None` if no programs were saved.
    pub package: Option<Package>,
    /// Whether the old firewall rules were not loaded. If so, they are untested and might lock the operator out, so a
    /// rollback does not load them.
    #[serde(default)]
    pub lacked_firewall: bool,
}

impl Previous {
    pub fn save(machine: &Machine, package: Option<Package>) -> anyhow::Result<Self> {
        let earlier = files::read(SAVED.as_ref())?.and_then(|bytes| serde_json::from_slice(&bytes).ok());
        let mut previous = earlier.unwrap_or_else(|| Self {
            record: machine.installed.clone(),
            lacked_firewall: firewall::is_missing(),
            ..Self::default()
        });
        // Do not save the token file: a change of tokens needs no restart, and a rollback must not restore a removed
        // token.
        let tokens = machine.token_file().map(|file| file.name);
        let names = machine.bundle.files.keys().filter(|name| machine.changes(name) && Some(*name) != tokens.as_ref());
        for name in names.cloned().chain(machine.dropped().into_iter().map(PathBuf::from)) {
            let old = files::read(&Path::new(ETC).join(&name))?;
            previous.files.entry(name).or_insert(old);
        }
        if let Some(package) =
            package.filter(|it| previous.package.is_none() && it.destination().join(PROGRAMS[0]).exists())
        {
            copy_programs(package.destination(), SAVED_PROGRAMS.as_ref())?;
            previous.package = Some(package);
        }
        replace(SAVED.as_ref(), serde_json::to_vec(&previous)?, 0o600)
            .with_context(|| format!("cannot write {SAVED}"))?;
        Ok(previous)
    }

    pub fn has(&self, name: &str) -> bool {
        self.files.contains_key(Path::new(name))
    }

    pub fn put_back(&self, user: User) -> anyhow::Result<()> {
        let mut staged = Vec::new();
        for (name, old) in &self.files {
            match old {
                Some(bytes) => staged.push(files::stage(ETC.as_ref(), name, bytes, user.gid)?),
                None => drop(fs::remove_file(Path::new(ETC).join(name))),
            }
        }
        staged.into_iter().try_for_each(Replacement::commit)?;
        if let Some((mut record, old)) = Installed::read(ETC.as_ref())?.zip(self.record.as_ref()) {
            record.go_back_to(old, self.files.keys());
            record.write(ETC.as_ref())?;
        }
        self.package.map(|package| copy_programs(SAVED_PROGRAMS.as_ref(), package.destination())).transpose()?;
        forget();
        Ok(())
    }
}

pub fn exists() -> bool {
    Path::new(SAVED).exists()
}

pub fn forget() {
    let _ = (fs::remove_file(SAVED), fs::remove_dir_all(SAVED_PROGRAMS));
}

fn copy_programs(from: &Path, to: &Path) -> anyhow::Result<()> {
    let copy = |name: &&str| {
        // Copy and then rename, because a running program's file cannot be overwritten.
        let draft = to.join(format!(".{name}.new"));
        fs::create_dir_all(to).and_then(|()| fs::copy(from.join(name), &draft))?;
        fs::File::open(&draft)?.sync_all().and_then(|()| fs::rename(draft, to.join(name)))
    };
    PROGRAMS.iter().try_for_each(copy).with_context(|| format!("cannot copy the programs to {}", to.display()))
}
