//! Collects a run's figures. Each is printed and saved as soon as it is measured, so an interrupted run keeps its
//! results. A summary table follows at the end.

use std::{panic::AssertUnwindSafe, path::Path, time::Instant};

use anyhow::{Context, anyhow, ensure};
use futures::FutureExt;
use serde_json::{Value, json};
use server_kit::{say, table::table};

use crate::{
    chart,
    figure::{Bound, Figure, Sample, Spread, format_number},
    page,
    results::Results,
    settings::Settings,
    setup::Setup,
};

const RESULTS: &str = "results.json";

#[derive(Debug)]
pub struct Report {
    pub rows: Vec<&'static str>,
    results: Results,
    settings: Settings,
    parameters: Value,
    began: Instant,
}

impl Report {
    /// Starts or resumes a run. `busy` is the share of the processors in use before it.
    pub fn new(settings: Settings, busy: f64, setup: Setup) -> anyhow::Result<Self> {
        std::fs::create_dir_all(&settings.out).with_context(|| format!("cannot create {}", settings.out.display()))?;
        let parameters = json!({
            "rounds": settings.rounds, "seconds": settings.seconds, "times": settings.times, "items": settings.items,
            "orders": settings.orders, "watchers": settings.watchers, "driver": setup.driver,
            "cores": std::thread::available_parallelism()?.get(), "optimised": !cfg!(debug_assertions),
        });
        let mut results =
            if settings.resume { Results::load(&settings.out.join(RESULTS), &setup)? } else { Results::new(setup) };
        results.busy = results.busy.max(busy);
        let mut rows = settings.rows()?;
        rows.retain(|row| *row != "baseline" && (!row.starts_with("baseline") || settings.baseline.is_some()));
        let has_own_baseline = |row: &String| row == "cost" || row.starts_with("baseline-");
        if settings.baseline.is_some() && (settings.only.is_empty() || !settings.only.iter().all(has_own_baseline)) {
            rows.push("baseline");
        }
        rows.retain(|row| !results.is_complete(row));
        rows.iter().for_each(|row| results.forget(row));
        if !rows.is_empty() {
            results.commands.push(settings.command());
        }
        Ok(Self { rows, results, settings, parameters, began: Instant::now() })
    }

    /// Measures a row if it is selected. A failure is recorded, and the run continues.
    pub async fn attempt(&mut self, row: &str, work: impl AsyncFnOnce(&mut Self) -> anyhow::Result<()>) {
        if !self.rows.contains(&row) {
            return;
        }
        // This is saved with each figure, so that an interrupted row does not count as complete.
        self.results.failures.insert(row.to_owned(), "interrupted".to_owned());
        let outcome = caught(work(self)).await;
        self.results.failures.remove(row);
        if let Err(error) = outcome.and_then(|()| self.save()) {
            self.fail(row, &error);
        }
    }

    /// Runs work that several rows share, if any of them is selected. If it fails, the incomplete ones are marked as
    /// failed.
    pub async fn attempt_group(&mut self, rows: &[&str], work: impl AsyncFnOnce(&mut Self) -> anyhow::Result<()>) {
        let mut wanted: Vec<_> = self.rows.iter().copied().filter(|row| rows.contains(row)).collect();
        if wanted.is_empty() {
            return;
        }
        if let Err(error) = caught(work(self)).await {
            // If all are complete, a final check has failed, which casts doubt on all of them.
            if !wanted.iter().all(|row| self.results.is_complete(row)) {
                wanted.retain(|row| !self.results.is_complete(row));
            }
            wanted.iter().for_each(|row| self.fail(row, &error));
        }
    }

    /// Records that a row is incomplete. Its first error is kept.
    pub fn fail(&mut self, row: &str, error: &anyhow::Error) {
        self.step(&format!("{row} FAILED: {error:#}"));
        self.results.failures.entry(row.to_owned()).or_insert_with(|| format!("{error:#}"));
    }

    /// Prints and saves a figure.
    pub fn add(&mut self, figure: Figure) -> anyhow::Result<()> {
        for [row, what, at, median, _, p99, _, ratio, verdict] in cells(&figure) {
            self.step(&format!("{row:<12} {what:<52} {at:<18} {median:>12} {p99:>9} {ratio}  {verdict}"));
        }
        self.results.figures.push(figure);
        self.save()
    }

    pub fn step(&self, what: &str) {
        say!("[{:>5.0} s] {}", self.began.elapsed().as_secs_f64(), what.trim_end());
    }

    /// Prints the summary, and writes the chart and, with `--docs`, the page. Returns an error if any row failed.
    pub fn finish(&self) -> anyhow::Result<()> {
        self.save()?;
        let figures = &self.results.figures;
        let rows: Vec<[String; 9]> = figures.iter().flat_map(cells).collect();
        let headings = ["row", "what", "at", "median", "spread", "p99 ms", "max ms", "ratio", "target"];
        let verdicts: Vec<bool> = figures.iter().flat_map(Figure::verdicts).collect();
        let met = verdicts.iter().filter(|met| **met).count();
        say!("\n{}\n\n{met} of {} targets met", table(headings, &rows), verdicts.len());
        let (json, svg) = (self.settings.out.join(RESULTS), self.settings.out.join("results.svg"));
        let compared = figures.iter().filter(|figure| !figure.beside.is_empty());
        write(&svg, &chart::draw(compared.map(|figure| (figure.what.as_str(), figure))))?;
        say!("written: {}, {}", json.display(), svg.display());
        if let Some(path) = self.settings.docs.as_ref().filter(|_| !figures.is_empty()) {
            self.write_page(path)?;
        }
        let failed: Vec<_> = self.results.failures.iter().map(|(row, reason)| format!("{row}: {reason}")).collect();
        ensure!(failed.is_empty(), "these rows failed; RESUME=yes measures them again:\n{}", failed.join("\n"));
        Ok(())
    }

    fn write_page(&self, path: &Path) -> anyhow::Result<()> {
        let before = std::fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()))?;
        write(path, &page::fill(&before, &self.results).with_context(|| path.display().to_string())?)?;
        say!("written: {}", path.display());
        Ok(())
    }

    /// Saves a picture with the results and, with `--docs`, beside the page.
    pub fn write_picture(&self, name: &str, svg: &str) -> anyhow::Result<()> {
        let published = self.settings.docs.as_ref().map(|page| page.with_file_name(name));
        for path in std::iter::once(self.settings.out.join(name)).chain(published) {
            write(&path, svg)?;
            say!("written: {}", path.display());
        }
        Ok(())
    }

    fn save(&self) -> anyhow::Result<()> {
        let mut all = serde_json::to_value(&self.results)?;
        all["run"] = self.parameters.clone();
        all["seconds"] = self.began.elapsed().as_secs_f64().into();
        write(&self.settings.out.join(RESULTS), &serde_json::to_string_pretty(&all)?)
    }
}

/// Turns a panic into an error. The test harness, which starts our stores, reports failures by panicking.
pub async fn caught<T>(work: impl Future<Output = anyhow::Result<T>>) -> anyhow::Result<T> {
    AssertUnwindSafe(work).catch_unwind().await.unwrap_or_else(|_| Err(anyhow!("panicked; see the message above")))
}

fn write(path: &Path, text: &str) -> anyhow::Result<()> {
    std::fs::write(path, text).with_context(|| format!("cannot write {}", path.display()))
}

/// The table lines of a figure: its own, then one per comparison.
fn cells(figure: &Figure) -> Vec<[String; 9]> {
    let line = |what: String,
                samples: &[Sample],
                ratio: Option<String>,
                judged: Option<Spread>,
                bound: Option<Bound>| {
        let values = Spread::of(samples.iter().map(|sample| sample.value));
        let refused: u64 = samples.iter().map(|sample| sample.refused).sum();
        let ms = |time: fn(&Sample) -> Option<f64>| Spread::of(samples.iter().filter_map(time));
        let refused = if refused == 0 { String::new() } else { format!(", {refused} refused") };
        let hits = Spread::of(samples.iter().filter_map(|sample| sample.hit_rate));
        let hits = hits.map_or_else(String::new, |hits| format!(", {:.1} % hits", hits.median * 100.0));
        let verdict = judged.zip(bound).map_or_else(String::new, |(judged, bound)| {
            let (sign, target) = match bound {
                Bound::AtLeast(least) => (">=", least),
                Bound::AtMost(most) => ("<=", most),
            };
            format!("{sign} {}: {}", format_number(target), if bound.is_met(judged.median) { "met" } else { "MISSED" })
        });
        [
            figure.row.clone(),
            format!("{what}{hits}{refused}"),
            figure.at.clone(),
            values.map_or_else(|| "-".to_owned(), |values| format!("{} {}", format_number(values.median), figure.unit)),
            range(values.filter(|_| samples.len() > 1)),
            ms(|sample| sample.p99_ms).map_or_else(String::new, |times| format_number(times.median)),
            ms(|sample| sample.max_ms).map_or_else(String::new, |times| format_number(times.most)),
            ratio.unwrap_or_default(),
            verdict,
        ]
    };
    let main_line = line(figure.what.clone(), &figure.samples, figure.control_text(), figure.spread(), figure.bound);
    let beside = figure
        .beside
        .iter()
        .map(|one| line(format!("  {}", one.what), &one.samples, figure.ratio_text(one), one.ratio, one.bound));
    std::iter::once(main_line).chain(beside).collect()
}

fn range(values: Option<Spread>) -> String {
    values
        .map_or_else(String::new, |values| format!("{} - {}", format_number(values.least), format_number(values.most)))
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[test]
    fn saves_each_figure_immediately() {
        let folder = tempfile::tempdir().unwrap();
        let out = folder.path().to_str().unwrap();
        let mut report = Report::new(Settings::parse_from(["bench", "--out", out]), 0.1, Setup::default()).unwrap();
        let figure = Figure::new("buy", "buy of one item", "64 connections", "/s", [30_000.0, 20_000.0]);
        let refused = Sample { value: 4_000.0, p99_ms: Some(21.0), refused: 3, ..Sample::default() };
        report.add(figure.beside("etcd", [refused], Some(Bound::AtLeast(10.0)))).unwrap();
        let saved = std::fs::read(folder.path().join("results.json")).unwrap();
        let saved: Value = serde_json::from_slice(&saved).unwrap();
        assert_eq!(saved["figures"][0]["samples"][1]["value"], 20_000.0);
        assert_eq!(saved["figures"][0]["beside"][0]["ratio"]["median"], 7.5);
        report.finish().unwrap();
        let [ours, etcd]: [[String; 9]; 2] = cells(&report.results.figures[0]).try_into().unwrap();
        assert_eq!((ours[3].as_str(), ours[4].as_str()), ("25,000 /s", "20,000 - 30,000"));
        assert_eq!((etcd[1].as_str(), etcd[5].as_str()), ("  etcd, 3 refused", "21.0"));
        assert_eq!((etcd[7].as_str(), etcd[8].as_str()), ("7.50 ×", ">= 10.0: MISSED"));
    }

    #[tokio::test]
    async fn failed_rows_do_not_stop_the_run_and_can_be_resumed() {
        let folder = tempfile::tempdir().unwrap();
        let settings =
            Settings::parse_from(["bench", "--only", "item,buy,silent", "--out", folder.path().to_str().unwrap()]);
        let figure = |row| Figure::new(row, "rate", "1 client", "/s", [1.0]);
        let mut report = Report::new(settings.clone(), 0.0, Setup::default()).unwrap();
        report.attempt("item", async |report| report.add(figure("item")).and(Err(anyhow!("halfway")))).await;
        report.attempt("silent", async |_| panic!("no leader")).await;
        report.attempt("buy", async |report| report.add(figure("buy"))).await;
        let error = report.finish().unwrap_err().to_string();
        assert!(error.contains("item: halfway") && error.contains("silent: panicked"), "{error}");

        let settings = Settings { resume: true, ..settings };
        let resumed = Report::new(settings.clone(), 0.0, Setup::default()).unwrap();
        assert_eq!(resumed.rows, ["item", "silent"]);
        assert_eq!(resumed.results.figures.len(), 1);
        assert!(Report::new(settings, 0.0, Setup { build: "another".into(), ..Setup::default() }).is_err());
    }
}
