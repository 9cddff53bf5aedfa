//! Writes a run into the benchmarks page. Each block between `<!-- NAME -->` and `<!-- end -->` is replaced as a whole, so the
//! page never mixes runs.

use anyhow::Context;

use crate::{
    figure::{Figure, Sample, Spread, format_number},
    highlights::{self, Highlight, TABLES},
    results::Results,
    setup::Setup,
};

const END: &str = "<!-- end -->";

/// Returns the page with this run's figures. `chart` is the link to its chart.
pub fn fill(page: &str, results: &Results, chart: &str) -> anyhow::Result<String> {
    let figures = &results.figures;
    let blocks = [
        ("chart", format!("![Requests per second beside other systems; longer bars are better]({chart})\n")),
        ("run", description(results)),
    ];
    let tables = TABLES.map(|(name, highlights)| (name, table(figures, highlights)));
    blocks.into_iter().chain(tables).try_fold(page.to_owned(), |page, (name, text)| replace(&page, name, &text))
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
    let failed = results.failures.keys().map(String::as_str).collect::<Vec<_>>().join(", ");
    let failed = if failed.is_empty() { failed } else { format!("- **Incomplete rows:** {failed}\n") };
    format!(
        "- **Build:** {build}, measured on {date}\n\
         - **Machine:** {machine}, shared by all servers and the load generator ({driver})\n\
         - **Peers:** {peers}\n\
         - **Command:** `{commands}`\n{failed}"
    )
}

/// A table of medians, each with its minimum and maximum.
fn table(figures: &[Figure], highlights: &[Highlight]) -> String {
    let line = |highlight: &Highlight| {
        let label = highlight.0;
        let Some((figure, values)) = highlights::find(figures, highlight).and_then(|one| Some((one, one.spread()?)))
        else {
            return format!("| {label} | | not measured | |\n");
        };
        let ratios = figure
            .beside
            .iter()
            .filter_map(|one| Some(format!("{}: {}", one.what.split(": ").next()?, figure.ratio_text(one)?)));
        let ratios = ratios.chain(figure.control_text()).collect::<Vec<_>>().join("; ");
        let result = figure.with_unit(values.median) + &range(values) + &latency(figure);
        format!("| {label} | {} | {result} | {ratios} |\n", figure.at)
    };
    let lines: String = highlights.iter().map(line).collect();
    format!("| what | at | result | relative to |\n|---|---|---|---|\n{lines}")
}

/// The p99 of a rate, or the median that belongs to a p99.
fn latency(figure: &Figure) -> String {
    let text = |name: &str, time: fn(&Sample) -> Option<f64>| {
        let times = Spread::of(figure.samples.iter().filter_map(time))?;
        Some(format!(", {name} {} ms", format_number(times.median)))
    };
    text("p99", |sample| sample.p99_ms).or_else(|| text("p50", |sample| sample.p50_ms)).unwrap_or_default()
}

fn range(values: Spread) -> String {
    let (least, most) = (format_number(values.least), format_number(values.most));
    if least == most { String::new() } else { format!(" ({least} to {most})") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{figure::Bound, rows::ROWS};

    const PAGE: &str = include_str!("../../../docs/benchmarks.md");

    #[test]
    fn replaces_all_figures_and_marks_missing_ones() {
        let buy = Figure::new("buy", "buy of one item", "64 connections", "/s", [9_000.0, 11_000.0]);
        let buy = buy.beside("etcd: puts", [2_000.0, 2_000.0], Some(Bound::AtLeast(6.0)));
        let failures = [("item".to_owned(), "interrupted".to_owned())].into();
        let results = Results { figures: vec![buy], failures, ..Results::default() };
        let filled = fill(PAGE, &results, "chart.svg").unwrap();
        for part in [
            "| Buy one contended item | 64 connections | 10,000/s (9,000 to 11,000) | etcd: 5.00 × (4.50 to 5.50) |",
            "| Read a cached item | | not measured | |",
            "**Incomplete rows:** item\n",
        ] {
            assert!(filled.contains(part), "{part} is not in {filled}");
        }
        assert_eq!(filled.matches(" ×").count(), 2, "a ratio from an earlier run remains");
        assert_eq!(fill(&filled, &results, "chart.svg").unwrap(), filled);
        assert!(fill("text\n", &results, "chart.svg").is_err());
    }

    #[test]
    fn highlights_are_unique_and_name_existing_rows() {
        let all: Vec<_> = TABLES.iter().flat_map(|(_, table)| *table).map(|(_, row, name)| (*row, *name)).collect();
        for figure in &all {
            assert_eq!(all.iter().filter(|other| *other == figure).count(), 1, "{figure:?}");
            assert!(ROWS.iter().any(|(row, _)| *row == figure.0), "{figure:?}");
        }
    }

    #[test]
    fn every_row_is_documented() {
        let method = include_str!("../../../docs/benchmarking.md");
        for (row, _) in &ROWS {
            assert!(method.contains(&format!("`{row}`")), "docs/benchmarking.md lacks the row {row}");
        }
    }
}
