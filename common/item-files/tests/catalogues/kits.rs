//! Kits in files: the cell of parts, round trips, stock that is not theirs, and Loyverse's composite items.

use catalog_model::v2::{Action, Cursor, NewPart, Withdrawal};
use fuzzing::{fuzz, spoil, spoilings};
use item_files::{ChangedItems, CountSheet, For, Options, Plan, Pricing, StoredItem, parse_parts, write_parts};
use money::Decimal;
use proptest::{collection::btree_set, prelude::*, sample::select};

use crate::{Shop, gives, guard::export, says};

const HEADER: &str = "item_number,title,topic,cost,quantity,sku,parts\n";
const BREWERY: &str = "item_number,title,topic,cost,quantity,sku,parts\n\
                       1,Six,t,1799,,SIX,6 x CAN; #3\n2,Can,t,349,20,CAN,\n3,Box,t,0,5,,\n4,Cap,t,0,0,CAP,\n";
const LOYVERSE: &str = "Handle,SKU,Name,Sold by weight,SKU of included item,Quantity of included item,Track stock,\
                        Use production,Price [A],In stock [A]\n\
                        set,1,Set,N,2,2.000,N,N,9.00,\n,,,,3,1.000,,,,\ncan,2,Can,N,,,Y,,3.00,7.000\n\
                        pie,3,Pie,N,2,0.100,Y,Y,4.00,5.000\nsip,4,Sip,N,2,1.500,N,N,1.00,\n\
                        duo,5,Duo,N,1,2.000,N,N,17.00,\nold,6,Old,N,99,1.000,N,N,1.00,\n";

fn parts(shop: &Shop) -> Vec<String> {
    shop.items().iter().map(|item| write_parts(&item.parts())).collect()
}

fn column(choice: &str) -> Options {
    Options { columns: vec![choice.parse().unwrap()], ..Options::default() }
}

#[test]
fn a_cell_has_one_meaning_or_a_message() {
    for text in ["6 x CAN; 1 x BOX", "6x CAN;BOX;", " 6\u{a0}× CAN\r\n1 X \"BOX\" ", "6 * CAN\n\nBOX"] {
        assert_eq!(write_parts(&parse_parts(text).unwrap()), "6 x CAN; 1 x BOX", "{text}");
    }
    let named = parse_parts("2 x 2x4; \"a;b\"; 12; #12; \"#12\"").unwrap();
    let skus: Vec<_> = named.iter().map(|part| part.sku.as_deref()).collect();
    assert_eq!(skus, [Some("2x4"), Some("a;b"), Some("12"), None, Some("#12")]);
    for (text, why) in [
        ("2x4", "write 1 x 2x4"),
        ("6 x\nCAN", "may be a SKU"),
        ("6 x ; BOX", "needs a SKU"),
        ("6 x CAN, 1 x BOX", "put ; between parts"),
        ("\"A\" B", "put ; between parts"),
        ("\"A", "close its quote"),
        ("1.000 x CAN", "whole number"),
        ("0 x CAN", "whole number"),
        ("-1 x CAN", "whole number"),
        ("#007", "quote it"),
        (&"A;".repeat(31), "at most 30"),
    ] {
        says(&parse_parts(text).unwrap_err(), why);
    }
}

#[test]
fn fuzz_parts() {
    fuzz("parts", "([0-9]{1,2}| x |[x×;,#\"\\\\ \n.-]|\\PC|\\pC){0,12}", |text| match parse_parts(&text) {
        Ok(parts) => assert_eq!(parse_parts(&write_parts(&parts)), Ok(parts)),
        Err(why) => assert!(!why.contains(char::is_control), "{why:?}"),
    });
}

/// The store accepts whatever is planned, which `Shop` asserts.
#[test]
fn fuzz_files_with_kits() {
    fuzz("files with kits", (select(&[BREWERY, LOYVERSE]), spoilings()), |(good, spoilings)| {
        let message = Shop::with(good).import(spoil(good.into(), &spoilings)).unwrap_or_else(|why| why);
        assert!(!message.contains(|c: char| c.is_control() && c != '\n'), "{message:?}");
    });
}

#[test]
fn fuzz_exports_of_kits_in_any_order() {
    let skus = btree_set("[ ;,\"'#x×12=\r\n\\\\]{1,5}|2x4|2 x 4|#[1-4]|\\PC{1,3}", 2);
    let numbers = Just(vec![1_u64, 2, 3, 4]).prop_shuffle();
    let forms = (select(&[For::Programs, For::Spreadsheets]), select(&[None, Some(Decimal::Comma)]));
    fuzz("exports of kits", (skus, numbers, 1..9_u64, forms), |(skus, numbers, units, (reader, prices))| {
        let item = |&item_number: &u64| StoredItem {
            item_number,
            title: "T".into(),
            topic: "t".into(),
            cost: 150,
            quantity: 20,
            ..StoredItem::default()
        };
        let mut kit = item(&numbers[0]);
        let mut items: Vec<_> = numbers[1..].iter().map(item).collect();
        for (part, sku) in items.iter_mut().zip(&skus) {
            part.profile.sku = Some(sku.as_str().into());
            kit.part_skus.insert(part.item_number, sku.as_str().into());
        }
        let line = |part: &StoredItem| catalog_model::Line { item_number: part.item_number, quantity: units };
        kit.profile.parts = items.iter().map(line).collect();
        kit.quantity = 20 / units;
        items.push(kit);
        items.sort_by_key(|item| item.item_number);

        let file = export(&items, reader, prices);
        let mut shop = Shop::with(&file);
        assert_eq!(shop.items(), items);
        let revision = shop.revision();
        let notes = shop.import(&file).unwrap();
        assert!(!notes.contains("warning"), "{notes}");
        assert_eq!(shop.revision(), revision);
    });
}

#[test]
fn what_a_kit_shows_is_never_stock() {
    let rows = ["Six|t|SIX|1799|3", "Can|t|CAN|349|20", "Box|t||0|5", "Cap|t|CAP|0|0"];
    gives(BREWERY.replace(",,SIX", ",9,SIX"), "quantities of kits, skipped", &rows);
    let mut shop = Shop::with(BREWERY);
    says(&shop.import("sku,stock\nSIX,9\nCAN,12\n").unwrap(), "quantities of kits, skipped");
    let items = shop.items();
    assert_eq!(items[0].quantity, 2);
    says(&export(&items, For::Programs, None), "1,Six,t,1799,0,SIX,EUR,\"6 x CAN; 1 x #3\"\n");
    assert!(!export(&items[1..], For::Programs, Some(Decimal::Point)).contains("parts"));

    let mut sheet = Vec::new();
    CountSheet { location: "main".into(), revision: Cursor::START }.write_row(&mut sheet, For::Programs, &items[0]);
    assert!(sheet.is_empty());
    let delivery = Options { stock: Some(item_files::StockUse::Add), ..Options::default() };
    let (note, _) = crate::entries(b"sku,qty\nSIX,2\nCAN,1\n", &delivery, Pricing::FormOnly).unwrap();
    let refusal = Plan::of_delivery(note, &items).unwrap_err();
    says(&refusal.lines("note"), "note:2: \"Six\" is a kit");
}

#[test]
fn a_wrong_kit_stops_the_file_before_any_change() {
    let mut shop = Shop::with(BREWERY.replace("#3", "CAP"));
    for (rows, why) in [
        ("5,K,t,1,,,1 x CAM", "no item has the SKU of the part CAM"),
        ("1,Six,t,1799,,SIX,1 x #9", "#9 is no item's number"),
        ("5,K,t,1,,,2 x SIX", "SIX is a kit"),
        ("5,K,t,1,,K,1 x K", "K is a kit"),
        ("3,Box,t,0,0,,1 x CAN", "item 3 has stock"),
        ("4,Cap,t,0,0,CAP,1 x CAN", "item 4 is a part"),
        ("5,K,t,1,,,1 x CAN\n6,Tin,t,1,1,CAN,", "several items have the SKU"),
        ("5,K,t,1,,,1 x #2\n6,Pencil,t,1,1,#2,", "may be a SKU or an item number"),
        ("5,K,t,1,,,1 x NEW\n,New,t,1,1,NEW,", "needs one too"),
        (
            &(5..105).map(|number| format!("{number},K,t,1,,,1 x CAN\n")).collect::<String>(),
            ":101: the part CAN is in 100",
        ),
    ] {
        says(&shop.import(format!("{HEADER}{rows}")).unwrap_err(), why);
    }
    says(&shop.import_with(BREWERY, &column("item_number=")).unwrap_err(), "name each part by a SKU");
    let skip = Options { skips_bad_rows: true, ..Options::default() };
    let mut shop = Shop::default();
    shop.import_with(BREWERY.replace("349", "?"), &skip).unwrap();
    assert_eq!(shop.rows(), ["Box|t||0|5", "Cap|t|CAP|0|0"], "a kit is skipped with its part");
}

#[test]
fn an_edited_export_changes_parts() {
    let mut shop = Shop::with(BREWERY);
    let outdated = export(&shop.items(), For::Spreadsheets, None);
    shop.import(BREWERY.replace("#3", "CAP; CAP")).unwrap();
    shop.import_with(outdated, &Options { changed_items: Some(ChangedItems::Keep), ..Options::default() }).unwrap();
    assert_eq!(parts(&shop)[0], "6 x CAN; 2 x CAP");

    // A kit and its part swap roles, while another part gets a new SKU.
    let swap = format!("{HEADER}4,Cap,t,0,0,CAP,2 x SIX; CAN\n1,Six,t,1799,0,SIX,\n2,Can,t,349,20,TIN,\n");
    says(&shop.import(swap).unwrap(), "become ordinary items");
    assert_eq!(parts(&shop), ["", "", "", "2 x SIX; 1 x TIN"]);

    shop.apply(Action::WithdrawItem(Withdrawal::new(1, None)));
    assert_eq!(shop.items()[2].parts()[0], NewPart::new(1, 2));
    let revision = shop.revision();
    shop.import(export(&shop.items(), For::Programs, None)).unwrap();
    assert_eq!(shop.revision(), revision);
}

#[test]
fn a_kit_with_a_withdrawn_part_is_imported_but_never_sold() {
    let mut source = Shop::with(BREWERY);
    source.apply(Action::WithdrawItem(Withdrawal::new(3, None)));
    for (reader, prices) in [(For::Programs, None), (For::Spreadsheets, Some(Decimal::Comma))] {
        let file = export(&source.items(), reader, prices);
        let rows = ["Six|t|SIX|1799|0|off", "Can|t|CAN|349|20", "Cap|t|CAP|0|0"];
        gives(&file, "then put them on sale): 1\n  line 2: \"Six\": no item #3 for 6 x CAN; 1 x #3", &rows);
        let mut copy = Shop::with(&file);
        assert_eq!(parts(&copy), ["", "", ""]);
        let notes = copy.import(&file).unwrap();
        assert!(!notes.contains("since the export"), "{notes}");

        copy.import("item_number,title,topic,cost,quantity,on_sale,parts\n1,Six,t,1799,0,true,6 x CAN\n").unwrap();
        assert_eq!(copy.rows()[0], "Six|t|SIX|1799|3");
        let overwrite = Options { changed_items: Some(item_files::ChangedItems::Overwrite), ..Options::default() };
        says(&copy.import_with(&file, &overwrite).unwrap_err(), "#3 is no item's number, or was withdrawn");

        let revision = source.revision();
        says(&source.import(&file).unwrap(), "kits with a withdrawn part, which cannot be sold");
        assert_eq!(source.revision(), revision);
    }
}

#[test]
fn a_part_counts_as_withdrawn_only_where_it_can_be() {
    let skip = Options { skips_bad_rows: true, ..Options::default() };
    let mut shop = Shop::default();
    shop.import_with(BREWERY.replace("Box,t,0", "Box,t,?"), &skip).unwrap();
    assert_eq!(shop.rows(), ["Can|t|CAN|349|20", "Cap|t|CAP|0|0"], "the kit waits for its skipped part");
    says(&shop.import(format!("{HEADER}4,Cap,t,0,0,CAP,1 x #9")).unwrap_err(), "#9 is no item's number");
    let table = "sku,name,price,stock,parts\nK,Kit,1,,2 x CAN; 1 x #9\nCAN,Can,1,20,\n";
    says(&shop.import(table).unwrap_err(), "#9 is no item's number");
}

#[test]
fn another_column_of_that_name_makes_no_kits() {
    let table =
        |stock: &str, cell: &str| format!("SKU,Name,Price,Stock,Parts\nD,Desk,9,{stock},{cell}\nLEG,Leg,1,8,\n");
    for (cell, note) in [
        ("500", "skipped: Parts"),
        ("4 x screws", "--column parts="),
        ("LEG", "--column parts="),
        ("4 x LEG", "\"Parts\" is skipped"),
    ] {
        gives(table("5", cell), note, &["Desk|Other|D|900|5", "Leg|Other|LEG|100|8"]);
    }
    gives(format!("{HEADER}1,Puzzle,t,9,5,500,500\n"), "skipped: parts", &["Puzzle|t|500|9|5"]);
    let with_kit = ["Leg|Other|LEG|100|8", "Desk|Other|D|900|2"];
    gives(table("", "4 x LEG"), "parts=Parts", &with_kit);
    let mut shop = Shop::default();
    shop.import_with(table("5", "4 x LEG"), &column("parts=Parts")).unwrap();
    assert_eq!(shop.rows(), with_kit);
}

#[test]
fn loyverse_composites_become_kits_only_where_nothing_is_guessed() {
    let rows = ["Can|Other|2|300|7", "Pie|Other|3|400|5", "Set|Other|1|900|3"];
    for note in
        ["units): 1\n  line 6: \"Sip\"", "instead): 1\n  line 7: \"Duo\"", "line 8 is left out", "use production"]
    {
        gives(LOYVERSE, note, &rows);
    }
    assert_eq!(parts(&Shop::with(LOYVERSE.replace(',', ";").replace('.', ",")))[2], "2 x 2; 1 x 3");
    gives(LOYVERSE.replace("\npie", "\n,,,,2,1.000,,,,\npie"), "do not sort", &rows[..2]);
    let mut shop = Shop::default();
    shop.import_with(LOYVERSE, &column("parts=")).unwrap();
    assert_eq!(shop.rows(), rows[..1]);
}
