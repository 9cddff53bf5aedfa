//! Reads a snapshot or backup row by row, using little memory. A damaged or truncated file yields an error with the
//! byte offset.

use std::io::{self, Read};

use bytes::{Buf, Bytes, BytesMut};
use catalog_model::{
    encoding::decode,
    frame::{Frame, invalid, take_frame},
};
use catalog_rules::rows::{Hashes, Table};

use crate::{HEADER, OLDEST_FORMAT, ROWS, TRAILER, compression::Content};

#[derive(Debug)]
pub struct Reader<R> {
    frames: Frames<R>,
    header: Bytes,
    items: Option<u128>,
    rows: u64,
    done: bool,
}

/// Rows of one table, in the order of their keys.
#[derive(Debug)]
pub struct Rows {
    pub table: Table,
    bytes: Bytes,
}

impl<R: Read> Reader<R> {
    pub fn new(file: R) -> io::Result<Self> {
        let mut frames = Frames { file: Content::of(file)?, buffer: BytesMut::new(), at: 0 };
        match frames.next() {
            Ok(Some(Frame { kind: HEADER, payload })) => {
                Ok(Self { frames, header: payload, items: None, rows: 0, done: false })
            }
            Err(error) if error.kind() != io::ErrorKind::InvalidData => Err(error),
            Err(error) if matches!(frames.file, Content::Compressed(_)) => Err(error),
            _ => Err(invalid("does not begin like a snapshot or backup (check that it is the right file)")),
        }
    }

    /// The payload of the first frame: a [`Header`](crate::Header).
    pub fn header(&self) -> &[u8] {
        &self.header
    }

    /// The hash of the item rows, from the file's trailer. `None` until the trailer has been read, and for files of
    /// format 2.
    pub fn items(&self) -> Option<u128> {
        self.items
    }

    /// Reads the next block of rows. Returns `None` at the end of the file, after verifying the trailer.
    pub fn next_rows(&mut self) -> io::Result<Option<Rows>> {
        if self.done {
            return Ok(None);
        }
        let at = self.frames.at;
        match self.frames.next()? {
            Some(Frame { kind: ROWS, payload: mut bytes }) => {
                if bytes.len() < 5 {
                    return Err(damaged(at, "a block of rows is too short"));
                }
                let table = table(bytes.get_u8()).ok_or_else(|| damaged(at, "the rows belong to an unknown table"))?;
                self.rows += u64::from(bytes.get_u32_le());
                Ok(Some(Rows { table, bytes }))
            }
            Some(Frame { kind: TRAILER, payload }) => {
                let rows: u64 = if self.header.first().is_some_and(|format| u32::from(*format) == OLDEST_FORMAT) {
                    decode(&payload)?
                } else {
                    let (rows, items) = decode(&payload)?;
                    self.items = Some(items);
                    rows
                };
                if rows != self.rows || !self.frames.is_at_end()? {
                    return Err(damaged(at, "the end of the file does not match the rows before it"));
                }
                self.done = true;
                Ok(None)
            }
            Some(frame) => Err(damaged(at, &format!("a block has the unexpected type {}", frame.kind))),
            None => Err(damaged(at, "the rest of the file is missing")),
        }
    }

    /// Reads all rows, and checks them against the hashes in the header.
    pub fn verify(&mut self, claimed: Hashes) -> io::Result<()> {
        self.verify_with(claimed, |_, _, _| Ok(()))
    }

    /// Reads all rows, passes each row to `inspect`, and checks the rows against the `claimed` hashes from the header.
    pub(crate) fn verify_with(
        &mut self,
        claimed: Hashes,
        mut inspect: impl FnMut(Table, &[u8], &[u8]) -> io::Result<()>,
    ) -> io::Result<()> {
        let mut hashes = Hashes::default();
        while let Some(rows) = self.next_rows()? {
            let table = rows.table;
            for row in rows {
                let (key, value) = row?;
                hashes.add(table, &key, &value);
                inspect(table, &key, &value)?;
            }
        }
        // Compare the item rows with the trailer's hash. The header's hash also covers the stock changes of recent
        // orders, which the rows in the file may lack.
        let claimed = Hashes { items: self.items.unwrap_or(claimed.items), ..claimed };
        if hashes == claimed { Ok(()) } else { Err(invalid("is damaged: its rows do not match their recorded hashes")) }
    }
}

impl Iterator for Rows {
    type Item = io::Result<(Bytes, Bytes)>;

    /// The next key and value.
    fn next(&mut self) -> Option<Self::Item> {
        if self.bytes.is_empty() {
            return None;
        }
        let mut piece = || {
            (self.bytes.len() >= 4)
                .then(|| self.bytes.get_u32_le() as usize)
                .filter(|length| *length <= self.bytes.len())
                .map(|length| self.bytes.split_to(length))
        };
        let row = piece().zip(piece());
        Some(row.ok_or_else(|| invalid("is damaged: a row is truncated")))
    }
}

#[derive(Debug)]
struct Frames<R> {
    file: Content<R>,
    buffer: BytesMut,
    /// The byte offset of the next frame in the uncompressed content.
    at: u64,
}

impl<R: Read> Frames<R> {
    fn next(&mut self) -> io::Result<Option<Frame>> {
        loop {
            let before = self.buffer.len();
            if let Some(frame) = take_frame(&mut self.buffer).map_err(|error| damaged(self.at, &error.to_string()))? {
                self.at += (before - self.buffer.len()) as u64;
                return Ok(Some(frame));
            }
            let mut bytes = [0; 64 << 10];
            match self.read(&mut bytes)? {
                0 if self.buffer.is_empty() => return Ok(None),
                0 => return Err(damaged(self.at, "the rest of the file is missing")),
                read => self.buffer.extend_from_slice(&bytes[..read]),
            }
        }
    }

    fn is_at_end(&mut self) -> io::Result<bool> {
        Ok(self.buffer.is_empty() && self.read(&mut [0])? == 0)
    }

    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        self.file.read(bytes)?.map_err(|why| damaged(self.at, &why))
    }
}

fn damaged(at: u64, what: &str) -> io::Error {
    invalid(format!("is damaged at byte {at}: {what}"))
}

fn table(tag: u8) -> Option<Table> {
    Table::in_snapshots().find(|table| *table as u8 == tag)
}
