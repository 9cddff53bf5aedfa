//! `mutants`: runs episodes of faults against each deliberately broken variant of the store, until a check notices; a
//! variant that none notices is a hole in the checks. `make faults-mutants` runs it, on servers that have all variants.

use std::{
    collections::BTreeSet,
    io::ErrorKind,
    path::{Path, PathBuf},
    process::{Command, ExitCode, Stdio},
    sync::Mutex,
    thread,
    time::Instant,
};

use ::tests::{cluster::CLUSTERS_AT_ONCE, faults::sickness, mutant::VARIABLE};
use anyhow::{Context, ensure};
use clap::Parser;
use serde::Deserialize;
use server_kit::say;

/// Has a patch for each variant, named as it is.
const PATCHES: &str = "tests/tools/mutants";
/// Before the name of a test of `tests/suites/faults`, at the top of a patch: what chance would need long for, it finds
/// at once.
const HUNTED_BY: &str = "Hunted by ";
/// Before the arguments of `simulate`, for a bug that only exact time shows.
const SIMULATED_WITH: &str = "Simulated with ";
/// What may be said of a sound store on a machine that is too busy: no proof that a check has noticed.
const NO_PROOF: [&str; 2] = ["judged", "liveness"];
/// How much of what a test says when it fails is told, in characters.
const SAID: usize = 120;
/// What a test says that has waited in vain: no proof either.
const TIMED_OUT: &str = "not within";

/// Tries whether the checks notice broken variants of the store.
#[derive(Debug, Parser)]
#[command(name = "mutants", version)]
struct Args {
    /// This variant alone.
    #[arg(long)]
    only: Option<String>,
    /// Episodes against one variant at most.
    #[arg(long, default_value_t = 16)]
    episodes: u64,
    /// How long the load of one episode lasts, in seconds.
    #[arg(long, default_value_t = 12)]
    seconds: u64,
    /// The seed of the first episode against each variant.
    #[arg(long)]
    seed: Option<u64>,
    /// The simulation that has all variants.
    #[arg(long, default_value = "run/built-mutants/simulate")]
    simulate: PathBuf,
    /// Where the figures of the episodes go.
    #[arg(long, default_value = "run/mutants")]
    out: PathBuf,
}

/// What an episode wrote, as far as it matters here.
#[derive(Deserialize)]
struct Summary {
    episodes: Vec<Episode>,
}

#[derive(Deserialize)]
struct Episode {
    report: Report,
    kept: Option<PathBuf>,
}

#[derive(Deserialize)]
struct Report {
    violations: Vec<Violation>,
}

#[derive(Deserialize)]
struct Violation {
    property: String,
}

/// A way in which the store can be broken.
struct Variant {
    name: String,
    /// The test that is made for it, if there is one.
    hunted_by: Option<String>,
    simulated_with: Option<String>,
}

fn main() -> anyhow::Result<ExitCode> {
    let args = Args::parse();
    let mut chosen = variants(Path::new(PATCHES))?;
    let names = chosen.iter().map(|variant| variant.name.as_str()).collect::<Vec<_>>().join(", ");
    chosen.retain(|variant| args.only.as_ref().is_none_or(|only| *only == variant.name));
    ensure!(!chosen.is_empty(), "there is no such variant; there are {names}");
    let faults = std::env::current_exe()?.with_file_name("faults");
    let seed = args.seed.unwrap_or_else(|| u64::from(rand::random::<u32>()));
    say!("mutants: SEED={seed}, up to {} episodes of {} s each", args.episodes, args.seconds);
    let control = seeds(seed).next().expect("the seeds are endless");
    let (by, found) = found_in(&faults, &args, None, control)?;
    ensure!(!found, "seed {control} violates {} though no variant is on", joined(by));
    let hunters: BTreeSet<&str> = chosen.iter().filter_map(|variant| variant.hunted_by.as_deref()).collect();
    say!("mutants: building {} named tests, and running them without a planted bug: some minutes", hunters.len());
    let told = named(&hunters, None)?;
    remove_kept(&told)?;
    ensure!(proofs_in(&told).is_empty(), "a named test fails though no variant is on: {told}");
    say!("  {:<26} nothing, as it should be", "(none)");
    // As many at once as the named tests have just run, so that a busy machine is not taken for a proof.
    let waiting = Mutex::new(chosen.iter());
    let next = || waiting.lock().expect("taking a variant does not panic").next();
    let hunt_all = || -> anyhow::Result<usize> {
        let mut caught = 0;
        while let Some(variant) = next() {
            let proof = hunt(&faults, &args, variant, seed)?;
            caught += usize::from(proof.is_some());
            let line = proof.unwrap_or_else(|| format!("NOT CAUGHT in {} episodes", args.episodes));
            say!("  {:<26} {line}", variant.name);
        }
        Ok(caught)
    };
    let caught = thread::scope(|scope| {
        let hunts: Vec<_> = (0..CLUSTERS_AT_ONCE).map(|_| scope.spawn(hunt_all)).collect();
        hunts.into_iter().map(|hunt| hunt.join().expect("a hunt does not panic")).sum::<anyhow::Result<usize>>()
    })?;
    say!("mutants: {caught} of {} caught", chosen.len());
    Ok(if caught == chosen.len() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Says what has noticed the variant, and how soon: its named test, or else one of the episodes from `seed` on.
fn hunt(faults: &Path, args: &Args, variant: &Variant, seed: u64) -> anyhow::Result<Option<String>> {
    let began = Instant::now();
    let proof = |by, place: &str| format!("{} after {:.0} s, {place}", joined(by), began.elapsed().as_secs_f64());
    if let Some(arguments) = &variant.simulated_with {
        ensure!(simulated(args, arguments, "")?.is_none(), "simulate {arguments} fails though no variant is on");
        if let Some(violation) = simulated(args, arguments, &variant.name)? {
            return Ok(Some(proof([violation].into(), "the simulation")));
        }
    }
    let told = named(&variant.hunted_by.as_deref().into_iter().collect(), Some(&variant.name))?;
    remove_kept(&told)?;
    let by = proofs_in(&told);
    if !by.is_empty() {
        return Ok(Some(proof(by, "a named test")));
    }
    for (episode, seed) in (1..=args.episodes).zip(seeds(seed)) {
        let (by, found) = found_in(faults, args, Some(&variant.name), seed)?;
        if found {
            return Ok(Some(proof(by, &format!("episode {episode}"))));
        }
    }
    Ok(None)
}

/// The first violation in one seed of the simulation.
fn simulated(args: &Args, arguments: &str, variant: &str) -> anyhow::Result<Option<String>> {
    let output = Command::new(&args.simulate)
        .args(arguments.split_whitespace())
        .args(["--seeds", "1", "--out"])
        .arg(args.out.join(variant))
        .env(VARIABLE, variant)
        .output()
        .with_context(|| format!("cannot run {}", args.simulate.display()))?;
    let text = String::from_utf8_lossy(&output.stdout);
    let violation = text.lines().skip_while(|line| !line.ends_with(" failed:")).nth(1);
    ensure!(output.status.success() || violation.is_some(), "simulate {arguments} ended with {}", output.status);
    Ok(violation.map(|line| line.trim().chars().take(SAID).collect()))
}

/// Leaves out the episodes with a sick machine. Half of them have little load and no holds, so most checks see nothing.
fn seeds(first: u64) -> impl Iterator<Item = u64> {
    (0..).map(move |nth| first.wrapping_add(nth)).filter(|seed| !seed.is_multiple_of(sickness::ONE_SEED_IN))
}

/// The variants that there are patches for, by name.
fn variants(patches: &Path) -> anyhow::Result<Vec<Variant>> {
    let mut variants = Vec::new();
    let cannot_read = |path: &Path| format!("cannot read {}", path.display());
    for entry in std::fs::read_dir(patches).with_context(|| cannot_read(patches))? {
        let path = entry?.path();
        let Some(name) = path.file_name().and_then(|name| name.to_str()?.strip_suffix(".patch")) else { continue };
        let patch = std::fs::read_to_string(&path).with_context(|| cannot_read(&path))?;
        let hunted_by = patch.lines().find_map(|line| line.strip_prefix(HUNTED_BY)).map(str::to_owned);
        let simulated_with = patch.lines().find_map(|line| line.strip_prefix(SIMULATED_WITH)).map(str::to_owned);
        variants.push(Variant { name: name.to_owned(), hunted_by, simulated_with });
    }
    variants.sort_unstable_by(|one, other| one.name.cmp(&other.name));
    Ok(variants)
}

/// Runs named tests against a variant; gives what they print.
fn named(tests: &BTreeSet<&str>, variant: Option<&str>) -> anyhow::Result<String> {
    if tests.is_empty() {
        return Ok(String::new());
    }
    let output = Command::new("cargo")
        .args(["test", "--locked", "--quiet", "-p", "tests", "--test", "faults", "--", "--exact", "--nocapture"])
        .args(tests)
        .env(VARIABLE, variant.unwrap_or_default())
        .stderr(Stdio::piped())
        .output()
        .context("cannot run cargo")?;
    let text = String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr);
    ensure!(text.contains(&format!("running {} test", tests.len())), "the named tests could not be run: {text}");
    Ok(if output.status.success() { String::new() } else { text })
}

/// The checks that a named test says were violated; else its own name and word, when it failed at more than at waiting.
fn proofs_in(text: &str) -> BTreeSet<String> {
    let mut by = BTreeSet::new();
    let mut lines = text.lines().peekable();
    while let Some(line) = lines.next() {
        let Some((thread, _)) = line.split_once("panicked at") else { continue };
        let said = lines.next().unwrap_or_default();
        if said.contains("promises were broken:") {
            let broken = std::iter::from_fn(|| lines.next_if(|line| is_violation(line)));
            by.extend(broken.filter_map(|line| Some(line.split_once(": ")?.0.to_owned())));
        } else if !said.contains(TIMED_OUT) {
            let said: String = said.chars().take(SAID).collect();
            by.extend(thread.split('\'').nth(1).map(|test| format!("{test} ({said})")));
        }
    }
    by.retain(|property| !NO_PROOF.contains(&property.as_str()));
    by
}

/// Whether a line reads `no_double: ...`.
fn is_violation(line: &str) -> bool {
    let property = line.split_once(": ").map_or("", |(property, _)| property);
    let is_name = property.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_');
    is_name && !property.is_empty() && property != "note"
}

/// Removes the folders that failed tests have kept: what a broken store leaves is of no interest.
fn remove_kept(text: &str) -> anyhow::Result<()> {
    let kept = text.lines().filter(|line| line.starts_with('[')).filter_map(|line| line.split_once("] kept "));
    for folder in kept.map(|(_, folder)| Path::new(folder.trim())).filter(|folder| folder.is_dir()) {
        std::fs::remove_dir_all(folder).with_context(|| format!("cannot remove {}", folder.display()))?;
    }
    Ok(())
}

fn joined(by: BTreeSet<String>) -> String {
    by.into_iter().collect::<Vec<_>>().join(", ")
}

/// The checks that an episode against a variant violated, and whether there was any.
fn found_in(faults: &Path, args: &Args, variant: Option<&str>, seed: u64) -> anyhow::Result<(BTreeSet<String>, bool)> {
    let out = args.out.join(variant.unwrap_or("none"));
    let file = out.join(format!("{seed}.json"));
    // What an earlier run left under this seed must not speak for this one.
    match std::fs::remove_file(&file) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            return Err(error).with_context(|| format!("cannot remove {}", file.display()));
        }
        _ => {}
    }
    let status = Command::new(faults)
        .args(["--episodes", "1", "--seed", &seed.to_string(), "--seconds", &args.seconds.to_string(), "--out"])
        .arg(&out)
        // The servers inherit it.
        .env(VARIABLE, variant.unwrap_or_default())
        .stdout(Stdio::null())
        .status()
        .with_context(|| format!("cannot run {}", faults.display()))?;
    let text = std::fs::read(&file).with_context(|| format!("{} left no figures ({status})", faults.display()))?;
    let summary: Summary = serde_json::from_slice(&text)?;
    let mut by = BTreeSet::new();
    for episode in summary.episodes {
        by.extend(episode.report.violations.into_iter().map(|violation| violation.property));
        if let Some(kept) = episode.kept {
            // What a broken store leaves is of no interest.
            std::fs::remove_dir_all(&kept).with_context(|| format!("cannot remove {}", kept.display()))?;
        }
    }
    by.retain(|property| !NO_PROOF.contains(&property.as_str()));
    let found = !by.is_empty();
    Ok((by, found))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn proofs(text: &str) -> Vec<String> {
        proofs_in(text).into_iter().collect()
    }

    #[test]
    fn a_check_or_a_claim_is_a_proof_and_a_wait_in_vain_is_none() {
        let panic = "\nthread 'disk::a_vote' (17) panicked at tests/suites/faults/disk.rs:1:1:\n";
        let broken = |what: &str| format!("{panic}promises were broken:\n{what}\nnote: run with more\n");
        assert_eq!(proofs(&broken("no_double: twice\nliveness: late")), ["no_double"]);
        assert!(proofs(&broken("liveness: late\njudged: not")).is_empty());
        assert_eq!(proofs(&format!("{panic}catalog-1 is back in 3\n")), ["disk::a_vote (catalog-1 is back in 3)"]);
        assert!(proofs(&format!("{panic}it ends: not within 30.0 s: it runs\n")).is_empty());
        assert!(proofs("test result: ok").is_empty());
    }

    #[test]
    fn each_patch_is_a_variant_and_may_name_a_test() {
        let folder = tempfile::tempdir().unwrap();
        let put = |name: &str, text: &str| std::fs::write(folder.path().join(name), text).unwrap();
        put("late.patch", "Breaks this.\n\n--- a/x\n");
        put("early.patch", "Breaks that.\nHunted by disk::power\n\n--- a/x\n");
        put("mutant.rs", "");
        let found = variants(folder.path()).unwrap();
        let found: Vec<_> = found.iter().map(|found| (found.name.as_str(), found.hunted_by.as_deref())).collect();
        assert_eq!(found, [("early", Some("disk::power")), ("late", None)]);
    }

    #[test]
    fn removes_what_is_kept_and_nothing_else() {
        let folder = tempfile::tempdir().unwrap();
        let kept = folder.path().join("kept");
        std::fs::create_dir(&kept).unwrap();
        remove_kept(&format!("[power-all] kept {}\n[x] killed catalog-1\n", kept.display())).unwrap();
        assert!(!kept.exists() && folder.path().exists());
    }
}
