//! The rules for changing item profiles (SKU, options and other optional fields) and the shop's settings, and for
//! resolving SKUs.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use catalog_model::{
    ItemNumber, Line,
    v2::{
        BasketFault, EntryKind, LineOptions, LineSkus, Location, LocationCode, MAX_ERASE_AFTER_DAYS,
        MAX_FORMER_CURRENCIES, MAX_IDENTIFIER, Outcome, Profile, ProfilePatch, RowFault, Shop, ShopPatch,
        WarehouseFault, WarehouseRefusal,
    },
};

use super::profiles::Identifier;
use crate::{
    baskets,
    context::Context,
    level::Feature,
    rows::{Table, item_key},
    units::Units,
    waiting::set::List,
    warehouse::{locations::locations_of, refusal_of_units},
};

/// The new profile that one row of a command sets for an item.
pub(crate) struct ProfileChange {
    /// The index of the row in its command.
    pub index: u32,
    pub item_number: ItemNumber,
    pub profile: Profile,
    /// The stock changes, by location, that the same command makes to the item.
    pub moves: Vec<(LocationCode, i64)>,
}

impl Context<'_> {
    /// The item's profile with `patch` applied, or `None` if nothing changes. The parts in `patch` must already be
    /// resolved to item numbers.
    pub fn patched_profile(&self, item_number: ItemNumber, patch: Option<&ProfilePatch>) -> Option<Profile> {
        let patch = patch?;
        let before = self.view.profiles.unpacked(item_number).unwrap_or_default();
        let mut now = before.patched(patch);
        // Ignore a past opening time for an open item, so that importing the same rows again does not close the item.
        if self.has(Feature::PastOpenings) && before.opens_at_ms.is_none() {
            now.opens_at_ms.take_if(|at_ms| *at_ms <= self.changes.time_ms);
        }
        if !now.parts.is_empty() {
            // Ignore `tracked` in the patch: a kit's tracking follows from its parts.
            now.untracked = before.untracked;
        } else if !before.parts.is_empty() {
            now.untracked = now.fee || patch.tracked == Some(false);
        }
        (now != before).then_some(now)
    }

    /// Whether the item's profile has the values in `seen`.
    pub fn has_profile_values(&self, item_number: ItemNumber, seen: &ProfilePatch) -> bool {
        let profile = self.view.profiles.unpacked(item_number).unwrap_or_default();
        let resolved = self.resolve_parts(Some(seen), 0, &BTreeMap::new());
        resolved.is_ok_and(|resolved| profile.patched(resolved.as_ref().unwrap_or(seen)) == profile)
    }

    /// Validates profile changes of distinct items against their combined result, so that one command can swap two
    /// SKUs.
    pub fn check_profiles(&self, changes: &[ProfileChange]) -> Result<(), Outcome> {
        self.check_fees(changes)?;
        let changed: BTreeSet<_> = changes.iter().map(|change| change.item_number).collect();
        let mut claimed = BTreeMap::new();
        for &ProfileChange { index, item_number, ref profile, ref moves } in changes {
            let refuse = |fault| Err(Outcome::RowRefused { index, fault });
            if !profile.is_well_formed() {
                return Err(Outcome::Invalid);
            }
            if !profile.attributes_fit() {
                return refuse(RowFault::AttributesTooLong);
            }
            for (identifier, text) in [(Identifier::Sku, &profile.sku), (Identifier::SourceId, &profile.source_id)] {
                let Some(text) = text else { continue };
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
            let promised = self.view.shelves.promised(item_number);
            if promised > 0 && (profile.untracked || profile.no_shipping) {
                let refusal = refusal_of_units(WarehouseFault::UnitsPromised, item_number, None, promised);
                return Err(Outcome::WarehouseRefused(refusal));
            }
            if !profile.untracked && !self.view.is_tracked(item_number) {
                let has_shelf = !self.view.is_kit(item_number) && profile.parts.is_empty();
                if self.has(Feature::NoGuesses) && has_shelf && !self.is_followed(item_number) {
                    let refusal = refusal_of_units(WarehouseFault::CountNeeded, item_number, None, 0);
                    return Err(Outcome::WarehouseRefused(refusal));
                }
                for Location { code, .. } in locations_of(&self.selling.shop) {
                    let moved = moves.iter().filter(|(other, _)| other == code).map(|(_, change)| change).sum();
                    let on_hand = self.view.available_at(item_number, code).saturating_add_signed(moved)
                        + self.regained(item_number, code);
                    let held = self.selling.holds.held_at(item_number, code);
                    if on_hand < held {
                        return Err(Outcome::BelowHeld { item_number, on_hand, held });
                    }
                }
            }
        }
        Ok(())
    }

    /// Stores a validated profile. The caller must rewrite the item's own row, which notifies caches and watchers.
    pub fn set_profile(&mut self, item_number: ItemNumber, mut profile: Profile) {
        if self.view.is_kit(item_number) {
            if *profile.parts != *self.view.parts(item_number) {
                self.note_other_parts(item_number);
            }
            if profile.parts.is_empty() {
                self.set_kit_quantity(item_number, 0);
            }
            return self.store_profile(item_number, profile);
        }
        let is_live = self.view.item(item_number).is_some();
        let awaits_draw = |list: &List| list.early > 0 && list.stored.draw.is_none();
        if is_live && self.selling.waiting.lists.get(&item_number).is_some_and(awaits_draw) {
            // Only the opening command carries a seed for the waiting list's draw. If the opening time is removed, set
            // it to now, so that the leader sends that command.
            profile.opens_at_ms.get_or_insert(self.changes.time_ms);
        }
        if is_live && profile.untracked == self.view.is_tracked(item_number) {
            self.switch_tracking(item_number, profile);
        } else {
            self.store_profile(item_number, profile);
        }
    }

    /// Replaces a profile in memory and on disk, without moving any stock.
    pub fn store_profile(&mut self, item_number: ItemNumber, profile: Profile) {
        let now = (profile != Profile::default()).then(|| Arc::new(profile));
        let before = self.view.profiles.unpacked(item_number);
        self.changes.selling.change(Table::Profiles, &item_key(item_number), before.as_ref(), now.as_deref());
        self.view.set_profile(item_number, now);
    }

    /// Adds a journal entry if the new profile changes whether an existing item requires shipping. Call this before
    /// storing the profile.
    pub fn journal_item_shipping(&mut self, &ProfileChange { item_number, ref profile, .. }: &ProfileChange) {
        if self.view.item(item_number).is_some() && self.view.requires_shipping(item_number) == profile.no_shipping {
            let mut line = self.journal_line(item_number);
            line.requires_shipping = Some(!profile.no_shipping);
            self.journal(EntryKind::ItemShipping, None, vec![line]);
        }
    }

    /// Stores the shop's settings.
    pub fn put_shop(&mut self, shop: Shop) {
        let [before, now] = [&self.selling.shop, &shop].map(|shop| (*shop != Shop::default()).then_some(shop));
        self.changes.selling.change(Table::Shop, &[], before, now);
        self.view.shelves.set_locations(&shop);
        self.selling.shop = shop;
    }

    /// The number of the item that currently has this SKU.
    pub fn resolve(&self, sku: &Arc<str>) -> Result<ItemNumber, Outcome> {
        if !(1..=MAX_IDENTIFIER).contains(&sku.len()) {
            return Err(Outcome::Invalid);
        }
        self.view.profiles.find(Identifier::Sku, sku).ok_or_else(|| Outcome::NoSuchSku { sku: sku.clone() })
    }

    /// The current SKUs of the items in `lines`.
    pub fn skus_of(&self, lines: &Units) -> LineSkus {
        let sku = |line: &Line| Some((line.item_number, self.view.profiles.get(line.item_number)?.sku.clone()?));
        lines.iter().filter_map(sku).collect()
    }

    /// The current options of the items in `lines`. Empty below feature level 7, where orders do not store options.
    pub fn options_of(&self, lines: &Units) -> LineOptions {
        let options = |line: &Line| {
            let profile = self.view.profiles.get(line.item_number).filter(|profile| !profile.options.is_empty())?;
            Some((line.item_number, profile.options.unpack()))
        };
        if self.has(Feature::OrderOptions) { lines.iter().filter_map(options).collect() } else { LineOptions::new() }
    }
}

/// Changes the shop's settings. Changing the currency does not convert any price.
pub(crate) fn change_shop(context: &mut Context<'_>, patch: &ShopPatch) -> Outcome {
    let mut shop = context.selling.shop.clone();
    shop.name = patch.name.clone().unwrap_or(shop.name);
    shop.currency = patch.currency.clone().unwrap_or(shop.currency);
    shop.low_stock = patch.low_stock.unwrap_or(shop.low_stock);
    shop.erase_after_days = patch.erase_after_days.unwrap_or(shop.erase_after_days);
    if shop.erase_after_days.is_some_and(|days| !(1..=MAX_ERASE_AFTER_DAYS).contains(&days)) {
        return Outcome::Invalid;
    }
    let is_code = |code: &str| code.len() == 3 && code.bytes().all(|byte| byte.is_ascii_uppercase());
    let is_name = |name: &str| (1..=MAX_IDENTIFIER).contains(&name.len());
    if !shop.name.as_deref().is_none_or(is_name) || !shop.currency.as_deref().is_none_or(is_code) {
        return Outcome::Invalid;
    }
    if context.has(Feature::NoGuesses) {
        let before = &context.selling.shop;
        let of_prices = before.currency.as_ref().or(before.former_currencies.last().map(|(_, code)| code));
        let changes_meaning =
            shop.currency != before.currency && of_prices.is_some() && shop.currency.as_ref() != of_prices;
        if changes_meaning && !patch.keep_prices {
            return baskets::refusal(BasketFault::CurrencyUnclear, |_| {});
        }
        if patch.strict_stock == Some(false) {
            return Outcome::WarehouseRefused(WarehouseRefusal::new(WarehouseFault::AlwaysStrict));
        }
    } else {
        shop.strict_stock = patch.strict_stock.unwrap_or(shop.strict_stock);
    }
    if let Some(former) = context.selling.shop.currency.clone()
        && shop.currency.as_ref() != Some(&former)
        && context.has(Feature::FormerCurrencies)
    {
        if shop.former_currencies.len() >= MAX_FORMER_CURRENCIES {
            return Outcome::TooLarge;
        }
        shop.former_currencies.push((context.changes.version, former));
        shop.currency_changes_ms.extend(context.has(Feature::CurrencyTimes).then_some(context.changes.time_ms));
    }
    shop.shipments = patch.shipments.unwrap_or(shop.shipments);
    if context.selling.shop.shipments && !shop.shipments {
        let mut refusal = WarehouseRefusal::new(WarehouseFault::UnitsCommitted);
        refusal.units = context.view.shelves.all_committed();
        if refusal.units == 0 {
            refusal.fault = WarehouseFault::UnitsPromised;
            refusal.units = context.view.shelves.totals().1.try_into().unwrap_or(u64::MAX);
        }
        if refusal.units > 0 {
            return Outcome::WarehouseRefused(refusal);
        }
    }
    if patch.erase_after_days.is_some() {
        context.reset_retention();
    }
    if shop.shipments && !context.selling.shop.shipments && context.has(Feature::AllUntrackedFollowed) {
        context.selling.shipments_since = Some(context.changes.version);
    }
    context.selling.is_closed = patch.close || (context.selling.is_closed && !patch.reopen);
    context.put_shop(shop);
    Outcome::ShopChanged(context.selling.shop_as_answer())
}
