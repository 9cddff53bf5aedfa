//! Out of stock means that the candidates together lack the units; `cannot-fill`, that none has them all.

use anyhow::ensure;
use catalog_model::v2::JournalEntry;

use crate::history::warehouse::Step;

pub(super) fn check(steps: &[Step], _: &[JournalEntry]) -> anyhow::Result<usize> {
    let mut refusals = 0;
    for (before, step) in steps.iter().zip(&steps[1..]) {
        let Some(shortage) = &step.shortage else { continue };
        let free = |item, code: &String| before.after.get(&(item, code.clone())).map_or(0, |shelf| shelf.available);
        let can_fill = |codes: &[String]| {
            shortage
                .lines
                .iter()
                .all(|&(item, wanted)| codes.iter().map(|code| free(item, code)).sum::<i64>() >= wanted)
        };
        let group = if shortage.is_cannot_fill { 1 } else { shortage.candidates.len() };
        ensure!(
            !shortage.candidates.chunks(group).any(can_fill),
            "the stock was {:?}, but {}",
            before.after,
            step.what
        );
        refusals += 1;
    }
    Ok(refusals)
}
