//! The sales that a channel reported only after their period had ended, which a report of that period has gained since.

use catalog_model::v2::{SALES_STEP_MS, SalesQuery, Totals};

use super::{
    Reports,
    figures::Column,
    periods::{Book, Quarters, Sale},
};
use crate::{currencies::Era, rows::JournalRow};

/// A sale that counts in an earlier quarter hour than that of its report.
pub(super) struct LateSale {
    pub sale: Sale,
    /// The quarter hour of the report, since the Unix epoch.
    pub reported: u64,
}

fn net_amount(totals: Totals) -> i128 {
    totals.sold.amount.cast_signed() - totals.returned.amount.cast_signed()
}

impl Reports<'_> {
    pub(super) fn late_sales_in(&self, row: &JournalRow) -> impl Iterator<Item = LateSale> {
        let reported = row.time_ms / SALES_STEP_MS;
        let is_late = row.counts_at_ms() / SALES_STEP_MS < reported;
        let sales = is_late.then(|| self.sales_in(row)).into_iter().flatten();
        let sales = sales.filter(|sale| matches!(sale.column, Column::Goods | Column::Corrections));
        sales.map(move |sale| LateSale { sale, reported })
    }

    /// For each period of `query`: its net amount that was reported after the last period. Empty if there is none.
    /// `tail` has the late sales of the query's channel that are not indexed yet.
    pub(super) fn late_amounts(&self, query: &SalesQuery, eras: &[Era], tail: &[LateSale]) -> Vec<i128> {
        let bounds = Vec::from_iter(query.bounds_ms.iter().map(|bound| bound / SALES_STEP_MS));
        let end = bounds[bounds.len() - 1];
        let totals_in = |period: Quarters| {
            let book = |era: &Era| Book::new(*era, query.channel.as_deref(), Column::Goods);
            let indexed = eras.iter().flat_map(|era| self.late_totals(book(era), period.clone()));
            let recent = tail.iter().filter(|late| eras.contains(&late.sale.era));
            let recent = recent.filter(|late| period.contains(&(late.sale.time_ms / SALES_STEP_MS)));
            let all = indexed.chain(recent.map(|late| (late.reported, late.sale.totals)));
            let mut sum = Totals::default();
            all.filter(|(reported, _)| *reported >= end).for_each(|(_, totals)| sum += totals);
            sum
        };
        let whole = totals_in(bounds[0]..end);
        let mut found = Totals::default();
        let mut amounts = Vec::new();
        // Most late sales are from the last days, so the search goes backwards, and stops once it has found them all.
        for (at, ends) in bounds.windows(2).enumerate().rev() {
            if found == whole {
                break;
            }
            let totals = if bounds.len() == 2 { whole } else { totals_in(ends[0]..ends[1]) };
            found += totals;
            amounts.resize(bounds.len() - 1, 0);
            amounts[at] = net_amount(totals);
        }
        amounts
    }
}
