//! Runs commands in a shell and a folder of their own.

use std::{path::Path, process::Stdio, time::Duration};

use tempfile::TempDir;
use tokio::{process::Command, time::timeout};

/// How long a command may take. Some wait for a deadline of the store or for a replica.
const TIMEOUT: Duration = Duration::from_secs(90);

/// A shell, and the folder for its files.
#[derive(Debug)]
pub struct Shell {
    folder: TempDir,
    prelude: String,
}

impl Shell {
    /// Creates the folder. `prelude` runs before each command.
    pub fn new(prelude: &str) -> Self {
        let folder = tempfile::Builder::new().prefix("catalog-guide-").tempdir().expect("a folder");
        Self { folder, prelude: prelude.to_owned() }
    }

    /// The folder in which commands run.
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// The standard output of a command. Its exit code is ignored, because `head` ends some streams.
    ///
    /// # Panics
    /// When the command cannot run or does not end.
    pub async fn run(&self, command: &str) -> String {
        let child = Command::new("sh")
            .args(["-c", &format!("{}\n{command}", self.prelude)])
            .current_dir(self.folder.path())
            .env("XDG_STATE_HOME", self.folder.path())
            // The store is local, so proxies of this machine must not be used.
            .envs([("NO_PROXY", "*"), ("no_proxy", "*")])
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .expect("a shell");
        let done = timeout(TIMEOUT, child.wait_with_output()).await;
        let done = done.unwrap_or_else(|_| panic!("does not end: {command}")).expect("its output");
        // For curl, this is only its progress, because its output is not a terminal.
        let said = String::from_utf8_lossy(&done.stderr);
        if done.stdout.is_empty() && !said.trim().is_empty() {
            println!("    {}", said.trim());
        }
        String::from_utf8_lossy(&done.stdout).into_owned()
    }
}

#[tokio::test]
async fn commands_share_a_folder() {
    let shell = Shell::new("greet() { echo \"hello $1\"; }");
    assert_eq!(shell.run("greet you | tee greeting").await, "hello you\n");
    assert_eq!(shell.run("cat greeting; false").await, "hello you\n");
}
