//! A kit's quantity is what its parts allow: within one response, and from one response of a front end to the next.

use anyhow::{Context, ensure};

use crate::history::kits::{Glance, KITS, KitShop, units_of};

pub(super) fn follow_parts(shop: &KitShop) -> anyhow::Result<usize> {
    for list in &shop.lists {
        let quantity = |item| {
            let shown = list.iter().find(|shown| shown.item_number == item);
            shown.map(|shown| shown.quantity).with_context(|| format!("item {item} is not in {list:?}"))
        };
        for kit in KITS {
            let mut allowed = u64::MAX;
            for (part, units) in units_of(kit, 1) {
                allowed = allowed.min(quantity(part)? / units);
            }
            ensure!(quantity(kit)? == allowed, "the parts allow {allowed} of kit {kit}: {list:?}");
        }
    }
    Ok(shop.lists.len())
}

/// A kit that claims no change since its part's last one must fit that part. A newer kit is not stale.
pub(super) fn are_fresh(shop: &KitShop) -> anyhow::Result<usize> {
    let comparable = || shop.glances.iter().filter(|glance| glance.kit.revision <= glance.part.revision);
    for Glance { front, part, kit } in comparable() {
        let parts = units_of(kit.item_number, 1);
        let allowed = part.quantity / parts[&part.item_number];
        // Another part may allow fewer.
        let fits = kit.quantity == allowed || (parts.len() > 1 && kit.quantity < allowed);
        ensure!(fits, "{front} showed the part {part:?}, and then the kit {kit:?}");
    }
    Ok(comparable().count())
}

#[cfg(test)]
mod tests {
    use super::super::testing::rejects;

    #[test]
    fn rejects_more_or_fewer_kits_than_the_scarcest_part_allows() {
        rejects("kit_quantity", |shop, _| shop.lists[0][2].quantity = 0);
        rejects("kit_quantity", |shop, _| shop.lists[0][3].quantity = 2);
    }

    #[test]
    fn rejects_a_kit_from_before_a_sale_or_a_delivery_that_was_shown() {
        rejects("kit_freshness", |shop, _| shop.glances[0].part.quantity = 2);
        rejects("kit_freshness", |shop, _| shop.glances[0].part.quantity = 6);
        rejects("kit_freshness", |shop, _| shop.glances[1].part.quantity = 1);
    }
}
