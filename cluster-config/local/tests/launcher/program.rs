//! Runs the program `cluster-config` as a user does, with a shell script in place of each server. Checks its output,
//! its exit codes and the files that it leaves.

use std::{
    io::{BufRead, BufReader, Write, pipe},
    net::TcpListener,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::{Duration, Instant},
};

use cluster_config::Layout;
use local_cluster::launch::{Cluster, Process, free_addresses};
use rustix::process::Signal;
use tempfile::TempDir;

/// A folder with programs, a layout with free ports, and a run folder.
struct TestFolder {
    folder: TempDir,
    cluster: Cluster,
}

/// The result of a run.
#[derive(Debug)]
struct Run {
    status: Option<i32>,
    out: String,
    err: String,
}

impl TestFolder {
    /// Servers run `script`; `$4` is their id.
    fn new(script: &str) -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        let layout = Layout::load("4").expect("layout 4");
        let addresses = free_addresses(layout.address_count()).expect("free ports");
        let path = folder.path().join("layout.toml");
        std::fs::write(&path, layout.moved_to(&addresses).expect("enough addresses")).expect("a file");
        let built = folder.path().join("run/built");
        std::fs::create_dir_all(&built).expect("a folder");
        for name in ["catalog-raft", "order", "frontend"] {
            let program = built.join(name);
            std::fs::write(&program, format!("#!/bin/sh\n{script}\n")).expect("a file");
            std::fs::set_permissions(&program, std::fs::Permissions::from_mode(0o755)).expect("rights");
        }
        let selector = path.to_str().expect("UTF-8").to_owned();
        let layout = Layout::load(&selector).expect("a layout");
        let cluster = Cluster { layout, selector, run_dir: folder.path().join("run"), is_installed: false };
        Self { folder, cluster }
    }

    /// A cluster in which `nodes` run, as after `up`.
    fn running(nodes: &[&str]) -> Self {
        let test = Self::new("exec sleep 1000");
        test.cluster.install_binaries(&test.built()).expect("binaries");
        local_cluster::run_folder::remember(&test.cluster).expect("a file");
        for node in nodes {
            assert!(test.cluster.start(node).expect("a start"));
        }
        test
    }

    fn built(&self) -> PathBuf {
        self.cluster.run_dir.join("built")
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_cluster-config"));
        command.arg("--run-dir").arg(&self.cluster.run_dir).args(arguments).current_dir(self.folder.path());
        command.env("RUST_BACKTRACE", "1").stdin(Stdio::null());
        command
    }

    fn run(&self, arguments: &[&str]) -> Run {
        let output = self.command(arguments).output().expect("it runs");
        let text = |bytes| String::from_utf8(bytes).expect("it prints text");
        Run { status: output.status.code(), out: text(output.stdout), err: text(output.stderr) }
    }

    fn up(&self) -> Run {
        self.run(&["-c", &self.cluster.selector, "up", "--from", self.built().to_str().expect("UTF-8")])
    }

    fn runs(&self) -> Vec<String> {
        let nodes = self.cluster.nodes().into_iter();
        nodes.filter(|node| self.cluster.process(node).is_some()).collect()
    }
}

impl Drop for TestFolder {
    fn drop(&mut self) {
        for node in self.runs() {
            let _ = self.cluster.kill(&node);
        }
    }
}

fn files(folder: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let mut names: Vec<String> = entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
    names.sort();
    names
}

/// Deletes the folder in which `clean` has set a store aside, and returns the names of the files that it had.
fn take_aside(run_dir: &Path) -> Vec<String> {
    let aside = run_dir.join(files(run_dir).iter().find(|name| name.starts_with("before.")).expect("a folder"));
    assert_eq!(aside.metadata().expect("a folder").permissions().mode() & 0o777, 0o700);
    let names = files(&aside).into_iter().filter(|name| name != ".gitignore").collect();
    std::fs::remove_dir_all(aside).expect("it can be removed");
    names
}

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
fn clean_sets_data_aside_and_keeps_programs() {
    let test = TestFolder::running(&["catalog-2"]);
    let run_dir = &test.cluster.run_dir;
    std::fs::create_dir_all(run_dir.join("catalog-2/db")).expect("a folder");
    std::fs::write(run_dir.join("catalog-2/db/CURRENT"), "data").expect("a file");
    let before = files(run_dir);
    let refused = test.run(&["clean"]);
    assert_eq!(refused.status, Some(1), "{refused:?}");
    assert!(
        refused.err.contains("catalog-2 is running: run cluster-config down first; nothing was removed"),
        "{refused:?}"
    );
    assert_eq!(files(run_dir), before);
    assert_eq!(files(&run_dir.join("catalog-2/db")), ["CURRENT"]);

    assert_eq!(test.run(&["down"]).status, Some(0));
    let cleaned = test.run(&["clean"]);
    assert!(cleaned.status == Some(0) && cleaned.out.starts_with("the store is set aside in "), "{cleaned:?}");
    let aside = take_aside(run_dir);
    assert!(["catalog-2", "catalog-2.out", "cluster.json"].iter().all(|name| aside.contains(&(*name).to_owned())));
    assert_eq!(files(run_dir), ["bin", "built"]);
    assert_eq!(files(&run_dir.join("bin")), ["catalog-raft", "frontend", "order"]);
    let again = test.run(&["clean"]);
    assert_eq!((again.status, again.out.as_str()), (Some(0), "nothing to clean\n"), "{again:?}");
    let down = test.run(&["down"]);
    assert_eq!((down.status, down.out.as_str()), (Some(0), "nothing is running\n"), "{down:?}");
    assert_eq!(files(&run_dir.join("built")), ["catalog-raft", "frontend", "order"]);

    // Without programs, the run folder itself is removed. Any other folder is left alone.
    std::fs::remove_dir_all(run_dir.join("bin"))
        .and_then(|()| std::fs::remove_dir_all(run_dir.join("built")))
        .expect("gone");
    std::fs::write(run_dir.join("letter"), "dear").expect("a file");
    let other = test.run(&["clean"]);
    assert!(other.status == Some(1) && other.err.contains("nothing was removed"), "{other:?}");
    std::fs::write(run_dir.join("cluster.json"), "{}").expect("a file");
    std::fs::remove_file(run_dir.join("letter")).expect("it is still there");
    assert_eq!(test.run(&["clean"]).status, Some(0));
    assert!(!run_dir.exists());
    assert_eq!(test.run(&["clean"]).out, "nothing to clean\n");
}

#[test]
fn a_new_run_folder_is_closed_to_other_users_and_to_git() {
    let folder = tempfile::tempdir().expect("a folder");
    let run_dir = folder.path().join("run");
    let cluster = local_cluster::run_folder::create(None, &run_dir).expect("a cluster");
    local_cluster::run_folder::remember(&cluster).expect("a file");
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
        let supervised = local_cluster::launch::supervised_in(&test.cluster.run_dir);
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
    local_cluster::run_folder::remember(&test.cluster).expect("a file");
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
fn clean_keeps_and_names_what_no_cluster_made() {
    let test = TestFolder::running(&[]);
    let run_dir = &test.cluster.run_dir;
    let kept = "catalog-1.backup catalog-1.old/db dist/store.deb layout.toml nightly/shop.backup notes.log tls/key.pem";
    let removed = "catalog-1/before-level-5.backup catalog-1.log.2 frontend-1.audit.jsonl.1 archiver.log demo/x";
    for file in kept.split(' ').chain(removed.split(' ')).map(|file| run_dir.join(file)) {
        std::fs::create_dir_all(file.parent().expect("a folder")).expect("a folder");
        std::fs::write(file, "orders").expect("a file");
    }
    let cleaned = test.run(&["clean"]);
    assert_eq!(cleaned.status, Some(0), "{cleaned:?}");
    assert_eq!(
        take_aside(run_dir),
        ["archiver.log", "catalog-1", "catalog-1.log.2", "cluster.json", "frontend-1.audit.jsonl.1"]
    );
    let kept: Vec<_> = kept.split(' ').filter_map(|file| file.split('/').next()).collect();
    assert_eq!(files(run_dir), [&["bin", "built"], &kept[..]].concat());
    assert!(kept.iter().all(|name| cleaned.out.contains(&format!("/{name}: it is not"))), "{cleaned:?}");
}

#[test]
fn clean_removes_the_layout_and_secrets_that_the_cluster_made() {
    let test = TestFolder::new("exit 1");
    let run_dir = &test.cluster.run_dir;
    let mut cluster = local_cluster::run_folder::create(None, run_dir).expect("a cluster");
    local_cluster::examples::leave_out(&mut cluster).expect("an empty file of items");
    local_cluster::secure::processes(&mut cluster).expect("certificates and a token");
    assert_eq!(test.run(&["clean"]).status, Some(0));
    assert_eq!(files(run_dir), ["built"]);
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
    let next = local_cluster::run_folder::create(None, &test.cluster.run_dir).expect("a cluster");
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
