//! Writes the demo's output to both the terminal and a file.

use std::{fs::File, io::Write, path::Path};

use anyhow::Context;
use plain_text::shown_lines;
use server_kit::say;

pub struct DemoLog {
    file: File,
    steps: u32,
}

impl DemoLog {
    /// Creates the demo's output file at `path`.
    pub fn create(path: &Path) -> anyhow::Result<Self> {
        let file = File::create(path).with_context(|| format!("cannot write {}", path.display()))?;
        Ok(Self { file, steps: 0 })
    }

    /// Prints the numbered title of the demo's next step.
    pub fn title(&mut self, title: &str) {
        self.steps += 1;
        let line = format!("\n{}. {title}", self.steps);
        self.say(&line);
    }

    /// Prints `text` to the terminal and to the demo's output file.
    pub fn say(&mut self, text: &str) {
        say!("{text}");
        // Ignore errors: the text is already on the terminal, so a full disk need not end the demo.
        let _ = writeln!(self.file, "{}", shown_lines(text));
    }
}
