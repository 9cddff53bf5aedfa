//! Flips bits on the disk of a stopped server, and exchanges its disk for a copy and back.

use std::{
    fs::{self, File},
    io,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

use rand::{RngExt, SeedableRng, rngs::StdRng, seq::SliceRandom};

use super::Layer;

/// A kind of file: its name, its folder below the replica's, and a test for file names.
pub type Files = (&'static str, &'static str, fn(&str) -> bool);

/// The kinds of files of a replica.
pub const FILES: [Files; 5] = [
    ("the write-ahead log", "db", |name| name.ends_with(".log")),
    ("a table", "db", |name| name.ends_with(".sst")),
    ("the manifest", "db", |name| name.starts_with("MANIFEST")),
    ("a snapshot", "snapshots", |name| name.ends_with(".snap")),
    ("the mark", ".", |name| name == "mark"),
];

/// The control page. It stays in its place while disks are exchanged, because a process has it mapped.
const CONTROL: &str = "control";

/// Copies a folder with all its files.
pub fn copy(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let target = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy(&entry.path(), &target)?;
        } else {
            fs::copy(entry.path(), target)?;
        }
    }
    Ok(())
}

/// The non-empty files of a kind below a replica's folder.
pub fn files(root: &Path, (_, folder, is): Files) -> Vec<PathBuf> {
    let entries = fs::read_dir(root.join(folder)).into_iter().flatten().flatten();
    let with_bytes = entries.filter(|entry| entry.metadata().is_ok_and(|meta| meta.is_file() && meta.len() > 0));
    let of_the_kind = with_bytes.filter(|entry| is(&entry.file_name().to_string_lossy()));
    of_the_kind.map(|entry| entry.path()).collect()
}

/// Flips a bit of a byte that is not zero, because zeros may never have been written. Returns the byte's position.
pub fn flip(path: &Path, rng: &mut StdRng) -> io::Result<Option<u64>> {
    let bytes = fs::read(path)?;
    let written: Vec<usize> = (0..bytes.len()).filter(|at| bytes[*at] != 0).collect();
    if written.is_empty() {
        return Ok(None);
    }
    let at = written[rng.random_range(0..written.len())];
    let file = File::options().write(true).open(path)?;
    file.write_all_at(&[bytes[at] ^ (1 << rng.random_range(0..8))], at as u64)?;
    Ok(Some(at as u64))
}

/// Replaces the disk of a stopped process by a copy with a flipped bit. Returns a description.
pub(super) fn damage(layer: &Layer, seed: u64) -> io::Result<String> {
    let mut rng = StdRng::seed_from_u64(seed);
    put_aside(layer)?;
    copy(&aside(layer).0, &layer.root)?;
    let mut kinds = FILES;
    kinds.shuffle(&mut rng);
    for kind in kinds {
        let candidates = files(&layer.root, kind);
        if candidates.is_empty() {
            continue;
        }
        let path = &candidates[rng.random_range(0..candidates.len())];
        if let Some(at) = flip(path, &mut rng)? {
            return Ok(format!("{}: byte {at} of {}", kind.0, path.display()));
        }
    }
    Ok("nothing".to_owned())
}

/// Copies the disk of a stopped process. The copy can replace the disk later.
pub(super) fn copy_disk(layer: &Layer) -> io::Result<()> {
    let kept = copy_path(layer);
    if kept.exists() {
        fs::remove_dir_all(&kept)?;
    }
    copy(&layer.root, &kept)
}

/// Replaces the disk of a stopped process by the copy made before.
pub(super) fn put_copy(layer: &Layer) -> io::Result<()> {
    put_aside(layer)?;
    fs::rename(copy_path(layer), &layer.root)
}

fn put_aside(layer: &Layer) -> io::Result<()> {
    let (disk, undo_dir) = aside(layer);
    fs::rename(&layer.root, &disk)?;
    // The undo log describes the disk that is moved away, not the copy.
    fs::create_dir_all(&undo_dir)?;
    move_all_but_control(&layer.undo_dir, &undo_dir)
}

fn copy_path(layer: &Layer) -> PathBuf {
    layer.root.with_extension("kept")
}

/// Restores the disk of a stopped process.
pub(super) fn repair(layer: &Layer) -> io::Result<()> {
    let (disk, undo_dir) = aside(layer);
    fs::remove_dir_all(&layer.root)?;
    fs::rename(&disk, &layer.root)?;
    for entry in others_than_control(&layer.undo_dir)? {
        fs::remove_file(entry)?;
    }
    move_all_but_control(&undo_dir, &layer.undo_dir)
}

fn aside(layer: &Layer) -> (PathBuf, PathBuf) {
    (layer.root.with_extension("aside"), layer.undo_dir.with_extension("undo-aside"))
}

fn others_than_control(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let entries = fs::read_dir(folder)?.collect::<io::Result<Vec<_>>>()?;
    Ok(entries.iter().filter(|entry| entry.file_name() != CONTROL).map(fs::DirEntry::path).collect())
}

fn move_all_but_control(from: &Path, to: &Path) -> io::Result<()> {
    for path in others_than_control(from)? {
        fs::rename(&path, to.join(path.file_name().unwrap_or_default()))?;
    }
    Ok(())
}
