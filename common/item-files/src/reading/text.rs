//! Decodes a file to UTF-8, from UTF-8 or UTF-16, with or without a byte-order mark.
//!
//! Invalid UTF-8 is passed on, so that errors can name the value that contains it.

use std::{
    fmt,
    io::{ErrorKind, Read},
};

use encoding_rs::{Decoder, DecoderResult, Encoding, UTF_16BE, UTF_16LE};

/// The size of the read buffer.
const BUFFER: usize = 8 << 10;
/// How many bytes are used to detect the type of a file.
const BEGINNING: usize = 128;
const UTF8_MARK: &[u8] = b"\xEF\xBB\xBF";

pub struct Text<R> {
    source: R,
    raw: Vec<u8>,
    /// The start of the unconsumed bytes in `raw`, which end at `to`.
    from: usize,
    to: usize,
    has_ended: bool,
    /// The decoder for a UTF-16 file. `None` for UTF-8, which is passed through.
    decoder: Option<Decoder>,
    decoded: Vec<u8>,
    /// The number of bytes of `decoded` that have been consumed.
    at: usize,
    /// Whether the whole file is decoded.
    is_decoded: bool,
    is_broken: bool,
}

impl<R> fmt::Debug for Text<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes buffered", self.to - self.from)
    }
}

impl<R: Read> Text<R> {
    /// Reads the first bytes of `source` to detect its encoding. Fails for files that are not text, such as workbooks.
    pub fn new(source: R) -> Result<Self, String> {
        let mut text = Self {
            source,
            raw: vec![0; BUFFER],
            from: 0,
            to: 0,
            has_ended: false,
            decoder: None,
            decoded: Vec::new(),
            at: 0,
            is_decoded: false,
            is_broken: false,
        };
        while text.to < BEGINNING && !text.has_ended {
            text.read_more()?;
        }
        let (encoding, mark) = recognise(&text.raw[..text.to])?;
        text.from = mark;
        text.decoder = encoding.map(Encoding::new_decoder_without_bom_handling);
        Ok(text)
    }

    /// The underlying reader of the file.
    pub fn source(&self) -> &R {
        &self.source
    }

    /// Returns the next buffered bytes of UTF-8, reading more if needed. The result is empty at the end of the file.
    pub fn fill(&mut self) -> Result<&[u8], String> {
        if self.decoder.is_some() {
            self.decode()?;
            return Ok(&self.decoded[self.at..]);
        }
        self.refill()?;
        Ok(&self.raw[self.from..self.to])
    }

    pub fn consume(&mut self, count: usize) {
        if self.decoder.is_some() { self.at += count } else { self.from += count }
    }

    /// Reads from the source again if all bytes of `raw` are consumed.
    fn refill(&mut self) -> Result<(), String> {
        if self.from == self.to && !self.has_ended {
            self.from = 0;
            self.to = 0;
            self.read_more()?;
        }
        Ok(())
    }

    fn read_more(&mut self) -> Result<(), String> {
        let count = loop {
            match self.source.read(&mut self.raw[self.to..]) {
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                other => break other.map_err(|error| format!("the file cannot be read: {error}"))?,
            }
        };
        self.to += count;
        self.has_ended = count == 0;
        Ok(())
    }

    fn decode(&mut self) -> Result<(), String> {
        while self.at == self.decoded.len() && !self.is_decoded {
            if self.is_broken {
                return Err("the file is not UTF-16 throughout: save the file as UTF-8".to_owned());
            }
            self.refill()?;
            let Some(decoder) = &mut self.decoder else { break };
            self.at = 0;
            // Two bytes of UTF-16 become at most three of UTF-8.
            self.decoded.resize(2 * BUFFER, 0);
            let input = &self.raw[self.from..self.to];
            let (result, read, written) =
                decoder.decode_to_utf8_without_replacement(input, &mut self.decoded, self.has_ended);
            self.from += read;
            self.decoded.truncate(written);
            self.is_broken = matches!(result, DecoderResult::Malformed(..));
            self.is_decoded = self.has_ended && result == DecoderResult::InputEmpty;
        }
        Ok(())
    }
}

/// Detects a file type by its first bytes. Returns the kind of UTF-16, or `None` for UTF-8, and the length of the
/// byte-order mark.
fn recognise(beginning: &[u8]) -> Result<(Option<&'static Encoding>, usize), String> {
    let has = |bytes: &[u8]| beginning.windows(bytes.len()).any(|window| window == bytes);
    let what = match beginning {
        [b'P', b'K', 3, 4, ..] if has(b"opendocument") => "a LibreOffice workbook: save it as CSV",
        [b'P', b'K', 3, 4, ..] if has(b".csv") || has(b".txt") => "a ZIP archive: take the file out of it",
        [b'P', b'K', 3, 4, ..] | [0xD0, 0xCF, 0x11, 0xE0, ..] => "an Excel workbook: save it as CSV",
        // The first record of an Excel 2 to 5 file, which lacks the container format of later versions.
        [9, 0 | 2 | 4 | 8, 4..=16, 0, ..] if beginning[2] < b'\t' || beginning[1] > 0 => {
            "an old Excel format: save it as .xlsx"
        }
        [0x1F, 0x8B, ..] => "compressed by gzip: unpack it",
        [b'%', b'P', b'D', b'F', ..] => "a PDF document: give a CSV file",
        [0xFF, 0xFE, 0, 0, ..] | [0, 0, 0xFE, 0xFF, ..] => "in UTF-32: save it as UTF-8",
        [0xFF, 0xFE, ..] => return Ok((Some(UTF_16LE), 2)),
        [0xFE, 0xFF, ..] => return Ok((Some(UTF_16BE), 2)),
        // UTF-16 without a byte-order mark: the header is ASCII, so every second byte is zero.
        [1..=255, 0, 1..=255, 0, ..] => return Ok((Some(UTF_16LE), 0)),
        [0, 1..=255, 0, 1..=255, ..] => return Ok((Some(UTF_16BE), 0)),
        _ => return Ok((None, if beginning.starts_with(UTF8_MARK) { UTF8_MARK.len() } else { 0 })),
    };
    Err(format!("this is {what}"))
}
