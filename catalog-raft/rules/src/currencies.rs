//! Which currency a price is in.
//!
//! The shop keeps the changes that ended its earlier currencies. They cut the log into eras, so an order needs no mark of its own:
//! its version tells its era. Only an order or a hold whose prices are from an earlier era stores that. An era without a currency
//! lasts until the next one ends, so what was priced in it takes that one. Each other currency of a channel's orders has an era
//! of its own, which no version belongs to.

use std::sync::Arc;

use catalog_model::{
    Version,
    v2::{MAX_FOREIGN_CURRENCIES, Shop},
};

/// A position in [`Shop::former_currencies`], or their number for the present currency.
pub type Era = u16;

/// The era of the first of [`Shop::foreign_currencies`].
const FIRST_FOREIGN: Era = 1 << 15;

/// The shop's own eras, oldest first, after those of other currencies.
pub(crate) fn all_eras(shop: &Shop) -> impl Iterator<Item = Era> + use<> {
    (FIRST_FOREIGN..FIRST_FOREIGN + shop.foreign_currencies.len() as Era).chain(0..=present_era(shop))
}

/// The era of a price in this currency now. Adds the currency to `shop` if it is new. `None` if there is no room for it.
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

/// The era of a change.
pub(crate) fn era_at(shop: &Shop, version: Version) -> Era {
    shop.former_currencies.partition_point(|(until, _)| *until < version) as Era
}

pub(crate) fn present_era(shop: &Shop) -> Era {
    shop.former_currencies.len() as Era
}

/// The currency of an era.
pub(crate) fn code_of(shop: &Shop, era: Era) -> Option<Arc<str>> {
    if let Some(at) = era.checked_sub(FIRST_FOREIGN) {
        return shop.foreign_currencies.get(usize::from(at)).cloned();
    }
    shop.former_currencies.get(usize::from(era)).map(|(_, code)| code).or(shop.currency.as_ref()).cloned()
}

/// The currency of what was made at `version`, with its mark if it has one.
pub(crate) fn currency_of(shop: &Shop, version: Version, mark: Option<Era>) -> Option<Arc<str>> {
    code_of(shop, mark.unwrap_or_else(|| era_at(shop, version)))
}

/// The mark for what takes over, now, the prices of something that was made at `version` with `mark`.
pub(crate) fn inherited_mark(shop: &Shop, version: Version, mark: Option<Era>) -> Option<Era> {
    Some(mark.unwrap_or_else(|| era_at(shop, version))).filter(|era| *era != present_era(shop))
}
