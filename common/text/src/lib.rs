//! Formats text, numbers and times for terminals and logs. Control characters in text from users and other servers are
//! escaped, such as `\u{1b}`.

pub mod utc;

use std::{borrow::Cow, fmt::Write};

/// Escapes the characters in `text` that could control a terminal, including line breaks.
pub fn shown(text: &str) -> Cow<'_, str> {
    written_out(text, |c| is_active(c).then(|| c.escape_default().to_string()))
}

/// Escapes the characters in `text` that could control a terminal, but keeps line breaks.
pub fn shown_lines(text: &str) -> Cow<'_, str> {
    // A fast path for the log of sales, which writes many lines at once. `fold` has no early exit, so it is vectorized.
    if text.bytes().fold(true, |is_plain, byte| is_plain & matches!(byte, b' '..=b'~' | b'\n')) {
        return Cow::Borrowed(text);
    }
    written_out(text, |c| (is_active(c) && c != '\n').then(|| c.escape_default().to_string()))
}

/// Escapes the characters in a JSON document that could control a terminal. They occur only inside strings, so the
/// document still parses to the same value.
pub fn shown_json(text: &str) -> Cow<'_, str> {
    written_out(text, |c| (is_active(c) && !c.is_ascii_whitespace()).then(|| format!("\\u{:04x}", u32::from(c))))
}

/// Quotes a word for a shell, if necessary. Unlike shlex, it leaves `--key=k` as people type it.
pub fn shell_word(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "-_./:=,@%+".contains(c);
    if !word.is_empty() && word.chars().all(plain) {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}

/// Formats `numbers` for a message, such as `1, 4, 9`. A long list is cut off with a count of the rest.
pub fn first_of(numbers: &[u64]) -> String {
    const SHOWN: usize = 100;
    let first = numbers.iter().take(SHOWN).map(u64::to_string).collect::<Vec<_>>().join(", ");
    if numbers.len() > SHOWN { format!("{first} and {} more", numbers.len() - SHOWN) } else { first }
}

/// Formats `number` with thousands separators, such as `1,000,000`.
pub fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (place, digit) in digits.chars().enumerate() {
        if place > 0 && (digits.len() - place).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// Whether `c` could control a terminal. Control characters move the cursor, set colours and issue commands.
/// Unicode's separators break lines, and bidirectional overrides and isolates reorder the text after them. Plain
/// direction marks count as ordinary text.
fn is_active(c: char) -> bool {
    c.is_control() || matches!(c, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

fn written_out(text: &str, instead: impl Fn(char) -> Option<String>) -> Cow<'_, str> {
    // A fast path, because every sale is logged: the UTF-8 form of each character to escape contains one of these
    // bytes.
    if !text.bytes().any(|byte| byte < b' ' || matches!(byte, 0x7f | 0xc2 | 0xe2)) {
        return Cow::Borrowed(text);
    }
    let mut shown = String::new();
    let mut copied = 0;
    for (at, c) in text.char_indices() {
        if let Some(instead) = instead(c) {
            // Writing to a string cannot fail.
            let _ = write!(shown, "{}{instead}", &text[copied..at]);
            copied = at + c.len_utf8();
        }
    }
    if copied == 0 { Cow::Borrowed(text) } else { Cow::Owned(shown + &text[copied..]) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_would_do_something_is_written_out_and_all_else_stays() {
        for (text, shown_as) in [
            ("Günter's 20 °C – 日本 \u{200f}א", "Günter's 20 °C – 日本 \u{200f}א"),
            ("\u{1b}[2J\u{7f}\r\t", "\\u{1b}[2J\\u{7f}\\r\\t"),
            ("a\u{9b}31mb\u{85}\u{2028}", "a\\u{9b}31mb\\u{85}\\u{2028}"),
            ("a\u{202e}txt.exe\u{2066}b\u{2069}", "a\\u{202e}txt.exe\\u{2066}b\\u{2069}"),
        ] {
            assert_eq!(shown(text), shown_as);
            assert_eq!(shown_lines(text), shown_as);
            assert_eq!(shown(shown_as), shown_as);
        }
        assert_eq!(shown("one\ntwo"), "one\\ntwo");
        assert_eq!(shown_lines("one\ntwo"), "one\ntwo");
    }

    #[test]
    fn a_shell_reads_a_quoted_word_as_it_was() {
        for word in ["", "plain", "a b", "it's", "\"$(id)\" `id` \\", "~", "a=b,c", "*", "!x ^y", "one\ntwo", "Günter"]
        {
            let script = format!("printf '[%s]' {}", shell_word(word));
            let output = std::process::Command::new("sh").args(["-c", &script]).output().expect("a shell");
            assert_eq!(String::from_utf8_lossy(&output.stdout), format!("[{word}]"));
        }
    }

    #[test]
    fn json_is_the_same_value_without_a_character_that_does_something() {
        let every: String = (0..0x2100).filter_map(char::from_u32).collect();
        let value = serde_json::json!({ every.as_str(): [every, 1] });
        for text in [serde_json::to_string(&value), serde_json::to_string_pretty(&value)] {
            let text = text.expect("text is JSON");
            let shown = shown_json(&text);
            assert!(!shown.chars().any(|c| is_active(c) && c != '\n'), "{shown}");
            assert_eq!(serde_json::from_str::<serde_json::Value>(&shown).expect("JSON"), value);
        }
    }
}
