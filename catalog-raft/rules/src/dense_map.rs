//! A sorted map for many small entries that can be cloned in constant time.
//!
//! The nodes of an [`imbl::OrdMap`] have a fixed size, and keys that arrive in order, as in an import, leave each node
//! half empty. This map is a B+ tree whose nodes allocate only as much as their entries need. Small nodes therefore
//! need not be merged, and only empty nodes are removed. A change copies the nodes on its path that are shared with a
//! clone.

use std::{borrow::Borrow, slice, sync::Arc};

/// The maximum number of entries in a node. It is small in tests, so that few entries make a tree of several levels.
const MAX_NODE: usize = if cfg!(test) { 4 } else { 64 };

#[derive(Debug, Clone)]
pub(crate) struct DenseMap<K, V>(Arc<Node<K, V>>);

/// A node of the B+ tree. No node is empty, except for a root that is a leaf.
#[derive(Debug, Clone)]
enum Node<K, V> {
    Leaf(Vec<(K, V)>),
    /// Each child holds the keys from its own key up to the next child's key. The first child also holds all smaller
    /// keys.
    Branch(Vec<(K, DenseMap<K, V>)>),
}

impl<K, V> Default for DenseMap<K, V> {
    fn default() -> Self {
        Self(Arc::new(Node::Leaf(Vec::new())))
    }
}

impl<K: Ord + Clone, V: Clone> DenseMap<K, V> {
    /// Builds a map from `entries`, whose keys must be distinct.
    pub fn of(entries: &[(K, V)]) -> Self {
        let mut map = Self::default();
        entries.iter().cloned().for_each(|(key, value)| map.insert(key, value));
        map
    }

    pub fn is_empty(&self) -> bool {
        matches!(&*self.0, Node::Leaf(entries) if entries.is_empty())
    }

    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        let (entries, _) = self.leaf_of(key);
        Some(&entries[search(entries, key).ok()?].1)
    }

    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        match Arc::make_mut(&mut self.0) {
            Node::Leaf(entries) => search(entries, key).ok().map(|at| &mut entries[at].1),
            Node::Branch(children) => {
                let at = child_of(children, key);
                children[at].1.get_mut(key)
            }
        }
    }

    /// The entries from `key` on, in order.
    pub fn iter_from<Q: Ord + ?Sized>(&self, key: &Q) -> Iter<'_, K, V>
    where
        K: Borrow<Q>,
    {
        let (entries, next_leaf) = self.leaf_of(key);
        let (Ok(at) | Err(at)) = search(entries, key);
        Iter { map: self, leaf: entries[at..].iter(), next_leaf }
    }

    /// The leaf where `key` belongs, and the key at which the next leaf begins.
    fn leaf_of<Q: Ord + ?Sized>(&self, key: &Q) -> (&[(K, V)], Option<&K>)
    where
        K: Borrow<Q>,
    {
        let mut node = self;
        let mut next_leaf = None;
        loop {
            match &*node.0 {
                Node::Leaf(entries) => return (entries, next_leaf),
                Node::Branch(children) => {
                    let at = child_of(children, key);
                    next_leaf = children.get(at + 1).map(|(start, _)| start).or(next_leaf);
                    node = &children[at].1;
                }
            }
        }
    }

    /// Adds an entry whose key is not in the map.
    pub fn insert(&mut self, key: K, value: V) {
        if let Some(upper) = self.insert_below(key, value) {
            // The key stored with a branch's first child is never read, so any key will do.
            let lower = (upper.0.clone(), self.clone());
            self.0 = Arc::new(Node::Branch(vec![lower, upper]));
        }
    }

    /// Inserts an entry into this subtree. If this node had to be split, returns its upper half and that half's first
    /// key.
    fn insert_below(&mut self, key: K, value: V) -> Option<(K, Self)> {
        match Arc::make_mut(&mut self.0) {
            Node::Leaf(entries) => {
                let at = search(entries, &key).expect_err("a key is inserted once");
                let upper = insert_or_split(entries, at, (key, value))?;
                Some((upper[0].0.clone(), Self(Arc::new(Node::Leaf(upper)))))
            }
            Node::Branch(children) => {
                let at = child_of(children, &key);
                let child = children[at].1.insert_below(key, value)?;
                let upper = insert_or_split(children, at + 1, child)?;
                Some((upper[0].0.clone(), Self(Arc::new(Node::Branch(upper)))))
            }
        }
    }

    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        match Arc::make_mut(&mut self.0) {
            Node::Leaf(entries) => {
                let (_, value) = entries.remove(search(entries, key).ok()?);
                entries.shrink_to_fit();
                Some(value)
            }
            Node::Branch(children) => {
                let at = child_of(children, key);
                let value = children[at].1.remove(key);
                if children[at].1.is_empty() {
                    children.remove(at);
                }
                if children.is_empty() {
                    *self = Self::default();
                }
                value
            }
        }
    }
}

fn search<K: Borrow<Q>, V, Q: Ord + ?Sized>(entries: &[(K, V)], key: &Q) -> Result<usize, usize> {
    entries.binary_search_by(|(other, _)| other.borrow().cmp(key))
}

fn child_of<K: Borrow<Q>, V, Q: Ord + ?Sized>(children: &[(K, V)], key: &Q) -> usize {
    children[1..].partition_point(|(start, _)| start.borrow() <= key)
}

/// Inserts `entry` at index `at`. If that makes more than `MAX_NODE` entries, splits off and returns the upper half.
fn insert_or_split<T>(entries: &mut Vec<T>, at: usize, entry: T) -> Option<Vec<T>> {
    entries.reserve_exact(1);
    entries.insert(at, entry);
    let upper = (entries.len() > MAX_NODE).then(|| entries.split_off(MAX_NODE / 2));
    entries.shrink_to_fit();
    upper
}

pub(crate) struct Iter<'a, K, V> {
    map: &'a DenseMap<K, V>,
    leaf: slice::Iter<'a, (K, V)>,
    next_leaf: Option<&'a K>,
}

impl<'a, K: Ord + Clone, V: Clone> Iterator for Iter<'a, K, V> {
    type Item = &'a (K, V);

    fn next(&mut self) -> Option<Self::Item> {
        self.leaf.next().or_else(|| {
            let (entries, next_leaf) = self.map.leaf_of(self.next_leaf?);
            self.next_leaf = next_leaf;
            self.leaf = entries.iter();
            self.leaf.next()
        })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::{collection, prelude::*};

    use super::*;

    proptest! {
        #[test]
        fn as_a_map_does_and_clones_keep_what_they_had(
            mut model in collection::btree_map(any::<u8>(), any::<u8>(), 0..100),
            steps in collection::vec(any::<(u8, Option<u8>)>(), 0..600),
        ) {
            let mut map = DenseMap::of(&Vec::from_iter(model.clone()));
            let frozen = (map.clone(), BTreeMap::clone(&model));
            for (key, value) in steps {
                let Some(value) = value else {
                    prop_assert_eq!(map.remove(&key), model.remove(&key));
                    continue;
                };
                model.insert(key, value);
                match map.get_mut(&key) {
                    Some(old) => *old = value,
                    None => map.insert(key, value),
                }
            }
            for (mut map, model) in [(map, model), frozen] {
                for key in 0..=u8::MAX {
                    prop_assert_eq!(map.get(&key), model.get(&key));
                    prop_assert!(map.iter_from(&key).map(|(key, value)| (key, value)).take(9).eq(model.range(key..).take(9)));
                }
                for (key, value) in model {
                    prop_assert_eq!(map.iter_from(&0).next(), Some(&(key, value)));
                    prop_assert_eq!(map.remove(&key), Some(value));
                }
                prop_assert!(map.is_empty());
            }
        }
    }
}
