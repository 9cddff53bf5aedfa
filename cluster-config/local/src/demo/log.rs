//! The demo's output: to the terminal and to a file.

use std::{fs::File, io::Write, path::Path};

use anyhow::Context;
use server_kit::{say, text::shown_lines};

pub struct DemoLog {
    file: File,
    steps: u32,
}

impl DemoLog {
    /// Creates the file at `path`.
    pub fn create(path: &Path) -> anyhow::Result<Self> {
        let file = File::create(path).with_context(|| format!("cannot write {}", path.display()))?;
        Ok(Self { file, steps: 0 })
    }

    /// The title of the next step.
    pub fn title(&mut self, title: &str) {
        self.steps += 1;
        let line = format!("\n{}. {title}", self.steps);
        self.say(&line);
    }

    /// Prints one or more lines.
    pub fn say(&mut self, text: &str) {
        say!("{text}");
        // The terminal has the text already, so a full disk does not end the demo.
        let _ = writeln!(self.file, "{}", shown_lines(text));
    }
}
