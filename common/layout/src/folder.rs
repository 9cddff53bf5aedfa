//! Keeps folders with keys or customers' data away from other users, and out of git.

use std::{
    fs::{self, DirBuilder, Permissions},
    io,
    os::unix::fs::{DirBuilderExt, PermissionsExt},
    path::Path,
};

/// The name of the file that hides a folder from git.
pub const GIT_IGNORE: &str = ".gitignore";

/// Creates the folder `path`, which only its owner can open and git ignores. An existing folder is left as it is,
/// because it may be shared, as `/tmp` or a repository's root is.
pub fn create_private(path: &Path) -> io::Result<()> {
    if path.as_os_str().is_empty() || path.is_dir() {
        return Ok(());
    }
    DirBuilder::new().recursive(true).mode(0o700).create(path)?;
    hide_from_git(path)
}

/// Makes git ignore everything in `folder`, unless the folder has its own rules for git.
pub fn hide_from_git(folder: &Path) -> io::Result<()> {
    let file = folder.join(GIT_IGNORE);
    if file.exists() {
        return Ok(());
    }
    fs::write(file, "# This folder has keys or customers' data, which must not be committed.\n*\n")
}

/// Takes all rights on the file or folder `path` from its group and from other users.
pub fn restrict_to_owner(path: &Path) -> io::Result<()> {
    let mode = fs::metadata(path)?.permissions().mode();
    if mode & 0o077 == 0 { Ok(()) } else { fs::set_permissions(path, Permissions::from_mode(mode & !0o077)) }
}
