//! Downloads, decrypts and checks the objects of an archive.

use std::{
    fs::{self, File},
    io::{self, BufReader, BufWriter, ErrorKind, Seek, Write},
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use archive::{BaseName, Checksum, Hasher, HistoryId, Identities, Segment, SegmentName, Store, Unreadable};
use plain_text::grouped;
use server_kit::output::note;

use crate::{disk::codec::decode_entry, raft::Entry};

/// The interval between two progress messages.
pub(super) const PROGRESS_EVERY: Duration = Duration::from_secs(5);

/// An archive and the private keys that decrypt it.
pub(super) struct Source {
    pub store: Store,
    pub identities: Identities,
}

/// The content of an archived log segment.
pub(super) struct Entries {
    pub entries: Vec<Entry>,
    /// The state hash after the last entry, if the segment has one.
    pub state_hash: Option<u128>,
}

impl Source {
    /// Downloads, decrypts and checks a base backup. Returns the path of the backup file, which is in `folder`.
    pub async fn base(&self, name: &BaseName, checksum: Option<Checksum>, folder: &Path) -> anyhow::Result<PathBuf> {
        let mut download =
            Download { file: BufWriter::new(tempfile::tempfile_in(folder)?), bytes: 0, reported: Instant::now() };
        self.store.read(&name.key(), &mut download).await?;
        let mut object = download.file.into_inner()?;
        object.rewind()?;
        let path = folder.join("base");
        let unpacked = (|| {
            let mut backup = BufWriter::new(File::create(&path)?);
            let mut input = match self.identities.decrypt(BufReader::new(&object), name.keys) {
                // Check for damage: a damaged header can look like a missing key, which would rule out the older bases
                // too.
                Err(error) if error.kind() == ErrorKind::PermissionDenied && differs(&object, checksum)? => {
                    let why = format!("it is damaged: its checksum differs. Its header says that {error}");
                    return Err(io::Error::new(ErrorKind::InvalidData, why));
                }
                input => input?,
            };
            io::copy(&mut input, &mut backup)?;
            backup.flush()?;
            snapshot_file::check(File::open(&path)?)?;
            let (revision, state) = snapshot_file::peek_state(File::open(&path)?)?;
            let group = HistoryId::of(state.group);
            if revision != name.revision || !group.is_some_and(|id| id.with_rollbacks().any(|id| id == name.history)) {
                let why = format!("it is another base: revision {revision} of history {:032x}", state.group);
                return Err(io::Error::new(ErrorKind::InvalidData, why));
            }
            Ok(())
        })();
        if unpacked.is_err() {
            let _ = fs::remove_file(&path);
        }
        unpacked.with_context(|| self.unusable(&name.key()))?;
        Ok(path)
    }

    /// Downloads, decrypts and decodes a log segment.
    pub async fn segment(&self, name: &SegmentName) -> anyhow::Result<Entries> {
        let mut object = Vec::new();
        self.store.read(&name.key(), &mut object).await?;
        let unusable = || self.unusable(&name.key());
        let Segment { entries, state_hash, .. } =
            Segment::unpack(name, &object, &self.identities).with_context(unusable)?;
        let entries =
            entries.iter().map(|entry| decode_entry(entry)).collect::<io::Result<Vec<_>>>().with_context(unusable)?;
        let is_in_order = entries.iter().map(|entry| entry.log_id.index).eq(name.first..=name.last);
        ensure!(
            is_in_order,
            "{}: its entries are out of order; report this bug, and recover an earlier state with --until",
            unusable()
        );
        Ok(Entries { entries, state_hash })
    }

    fn unusable(&self, key: &str) -> Unusable {
        Unusable(format!("{}/{key}", self.store))
    }
}

/// A writer that prints the progress of a base backup's download.
struct Download {
    file: BufWriter<File>,
    bytes: u64,
    reported: Instant,
}

impl Write for Download {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.reported.elapsed() >= PROGRESS_EVERY {
            note(format_args!("{} MB of the base have arrived", grouped(self.bytes / 1_000_000)));
            self.reported = Instant::now();
        }
        self.file.write(bytes).inspect(|written| self.bytes += *written as u64)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

fn differs(mut object: &File, checksum: Option<Checksum>) -> io::Result<bool> {
    let mut hasher = Hasher::default();
    object.rewind()?;
    io::copy(&mut object, &mut hasher)?;
    Ok(checksum.is_some_and(|checksum| checksum != hasher.finish()))
}

/// Whether `error` means that an archive object is damaged or needs another key, as opposed to a failure of the network
/// or the local disk.
pub(super) fn is_unusable(error: &anyhow::Error) -> bool {
    let is_damaged =
        error.is::<Unusable>() && matches!(kind(error), Some(ErrorKind::InvalidData | ErrorKind::UnexpectedEof));
    is_damaged || is_locked(error) || error.is::<Unreadable>()
}

pub(super) fn is_locked(error: &anyhow::Error) -> bool {
    error.is::<Unusable>() && kind(error) == Some(ErrorKind::PermissionDenied)
}

fn kind(error: &anyhow::Error) -> Option<ErrorKind> {
    error.downcast_ref::<io::Error>().map(io::Error::kind)
}

/// The error context that marks a downloaded archive object as unusable. Holds the object's URL.
#[derive(Debug, thiserror::Error)]
#[error("{0} cannot be used")]
struct Unusable(String);
