//! The file in which an import [records](import_plan::record) its requests. It is `FILE.import-progress` while the
//! import is unfinished, and `FILE.undo` afterwards.

use std::{
    fs::{self, File},
    io::{self, BufReader, BufWriter, Write},
    path::{Path, PathBuf},
    time::Duration,
};

use http_api::json::StorePosition;
use import_plan::record::{Event, Header, Outcome, Record};
use jiff::Timestamp;
use rustix::fs::{FlockOperation, flock};

use super::source::with_ending;
use crate::{failure::Failure, key};

pub const PROGRESS: &str = "import-progress";
pub const UNDO: &str = "undo";
/// How many earlier undo files are kept beside the newest, as `FILE.undo.1` and so on.
const MAX_EARLIER: usize = 5;
/// How long an undo file is kept in the state folder.
const MAX_AGE: Duration = Duration::from_secs(30 * 24 * 3600);

#[derive(Debug)]
pub struct RecordFile {
    pub record: Record,
    pub path: PathBuf,
    file: BufWriter<File>,
    /// Whether the bodies of finished parts stay in memory.
    to_undo: bool,
}

impl RecordFile {
    /// Starts the record of a change called `name`, in a file that must not exist.
    pub fn create(path: PathBuf, name: &str, position: StorePosition) -> io::Result<Self> {
        let header =
            Header::new(key::fresh(), name.chars().take(200).collect(), format!("{:.0}", Timestamp::now()), position);
        let mut line = serde_json::to_vec(&header)?;
        line.push(b'\n');
        let mut file = File::options().append(true).create_new(true).open(&path)?;
        flock(&file, FlockOperation::LockExclusive)?;
        file.write_all(&line).and_then(|()| file.sync_all()).inspect_err(|_| _ = fs::remove_file(&path))?;
        sync_folder(&path);
        let record = Record::read(&line[..], false).map_err(io::Error::other)?;
        Ok(Self { record, path, file: BufWriter::new(file), to_undo: false })
    }

    /// Starts the record of a change that has no file to lie beside, in the user's folder for the state of programs.
    pub fn create_in_state_folder(kind: &str, name: &str, position: StorePosition) -> io::Result<Self> {
        let variable = |name| std::env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
        let state = variable("XDG_STATE_HOME").or_else(|| Some(variable("HOME")?.join(".local/state")));
        let folder =
            state.ok_or_else(|| io::Error::other("neither XDG_STATE_HOME nor HOME is set"))?.join("catalogctl");
        fs::create_dir_all(&folder)?;
        remove_old(&folder);
        let time = Timestamp::now().strftime("%Y%m%d-%H%M%S");
        Self::create(folder.join(format!("{kind}-{time}-{}.{UNDO}", std::process::id())), name, position)
    }

    /// Opens a record to continue it. A last line that a crash has cut off is removed.
    pub fn open(path: PathBuf, to_undo: bool) -> Result<Self, String> {
        let file = File::options()
            .read(true)
            .append(true)
            .open(&path)
            .map_err(|error| format!("it cannot be opened: {error}"))?;
        flock(&file, FlockOperation::NonBlockingLockExclusive).map_err(|_| "another command is using it")?;
        let record = Record::read(BufReader::new(&file), to_undo)?;
        let mut file = BufWriter::new(file);
        // An empty line does no harm, and ends a last line that is whole but lacks its end.
        let repaired = file.get_ref().set_len(record.intact_bytes).and_then(|()| file.write_all(b"\n"));
        repaired.map_err(|error| format!("it cannot be written: {error}"))?;
        Ok(Self { record, path, file, to_undo })
    }

    /// Records an event. It survives a crash once [`RecordFile::sync`] has returned.
    pub fn append(&mut self, event: Event) -> io::Result<()> {
        let written = serde_json::to_writer(&mut self.file, &event)
            .map_err(io::Error::from)
            .and_then(|()| self.file.write_all(b"\n"));
        self.record.apply(event, self.to_undo);
        written
    }

    pub fn sync(&mut self) -> io::Result<()> {
        self.file.flush()?;
        self.file.get_ref().sync_data()
    }

    /// Whether any request has changed the store, or may have.
    pub fn has_effect(&self) -> bool {
        self.record.parts.values().any(|(_, outcome)| !matches!(outcome, Outcome::NotDone))
    }

    /// Ends the import: `FILE.import-progress` becomes `FILE.undo`. A record without effect is removed instead, so that
    /// it does not displace the undo of an earlier import.
    pub fn close(&mut self) -> io::Result<()> {
        self.sync()?;
        let is_progress = self.path.extension().is_some_and(|ending| ending == PROGRESS);
        if is_progress {
            remove(&self.path.with_extension(super::saved_plan::ENDING))?;
        }
        if !self.has_effect() {
            return remove(&self.path);
        }
        if is_progress {
            self.path = rename_to_undo(&self.path)?;
        }
        Ok(())
    }
}

fn rename_to_undo(progress: &Path) -> io::Result<PathBuf> {
    let newest = progress.with_extension(UNDO);
    let numbered = |number: usize| if number == 0 { newest.clone() } else { with_ending(&newest, &number.to_string()) };
    for number in (0..MAX_EARLIER).rev().filter(|number| numbered(*number).exists()) {
        fs::rename(numbered(number), numbered(number + 1))?;
    }
    fs::rename(progress, &newest)?;
    sync_folder(&newest);
    Ok(newest)
}

pub fn remove(path: &Path) -> io::Result<()> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

/// Makes a new name in a folder durable. Some file systems cannot, and have no need to.
fn sync_folder(file: &Path) {
    let folder = file.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let _ = File::open(folder).and_then(|folder| folder.sync_all());
}

fn remove_old(folder: &Path) {
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let age = entry.metadata().and_then(|data| data.modified()).ok().and_then(|time| time.elapsed().ok());
        if age > Some(MAX_AGE) && entry.path().extension().is_some_and(|ending| ending == UNDO) {
            let _ = fs::remove_file(entry.path());
        }
    }
}

/// The command that takes back what `path` records, or what was imported from it.
pub fn undo_command(path: &Path) -> String {
    format!("catalogctl undo {}", plain_text::shell_word(&path.to_string_lossy()))
}

pub fn not_written(path: &Path, error: &io::Error) -> Failure {
    Failure::refused(format_args!("{} cannot be written: {error}; free some space there", path.display()))
}
