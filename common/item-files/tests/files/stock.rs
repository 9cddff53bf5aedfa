//! The columns `held`, `on_hand` and `per_customer`, and the largest numbers.

use item_files::{ExportColumns, For, StoredItem};

use crate::{HEADER, is_refused, read};

fn file(columns: &str, cells: &str) -> String {
    format!("item_number,title,topic,cost,{columns}\n71,Pot,Kitchen,10,{cells}\n")
}

/// The units on hand and the limit of each row.
fn stock(file: &[u8]) -> Vec<(u64, Option<u64>)> {
    crate::entries(file).unwrap().0.iter().map(|entry| (entry.on_hand.unwrap(), entry.per_customer.flatten())).collect()
}

#[test]
fn units_on_hand_include_held_units() {
    for (columns, cells, expected) in [
        ("quantity,held,per_customer", "2,3,4", (5, Some(4))),
        ("quantity,held,per_customer", "2, ,", (2, None)),
        ("Per customer,HELD,Quantity", "None,3.0,2", (5, None)),
        ("On hand", "5", (5, None)),
        ("on_hand,held", "5,3", (5, None)),
        ("quantity,held,on_hand", "2,3,5", (5, None)),
        ("quantity,held,on_hand", "2,3,", (5, None)),
        ("quantity,held,per_customer,,", "2,3,,,", (5, None)),
    ] {
        assert_eq!(stock(file(columns, cells).as_bytes()), [expected], "{columns}: {cells}");
    }
    let (_, remarks) = read(file("quantity,held", "5,3").as_bytes()).expect("valid");
    assert!(remarks.concat().contains("quantity plus held"), "{remarks:?}");
}

#[test]
fn ambiguous_stock_is_refused() {
    for (columns, cells, why) in [
        ("quantity,held,on_hand", "2,3,9", "on_hand is 9, but quantity plus held is 5"),
        ("quantity,held", "9007199254740992,1", "more than 2^53"),
        ("quantity,held", "2,yes", "held is \"yes\""),
        ("on_hand,held", ",3", "on_hand is \"\""),
        ("quantity,per_customer", "2,0", "leave it empty for no limit"),
        ("quantity,held,per_customer", "1,200,3,", "8 fields, not 7"),
        ("quantity,held,per_customer", "2,4", "6 fields, not 7"),
    ] {
        is_refused(file(columns, cells), 2, why);
    }
    is_refused(file("held", "3"), 1, "without all of item_number,title,topic,cost,quantity");
    is_refused(file("quantity,held,Held", "2,3,3"), 1, "the column held is there twice");
}

#[test]
fn written_stock_is_read_back() {
    for reader in [For::Anyone, For::Programs, For::Spreadsheets] {
        let mut file = Vec::new();
        let item = |title: &str, quantity, held, per_customer| StoredItem {
            item_number: quantity,
            title: title.into(),
            topic: "=t".into(),
            quantity,
            held,
            per_customer,
            ..StoredItem::default()
        };
        let (items, mut columns) = ([item("a,\r\nb", 2, 3, Some(4)), item("c", 7, 0, None)], ExportColumns::default());
        items.iter().for_each(|item| columns.include(item));
        columns.write_header(&mut file, reader);
        items.iter().for_each(|item| columns.write_row(&mut file, reader, item));
        assert_eq!(stock(&file), [(5, Some(4)), (7, None)]);
    }
}

#[test]
fn large_numbers_are_exact_or_refused() {
    for cost in ["9007199254740991", "9007199254740991.0", "9.007199254740991E+15"] {
        let (rows, _) = read(format!("{HEADER}1,a,t,{cost},1\n").as_bytes()).expect(cost);
        assert_eq!(rows[0].cost, 9_007_199_254_740_991);
    }
    for cost in ["9007199254740993.0", "9007199254740990.5", "9.00719925474099E+15"] {
        is_refused(format!("{HEADER}1,a,t,{cost},1\n"), 2, "cost is");
    }
}
