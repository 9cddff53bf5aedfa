//! A copy that is built from the feed of changed items equals the store.

use std::collections::BTreeMap;

use catalog_model::{
    CommandId, KeyOrigin,
    v2::{Action, ChangeCursor, ChangeQuery, Command, ItemDetails, Withdrawal},
};
use proptest::{collection::vec, prelude::*, test_runner::RngSeed};

use super::{
    Level, Limits, Replica, add, change,
    shop::{Shop, buy, edit, edit_profile, hold},
};
use crate::Catalogue;

/// A consumer of the feed.
#[derive(Default)]
pub(super) struct Mirror {
    after: Option<ChangeCursor>,
    items: BTreeMap<u64, ItemDetails>,
}

impl Mirror {
    /// Reads one page, and returns its items. At the end of the feed it must equal the store.
    pub fn read(&mut self, catalogue: &Catalogue, limit: u32) -> Vec<u64> {
        let Some(page) = catalogue.items().changes(catalogue.group(), &ChangeQuery::new(self.after, limit)) else {
            assert_ne!(self.after.map(|cursor| cursor.history), Some(catalogue.group() as u32));
            *self = Self::default();
            return Vec::new();
        };
        let cursors: Vec<_> = self.after.into_iter().chain(page.items.iter().map(|item| item.cursor)).collect();
        assert!(cursors.is_sorted_by(|a, b| a < b), "{cursors:?}");
        for item in &page.items {
            self.items.remove(&item.cursor.item_number);
            self.items.extend(item.details.clone().map(|details| (item.cursor.item_number, details)));
        }
        self.after = Some(page.next);
        if !page.more {
            let view = catalogue.items();
            let stored = ITEMS.iter().filter_map(|number| Some((*number, view.with_offer(view.details(*number)?))));
            assert_eq!(self.items, stored.collect());
        }
        page.items.iter().map(|item| item.cursor.item_number).collect()
    }
}

/// Some are neighbours, and some are in other pages of the table.
const ITEMS: [u64; 6] = [1, 2, 3, 70, 5_000, 1 << 40];

#[test]
fn items_come_once_in_the_order_of_their_last_change() {
    let (mut shop, mut mirror) = (Shop::new(&[5, 5, 5]), Mirror::default());
    let mut read = |shop: &Shop| mirror.read(&shop.replica.catalogue, 100);
    assert_eq!(read(&shop), [1, 2, 3]);
    for action in [buy(&[(1, 1)]), Action::WithdrawItem(Withdrawal::new(3, None)), hold(&[(2, 1)]), buy(&[(1, 1)])] {
        shop.ok(action);
    }
    assert_eq!(read(&shop), [3, 2, 1]);
    shop.act(buy(&[(1, 9)]));
    assert_eq!(read(&shop), [0; 0]);
    shop.pass(40);
    assert_eq!(read(&shop), [2], "its hold has ended");
}

#[test]
fn a_cursor_of_another_history_or_of_the_future_is_refused() {
    let mut shop = Shop::new(&[5]);
    let page = |shop: &Shop, after| {
        shop.replica.catalogue.items().changes(shop.replica.catalogue.group(), &ChangeQuery::new(after, 9))
    };
    let end = page(&shop, None).unwrap().next;
    assert_eq!(page(&shop, Some(ChangeCursor { revision: end.revision + 1, ..end })), None);
    shop.replica.store.meta = shop.replica.store.meta.restored(Level::Seven, 7 << 120 | 9);
    shop.replica.catalogue = shop.replica.store.restore(shop.replica.limits).unwrap();
    shop.ok(buy(&[(1, 1)]));
    assert_eq!(page(&shop, Some(end)), None);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(62), ..ProptestConfig::default() })]

    #[test]
    fn a_mirror_that_reads_while_items_change_equals_the_store(
        entries in vec((vec((0..12_u8, 0..ITEMS.len()), 0..4), 0..4_u32, any::<bool>()), 1..40),
    ) {
        let (mut replica, mut mirror, mut id) = (Replica::new(Limits::default()), Mirror::default(), 0);
        for (at, (steps, limit, restarts)) in entries.into_iter().enumerate() {
            let command = |(kind, item): (u8, usize)| {
                let item = ITEMS[item];
                let action = match kind {
                    0..=3 => add(Some(item), "t").into(),
                    4 => change(item, 3).into(),
                    5 | 6 => buy(&[(item, 1)]),
                    7 => hold(&[(item, 1)]),
                    8 => edit(item, |patch| patch.title = Some(at.to_string().into())),
                    9 => edit_profile(item, |profile| profile.on_sale = Some(at % 2 == 0)),
                    10 => edit_profile(item, |profile| profile.sku = Some(Some(at.to_string().into()))),
                    _ => Action::WithdrawItem(Withdrawal::new(item, None)),
                };
                id += 1;
                Command::new(CommandId(id), KeyOrigin::Client, replica.next() - 1, action)
            };
            let commands: Vec<_> = steps.into_iter().map(command).collect();
            replica.apply(at as u64 * 9_000, &commands);
            if restarts {
                replica.catalogue = replica.store.restore_verified(replica.limits).unwrap();
            }
            if limit > 0 {
                mirror.read(&replica.catalogue, limit);
            }
        }
        while !mirror.read(&replica.catalogue, 2).is_empty() {}
    }
}
