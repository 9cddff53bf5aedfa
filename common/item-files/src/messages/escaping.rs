//! Makes a file's texts safe to show in messages.

/// Shortens a text for a message, and escapes everything that could control a terminal.
pub fn shown(text: &str) -> String {
    escaped(&text.chars().take(40).collect::<String>())
}

/// Escapes everything in `text` that could control a terminal.
pub fn escaped(text: &str) -> String {
    let is_obeyed = |c: char| {
        c.is_control() || matches!(c, '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
    };
    let mut shown = String::new();
    for c in text.chars() {
        if is_obeyed(c) { shown.extend(c.escape_unicode()) } else { shown.push(c) }
    }
    shown
}
