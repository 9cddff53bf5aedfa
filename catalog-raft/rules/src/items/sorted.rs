//! Selects one page of a sorted list in a single pass over the items. A sorted index would cost memory, and time at
//! every sale.

use catalog_model::{
    Item, ItemNumber,
    v2::{Sort, SortField},
};

use super::title_order::TitleOrder;

/// The maximum size of a batch of candidates for a sorted page. Batches grow up to this size, and each is processed in
/// reverse. Sort keys often rise or fall with the item number, so in a single direction every item could displace one
/// of the best so far.
const MAX_BATCH: usize = if cfg!(test) { 7 } else { 1 << 14 };

/// A position in a sorted list: an item's sort key and its number.
type Position<'a> = (&'a [u8], ItemNumber);

fn position<'a>((key, item): &'a (Vec<u8>, &Item)) -> Position<'a> {
    (key, item.item_number)
}

/// The first `count` items after the position `after`, in sort order, for which `matches` and `passes` are both true.
/// Both are called only for items that could be in the result, and `matches` is called in the order of `items`.
pub(super) fn first_sorted<'a>(
    items: impl Iterator<Item = &'a Item>,
    mut matches: impl FnMut(&Item) -> bool,
    passes: impl Fn(&Item) -> bool,
    (sort, after): (Sort, Option<Position<'_>>),
    count: usize,
) -> Vec<&'a Item> {
    let compare =
        |one: Position<'_>, other: Position<'_>| if sort.is_descending { other.cmp(&one) } else { one.cmp(&other) };
    let shorten = |best: &mut Vec<(Vec<u8>, &Item)>| {
        best.sort_by(|one, other| compare(position(one), position(other)));
        best.truncate(count);
    };
    let mut items = items.fuse();
    let mut titles = TitleOrder::default();
    let mut own_key = Vec::new();
    let mut place = |item: &'a Item, (key, number): Position<'_>| {
        let by_key = if sort.field == SortField::Title {
            titles.compare(&item.title, key)
        } else {
            sort.field.write_key(item, &mut own_key);
            own_key[..].cmp(key)
        };
        let order = by_key.then(item.item_number.cmp(&number));
        if sort.is_descending { order.reverse() } else { order }
    };
    let mut best = Vec::<(Vec<u8>, &Item)>::new();
    let mut batch = Vec::new();
    let mut is_full = false;
    let mut size = count.min(MAX_BATCH);
    loop {
        size = MAX_BATCH.min(2 * size);
        let last = is_full.then(|| position(&best[count - 1]));
        let promising = items.by_ref().filter(|item| {
            last.is_none_or(|last| place(item, last).is_lt())
                && after.is_none_or(|after| place(item, after).is_gt())
                && matches(item)
        });
        batch.extend(promising.take(size));
        if batch.is_empty() {
            break;
        }
        for item in batch.drain(..).rev() {
            if (!is_full || place(item, position(&best[count - 1])).is_lt()) && passes(item) {
                best.push((sort.field.key(item), item));
                if best.len() / 2 >= count {
                    shorten(&mut best);
                    is_full = true;
                }
            }
        }
    }
    shorten(&mut best);
    best.into_iter().map(|(_, item)| item).collect()
}
