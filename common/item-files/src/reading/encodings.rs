//! Decodes a whole file, and asks for its encoding if it is not Unicode. The encoding is never guessed, because most
//! bytes are valid text in several encodings.

use std::borrow::Cow;

use encoding_rs::{
    BIG5, EUC_KR, Encoding, GBK, MACINTOSH, SHIFT_JIS, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1250, WINDOWS_1251,
    WINDOWS_1252, WINDOWS_1253,
};

use crate::{Code, Faults, Remedy, Unreadable, messages::escaping::shown, reading::text};

/// The encodings that the question offers. `--encoding` accepts others too.
const COMMON: [&Encoding; 9] =
    [WINDOWS_1252, WINDOWS_1250, WINDOWS_1251, WINDOWS_1253, MACINTOSH, SHIFT_JIS, GBK, BIG5, EUC_KR];
/// How many of a line's words the question shows.
const EXAMPLES: usize = 3;
/// How many bytes are searched for the control characters of a binary file.
const BEGINNING: usize = 512;

/// Decodes `bytes` in the encoding that their byte-order mark names, or else in `named`, or else as UTF-8.
pub fn decode<'a>(bytes: &'a [u8], named: Option<&'static Encoding>) -> Result<Cow<'a, str>, Faults> {
    let refuse = |line, why| Faults::from(Unreadable { line, why });
    if named.is_none() {
        text::refuse_other_types(bytes).map_err(|why| refuse(1, why))?;
        ask_about_utf16(bytes)?;
    }
    let (decoded, used, has_errors) = named.unwrap_or(UTF_8).decode(bytes);
    if !has_errors {
        return Ok(decoded);
    }
    if used != UTF_8 || bytes.starts_with("\u{feff}".as_bytes()) {
        let before = decoded.split(char::REPLACEMENT_CHARACTER).next().unwrap_or_default();
        return Err(refuse(line_after(before.as_bytes()), text::malformed(used)));
    }
    if bytes.iter().take(BEGINNING).any(|byte| (1..=8).contains(byte)) {
        return Err(refuse(1, "this is neither text nor a workbook that can be read: save it as .xlsx or CSV".into()));
    }
    let valid = &bytes[..Encoding::utf8_valid_up_to(bytes)];
    let start = valid.iter().rposition(is_line_end).map_or(0, |end| end + 1);
    let line = bytes[start..].split(is_line_end).next().unwrap_or_default();
    Err(question(line_after(valid), text::malformed(UTF_8), line))
}

/// Asks which encoding a file has, by showing the words of its line `text` in each encoding that can have them.
pub fn question(line: u64, why: String, text: &[u8]) -> Faults {
    // Splitting at bytes below `@` is safe: none of the offered encodings uses such a byte inside a multi-byte
    // character.
    let words = Vec::from_iter(text.split(|byte| *byte < b'@').filter(|word| !word.is_ascii()).take(EXAMPLES));
    let remedies = COMMON.into_iter().filter_map(|encoding| {
        let read = |word| encoding.decode_without_bom_handling_and_without_replacement(word).map(|word| shown(&word));
        let examples = words.iter().copied().map(read).collect::<Option<_>>()?;
        Some(Remedy { examples, ..Remedy::new("encoding", encoding.name().to_lowercase(), "if this text is right") })
    });
    Faults::question(Code::Encoding, line, why, remedies.collect())
}

/// Asks about text that begins with ASCII in UTF-16, in which every second byte is zero, but has no byte-order mark.
fn ask_about_utf16(bytes: &[u8]) -> Result<(), Faults> {
    let encoding = match bytes {
        [1..=127, 0, 1..=127, 0, ..] => UTF_16LE,
        [0, 1..=127, 0, 1..=127, ..] => UTF_16BE,
        _ => return Ok(()),
    };
    let (start, _) = encoding.decode_without_bom_handling(&bytes[..bytes.len().min(BEGINNING)]);
    let examples = start.lines().take(1).map(shown).collect();
    let remedy =
        Remedy { examples, ..Remedy::new("encoding", encoding.name().to_lowercase(), "if this text is right") };
    let why = "this is UTF-16 without a byte-order mark: choose its encoding, or save the file as UTF-8";
    Err(Faults::question(Code::Encoding, 1, why.to_owned(), vec![remedy]))
}

fn is_line_end(byte: &u8) -> bool {
    matches!(byte, b'\r' | b'\n')
}

/// The number of the line that continues after `text`.
fn line_after(text: &[u8]) -> u64 {
    let ends = text.iter().filter(|byte| is_line_end(byte)).count();
    let pairs = text.windows(2).filter(|pair| *pair == b"\r\n").count();
    (1 + ends - pairs) as u64
}
