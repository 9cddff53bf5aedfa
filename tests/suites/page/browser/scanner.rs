//! A barcode scanner, a person at the keyboard, and a slow connection.

use std::time::{Duration, SystemTime};

use serde_json::json;
use tokio::time::sleep;

use super::Browser;

const SCANNER_GAP: Duration = Duration::from_millis(8);
const PERSON_GAP: Duration = Duration::from_millis(200);

fn now() -> Duration {
    SystemTime::UNIX_EPOCH.elapsed().expect("the clock is set")
}

impl Browser {
    /// Sends a code and Enter to whatever has the focus, as a scanner does.
    pub async fn scan(&self, code: &str) {
        self.keys(&format!("{code}\r"), SCANNER_GAP).await;
    }

    /// Types at a person's speed into whatever has the focus. `\r` is Enter.
    pub async fn type_slowly(&self, text: &str) {
        self.keys(text, PERSON_GAP).await;
        // Nobody picks up a scanner faster.
        sleep(PERSON_GAP).await;
    }

    /// Scans a GS1 code of two parts. The separator between them is sent as `keys`, each a key with its `code`, while
    /// the `modifiers` are down: 1 is Alt, and 2 is Ctrl.
    pub async fn scan_with_separator(&self, parts: [&str; 2], keys: &[[&str; 2]], modifiers: u8) {
        let mut time = self.keys_from(now(), parts[0], SCANNER_GAP).await;
        for [key, code] in keys {
            for kind in ["rawKeyDown", "keyUp"] {
                let event = json!({
                    "type": kind, "key": key, "code": code, "modifiers": modifiers, "timestamp": time.as_secs_f64(),
                });
                self.own("Input.dispatchKeyEvent", event).await;
            }
            time += SCANNER_GAP;
        }
        self.keys_from(time, &format!("{}\r", parts[1]), SCANNER_GAP).await;
    }

    /// Each event carries its own time, as those of a device do, so a busy machine does not make a scanner look like a
    /// person.
    pub async fn keys(&self, text: &str, gap: Duration) {
        self.keys_from(now(), text, gap).await;
    }

    /// Returns the time for the next key.
    async fn keys_from(&self, mut time: Duration, text: &str, gap: Duration) -> Duration {
        for letter in text.chars() {
            let (key, code) = match letter {
                '\r' => ("Enter".to_owned(), 13),
                '\t' => ("Tab".to_owned(), 9),
                ' ' => (" ".to_owned(), 32),
                _ => (letter.to_string(), 0),
            };
            for kind in ["keyDown", "keyUp"] {
                let event = json!({
                    "type": kind, "key": key, "text": letter, "windowsVirtualKeyCode": code, "timestamp": time.as_secs_f64(),
                });
                self.own("Input.dispatchKeyEvent", event).await;
            }
            time += gap;
            sleep(time.saturating_sub(now())).await;
        }
        time
    }

    /// Delays each response to this tab.
    pub async fn set_latency(&self, milliseconds: u32) {
        self.set_network(milliseconds, false).await;
    }

    /// Makes this tab's requests fail, until [`Browser::set_latency`].
    pub async fn go_offline(&self) {
        self.set_network(0, true).await;
    }

    async fn set_network(&self, latency: u32, offline: bool) {
        self.own("Network.enable", json!({})).await;
        let conditions =
            json!({"offline": offline, "latency": latency, "downloadThroughput": -1, "uploadThroughput": -1});
        self.own("Network.emulateNetworkConditions", conditions).await;
    }
}
