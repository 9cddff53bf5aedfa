//! The canonical form of a command, which distinguishes a retry from a different command that reuses the id.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use catalog_model::{
    Buyer, GuardedLine, Line, Order,
    v2::{Action, Purchase, SkuLine},
};
use serde::Serialize;
use xxhash_rust::xxh3::xxh3_64;

use crate::{
    level::Level,
    rows::{OrderExtras, encode_onto},
    units::Units,
};

/// The canonical form of a command. Orders that differ only in how their lines are split or sorted have the same body.
/// Price guards are ignored, because an order's outcome stands whatever its client would pay now. `ahead` is ignored
/// too, so that the shop's own retry finds an order that an operator has entered under the same key.
pub(crate) struct Body {
    // The merged lines of an order, hold, return or shipment; `None` for other commands.
    lines: Option<Vec<Line>>,
    fingerprint: u64,
    /// Whether the fingerprint includes an optional field.
    is_extended: bool,
}

impl Body {
    pub fn of(action: &Action) -> Self {
        match action {
            Action::Buy(purchase) => {
                let lines = merged(unguarded(&purchase.lines));
                Self::new(fingerprint_of_order(&lines, &purchase.buyer), Some(lines))
                    .with_skus(&purchase.sku_lines)
                    .with("sourcing", purchase.sourcing.as_ref())
                    .with("shipped", purchase.shipped.then_some(()))
                    .with_terms(purchase)
            }
            Action::Hold(hold) => {
                let lines = merged(unguarded(&hold.purchase.lines));
                let base = ("hold", &lines, &hold.purchase.buyer, hold.seconds);
                let fingerprint = match (hold.replaces, hold.grace_seconds) {
                    (None, None) => fingerprint(&base),
                    optional => fingerprint(&(base, optional)),
                };
                Self::new(fingerprint, Some(lines))
                    .with_skus(&hold.purchase.sku_lines)
                    .with("wait", hold.wait)
                    .with("sourcing", hold.purchase.sourcing.as_ref())
                    .with_terms(&hold.purchase)
            }
            Action::Return(units) => {
                let lines = merged(units.lines.clone());
                Self::new(fingerprint(&("return", units.order, &lines, units.restock)), Some(lines))
                    .with_skus(&units.sku_lines)
                    .with("reason", units.reason.as_ref())
                    .with("location", units.location.as_ref())
                    .with("unshipped", units.unshipped.then_some(()))
                    .with("if_returned", units.if_returned)
                    .with("basket_lines", Some(&units.basket_lines).filter(|lines| !lines.is_empty()))
                    .with("missing", units.missing)
            }
            Action::Ship(shipment) => {
                let lines = merged(shipment.lines.clone());
                let base = ("ship", shipment.order, &lines, &shipment.location, &shipment.reference);
                Self::new(fingerprint(&base), Some(lines))
                    .with_skus(&shipment.sku_lines)
                    .with("from", shipment.from.as_ref())
                    .with("if_shipped", shipment.if_shipped)
            }
            // Leave out the seed of the draw, which differs between attempts.
            Action::Open(opening) => Self::new(fingerprint(&("open", opening.item_number, opening.if_due)), None)
                .with("sku", opening.sku.as_ref()),
            // Leave out the generated secret and the journal's current end position, which may differ between attempts.
            Action::ChangeWebhook(change) => {
                let mut change = change.clone();
                change.secret = change.secret.map(|_| Default::default());
                change.position.take_if(|_| change.is_from_now);
                Self::new(fingerprint(&("webhook", change)), None)
            }
            // Leave out the hints, as the stored fingerprints do.
            Action::ReportOrder(_) => {
                let mut action = action.clone();
                action.drop_hints();
                Self::new(fingerprint(&("v2", action)), None)
            }
            other if other.min_level() >= Level::Twelve as u8 => {
                let mut action = other.clone();
                action.drop_hints();
                Self::of_whole(&action)
            }
            other => Self::of_whole(other),
        }
    }

    /// A retry across an upgrade must have the fingerprint that the earlier release stored.
    fn of_whole(action: &Action) -> Self {
        match action.to_stored() {
            Some(stored) => Self::new(fingerprint(&(false, stored)), None),
            None => Self::new(fingerprint(&("v2", action)), None),
        }
    }

    fn new(fingerprint: u64, lines: Option<Vec<Line>>) -> Self {
        Self { lines, fingerprint, is_extended: false }
    }

    /// Adds an optional field to the fingerprint. If `field` is `None`, the fingerprint is unchanged.
    fn with(self, name: &str, field: Option<impl Serialize>) -> Self {
        let Some(field) = field else { return self };
        Self { fingerprint: fingerprint(&(name, self.fingerprint, field)), is_extended: true, ..self }
    }

    fn with_terms(self, purchase: &Purchase) -> Self {
        let by_number = purchase.lines.iter().map(|line| (line.item_number, None));
        let items = by_number.chain(purchase.sku_lines.iter().map(|line| (0, Some(&line.sku))));
        let costs = (!purchase.unit_costs.is_empty()).then(|| items.zip(&purchase.unit_costs).collect::<BTreeSet<_>>());
        // Keep a basket's lines in request order, which decides their default ids and which line gets the remainder of
        // a discount.
        let basket = (!purchase.line_terms.is_empty() || purchase.discount.is_some()).then(|| {
            let by_sku: Vec<_> = purchase.sku_lines.iter().map(|line| (&line.sku, line.quantity)).collect();
            (unguarded(&purchase.lines), by_sku, &purchase.unit_costs, &purchase.line_terms, purchase.discount)
        });
        self.with("reference", purchase.reference.as_ref())
            .with("unit_costs", costs)
            .with("channel", purchase.channel.as_ref())
            .with("basket", basket)
    }

    /// Whether `action` is the command that placed `order`. `self` must be the body of `action`.
    pub fn placed(&self, action: &Action, order: &Order, extras: &OrderExtras) -> bool {
        if !extras.erased {
            return Self::fingerprint_of_placed(order, extras) == self.fingerprint;
        }
        let Action::Buy(purchase) = action else { return false };
        let resolve =
            |line: &SkuLine| Line { item_number: extras.item_with(&line.sku).unwrap_or(0), quantity: line.quantity };
        let lines = self.lines().iter().copied().chain(purchase.sku_lines.iter().map(resolve));
        merged(lines.collect()) == *Units::bought(&order.lines, extras.terms.as_deref())
    }

    /// Adds the lines that name a SKU to the fingerprint, without resolving them. A retry then matches even if the SKU
    /// has moved to another item.
    fn with_skus(self, lines: &[SkuLine]) -> Self {
        if lines.is_empty() {
            return self;
        }
        let mut units: BTreeMap<&Arc<str>, u64> = BTreeMap::new();
        for line in lines {
            let sum = units.entry(&line.sku).or_default();
            *sum = sum.saturating_add(line.quantity);
        }
        self.with("sku", Some(units))
    }

    /// The fingerprint of the command that placed `order`.
    pub fn fingerprint_of_placed(order: &Order, extras: &OrderExtras) -> u64 {
        let derived = || fingerprint_of_order(&Units::bought(&order.lines, extras.terms.as_deref()), &extras.buyer);
        extras.fingerprint.unwrap_or_else(derived)
    }

    /// The fingerprint to store with an order, or `None` if it can be derived from the order's lines and buyer.
    pub fn fingerprint_to_store(&self) -> Option<u64> {
        self.is_extended.then_some(self.fingerprint)
    }

    /// A hash of the command's canonical form. The hash is stored, so its input must never change.
    pub fn fingerprint(&self) -> u64 {
        self.fingerprint
    }

    /// The lines of an order, hold, return or shipment that name an item number, merged and sorted by item. Empty for
    /// other commands.
    pub fn lines(&self) -> &[Line] {
        self.lines.as_deref().unwrap_or_default()
    }
}

/// A hash of the request in `action`. It does not depend on the command's id, and is the same in every release.
pub fn fingerprint_of(action: &Action) -> u64 {
    Body::of(action).fingerprint()
}

pub(crate) fn unguarded(lines: &[GuardedLine]) -> Vec<Line> {
    lines.iter().map(|line| Line { item_number: line.item_number, quantity: line.quantity }).collect()
}

/// Hashes an order's lines and buyer. An order without a buyer hashes as it did in releases that had no buyers.
fn fingerprint_of_order(lines: &[Line], buyer: &Buyer) -> u64 {
    if *buyer == Buyer::default() { fingerprint(&(true, lines)) } else { fingerprint(&("buy", lines, buyer)) }
}

/// Merges lines of the same item and sorts them by item. A sum that overflows `u64` saturates, since such an order is
/// refused anyway.
pub(crate) fn merged(mut merged: Vec<Line>) -> Vec<Line> {
    merged.sort_unstable_by_key(|line| line.item_number);
    merged.dedup_by(|line, before| {
        let same = line.item_number == before.item_number;
        if same {
            before.quantity = before.quantity.saturating_add(line.quantity);
        }
        same
    });
    merged
}

fn fingerprint<T: Serialize>(body: &T) -> u64 {
    let mut bytes = Vec::with_capacity(128);
    encode_onto(&mut bytes, body);
    xxh3_64(&bytes)
}

#[cfg(test)]
mod tests {
    use fuzzing::assert_uses_all_fields;

    use super::*;

    /// Otherwise a different request under a used key would get the first one's response, and do nothing.
    #[test]
    fn every_field_of_a_command_is_in_its_fingerprint() {
        let exempt = [
            // A retry may differ in these: see `Body`.
            "max_unit_cost",
            "ahead",
            "positions",
            "none_shipped",
            // See `Action::drop_hints`.
            "overwrite",
            "without_withdrawn",
            "may_presume",
            "states_restock",
            "keep_prices",
            "reopen",
            "Return.shipped",
            "CountStock.rows.tracked",
            "ChangeShipment.restock",
            "BuyHoldAhead.locations",
            "BuyHoldWith.locations",
            "Open.seed",
            "ChangeWebhook.secret",
            // Only an order can have it.
            "Hold.purchase.shipped",
        ];
        assert_uses_all_fields(|action: &Action| Body::of(action).fingerprint(), &exempt);
    }

    #[test]
    fn the_ledger_has_or_can_derive_the_fingerprint_of_every_order() {
        let of_ledger = |purchase: &Purchase| {
            let body = Body::of(&Action::Buy(purchase.clone()));
            let found =
                body.fingerprint_to_store().unwrap_or_else(|| fingerprint_of_order(body.lines(), &purchase.buyer));
            assert_eq!(found, body.fingerprint());
            found
        };
        assert_uses_all_fields(of_ledger, &["max_unit_cost", "ahead", "positions"]);
    }
}
