//! `archive verify`: checks the archived objects against their checksums, then runs a drill, which is a real recovery
//! in a scratch folder.

use std::{
    fmt,
    fs::{File, Permissions},
    io::ErrorKind,
    os::unix::fs::PermissionsExt,
    path::Path,
    process::Stdio,
};

use anyhow::{Context, anyhow, ensure};
use archive::{Forbidden, History, Identities, Keys, Listed, Unavailable};
use archiver::{contents::Contents, own_clock_ms};
use catalog_model::Revision;
use plain_text::grouped;
use serde::Serialize;
use snapshot_file::Reconciliation;
use tokio::process::Command;

use super::survey::{self, Subject};
use crate::{
    cli::Verify,
    commands::reconciliation,
    failure::{Exit, Failure},
    output::{Output, bar, note, spinner, warn},
    signals::interrupted,
};

/// The program that performs the recovery. catalogctl cannot, because it lacks the replica's state machine and RocksDB.
const PROGRAM: &str = "catalog-raft";
/// The next step after damage to an archived object.
const REPAIR: &str = "run catalogctl archive base, and see \"When the archive is damaged\" in the manual";
/// The exit status of `catalog-raft --recover` if it could not read the bucket.
const UNREAD: i32 = 3;

/// Error context for a failure that prevented the check, and so does not mean that the archive is damaged.
#[derive(Debug)]
struct NotChecked;

impl fmt::Display for NotChecked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the recovery could not be tried")
    }
}

/// Whether `error` only prevented the check. Such an error is not recorded as a failed drill and raises no alert; the
/// drill merely becomes overdue.
fn is_inconclusive(error: &anyhow::Error) -> bool {
    error.is::<Unavailable>() || error.is::<Forbidden>() || error.is::<NotChecked>()
}

#[derive(Debug, Default, Serialize)]
struct Report {
    history: Option<String>,
    /// The number of bases and log segments whose checksums were verified.
    objects: usize,
    /// The result of the trial recovery, or `None` if it was skipped or failed.
    recovered: Option<Recovered>,
    not_checked: Vec<String>,
    problems: Vec<String>,
}

#[derive(Debug, Serialize)]
struct Recovered {
    revision: Revision,
    orders: u64,
    state_hash: String,
    reconciliation: Reconciliation,
}

pub(super) async fn verify(mut out: Output, subject: &Subject, options: &Verify) -> Result<(), Failure> {
    let identities = Identities::load(&options.identity).map_err(|error| Failure::usage(format_args!("{error:#}")))?;
    let scratch = options.scratch.clone().unwrap_or_else(std::env::temp_dir);
    let signal = interrupted();
    let private = Permissions::from_mode(0o700);
    let scratch = tempfile::Builder::new().prefix("catalog-drill-").permissions(private).tempdir_in(&scratch).map_err(
        |error| {
            Failure::usage(format_args!(
                "{} cannot be written: {error}; name another with --scratch",
                scratch.display()
            ))
        },
    )?;
    // Handle signals here, so that the scratch folder, which contains customer data, is removed on Ctrl-C too.
    let report = tokio::select! {
        report = run(subject, options, !identities.is_empty(), scratch.path()) => report.map_err(|error| {
            if !is_inconclusive(&error) {
                return error.into();
            }
            let why = "the archive could not be checked, which does not mean that it is damaged";
            Failure::unavailable(format_args!("{why}: {error:#}; fix that, and run it again"))
        })?,
        Ok(()) = signal => return Err(Failure::Exit(Exit::Interrupted, "interrupted".to_owned())),
    };
    if out.is_json() {
        out.json(&report)?;
    } else {
        print(&mut out, &report)?;
    }
    out.flush()?;
    if let Some(recovered) = &report.recovered {
        reconciliation::warn_of_differences(&recovered.reconciliation);
    }
    report.problems.first().map_or(Ok(()), |problem| Err(Failure::refused(problem)))
}

async fn run(subject: &Subject, options: &Verify, has_key: bool, scratch: &Path) -> anyhow::Result<Report> {
    let mut survey = subject.survey(options.history.as_deref()).await?;
    let mut report = Report { problems: survey.problem.into_iter().collect(), ..Report::default() };
    let Some(mut history) = survey.current.map(|at| survey.all.swap_remove(at)) else { return Ok(report) };
    report.history = Some(history.id.to_string());
    if survey.running.is_none_or(|(id, _)| id != history.id) {
        report
            .not_checked
            .push("whether the store has later writes: no replica of this history was reached".to_owned());
    }
    if options.all {
        history.list_segments(&subject.store, 0, Some(history.newest_base())).await?;
    }
    match check_objects(subject, &history, options.all, &mut report).await {
        Err(error) if is_inconclusive(&error) && report.problems.is_empty() => return Err(error),
        checked => report.problems.extend(checked.err().map(|error| format!("{error:#}"))),
    }
    if !has_key && history.bases.last().is_some_and(|base| base.name.keys != Keys::None) {
        report
            .not_checked
            .push("whether your key opens it and a recovery succeeds: name it with --identity".to_owned());
        return Ok(report);
    }
    if report.problems.is_empty() {
        match recover(subject, &history, options, scratch).await {
            Ok(recovered) => report.recovered = Some(recovered),
            Err(error) if is_inconclusive(&error) => return Err(error),
            Err(error) => report.problems.push(format!("{error:#}")),
        }
    }
    let has_failed = !report.problems.is_empty();
    let differences = report.recovered.as_ref().map_or(0, |recovered| recovered.reconciliation.difference_count);
    if let Err(error) = history.record_drill(&subject.store, own_clock_ms(), has_failed, differences).await {
        warn(format_args!("the drill was not recorded in the archive: {error:#}; fix that, and run it again"));
    }
    Ok(report)
}

/// Verifies the checksums of the history's objects. A damaged object is reported as a problem unless the archive has an
/// intact copy of its data.
async fn check_objects(subject: &Subject, history: &History, all: bool, report: &mut Report) -> anyhow::Result<()> {
    let mut checked = history.clone();
    let mut contents = Contents::reading_all();
    let progress = spinner("objects");
    let from = if all { 0 } else { history.newest_base() };
    checked.bases.retain(|base| base.name.revision >= from);
    checked.segments.retain(|segment| segment.name.last > from);
    contents.read(&subject.store, &checked.bases, || progress.inc(1)).await?;
    contents.read(&subject.store, &checked.segments, || progress.inc(1)).await?;
    progress.finish_and_clear();
    let unknown = unchecked(&checked.bases) + unchecked(&checked.segments);
    report.objects = checked.bases.len() + checked.segments.len() - unknown;
    if unknown > 0 {
        report.not_checked.push(format!("the checksums of {unknown} objects, because they have none"));
    }
    let mut sound = checked.clone();
    sound.bases.retain(|base| contents.is_sound(base));
    sound.segments.retain(|segment| contents.is_sound(segment));
    let bases = checked
        .bases
        .iter()
        .filter(|base| !contents.is_sound(base))
        .map(|base| (&base.object.key, sound.bases.iter().any(|other| other.name.revision == base.name.revision)));
    let segments = checked.segments.iter().filter(|segment| !contents.is_sound(segment));
    // If a damaged segment starts before the newest base, the archiver uploads only the part after that base again.
    let segments = segments.map(|it| (&it.object.key, sound.reach(from.max(it.name.first - 1)) >= it.name.last));
    for (key, has_copy) in bases.chain(segments) {
        if has_copy {
            note(format_args!(
                "{}/{key} is damaged or unreadable, but has a sound copy: it can be deleted",
                subject.store
            ));
        } else {
            report.problems.push(format!("{}/{key} is damaged or unreadable: {REPAIR}", subject.store));
        }
    }
    if report.problems.is_empty() {
        report.problems.extend(survey::shortfall(&sound.usable(subject.keys), history.end()));
    }
    for (first, last) in sound.gaps(sound.newest_base()) {
        report
            .problems
            .push(format!("revisions {first} to {last} cannot be recovered: recover to a revision outside this gap"));
    }
    Ok(())
}

fn unchecked<Name>(all: &[Listed<Name>]) -> usize {
    all.iter().filter(|listed| listed.checksum.is_none()).count()
}

/// Runs a trial recovery of `history` up to its last revision. The recovery compares its state hashes with the hashes
/// that the replicas recorded.
async fn recover(subject: &Subject, history: &History, options: &Verify, scratch: &Path) -> anyhow::Result<Recovered> {
    let beside = std::env::current_exe()?.with_file_name(PROGRAM);
    let mut command = Command::new(if beside.is_file() { &beside } else { Path::new(PROGRAM) });
    let backup = scratch.join("drill.backup");
    command.arg("--recover").arg(subject.store.to_string()).arg(&backup).arg("--drill");
    command.args(["--retry-seconds", &options.retry_seconds.to_string()]).envs(subject.variables.0.clone());
    command.args(["--history", &history.id.to_string(), "--until", &history.end().to_string()]);
    for key in &options.identity {
        command.arg("--identity").arg(key);
    }
    let status = match command.stdin(Stdio::null()).stdout(Stdio::null()).kill_on_drop(true).status().await {
        Err(error) if error.kind() == ErrorKind::NotFound => {
            return Err(
                anyhow!("a drill needs the program {PROGRAM}, beside catalogctl or on the path").context(NotChecked)
            );
        }
        status => status.with_context(|| format!("{PROGRAM} cannot be started")).context(NotChecked)?,
    };
    ensure!(status.code() != Some(UNREAD), anyhow!("the bucket could not be read").context(NotChecked));
    ensure!(status.success(), "the recovery has failed: see the error that {PROGRAM} printed above");
    let (revision, state) = snapshot_file::peek_state(File::open(&backup)?)?;
    let reconciliation = reconcile(File::open(&backup)?, scratch).await;
    Ok(Recovered { revision, orders: state.orders, state_hash: state.hashes.state_hash(), reconciliation })
}

/// Checks that the stock, orders and journal of the recovered backup agree. The recovery has already verified the
/// backup, so an error here is reported as "not checked" and does not fail the drill.
async fn reconcile(backup: File, scratch: &Path) -> Reconciliation {
    note("reconciling the books");
    let scratch = scratch.to_owned();
    let (done, result) = tokio::sync::oneshot::channel();
    // Use a plain thread: after a signal, the runtime would wait for a `spawn_blocking` task before it exits.
    std::thread::spawn(move || {
        let progress = bar(backup.metadata().map_or(0, |metadata| metadata.len()), "bytes");
        let checked = reconciliation::check(&mut progress.wrap_read(backup), &scratch);
        progress.finish_and_clear();
        let _ = done.send(checked);
    });
    let why = match result.await {
        Ok(Ok((_, books))) => return books,
        Ok(Err(error)) => format!("the recovered backup cannot be read: {error}; check the --scratch folder"),
        Err(_) => "the reconciliation has ended early: report this bug".to_owned(),
    };
    let mut books = Reconciliation::default();
    books.not_checked.everything = Some(why);
    books
}

fn print(out: &mut Output, report: &Report) -> Result<(), Failure> {
    if let Some(id) = &report.history {
        out.line(format_args!("history {id}: {} objects were compared with their checksums", report.objects))?;
    }
    if let Some(Recovered { revision, orders, state_hash, reconciliation: books }) = &report.recovered {
        out.line(format_args!(
            "recovered revision {revision} with {} orders, state hash {state_hash}",
            grouped(*orders)
        ))?;
        reconciliation::print(out, books)?;
    }
    report.not_checked.iter().try_for_each(|what| out.line(format_args!("not checked: {what}")))?;
    report.problems.iter().try_for_each(|problem| out.line(format_args!("problem: {problem}")))
}
