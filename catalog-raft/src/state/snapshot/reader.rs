//! Reads a snapshot file of this replica.

use std::{fs::File, io, path::Path};

use snapshot_file::{Reader, Rows};

use super::{Header, invalid};
use crate::disk::removal;

/// Reads a snapshot file row by row. A damaged or truncated file is an error.
#[derive(Debug)]
pub struct SnapshotReader {
    pub header: Header,
    rows: Reader<File>,
}

impl SnapshotReader {
    pub fn open(path: &Path) -> io::Result<Self> {
        let rows = Reader::new(removal::open(path)?).map_err(|error| named(path, error))?;
        let header = Header::decode(rows.header()).map_err(|error| named(path, error))?;
        Ok(Self { header, rows })
    }

    /// The next batch of rows. Returns `None` at the end of the file, after checking the trailer.
    pub fn next_rows(&mut self) -> io::Result<Option<Rows>> {
        self.rows.next_rows()
    }

    pub(super) fn verify(mut self, path: &Path) -> io::Result<Header> {
        self.rows.verify(self.header.state.hashes).map_err(|error| named(path, error))?;
        Ok(self.header)
    }
}

fn named(path: &Path, error: io::Error) -> io::Error {
    if error.kind() == io::ErrorKind::InvalidData { invalid(path, &error.to_string()) } else { error }
}
