//! Validates which parts a kit can have, and which items can become kits.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use catalog_model::{
    ItemNumber, Line, MAX_NUMBER,
    v2::{BasketFault, MAX_KITS_OF_PART, MAX_PARTS, NewPart, Outcome, ProfilePatch},
};

use crate::{baskets::refusal, context::Context, items::profile_rules::ProfileChange};

/// The SKUs that the current import assigns, each with its item number.
pub(crate) type NewSkus<'a> = BTreeMap<&'a Arc<str>, ItemNumber>;

/// Builds a refusal about a kit or a part. `index` is the offending row, if the command has rows.
pub(crate) fn kit_refusal(fault: BasketFault, item_number: ItemNumber, index: Option<u32>) -> Outcome {
    refusal(fault, |refusal| {
        refusal.item_number = Some(item_number);
        refusal.index = index;
    })
}

impl Context<'_> {
    /// Refuses an operation that needs the item's own stock if the item is a kit.
    pub fn check_not_kit(&self, item_number: ItemNumber, index: Option<u32>) -> Result<(), Outcome> {
        match self.view.is_kit(item_number) {
            true => Err(kit_refusal(BasketFault::KitHasNoStock, item_number, index)),
            false => Ok(()),
        }
    }

    /// Returns `patch` with its parts resolved to item numbers and duplicates merged. `None` if the patch does not set
    /// parts.
    pub fn resolve_parts(
        &self,
        patch: Option<&ProfilePatch>,
        index: u32,
        new_skus: &NewSkus<'_>,
    ) -> Result<Option<ProfilePatch>, Outcome> {
        let Some(patch @ ProfilePatch { parts: Some(named), .. }) = patch else { return Ok(None) };
        if named.len() > MAX_PARTS || named.iter().any(|part| !(1..=MAX_NUMBER).contains(&part.quantity)) {
            return Err(Outcome::Invalid);
        }
        let find = |sku| match new_skus.get(sku).copied().map_or_else(|| self.resolve(sku), Ok) {
            Err(Outcome::NoSuchSku { sku }) => Err(refusal(BasketFault::NoSuchPart, |refusal| {
                refusal.sku = Some(sku);
                refusal.index = Some(index);
            })),
            found => found,
        };
        let mut parts = Vec::<NewPart>::new();
        for part in named {
            let item_number = part.sku.as_ref().map_or(Ok(part.item_number), find)?;
            match parts.iter_mut().find(|other| other.item_number == item_number) {
                Some(other) => other.quantity += part.quantity,
                None => parts.push(NewPart::new(item_number, part.quantity)),
            }
        }
        if parts.iter().any(|part| part.quantity > MAX_NUMBER) {
            return Err(Outcome::TooLarge);
        }
        let mut patch = patch.clone();
        patch.parts = Some(parts);
        Ok(Some(patch))
    }

    /// Validates the changed kit parts of distinct items against their combined result. `added` holds the items that
    /// the same command adds.
    pub fn check_kits(&self, changes: &[ProfileChange], added: &BTreeSet<ItemNumber>) -> Result<(), Outcome> {
        let view = &*self.view;
        let changes = changes.iter().filter(|change| *change.profile.parts != *view.parts(change.item_number));
        let changed: BTreeMap<_, _> = changes.clone().map(|one| (one.item_number, &one.profile.parts)).collect();
        let unchanged_kits = |part| view.profiles.kits_with(part).filter(|kit| !changed.contains_key(kit));
        let mut kit_counts = BTreeMap::new();
        for change in changes.filter(|change| !change.profile.parts.is_empty()) {
            let refuse = |fault, item_number| Err(kit_refusal(fault, item_number, Some(change.index)));
            if let Some(kit) = unchanged_kits(change.item_number).next() {
                return Err(refusal(BasketFault::ItemIsPart, |refusal| {
                    refusal.item_number = Some(change.item_number);
                    refusal.kit = Some(kit);
                    refusal.index = Some(change.index);
                }));
            }
            if !view.is_kit(change.item_number) && self.has_own_units(change.item_number) {
                return refuse(BasketFault::ItemHasStock, change.item_number);
            }
            for &Line { item_number, .. } in &change.profile.parts {
                if view.item(item_number).is_none() && !added.contains(&item_number) {
                    return refuse(BasketFault::NoSuchPart, item_number);
                }
                if changed.get(&item_number).map_or(view.is_kit(item_number), |parts| !parts.is_empty()) {
                    return refuse(BasketFault::PartIsKit, item_number);
                }
                let kits = kit_counts.entry(item_number).or_insert_with(|| unchanged_kits(item_number).count());
                *kits += 1;
                if *kits > MAX_KITS_OF_PART {
                    return refuse(BasketFault::TooManyKits, item_number);
                }
            }
        }
        Ok(())
    }

    fn has_own_units(&self, item_number: ItemNumber) -> bool {
        self.most_on_hand(item_number) > 0
            || self.view.shelves.committed(item_number) > 0
            || !self.view.shelves.balances(item_number).is_empty()
            || self.selling.waiting.count(item_number) > 0
    }
}
