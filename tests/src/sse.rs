//! Reads Server-Sent Events, here and in `frontend/tests/http`. catalogctl's parser would not do: it skips messages
//! without data, which a test must see.

use std::time::Duration;

/// Removes the first complete message from `buffer`.
pub fn take_message(buffer: &mut String) -> Option<String> {
    let message = buffer.split_once("\n\n")?.0.to_owned();
    buffer.drain(..message.len() + 2);
    Some(message)
}

/// The value of the first field called `name`.
pub fn field<'a>(message: &'a str, name: &str) -> Option<&'a str> {
    message.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
}

/// Waits for the next message. Panics if the stream ends or is silent for longer than `timeout`.
pub async fn next_message(stream: &mut reqwest::Response, buffer: &mut String, timeout: Duration) -> String {
    loop {
        if let Some(message) = take_message(buffer) {
            return message;
        }
        let chunk = tokio::time::timeout(timeout, stream.chunk()).await.expect("the stream is silent");
        let chunk = chunk.expect("the stream broke").expect("the stream has ended");
        buffer.push_str(std::str::from_utf8(&chunk).expect("UTF-8"));
    }
}
