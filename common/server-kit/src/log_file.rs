//! An append-only file that is rotated by size, for the log and the audit log. Other processes may move, truncate or
//! delete the current and rotated files at any time.

use std::{
    fs::{self, File, Metadata},
    io::{self, Write},
    os::unix::fs::{MetadataExt, OpenOptionsExt},
    path::PathBuf,
};

use cluster_layout::file::{copy_access, follow_links};

/// How many rotated files are kept, as `NAME.1` (the newest) and so on.
const FILES_KEPT: u32 = 4;

#[derive(Debug)]
pub(crate) struct LogFile {
    path: PathBuf,
    max_bytes: u64,
    /// The open file. It stays open so that a server that has run out of file descriptors can still log.
    open: Option<(File, Metadata)>,
}

impl LogFile {
    pub fn new(path: PathBuf, max_bytes: u64) -> Self {
        Self { path, max_bytes, open: None }
    }

    /// Returns the file that is now at `path`, with its metadata. Reopens the path if the file was moved or deleted.
    pub fn current(&mut self) -> io::Result<&mut (File, Metadata)> {
        let open = self.open.take().zip(fs::metadata(&self.path).ok());
        let open = match open.filter(|((_, old), now)| (old.dev(), old.ino()) == (now.dev(), now.ino())) {
            Some(((file, _), now)) => (file, now),
            None => {
                let file = File::options().create(true).append(true).mode(0o600).open(&self.path)?;
                file.metadata().map(|now| (file, now))?
            }
        };
        Ok(self.open.insert(open))
    }

    fn rotate(&mut self) -> io::Result<()> {
        let path = follow_links(&self.path)?;
        let older = |age: u32| {
            let mut name = path.clone().into_os_string();
            name.push(format!(".{age}"));
            PathBuf::from(name)
        };
        // Shift the old files only up to the first unused number, so that repeated failed rotations do not delete them
        // all.
        let gap = (1..FILES_KEPT).find(|age| !older(*age).exists()).unwrap_or(FILES_KEPT);
        (1..gap).rev().try_for_each(|age| fs::rename(older(age), older(age + 1)))?;
        fs::rename(&path, older(1))?;
        copy_access(&older(1), &fs::metadata(older(1))?, &self.current()?.0)
    }
}

impl Write for LogFile {
    /// Writes all of `lines` or nothing, because a partial line would corrupt the next line.
    fn write(&mut self, lines: &[u8]) -> io::Result<usize> {
        let max_bytes = self.max_bytes;
        let mut current = self.current()?;
        if current.1.len() >= max_bytes {
            // If rotation fails, keep writing: an oversized file is better than lost lines. The next write retries.
            let _ = self.rotate();
            current = self.current()?;
        }
        let (file, before) = current;
        file.write_all(lines).inspect_err(|_| drop(file.set_len(before.len())))?;
        Ok(lines.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{PermissionsExt, symlink};

    use super::*;

    #[test]
    fn rotation_survives_the_deletion_of_any_of_its_files() {
        for deleted in 0..32 {
            let folder = tempfile::tempdir().unwrap();
            let paths = ["", ".1", ".2", ".3", ".4", ".5"].map(|end| folder.path().join(format!("a.log{end}")));
            let all = || paths.iter().filter_map(|path| fs::read_to_string(path).ok()).collect::<String>();
            let mut log = LogFile::new(paths[0].clone(), 1);
            "abcdefg".bytes().for_each(|line| log.write_all(&[line]).unwrap());
            assert_eq!(all(), "gfedc");
            (0..5).filter(|age| deleted & (1 << age) != 0).for_each(|age| fs::remove_file(&paths[age]).unwrap());
            let left = all();
            log.write_all(b"h").unwrap();
            assert_eq!(all(), format!("h{left:.4}"));
        }
    }

    #[test]
    fn rotation_keeps_a_link_and_the_mode() {
        let folder = tempfile::tempdir().unwrap();
        let [link, real] = ["a.log", "real"].map(|name| folder.path().join(name));
        symlink(&real, &link).unwrap();
        let mut log = LogFile::new(link, 1);
        log.write_all(b"a").unwrap();
        fs::set_permissions(&real, fs::Permissions::from_mode(0o640)).unwrap();
        log.write_all(b"b").unwrap();
        assert_eq!((fs::read(&real).unwrap(), real.metadata().unwrap().mode() & 0o777), (b"b".into(), 0o640));
    }
}
