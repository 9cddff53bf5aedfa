//! Backups are compressed with zstd, so `zstd -d` gives the plain file. Snapshots and the backups of earlier releases are plain.

use std::io::{self, BufReader, Chain, Cursor, Read, Write};

use catalog_model::frame;
use zstd::{Decoder, Encoder};

/// The first bytes of a zstd frame. As the length of a plain file's first frame they would be far too great.
const MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];
/// The fastest of the ordinary levels: a backup shares its machine with a store that sells.
const LEVEL: i32 = 1;
/// All releases that read this format also read compressed files.
const FIRST_COMPRESSED_FORMAT: u8 = 8;

/// Compresses what is written to it, and adds a checksum at [`Encoder::finish`].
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

/// Writes a plain file as a backup. While a group can go back to a release that reads only plain files, it stays plain.
pub enum BackupWriter<W: Write> {
    Plain(W),
    Compressed(Compressor<W>),
}

impl<W: Write> BackupWriter<W> {
    /// For the plain file that begins with `start`.
    pub fn new(output: W, start: &[u8]) -> io::Result<Self> {
        // The format is the first byte of the header's payload.
        let is_compressed = start.get(frame::HEADER).is_some_and(|format| *format >= FIRST_COMPRESSED_FORMAT);
        if is_compressed { compressor(output).map(Self::Compressed) } else { Ok(Self::Plain(output)) }
    }

    /// Writes the next bytes of the plain file, from its start on.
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

/// A file whose first bytes were read, with those put back.
type Rewound<R> = Chain<Cursor<Vec<u8>>, R>;

/// The plain content of a file of either kind.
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

    /// As [`Read::read`]. The inner error says why the file cannot be decompressed.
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
