//! The progress file beside an imported file. With it, an interrupted import can continue.
//!
//! A batch is noted as in doubt before it is sent, and stays so until its outcome is known. So the next run knows of
//! each batch whether it is done, not done, or possibly done. The sizes of batches depend on measured times, so they are noted
//! too: a number, and the key that is made of it, must stand for the same rows in every run.

use std::{
    collections::BTreeSet,
    fs, io,
    path::{Path, PathBuf},
};

use cluster_config::layout::edit;
use http_api::json::Imported;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{batches::Cut, check::Checked, stock_progress::StockProgress};
use crate::{
    cli::{Existing, Stock},
    key,
};

/// The version of the file format. Newer files are refused. Version 2 added stock counts, and 3 the sizes of batches.
const VERSION: u32 = 3;

/// The content of the progress file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    version: u32,
    /// The id of the import. The keys of its batches are derived from it.
    import: Uuid,
    /// Digest of the whole imported file.
    digest: String,
    existing: Existing,
    /// The number of rows in each batch that was begun. An import that began before version 3 has none, and only full batches.
    sizes: Option<Vec<usize>>,
    /// Batches that were sent and may be done.
    in_doubt: BTreeSet<u64>,
    /// All batches below this number are done.
    done: u64,
    /// Batches from `done` on that are done.
    done_beyond: BTreeSet<u64>,
    /// The line of the last row in the batches below `done`. 1, the header, if there are none.
    line: u64,
    /// Sum of the results of all done batches.
    sum: Imported,
    /// Number of rows that are done.
    rows: u64,
    /// Progress of setting stock, if the import does that.
    #[serde(default, rename = "restocked", skip_serializing_if = "Option::is_none")]
    stock_progress: Option<StockProgress>,
}

/// The progress of an import, and its file. Standard input has no such file.
#[derive(Debug)]
pub struct Tracker {
    path: Option<PathBuf>,
    progress: Progress,
    /// Number and last line of batches that are done while an earlier one is not.
    last_lines: Vec<(u64, u64)>,
    /// Batches that an earlier run left in doubt.
    doubt_before: BTreeSet<u64>,
}

/// Why a progress file cannot be used.
#[derive(Debug, PartialEq, Eq)]
pub enum Unusable {
    /// It belongs to another version of the file, or to other options.
    Other {
        what: &'static str,
        /// Number of rows that are done.
        rows: u64,
    },
    /// It cannot be read or parsed.
    Damaged(String),
}

/// The path of the progress file for `file`.
pub fn path_of(file: &Path) -> PathBuf {
    let mut name = file.as_os_str().to_owned();
    name.push(".import-progress");
    name.into()
}

impl Tracker {
    /// Reads the progress file at `path`, or starts a new one, which is not written yet.
    pub fn open(path: Option<PathBuf>, checked: &Checked, existing: Existing, stock: Stock) -> Result<Self, Unusable> {
        let known = path.as_deref().map(read).transpose()?.flatten();
        if let Some(known) = &known {
            let other = |what| Unusable::Other { what, rows: known.rows };
            if known.digest != checked.digest {
                return Err(other("the file has changed since"));
            }
            if known.existing != existing {
                return Err(other("it was started with another --existing"));
            }
            if known.stock_progress.is_some() != (stock == Stock::Set) {
                return Err(other("it was started with another --stock"));
            }
        }
        let progress = known.unwrap_or_else(|| Progress {
            version: VERSION,
            import: Uuid::now_v7(),
            digest: checked.digest.clone(),
            existing,
            sizes: Some(Vec::new()),
            in_doubt: BTreeSet::new(),
            done: 0,
            done_beyond: BTreeSet::new(),
            line: 1,
            sum: Imported::default(),
            rows: 0,
            stock_progress: (stock == Stock::Set).then(StockProgress::default),
        });
        let doubt_before = progress.in_doubt.clone();
        Ok(Self { path, progress, last_lines: Vec::new(), doubt_before })
    }

    /// Whether anything is done, or may be done.
    pub fn is_begun(&self) -> bool {
        let is_stock_begun = self.progress.stock_progress.as_ref().is_some_and(StockProgress::is_begun);
        self.progress.rows > 0 || !self.progress.in_doubt.is_empty() || is_stock_begun
    }

    pub fn stock_progress(&mut self) -> &mut StockProgress {
        self.progress.stock_progress.get_or_insert_default()
    }

    /// What was done to stock so far, for the message of a failure. Empty if nothing was.
    pub fn stock_summary(&self) -> String {
        let changed = self.progress.stock_progress.as_ref().filter(|stock| stock.set > 0);
        changed.map(|stock| format!(", and {stock}")).unwrap_or_default()
    }

    /// Whether an earlier run sent this batch without learning its outcome.
    pub fn may_be_done(&self, batch: u64) -> bool {
        self.doubt_before.contains(&batch)
    }

    /// Whether this batch is done.
    pub fn is_done(&self, batch: u64) -> bool {
        batch < self.progress.done || self.progress.done_beyond.contains(&batch)
    }

    /// The idempotency key of a batch.
    pub fn key(&self, batch: u64) -> String {
        key::of_part(self.progress.import, batch)
    }

    /// All rows up to this line are done.
    pub fn line(&self) -> u64 {
        self.progress.line
    }

    /// Number of rows that are done.
    pub fn rows(&self) -> u64 {
        self.progress.rows
    }

    /// Sum of the results of all done batches.
    pub fn sum(&self) -> Imported {
        self.progress.sum.clone()
    }

    /// Where `batch` ends: as in an earlier run, or else within `bytes`.
    pub fn cut(&self, batch: u64, bytes: usize) -> Cut {
        let Some(sizes) = &self.progress.sizes else { return Cut::FULL };
        sizes.get(batch as usize).map_or(Cut { bytes, ..Cut::FULL }, |&rows| Cut { rows, ..Cut::FULL })
    }

    /// Marks `batch`, which has so many `rows`, as in doubt. Call [`Tracker::save`] before sending it.
    pub fn begin(&mut self, batch: u64, rows: usize) {
        if let Some(sizes) = self.progress.sizes.as_mut().filter(|sizes| sizes.len() as u64 == batch) {
            sizes.push(rows);
        }
        self.progress.in_doubt.insert(batch);
    }

    /// Marks `batch` as not done.
    pub fn give_back(&mut self, batch: u64) {
        self.progress.in_doubt.remove(&batch);
    }

    /// Marks `batch`, whose rows are on `lines`, as done.
    pub fn finish(&mut self, batch: u64, lines: &[u64], added: Imported) {
        let progress = &mut self.progress;
        progress.sum.added += added.added;
        progress.sum.updated += added.updated;
        progress.sum.kept += added.kept;
        progress.sum.revision = progress.sum.revision.max(added.revision);
        progress.rows += lines.len() as u64;
        progress.done_beyond.insert(batch);
        progress.in_doubt.remove(&batch);
        self.passed(batch, lines);
    }

    /// Advances `line` past a batch that is done.
    pub fn passed(&mut self, batch: u64, lines: &[u64]) {
        let progress = &mut self.progress;
        self.last_lines.push((batch, lines.last().copied().unwrap_or(1)));
        while progress.done_beyond.remove(&progress.done) {
            progress.done += 1;
        }
        let done = progress.done;
        let below = self.last_lines.iter().filter(|(batch, _)| *batch < done).map(|(_, line)| *line).max();
        progress.line = progress.line.max(below.unwrap_or(1));
        self.last_lines.retain(|(batch, _)| *batch >= done);
    }

    /// Replaces the progress file atomically. Removes it if nothing is done or may be done.
    pub fn save(&self) -> io::Result<()> {
        let Some(path) = &self.path else { return Ok(()) };
        if !self.is_begun() {
            return remove(path);
        }
        let text = serde_json::to_string(&self.progress).expect("a struct of text and numbers is always JSON");
        edit::save(path, &text)
    }

    /// Removes the progress file, because the import is complete.
    pub fn remove(self) -> io::Result<()> {
        self.path.as_deref().map_or(Ok(()), remove)
    }
}

pub fn remove(path: &Path) -> io::Result<()> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

fn read(path: &Path) -> Result<Option<Progress>, Unusable> {
    let text = match fs::read_to_string(path) {
        Ok(text) => text,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(Unusable::Damaged(error.to_string())),
    };
    let progress: Progress = serde_json::from_str(&text).map_err(|error| Unusable::Damaged(error.to_string()))?;
    if !(1..=VERSION).contains(&progress.version) {
        return Err(Unusable::Damaged(format!("its version is {}, not {VERSION}", progress.version)));
    }
    Ok(Some(Progress { version: VERSION, ..progress }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn checked(digest: &str) -> Checked {
        Checked { currency: None, digest: digest.to_owned(), rows: 5, remarks: Vec::new() }
    }

    #[test]
    fn the_next_run_knows_what_is_done_not_done_and_in_doubt() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = path_of(&folder.path().join("items.csv"));
        assert!(path.ends_with("items.csv.import-progress"));
        let open = || Tracker::open(Some(path.clone()), &checked("d"), Existing::Refuse, Stock::Keep).expect("a note");
        let mut tracker = open();
        assert!(!tracker.is_begun());
        for batch in 0..5 {
            tracker.begin(batch, 2);
        }
        tracker.give_back(4);
        assert!(!tracker.may_be_done(2), "this run knows what it sends");
        let one = |revision| Imported { added: 2, updated: 0, kept: 1, revision, warnings: Vec::new() };
        tracker.finish(2, &[8, 9], one(70));
        assert_eq!((tracker.line(), tracker.rows()), (1, 2));
        tracker.finish(0, &[2, 3], one(60));
        assert_eq!(tracker.line(), 3);
        tracker.save().expect("a file");

        let mut next = open();
        assert!(next.is_begun());
        let is = |batch| (next.is_done(batch), next.may_be_done(batch));
        assert_eq!(
            [0, 1, 2, 3, 4].map(is),
            [(true, false), (false, true), (true, false), (false, true), (false, false)]
        );
        assert_eq!([0, 1, 2].map(|batch| next.key(batch)), [0, 1, 2].map(|batch| tracker.key(batch)));
        assert_eq!(
            (next.rows(), next.sum()),
            (4, Imported { added: 4, updated: 0, kept: 2, revision: 70, warnings: Vec::new() })
        );
        next.finish(1, &[4, 7], one(80));
        // The next run reads past a batch that is done.
        next.passed(2, &[8, 9]);
        assert_eq!(next.line(), 9);
        next.save().expect("a file");
        next.remove().expect("a file");
        assert!(!path.exists() && !open().is_begun());
    }

    #[test]
    fn an_import_that_did_nothing_leaves_no_progress_file() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("note");
        let mut tracker =
            Tracker::open(Some(path.clone()), &checked("d"), Existing::Refuse, Stock::Keep).expect("a note");
        tracker.begin(0, 1);
        tracker.save().expect("a file");
        assert!(path.exists());
        tracker.give_back(0);
        tracker.save().expect("a file");
        assert!(!path.exists());
    }

    #[test]
    fn progress_of_another_file_or_other_options_is_refused() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("note");
        let open = |digest: &str, existing| Tracker::open(Some(path.clone()), &checked(digest), existing, Stock::Keep);
        let mut tracker = open("d", Existing::Keep).expect("a note");
        tracker.begin(0, 1);
        tracker.finish(0, &[2], Imported::default());
        tracker.save().expect("a file");
        let error = open("other", Existing::Keep).expect_err("another file");
        assert_eq!(error, Unusable::Other { what: "the file has changed since", rows: 1 });
        assert!(matches!(open("d", Existing::Update), Err(Unusable::Other { .. })));
        let error = Tracker::open(Some(path.clone()), &checked("d"), Existing::Keep, Stock::Set).expect_err("another");
        assert_eq!(error, Unusable::Other { what: "it was started with another --stock", rows: 1 });
        assert!(open("d", Existing::Keep).expect("the same").is_begun());
        for text in ["", "{}", "{\"version\": 1"] {
            std::fs::write(&path, text).expect("a file");
            assert!(matches!(open("d", Existing::Keep), Err(Unusable::Damaged(_))), "{text}");
        }
    }
}
