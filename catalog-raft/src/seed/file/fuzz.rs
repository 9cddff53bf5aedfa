//! Damaged CSV files are either refused with a message, or give valid items.

use catalog_model::{MAX_NUMBER, MAX_TITLE, MAX_TOPIC};
use fuzzing::{frugal, fuzz, paid_by, spoil, spoilings};
use item_files::{write_header, write_row};
use proptest::{collection::btree_map, collection::vec, prelude::*};

use super::*;

fn texts() -> impl Strategy<Value = String> {
    // A text must not be blank.
    vec(any::<char>(), 0..30).prop_map(|letters| letters.into_iter().chain(['x']).collect())
}

fn items() -> impl Strategy<Value = Vec<NewItem>> {
    let rest = (texts(), texts(), 0..=MAX_NUMBER, 0..=MAX_NUMBER);
    btree_map(1..=MAX_NUMBER, rest, 0..6).prop_map(|items| {
        let item = |(item_number, (title, topic, cost, quantity)): (u64, (String, String, u64, u64))| {
            NewItem::new(Some(item_number), title.into(), topic.into(), cost, quantity)
        };
        items.into_iter().map(item).collect()
    })
}

fn csv(items: &[NewItem]) -> Vec<u8> {
    let mut file = Vec::new();
    write_header(&mut file);
    for NewItem { item_number, title, topic, cost, quantity, .. } in items {
        write_row(&mut file, item_number.unwrap(), [title, topic], [*cost, *quantity]);
    }
    file
}

fn read(file: &[u8]) -> anyhow::Result<Vec<NewItem>> {
    parse(Cursor::new(file), "items.csv", None)
}

#[test]
fn fuzz_first_items() {
    fuzz("first items", (items(), spoilings()), |(items, spoilings)| {
        let good = csv(&items);
        assert_eq!(read(&good).unwrap(), items);
        let bad = spoil(good, &spoilings);
        match frugal(paid_by(bad.len()), || read(&bad)) {
            Ok(items) => {
                let in_bounds = |item: &NewItem| {
                    (1..=MAX_NUMBER).contains(&item.item_number.unwrap())
                        && (1..=MAX_TITLE).contains(&item.title.len())
                        && (1..=MAX_TOPIC).contains(&item.topic.len())
                        && item.cost.max(item.quantity) <= MAX_NUMBER
                };
                assert!(items.iter().all(in_bounds));
                assert_eq!(csv(&read(&csv(&items)).unwrap()), csv(&items));
            }
            Err(error) => assert!(!error.to_string().is_empty()),
        }
    });
}
