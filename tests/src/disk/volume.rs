//! A small disk for one server: a tmpfs on its folder that can be filled.

use std::{
    fs::{self, File},
    io::{self, ErrorKind, Write},
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::ensure;

/// The file that fills the disk.
const FILLER: &str = "filler";
/// Bytes per write. The last writes are smaller.
const CHUNK: usize = 1 << 20;

/// A mounted tmpfs. Dropping it unmounts it.
#[derive(Debug)]
pub struct Volume {
    path: PathBuf,
}

impl Volume {
    /// Why this machine cannot mount volumes, if it cannot. Mounting needs root.
    pub fn unavailable() -> Option<String> {
        let folder = tempfile::tempdir().ok()?;
        Self::mount(folder.path(), 1).err().map(|error| format!("a tmpfs cannot be mounted: {error:#}"))
    }

    /// Creates the folder `path` and mounts a volume of `megabytes` there.
    pub fn mount(path: &Path, megabytes: u64) -> anyhow::Result<Self> {
        fs::create_dir_all(path)?;
        let size = format!("size={megabytes}m");
        let output = Command::new("mount").args(["-t", "tmpfs", "-o", &size, "tmpfs"]).arg(path).output()?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr).trim());
        Ok(Self { path: path.to_owned() })
    }

    /// Fills the disk completely and returns the number of bytes written. Goes on while others free space.
    pub fn fill(&self) -> io::Result<u64> {
        self.take(u64::MAX)
    }

    /// As [`Volume::fill`], but writes only what is free now. Space that a replica frees meanwhile stays free.
    pub fn fill_what_is_free(&self) -> io::Result<u64> {
        let found = rustix::fs::statvfs(&self.path)?;
        self.take(found.f_bavail * found.f_frsize)
    }

    fn take(&self, most: u64) -> io::Result<u64> {
        let mut file = File::options().append(true).create(true).open(self.path.join(FILLER))?;
        let zeros = vec![0; CHUNK];
        let (mut took, mut chunk) = (0, CHUNK);
        while chunk > 0 && took < most {
            let next = chunk.min(usize::try_from(most - took).unwrap_or(chunk));
            match file.write(&zeros[..next]) {
                Ok(written) => took += written as u64,
                Err(error) if error.kind() == ErrorKind::StorageFull => chunk /= 2,
                Err(error) => return Err(error),
            }
        }
        Ok(took)
    }

    /// Sets the number of inodes so that `free` of them are left.
    pub fn leave_inodes(&self, free: u64) -> anyhow::Result<()> {
        let found = rustix::fs::statvfs(&self.path)?;
        let option = format!("remount,nr_inodes={}", found.f_files - found.f_ffree + free);
        let output = Command::new("mount").args(["-o", &option]).arg(&self.path).output()?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr).trim());
        Ok(())
    }

    pub fn clear(&self) -> io::Result<()> {
        fs::remove_file(self.path.join(FILLER))
    }
}

impl Drop for Volume {
    fn drop(&mut self) {
        // Lazily, because a server may still have files open there and end later.
        let unmounted = Command::new("umount").arg("-l").arg(&self.path).status();
        if !unmounted.as_ref().is_ok_and(std::process::ExitStatus::success) {
            println!("{} is still mounted: {unmounted:?}", self.path.display());
        }
    }
}
