//! `.ci/stages.sh`, which is behind `.ci/run` and `make release-check`, with three small stages in a repository of its
//! own, and the inputs that the real stages declare.

use std::{collections::BTreeSet, fs, path::Path, process::Command};

use tempfile::TempDir;

/// The stage `second` first runs the script `run/second`, which git ignores.
const RUNNER: &str = r#"
set -euo pipefail
source "$STAGES_SCRIPT"
note() { echo "$1${ONLY:-}" >>run/log; }
second() { bash run/second $$; note second; }
optional_inputs='manual *.css'
stage first "the first" '' note first
stage second "the second" 'manual :!manual/index' second
stage third "the third" . note "${THIRD:-third}"
run_stages run/stages "$@"
"#;

struct Repository(TempDir);

#[derive(Debug)]
struct Run {
    status: Option<i32>,
    /// The stages that have reached their end.
    finished: String,
    printed: String,
}

impl Repository {
    fn new() -> Self {
        let repository = Self(TempDir::new().unwrap());
        fs::create_dir(repository.0.path().join("run")).unwrap();
        repository.write(".gitignore", "/run");
        repository.write("Makefile", "ONLY ?=\n");
        repository.write("run/second", "");
        repository.git("init");
        repository.commit();
        repository
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.0.path().join(name), text).unwrap();
    }

    fn command(&self, program: &str) -> Command {
        let mut command = Command::new(program);
        command.current_dir(self.0.path()).env_remove("CI").env("GIT_CONFIG_GLOBAL", "/dev/null");
        command
    }

    fn git(&self, arguments: &str) -> String {
        let output = self.command("git").args(arguments.split(' ')).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    }

    fn commit(&self) -> String {
        self.git("add --all");
        self.git("-c user.name=test -c user.email=test@example.com commit --allow-empty --message test");
        self.git("rev-parse --short=10 HEAD")
    }

    fn run(&self, arguments: &[&str], environment: &[(&str, &str)]) -> Run {
        self.write("run/log", "");
        let mut command = self.command("bash");
        command.args(["-c", RUNNER, "runner"]).args(arguments).envs(environment.iter().copied());
        command.env("STAGES_SCRIPT", Path::new(env!("CARGO_MANIFEST_DIR")).join("../.ci/stages.sh"));
        let output = command.output().unwrap();
        let log = fs::read_to_string(self.0.path().join("run/log")).unwrap();
        Run {
            status: output.status.code(),
            finished: log.trim().replace('\n', " "),
            printed: String::from_utf8([output.stdout, output.stderr].concat()).unwrap(),
        }
    }

    fn resume(&self) -> Run {
        self.run(&[], &[])
    }
}

impl Run {
    #[track_caller]
    fn expect(self, status: i32, finished: &str) -> Self {
        assert_eq!(self.status, Some(status), "{self:#?}");
        assert_eq!(self.finished, finished, "{self:#?}");
        self
    }

    #[track_caller]
    fn assert_row(&self, stage: &str, words: &[&str]) {
        let row = self.printed.lines().find(|line| line.starts_with(stage)).expect("a row");
        assert!(words.iter().all(|word| row.contains(word)), "{row}");
    }
}

#[test]
fn a_stage_ends_at_its_first_error_and_is_the_only_one_to_run_again() {
    let repository = Repository::new();
    let first_commit = repository.commit();
    repository.write("run/second", "exit 1");
    repository.resume().expect(1, "first third").assert_row("second", &["FAILED"]);

    repository.write("run/second", "");
    let second_commit = repository.commit();
    let run = repository.resume().expect(0, "second");
    run.assert_row("first", &["passed", &first_commit]);
    run.assert_row("second", &["passed", &second_commit]);
    repository.resume().expect(0, "");
}

#[test]
fn other_sources_or_settings_outdate_a_result() {
    let repository = Repository::new();
    repository.resume().expect(0, "first second third");
    for text in ["a new file", "a changed file"] {
        repository.write("source", text);
        repository.run(&["--status"], &[]).expect(0, "").assert_row("first", &["outdated"]);
        repository.resume().expect(0, "first second third").assert_row("first", &["passed", "+changes"]);
    }
    repository.commit();
    repository.resume().expect(0, "");
    repository.run(&[], &[("ROCKSDB", "another")]).expect(0, "first second third");
}

#[test]
fn an_optional_input_outdates_only_the_stages_that_name_it() {
    let repository = Repository::new();
    repository.resume().expect(0, "first second third");
    fs::create_dir(repository.0.path().join("manual")).unwrap();
    repository.write("manual/page", "new");
    repository.run(&["--status"], &[]).expect(0, "").assert_row("second", &["outdated", "manual/page has changed"]);
    repository.resume().expect(0, "second third");
    for file in ["manual/index", "shop.css"] {
        repository.write(file, "new");
        repository.resume().expect(0, "third");
    }
    repository.commit();
    repository.git("rm manual/page");
    repository.resume().expect(0, "second third");
    repository.run(&[], &[("THIRD", "another-command")]).expect(0, "another-command");

    repository.write("run/second", "echo edited >manual/index");
    repository.run(&["second"], &[]).expect(0, "second");
}

#[test]
fn an_input_that_matches_no_file_is_reported() {
    let refused = Repository::new().run(&["--inputs"], &[]).expect(1, "");
    assert!(refused.printed.contains("'manual'"), "{refused:#?}");
}

#[test]
fn the_release_check_depends_on_what_it_runs_and_not_on_the_rest() {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("../.ci/release/check");
    let output = Command::new(script).arg("--inputs").output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let listed = String::from_utf8(output.stdout).unwrap();
    let inputs: Vec<_> = listed.lines().filter_map(|line| line.split_once(' ')).collect();
    let depends = |stage: &str, start: &str| inputs.iter().any(|(by, file)| *by == stage && file.starts_with(start));

    let stages: BTreeSet<_> = inputs.iter().map(|(stage, _)| *stage).collect();
    for stage in stages {
        for file in ["Cargo.lock", "Makefile", ".ci/build/programs", "catalog-raft/rules/src/sale.rs"] {
            assert!(depends(stage, file), "{stage} does not depend on {file}");
        }
    }
    for (stage, used, unused) in [
        ("faults", "tests/src/checks/", "docs/"),
        ("faults-secure", "tests/src/faults/", "README.md"),
        ("mutants", "tests/suites/faults/", "tests/suites/page/"),
        ("from-1.2.0", "tests/suites/e2e/upgrades/", "frontend/page/"),
        ("ci-test", "docs/staff/", "run/"),
        ("ci-long", "frontend/page/", "docs/staff/"),
        ("new-clone", "tests/suites/e2e/", "tests/suites/deploy/"),
        ("systemd-go-live", "docs/operator/install.md", "docs/operator/monitoring.md"),
        ("bench", "tests/tools/bench/", "docs/benchmarks.md"),
    ] {
        assert!(depends(stage, used) && !depends(stage, unused), "{stage}");
    }
}

#[test]
fn ci_skips_nothing_and_a_named_stage_always_runs() {
    let repository = Repository::new();
    repository.run(&["third"], &[]).expect(0, "third").assert_row("first", &["not run"]);
    repository.run(&["third"], &[]).expect(0, "third");
    repository.run(&[], &[("CI", "true")]).expect(0, "first second third");
    let refused = repository.run(&["first", "fourth"], &[]).expect(2, "");
    assert!(refused.printed.contains("first second third"), "{refused:#?}");
}

#[test]
fn an_option_of_make_cannot_narrow_a_stage() {
    Repository::new().run(&[], &[("ONLY", "-one-test")]).expect(0, "first second third");
}

#[test]
fn a_stage_does_not_count_if_it_was_interrupted_or_its_sources_changed() {
    let repository = Repository::new();
    repository.resume().expect(0, "first second third");
    repository.write("run/second", "kill -TERM $1");
    repository.run(&["second", "third"], &[]).expect(130, "second").assert_row("second", &["interrupted"]);

    repository.write("run/second", "touch source");
    repository.run(&["second"], &[]).expect(1, "second");
    fs::remove_file(repository.0.path().join("source")).unwrap();
    repository.write("run/second", "");
    repository.resume().expect(0, "second");
}
