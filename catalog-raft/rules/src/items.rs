//! Items: their rules, their stock, and their representation in memory.

mod changes;
pub(crate) mod count;
pub(crate) mod events;
pub(crate) mod import;
pub(crate) mod index_builder;
pub(crate) mod index_state;
mod lookup;
pub(crate) mod packed_profile;
mod packed_texts;
pub(crate) mod pages;
mod prices;
pub(crate) mod profile_rules;
pub(crate) mod profiles;
mod query;
pub(crate) mod range;
pub(crate) mod rules;
mod sorted;
pub(crate) mod stock;
pub(crate) mod stock_event;
pub(crate) mod surpluses;
mod title_order;
pub(crate) mod view;
mod withdrawn_twins;
pub(crate) mod writeback;
