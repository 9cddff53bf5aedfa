//! Keeps data about orders in temporary storage until the orders themselves are read. Reading the backup twice is not
//! an option, because it may come through a pipe.

use std::io::{self, BufReader, Read, Seek, Write};

use catalog_model::{
    Version,
    encoding::{decode, encode},
};

use super::order_facts::OrderFacts;

/// The number of bytes that are buffered before a write to temporary storage.
const WRITE_BYTES: usize = 64 << 10;

/// Temporary storage, such as a file. It is written once, and then read from the start.
pub trait Spill: Read + Write + Seek {}

impl<T: Read + Write + Seek> Spill for T {}

/// A queue of `OrderFacts` in temporary storage. All pushes must come before the first take, and both must be in order
/// of version.
pub(super) struct Queue {
    spill: BufReader<Box<dyn Spill>>,
    unwritten: Vec<u8>,
    unread: u64,
    is_reading: bool,
    next: Option<(Version, OrderFacts)>,
}

impl Queue {
    pub fn new(spill: Box<dyn Spill>) -> Self {
        Self { spill: BufReader::new(spill), unwritten: Vec::new(), unread: 0, is_reading: false, next: None }
    }

    pub fn push(&mut self, version: Version, facts: &OrderFacts) -> io::Result<()> {
        if self.is_reading {
            return Err(crate::rows::invalid("the tables are out of order".to_owned()));
        }
        let bytes = encode(&(version, facts));
        self.unwritten.extend((bytes.len() as u32).to_le_bytes());
        self.unwritten.extend(bytes);
        self.unread += 1;
        if self.unwritten.len() >= WRITE_BYTES { self.write() } else { Ok(()) }
    }

    /// Takes the facts of the order at this version, or returns the default if none were pushed for the order.
    pub fn take(&mut self, order: Version) -> io::Result<OrderFacts> {
        if !self.is_reading {
            self.write()?;
            self.spill.rewind().map_err(unusable)?;
            self.is_reading = true;
        }
        while self.unread > 0 && self.next.as_ref().is_none_or(|(version, _)| *version < order) {
            self.next = Some(self.read().map_err(unusable)?);
            self.unread -= 1;
        }
        Ok(self.next.take_if(|(version, _)| *version == order).map(|(_, facts)| facts).unwrap_or_default())
    }

    fn write(&mut self) -> io::Result<()> {
        self.spill.get_mut().write_all(&self.unwritten).map_err(unusable)?;
        self.unwritten.clear();
        Ok(())
    }

    fn read(&mut self) -> io::Result<(Version, OrderFacts)> {
        let mut length = [0; 4];
        self.spill.read_exact(&mut length)?;
        let mut bytes = Vec::with_capacity(64);
        self.spill.by_ref().take(u32::from_le_bytes(length).into()).read_to_end(&mut bytes)?;
        decode(&bytes)
    }
}

fn unusable(error: io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("a temporary file cannot be used ({error}): check free space and permissions"))
}
