//! Runs command lines as a person or a script would: through a shell, with or without a pseudo-terminal.

use std::{
    fs::{self, File},
    io::{Read, Write},
    process::{Command, Stdio},
};

use tempfile::TempDir;
use zip::{ZipWriter, write::SimpleFileOptions};

use crate::{Run, fake_store::FakeStore, questions::euro_store, run};

const PROMPTS: [&str; 5] = ["[y/N]\r\n", "[y/n] ", "[y/n]\r\n", "or n to stop: ", "your answer: "];

/// A store that sells in euros, and a folder with the file `items`.
pub struct Desk {
    pub store: FakeStore,
    pub folder: TempDir,
}

impl Desk {
    pub fn with(file: &str) -> Self {
        let desk = Self { store: euro_store(), folder: tempfile::tempdir().unwrap() };
        fs::write(desk.folder.path().join("items"), file).unwrap();
        desk
    }

    /// Replaces the file with a workbook, whose sheets are given as CSV.
    pub fn put_sheets(&self, sheets: &[(&str, &str)]) {
        let cell =
            |text| format!("<table:table-cell office:value-type='string'><text:p>{text}</text:p></table:table-cell>");
        let row = |line: &str| {
            format!(
                "<table:table-row>{}</table:table-row>",
                line.split(',').map(String::from).map(cell).collect::<Vec<_>>().concat()
            )
        };
        let table = |(name, csv): &(&str, &str)| {
            format!(
                "<table:table table:name=\"{name}\">{}</table:table>",
                csv.lines().map(row).collect::<Vec<_>>().concat()
            )
        };
        let tables = sheets.iter().map(table).collect::<Vec<_>>().concat();
        let mut zip = ZipWriter::new(File::create(self.folder.path().join("items")).unwrap());
        for (name, text) in [
            ("mimetype", "application/vnd.oasis.opendocument.spreadsheet"),
            ("META-INF/manifest.xml", "<m/>"),
            ("content.xml", &format!("<office:document-content>{tables}</office:document-content>")),
        ] {
            zip.start_file(name, SimpleFileOptions::default()).unwrap();
            zip.write_all(text.as_bytes()).unwrap();
        }
        zip.finish().unwrap();
    }

    fn program(&self, name: &str) -> Command {
        let mut command = Command::new(name);
        command.current_dir(&self.folder).env("CATALOG_STORE_ADDRESS", &self.store.address);
        command.env_remove("CATALOG_STORE_CONFIG").env("NO_COLOR", "1").env("SHELL", "/bin/sh");
        command.env("XDG_STATE_HOME", env!("CARGO_TARGET_TMPDIR"));
        command
    }

    pub fn script(&self, command: &str) -> Run {
        Run::of(&self.program("sh").args(["-c", command]).stdin(Stdio::null()).output().unwrap())
    }

    /// Runs `command` in a pseudo-terminal, and types one of `answers` at each prompt. Fails if a prompt has no answer.
    #[track_caller]
    pub fn terminal(&self, command: &str, answers: &[&str]) -> Run {
        self.terminal_with(command, answers, |_| {})
    }

    /// As [`Desk::terminal`], and calls `meanwhile` with the index of each answer while its prompt waits.
    #[track_caller]
    pub fn terminal_with(&self, command: &str, answers: &[&str], meanwhile: impl Fn(usize)) -> Run {
        let mut script = self.program("script");
        script.args(["--quiet", "--return", "--command", &format!("exec {command}"), "/dev/null"]);
        let mut child = script.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("util-linux has script");
        let mut keyboard = child.stdin.take().unwrap();
        let mut terminal = child.stdout.take().unwrap();
        let mut answers = answers.iter().enumerate();
        let mut screen = Vec::new();
        let mut buffer = [0; 4096];
        while let count @ 1.. = terminal.read(&mut buffer).unwrap() {
            screen.extend(&buffer[..count]);
            if PROMPTS.iter().any(|prompt| screen.ends_with(prompt.as_bytes())) {
                let (index, answer) = answers.next().unwrap_or_else(|| panic!("{}", String::from_utf8_lossy(&screen)));
                meanwhile(index);
                let enter = if answer.ends_with(char::is_control) { "" } else { "\n" };
                keyboard.write_all(format!("{answer}{enter}").as_bytes()).unwrap();
            }
        }
        let status = child.wait().unwrap().code().unwrap_or(-1);
        Run { status, out: String::from_utf8(screen).unwrap().replace("\r\n", "\n"), err: String::new() }
    }

    pub fn items(&self) -> String {
        run(&self.store, "export").expect(0).out
    }
}
