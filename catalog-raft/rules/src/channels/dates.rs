//! Dates the first sale of a channel order with the time at which the channel made it.
//!
//! The date is stored, and not derived from the order's `sold_at`, so that neither an upgrade nor a later version moves
//! a sale that a report has already counted.

use crate::{context::Context, level::Feature, rows::OrderExtras};

/// Sets the date of the order, and of the journal row of its new version if that is the first to sell something. The
/// same version is applied again when more of its lines match, and is then dated again.
pub(super) fn date_first_sale(context: &mut Context<'_>, before: &OrderExtras, now: &mut OrderExtras) {
    if !context.has(Feature::DatedSales) {
        return;
    }
    let earlier = before.stored_report();
    let report = now.report.as_deref_mut().expect("it has a report");
    let is_first_sale = report.has_sales && !earlier.has_sales;
    let is_first_version = before.currency_era.is_none();
    let stated = report.order.sold_at_ms.filter(|_| is_first_sale || is_first_version);
    let stated = stated.map(|sold_at_ms| sold_at_ms.min(context.changes.time_ms));
    report.order.counts_at_ms = stated.or(earlier.order.counts_at_ms);
    if is_first_sale {
        report.dated_version = report.order.counts_at_ms.map(|_| report.order.version);
    }
    if report.dated_version == Some(report.order.version)
        && let Some(row) = context.changes.journal.get_mut(&context.changes.version)
    {
        row.sold_at_ms = report.order.counts_at_ms;
    }
}
