//! The rows by which a plan shows its first changes.

use http_api::json::{PreviewChange, PreviewRow};
use item_files::{Count, Plan, Receipt, Step};
use money::Currency;

use crate::words;

/// The maximum number of rows that a preview shows for each kind of change.
pub(crate) const MAX_SHOWN: usize = 200;

/// The rows for the preview. Changes to existing items come first, and among them the price changes.
pub fn shown_rows(plan: &Plan<'_>, currency: Option<Currency>) -> Vec<PreviewRow> {
    let placed = |line, row| {
        let (sheet, line) = plan.places().split(line);
        PreviewRow { line, sheet: sheet.map(Into::into), ..row }
    };
    let (mut changed, added): (Vec<_>, Vec<_>) = plan.steps.iter().partition(|step| step.before.is_some());
    changed.sort_by_key(|step| step.row.keep_cost);
    let of_step = |step: &Step<'_>| {
        let row = match step.before {
            Some(item) => changed_row("update", &item.title, words::changes(item, &step.row, currency)),
            None => described_row("add", &step.row.title, words::addition(&step.row, currency)),
        };
        placed(step.line, row)
    };
    let of_count =
        |count: &Count<'_>| placed(count.line, changed_row("count", &count.before.title, vec![words::count(count)]));
    let of_receipt = |receipt: &Receipt<'_>| {
        placed(receipt.line, described_row("receive", &receipt.item.title, words::receipt(receipt)))
    };
    let [changed, added] = [changed, added].map(|steps| steps.into_iter().take(MAX_SHOWN).map(of_step));
    let stock = plan.counts.iter().map(of_count).chain(plan.receipts.iter().map(of_receipt));
    changed.chain(stock.take(MAX_SHOWN)).chain(added).collect()
}

pub(crate) fn described_row(action: &str, title: &str, detail: String) -> PreviewRow {
    PreviewRow { line: 0, sheet: None, action: action.into(), title: title.into(), detail, changes: Vec::new() }
}

pub(crate) fn changed_row(action: &str, title: &str, changes: Vec<PreviewChange>) -> PreviewRow {
    let detail = words::joined(&changes);
    PreviewRow { changes, ..described_row(action, title, detail) }
}
