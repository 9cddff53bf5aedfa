//! Reads all items from disk in parallel. For a large shop this is most of the startup time.

use std::{io, thread};

use catalog_model::ItemNumber;
use catalog_rules::rows::Table;
use catalog_rules::{ItemRange, rows::item_key};
use rocksdb::{Range, ReadOptions};

use crate::disk::db::Db;

/// RocksDB's read-ahead size while the items are loaded.
const READ_AHEAD: usize = 1 << 20;

/// Reads all items from disk, as at most `count` consecutive ranges that are read in parallel.
pub(super) fn read(db: &Db, count: usize) -> io::Result<Vec<ItemRange>> {
    let ends: Vec<_> = boundaries(db, count as u64).into_iter().map(Some).chain([None]).collect();
    let starts = [None].into_iter().chain(ends.iter().copied());
    thread::scope(|scope| {
        let mut reads: Vec<_> = starts.zip(&ends).map(|(from, to)| move || read_range(db, from, *to)).collect();
        let last = reads.pop().expect("the last range has no end");
        let start = |read| (read, thread::Builder::new().spawn_scoped(scope, read));
        let others: Vec<_> = reads.into_iter().map(start).collect();
        let last = last();
        let others = others.into_iter().map(|(read, started)| match started {
            Ok(thread) => thread.join().expect("reading does not panic"),
            // The process is at its limit of threads.
            Err(_) => read(),
        });
        others.chain([last]).collect()
    })
}

/// Item numbers that divide the items table into `count` ranges of about the same size in bytes.
fn boundaries(db: &Db, count: u64) -> Vec<ItemNumber> {
    let size_below = |number: ItemNumber| {
        let key = item_key(number);
        db.raw().get_approximate_sizes_cf(db.cf(Table::Items.spec().name), &[Range::new(&[], &key)])[0]
    };
    let all = size_below(ItemNumber::MAX);
    let mut boundaries: Vec<_> = (1..count).map(|n| least(|number| size_below(number) >= all * n / count)).collect();
    // Sort, because a compaction between two searches may change the sizes.
    boundaries.sort_unstable();
    boundaries.dedup();
    boundaries
}

/// Finds by binary search the lowest number for which `holds` is true. `holds` must be true for all higher numbers too.
fn least(holds: impl Fn(ItemNumber) -> bool) -> ItemNumber {
    let mut from = 0;
    let mut to = ItemNumber::MAX;
    while from < to {
        let middle = from + (to - from) / 2;
        if holds(middle) { to = middle } else { from = middle + 1 }
    }
    from
}

fn read_range(db: &Db, from: Option<ItemNumber>, to: Option<ItemNumber>) -> io::Result<ItemRange> {
    let mut options = ReadOptions::default();
    options.fill_cache(false);
    options.set_readahead_size(READ_AHEAD);
    if let Some(to) = to {
        options.set_iterate_upper_bound(item_key(to));
    }
    let mut rows = db.raw().raw_iterator_cf_opt(db.cf(Table::Items.spec().name), options);
    match from {
        Some(from) => rows.seek(item_key(from)),
        None => rows.seek_to_first(),
    }
    let mut range = ItemRange::default();
    while let Some((key, value)) = rows.item() {
        range.item(key, value)?;
        rows.next();
    }
    rows.status().map_err(io::Error::other)?;
    Ok(range)
}
