//! The compression of backups. They use zstd, so `zstd -d` produces the uncompressed file. Snapshots, and the backups
//! of earlier releases, are not compressed.

use std::io::{self, BufReader, Chain, Cursor, Read, Write};

use catalog_model::frame;
use zstd::{Decoder, Encoder};

/// The first bytes of a zstd frame. An uncompressed file cannot begin with them, because they would be an impossibly
/// large frame length.
const MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];
/// The zstd compression level: the fastest of the regular levels, because a backup shares its machine with a running
/// store.
const LEVEL: i32 = 1;
/// The first snapshot format whose backups are compressed. Every release that reads this format can also decompress
/// them.
const FIRST_COMPRESSED_FORMAT: u8 = 8;

/// A zstd writer. [`Encoder::finish`] must be called at the end, and appends a checksum.
pub type Compressor<W> = Encoder<'static, W>;

/// A [`Compressor`] that writes to `output`.
pub fn compressor<W: Write>(output: W) -> io::Result<Compressor<W>> {
    let mut encoder = Encoder::new(output, LEVEL)?;
    encoder.include_checksum(true)?;
    Ok(encoder)
}

/// Reads what a [`Compressor`] wrote.
pub fn decompressor<R: Read>(input: R) -> io::Result<impl Read> {
    Decoder::new(input)
}

/// Writes a snapshot file as a backup, compressed if its format allows that. It stays uncompressed while the group can
/// still roll back to a release that reads only uncompressed files.
pub enum BackupWriter<W: Write> {
    Plain(W),
    Compressed(Compressor<W>),
}

impl<W: Write> BackupWriter<W> {
    /// Creates a writer for the snapshot file whose first bytes are `start`. Those bytes only decide whether to
    /// compress, and are not written.
    pub fn new(output: W, start: &[u8]) -> io::Result<Self> {
        // The format is the first byte of the header's payload.
        let is_compressed = start.get(frame::HEADER).is_some_and(|format| *format >= FIRST_COMPRESSED_FORMAT);
        if is_compressed { compressor(output).map(Self::Compressed) } else { Ok(Self::Plain(output)) }
    }

    /// Writes the next bytes of the uncompressed file. The first call must start at the file's first byte.
    pub fn write_all(&mut self, bytes: &[u8]) -> io::Result<()> {
        match self {
            Self::Plain(output) => output.write_all(bytes),
            Self::Compressed(encoder) => encoder.write_all(bytes),
        }
    }

    pub fn finish(self) -> io::Result<W> {
        match self {
            Self::Plain(output) => Ok(output),
            Self::Compressed(encoder) => encoder.finish(),
        }
    }
}

/// A reader that yields the bytes already read from the start of a file, followed by the rest of that file.
type Rewound<R> = Chain<Cursor<Vec<u8>>, R>;

/// Reads the uncompressed content of a file that may or may not be compressed.
pub(crate) enum Content<R> {
    Plain(Rewound<R>),
    Compressed(Decoder<'static, BufReader<Rewound<R>>>),
}

impl<R: Read> Content<R> {
    pub fn of(mut file: R) -> io::Result<Self> {
        let mut start = Vec::new();
        file.by_ref().take(MAGIC.len() as u64).read_to_end(&mut start)?;
        let is_compressed = start == MAGIC;
        let file = Cursor::new(start).chain(file);
        if is_compressed { Decoder::new(file).map(Self::Compressed) } else { Ok(Self::Plain(file)) }
    }

    /// Reads uncompressed bytes into `buffer`. The outer error is an I/O error, and the inner error describes why the
    /// file cannot be decompressed.
    pub fn read(&mut self, buffer: &mut [u8]) -> io::Result<Result<usize, String>> {
        match self {
            Self::Plain(file) => file.read(buffer).map(Ok),
            Self::Compressed(decoder) => match decoder.read(buffer) {
                Err(error) if error.raw_os_error().is_none() => Ok(Err(error.to_string())),
                read => read.map(Ok),
            },
        }
    }
}

impl<R> std::fmt::Debug for Content<R> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(if matches!(self, Self::Plain(_)) { "Plain" } else { "Compressed" })
    }
}
