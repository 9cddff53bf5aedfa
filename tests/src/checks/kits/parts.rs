//! Kits and loose units come from one stock, which is never oversold and loses nothing.

use std::collections::HashMap;

use anyhow::{Context, ensure};
use catalog_model::v2::EntryKind;

use crate::history::{
    kits::{Claim, KitShop, PARTS},
    reports::Reports,
};

/// The journal gives the sequence of the orders, and the receipts say what each has taken.
pub(super) fn suffice(shop: &KitShop, reports: &Reports) -> anyhow::Result<usize> {
    let receipts: HashMap<_, _> = shop.receipts.iter().map(|receipt| (receipt.placed.id.as_u128(), receipt)).collect();
    for part in PARTS {
        let mut on_hand = 0;
        for entry in &reports.journal {
            let lines = entry.lines.iter().filter(|line| line.item_number == part);
            on_hand += match entry.order.and_then(|id| receipts.get(&id.0)) {
                Some(receipt) if entry.kind == EntryKind::Order => -receipt.sold(part).cast_signed(),
                _ => lines.map(|line| line.on_hand_change).sum(),
            };
            ensure!(on_hand >= 0, "item {part} has {on_hand} units after {entry:?}");
        }
    }
    Ok(receipts.len())
}

pub(super) fn are_conserved(shop: &KitShop, reports: &Reports) -> anyhow::Result<usize> {
    for (part, delivered) in &shop.delivered {
        let sold: u64 = shop.receipts.iter().map(|receipt| receipt.sold(*part)).sum();
        let restocked = |claim: &Claim| match claim {
            Claim::Return { units, restock: true, .. } => units.get(part).copied(),
            _ => None,
        };
        let back: u64 = shop.receipts.iter().flat_map(|receipt| &receipt.claims).filter_map(restocked).sum();
        let on_hand = reports.on_hand.get(part).with_context(|| format!("item {part} is missing"))?;
        ensure!(
            on_hand + sold == delivered + back,
            "item {part} has {on_hand} on hand, but {delivered} were delivered, {sold} sold and {back} restocked"
        );
    }
    Ok(shop.receipts.len())
}

#[cfg(test)]
mod tests {
    use super::super::testing::rejects;
    use crate::history::kits::CAN;

    #[test]
    fn rejects_a_pack_and_a_loose_unit_that_oversell_together() {
        rejects("parts_suffice", |_, reports| reports.journal[0].lines[0].on_hand_change = 3);
        rejects("parts_suffice", |_, reports| reports.journal.swap(0, 1));
    }

    #[test]
    fn rejects_a_return_that_restocks_nothing_or_twice() {
        rejects("parts_conserved", |_, reports| _ = reports.on_hand.insert(CAN, 0));
        rejects("parts_conserved", |_, reports| _ = reports.on_hand.insert(CAN, 2));
    }
}
