//! Looks up the latest titles, SKUs and options of the items in a sales report.

use std::collections::{BTreeMap, BTreeSet};

use catalog_model::{
    ItemNumber, Version,
    v2::{EntryKind, ItemSales},
};

use super::{
    Reports,
    orders::sku_of,
    postings::{ItemPosting, bucket_of},
    scan::Span,
};
use crate::{
    items::view::View,
    rows::{JournalRow, Table, version_key},
};

impl Reports<'_> {
    /// Fills in the title, SKU and options of each row. A withdrawn item's name comes from the journal entry of its
    /// withdrawal or, if that predates feature level 7, from its last order.
    ///
    /// Each index bucket is read once, newest first, and only until its items are named. The items were sold in the
    /// report's period, so the scan goes back about that far.
    pub(super) fn name_items(&self, rows: &mut [ItemSales], items: Option<&View>) {
        let mut unnamed = BTreeMap::new();
        for row in rows {
            let Some(details) = items.and_then(|items| items.details(row.item_number)) else {
                unnamed.insert(row.item_number, row);
                continue;
            };
            let profile = details.profile.unwrap_or_default();
            row.title = Some(details.item.title);
            row.sku = profile.sku.clone();
            row.options = profile.options.clone();
        }
        if unnamed.is_empty() {
            return;
        }
        for posting in self.postings_of_tail() {
            self.name_from(posting, &mut unnamed);
        }
        let buckets: BTreeSet<_> = unnamed.keys().map(|item| bucket_of(*item)).collect();
        for bucket in buckets {
            let mut left = unnamed.keys().filter(|item| bucket_of(**item) == bucket).count();
            let mut postings = self.postings_of_bucket(bucket, Span { backwards: true, ..self.indexed() });
            while left > 0
                && let Some(posting) = postings.next()
            {
                left -= usize::from(self.name_from(posting, &mut unnamed));
            }
        }
    }

    /// The index entries (postings) for the orders and withdrawals that are not indexed yet, newest first.
    fn postings_of_tail(&self) -> impl Iterator<Item = ItemPosting> {
        let span = Span { backwards: true, ..self.tail() };
        span.join(self.journal_rows(span), self.orders(span)).flat_map(|(version, row, order)| {
            let entries = row.into_iter().flat_map(|row| row.entries).filter(|one| one.kind == EntryKind::Withdrawn);
            let withdrawn = entries.flat_map(|entry| entry.lines).map(|line| (line.item_number, EntryKind::Withdrawn));
            let sold = order.into_iter().flat_map(|order| order.lines).map(|line| (line.item_number, EntryKind::Order));
            withdrawn.chain(sold).map(move |(item, kind)| ItemPosting { version, item, kind })
        })
    }

    /// Tries to name an item from the order or withdrawal that `posting` points to. On success, removes the item from
    /// `unnamed` and returns true.
    fn name_from(&self, posting: ItemPosting, unnamed: &mut BTreeMap<ItemNumber, &mut ItemSales>) -> bool {
        let Some(row) = unnamed.get_mut(&posting.item) else { return false };
        if posting.kind == EntryKind::Withdrawn {
            self.name_from_withdrawal(posting.version, row);
        } else if posting.kind == EntryKind::Order {
            self.name_from_order(posting.version, row);
        }
        row.title.is_some() && unnamed.remove(&posting.item).is_some()
    }

    fn name_from_withdrawal(&self, version: Version, sales: &mut ItemSales) {
        let Some(row) = self.get::<JournalRow>(Table::Journal, &version_key(version)) else { return };
        let mut lines = row.entries.iter().flat_map(|entry| &entry.lines);
        sales.sku = lines.rfind(|line| line.item_number == sales.item_number).and_then(|line| line.sku.clone());
        if let Some((title, options)) = row.withdrawn {
            sales.title = Some(title);
            sales.options = options;
        }
    }

    fn name_from_order(&self, version: Version, sales: &mut ItemSales) {
        let item = sales.item_number;
        let extras = self.extras(version);
        let mut lines = self.order_finder()(version).into_iter().flat_map(|order| order.lines);
        sales.title = lines.find(|line| line.item_number == item).map(|line| line.title);
        sales.sku = sales.sku.take().or_else(|| sku_of(&extras.skus, item));
        sales.options = extras.options.into_iter().find(|(of, _)| *of == item).map(|(_, all)| all).unwrap_or_default();
    }
}
