//! Parses TOML with short errors, and points out look-alike characters, such as typographic quotes, that come from
//! pasting from a web page.

use serde::de::DeserializeOwned;

/// The most characters of an error message. That is enough for the list of all keys that a layout may have.
const MAX_ERROR_CHARS: usize = 1500;

/// Parses a hand-edited TOML file. If the line with the error has a look-alike character, the error says so.
pub fn parse<T: DeserializeOwned>(text: &str) -> Result<T, String> {
    toml::from_str(text).map_err(|error| {
        let mut message = error.to_string();
        if message.len() > MAX_ERROR_CHARS {
            // The first line has the position. The next ones quote the file's line, which is too long to help.
            message = format!("{}: {}", message.lines().next().unwrap_or_default(), error.message());
        }
        let hint = error.span().and_then(|span| look_alike(text, span.start));
        shorten(&hint.map_or_else(|| message.clone(), |hint| format!("{hint}\n{message}")))
    })
}

/// Leaves out the middle of a message that quotes a very long key or value. Its start has the position, and its end the
/// advice.
pub(crate) fn shorten(message: &str) -> String {
    let count = message.chars().count();
    if count <= MAX_ERROR_CHARS {
        return message.to_owned();
    }
    let start = String::from_iter(message.chars().take(MAX_ERROR_CHARS / 6));
    let end = String::from_iter(message.chars().skip(count - MAX_ERROR_CHARS / 2));
    format!("{start}…{end}")
}

fn look_alike(text: &str, offset: usize) -> Option<String> {
    let row = text.bytes().take(offset).filter(|byte| *byte == b'\n').count();
    let line = text.trim_start_matches('\u{feff}').lines().nth(row)?;
    line.chars().take_while(|c| *c != '#').enumerate().find_map(|(column, c)| {
        let (name, remedy) = match c {
            '\u{a0}' | '\u{2007}' | '\u{202f}' => ("a no-break space", "type a plain space"),
            '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{feff}' => ("an invisible character", "delete it"),
            '\u{2018}'..='\u{201f}' => ("a typographic quote", "type a straight one"),
            _ if c.is_whitespace() && !c.is_ascii() => ("a typographic space", "type a plain space"),
            _ => return None,
        };
        Some(format!("line {}, column {} has {name} (U+{:04X}): {remedy}", row + 1, column + 1, u32::from(c)))
    })
}

#[cfg(test)]
mod tests {
    use crate::Layout;

    #[test]
    fn pasted_characters_are_named() {
        let error = |line| Layout::parse(&format!("# a\u{a0}shop\n{line}"), "a.toml".as_ref()).unwrap_err().to_string();
        for (line, hint) in [
            ("cluster =\u{a0}\"shop\"", "line 2, column 10 has a no-break space (U+00A0)"),
            ("\u{a0}\u{a0}queue = 1", "line 2, column 1 has a no-break space"),
            ("cluster = “shop”", "a typographic quote (U+201C)"),
            ("queue = 1\u{200b}", "an invisible character (U+200B)"),
        ] {
            assert!(error(line).contains(hint), "{}", error(line));
        }
        assert!(!error("queue = x # a\u{a0}comment").contains("U+"));
    }
}
