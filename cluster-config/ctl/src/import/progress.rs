//! The progress file, which is saved next to an imported file so that an interrupted import can resume.
//!
//! A batch is recorded as "in doubt" before it is sent, and stays so until its outcome is known. So the next run knows
//! whether each batch is done, not done, or possibly done. Batch sizes depend on measured response times, so they are
//! recorded too: a batch's number, and the idempotency key derived from it, must refer to the same rows in every run.

use std::{
    collections::BTreeSet,
    fs, io,
    path::{Path, PathBuf},
};

use cluster_layout::layout::edit;
use http_api::json::Imported;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{batches::Cut, check::Checked, stock_progress::StockProgress};
use crate::{
    cli::{Existing, Stock},
    key,
};

/// The version of the progress file's format. Newer files are refused. Version 2 added stock counts, and version 3 the
/// sizes of batches.
const VERSION: u32 = 3;

/// The content of the progress file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    version: u32,
    /// The id of the import, from which the idempotency keys of its batches are derived.
    import: Uuid,
    /// Digest of the whole imported file.
    digest: String,
    existing: Existing,
    /// The number of rows in each batch that has been started. `None` for an import that started before format version
    /// 3, whose batches all have the maximum size.
    sizes: Option<Vec<usize>>,
    /// The numbers of the batches that were sent, but whose outcome is unknown.
    in_doubt: BTreeSet<u64>,
    /// All batches below this number are done.
    done: u64,
    /// The numbers of finished batches that come after the first unfinished batch, `done`.
    done_beyond: BTreeSet<u64>,
    /// The file's line number of the last row in the batches before `done`. It is 1, the header line, if no batch is
    /// done.
    line: u64,
    /// The totals of all finished batches.
    sum: Imported,
    /// The number of rows in all finished batches.
    rows: u64,
    /// The progress of setting stock. Present only for an import with `--stock set`.
    #[serde(default, rename = "restocked", skip_serializing_if = "Option::is_none")]
    stock_progress: Option<StockProgress>,
}

/// Tracks the progress of an import, and saves it in the progress file. An import from standard input has no such file.
#[derive(Debug)]
pub struct Tracker {
    path: Option<PathBuf>,
    progress: Progress,
    /// The number and last line number of each batch that finished while an earlier batch was still unfinished.
    last_lines: Vec<(u64, u64)>,
    /// The batches that an earlier run sent without learning their outcome.
    doubt_before: BTreeSet<u64>,
}

/// Why a progress file cannot be used.
#[derive(Debug, PartialEq, Eq)]
pub enum Unusable {
    /// The progress file belongs to a different version of the imported file, or to different options.
    Other {
        what: &'static str,
        /// The number of rows that the interrupted import has finished.
        rows: u64,
    },
    /// The progress file cannot be read or parsed.
    Damaged(String),
}

/// The path of the progress file for `file`.
pub fn path_of(file: &Path) -> PathBuf {
    let mut name = file.as_os_str().to_owned();
    name.push(".import-progress");
    name.into()
}

impl Tracker {
    /// Loads the progress file at `path`. If there is none, starts with empty progress, without writing a file yet.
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

    /// Whether the import has changed anything in the store, or may have.
    pub fn is_begun(&self) -> bool {
        let is_stock_begun = self.progress.stock_progress.as_ref().is_some_and(StockProgress::is_begun);
        self.progress.rows > 0 || !self.progress.in_doubt.is_empty() || is_stock_begun
    }

    pub fn stock_progress(&mut self) -> &mut StockProgress {
        self.progress.stock_progress.get_or_insert_default()
    }

    /// Describes for an error message how much stock was set so far. Returns an empty text if none was.
    pub fn stock_summary(&self) -> String {
        let changed = self.progress.stock_progress.as_ref().filter(|stock| stock.set > 0);
        changed.map(|stock| format!(", and {stock}")).unwrap_or_default()
    }

    /// Whether an earlier run sent this batch without learning its outcome.
    pub fn may_be_done(&self, batch: u64) -> bool {
        self.doubt_before.contains(&batch)
    }

    pub fn is_done(&self, batch: u64) -> bool {
        batch < self.progress.done || self.progress.done_beyond.contains(&batch)
    }

    /// The idempotency key of a batch.
    pub fn key(&self, batch: u64) -> String {
        key::of_part(self.progress.import, batch)
    }

    /// Returns the line number up to which all rows of the file are imported.
    pub fn line(&self) -> u64 {
        self.progress.line
    }

    /// Returns the number of rows that are imported.
    pub fn rows(&self) -> u64 {
        self.progress.rows
    }

    /// Returns the totals of all finished batches.
    pub fn sum(&self) -> Imported {
        self.progress.sum.clone()
    }

    /// Returns the size limits for `batch`: its recorded size if an earlier run started it, or else at most `bytes`.
    pub fn cut(&self, batch: u64, bytes: usize) -> Cut {
        let Some(sizes) = &self.progress.sizes else { return Cut::FULL };
        sizes.get(batch as usize).map_or(Cut { bytes, ..Cut::FULL }, |&rows| Cut { rows, ..Cut::FULL })
    }

    /// Records that `batch`, with this number of `rows`, is about to be sent and its outcome is unknown. Call
    /// [`Tracker::save`] before sending it.
    pub fn begin(&mut self, batch: u64, rows: usize) {
        if let Some(sizes) = self.progress.sizes.as_mut().filter(|sizes| sizes.len() as u64 == batch) {
            sizes.push(rows);
        }
        self.progress.in_doubt.insert(batch);
    }

    /// Records that `batch` certainly had no effect.
    pub fn give_back(&mut self, batch: u64) {
        self.progress.in_doubt.remove(&batch);
    }

    /// Records that `batch`, whose rows have the line numbers `lines`, is done.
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

    /// Accounts for a finished batch in [`Tracker::line`], which advances only once all earlier batches are done too.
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

    /// Replaces the progress file atomically. Deletes the file instead if the import certainly has changed nothing yet.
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
