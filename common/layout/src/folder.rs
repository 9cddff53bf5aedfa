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
    let found = fs::metadata(path)?;
    let mode = found.permissions().mode();
    // A log may be a link to a device, such as /dev/null, whose permissions must stay.
    if mode & 0o077 != 0 && (found.is_file() || found.is_dir()) {
        fs::set_permissions(path, Permissions::from_mode(mode & !0o077))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::os::unix::{fs::symlink, net::UnixListener};

    use super::*;

    #[test]
    fn a_link_to_something_that_is_no_file_keeps_its_permissions() {
        let folder = tempfile::tempdir().unwrap();
        let [file, socket, link] = ["file", "socket", "link"].map(|name| folder.path().join(name));
        fs::write(&file, "").unwrap();
        let _listener = UnixListener::bind(&socket).unwrap();
        symlink(&socket, &link).unwrap();
        for (path, expected) in [(file, 0o600), (link, 0o666)] {
            fs::set_permissions(&path, Permissions::from_mode(0o666)).unwrap();
            restrict_to_owner(&path).unwrap();
            assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, expected);
        }
    }
}
