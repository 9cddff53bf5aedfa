//! Decodes a file as it is read: UTF-8, or the Unicode encoding that its byte-order mark names.

use std::{
    fmt,
    io::{self, BufRead, BufReader, Chain, Cursor, ErrorKind, Read},
};

use encoding_rs::{Decoder, DecoderResult, Encoding, UTF_8};

/// The size of the buffer for decoded text.
const BUFFER: usize = 16 << 10;
/// How many bytes are used to name the type of a file that is not text.
const BEGINNING: usize = 128;

pub struct Text<R> {
    source: BufReader<Chain<Cursor<Vec<u8>>, R>>,
    decoder: Decoder,
    decoded: String,
    /// The number of bytes of `decoded` that have been consumed.
    at: usize,
    /// Set once the decoder has reached the end of the file, or bytes that it cannot decode.
    end: Option<Result<(), String>>,
}

impl<R> fmt::Debug for Text<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes buffered", self.decoded.len() - self.at)
    }
}

impl<R: Read> Text<R> {
    /// Fails for files that are not text, such as workbooks.
    pub fn new(mut source: R) -> Result<Self, String> {
        let mut beginning = Vec::new();
        source.by_ref().take(BEGINNING as u64).read_to_end(&mut beginning).map_err(unreadable)?;
        refuse_other_types(&beginning)?;
        let source = BufReader::new(Cursor::new(beginning).chain(source));
        Ok(Self { source, decoder: UTF_8.new_decoder(), decoded: String::with_capacity(BUFFER), at: 0, end: None })
    }

    /// Returns the next buffered bytes of UTF-8, reading more if needed. The result is empty at the end of the file.
    /// All text before an error is returned first, so that the caller knows the error's line.
    pub fn fill(&mut self) -> Result<&[u8], String> {
        while self.at == self.decoded.len() {
            if let Some(end) = &self.end {
                return end.clone().map(|()| &[][..]);
            }
            let bytes = match self.source.fill_buf() {
                Err(error) if error.kind() == ErrorKind::Interrupted => continue,
                other => other.map_err(unreadable)?,
            };
            let is_last = bytes.is_empty();
            self.decoded.clear();
            self.at = 0;
            let (result, read) = self.decoder.decode_to_string_without_replacement(bytes, &mut self.decoded, is_last);
            self.source.consume(read);
            self.end = match result {
                DecoderResult::Malformed(..) => Some(Err(malformed(self.decoder.encoding()))),
                _ => is_last.then_some(Ok(())),
            };
        }
        Ok(&self.decoded.as_bytes()[self.at..])
    }

    pub fn consume(&mut self, count: usize) {
        self.at += count;
    }
}

/// Whether all of `source` is Unicode text.
pub fn is_unicode(source: impl Read) -> bool {
    let Ok(mut text) = Text::new(source) else { return false };
    loop {
        match text.fill().map(<[u8]>::len) {
            Ok(0) => return true,
            Ok(count) => text.consume(count),
            Err(_) => return false,
        }
    }
}

/// The message for text that is not valid in `encoding`.
pub fn malformed(encoding: &'static Encoding) -> String {
    format!("the text is not {}: choose its encoding, or save the file as UTF-8", encoding.name())
}

fn unreadable(error: io::Error) -> String {
    format!("the file cannot be read: {error}")
}

/// Fails with the name of a file's type, if its first bytes show that it cannot be read as text.
pub fn refuse_other_types(file: &[u8]) -> Result<(), String> {
    let beginning = &file[..file.len().min(BEGINNING)];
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
        _ => return Ok(()),
    };
    Err(format!("this is {what}"))
}
