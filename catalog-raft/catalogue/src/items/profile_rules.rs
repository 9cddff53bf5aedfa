//! How profiles and the shop's settings change, and how SKUs are resolved.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use catalog_model::{
    ItemNumber, OrderLine,
    v2::{EntryKind, LineSkus, MAX_IDENTIFIER, Outcome, Profile, ProfilePatch, RowFault, Shop, ShopPatch},
};

use super::{profiles::Identifier, stock::Cause};
use crate::{
    context::Context,
    rows::{Table, item_key},
    waiting::set::List,
};

/// The profile that a row of a command gives an item.
pub(crate) struct ProfileChange {
    /// The position of the row.
    pub index: u32,
    pub item_number: ItemNumber,
    pub profile: Profile,
    /// The item's quantity after the rest of the command.
    pub quantity: u64,
}

impl Context<'_> {
    /// The item's profile after `patch`, if that changes it.
    pub fn patched_profile(&self, item_number: ItemNumber, patch: Option<&ProfilePatch>) -> Option<Profile> {
        let (patch, none) = (patch?, Profile::default());
        let before = self.view.profiles.get(item_number).map_or(&none, |profile| profile);
        Some(before.patched(patch)).filter(|now| now != before)
    }

    /// Checks changes of distinct items by their joint result, so that one command can swap two SKUs.
    pub fn check_profiles(&self, changes: &[ProfileChange]) -> Result<(), Outcome> {
        let changed: BTreeSet<_> = changes.iter().map(|change| change.item_number).collect();
        let mut claimed = BTreeMap::new();
        for &ProfileChange { index, item_number, ref profile, quantity } in changes {
            let refuse = |fault| Err(Outcome::RowRefused { index, fault });
            if !profile.is_well_formed() {
                return Err(Outcome::Invalid);
            }
            if !profile.attributes_fit() {
                return refuse(RowFault::AttributesTooLong);
            }
            for identifier in [Identifier::Sku, Identifier::SourceId] {
                let Some(text) = identifier.of(profile) else { continue };
                if let Some(earlier) = claimed.insert((identifier, text), index) {
                    return refuse(RowFault::Repeats(earlier));
                }
                match self.view.profiles.find(identifier, text).filter(|owner| !changed.contains(owner)) {
                    Some(owner) if identifier == Identifier::Sku => return refuse(RowFault::SkuTaken(owner)),
                    Some(owner) => return refuse(RowFault::SourceIdTaken(owner)),
                    None => {}
                }
            }
            if profile.opens_at_ms.is_some()
                && self.selling.waiting.lists.get(&item_number).is_some_and(List::is_running)
            {
                return Err(Outcome::SaleRunning { item_number });
            }
            let held = self.selling.holds.held(item_number);
            if !profile.untracked && !self.view.is_tracked(item_number) && quantity < held {
                return Err(Outcome::BelowHeld { item_number, on_hand: quantity, held });
            }
        }
        Ok(())
    }

    /// Stores a checked profile. The caller rewrites the item's own row, which tells caches and watchers.
    pub fn set_profile(&mut self, item_number: ItemNumber, mut profile: Profile) {
        let is_live = self.view.item(item_number).is_some();
        let awaits_draw = |list: &List| list.early > 0 && list.stored.draw.is_none();
        if is_live && self.selling.waiting.lists.get(&item_number).is_some_and(awaits_draw) {
            // Only an opening has a seed for the draw, so removing the time asks the leader for one now.
            profile.opens_at_ms.get_or_insert(self.changes.time_ms);
        }
        let starts_tracking = is_live && !profile.untracked && !self.view.is_tracked(item_number);
        if profile.untracked == self.view.is_tracked(item_number) {
            // Holds take nothing from an untracked item. The units on hand stay the same across the switch.
            let held = self.selling.holds.held(item_number).cast_signed();
            self.move_stock(item_number, if profile.untracked { held } else { -held }, Cause::Tracking);
        }
        let now = (profile != Profile::default()).then(|| Arc::new(profile));
        self.changes.selling.change(
            Table::Profiles,
            &item_key(item_number),
            self.view.profiles.get(item_number),
            now.as_ref(),
        );
        self.view.profiles.set(item_number, now);
        if starts_tracking {
            self.journal_stock(EntryKind::Count, item_number, 0);
        }
    }

    /// The item that has a SKU now.
    pub fn resolve(&self, sku: &Arc<str>) -> Result<ItemNumber, Outcome> {
        if !(1..=MAX_IDENTIFIER).contains(&sku.len()) {
            return Err(Outcome::Invalid);
        }
        self.view.profiles.find(Identifier::Sku, sku).ok_or_else(|| Outcome::NoSuchSku { sku: sku.clone() })
    }

    /// The SKUs that the items of these lines have now.
    pub fn skus_of(&self, lines: &[OrderLine]) -> LineSkus {
        lines
            .iter()
            .filter_map(|line| Some((line.item_number, self.view.profiles.get(line.item_number)?.sku.clone()?)))
            .collect()
    }
}

/// Changes the shop's name or currency. No cost is converted.
pub(crate) fn change_shop(context: &mut Context<'_>, patch: &ShopPatch) -> Outcome {
    let mut shop = context.selling.shop.clone();
    shop.name = patch.name.clone().unwrap_or(shop.name);
    shop.currency = patch.currency.clone().unwrap_or(shop.currency);
    let is_code = |code: &str| code.len() == 3 && code.bytes().all(|byte| byte.is_ascii_uppercase());
    let is_name = |name: &str| (1..=MAX_IDENTIFIER).contains(&name.len());
    if !shop.name.as_deref().is_none_or(is_name) || !shop.currency.as_deref().is_none_or(is_code) {
        return Outcome::Invalid;
    }
    let [before, now] = [&context.selling.shop, &shop].map(|shop| (*shop != Shop::default()).then_some(shop));
    context.changes.selling.change(Table::Shop, &[], before, now);
    context.selling.shop = shop.clone();
    Outcome::ShopChanged(shop)
}
