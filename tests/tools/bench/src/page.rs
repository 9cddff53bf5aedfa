//! Writes a run into the benchmarks page. Each block between `<!-- NAME -->` and `<!-- end -->` is replaced as a whole,
//! so the page never mixes runs.

use anyhow::Context;

use crate::{
    figure::{Figure, Sample, Spread, format_number},
    highlights::{Highlight, TABLES},
    results::Results,
    setup::Setup,
};

const END: &str = "<!-- end -->";

/// Returns the page with this run's figures.
pub fn fill(page: &str, results: &Results) -> anyhow::Result<String> {
    let mut page = replace(page, "run", &description(results))?;
    for (name, highlights) in TABLES {
        page = replace(&page, name, &table(&results.figures, highlights))?;
    }
    Ok(page)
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
    let busy = results.busy * 100.0;
    let failed = results.failures.keys().map(String::as_str).collect::<Vec<_>>().join(", ");
    let failed = if failed.is_empty() { failed } else { format!("- **Incomplete rows:** {failed}\n") };
    format!(
        "- **Build:** {build}, measured on {date}\n\
         - **Machine:** {machine}, shared by all servers and the load generator ({driver})\n\
         - **Other load:** {busy:.0} % of the processors before the run\n\
         - **Peers:** {peers}\n\
         - **Command:** `{commands}`\n{failed}"
    )
}

/// A table of medians. It has columns for peers if each figure has one.
fn table(figures: &[Figure], highlights: &[Highlight]) -> String {
    let has_peers = highlights.iter().filter_map(|one| one.find(figures)).all(|figure| !figure.beside.is_empty());
    let mut table = String::from(if has_peers {
        "| what | this store | peer | ratio | rounds |\n|---|---|---|---|---|\n"
    } else {
        "| what | result | samples |\n|---|---|---|\n"
    });
    for highlight in highlights {
        let line = highlight.find(figures).and_then(|figure| {
            let result = if has_peers { beside_peer(figure)? } else { with_range(figure)? };
            Some(format!("| {} | {result} | {} |\n", highlight.label(&figure.at), sample_count(figure)))
        });
        table += &line.unwrap_or_else(|| format!("| {} | not measured |\n", highlight.label("…")));
    }
    table
}

fn beside_peer(figure: &Figure) -> Option<String> {
    let peer = figure.beside.first()?;
    let name = peer.what.split(": ").next()?;
    let median = |samples: &[Sample]| {
        let values = Spread::of(samples.iter().map(|sample| sample.value))?;
        Some(figure.with_unit(values.median))
    };
    Some(format!("{} | {name}: {} | {}", median(&figure.samples)?, median(&peer.samples)?, figure.ratio_text(peer)?))
}

fn with_range(figure: &Figure) -> Option<String> {
    let values = figure.spread()?;
    let median = figure.with_unit(values.median);
    let least = format_number(values.least);
    let most = format_number(values.most);
    Some(if least == most { median } else { format!("{median} ({least} to {most})") })
}

/// The number of samples, and what casts doubt on them.
fn sample_count(figure: &Figure) -> String {
    let all = figure.samples.iter().chain(figure.beside.iter().flat_map(|peer| &peer.samples));
    let refused: u64 = all.map(|sample| sample.refused).sum();
    let mut parts = vec![figure.samples.len().to_string()];
    parts.extend(figure.control_text());
    parts.extend((refused > 0).then(|| format!("{refused} requests failed")));
    parts.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{figure::Bound, rows::ROWS};

    const PAGE: &str = include_str!("../../../../docs/benchmarks.md");

    #[test]
    fn replaces_all_figures_and_marks_missing_ones() {
        let item = Figure::new("item", "GET", "64 connections", "/s", [9_000.0, 11_000.0]);
        let failing = Sample { refused: 3, ..2_000.0.into() };
        let item = item.beside("nginx: GET", [2_000.0.into(), failing], Some(Bound::AtLeast(6.0)));
        let pause = Figure::new("failover", "until buys resume", "3 times", "ms", [50.0, 70.0, 55.0]);
        let failures = [("order".to_owned(), "interrupted".to_owned())].into();
        let results = Results { figures: vec![item, pause], failures, ..Results::default() };
        let filled = fill(PAGE, &results).unwrap();
        for part in [
            "an item, 64 connections | 10,000/s | nginx: 2,000/s | 5.00 × (4.50 to 5.50) | 2, 3 requests failed |",
            "| Pause of orders when the leader is killed | 55.0 ms (50.0 to 70.0) | 3 |",
            "| Orders one at a time | not measured |",
            "**Incomplete rows:** order\n",
        ] {
            assert!(filled.contains(part), "{part} is not in {filled}");
        }
        assert_eq!(filled.matches(" × (").count(), 1, "a ratio from an earlier run remains");
        assert_eq!(fill(&filled, &results).unwrap(), filled);
        assert!(fill("text\n", &results).is_err());
    }

    #[test]
    fn the_published_page_is_one_whole_run_of_enough_rounds() {
        for flaw in ["not measured", "Incomplete rows", "RESUME=yes", "not a release build"] {
            assert!(!PAGE.contains(flaw), "{flaw}");
        }
        let command = PAGE.lines().find(|line| line.starts_with("- **Command:**")).unwrap();
        let option = |name: &str| command.split(' ').find_map(|word| word.strip_prefix(name)?.parse::<u32>().ok());
        assert!(option("ROUNDS=") >= Some(9) && option("SECONDS=") >= Some(3), "{command}");
    }

    #[test]
    fn highlights_are_unique_and_name_existing_rows() {
        let all: Vec<_> = TABLES.iter().flat_map(|(_, table)| *table).map(|one| (one.row, one.selector)).collect();
        for figure in &all {
            assert_eq!(all.iter().filter(|other| *other == figure).count(), 1, "{figure:?}");
            assert!(ROWS.iter().any(|(row, _)| *row == figure.0), "{figure:?}");
        }
    }

    #[test]
    fn every_row_is_documented() {
        let method = include_str!("../../../../docs/contributor/benchmarking.md");
        for (row, _) in &ROWS {
            assert!(method.contains(&format!("`{row}`")), "docs/contributor/benchmarking.md lacks the row {row}");
        }
    }
}
