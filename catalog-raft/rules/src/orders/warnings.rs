//! Records warnings in their order and in the journal, where staff can find them.

use catalog_model::{
    Line, MAX_LINES, OrderId,
    v2::{EntryKind, MAX_WARNINGS, OrderWarning, WarningKind},
};

use crate::{context::Context, rows::OrderExtras};

impl Context<'_> {
    pub fn warning(&self, kind: WarningKind, units: Line) -> OrderWarning {
        OrderWarning::new(kind, units.item_number, units.quantity, self.changes.time_ms)
    }

    /// Writes `warnings` to the journal and adds them to `extras`. The caller must store `extras`.
    pub fn warn(&mut self, order: OrderId, extras: &mut OrderExtras, mut warnings: Vec<OrderWarning>) {
        warnings.sort_by_key(|warning| warning.item_number);
        warnings.iter().for_each(|warning| self.ensure_opening(warning.item_number));
        let row = |warning: &OrderWarning| {
            let mut row = extras.journal_line(warning.item_number, warning.quantity, 0);
            row.warning = Some(warning.kind);
            row.line = warning.line.clone();
            row.locations.extend(warning.location.clone().map(|code| (code, 0)));
            row
        };
        for some in warnings.chunks(MAX_LINES) {
            self.journal(EntryKind::Warning, Some(order), some.iter().map(row).collect());
        }
        extras.warnings.extend(warnings);
        extras.warnings.drain(..extras.warnings.len().saturating_sub(MAX_WARNINGS));
    }
}
