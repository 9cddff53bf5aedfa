//! Fees, such as postage: items that are money, and not goods.
//!
//! # Invariants
//!
//! - A fee is untracked and needs no shipping, so it never runs out.
//! - A fee is neither a kit nor a part, so each line of a basket is wholly a fee or wholly goods.
//! - A fee stays a live fee while a waiting-list entry has it, because the entry's turn cannot be refused.

use std::collections::BTreeMap;

use catalog_model::{
    ItemNumber,
    v2::{BasketFault, ItemPatch, Outcome},
};

use crate::{
    baskets::refusal,
    context::Context,
    items::{profile_rules::ProfileChange, view::View},
    kits::parts::kit_refusal,
};

impl View {
    pub(crate) fn is_fee(&self, item_number: ItemNumber) -> bool {
        self.profiles.get(item_number).is_some_and(|profile| profile.fee)
    }
}

impl Context<'_> {
    /// Validates profile changes of distinct items against their combined result.
    pub fn check_fees(&self, changes: &[ProfileChange]) -> Result<(), Outcome> {
        let view = &*self.view;
        let changed: BTreeMap<_, _> = changes.iter().map(|change| (change.item_number, change.profile.fee)).collect();
        let is_fee = |item_number| changed.get(&item_number).copied().unwrap_or_else(|| view.is_fee(item_number));
        for &ProfileChange { index, item_number, ref profile, .. } in changes {
            if let Some(part) = profile.parts.iter().find(|part| is_fee(part.item_number)) {
                return Err(kit_refusal(BasketFault::FeeIsPart, part.item_number, Some(index)));
            }
            if !profile.fee {
                self.check_fee_unused(item_number, Some(index))?;
            } else if !profile.parts.is_empty() {
                return Err(kit_refusal(BasketFault::FeeIsKit, item_number, Some(index)));
            } else if let Some(kit) = view.profiles.kits_with(item_number).find(|kit| !changed.contains_key(kit)) {
                return Err(refusal(BasketFault::FeeIsPart, |refusal| {
                    refusal.item_number = Some(item_number);
                    refusal.kit = Some(kit);
                    refusal.index = Some(index);
                }));
            }
        }
        Ok(())
    }

    /// Refuses a patch that would track or ship a fee. In an import those values are ignored, as a kit's tracking is.
    pub fn check_stock_of_fee(&self, patch: &ItemPatch) -> Result<(), Outcome> {
        let Some(profile) = &patch.profile else { return Ok(()) };
        let is_fee = profile.fee.unwrap_or_else(|| self.view.is_fee(patch.item_number));
        if is_fee && [profile.tracked, profile.requires_shipping].contains(&Some(true)) {
            return Err(kit_refusal(BasketFault::FeeHasNoStock, patch.item_number, None));
        }
        Ok(())
    }

    /// Refuses an item that waiting-list entries have as a fee.
    pub fn check_fee_unused(&self, item_number: ItemNumber, index: Option<u32>) -> Result<(), Outcome> {
        let Some(&places) = self.selling.waiting.fees.get(&item_number) else { return Ok(()) };
        Err(refusal(BasketFault::FeeInUse, |refusal| {
            refusal.item_number = Some(item_number);
            refusal.left = places;
            refusal.index = index;
        }))
    }
}
