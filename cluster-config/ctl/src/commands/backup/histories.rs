//! Protects backups from another history: those made before the store lost its disks or was restored. However old they
//! are, they may be the only copy of the orders from that time.

use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
};

use plain_text::grouped;
use snapshot_file::Contents;

use crate::output::note;

/// Reads only the header of the backup at `path`.
pub(super) fn peek(path: &Path) -> io::Result<Contents> {
    snapshot_file::peek(File::open(path)?)
}

/// Returns the file name of the last backup of each history in `backups`, except the history of `new`.
pub(super) fn last_of_others<'a>(backups: &'a [(&str, Contents)], new: &Contents) -> Vec<&'a str> {
    let mut others: Vec<_> = backups.iter().filter(|(_, old)| !old.history.is_same(&new.history)).collect();
    // Within one history, the revision shows which backup is later, even if a clock was wrong.
    others.sort_by_key(|(file, old)| (old.revision, *file));
    let mut last: Vec<&(&str, Contents)> = Vec::new();
    for backup in others.into_iter().rev() {
        if !last.iter().any(|(_, later)| later.history.is_same(&backup.1.history)) {
            last.push(backup);
        }
    }
    last.into_iter().map(|(file, _)| *file).collect()
}

/// If the backup at `previous` belongs to a different history than `new`, prints a warning and returns `previous`.
pub(super) fn warn_if_other(previous: PathBuf, new: &Contents) -> Option<PathBuf> {
    let old = peek(&previous).ok().filter(|old| !old.history.is_same(&new.history))?;
    note(format_args!(
        "WARNING: this is not the store of the last backup: it is a new or a restored one. It has {} orders, and {} has {}. \
         If you did not restore it yourself, it has lost its data: stop it, and restore that backup",
        grouped(new.orders),
        previous.display(),
        grouped(old.orders),
    ));
    Some(previous)
}

/// Before `new` replaces the backup at `path`, preserves that backup as `PATH.earlier-N` if it belongs to a different
/// history. Returns the path of the preserved file.
pub(super) fn keep_aside(path: &Path, new: &Contents) -> io::Result<Option<PathBuf>> {
    if !peek(path).is_ok_and(|old| !old.history.is_same(&new.history)) {
        return Ok(None);
    }
    let mut numbered = (1..).map(|number| {
        let mut name = path.as_os_str().to_owned();
        name.push(format!(".earlier-{number}"));
        PathBuf::from(name)
    });
    let aside = numbered.find(|name| name.symlink_metadata().is_err()).ok_or(io::ErrorKind::AlreadyExists)?;
    // Fall back to a copy, because some file systems have no hard links.
    fs::hard_link(path, &aside).or_else(|_| fs::copy(path, &aside).and_then(|_| File::open(&aside)?.sync_all()))?;
    Ok(Some(aside))
}

#[cfg(test)]
mod tests {
    use snapshot_file::History;

    use super::*;

    fn of(group: u128, revision: u64) -> Contents {
        let history = History::new(group, []);
        Contents { revision, orders: 0, last_write: None, replicas: Default::default(), history }
    }

    #[test]
    fn each_other_history_keeps_its_highest_revision() {
        let backups = [("a", of(1, 9)), ("b", of(1, 3)), ("c", of(2, 4)), ("d", of(2, 4)), ("e", of(3, 99))];
        assert_eq!(last_of_others(&backups, &of(3, 100)), ["a", "d"]);
    }
}
