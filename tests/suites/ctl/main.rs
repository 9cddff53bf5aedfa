//! The command-line client with real servers: what each command does and prints, its exit codes, and interrupted
//! imports.
//!
//! `cluster-config/ctl/tests` has the tests that need a simulated store.

mod channels;
mod corrections;
mod counting;
mod empty_store;
mod erasure;
mod imports;
mod installed;
mod journal;
mod kit_files;
mod operating;
mod previews;
mod searching;
mod selling;
mod shop;
mod shortages;
mod undo;
mod warehouse;
mod watching;

use std::process::{Output, Stdio};

use serde_json::Value;
use tests::{TestCluster, cluster::binaries};
use tokio::process::{Child, Command};

/// The result of a run.
#[derive(Debug)]
pub struct Run {
    /// The exit code. `None` if a signal ended the program.
    pub status: Option<i32>,
    pub out: String,
    pub err: String,
}

impl Run {
    fn of(output: &Output) -> Self {
        let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).expect("it prints text");
        Self { status: output.status.code(), out: text(&output.stdout), err: text(&output.stderr) }
    }

    /// The run, if it ended with `status`.
    #[track_caller]
    pub fn expect(self, status: i32) -> Self {
        assert_eq!(self.status, Some(status), "{self:#?}");
        self
    }

    /// The run, if it has printed `words` on either stream.
    #[track_caller]
    pub fn says(self, words: &str) -> Self {
        assert!(self.out.contains(words) || self.err.contains(words), "{words:?} is not in {self:#?}");
        self
    }

    /// The lines of the output as JSON.
    #[track_caller]
    pub fn json(&self) -> Vec<Value> {
        let parsed = |line| serde_json::from_str(line).unwrap_or_else(|error| panic!("{error}: {line}"));
        self.out.lines().map(parsed).collect()
    }

    /// The only line of the output as JSON.
    #[track_caller]
    pub fn document(&self) -> Value {
        let mut documents = self.json();
        assert_eq!(documents.len(), 1, "{self:#?}");
        documents.remove(0)
    }
}

fn command(cluster: &TestCluster, arguments: &[&str]) -> Command {
    let mut command = Command::new(binaries().expect("built programs").join("catalogctl"));
    command.env_remove("CATALOG_STORE_ADDRESS").env_remove("CATALOG_STORE_CONFIG");
    command.args(["-c", &cluster.cluster.selector]).args(arguments);
    command.env("XDG_STATE_HOME", &cluster.cluster.run_dir);
    command.stdin(Stdio::null()).kill_on_drop(true);
    command
}

/// Runs the program on the cluster to its end.
pub async fn ctl(cluster: &TestCluster, arguments: &[&str]) -> Run {
    let output = command(cluster, arguments).output().await;
    Run::of(&output.unwrap_or_else(|error| panic!("catalogctl: {error}: build the programs first, or run make test")))
}

/// Runs a command line whose words are separated by spaces.
pub async fn run(cluster: &TestCluster, line: &str) -> Run {
    ctl(cluster, &line.split(' ').collect::<Vec<_>>()).await
}

/// The same at a terminal, where the user types `answer`. All that it prints is in `out`.
pub async fn at_terminal(cluster: &TestCluster, line: &str, answer: &str) -> Run {
    let script = format!(r#"echo '{answer}' | script -qec '"$PROGRAM" -c "$LAYOUT" {line}' /dev/null"#);
    let mut shell = Command::new("sh");
    shell
        .env("PROGRAM", binaries().expect("built programs").join("catalogctl"))
        .env("XDG_STATE_HOME", &cluster.cluster.run_dir)
        .env("LAYOUT", &cluster.cluster.selector);
    Run::of(&shell.env_remove("CATALOG_STORE_ADDRESS").args(["-c", &script]).output().await.expect("a shell"))
}

/// Starts the program on the cluster.
pub fn begin(cluster: &TestCluster, arguments: &[&str]) -> Child {
    let begun = command(cluster, arguments).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
    begun.unwrap_or_else(|error| panic!("catalogctl: {error}: build the programs first, or run make test"))
}

/// Waits for the program's end.
pub async fn end(run: Child) -> Run {
    Run::of(&run.wait_with_output().await.expect("its output can be read"))
}
