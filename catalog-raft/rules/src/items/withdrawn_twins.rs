//! Finds the sold and held units of a withdrawn item whose SKU another item has now. They may lie on the same shelf, so
//! a figure for that other item is ambiguous.

use std::{cell::OnceCell, collections::BTreeMap, sync::Arc};

use catalog_model::{
    ItemNumber,
    v2::{Outcome, WarehouseFault},
};

use crate::{context::Context, level::Feature, warehouse::refusal_of_units};

/// The check for the rows of one command.
#[derive(Default)]
pub(super) struct WithdrawnTwins {
    /// The withdrawn items that have live holds, by SKU. Only the holds still know those SKUs.
    held: OnceCell<BTreeMap<Arc<str>, ItemNumber>>,
}

impl WithdrawnTwins {
    /// Refuses stock for the item with this `sku` if a withdrawn item with that SKU has units left to deliver.
    pub fn check(&self, context: &Context<'_>, sku: Option<&Arc<str>>) -> Result<(), Outcome> {
        let Some(sku) = sku.filter(|_| context.has(Feature::NoGuesses)) else { return Ok(()) };
        let held = self.held.get_or_init(|| withdrawn_in_holds(context)).get(sku).copied();
        let mut twins = Vec::from_iter(context.view.shelves.withdrawn_with(sku));
        twins.extend(held.filter(|twin| !twins.contains(twin)));
        let Some(&first) = twins.first() else { return Ok(()) };
        let claimed = |twin: &ItemNumber| context.view.shelves.committed(*twin) + context.selling.holds.held(*twin);
        let units = twins.iter().map(claimed).fold(0, u64::saturating_add);
        Err(Outcome::WarehouseRefused(refusal_of_units(WarehouseFault::WithdrawnCommitted, first, None, units)))
    }
}

fn withdrawn_in_holds(context: &Context<'_>) -> BTreeMap<Arc<str>, ItemNumber> {
    let holds = &context.selling.holds;
    let held = holds.held_items().map(|(item_number, _)| item_number);
    let withdrawn = held.filter(|item_number| context.view.item(*item_number).is_none()).collect();
    let live = holds.newest_with(&withdrawn).into_iter().filter_map(|id| holds.get(id));
    let skus = live.flat_map(|hold| hold.skus.iter()).filter(|(item_number, _)| withdrawn.contains(item_number));
    skus.map(|(item_number, sku)| (sku.clone(), *item_number)).collect()
}
