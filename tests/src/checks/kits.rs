//! The promises about kits and exact amounts.

use anyhow::Context;

use super::{Findings, finding};
use crate::history::{kits::KitShop, reports::Reports};

mod amounts;
mod parts;
mod quantities;
#[cfg(test)]
mod testing;

/// Compares the shop's books with those of one replica, and returns how much it has looked at.
type Check = fn(&KitShop, &Reports) -> anyhow::Result<usize>;

/// Runs all checks, if the shop has opened.
pub fn judge(shop: &KitShop, replicas: &[Reports]) -> Findings {
    if shop.delivered.is_empty() {
        return Findings::new();
    }
    let each = |check: Check| -> anyhow::Result<usize> {
        replicas.iter().map(|reports| check(shop, reports).with_context(|| reports.name.clone())).sum()
    };
    vec![
        finding("parts_suffice", each(parts::suffice)),
        finding("parts_conserved", each(parts::are_conserved)),
        finding("kit_quantity", quantities::follow_parts(shop)),
        finding("kit_freshness", quantities::are_fresh(shop)),
        finding("exact_totals", amounts::totals(shop)),
        finding("net_sales", each(amounts::net_sales)),
    ]
}
