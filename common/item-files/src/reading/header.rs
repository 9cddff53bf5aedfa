//! Finds the header among the first lines of a table: by its known column names, or else by comparing it with the rows
//! below.

use std::cmp::Reverse;

use crate::reading::table::Line;

/// The maximum number of non-empty lines above the header.
pub const MAX_ABOVE: usize = 20;

/// The number of lines that are sampled to find the usual size of a row.
const SAMPLE: usize = 200;

/// Normalizes a name to its lower-case letters and digits, so that `Item Number` equals `item_number`.
pub fn plain(name: &str) -> String {
    name.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// The index of the header in `lines`, and whether that line also has the shape of a header. `score` counts the known
/// column names in a line.
pub fn find(lines: &[Line], score: impl Fn(&Line) -> usize) -> Option<(usize, bool)> {
    let shaped = by_shape(lines);
    // One known name ranks no higher than none, because a single word may as well be a title above the header, or a
    // value.
    let rank = |at: &usize| (score(&lines[*at]).max(1), shaped == Some(*at), lines[*at].width().min(2), Reverse(*at));
    (0..lines.len().min(MAX_ABOVE + 1)).max_by_key(rank).map(|at| (at, shaped == Some(at)))
}

/// The index of the line with the most cells and no numbers, above the first row that looks like an item. Letterheads
/// and category headings have fewer cells than the header.
fn by_shape(lines: &[Line]) -> Option<usize> {
    let size = |line: &Line| line.filled().count();
    let mut sizes: Vec<_> = lines.iter().take(SAMPLE).filter(|line| line.has_number()).map(size).collect();
    sizes.sort_unstable();
    let usual = *sizes.get(sizes.len() / 2)?;
    let first_item = lines.iter().position(|line| line.has_number() && size(line) * 2 > usual)?;
    let candidates = (0..first_item.min(MAX_ABOVE + 1)).filter(|at| !lines[*at].has_number() && size(&lines[*at]) > 1);
    candidates.max_by_key(|at| (size(&lines[*at]), Reverse(*at)))
}
