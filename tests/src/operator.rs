//! Runs the program `cluster-config` on a test's cluster, reads its output line by line, and can kill it halfway.

use std::{path::Path, process::Stdio};

use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, BufReader, Lines},
    process::{Child, ChildStdout, Command},
};

use crate::cluster::{TestCluster, binaries};

/// A running command. Dropping it kills the process.
#[derive(Debug)]
pub struct Operator {
    child: Child,
    lines: Lines<BufReader<ChildStdout>>,
    output: String,
}

impl Operator {
    /// Starts `cluster-config <arguments>` on the cluster.
    ///
    /// # Panics
    /// When the program cannot be started.
    pub fn start(cluster: &TestCluster, arguments: &[&str]) -> Self {
        Self::start_in(cluster, &cluster.cluster.run_dir, arguments)
    }

    /// The same with another run folder.
    ///
    /// # Panics
    /// When the program cannot be started.
    pub fn start_in(cluster: &TestCluster, run_dir: &Path, arguments: &[&str]) -> Self {
        let program = binaries().expect("built programs").join("cluster-config");
        let child = Command::new(&program)
            .args(["-c", &cluster.cluster.selector, "--run-dir"])
            .arg(run_dir)
            .args(arguments)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .kill_on_drop(true)
            .spawn();
        let mut child = child.unwrap_or_else(|error| panic!("{}: {error}", program.display()));
        let lines = BufReader::new(child.stdout.take().expect("its output is piped")).lines();
        cluster.say(&format!("$ cluster-config {}", arguments.join(" ")));
        Self { child, lines, output: String::new() }
    }

    /// Reads lines until one contains `words`. Returns false if the command ends before.
    ///
    /// # Panics
    /// When the output is not text.
    pub async fn prints(&mut self, words: &str) -> bool {
        while let Some(line) = self.lines.next_line().await.expect("its output is text") {
            println!("    {line}");
            self.output += &line;
            self.output.push('\n');
            if line.contains(words) {
                return true;
            }
        }
        false
    }

    /// SIGKILL.
    ///
    /// # Panics
    /// When it cannot be killed.
    pub async fn kill(mut self) {
        self.child.kill().await.expect("a kill");
    }

    /// Waits for the end. Returns whether the command succeeded, and all its output.
    ///
    /// # Panics
    /// When the output cannot be read.
    pub async fn end(mut self) -> (bool, String) {
        while self.prints("\n").await {}
        let mut errors = String::new();
        let stderr = self.child.stderr.as_mut().expect("its errors are piped");
        stderr.read_to_string(&mut errors).await.expect("its errors are text");
        errors.lines().for_each(|line| println!("    {line}"));
        let status = self.child.wait().await.expect("it ends");
        (status.success(), self.output + &errors)
    }
}

impl TestCluster {
    /// Runs a command that must succeed, loads the changed layout, and returns the output.
    ///
    /// # Panics
    /// When it fails.
    pub async fn operate(&mut self, arguments: &[&str]) -> String {
        let (succeeded, output) = Operator::start(self, arguments).end().await;
        self.reload_layout();
        assert!(succeeded, "{arguments:?} failed:\n{output}");
        output
    }

    /// Runs a command that must fail, and returns its output.
    ///
    /// # Panics
    /// When it succeeds.
    pub async fn is_refused(&self, arguments: &[&str]) -> String {
        let (succeeded, output) = Operator::start(self, arguments).end().await;
        assert!(!succeeded, "{arguments:?} was not refused:\n{output}");
        output
    }
}
