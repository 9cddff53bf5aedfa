//! Removes what a test has created outside its process, however the test ends. A shell waits for the end of its
//! standard input.

use std::{
    os::unix::process::CommandExt,
    process::{Child, Command, Stdio},
};

/// Runs a script when it is dropped or its process ends.
#[derive(Debug)]
pub struct Guard(Child);

impl Guard {
    /// A guard for `script`, which gets `arguments` as `$1` and so on.
    pub fn new(script: &str, arguments: &[&str]) -> Self {
        let child = Command::new("sh")
            .args(["-c", &format!("cat >/dev/null\n{script}"), "guard"])
            .args(arguments)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            // A signal to the test's process group must not end it.
            .process_group(0)
            .spawn();
        Self(child.expect("there is a shell"))
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        drop(self.0.stdin.take());
        let _ = self.0.wait();
    }
}
