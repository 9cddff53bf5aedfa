//! The file that is imported: opens, locks, validates and rereads it, and formats the errors about it.

use std::{
    cell::RefCell,
    fs::{self, File},
    io::{self, Seek},
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
};

use cluster_layout::layout::edit;
use import_plan::{Choices, Inquiry};
use item_files::{BadRows, Places, WARNING};
use rustix::fs::{FlockOperation, flock};

use super::{
    check::{self, Checked, Faults},
    progress::{self, Tracker, Unusable},
    questions,
    rows::{Unreadable, digest_of},
};
use crate::{
    cli::{Existing, Stock},
    command_line::CommandLine,
    failure::Failure,
    output::{self, note, warn},
};

/// The file that is imported.
#[derive(Debug)]
pub struct Source {
    file: File,
    pub name: String,
    /// The path of the progress file. `None` for standard input.
    pub progress: Option<PathBuf>,
    /// Notes and warnings about the file that have not been printed yet.
    notes: RefCell<Vec<String>>,
    /// Explains the line numbers, once the file has been read.
    places: RefCell<Places>,
}

/// Prints any remaining notes, so that they also appear if the command fails early.
impl Drop for Source {
    fn drop(&mut self) {
        self.print_notes();
    }
}

impl Source {
    /// Opens the file, and locks it against concurrent imports. The path `-` means standard input.
    pub fn open(path: &Path) -> Result<Self, Failure> {
        if path.as_os_str() == "-" {
            note("reading standard input: an interrupted import of it cannot continue; use a file for that");
        }
        let source = Self::open_to_read(path)?;
        if flock(&source.file, FlockOperation::NonBlockingLockExclusive).is_err() {
            let name = &source.name;
            return Err(Failure::refused(format_args!("another import of {name} is running: wait for it, or stop it")));
        }
        Ok(source)
    }

    /// Opens the file without locking it. The path `-` means standard input.
    pub fn open_to_read(path: &Path) -> Result<Self, Failure> {
        if path.as_os_str() == "-" {
            // Copy standard input to a temporary file, because it is read twice and may be larger than memory.
            let spooled = tempfile::tempfile().and_then(|mut file| {
                io::copy(&mut io::stdin().lock(), &mut file)?;
                file.rewind()?;
                Ok(file)
            });
            let file = spooled.map_err(|error| {
                Failure::refused(format_args!(
                    "standard input cannot be kept in a temporary file: {error}; give a file instead"
                ))
            })?;
            return Ok(Self {
                file,
                name: "-".to_owned(),
                progress: None,
                notes: RefCell::default(),
                places: RefCell::default(),
            });
        }
        let name = path.display().to_string();
        let file = File::open(path)
            .map_err(|error| Failure::refused(format_args!("{name} cannot be read: {error}; give a CSV file")))?;
        if file.metadata().is_ok_and(|data| data.is_dir()) {
            return Err(Failure::refused(format_args!("{name} is a folder; give a CSV file")));
        }
        Ok(Self {
            file,
            name,
            progress: Some(progress::path_of(path)),
            notes: RefCell::default(),
            places: RefCell::default(),
        })
    }

    /// Opens `path` again if it is another file now, because many editors save by replacing the file.
    pub fn reopen_if_replaced(&mut self, path: &Path) -> Result<(), Failure> {
        let identity = |data: io::Result<fs::Metadata>| data.ok().map(|data| (data.dev(), data.ino()));
        let is_replaced = identity(fs::metadata(path)).is_some_and(|now| Some(now) != identity(self.file.metadata()));
        if self.progress.is_some() && is_replaced {
            *self = Self::open(path)?;
        }
        Ok(())
    }

    pub fn digest(&self) -> Result<String, Failure> {
        digest_of(self.again()?).map_err(|error| {
            Failure::refused(format_args!("{} cannot be read: {error}; check the file, and run it again", self.name))
        })
    }

    /// The file, rewound to its start.
    pub fn again(&self) -> Result<&File, Failure> {
        let mut file = &self.file;
        file.rewind().map_err(|error| {
            Failure::refused(format_args!("{} cannot be read twice: {error}; give a file, not a pipe", self.name))
        })?;
        Ok(file)
    }

    /// Validates the whole file, and collects notes about what was ignored.
    pub fn check(&self) -> Result<Checked, Failure> {
        let bar = output::bar(self.file.metadata().map_or(0, |data| data.len()), "checking (bytes)");
        let checked = check::check(self.again()?, |bytes| bar.set_position(bytes));
        bar.finish_and_clear();
        let checked = checked.map_err(|faults| {
            let advice = if faults.cut_short { "" } else { "\nto import only the other rows, add --bad-rows skip" };
            self.wrong(&faults).and(advice)
        })?;
        self.tell(&checked.remarks);
        Ok(checked)
    }

    pub fn places(&self) -> Places {
        self.places.borrow().clone()
    }

    /// Records the sheets of a reading. A later reading of just one sheet keeps them, for the errors found before.
    pub fn set_places(&self, places: &Places) {
        if !places.is_empty() {
            self.places.replace(places.clone());
        }
    }

    /// Names a line of the file, to begin a message.
    pub fn at(&self, line: u64) -> String {
        self.places.borrow().in_file(&self.name, line)
    }

    /// Prints the collected warnings, and discards the other notes.
    pub fn print_warnings(&self) {
        self.notes.borrow_mut().retain(|sentence| sentence.starts_with(WARNING));
        self.print_notes();
    }

    /// Collects notes about the file, for [`Source::print_notes`].
    pub fn tell(&self, notes: &[String]) {
        self.notes.borrow_mut().extend_from_slice(notes);
    }

    /// Prints and clears the collected notes about the file, warnings first.
    pub fn print_notes(&self) {
        let notes = self.notes.take();
        for warning in notes.iter().filter_map(|sentence| sentence.strip_prefix(WARNING)) {
            warn(format_args!("{}: {warning}", self.name));
        }
        for sentence in notes.iter().filter(|sentence| !sentence.starts_with(WARNING)) {
            note(format_args!("{}: {sentence}", self.name));
        }
    }

    /// Returns the failure for a file that has errors, or can be read in several ways.
    pub fn wrong(&self, faults: &Faults) -> Failure {
        let mut inquiry = Inquiry::new(Choices::default());
        inquiry.presume(faults.clone(), false);
        questions::refusal(&self.name, &self.places(), &inquiry, CommandLine::of_this_process())
    }

    /// Removes the collected notes. Used after a pass over the file that ended in a question, because the next pass
    /// repeats them.
    pub fn take_notes(&self) -> Vec<String> {
        self.notes.take()
    }

    /// Writes the skipped rows to `FILE.skipped.csv`. Does nothing for standard input, whose skipped rows are all
    /// listed in the warning instead.
    pub fn list_skipped(&self, rows: &BadRows) -> Result<(), Failure> {
        let Some(path) = self.progress.as_ref().map(|progress| progress.with_extension("skipped.csv")) else {
            return Ok(());
        };
        let Some(csv) = rows.csv() else {
            // No row is skipped, so delete any list from an earlier run: it would wrongly say that rows are missing.
            if fs::read(&path).is_ok_and(|list| BadRows::is_list(&list)) && fs::remove_file(&path).is_ok() {
                self.tell(&[format!("no row is skipped, so the earlier list {} was removed", path.display())]);
            }
            return Ok(());
        };
        edit::save(&path, &csv).map_err(|error| self.not_saved(&error))?;
        self.tell(&[format!("the skipped rows are listed in {}", path.display())]);
        Ok(())
    }

    /// Loads the progress of an interrupted import of this file, or starts over. With `restart`, saved progress is
    /// discarded first.
    pub fn tracker(
        &self,
        checked: &Checked,
        restart: bool,
        (existing, stock): (Existing, Stock),
    ) -> Result<Tracker, Failure> {
        if restart && let Some(path) = &self.progress {
            progress::remove(path).map_err(|error| self.not_saved(&error))?;
        }
        let name = &self.name;
        Tracker::open(self.progress.clone(), checked, existing, stock).map_err(|unusable| match unusable {
            Unusable::Other { what, rows } => Failure::refused(format_args!(
                "an import of {name} was interrupted with {rows} rows done, and {what}: undo that to continue, or start over with \
                 --restart"
            )),
            Unusable::Damaged(why) => Failure::refused(format_args!(
                "{}: this progress file cannot be used: {why}; start over with --restart",
                progress::path_of(Path::new(name)).display()
            )),
        })
    }

    /// Returns the failure for a file that has changed since it was validated.
    pub fn changed(&self, at: &Unreadable) -> Failure {
        let Unreadable { line, why } = at;
        let name = &self.name;
        let at = self.at(*line);
        Failure::refused(format_args!(
            "{at}: {why}; {name} has changed during the import: restore it and run this again, or start over with \
             --restart"
        ))
    }

    /// Returns the failure for a progress file, or another file next to the imported one, that cannot be written.
    pub fn not_saved(&self, error: &io::Error) -> Failure {
        Failure::refused(format_args!(
            "the progress of the import cannot be written beside {}: {error}; free some space there, or import a copy elsewhere",
            self.name
        ))
    }
}
