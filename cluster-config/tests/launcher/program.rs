//! Runs the program `cluster-config` as a user does, with a shell script in place of each server. Checks its output,
//! its exit codes and the files that it leaves.

use std::{
    io::{BufRead, BufReader, Write, pipe},
    net::TcpListener,
    os::unix::fs::PermissionsExt,
    process::Child,
    time::{Duration, Instant},
};

use cluster_config::launch::{Process, free_addresses};
use cluster_layout::Layout;
use rustix::process::Signal;

use crate::test_folder::{TestFolder, files};

/// `cluster-config status | true`
#[test]
fn commands_finish_when_nobody_reads_their_output() {
    let test = TestFolder::running(&["catalog-1", "order-1", "frontend-1"]);
    for (arguments, status) in [
        (&["status"][..], 0),
        (&["status", "--json"], 0),
        (&["up", "--check"], 3),
        (&["pause", "order-1"], 0),
        (&["resume", "all"], 0),
        (&["kill", "order-1"], 0),
        (&["stop", "frontend-1"], 0),
        (&["stop", "catalog-9"], 1),
        (&["down"], 0),
        (&["clean"], 0),
        (&["clean"], 0),
        (&["--help"], 0),
    ] {
        let (reader, writer) = pipe().expect("a pipe");
        drop(reader);
        let output = test.command(arguments).stdout(writer).output().expect("it runs");
        let said = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(status), "{arguments:?}: {said}");
        assert!(!said.contains("panicked") && (status == 1) == said.contains("catalog-9"), "{arguments:?}: {said}");
    }
    assert!(test.runs().is_empty() && !test.cluster.run_dir.join("cluster.json").exists(), "all was done");
    // The same holds for errors.
    let (reader, writer) = pipe().expect("a pipe");
    drop(reader);
    let status = test.command(&["status"]).stderr(writer).status().expect("it runs");
    assert_eq!(status.code(), Some(1));
    // Any other failure to write the output is an error.
    let test = TestFolder::running(&[]);
    let full = std::fs::File::options().write(true).open("/dev/full").expect("/dev/full");
    let output = test.command(&["status"]).stdout(full).output().expect("it runs");
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(1) && said.contains("the output cannot be written"), "{said}");
}

#[test]
fn a_new_run_folder_is_closed_to_other_users_and_to_git() {
    let folder = tempfile::tempdir().expect("a folder");
    let run_dir = folder.path().join("run");
    let cluster = cluster_config::clusters::create(None, &run_dir).expect("a cluster");
    cluster_config::clusters::remember(&cluster).expect("a file");
    assert_eq!(run_dir.metadata().expect("a folder").permissions().mode() & 0o777, 0o700);
    assert_eq!(files(&run_dir), [".gitignore", "cluster.json"]);
}

#[test]
fn a_first_start_that_fails_leaves_nothing_running() {
    let test = TestFolder::new(
        "[ \"$(basename \"$0\") $4\" = 'catalog-raft 3' ] && { echo 'no luck' >&2; exit 1; }\nexec sleep 1000",
    );
    let run = test.up();
    assert_eq!(run.status, Some(1), "{run:?}");
    assert!(run.out.contains("order-1 started") || run.err.contains("catalog-3 ended at once"), "{run:?}");
    assert!(run.err.trim_end().ends_with("cluster-config up once more"), "{run:?}");
    assert_eq!(test.runs(), Vec::<String>::new());
}

#[test]
fn up_names_a_taken_port_before_it_does_anything() {
    let test = TestFolder::new("exec sleep 1000");
    let front = &test.cluster.layout.frontends[0].address;
    let _listener = std::net::TcpListener::bind(front).expect("a free port");
    let run = test.up();
    let port = front.rsplit_once(':').expect("a port").1;
    let words = format!("cannot start frontend-1: port {port} is taken by another program (");
    assert!(run.status == Some(1) && run.err.starts_with(&words), "{run:?}");
    assert!(run.err.contains(&format!("pid {}", std::process::id())), "{run:?}");
    assert_eq!((test.runs(), files(&test.cluster.run_dir)), (vec![], vec!["built".to_owned()]));
}

#[test]
fn errors_show_escape_sequences_instead_of_sending_them() {
    let test = TestFolder::running(&[]);
    for arguments in [&["kill", "\u{1b}[2J\u{202e}x"][..], &["\u{1b}[2J"], &["-c", "\u{9b}31m.toml", "status"]] {
        let run = test.run(arguments);
        let active = |c: char| c != '\n' && (c.is_control() || c == '\u{202e}');
        assert!(run.status != Some(0) && !run.err.is_empty() && !run.err.contains(active), "{run:?}");
    }
}

/// The supervisor, run as `up` runs it. Ends with the test.
struct Supervisor(Child);

impl Supervisor {
    fn of(test: &TestFolder, nodes: &[&str]) -> Self {
        nodes.iter().for_each(|node| test.cluster.supervise(node).expect("a note"));
        Self(test.command(&["keep"]).spawn().expect("it runs"))
    }
}

impl Drop for Supervisor {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

#[track_caller]
fn until(what: &str, mut is_so: impl FnMut() -> bool) {
    let began = Instant::now();
    while !is_so() {
        assert!(began.elapsed() < Duration::from_secs(30), "{what}: not so after 30 s");
        std::thread::sleep(Duration::from_millis(10));
    }
}

/// Ends a server by a signal that no command sent.
fn crash(test: &TestFolder, node: &str, signal: Signal) -> Process {
    let process = test.cluster.process(node).expect("it runs");
    process.signal(signal).expect("it is ours");
    until("it is gone", || !process.is_alive());
    process
}

#[test]
fn a_crashed_server_is_restarted_and_a_killed_one_stays_down() {
    let test = TestFolder::running(&["catalog-1", "order-1", "frontend-1"]);
    let mut supervisor = Supervisor::of(&test, &["catalog-1", "order-1"]);
    // By the pid file: the script's command line changes when it executes `sleep`.
    let is_back = |node: &str, before: Process| {
        let supervised = cluster_config::launch::supervised_in(&test.cluster.run_dir);
        supervised.iter().any(|(name, process)| name == node && *process != before && process.is_alive())
    };
    for (node, signal) in [("catalog-1", Signal::KILL), ("order-1", Signal::ABORT)] {
        let before = crash(&test, node, signal);
        until("it runs again", || is_back(node, before));
        let log = std::fs::read_to_string(test.cluster.run_dir.join(format!("{node}.log"))).expect("a log");
        assert!(log.contains(&format!("(pid {}) exited unexpectedly, and is started again", before.pid())), "{log}");
    }
    assert_eq!(test.run(&["kill", "catalog-1"]).status, Some(0));
    crash(&test, "frontend-1", Signal::KILL);
    // Once this one is back, the supervisor has checked the others too.
    let before = crash(&test, "order-1", Signal::KILL);
    until("it runs again", || is_back("order-1", before));
    assert_eq!(test.runs(), ["order-1"], "killed by a command, or not supervised");
    assert!(test.cluster.start("catalog-1").expect("a start"));
    assert_eq!(test.run(&["down"]).status, Some(0));
    until("the supervisor has ended", || supervisor.0.try_wait().expect("our child").is_some());
    assert_eq!(test.runs(), Vec::<String>::new());
}

#[test]
fn restarts_slow_down_and_report_what_the_server_printed() {
    let test = TestFolder::new(
        "[ -e \"$0.lost\" ] && { echo 'the disk is lost' >&2; exit 1; }\n: >\"$0.up\"\nexec sleep 1000",
    );
    test.cluster.install_binaries(&test.built()).expect("binaries");
    cluster_config::clusters::remember(&test.cluster).expect("a file");
    assert!(test.cluster.start("catalog-2").expect("a start"));
    until("it is past its check", || test.cluster.run_dir.join("bin/catalog-raft.up").exists());
    let supervisor = Supervisor::of(&test, &["catalog-2"]);
    std::fs::write(test.cluster.run_dir.join("bin/catalog-raft.lost"), "").expect("a file");
    let began = Instant::now();
    crash(&test, "catalog-2", Signal::KILL);
    let log = || std::fs::read_to_string(test.cluster.run_dir.join("catalog-2.log")).unwrap_or_default();
    let told = "4 times in a row, and is started again in 4 s; it printed: the disk is lost";
    until("it has ended four times", || log().contains(told));
    assert!(began.elapsed() >= Duration::from_secs(3), "it was not started in a tight loop: {}", log());
    let status = test.run(&["status"]);
    assert!(status.out.contains("catalog-2 does not serve: ") && status.out.contains(told), "{status:?}");
    assert!(!status.out.contains("the supervisor has ended"), "{status:?}");
    let refused = test.run(&["clean"]);
    assert!(refused.status == Some(1) && refused.err.contains("catalog-2 is running"), "{refused:?}");
    drop(supervisor);
    let status = test.run(&["status"]);
    assert!(status.out.contains("because the supervisor has ended: run cluster-config up"), "{status:?}");
    let stopped = test.run(&["stop", "catalog-2"]);
    assert!(
        stopped.status == Some(0) && stopped.out.contains("catalog-2 had exited unexpectedly, and stays down"),
        "{stopped:?}"
    );
    let again = test.run(&["stop", "catalog-2"]);
    assert!(again.status == Some(1) && again.err.contains("catalog-2 is not running"), "{again:?}");
}

#[test]
fn down_reports_a_server_that_is_no_longer_in_the_layout() {
    let test = TestFolder::running(&["order-2"]);
    let smaller = Layout::load("2").expect("layout 2");
    let addresses = free_addresses(smaller.address_count()).expect("free ports");
    std::fs::write(&test.cluster.selector, smaller.moved_to(&addresses).expect("a layout")).expect("a file");
    let down = test.run(&["down"]);
    assert!(down.status == Some(1) && down.err.contains("order-2 still runs"), "{down:?}");
}

#[test]
fn a_restore_remembers_its_layout_for_the_next_start() {
    let test = TestFolder::new("true");
    let restore = test.run(&["-c", &test.cluster.selector, "restore", "--from", "run/built", "shop.backup"]);
    assert_eq!(restore.status, Some(0), "{restore:?}");
    let next = cluster_config::clusters::create(None, &test.cluster.run_dir).expect("a cluster");
    assert_eq!(next.layout.catalogs, test.cluster.layout.catalogs);
}

/// Answers in place of the replica `catalog-1`: it is ready, and its store has the feature level `level`.
fn serve_level(test: &TestFolder, level: u8) {
    let listener = TcpListener::bind(&test.cluster.layout.catalogs[0].client).expect("a free port");
    let body = format!(r#"{{"level": {level}}}"#);
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            BufReader::new(&stream).lines().map_while(Result::ok).find(String::is_empty);
            let _ = write!(stream, "HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{body}", body.len());
        }
    });
}

#[test]
fn new_programs_are_not_installed_into_a_running_store_below_the_previous_level() {
    let test = TestFolder::running(&["catalog-1"]);
    serve_level(&test, 10);
    let pid = test.cluster.pid("catalog-1");
    let installed = || std::fs::read(test.cluster.run_dir.join("bin/order")).expect("a file");
    let before = installed();
    std::fs::write(test.built().join("order"), "#!/bin/sh\n").expect("a file");
    for run in [test.run(&["restart", "all", "--from", "run/built"]), test.up()] {
        assert_eq!(run.status, Some(1), "{run:?}");
        for words in ["level 10", "bin/catalogctl upgrade finish", "make backup\n  make down\n  make up\n"] {
            assert!(run.err.contains(words), "{run:?}");
        }
        assert_eq!((test.runs(), test.cluster.pid("catalog-1")), (vec!["catalog-1".to_owned()], pid));
        assert_eq!(installed(), before);
    }
}
