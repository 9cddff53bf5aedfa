//! The command lines that catalogctl prints for a person to run next.

use std::fmt;

use plain_text::shell_word;

/// The words of a command. Options are always added before a `--`, after which they would be taken for arguments.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommandLine {
    /// The words before `--`.
    start: Vec<String>,
    rest: Vec<String>,
}

impl CommandLine {
    pub fn new(words: impl IntoIterator<Item = impl Into<String>>) -> Self {
        let mut start: Vec<String> = words.into_iter().map(Into::into).collect();
        let rest = start.split_off(start.iter().position(|word| word == "--").unwrap_or(start.len()));
        Self { start, rest }
    }

    pub fn of_this_process() -> Self {
        Self::new(std::env::args_os().map(|word| word.to_string_lossy().into_owned()))
    }

    pub fn words(&self) -> impl Iterator<Item = &String> {
        self.start.iter().chain(&self.rest)
    }

    pub fn words_mut(&mut self) -> impl Iterator<Item = &mut String> {
        self.start.iter_mut().chain(&mut self.rest)
    }

    pub fn add(&mut self, option: &str, value: &str) {
        if value.starts_with('-') {
            self.start.push(format!("{option}={value}"));
        } else {
            self.start.extend([option, value].map(Into::into));
        }
    }

    pub fn add_flag(&mut self, flag: &str) {
        self.start.push(flag.to_owned());
    }

    pub fn replace(&mut self, option: &str, value: &str) {
        self.remove(option, |_| true);
        self.add(option, value);
    }

    /// Removes each use of `option` whose value `is_meant`, and returns how many there were.
    pub fn remove(&mut self, option: &str, is_meant: impl Fn(&str) -> bool) -> usize {
        let mut words = std::mem::take(&mut self.start).into_iter().peekable();
        let mut removed = 0;
        while let Some(word) = words.next() {
            let is_joined = word.strip_prefix(option).and_then(|rest| rest.strip_prefix('=')).is_some_and(&is_meant);
            if is_joined || word == option && words.next_if(|value| is_meant(value)).is_some() {
                removed += 1;
            } else {
                self.start.push(word);
            }
        }
        removed
    }

    pub fn remove_flag(&mut self, flag: &str) {
        self.start.retain(|word| word != flag);
    }

    /// Returns this command with `--key`, unless the option is already there.
    #[must_use]
    pub fn with_key(&self, key: &str) -> Self {
        let mut command = self.clone();
        if !self.start.iter().any(|word| word == "--key" || word.starts_with("--key=")) {
            command.add("--key", key);
        }
        command
    }
}

/// Quotes the words for a shell. Names the environment variable instead of an access token, because the line ends up in
/// scripts and logs.
impl fmt::Display for CommandLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const TOKEN: &str = "--token \"$CATALOG_STORE_TOKEN\"";
        let mut start = self.start.iter();
        let mut words = Vec::new();
        while let Some(word) = start.next() {
            let is_token = word.starts_with("--token=") || word == "--token" && start.next().is_some();
            words.push(if is_token { TOKEN.to_owned() } else { shell_word(word) });
        }
        words.extend(self.rest.iter().map(|word| shell_word(word)));
        f.write_str(&words.join(" "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shell_reads_the_repeated_command_line_as_the_same_words() {
        let words = ["catalogctl", "search", "it's", "", "a b", "--x=1"];
        let line = CommandLine::new(words).with_key("k");
        let script = format!("for word in {line}; do printf '%s\\n' \"$word\"; done");
        let said = std::process::Command::new("sh").args(["-c", &script]).output().expect("a shell");
        let said = String::from_utf8(said.stdout).expect("text");
        assert_eq!(Vec::from_iter(said.lines()), [&words[..], &["--key", "k"]].concat());
        assert_eq!(CommandLine::new(["a", "--key=k"]).with_key("k").to_string(), "a --key=k");
        assert_eq!(CommandLine::new(["a", "--", "--key"]).with_key("k").to_string(), "a --key k -- --key");
    }
}
