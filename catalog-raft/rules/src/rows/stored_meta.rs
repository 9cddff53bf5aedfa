//! [`Meta`] as earlier formats stored it.

use serde::{Deserialize, Serialize};

use super::meta::{Clock, Hashes, IdempotencyKeys, Meta};

/// [`Meta`] as stored in format 5, which is used below feature level 5.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Meta5 {
    horizon: u64,
    orders: u64,
    hashes: Hashes,
    remembered: u64,
    idempotency_keys: IdempotencyKeys,
    clock: Clock,
}

impl From<Meta5> for Meta {
    fn from(before: Meta5) -> Self {
        let Meta5 { horizon, orders, hashes, remembered, idempotency_keys, clock } = before;
        Self { horizon, orders, hashes, remembered, idempotency_keys, clock, ..Self::default() }
    }
}

impl From<Meta> for Meta5 {
    fn from(meta: Meta) -> Self {
        let Meta { horizon, orders, hashes, remembered, idempotency_keys, clock, .. } = meta;
        Self { horizon, orders, hashes, remembered, idempotency_keys, clock }
    }
}

/// [`Meta`] as stored in format 4, which has no holds, limits or returns. Existing disks and snapshots may still use
/// it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Meta4 {
    horizon: u64,
    orders: u64,
    hashes: Hashes4,
    remembered: u64,
    idempotency_keys: IdempotencyKeys,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
struct Hashes4 {
    items: u128,
    orders: u128,
    dedup: u128,
    idempotency_keys: u128,
}

impl From<Meta4> for Meta {
    fn from(before: Meta4) -> Self {
        let Meta4 { horizon, orders, hashes, remembered, idempotency_keys } = before;
        let Hashes4 { items, orders: placed, dedup, idempotency_keys: records } = hashes;
        let hashes = Hashes { items, orders: placed, dedup, idempotency_keys: records, selling: 0 };
        Self { horizon, orders, hashes, remembered, idempotency_keys, ..Self::default() }
    }
}

/// [`Meta`] as stored before format 4, without the idempotency records that are kept for a day.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct MetaBefore {
    horizon: u64,
    orders: u64,
    hashes: HashesBefore,
    remembered: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
struct HashesBefore {
    items: u128,
    orders: u128,
    dedup: u128,
}

impl From<MetaBefore> for Meta {
    fn from(before: MetaBefore) -> Self {
        let MetaBefore { horizon, orders, hashes: HashesBefore { items, orders: placed, dedup }, remembered } = before;
        let hashes = Hashes { items, orders: placed, dedup, ..Hashes::default() };
        Self { horizon, orders, hashes, remembered, ..Self::default() }
    }
}
