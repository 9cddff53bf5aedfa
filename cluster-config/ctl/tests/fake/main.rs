//! Runs `catalogctl` against a fake store that behaves as the test says: it loses answers, forgets keys, or is
//! unavailable.

mod absent_units;
mod backup_file;
mod baskets;
mod catalogues;
mod channels;
mod closed_store;
mod commands;
mod counts;
mod debts;
mod deliveries;
mod desk;
mod doubts;
mod edits;
mod exports;
mod fake_store;
mod imports;
mod kits;
mod lookups;
mod order_states;
mod prices;
mod questions;
mod ready_orders;
mod reconciliation;
mod reports;
mod requests;
mod retention;
mod retry_hints;
mod review;
mod selling;
mod skus;
mod usage;
mod watching;
mod work;

use std::{
    io::Write,
    process::{Command, Output, Stdio},
    sync::Mutex,
    time::Duration,
};

use fake_store::FakeStore;
use serde_json::Value;

/// One program at a time, because other tests run at the same time and the machine may be small.
static ONE: Mutex<()> = Mutex::new(());

/// The result of a run.
#[derive(Debug)]
struct Run {
    status: i32,
    out: String,
    err: String,
}

impl Run {
    fn of(output: &Output) -> Self {
        let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).expect("text");
        Self { status: output.status.code().unwrap_or(-1), out: text(&output.stdout), err: text(&output.stderr) }
    }

    #[track_caller]
    fn expect(self, status: i32) -> Self {
        assert_eq!(self.status, status, "{self:#?}");
        self
    }

    #[track_caller]
    fn says(self, words: &str) -> Self {
        assert!(self.err.contains(words), "{words:?} is not said: {self:#?}");
        self
    }

    #[track_caller]
    fn prints(self, words: &str) -> Self {
        assert!(self.out.contains(words), "{words:?} is not printed: {self:#?}");
        self
    }

    #[track_caller]
    fn json(&self) -> Vec<Value> {
        self.out.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
    }
}

fn program() -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_catalogctl"));
    command.env_remove("CATALOG_STORE_ADDRESS").env_remove("CATALOG_STORE_CONFIG");
    command.current_dir(std::env::temp_dir()).env("XDG_STATE_HOME", env!("CARGO_TARGET_TMPDIR"));
    command
}

/// Runs the program without the address of a store.
fn ctl_alone(arguments: &[&str]) -> Run {
    let _one = ONE.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
    Run::of(&program().args(arguments).stdin(Stdio::null()).output().expect("the program runs"))
}

/// Runs the program against `store`.
fn ctl(store: &FakeStore, arguments: &[&str]) -> Run {
    ctl_alone(&[&["--address", &store.address], arguments].concat())
}

/// As [`ctl`], for arguments without spaces.
fn run(store: &FakeStore, line: &str) -> Run {
    ctl(store, &line.split(' ').collect::<Vec<_>>())
}

/// As [`ctl`], with standard input.
fn ctl_with_input(store: &FakeStore, arguments: &[&str], input: &str) -> Run {
    let _one = ONE.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
    let mut command = program();
    command.args(["--address", &store.address]).args(arguments);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("the program runs");
    child.stdin.take().expect("piped").write_all(input.as_bytes()).expect("it reads");
    Run::of(&child.wait_with_output().expect("it ends"))
}

/// As [`run`], at a terminal. Both of its outputs are in `out`.
fn at_terminal(store: &FakeStore, line: &str) -> Run {
    let _one = ONE.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
    let line = format!("{} --address {} {line}", env!("CARGO_BIN_EXE_catalogctl"), store.address);
    let mut script = Command::new("script");
    script.args(["--quiet", "--return", "--command", &line, "/dev/null"]).env("NO_COLOR", "1");
    Run::of(&script.env_remove("CATALOG_STORE_CONFIG").stdin(Stdio::null()).output().expect("util-linux has script"))
}

/// Waits until the condition holds.
#[track_caller]
fn until(what: &str, mut is_so: impl FnMut() -> bool) {
    let began = std::time::Instant::now();
    while !is_so() {
        assert!(began.elapsed() < Duration::from_secs(30), "{what}: not so after 30 s");
        std::thread::sleep(Duration::from_millis(5));
    }
}
