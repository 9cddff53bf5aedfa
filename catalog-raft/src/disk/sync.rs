//! Makes the names in a folder durable.

use std::{fs::File, io, path::Path};

/// Syncs a folder, so that the names in it are durable.
pub fn sync_dir(dir: &Path) -> io::Result<()> {
    File::open(dir)?.sync_all()
}
