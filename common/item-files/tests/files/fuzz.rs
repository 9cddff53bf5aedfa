//! Damaged files are refused with a safe message or give valid rows, and take little memory.

use catalog_model::{MAX_NUMBER, MAX_TITLE, MAX_TOPIC};
use fuzzing::{frugal, fuzz, paid_by, spoil, spoilings};
use proptest::prelude::*;

use crate::{read, utf16};

const FILE: &str = "\u{feff}Stock;;;;\r\nitem_number;title;topic;cost;quantity\r\n1;\"a; \"\"b\"\"\r\nc\";t;10.0;5\r\n\r\n2;'=é;t;1;1\r\n";

#[test]
fn fuzz_files() {
    let files = prop_oneof![Just(FILE.as_bytes().to_vec()), Just(utf16(&format!("\u{feff}{FILE}"), u16::to_le_bytes))];
    fuzz("files of items", (files, spoilings()), |(good, spoilings)| {
        assert_eq!(read(&good).expect("a good file").0.len(), 2);
        let bad = spoil(good, &spoilings);
        match frugal(paid_by(bad.len()), || read(&bad)) {
            // A damaged header makes another kind of table, which may lack any of the values.
            Ok((rows, _)) => assert!(rows.iter().all(|row| {
                row.item_number <= MAX_NUMBER
                    && row.title.len() <= MAX_TITLE
                    && row.topic.len() <= MAX_TOPIC
                    && row.cost.max(row.quantity) <= MAX_NUMBER
            })),
            Err((line, why)) => assert!(line > 0 && !why.contains(char::is_control), "{why:?}"),
        }
    });
}
