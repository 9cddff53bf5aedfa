//! Installs a bundle's files. A file that was edited on the machine is never lost: it is left in place or saved as a
//! copy.

use std::{
    collections::BTreeMap,
    fs::{self, Permissions},
    io::Write,
    os::unix::fs::{PermissionsExt, chown, fchown},
    path::{Path, PathBuf},
};

use anyhow::Context;
use cluster_layout::{
    Layout,
    file::{Replacement, replace, unless_missing},
};
use cluster_tls::sha256;
use server_kit::say;
use tempfile::TempDir;

use super::record::Installed;
use crate::bundle::{ARCHIVE_ENV, ARCHIVE_KEY, LAYOUT};

/// What to do with a file that was edited on the machine, when the bundle's version of that file has not changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Edits {
    Keep,
    Replace,
}

pub fn read(path: &Path) -> anyhow::Result<Option<Vec<u8>>> {
    unless_missing(fs::read(path)).with_context(|| format!("cannot read {}", path.display()))
}

/// Creates a temporary folder in `parent` that only the current user can access.
pub fn private_folder(parent: &str, prefix: &str) -> anyhow::Result<TempDir> {
    let made = tempfile::Builder::new().prefix(prefix).permissions(Permissions::from_mode(0o700)).tempdir_in(parent);
    made.with_context(|| format!("cannot write to {parent}"))
}

/// Removes the folders in `parent` whose names start with `prefix`, which an interrupted run has left behind.
pub fn remove_left(parent: &str, prefix: &str) -> anyhow::Result<()> {
    for entry in fs::read_dir(parent).into_iter().flatten().flatten() {
        if entry.file_name().to_string_lossy().starts_with(prefix) && entry.file_type()?.is_dir() {
            fs::remove_dir_all(entry.path())?;
        }
    }
    Ok(())
}

/// Saves `old`, the previous contents of `path`, in a file next to `path`. Returns the copy's path.
pub fn keep_copy(path: &Path, old: &[u8]) -> anyhow::Result<String> {
    let copy = format!("{}.before-{:.8}", path.display(), sha256(old));
    replace(copy.as_ref(), old, 0o600).with_context(|| format!("cannot write {copy}"))?;
    Ok(copy)
}

/// Writes `files` into `folder`, and lets `group` read those that the servers need. Files that were edited on the
/// machine are kept or saved as copies, according to `edits`.
pub fn place(
    files: &BTreeMap<PathBuf, String>,
    installed: Option<&Installed>,
    edits: Edits,
    folder: &Path,
    group: u32,
) -> anyhow::Result<()> {
    let mut staged = Vec::new();
    for (name, text) in files {
        let path = folder.join(name);
        let is_as_installed = |bytes: &[u8]| installed.is_some_and(|it| it.has_installed(name, bytes));
        if let Some(old) = read(&path)? {
            chown(&path, Some(rustix::process::geteuid().as_raw()), Some(group))?;
            fs::set_permissions(&path, mode(name))?;
            if old == text.as_bytes() {
                continue;
            }
            if edits == Edits::Keep && is_as_installed(text.as_bytes()) {
                say!("kept {}, which was changed on this machine; remove it to get the bundle's", path.display());
                continue;
            }
            if !is_as_installed(&old) && !is_example(&old) {
                say!("replaced {}; this machine's version is kept as {}", path.display(), keep_copy(&path, &old)?);
            }
        }
        staged.push(stage(folder, name, text.as_bytes(), group)?);
    }
    Ok(staged.into_iter().try_for_each(Replacement::commit)?)
}

pub fn stage(folder: &Path, name: &Path, bytes: &[u8], group: u32) -> anyhow::Result<Replacement> {
    let path = folder.join(name);
    fs::create_dir_all(path.parent().unwrap_or(folder))?;
    let mut new = Replacement::begin(&path, 0o600).with_context(|| format!("cannot write {}", path.display()))?;
    fchown(new.file(), Some(rustix::process::geteuid().as_raw()), Some(group))?;
    new.file().set_permissions(mode(name))?;
    new.write_all(bytes)?;
    Ok(new)
}

fn mode(name: &Path) -> Permissions {
    Permissions::from_mode(match name.to_str().unwrap_or_default() {
        // Only root needs these files, because systemd reads them for the servers.
        ARCHIVE_ENV | ARCHIVE_KEY => 0o600,
        name if name == LAYOUT || name.ends_with(".crt") => 0o644,
        _ => 0o640,
    })
}

/// Whether `bytes` is the example layout that the tarball or the Debian package installs.
pub fn is_example(bytes: &[u8]) -> bool {
    Layout::text("4").is_ok_and(|(text, _)| text.as_bytes() == bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bundle::Bundle;

    #[test]
    fn a_change_on_the_machine_is_never_lost() {
        let (folder, mut installed) = (tempfile::tempdir().unwrap(), Installed::default());
        let mut install = |tokens: &str, edits| {
            let bundle = Bundle { files: [("tokens.toml".into(), tokens.into())].into(), ..Bundle::default() };
            place(&bundle.files, Some(&installed), edits, folder.path(), rustix::process::getegid().as_raw()).unwrap();
            installed.note_bundle(&bundle, "shop");
            let files = folder.path().read_dir().unwrap().map(|file| fs::read_to_string(file.unwrap().path()).unwrap());
            let mut texts = Vec::from_iter(files);
            texts.sort();
            texts
        };
        assert_eq!(install("first", Edits::Keep), ["first"]);
        assert_eq!(install("second", Edits::Keep), ["second"]);
        fs::write(folder.path().join("tokens.toml"), "edited").unwrap();
        assert_eq!(install("second", Edits::Keep), ["edited"]);
        assert_eq!(install("third", Edits::Keep), ["edited", "third"]);
        fs::write(folder.path().join("tokens.toml"), "edited again").unwrap();
        assert_eq!(install("third", Edits::Replace), ["edited", "edited again", "third"]);
    }
}
