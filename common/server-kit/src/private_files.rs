//! Keeps a server's files private to its user, because its data and logs have customers' names and addresses.

use std::{fs, path::Path};

use cluster_layout::folder::restrict_to_owner;
use rustix::{fs::Mode, process::umask};

/// The permissions of a file's group and of all other users.
const OTHERS: u32 = 0o077;

/// Makes all files and folders that this process creates from now on private.
pub(crate) fn close_new_files() {
    umask(Mode::from(OTHERS));
}

/// Makes the existing data folder, logs and audit logs of the server `node` private. A private folder hides all that is
/// in it. A failure is only logged, because some file systems have no permissions.
pub(crate) fn close_existing_files(run_dir: &Path, node: &str) {
    let is_own = |name: &str| {
        let rest = name.strip_prefix(node);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(".log") || rest.starts_with(".audit"))
    };
    let entries = fs::read_dir(run_dir).into_iter().flatten().flatten();
    for path in entries.filter(|entry| entry.file_name().to_str().is_some_and(is_own)).map(|entry| entry.path()) {
        if let Err(error) = restrict_to_owner(&path) {
            let path = path.display();
            tracing::warn!("other users may read {path}, which cannot be made private: {error}; run chmod go= {path}");
        }
    }
}
