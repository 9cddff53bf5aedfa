//! Makes a file's texts safe to show in messages.

/// Shortens a text for a message, and escapes everything that could control a terminal.
pub fn shown(text: &str) -> String {
    escaped(&text.chars().take(40).collect::<String>())
}

/// Escapes everything in `text` that could control a terminal.
pub fn escaped(text: &str) -> String {
    plain_text::shown(text).into_owned()
}
