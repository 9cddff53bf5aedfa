//! The compression of backups. They use zstd, so `zstd -d` produces the uncompressed file. Snapshots, and the backups
//! that 1.0.0 and earlier wrote, are not compressed.

use std::io::{self, BufReader, Chain, Cursor, Read, Write};

use zstd::{Decoder, Encoder};

/// The first bytes of a zstd frame. An uncompressed file cannot begin with them, because they would be an impossibly
/// large frame length.
const MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];
/// The zstd compression level: the fastest of the regular levels, because a backup shares its machine with a running
/// store.
const LEVEL: i32 = 1;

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
