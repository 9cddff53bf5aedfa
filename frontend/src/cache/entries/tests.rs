//! Tests of the cache's entries: which fills are accepted, and what changes and answers invalidate.

use catalog_model::{Item, Version, v2::ItemQuery};

use super::*;

const ROOMY: Bounds = Bounds { entries: 100, weight: 1000, tombstones: 100 };

fn put(item_number: ItemNumber, topic: &str, old_topic: Option<&str>) -> Change {
    let item = Item {
        item_number,
        title: "t".into(),
        topic: topic.into(),
        cost: 1,
        quantity: 1,
        version: Version { revision: 1, n: 0 },
    };
    Change::Put { item, old_topic: old_topic.map(Into::into) }
}

fn search(topic: &str) -> CacheKey {
    CacheKey::Search(topic.into())
}

fn event(revision: Revision, change: Change) -> [Event; 1] {
    [Event { revision, changes: vec![change] }]
}

#[test]
fn a_fill_that_is_older_than_a_change_is_refused() {
    let mut cache = Cache::new(ROOMY, 0);
    cache.apply(&event(10, put(1, "x", None)), 10);
    assert!(!cache.fill(CacheKey::Lookup(1), 9, 1, 'a'), "read before the change");
    assert_eq!(cache.get(&CacheKey::Lookup(1)), None);
    assert!(cache.fill(CacheKey::Lookup(1), 10, 1, 'b'), "read at the change");
    assert!(cache.fill(CacheKey::Lookup(2), 9, 1, 'c'), "another item");
    assert!(!cache.fill(CacheKey::Lookup(2), 11, 1, 'd'), "beyond what was applied");
    assert_eq!((cache.get(&CacheKey::Lookup(1)), cache.get(&CacheKey::Lookup(2))), (Some('b'), Some('c')));
}

#[test]
fn a_change_invalidates_its_item_its_topics_and_the_list_only() {
    let mut cache = Cache::new(ROOMY, 0);
    cache.apply(&[], 5);
    let keys =
        [CacheKey::Lookup(1), CacheKey::Quantity(1), CacheKey::V1Item(1), CacheKey::List, search("x"), search("y")];
    let others = [CacheKey::Lookup(3), CacheKey::Quantity(3), search("z")];
    for key in keys.iter().chain(&others) {
        assert!(cache.fill(key.clone(), 5, 1, ()));
    }
    cache.apply(&event(6, put(1, "y", Some("x"))), 7);
    assert!(keys.iter().all(|key| cache.get(key).is_none()));
    assert!(others.iter().all(|key| cache.get(key).is_some()));
    assert_eq!(cache.counts().invalidations, 6);
    assert!(keys.iter().all(|key| !cache.fill(key.clone(), 5, 1, ())));
    assert!(keys.iter().all(|key| cache.fill(key.clone(), 6, 1, ())));
}

#[test]
fn entries_that_are_as_new_as_a_change_stay() {
    let mut cache = Cache::new(ROOMY, 0);
    cache.apply(&[], 7);
    assert!(cache.fill(CacheKey::List, 7, 1, ()));
    cache.apply(&event(7, put(1, "x", None)), 7);
    assert_eq!(cache.get(&CacheKey::List), Some(()));
    cache.apply(&event(8, put(1, "x", None)), 8);
    assert_eq!(cache.get(&CacheKey::List), None);
}

#[test]
fn an_answer_invalidates_its_items_and_the_list_and_hides_searches_until_its_revision_is_applied() {
    let mut cache = Cache::new(ROOMY, 0);
    cache.apply(&[], 5);
    for key in [CacheKey::Lookup(1), CacheKey::Lookup(3), CacheKey::List, search("x")] {
        assert!(cache.fill(key, 5, 1, ()));
    }
    cache.answer(&[1], 8);
    assert_eq!((cache.get(&CacheKey::Lookup(1)), cache.get(&CacheKey::List)), (None, None));
    assert_eq!((cache.get(&CacheKey::Lookup(3)), cache.get(&search("x"))), (Some(()), None));
    cache.apply(&[], 7);
    assert!(!cache.fill(CacheKey::Lookup(1), 7, 1, ()), "read before what was answered");
    assert_eq!(cache.get(&search("x")), None);
    cache.apply(&[], 8);
    assert_eq!(cache.get(&search("x")), Some(()), "its topic did not change");
    assert!(cache.fill(CacheKey::Lookup(1), 8, 1, ()));
    cache.answer(&[1], 8);
    assert_eq!(cache.get(&CacheKey::Lookup(1)), Some(()), "already as far as the answer");
}

#[test]
fn a_shared_tombstone_refuses_more_fills_but_never_fewer() {
    let mut cache = Cache::new(Bounds { tombstones: 1, ..ROOMY }, 0);
    cache.apply(&event(10, put(1, "x", None)), 11);
    assert!(cache.fill(CacheKey::Lookup(9), 10, 1, ()), "read at the last change of all");
    cache.apply(&event(12, put(2, "x", None)), 12);
    assert_eq!(cache.get(&CacheKey::Lookup(9)), Some(()), "what is there is dropped for itself alone");
    assert!(!cache.fill(CacheKey::Lookup(1), 9, 1, ()), "read before its change");
    assert!(!cache.fill(CacheKey::Lookup(9), 11, 1, ()), "refused with it: it cannot be told apart");
    assert!(cache.fill(CacheKey::Lookup(9), 12, 1, ()));
}

#[test]
fn an_item_is_dropped_even_if_it_shares_a_tombstone() {
    let mut cache = Cache::new(Bounds { tombstones: 1, ..ROOMY }, 0);
    assert!(cache.fill(CacheKey::Lookup(1), 0, 1, ()) && cache.fill(CacheKey::Lookup(2), 0, 1, ()));
    let changes = vec![put(1, "x", None), put(2, "x", None)];
    cache.apply(&[Event { revision: 5, changes }], 5);
    assert_eq!((cache.get(&CacheKey::Lookup(1)), cache.get(&CacheKey::Lookup(2))), (None, None));
}

#[test]
fn entries_and_their_weight_are_bounded() {
    let mut cache = Cache::new(Bounds { entries: 2, weight: 10, tombstones: 2 }, 1);
    for item in 1..=3 {
        assert!(cache.fill(CacheKey::Lookup(item), 1, 1, item));
    }
    assert_eq!((cache.len(), cache.get(&CacheKey::Lookup(1))), (2, None));
    assert_eq!(cache.get(&CacheKey::Lookup(2)), Some(2), "now the most recently used");
    assert!(cache.fill(CacheKey::List, 1, 9, 0));
    assert_eq!(cache.get(&CacheKey::Lookup(3)), None);
    assert!(!cache.fill(CacheKey::List, 1, 11, 0), "too heavy to be kept at all");
    assert_eq!(cache.weight(), 10);
    assert_eq!(cache.counts(), Counts { invalidations: 0, fills: 4, refused: 1, evictions: 2 });
}

#[test]
fn after_clear_older_fills_are_refused() {
    let mut cache = Cache::new(ROOMY, 3);
    assert!(!cache.fill(CacheKey::List, 2, 1, ()));
    assert!(cache.fill(CacheKey::List, 3, 1, ()));
    cache.clear(9);
    assert!(cache.is_empty());
    assert!(!cache.fill(CacheKey::List, 8, 1, ()));
    assert!(cache.fill(CacheKey::List, 9, 1, ()));
}

#[test]
fn a_dropped_item_can_be_cached_again() {
    let mut cache = Cache::new(ROOMY, 4);
    assert!(cache.fill(CacheKey::Lookup(1), 4, 1, ()));
    cache.drop_item(1);
    assert_eq!(cache.get(&CacheKey::Lookup(1)), None);
    assert!(cache.fill(CacheKey::Lookup(1), 4, 1, ()));
}

fn page(topic: Option<&str>, after: ItemNumber) -> CacheKey {
    CacheKey::Page(Arc::new(ItemQuery::new(topic.map(Into::into), None, Some(after), Some(10))))
}

#[test]
fn a_page_of_a_topic_outlasts_changes_of_other_topics() {
    let mut cache = Cache::new(ROOMY, 5);
    let pages = [page(Some("x"), 0), page(Some("x"), 10), page(Some("y"), 0), page(None, 0), page(Some("z"), 0)];
    pages.iter().for_each(|page| assert!(cache.fill(page.clone(), 5, 1, ())));
    cache.apply(&event(6, put(1, "x", Some("y"))), 6);
    assert_eq!(pages.map(|page| cache.get(&page).is_some()), [false, false, false, false, true]);
}

#[test]
fn pages_do_not_displace_items() {
    let mut cache = Cache::new(Bounds { entries: MAX_PAGES.get() + 2, weight: 1 << 20, ..ROOMY }, 5);
    cache.fill(CacheKey::Lookup(1), 5, 1, ());
    (0..5000).for_each(|after| assert!(cache.fill(page(None, after), 5, 1, ())));
    assert_eq!((cache.len(), cache.get(&CacheKey::Lookup(1))), (MAX_PAGES.get() + 1, Some(())));
}

#[test]
fn a_list_that_is_filtered_by_stock_follows_stock_events() {
    let mut query = ItemQuery::new(Some("x".into()), None, None, Some(10));
    query.in_stock = true;
    let query = Arc::new(query);
    for key in [CacheKey::Page(query.clone()), CacheKey::Skus(query)] {
        let mut cache = Cache::new(ROOMY, 5);
        assert!(cache.fill(key.clone(), 5, 1, ()));
        assert!(cache.fill(page(Some("x"), 0), 5, 1, ()));
        assert_eq!(cache.get(&key), Some(()));
        cache.apply_stock(&[StockEvent::of_all(6)]);
        cache.apply(&[], 6);
        assert_eq!(cache.get(&key), None);
        assert!(!cache.fill(key.clone(), 5, 1, ()), "read before the event");
        assert!(cache.fill(key.clone(), 6, 1, ()));
        cache.hide_stock(7);
        assert_eq!(cache.get(&key), None, "an outcome is ahead of the stream");
        assert_eq!(cache.get(&page(Some("x"), 0)), Some(()));
    }
}
