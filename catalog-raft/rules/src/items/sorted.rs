//! Picks a page of a sorted list in one pass over the items. A sorted index would cost memory, and time at every sale.

use std::cmp::Ordering;

use catalog_model::{Item, ItemNumber, v2::Sort};

/// A place in a sorted list: the key of an item, and its number.
type Position<'a> = (&'a [u8], ItemNumber);

/// The first `count` items behind `after` that pass, in order. `passes` is asked only about those that could be among them.
pub(super) fn first_sorted<'a>(
    items: impl Iterator<Item = &'a Item>,
    passes: impl Fn(&Item) -> bool,
    (sort, after): (Sort, Option<Position<'_>>),
    count: usize,
) -> Vec<&'a Item> {
    let compare =
        |one: Position<'_>, other: Position<'_>| if sort.is_descending { other.cmp(&one) } else { one.cmp(&other) };
    let shorten = |best: &mut Vec<(Vec<u8>, &Item)>| {
        best.sort_by(|(one, a), (other, b)| compare((one, a.item_number), (other, b.item_number)));
        best.truncate(count);
    };
    let (mut best, mut key, mut is_full) = (Vec::<(Vec<u8>, &Item)>::new(), Vec::new(), false);
    for item in items {
        sort.field.write_key(item, &mut key);
        let position = (&key[..], item.item_number);
        let last = is_full.then(|| (&best[count - 1].0[..], best[count - 1].1.item_number));
        if last.is_none_or(|last| compare(position, last) == Ordering::Less)
            && after.is_none_or(|after| compare(position, after) == Ordering::Greater)
            && passes(item)
        {
            best.push((key.clone(), item));
            if best.len() / 2 >= count {
                shorten(&mut best);
                is_full = true;
            }
        }
    }
    shorten(&mut best);
    best.into_iter().map(|(_, item)| item).collect()
}
