//! A hash table from ids to positions that stores neither ids nor full hashes, so that a lookup is one random memory
//! access.
//!
//! It uses linear probing, and deletion by moving later slots back (Knuth, The Art of Computer Programming, vol. 3,
//! 6.4, algorithms L and R). A slot is one word that holds part of the hash and the position. An insertion or removal
//! touches the word that the lookup has just read, and so causes no further cache miss. With hashes and positions in
//! separate arrays, `apply` takes about a tenth longer.

/// The number of slots allocated per stored position, which keeps the hash table at most half full.
const SLOTS_EACH: usize = 2;

/// A hash table from hashes of command ids to record positions. It grows if it holds more positions than expected.
#[derive(Debug)]
pub(super) struct Positions {
    /// An empty slot is 0. Otherwise the upper 32 bits are the hash's upper 32 bits with the lowest of them set, and
    /// the lower 32 bits are the position. The number of slots is a power of two.
    slots: Box<[u64]>,
    len: usize,
}

impl Positions {
    /// Creates a table with room for `expected` positions.
    pub fn new(expected: usize) -> Self {
        Self { slots: vec![0; (expected * SLOTS_EACH).next_power_of_two()].into(), len: 0 }
    }

    /// The position inserted with `hash` for which `is_it` returns true.
    pub fn find(&self, hash: u64, is_it: impl Fn(u32) -> bool) -> Option<u32> {
        self.slot(hash, is_it).map(|at| position(self.slots[at]))
    }

    /// Inserts a position that is not in the table.
    pub fn insert(&mut self, hash: u64, position: u32) {
        if (self.len + 1) * SLOTS_EACH > self.slots.len() {
            let slots = std::mem::take(&mut self.slots);
            self.slots = vec![0; slots.len() * 2].into();
            slots.into_iter().filter(|slot| *slot != 0).for_each(|slot| self.put(slot));
        }
        self.len += 1;
        self.put(tagged(hash) | u64::from(position));
    }

    /// Removes a position that was inserted with `hash`.
    ///
    /// # Panics
    /// If the position is not in the table.
    pub fn remove(&mut self, hash: u64, position: u32) {
        let mut hole = self.slot(hash, |at| at == position).expect("only positions in the table are removed");
        let mut at = hole;
        loop {
            at = self.after(at);
            let slot = self.slots[at];
            if slot == 0 {
                break;
            }
            // Move a later slot into the hole, unless the hole lies before the start of that slot's probe sequence.
            if self.distance(self.home(slot), at) >= self.distance(hole, at) {
                self.slots[hole] = slot;
                hole = at;
            }
        }
        self.slots[hole] = 0;
        self.len -= 1;
    }

    fn slot(&self, hash: u64, is_it: impl Fn(u32) -> bool) -> Option<usize> {
        let tag = tagged(hash);
        let mut at = self.home(tag);
        loop {
            match self.slots[at] {
                0 => return None,
                slot if slot >> 32 == tag >> 32 && is_it(position(slot)) => return Some(at),
                _ => at = self.after(at),
            }
        }
    }

    fn put(&mut self, slot: u64) {
        let mut at = self.home(slot);
        while self.slots[at] != 0 {
            at = self.after(at);
        }
        self.slots[at] = slot;
    }

    /// The index at which probing for `slot` starts. It depends only on the hash bits stored in the slot.
    fn home(&self, slot: u64) -> usize {
        (slot >> 33) as usize & (self.slots.len() - 1)
    }

    fn after(&self, at: usize) -> usize {
        (at + 1) & (self.slots.len() - 1)
    }

    /// The number of probing steps from index `from` forward to index `to`, wrapping around.
    fn distance(&self, from: usize, to: usize) -> usize {
        to.wrapping_sub(from) & (self.slots.len() - 1)
    }
}

/// The hash bits to store in a slot's upper 32 bits. One bit is always set, so that a used slot is never 0.
fn tagged(hash: u64) -> u64 {
    (hash | 1 << 32) >> 32 << 32
}

fn position(slot: u64) -> u32 {
    slot as u32
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    proptest! {
        /// The hashes have few values, at both ends of the table, so that they collide and wrap around.
        #[test]
        fn as_a_map_does(steps in prop::collection::vec((prop_oneof![0..6_u64, 2_147_483_644..2_147_483_648_u64], any::<bool>()), 0..300), expected in 0..20_usize) {
            let (mut positions, mut map) = (Positions::new(expected), BTreeMap::new());
            for (position, (hash, insert)) in (0..).zip(steps) {
                let hash = hash << 33;
                if insert {
                    positions.insert(hash, position);
                    map.insert(position, hash);
                } else if let Some((gone, of)) = map.iter().find(|(_, other)| **other == hash).map(|(position, hash)| (*position, *hash)) {
                    positions.remove(of, gone);
                    map.remove(&gone);
                    prop_assert_eq!(positions.find(of, |position| position == gone), None);
                }
                prop_assert!(map.iter().all(|(position, hash)| positions.find(*hash, |at| at == *position) == Some(*position)));
                prop_assert_eq!((positions.len, positions.slots.iter().filter(|slot| **slot != 0).count()), (map.len(), map.len()));
            }
        }
    }
}
