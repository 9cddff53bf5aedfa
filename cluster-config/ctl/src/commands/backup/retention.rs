//! Names the backups in a folder, and deletes the backups that no `--keep` option keeps.
//!
//! The options count hours and days that have a backup, not the age of backups. So neither a long outage nor a wrong
//! clock can empty the folder.

use std::{
    collections::BTreeSet,
    fs, io,
    path::{Path, PathBuf},
    time::SystemTime,
};

use catalog_model::Revision;
use snapshot_file::Contents;

use super::histories::{last_of_others, peek};
use crate::{cli::Backup, output::note};

const EXTENSION: &str = ".backup";
/// The lengths of the prefixes of a timestamp such as `20261221T014140Z` that identify its day and its hour.
const DAY: usize = 8;
const HOUR: usize = 11;

#[derive(Debug, Clone, Copy)]
pub(super) struct Retention {
    last: usize,
    hourly: usize,
    daily: usize,
}

/// The parsed file name of a backup. Values sort by time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Named<'a> {
    time: &'a str,
    revision: Revision,
    file: &'a str,
}

impl Retention {
    /// Reads the `--keep` options. Returns `None` if there are none, which means that all backups are kept.
    pub fn of(wanted: &Backup) -> Option<Self> {
        let counts = [wanted.keep, wanted.keep_hourly, wanted.keep_daily];
        let [last, hourly, daily] = counts.map(|count| count.unwrap_or(0) as usize);
        counts.iter().any(Option::is_some).then_some(Self { last, hourly, daily })
    }

    /// Deletes this cluster's expired backups after the backup named `new` was made. Never deletes the last backup of
    /// another history (from before a restore), or a file whose header cannot be read.
    pub fn prune(self, folder: &Path, cluster: &str, new: &str, contents: &Contents) -> io::Result<()> {
        let files = files_in(folder)?;
        let backups = files.iter().filter(|file| parse(cluster, file).is_some());
        let readable: Vec<_> = backups.filter_map(|file| Some((&**file, peek(&folder.join(file)).ok()?))).collect();
        let spared = last_of_others(&readable, contents);
        for file in self.expired(&files, cluster, new) {
            let path = folder.join(&file);
            let why = if spared.contains(&&*file) {
                "it is the last backup from before a new store or a restore"
            } else if !readable.iter().any(|(known, _)| *known == file) {
                "it cannot be read, so its contents are unknown"
            } else {
                fs::remove_file(&path)?;
                note(format_args!("removed the older backup {}", path.display()));
                continue;
            };
            note(format_args!("kept {}: {why}; remove it when you no longer need it", path.display()));
        }
        Ok(())
    }

    fn expired(self, files: &[String], cluster: &str, new: &str) -> Vec<String> {
        let mut backups: Vec<_> = files.iter().filter_map(|file| parse(cluster, file)).collect();
        // Sort the new backup as the newest even if a clock was wrong, so that every `--keep` option keeps it.
        backups.sort_by_key(|backup| (backup.file == new, *backup));
        let mut hours = BTreeSet::new();
        let mut days = BTreeSet::new();
        let mut expired = Vec::new();
        for (newer, backup) in backups.iter().rev().enumerate() {
            let is_hourly = hours.len() < self.hourly && hours.insert(&backup.time[..HOUR]);
            let is_daily = days.len() < self.daily && days.insert(&backup.time[..DAY]);
            if !(newer < self.last || is_hourly || is_daily) {
                expired.push(backup.file.to_owned());
            }
        }
        expired
    }
}

/// Returns the path of this cluster's backup with the latest time in its file name.
pub(super) fn latest(folder: &Path, cluster: &str) -> Option<PathBuf> {
    let files = files_in(folder).ok()?;
    files.iter().filter_map(|file| parse(cluster, file)).max().map(|latest| folder.join(latest.file))
}

fn files_in(folder: &Path) -> io::Result<Vec<String>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder)? {
        files.extend(entry?.file_name().into_string());
    }
    Ok(files)
}

/// Returns a backup's file name, such as `bookshop-20261221T014140Z-812334.backup`. Names sort by time.
pub(super) fn name(cluster: &str, time: SystemTime, revision: Revision) -> String {
    let time = plain_text::utc::seconds(time).replace(['-', ':'], "");
    format!("{cluster}-{time}-{revision}{EXTENSION}")
}

/// Parses a file name that [`name`] has generated for `cluster`. Returns `None` for any other name.
fn parse<'a>(cluster: &str, file: &'a str) -> Option<Named<'a>> {
    let (time, revision) = file.strip_prefix(cluster)?.strip_prefix('-')?.strip_suffix(EXTENSION)?.split_once('-')?;
    let is_time = time.replace(|c: char| c.is_ascii_digit(), "0") == "00000000T000000Z";
    is_time.then_some(Named { time, revision: revision.parse().ok()?, file })
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    const TIMER: Retention = Retention { last: 0, hourly: 48, daily: 30 };

    /// A backup so many hours after a midnight. Revisions fall, to show that they do not decide.
    fn at(cluster: &str, hour: u64) -> String {
        name(cluster, SystemTime::UNIX_EPOCH + Duration::from_secs(1_797_984_000 + hour * 3600), 99_999 - hour)
    }

    /// The files that are left after backups at these hours.
    fn left(retention: Retention, hours: impl IntoIterator<Item = u64>) -> Vec<String> {
        let mut files = Vec::new();
        for hour in hours {
            files.push(at("shop", hour));
            let expired = retention.expired(&files, "shop", &at("shop", hour));
            files.retain(|file| !expired.contains(file));
        }
        files
    }

    #[test]
    fn only_older_backups_of_the_same_cluster_are_removed() {
        assert_eq!(at("shop", 4), "shop-20261223T040000Z-99995.backup");
        let mut files = ["shop-2.backup", "shop-20261223T042640Z-.backup", "notes.txt"].map(str::to_owned).to_vec();
        files.extend([at("shop-two", 0), at("sho", 0)].into_iter().chain((0..4).map(|hour| at("shop", hour))));
        let expired = Retention { last: 2, hourly: 0, daily: 0 }.expired(&files, "shop", &at("shop", 3));
        assert_eq!(expired, [at("shop", 1), at("shop", 0)]);
    }

    #[test]
    fn hourly_backups_thin_out_to_one_a_day() {
        let hours = (10..38).map(|day| day * 24 + 23).chain(38 * 24..40 * 24);
        assert_eq!(left(TIMER, 0..40 * 24), hours.map(|hour| at("shop", hour)).collect::<Vec<_>>());
    }

    #[test]
    fn a_long_outage_removes_no_backup() {
        assert_eq!(left(TIMER, (0..10).chain([9_000])).len(), 11);
    }

    #[test]
    fn the_new_backup_stays_when_the_clock_has_gone_back() {
        for (last, hourly, daily) in [(1, 0, 0), (0, 1, 0), (0, 0, 1)] {
            assert_eq!(left(Retention { last, hourly, daily }, [500, 3]), [at("shop", 3)]);
        }
    }
}
