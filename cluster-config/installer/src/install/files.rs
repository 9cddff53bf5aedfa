//! Puts a bundle's files in place. A file that was edited on the machine stays until a bundle changes it too, and is then kept as a copy.

use std::{
    collections::BTreeMap,
    fs::{self, Permissions},
    io::{ErrorKind, Write},
    os::unix::fs::{PermissionsExt, chown, fchown},
    path::{Path, PathBuf},
};

use anyhow::Context;
use cluster_config::{
    Layout,
    file::{Replacement, replace},
};
use cluster_tls::sha256;
use serde::{Deserialize, Serialize};
use server_kit::say;
use tempfile::TempDir;

use crate::bundle::{ARCHIVE_ENV, Bundle, INSTALLED_BUNDLE, LAYOUT};

/// What a machine remembers of its bundle.
#[derive(Debug, Serialize, Deserialize)]
pub struct Installed {
    pub cluster: String,
    pub serial: u64,
    hashes: BTreeMap<PathBuf, String>,
}

impl Installed {
    pub fn of(bundle: &Bundle, layout: &Layout) -> Self {
        let hashes = bundle.files.iter().map(|(name, text)| (name.clone(), sha256(text.as_bytes()))).collect();
        Self { cluster: layout.cluster.clone(), serial: bundle.serial, hashes }
    }

    pub fn read(folder: &Path) -> anyhow::Result<Option<Self>> {
        let path = folder.join(INSTALLED_BUNDLE);
        let parsed = read(&path)?.map(|bytes| serde_json::from_slice(&bytes)).transpose();
        parsed.with_context(|| format!("{} is damaged: remove it", path.display()))
    }

    pub fn write(&self, folder: &Path) -> anyhow::Result<()> {
        Ok(replace(&folder.join(INSTALLED_BUNDLE), serde_json::to_vec_pretty(self)?, 0o600)?)
    }
}

fn read(path: &Path) -> anyhow::Result<Option<Vec<u8>>> {
    match fs::read(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        read => read.map(Some).with_context(|| format!("cannot read {}", path.display())),
    }
}

/// A new folder in `parent` that only this user can enter.
pub fn private_folder(parent: &str, prefix: &str) -> anyhow::Result<TempDir> {
    let made = tempfile::Builder::new().prefix(prefix).permissions(Permissions::from_mode(0o700)).tempdir_in(parent);
    made.with_context(|| format!("cannot write to {parent}"))
}

/// Unpacks into memory, for the checks that precede an installation.
pub fn unpack(bundle: &Bundle) -> anyhow::Result<TempDir> {
    let folder = private_folder("/run", "catalog-store.")?;
    place(bundle, None, folder.path(), 0)?;
    Ok(folder)
}

/// Gives `group` access to what the servers need. Returns whether a file has changed.
pub fn place(bundle: &Bundle, installed: Option<&Installed>, folder: &Path, group: u32) -> anyhow::Result<bool> {
    let (owner, mut staged) = (Some(rustix::process::geteuid().as_raw()), Vec::new());
    for (name, text) in &bundle.files {
        let (path, mode) = (folder.join(name), Permissions::from_mode(mode(name)));
        let is_as_installed = |bytes: &[u8]| installed.and_then(|it| it.hashes.get(name)) == Some(&sha256(bytes));
        if let Some(old) = read(&path)? {
            chown(&path, owner, Some(group))?;
            fs::set_permissions(&path, mode.clone())?;
            if old == text.as_bytes() {
                continue;
            }
            if is_as_installed(text.as_bytes()) {
                say!("kept {}, which was changed on this machine; remove it to get the bundle's", path.display());
                continue;
            }
            if !is_as_installed(&old) && !is_example(&old) {
                let copy = format!("{}.before-{:.8}", path.display(), sha256(&old));
                replace(copy.as_ref(), old, 0o600)?;
                say!("replaced {}; this machine's version is kept as {copy}", path.display());
            }
        }
        fs::create_dir_all(path.parent().unwrap_or(folder))?;
        let mut new = Replacement::begin(&path, 0o600).with_context(|| format!("cannot write {}", path.display()))?;
        fchown(new.file(), owner, Some(group))?;
        new.file().set_permissions(mode)?;
        new.write_all(text.as_bytes())?;
        staged.push(new);
    }
    let has_changed = !staged.is_empty();
    staged.into_iter().try_for_each(Replacement::commit)?;
    Ok(has_changed)
}

fn mode(name: &Path) -> u32 {
    match name.to_str().unwrap_or_default() {
        // systemd reads it as root.
        ARCHIVE_ENV => 0o600,
        name if name == LAYOUT || name.ends_with(".crt") => 0o644,
        _ => 0o640,
    }
}

/// Whether this is the layout that the tarball or the package has installed.
fn is_example(bytes: &[u8]) -> bool {
    ["3", "4"].into_iter().flat_map(Layout::text).any(|(text, _)| text.as_bytes() == bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_record_of_1_2_0_still_tells_a_bundles_file_from_an_edited_one() {
        let folder = tempfile::tempdir().unwrap();
        let record = r#"{"cluster": "shop-0a1b2c3d", "serial": 1798617870,
            "hashes": {"tokens.toml": "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"}}"#;
        fs::write(folder.path().join("installed.json"), record).unwrap();
        fs::write(folder.path().join("tokens.toml"), "edited").unwrap();
        let installed = Installed::read(folder.path()).unwrap().unwrap();
        assert_eq!((installed.cluster.as_str(), installed.serial), ("shop-0a1b2c3d", 1_798_617_870));
        let bundle = Bundle { host: String::new(), serial: 0, files: [("tokens.toml".into(), "abc".into())].into() };
        assert!(!place(&bundle, Some(&installed), folder.path(), rustix::process::getegid().as_raw()).unwrap());
    }

    #[test]
    fn a_change_on_the_machine_is_never_lost() {
        let (folder, mut installed) = (tempfile::tempdir().unwrap(), None);
        let mut install = |tokens: &str| {
            let bundle =
                Bundle { host: String::new(), serial: 0, files: [("tokens.toml".into(), tokens.into())].into() };
            place(&bundle, installed.as_ref(), folder.path(), rustix::process::getegid().as_raw()).unwrap();
            installed = Some(Installed::of(&bundle, &Layout::load("4").unwrap()));
            let mut files = Vec::from_iter(folder.path().read_dir().unwrap().map(|file| file.unwrap().path()));
            files.sort();
            Vec::from_iter(files.iter().map(|file| fs::read_to_string(file).unwrap()))
        };
        assert_eq!(install("first"), ["first"]);
        assert_eq!(install("second"), ["second"]);
        fs::write(folder.path().join("tokens.toml"), "edited").unwrap();
        assert_eq!(install("second"), ["edited"]);
        assert_eq!(install("third"), ["third", "edited"]);
    }
}
