//! Appends audit lines to a file or standard output on a separate thread, and counts lost lines. The ordinary log's
//! writer is not used because it hides its errors.

use std::{
    io::{self, Write},
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::Relaxed},
        mpsc::{Receiver, SyncSender, sync_channel},
    },
    thread,
    time::{Duration, Instant},
};

use crate::log_file::LogFile;

/// The maximum number of audit lines waiting to be written. Further lines are lost.
const QUEUE: usize = 8_192;
/// The maximum number of audit lines in one write.
const TOGETHER: usize = 256;
/// An audit file is rotated when it reaches this size.
const FILE_BYTES: u64 = 20 << 20;
/// How long to wait at exit for queued audit lines, and the polling interval while waiting.
const FINISH: (Duration, Duration) = (Duration::from_secs(1), Duration::from_millis(5));

#[derive(Debug)]
pub(super) struct AuditFile {
    queue: SyncSender<String>,
    counts: Arc<Counts>,
}

#[derive(Debug, Default)]
struct Counts {
    given: AtomicU64,
    written: AtomicU64,
    lost: AtomicU64,
}

impl AuditFile {
    pub fn start(path: PathBuf) -> io::Result<Self> {
        Self::writing_to(path.display().to_string(), LogFile::new(path, FILE_BYTES))
    }

    /// Writes to standard output. Lines of the two audit logs do not interleave, because `write_all` locks standard
    /// output.
    pub fn stdout() -> io::Result<Self> {
        Self::writing_to("standard output".to_owned(), io::stdout())
    }

    fn writing_to(name: String, file: impl Write + Send + 'static) -> io::Result<Self> {
        let (queue, lines) = sync_channel(QUEUE);
        let counts = Arc::<Counts>::default();
        let shared = counts.clone();
        thread::Builder::new().name("audit".to_owned()).spawn(move || write_all(&name, file, &lines, &shared))?;
        Ok(Self { queue, counts })
    }

    pub fn append(&self, line: String) {
        self.counts.given.fetch_add(1, Relaxed);
        if self.queue.try_send(line).is_err() {
            self.counts.lost.fetch_add(1, Relaxed);
        }
    }

    pub fn lost(&self) -> u64 {
        self.counts.lost.load(Relaxed)
    }

    pub fn finish(&self) {
        let began = Instant::now();
        while self.counts.written.load(Relaxed) + self.lost() < self.counts.given.load(Relaxed)
            && began.elapsed() < FINISH.0
        {
            thread::sleep(FINISH.1);
        }
    }
}

fn write_all(name: &str, mut file: impl Write, lines: &Receiver<String>, counts: &Counts) {
    let mut is_failing = false;
    while let Ok(first) = lines.recv() {
        let batch: Vec<_> = [first].into_iter().chain(lines.try_iter()).take(TOGETHER).collect();
        let written = file.write_all(batch.concat().as_bytes());
        if let (Err(error), false) = (&written, is_failing) {
            tracing::warn!("audit lines are lost until {name} can be written: {error}; check its disk and permissions");
        }
        is_failing = written.is_err();
        (if is_failing { &counts.lost } else { &counts.written }).fetch_add(batch.len() as u64, Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use rustix::fs::{CWD, Mode, mkfifoat};

    use super::*;

    #[test]
    fn a_file_that_never_answers_holds_nobody_up() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a.jsonl");
        mkfifoat(CWD, &path, Mode::RWXU).unwrap();
        let file = AuditFile::start(path).unwrap();
        (0..QUEUE + TOGETHER + 100).for_each(|_| file.append("{}\n".to_owned()));
        assert!((100..=100 + TOGETHER as u64).contains(&file.lost()), "{}", file.lost());
    }
}
