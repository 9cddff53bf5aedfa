//! The file that is imported: opens, locks and rereads it, and names the files that an import keeps beside it.

use std::{
    fs::{self, File},
    io::{self, Seek},
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
};

use cluster_layout::layout::edit;
use item_files::BadRows;
use rustix::fs::{FlockOperation, flock};
use xxhash_rust::xxh3::Xxh3;

use crate::{failure::Failure, output::note};

/// The file that is imported.
#[derive(Debug)]
pub struct Source {
    file: File,
    pub name: String,
    /// `None` for standard input.
    path: Option<PathBuf>,
}

/// `path` with a further ending, such as `items.csv.undo`.
pub fn with_ending(path: &Path, ending: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(format!(".{ending}"));
    name.into()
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
            return Ok(Self { file, name: "-".to_owned(), path: None });
        }
        let name = path.display().to_string();
        let file = File::open(path)
            .map_err(|error| Failure::refused(format_args!("{name} cannot be read: {error}; give a CSV file")))?;
        if file.metadata().is_ok_and(|data| data.is_dir()) {
            return Err(Failure::refused(format_args!("{name} is a folder; give a CSV file")));
        }
        Ok(Self { file, name, path: Some(path.to_owned()) })
    }

    /// The path of the file. `None` for standard input.
    pub fn path(&self) -> Option<&Path> {
        self.path.as_deref()
    }

    /// Opens `path` again if it is another file now, because many editors save by replacing the file.
    pub fn reopen_if_replaced(&mut self, path: &Path) -> Result<(), Failure> {
        let identity = |data: io::Result<fs::Metadata>| data.ok().map(|data| (data.dev(), data.ino()));
        let is_replaced = identity(fs::metadata(path)).is_some_and(|now| Some(now) != identity(self.file.metadata()));
        if self.path.is_some() && is_replaced {
            *self = Self::open(path)?;
        }
        Ok(())
    }

    pub fn digest(&self) -> Result<String, Failure> {
        let mut digest = Xxh3::new();
        io::copy(&mut self.again()?, &mut digest).map_err(|error| {
            Failure::refused(format_args!("{} cannot be read: {error}; check the file, and run it again", self.name))
        })?;
        Ok(format!("{:032x}", digest.digest128()))
    }

    /// How many bytes have been read since the file was last rewound.
    pub fn position(&self) -> u64 {
        (&self.file).stream_position().unwrap_or(0)
    }

    pub fn size(&self) -> u64 {
        self.file.metadata().map_or(0, |data| data.len())
    }

    /// The file, rewound to its start.
    pub fn again(&self) -> Result<&File, Failure> {
        let mut file = &self.file;
        file.rewind().map_err(|error| {
            Failure::refused(format_args!("{} cannot be read twice: {error}; give a file, not a pipe", self.name))
        })?;
        Ok(file)
    }

    /// Writes the list of skipped rows to `FILE.skipped.csv`. Does nothing for standard input, whose skipped rows are
    /// all listed in the warning instead.
    pub fn list_skipped(&self, csv: Option<&str>) -> Result<(), Failure> {
        let Some(path) = self.path().map(|path| with_ending(path, "skipped.csv")) else { return Ok(()) };
        let Some(csv) = csv else {
            // No row is skipped, so delete any list from an earlier run: it would wrongly say that rows are missing.
            if fs::read(&path).is_ok_and(|list| BadRows::is_list(&list)) && fs::remove_file(&path).is_ok() {
                note(format_args!(
                    "{}: no row is skipped, so the earlier list {} was removed",
                    self.name,
                    path.display()
                ));
            }
            return Ok(());
        };
        edit::save(&path, csv).map_err(|error| self.not_saved(&error))?;
        note(format_args!("{}: the skipped rows are listed in {}", self.name, path.display()));
        Ok(())
    }

    /// Returns the failure for a progress file, or another file next to the imported one, that cannot be written.
    pub fn not_saved(&self, error: &io::Error) -> Failure {
        Failure::refused(format_args!(
            "the progress of the import, and its undo, cannot be written beside {}: {error}; free some space there, or import a copy elsewhere",
            self.name
        ))
    }
}
