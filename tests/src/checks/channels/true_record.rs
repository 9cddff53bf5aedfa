//! A reported order and its entries tell what the merchant knows: the money, the units that never left, and those
//! that the store had to keep. Each warning of the order is in the journal.

use std::collections::{BTreeMap, HashMap};

use anyhow::{Context, ensure};
use catalog_model::v2::{EntryKind, JournalLine, WarningKind};
use uuid::Uuid;

use crate::history::{channels::Deal, reports::Reports};

pub(super) fn check(deals: &BTreeMap<Uuid, Deal>, reports: &Reports) -> anyhow::Result<usize> {
    let orders: HashMap<_, _> = reports.orders.iter().map(|details| (details.order.id.0, details)).collect();
    let mut journal = HashMap::<_, Vec<_>>::new();
    for entry in &reports.journal {
        journal.entry(entry.order).or_default().extend(entry.lines.iter().map(|line| (entry.kind, line)));
    }
    for (id, deal) in deals {
        let stored = orders.get(&id.as_u128()).with_context(|| format!("{} lacks order {id}", reports.name))?;
        let lines = journal.remove(&Some(stored.order.id)).unwrap_or_default();
        let kept = stored.warnings.iter().filter(|warning| warning.kind == WarningKind::UnitsKept);
        let recorded = Deal {
            takings: lines.iter().map(|(kind, line)| takings(*kind, line)).sum(),
            freed: stored.returned.iter().map(|line| line.quantity.cast_signed()).sum(),
            nameless: kept.map(|warning| warning.quantity.cast_signed()).sum(),
        };
        ensure!(recorded == *deal, "{} has {recorded:?} in place of {deal:?}: {stored:?}, {lines:?}", reports.name);
        for warning in &stored.warnings {
            let tells_it = |(kind, line): &(EntryKind, &JournalLine)| {
                (*kind, line.warning, line.item_number, line.quantity)
                    == (EntryKind::Warning, Some(warning.kind), warning.item_number, warning.quantity)
            };
            ensure!(lines.iter().any(tells_it), "{warning:?} of order {id} has no entry: {lines:?}");
            // The merchant has one location, and never reports more than has left or less than before.
            let has_cause =
                matches!(warning.kind, WarningKind::UnitsKept | WarningKind::ParcelUnclear | WarningKind::CountedSince);
            ensure!(has_cause, "{warning:?} has no cause: {stored:?}");
        }
    }
    Ok(deals.len())
}

fn takings(kind: EntryKind, line: &JournalLine) -> i64 {
    let amount = (line.quantity * line.unit_cost).cast_signed();
    match kind {
        EntryKind::Order => amount,
        EntryKind::Return | EntryKind::Cancel => -amount,
        EntryKind::Correction => line.corrected,
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use catalog_model::v2::OrderWarning;

    use super::*;
    use crate::checks::reports::testing::correct;

    #[test]
    fn rejects_other_money_other_units_and_a_warning_without_an_entry() {
        let (_, mut reports) = correct();
        let passes = |deal, reports: &Reports| check(&[(Uuid::from_u128(2), deal)].into(), reports).is_ok();
        let deal = Deal { takings: 10, freed: 1, nameless: 0 };
        assert!(passes(deal, &reports));
        for other in [Deal { takings: 11, ..deal }, Deal { freed: 0, ..deal }, Deal { nameless: 1, ..deal }] {
            assert!(!passes(other, &reports), "{other:?}");
        }
        reports.orders[1].warnings = [OrderWarning::new(WarningKind::ParcelUnclear, 1, 1, 6)].into();
        assert!(!passes(deal, &reports));
    }
}
