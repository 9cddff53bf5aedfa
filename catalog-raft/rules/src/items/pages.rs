//! A sorted map from item numbers to values that can be cloned in constant time.
//!
//! Values are stored in pages of 64 consecutive numbers, each page in one allocation, and pages are grouped in blocks
//! of 64. A lookup searches only the tree of blocks, which has a few dozen entries for a shop of 100,000 items. In a
//! tree of single values, each step of the search would be a cache miss. Pages and blocks allocate only what their
//! values need, so numbers that are far apart cost little more than one block each.

use std::sync::Arc;

use catalog_model::ItemNumber;
use imbl::OrdMap;

/// The number of item numbers in a page, and of pages in a block.
const WIDTH: u64 = 64;

/// A sorted map from item numbers to values, stored in pages. Entries are never removed.
#[derive(Debug, Clone)]
pub(crate) struct Pages<V> {
    blocks: OrdMap<u64, Leaf<Leaf<V>>>,
    len: usize,
}

/// A page of values, or a block of pages.
#[derive(Debug)]
struct Leaf<V> {
    /// A bit mask of the 64 slots: bit n is set if slot n has a value.
    filled: u64,
    /// The values of the filled slots, in slot order.
    values: Arc<[V]>,
    /// The highest stamp (revision of the last change) of any value in this page or block.
    stamp: u64,
}

impl<V> Clone for Leaf<V> {
    fn clone(&self) -> Self {
        Self { values: self.values.clone(), ..*self }
    }
}

impl<V> Default for Leaf<V> {
    fn default() -> Self {
        Self { filled: 0, values: Arc::from([]), stamp: 0 }
    }
}

impl<V> Leaf<V> {
    /// The index in `values` of the slot whose mask is `bit`, or `None` if the slot is empty.
    fn index(&self, bit: u64) -> Option<usize> {
        (self.filled & bit != 0).then(|| self.before(bit))
    }

    fn before(&self, bit: u64) -> usize {
        (self.filled & (bit - 1)).count_ones() as usize
    }

    fn get(&self, bit: u64) -> Option<&V> {
        Some(&self.values[self.index(bit)?])
    }

    /// Iterates over the values with their item or page numbers. `leaf` is the number of this page or block.
    fn numbered(&self, leaf: u64) -> impl DoubleEndedIterator<Item = (u64, &V)> {
        let slots = (0..WIDTH).filter(move |n| self.filled & (1 << n) != 0);
        slots.map(move |n| (leaf * WIDTH + n, &self.values[self.before(1 << n)]))
    }
}

impl<V: Clone> Leaf<V> {
    fn get_mut(&mut self, bit: u64) -> Option<&mut V> {
        let index = self.index(bit)?;
        Some(&mut Arc::make_mut(&mut self.values)[index])
    }

    /// The value of the slot whose mask is `bit`. An empty slot is first filled with the default value.
    fn or_default(&mut self, bit: u64) -> &mut V
    where
        V: Default,
    {
        let index = self.before(bit);
        if self.filled & bit == 0 {
            let mut values = self.values.to_vec();
            values.insert(index, V::default());
            *self = Self { filled: self.filled | bit, values: values.into(), stamp: self.stamp };
        }
        &mut Arc::make_mut(&mut self.values)[index]
    }
}

/// A reference to a value and its page, obtained without reading the value's memory.
#[derive(Debug)]
pub(crate) struct Located<'a, V> {
    page: &'a Arc<[V]>,
    value: &'a V,
}

impl<'a, V> Located<'a, V> {
    pub fn value(&self) -> &'a V {
        self.value
    }

    /// Whether the value's page is shared with a clone of the map. Only detects sharing after the page's block was
    /// copied.
    pub fn is_shared(&self) -> bool {
        Arc::strong_count(self.page) > 1
    }
}

/// Splits an item number into its block number, its page's bit mask in the block, and its own bit mask in the page.
fn address(number: ItemNumber) -> (u64, u64, u64) {
    (number / (WIDTH * WIDTH), 1 << (number / WIDTH % WIDTH), 1 << (number % WIDTH))
}

impl<V> Default for Pages<V> {
    fn default() -> Self {
        Self { blocks: OrdMap::new(), len: 0 }
    }
}

impl<V: Clone> Pages<V> {
    pub fn len(&self) -> usize {
        self.len
    }

    pub fn get(&self, number: ItemNumber) -> Option<&V> {
        let (block, page, slot) = address(number);
        self.blocks.get(&block)?.get(page)?.get(slot)
    }

    /// Finds a value's address without reading the value, for prefetching.
    pub fn locate(&self, number: ItemNumber) -> Option<Located<'_, V>> {
        let (block, page, slot) = address(number);
        let page = self.blocks.get(&block)?.get(page)?;
        Some(Located { page: &page.values, value: page.get(slot)? })
    }

    /// A mutable reference to a value. The value's page is copied first if a clone of the map shares it.
    pub fn get_mut(&mut self, number: ItemNumber) -> Option<&mut V> {
        let (block, page, slot) = address(number);
        self.blocks.get_mut(&block)?.get_mut(page)?.get_mut(slot)
    }

    /// Like [`Pages::get_mut`], but also marks the value's page and block as changed at `stamp`. Stamps must never
    /// decrease.
    pub fn stamp(&mut self, number: ItemNumber, stamp: u64) -> Option<&mut V> {
        let (block, page, slot) = address(number);
        let block = self.blocks.get_mut(&block)?;
        block.stamp = stamp;
        let page = block.get_mut(page)?;
        page.stamp = stamp;
        page.get_mut(slot)
    }

    /// The values of all pages that were marked as changed at `stamp` or later.
    pub fn stamped_since(&self, stamp: u64) -> impl Iterator<Item = (ItemNumber, &V)> {
        let blocks = self.blocks.iter().filter(move |(_, kept)| kept.stamp >= stamp);
        let pages = blocks.flat_map(|(block, kept)| kept.numbered(*block)).filter(move |(_, kept)| kept.stamp >= stamp);
        pages.flat_map(|(page, kept)| kept.numbered(page))
    }

    /// Inserts values. Their numbers must be ascending and not yet in the map. Each page is written only once.
    pub fn insert(&mut self, values: impl IntoIterator<Item = (ItemNumber, V)>) {
        let mut values = values.into_iter().peekable();
        while let Some((number, _)) = values.peek() {
            let of_page = number / WIDTH;
            let (block, page, _) = address(*number);
            let page = self.blocks.entry(block).or_default().or_default(page);
            let mut all: Vec<_> = page.numbered(of_page).map(|(number, value)| (number, value.clone())).collect();
            let kept = all.len();
            let mut filled = page.filled;
            while let Some(new) = values.next_if(|(number, _)| number / WIDTH == of_page) {
                filled |= address(new.0).2;
                all.push(new);
            }
            self.len += all.len() - kept;
            debug_assert_eq!(filled.count_ones() as usize, all.len(), "a number is inserted once");
            all.sort_by_key(|(number, _)| *number);
            *page = Leaf { filled, values: all.into_iter().map(|(_, value)| value).collect(), stamp: page.stamp };
        }
    }

    /// Moves the values of `other` into this map. The two maps must have no number in common.
    pub fn append(&mut self, other: Self) {
        for (block, kept) in other.blocks {
            if self.blocks.contains_key(&block) {
                let pages = kept.numbered(block).flat_map(|(page, kept)| kept.numbered(page));
                self.insert(pages.map(|(number, value)| (number, value.clone())));
            } else {
                self.len += kept.values.iter().map(|page| page.values.len()).sum::<usize>();
                self.blocks.insert(block, kept);
            }
        }
    }

    /// The values of the numbers above `after`, in order.
    pub fn above(&self, after: ItemNumber) -> impl Iterator<Item = (ItemNumber, &V)> {
        let blocks = self.blocks.range(address(after).0..);
        let pages =
            blocks.flat_map(|(block, kept)| kept.numbered(*block)).skip_while(move |(page, _)| *page < after / WIDTH);
        pages.flat_map(|(page, kept)| kept.numbered(page)).skip_while(move |(number, _)| *number <= after)
    }

    pub fn greatest(&self) -> Option<ItemNumber> {
        let (block, kept) = self.blocks.get_max()?;
        let (page, kept) = kept.numbered(*block).next_back()?;
        kept.numbered(page).next_back().map(|(number, _)| number)
    }

    /// The greatest number in the map that is at most `most`.
    pub fn greatest_up_to(&self, most: ItemNumber) -> Option<ItemNumber> {
        let blocks = self.blocks.range(..=address(most).0).rev();
        let pages = blocks.flat_map(|(block, kept)| kept.numbered(*block).rev());
        let near = pages.skip_while(|(page, _)| *page > most / WIDTH);
        near.flat_map(|(page, kept)| kept.numbered(page).rev()).map(|(number, _)| number).find(|number| *number <= most)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    fn number() -> impl Strategy<Value = ItemNumber> {
        prop_oneof![
            0..300_u64,
            4_000..4_200_u64,
            (0..40_u64).prop_map(|n| n * n * n * n * n),
            Just(1 << 53),
            Just((1 << 53) - 1)
        ]
    }

    #[test]
    fn a_page_is_shared_while_a_clone_has_it_too() {
        let mut pages = Pages::default();
        pages.insert([(1, 'a'), (2, 'b'), (64, 'c')]);
        let shared = |pages: &Pages<char>| [1, 2, 64].map(|n| pages.locate(n).expect("it was inserted").is_shared());
        assert_eq!(shared(&pages), [false; 3]);
        let frozen = pages.clone();
        *pages.get_mut(1).expect("it was inserted") = 'd';
        // The block was copied, and one page of it.
        assert_eq!((shared(&pages), shared(&frozen)), ([false, false, true], [false, false, true]));
        drop(frozen);
        assert_eq!(shared(&pages), [false; 3]);
    }

    proptest! {
        #[test]
        fn as_a_map_does_and_clones_keep_what_they_had(steps in prop::collection::vec((number(), prop::collection::vec(number(), 0..9), any::<u16>(), any::<bool>()), 0..200), after in number()) {
            let (mut pages, mut map) = (Pages::default(), BTreeMap::new());
            let mut frozen = (pages.clone(), map.clone());
            for (n, (number, others, value, insert)) in steps.into_iter().enumerate() {
                if n == 100 {
                    frozen = (pages.clone(), map.clone());
                }
                if insert && !map.contains_key(&number) {
                    let new: BTreeMap<_, _> = others.into_iter().chain([number]).map(|number| (number, value)).collect();
                    let new: Vec<_> = new.into_iter().filter(|(number, _)| !map.contains_key(number)).collect();
                    map.extend(new.iter().copied());
                    if value % 2 == 0 {
                        pages.insert(new);
                    } else {
                        let mut other = Pages::default();
                        other.insert(new);
                        pages.append(other);
                    }
                } else {
                    let (mut kept, mut expected) = (pages.get_mut(number), map.get_mut(&number));
                    prop_assert_eq!(&mut kept, &mut expected);
                    if let (Some(kept), Some(expected)) = (kept, expected) {
                        (*kept, *expected) = (value, value);
                    }
                }
            }
            for (pages, map) in [(pages, map), frozen] {
                prop_assert!(map.iter().all(|(number, value)| pages.get(*number) == Some(value)));
                prop_assert_eq!(pages.get(after), map.get(&after));
                prop_assert_eq!(pages.locate(after).map(|located| located.value()), map.get(&after));
                let above: Vec<_> = pages.above(after).collect();
                let expected: Vec<_> = map.range(after + 1..).map(|(number, value)| (*number, value)).collect();
                prop_assert_eq!(above, expected);
                prop_assert_eq!(pages.greatest(), map.keys().next_back().copied());
                let up_to = map.range(..=after).next_back().map(|(number, _)| *number);
                prop_assert_eq!(pages.greatest_up_to(after), up_to);
                prop_assert_eq!(pages.len(), map.len());
            }
        }
    }
}
