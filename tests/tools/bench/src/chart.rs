//! Draws figures and their comparisons as an SVG bar chart.

use std::fmt::Write;

use crate::figure::{Figure, Sample, Spread};

/// Dimensions in pixels.
const LINE_HEIGHT: usize = 24;
const BAR_LEFT: usize = 290;
const MAX_BAR_WIDTH: f64 = 400.0;
const WIDTH: usize = 800;
/// The chart has its own background, because a site's theme need not match the browser's.
const STYLE: &str = "text{font:13px sans-serif;fill:#1f2328}.title{font-weight:bold}\
    .back{fill:#fff}.ours{fill:#0969da}.other{fill:#8c959f}\
    @media(prefers-color-scheme:dark){text{fill:#e6edf3}.back{fill:#0d1117}.ours{fill:#4493f8}.other{fill:#6e7681}}";

/// One group of bars for each titled figure. Each group has its own scale, from zero.
pub fn draw<'a>(groups: impl IntoIterator<Item = (&'a str, &'a Figure)>) -> String {
    let median = |samples: &[Sample]| Spread::of(samples.iter().map(|sample| sample.value)).map(|of| of.median);
    let (mut body, mut y) = (String::new(), LINE_HEIGHT);
    for (title, figure) in groups {
        // Writing to a string cannot fail.
        let _ =
            writeln!(body, r#"<text class="title" x="16" y="{y}">{}, {}</text>"#, escaped(title), escaped(&figure.at));
        let others = figure.beside.iter().map(|one| (one.what.as_str(), "other", median(&one.samples)));
        let bars: Vec<_> = std::iter::once(("catalog-store", "ours", median(&figure.samples))).chain(others).collect();
        let longest = bars.iter().filter_map(|(.., value)| *value).fold(f64::MIN_POSITIVE, f64::max);
        for (name, class, value) in bars {
            let Some(value) = value else { continue };
            y += LINE_HEIGHT;
            let width = value / longest * MAX_BAR_WIDTH;
            let _ = writeln!(
                body,
                "<text x=\"{}\" y=\"{y}\" text-anchor=\"end\">{}</text>\
                 <rect class=\"{class}\" x=\"{BAR_LEFT}\" y=\"{}\" width=\"{width:.1}\" height=\"18\"/>\
                 <text x=\"{:.1}\" y=\"{y}\">{}</text>",
                BAR_LEFT - 8,
                escaped(name),
                y - 14,
                BAR_LEFT as f64 + width + 6.0,
                figure.with_unit(value),
            );
        }
        y += LINE_HEIGHT * 3 / 2;
    }
    document(&body, y - LINE_HEIGHT / 2)
}

/// Gives SVG elements their frame, background and styles.
pub fn document(body: &str, height: usize) -> String {
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{WIDTH}\" height=\"{height}\" viewBox=\"0 0 {WIDTH} {height}\">\n\
         <style>{STYLE}</style>\n<rect class=\"back\" width=\"100%\" height=\"100%\"/>\n{body}</svg>\n"
    )
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bars_are_proportional_and_labelled() {
        let lookup = Figure::new("lookup", "cached lookup", "64 connections", "/s", [90_000.0]);
        let svg = draw([("?a=1&b=2", &lookup.beside("nginx", [45_000.0], None))]);
        for part in ["width=\"400.0\"", "width=\"200.0\"", ">nginx</text>", ">90,000/s</text>", "?a=1&amp;b=2"] {
            assert!(svg.contains(part), "{part} is not in {svg}");
        }
    }
}
