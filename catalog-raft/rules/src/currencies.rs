//! Determines the currency of a price.
//!
//! The shop records the version at which each of its former currencies ended. These versions divide the log into eras,
//! so an order's version identifies its currency. An order or hold stores an era explicitly (a "mark") only if its
//! prices come from an earlier era. Prices set while the shop had no currency take the first currency that was set
//! afterwards. Each foreign currency of channel orders has its own era, to which no version belongs.

use std::sync::Arc;

use catalog_model::{
    Version,
    v2::{MAX_FOREIGN_CURRENCIES, Shop},
};

/// Identifies a currency of the shop: an index into [`Shop::former_currencies`], or the length of that list for the
/// current currency. Foreign currencies start at `FIRST_FOREIGN`.
pub type Era = u16;

/// The `Era` value of the first entry in [`Shop::foreign_currencies`].
const FIRST_FOREIGN: Era = 1 << 15;

/// All currency eras: first those of foreign currencies, then the shop's own from the oldest to the current.
pub(crate) fn all_eras(shop: &Shop) -> impl Iterator<Item = Era> + use<> {
    (FIRST_FOREIGN..FIRST_FOREIGN + shop.foreign_currencies.len() as Era).chain(0..=present_era(shop))
}

/// The era for a new price in the currency `code`. Adds an unknown currency to the shop's foreign currencies. Returns
/// `None` if that list is full.
pub(crate) fn era_for(shop: &mut Shop, code: &Arc<str>) -> Option<Era> {
    if shop.currency.as_ref() == Some(code) {
        return Some(present_era(shop));
    }
    let foreign = &mut shop.foreign_currencies;
    if !foreign.contains(code) && foreign.len() < MAX_FOREIGN_CURRENCIES {
        foreign.push(code.clone());
    }
    foreign.iter().position(|other| other == code).map(|at| FIRST_FOREIGN + at as Era)
}

/// The currency era that was current at `version`.
pub(crate) fn era_at(shop: &Shop, version: Version) -> Era {
    shop.former_currencies.partition_point(|(until, _)| *until < version) as Era
}

pub(crate) fn present_era(shop: &Shop) -> Era {
    shop.former_currencies.len() as Era
}

/// The currency code of `era`, or `None` if the shop has no currency.
pub(crate) fn code_of(shop: &Shop, era: Era) -> Option<Arc<str>> {
    if let Some(at) = era.checked_sub(FIRST_FOREIGN) {
        return shop.foreign_currencies.get(usize::from(at)).cloned();
    }
    shop.former_currencies.get(usize::from(era)).map(|(_, code)| code).or(shop.currency.as_ref()).cloned()
}

/// The currency of an order or hold that was created at `version`. `mark` is its explicitly stored era, which takes
/// precedence.
pub(crate) fn currency_of(shop: &Shop, version: Version, mark: Option<Era>) -> Option<Arc<str>> {
    code_of(shop, mark.unwrap_or_else(|| era_at(shop, version)))
}

/// The era to store with a new record that inherits the prices of an older record, which has `version` and the stored
/// era `mark`. Returns `None` if those prices are in the current currency.
pub(crate) fn inherited_mark(shop: &Shop, version: Version, mark: Option<Era>) -> Option<Era> {
    Some(mark.unwrap_or_else(|| era_at(shop, version))).filter(|era| *era != present_era(shop))
}
