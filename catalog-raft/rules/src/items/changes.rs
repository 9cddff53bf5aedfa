//! The feed of changed items, which lists each item once, in the order of its last change.
//!
//! The feed has no index, because each sale would have to move its item within that index. Instead, each page of 64
//! items and each block of 4,096 items stores the revision of its last change, and a sale only writes that number. A
//! read scans the items, and skips the pages and blocks in which nothing has changed since its cursor.
//!
//! # Invariants
//!
//! - Every change of an item, including a sale, marks its page. So a reader that follows its cursor misses no item.
//! - A cursor from another history of the store, or from a later revision, is refused.

use std::collections::BinaryHeap;

use catalog_model::{
    ItemNumber,
    protocol::CHUNK,
    v2::{ChangeCursor, ChangePage, ChangeQuery, ChangedItem},
};

use super::view::View;

impl View {
    /// A page of the feed of changed items. `group` is the store's id. Returns `None` if the cursor belongs to another
    /// store or history, or to a later revision.
    pub fn changes(&self, group: u128, query: &ChangeQuery) -> Option<ChangePage> {
        let history = group as u32;
        let after = query.after.unwrap_or(ChangeCursor { history, revision: 0, item_number: 0 });
        if after.history != history || after.revision > self.applied {
            return None;
        }
        let end = ChangeCursor { history, revision: self.applied, item_number: ItemNumber::MAX };
        let limit = CHUNK.min(query.limit as usize);
        if limit == 0 {
            return Some(ChangePage::new(Vec::new(), end, false));
        }
        let since = after.revision + u64::from(after.item_number == ItemNumber::MAX);
        let mut first = BinaryHeap::with_capacity(limit + 1);
        for key in self.changed_since(since).filter(|key| *key > (after.revision, after.item_number)) {
            if first.len() <= limit {
                first.push(key);
            } else if let Some(mut last) = first.peek_mut().filter(|last| key < **last) {
                *last = key;
            }
        }
        let more = first.len() > limit;
        let describe = if query.without_attributes { Self::without_attributes } else { Self::with_profile };
        let changed = |(revision, item_number)| {
            let details = self.item(item_number).map(|item| self.with_offer(describe(self, item)));
            ChangedItem { cursor: ChangeCursor { history, revision, item_number }, details }
        };
        let items: Vec<_> = first.into_sorted_vec().into_iter().take(limit).map(changed).collect();
        let next = if more { items[limit - 1].cursor } else { end };
        Some(ChangePage::new(items, next, more))
    }
}
