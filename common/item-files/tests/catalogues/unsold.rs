//! Exports of untracked items whose sales have left fewer units than their quantity says.

use catalog_model::v2::{Location, LocationStock};
use item_files::{AllLocations, Currency, ExportColumns, For, Options, Plan, StoredItem};
use money::Decimal;

use crate::{Shop, gives, says};

/// It has 10 units at `main`, of which a till has sold 4.
fn ticket() -> StoredItem {
    let mut item = StoredItem {
        item_number: 1,
        title: "Ticket".into(),
        topic: "t".into(),
        cost: 500,
        quantity: 10,
        unsold: [("main".into(), 6)].into(),
        ..StoredItem::default()
    };
    item.profile.untracked = true;
    item
}

/// It also has 5 at `north`, of which 3 are sold.
fn ticket_at_two_locations() -> StoredItem {
    let mut item = ticket();
    item.quantity = 15;
    item.locations = vec![LocationStock::new("main".into(), 10, 0, 0), LocationStock::new("north".into(), 5, 0, 0)];
    item.unsold.insert("north".into(), 2);
    item
}

fn export(item: &StoredItem, reader: For, prices: Option<Decimal>) -> String {
    let locations = item.locations.iter().map(|there| Location::with_code(there.location.clone())).collect();
    let mut columns = ExportColumns::new(Currency::from_code("EUR")).with_prices(prices).with_locations(locations);
    columns.include(item);
    let mut file = Vec::new();
    columns.write_header(&mut file, reader);
    columns.write_row(&mut file, reader, item);
    String::from_utf8(file).unwrap()
}

fn plan<'a>(file: &str, options: &Options, store: &'a [StoredItem]) -> Plan<'a> {
    let (entries, _) = crate::entries(file.as_bytes(), &crate::for_catalogue(options), crate::euros()).unwrap();
    Plan::new(entries, store).unwrap()
}

fn counts(file: &str, item: StoredItem) -> Vec<u64> {
    plan(file, &Options::default(), &[item]).counts.iter().map(|count| count.on_hand).collect()
}

#[test]
fn a_new_store_gets_the_unsold_units() {
    let plain = export(&ticket(), For::Programs, None);
    assert_eq!(
        plain,
        "item_number,title,topic,cost,quantity,tracked,currency,unsold\n1,Ticket,t,500,10,false,EUR,6 of 10\n"
    );
    for file in [plain, export(&ticket(), For::Spreadsheets, Some(Decimal::Comma))] {
        gives(&file, "\"Ticket\": 6 instead of 10", &["Ticket|t||500|untracked"]);
        assert_eq!(Shop::with(&file).items()[0].quantity, 6);
        gives(file.replacen("false", "true", 1), "6 instead of 10", &["Ticket|t||500|6"]);
    }
}

#[test]
fn an_export_without_such_items_has_no_such_column() {
    let item = StoredItem { unsold: Default::default(), ..ticket() };
    for prices in [None, Some(Decimal::Point)] {
        assert!(!export(&item, For::Programs, prices).contains("unsold"));
    }
}

#[test]
fn an_existing_item_is_counted_only_if_its_unsold_units_differ() {
    let file = export(&ticket(), For::Programs, None);
    assert_eq!(counts(&file, ticket()), [0; 0]);
    assert_eq!(counts(&file, StoredItem { unsold: Default::default(), ..ticket() }), [6]);
    assert_eq!(counts(&file, StoredItem { unsold: [("main".into(), 5)].into(), ..ticket() }), [6]);
}

#[test]
fn an_edited_quantity_is_a_count() {
    let file = export(&ticket(), For::Programs, None);
    for units in [6, 20] {
        let edited = file.replace(",10,", &format!(",{units},"));
        assert_eq!(counts(&edited, ticket()), [units]);
        gives(edited.replace("false", "true"), "quantity was edited", &[&format!("Ticket|t||500|{units}")]);
    }
    assert_eq!(Shop::with(file.replace("6 of 10", "")).items()[0].quantity, 10);
    for cell in ["6", "-1 of 10", "9007199254740993 of 10"] {
        says(&Shop::default().import(file.replace("6 of 10", cell)).unwrap_err(), "clear the cell");
    }
}

#[test]
fn each_location_has_its_own_unsold_units() {
    let file = export(&ticket_at_two_locations(), For::Programs, None);
    says(
        &file,
        "on_hand:main,on_hand:north,unsold:main,unsold:north\n1,Ticket,t,500,15,false,EUR,10,5,6 of 10,2 of 5\n",
    );
    let added = |options: Options| plan(&file, &options, &[]).steps.remove(0).row;
    let row = added(Options::default());
    assert_eq!(row.quantity, 6);
    assert_eq!(row.elsewhere, [("north".into(), 2)]);
    assert_eq!(added(Options { locations: Some(AllLocations::Sum), ..Options::default() }).quantity, 8);
    assert_eq!(added(Options { location: Some("north".into()), ..Options::default() }).quantity, 2);
    let row = added(Options { columns: vec!["none=unsold:north".parse().unwrap()], ..Options::default() });
    assert_eq!((row.quantity, row.elsewhere), (6, vec![("north".into(), 5)]));

    assert_eq!(counts(&file, ticket_at_two_locations()), [0; 0]);
    let edited = file.replace(",15,", ",19,").replace(",10,5,", ",10,9,");
    assert_eq!(counts(&edited, ticket_at_two_locations()), [9]);
}
