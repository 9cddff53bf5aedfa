//! Writes a run into the benchmarks page. Each block between `<!-- NAME -->` and `<!-- end -->` is replaced as a whole, so the
//! page never mixes runs.

use anyhow::Context;

use crate::{
    figure::{Bound, Figure, Spread, shown},
    highlights::{self, Highlight, OVERVIEW, TABLES},
    results::Results,
    rows::ROWS,
    setup::Setup,
};

const END: &str = "<!-- end -->";

/// The page with the figures of this run. `chart` is the address of its chart.
pub fn fill(page: &str, results: &Results, chart: &str) -> anyhow::Result<String> {
    let figures = &results.figures;
    let blocks = [
        ("chart", format!("![Requests per second beside other systems; longer bars are better]({chart})\n")),
        ("run", description(results)),
        ("growth", details(figures, |groups| groups.contains(&"growth"))),
        ("figures", details(figures, |groups| !groups.contains(&"growth"))),
    ];
    let summaries = TABLES.map(|(name, highlights)| (name, summary(figures, highlights)));
    blocks.into_iter().chain(summaries).try_fold(page.to_owned(), |page, (name, text)| replace(&page, name, &text))
}

/// The README with the figures of this run, compared only with other systems.
pub fn fill_overview(readme: &str, results: &Results) -> anyhow::Result<String> {
    let mut figures = results.figures.clone();
    figures.iter_mut().for_each(|figure| figure.beside.retain(|one| one.what.contains(": ")));
    let table = summary(&figures, OVERVIEW);
    replace(readme, "overview", &format!("{table}\nMeasured on {}.\n", results.setup.machine))
}

fn replace(page: &str, name: &str, text: &str) -> anyhow::Result<String> {
    let begin = format!("<!-- {name} -->");
    let (before, rest) = page.split_once(&begin).with_context(|| format!("there is no line {begin}"))?;
    let (_, after) = rest.split_once(END).with_context(|| format!("there is no line {END} after {begin}"))?;
    Ok(format!("{before}{begin}\n{text}{END}{after}"))
}

fn description(results: &Results) -> String {
    let Setup { build, machine, peers, driver } = &results.setup;
    let (date, commands) = (&results.date, results.commands.join("`, then `"));
    // A row without a group needs programs that only some runs have.
    let missing = ROWS.iter().filter(|(row, groups)| !groups.is_empty() && !results.is_complete(row));
    let missing = missing.map(|(row, _)| *row).collect::<Vec<_>>().join(", ");
    let missing = if missing.is_empty() { missing } else { format!("- **Missing or incomplete rows:** {missing}\n") };
    format!(
        "- **Build:** {build}, measured on {date}\n\
         - **Machine:** {machine}, shared by all servers and the load generator ({driver})\n\
         - **Peers:** {peers}\n\
         - **Command:** `{commands}`\n{missing}"
    )
}

/// A short table of medians.
fn summary(figures: &[Figure], highlights: &[Highlight]) -> String {
    let line = |highlight: &Highlight| {
        let label = highlight.0;
        let Some((figure, values)) = highlights::find(figures, highlight).and_then(|one| Some((one, one.spread()?)))
        else {
            return format!("| {label} | | not measured | |\n");
        };
        let ratios = figure.beside.iter().filter_map(|one| {
            let name = one.what.split(": ").next()?;
            Some(format!("{name}: {} ×", shown(one.ratio?.median)))
        });
        let ratios = ratios.collect::<Vec<_>>().join("; ");
        format!("| {label} | {} | {}{} | {ratios} |\n", figure.at, figure.with_unit(values.median), p99(figure))
    };
    let lines: String = highlights.iter().map(line).collect();
    format!("| what | at | result | relative to |\n|---|---|---|---|\n{lines}")
}

/// All figures of the rows in the wanted groups, with their ranges and missed targets.
fn details(figures: &[Figure], wanted: fn(&[&str]) -> bool) -> String {
    let rows = ROWS.iter().filter(|(_, groups)| wanted(groups));
    let lines: String =
        rows.flat_map(|(row, _)| figures.iter().filter(move |one| one.row == *row)).map(detail).collect();
    format!("| row | what | at | result | relative to |\n|---|---|---|---|---|\n{lines}")
}

fn detail(figure: &Figure) -> String {
    let Figure { row, what, at, .. } = figure;
    let ours = figure.spread().map_or_else(
        || "-".to_owned(),
        |values| judged(figure.with_unit(values.median), range(values), figure.bound, values),
    );
    let beside = figure.beside.iter().filter_map(|one| {
        let ratio = one.ratio?;
        Some(format!("{}: {}", one.what, judged(format!("{} ×", shown(ratio.median)), range(ratio), one.bound, ratio)))
    });
    format!("| {row} | {what} | {at} | {ours}{} | {} |\n", p99(figure), beside.collect::<Vec<_>>().join("; "))
}

fn p99(figure: &Figure) -> String {
    let times = Spread::of(figure.samples.iter().filter_map(|sample| sample.p99_ms));
    times.map_or_else(String::new, |times| format!(", p99 {} ms", shown(times.median)))
}

fn range(values: Spread) -> String {
    let (least, most) = (shown(values.least), shown(values.most));
    if least == most { String::new() } else { format!(" ({least} to {most})") }
}

/// In bold, and with its target, what missed it.
fn judged(median: String, spread: String, bound: Option<Bound>, values: Spread) -> String {
    match bound {
        Some(bound) if !bound.is_met(values.median) => {
            let (Bound::AtLeast(target) | Bound::AtMost(target)) = bound;
            format!("**{median}**{spread}, target {}", shown(target))
        }
        _ => median + &spread,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE: &str = include_str!("../../../docs/benchmarks.md");

    #[test]
    fn a_run_replaces_all_figures_and_names_what_it_lacks() {
        let buy = Figure::new("buy", "buy of one item", "64 connections", "/s", [9_000.0, 11_000.0]);
        let buy = buy.beside("etcd: puts", [2_000.0, 2_000.0], Some(Bound::AtLeast(6.0)));
        let results = Results { figures: vec![buy], ..Results::default() };
        let filled = fill(PAGE, &results, "chart.svg").unwrap();
        for part in [
            "| Buy one contended item | 64 connections | 10,000/s | etcd: 5.00 × |",
            "| 10,000/s (9,000 to 11,000) | etcd: puts: **5.00 ×** (4.50 to 5.50), target 6.00 |",
            "| Read a cached item | | not measured | |",
            "incomplete rows:** item, ",
        ] {
            assert!(filled.contains(part), "{part} is not in {filled}");
        }
        assert!(!filled.contains("| lookup |"), "a figure of an earlier run is left");
        assert_eq!(fill(&filled, &results, "chart.svg").unwrap(), filled);
        let readme = fill_overview(include_str!("../../../README.md"), &results).unwrap();
        assert_eq!(readme.matches("not measured").count(), OVERVIEW.len());
        assert!(fill("text\n", &results, "chart.svg").is_err());
    }

    #[test]
    fn every_row_is_explained() {
        let method = include_str!("../../../docs/benchmarking.md");
        for (row, _) in &ROWS {
            assert!(method.contains(&format!("`{row}`")), "docs/benchmarking.md lacks the row {row}");
        }
    }
}
