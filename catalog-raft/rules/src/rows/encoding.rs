//! The encoding of row values: a format byte, then bincode in its standard configuration.

use std::io;

use catalog_model::encoding;
use serde::{Serialize, de::DeserializeOwned};

/// The first byte of every row value. It never changes, because rows are not migrated and their hashes include it. Rows
/// are extended with optional fields instead: see [`mod@catalog_model::record`].
pub const FORMAT: u8 = 2;

pub(crate) fn encode_onto<T: Serialize>(bytes: &mut Vec<u8>, value: &T) {
    bytes.push(FORMAT);
    encoding::encode_onto(bytes, value);
}

pub(crate) fn decode<T: DeserializeOwned>(value: &[u8]) -> io::Result<T> {
    match value.split_first() {
        Some((&FORMAT, rest)) => encoding::decode(rest),
        Some((format, _)) => Err(invalid(format!("a row has format {format}, but this program reads format {FORMAT}"))),
        None => Err(invalid("a row is empty".to_owned())),
    }
}

/// The error for stored data that is corrupt. `cause` describes what was found.
pub(crate) fn invalid(cause: String) -> io::Error {
    let message = format!("the stored data is corrupt ({cause}): check the disk, and use an intact replica or backup");
    io::Error::new(io::ErrorKind::InvalidData, message)
}

/// The error for a stored row that is out of order or does not match its key.
pub(crate) fn misplaced(what: &str, key: impl std::fmt::Display) -> io::Error {
    invalid(format!("the {what} at {key} is out of order or does not match its key"))
}
