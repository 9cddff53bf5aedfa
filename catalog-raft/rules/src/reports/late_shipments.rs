//! Decides whether the units of a sale that a channel reported late have left their shelf at the time of the sale.
//!
//! They have, unless the shelf was counted, or its item added, between the sale and the report. That figure was taken
//! without the sold units, so a past day would lose them twice. Deliveries and transfers are differences, and so do not
//! matter.

use catalog_model::{
    ItemNumber, Version,
    v2::{EntryKind, JournalLine, JournalQuery, LocationCode, MAIN},
};

use super::{Reports, scan::Span};
use crate::rows::JournalRow;

/// The kinds of journal entries that state the units of a shelf.
const STATEMENTS: [EntryKind; 2] = [EntryKind::Added, EntryKind::Count];

/// Whether a journal line of one of [`STATEMENTS`] is about the shelf at `code`. Adding an item states all its shelves.
fn states_shelf(kind: EntryKind, line: &JournalLine, code: &LocationCode) -> bool {
    kind == EntryKind::Added
        || (line.locations.is_empty() && **code == *MAIN)
        || line.locations.iter().any(|(other, _)| other == code)
}

impl Reports<'_> {
    /// Whether the item's shelf at `code` was counted or added from `sold_at_ms` on, and before the version `reported`.
    pub(super) fn was_stated_since(
        &self,
        item_number: ItemNumber,
        code: &LocationCode,
        sold_at_ms: u64,
        reported: Version,
    ) -> bool {
        let mut query = JournalQuery::new(None, 1, true);
        query.item = Some(item_number);
        query.kinds = STATEMENTS.to_vec();
        query.from_ms = Some(sold_at_ms);
        let span = Span { end: reported, backwards: true, ..Span::of_revisions(0..0) };
        let is_statement = |row: &JournalRow| {
            let entries = row.entries.iter().filter(|entry| STATEMENTS.contains(&entry.kind));
            let mut lines = entries.flat_map(|entry| entry.lines.iter().map(|line| (entry.kind, line)));
            lines.any(|(kind, line)| line.item_number == item_number && states_shelf(kind, line, code))
        };
        let mut rows =
            self.candidates(span, self.journal_seeks(&query, span), |span| Box::new(self.journal_rows(span)));
        rows.any(|(_, row)| row.time_ms >= sold_at_ms && is_statement(&row))
    }
}
