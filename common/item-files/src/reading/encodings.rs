//! Builds the question that asks the user for the encoding of a file that does not declare one.

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{BIG5, EUC_KR, GBK, MACINTOSH, SHIFT_JIS, WINDOWS_1250, WINDOWS_1251, WINDOWS_1252, WINDOWS_1253};

use crate::{Faults, Remedy, messages::escaping::shown};

/// The maximum number of non-ASCII words that are sampled to compare encodings.
const MAX_WORDS: usize = 1000;
const EXAMPLES: usize = 3;

/// Asks which encoding `text` has, with the likeliest encoding first. An encoding is suggested only for Western text,
/// in which a wrong letter is easy to spot.
pub fn question(line: u64, why: String, text: &[u8]) -> Faults {
    // Splitting at bytes below `@` is safe: none of the offered encodings uses such a byte inside a multi-byte
    // character.
    let words: Vec<_> = text.split(|byte| *byte < b'@').filter(|word| !word.is_ascii()).take(MAX_WORDS).collect();
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(&[words.join(&b' '), b" ".to_vec()].concat(), true);
    let guess = detector.guess(None, Utf8Detection::Deny);
    let read = |encoding: &'static encoding_rs::Encoding| -> Option<Vec<_>> {
        words.iter().map(|word| encoding.decode_without_bom_handling_and_without_replacement(word)).collect()
    };
    let is_western = read(guess) == read(WINDOWS_1252);
    let encodings = if is_western {
        vec![WINDOWS_1252, WINDOWS_1250, MACINTOSH]
    } else {
        vec![guess, WINDOWS_1252, WINDOWS_1250, WINDOWS_1251, WINDOWS_1253, MACINTOSH, SHIFT_JIS, GBK, BIG5, EUC_KR]
    };
    let mut remedies = Vec::new();
    let mut readings = Vec::new();
    for encoding in encodings {
        let Some(reading) = read(encoding).filter(|reading| !readings.contains(reading)) else { continue };
        let examples = reading.iter().take(EXAMPLES).map(|word| shown(word)).collect();
        let remedy = Remedy::new("--encoding", encoding.name().to_lowercase(), "if this text is right");
        remedies.push(Remedy { examples, ..remedy.suggested(is_western && encoding == WINDOWS_1252) });
        readings.push(reading);
    }
    Faults::question(line, why, remedies)
}
