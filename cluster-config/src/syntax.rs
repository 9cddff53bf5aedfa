//! Parses TOML, and points out look-alike characters, such as typographic quotes, that come from pasting from a web
//! page.

use serde::de::DeserializeOwned;

/// Parses a hand-edited TOML file. If the line with the error has a look-alike character, the error says so.
pub fn parse<T: DeserializeOwned>(text: &str) -> Result<T, String> {
    toml::from_str(text).map_err(|error| match error.span().and_then(|span| look_alike(text, span.start)) {
        Some(hint) => format!("{hint}\n{error}"),
        None => error.to_string(),
    })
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
