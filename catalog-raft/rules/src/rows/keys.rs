//! The keys of rows. Numbers are encoded big-endian, so that keys sort in numeric order.

use std::io;

use catalog_model::{CommandId, ItemNumber, Revision, Version};
use xxhash_rust::xxh3::xxh3_128;

use super::encoding::invalid;
#[cfg(doc)]
use super::table::Table;

/// The key in [`Table::Items`] and [`Table::CustomerLimits`].
pub fn item_key(item_number: ItemNumber) -> [u8; 8] {
    item_number.to_be_bytes()
}

/// The key in [`Table::Dedup`] and [`Table::IdempotencyKeys`].
pub fn revision_key(revision: Revision) -> [u8; 8] {
    revision.to_be_bytes()
}

/// The key in [`Table::Orders`] and [`Table::OrderExtras`].
pub fn version_key(version: Version) -> [u8; 12] {
    let mut key = [0; 12];
    key[..8].copy_from_slice(&version.revision.to_be_bytes());
    key[8..].copy_from_slice(&version.n.to_be_bytes());
    key
}

/// The key in [`Table::OrderIds`], [`Table::IdempotencyKeyIds`] and [`Table::Holds`].
pub fn id_key(id: CommandId) -> [u8; 16] {
    id.0.to_be_bytes()
}

pub fn customer_key(item_number: ItemNumber, customer: &str) -> [u8; 24] {
    let mut key = [0; 24];
    key[..8].copy_from_slice(&item_key(item_number));
    key[8..].copy_from_slice(&xxh3_128(customer.as_bytes()).to_be_bytes());
    key
}

pub fn read_item_key(key: &[u8]) -> io::Result<ItemNumber> {
    Ok(ItemNumber::from_be_bytes(fixed(key)?))
}

pub fn read_id_key(key: &[u8]) -> io::Result<CommandId> {
    Ok(CommandId(u128::from_be_bytes(fixed(key)?)))
}

pub fn read_revision_key(key: &[u8]) -> io::Result<Revision> {
    Ok(Revision::from_be_bytes(fixed(key)?))
}

pub fn read_version_key(key: &[u8]) -> io::Result<Version> {
    let key: [u8; 12] = fixed(key)?;
    Ok(Version { revision: u64::from_be_bytes(fixed(&key[..8])?), n: u32::from_be_bytes(fixed(&key[8..])?) })
}

fn fixed<const N: usize>(key: &[u8]) -> io::Result<[u8; N]> {
    key.try_into().map_err(|_| invalid(format!("a key has {} bytes instead of {N}", key.len())))
}
