//! The table of an item's fields.

use catalog_model::v2::{Profile, ProfilePatch};
use item_files::{Access, ExportColumns, For, ITEM_FIELDS, ItemField, StoredItem};

use crate::Shop;

#[test]
fn each_field_survives_an_export_and_changes_the_exported_state() {
    let bare = StoredItem { item_number: 1, title: "Mug".into(), topic: "Home".into(), ..StoredItem::default() };
    for field in ITEM_FIELDS {
        let mut patch = ProfilePatch::default();
        match field.access {
            Access::Text { set, .. } => set(&mut patch, Some("007, =A".into())),
            Access::Switch { set, .. } => set(&mut patch, !field.is_on_by_default()),
        }
        let item = StoredItem { profile: Profile::default().patched(&patch), ..bare.clone() };
        assert!(field.describe(&item.profile).is_some() && item.state() != bare.state(), "{}", field.name);
        let mut columns = ExportColumns::new(None);
        let mut file = Vec::new();
        columns.include(&item);
        columns.write_header(&mut file, For::Spreadsheets);
        columns.write_row(&mut file, For::Spreadsheets, &item);
        assert_eq!(Shop::with(file).items(), [item]);
    }
}

#[test]
fn a_column_named_fee_in_a_shops_own_table_makes_no_fees() {
    let shop = Shop::with("SKU,Name,Price,Stock,Fee\nA,Mug,10,4,1\nB,Pot,20,5,2.50\n");
    assert_eq!(Vec::from_iter(shop.items().iter().map(|item| item.profile.fee)), [false, false]);
}

#[test]
fn a_file_cannot_track_a_fee() {
    let mut shop = Shop::with("item_number,title,topic,cost,quantity,fee\n1,Postage,Fees,300,0,true\n");
    shop.import("item_number,title,topic,cost,quantity,tracked\n1,Postage,Fees,300,5,true\n").unwrap();
    let profile = shop.items().remove(0).profile;
    assert!(profile.fee && profile.untracked && profile.no_shipping, "{profile:?}");
}

#[test]
fn the_page_has_the_table() {
    const PATH: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../frontend/page/admin/item/item-fields.js");
    let row = |field @ ItemField { name, label, hint, form, follows_parts, is_plain, access, .. }: &ItemField| {
        let is_on = field.is_on_by_default();
        let is_switch = matches!(access, Access::Switch { .. });
        format!(
            "  {{ name: {name:?}, label: {label:?}, hint: {hint:?}, isSwitch: {is_switch}, form: \"{form:?}\", \
             followsParts: {follows_parts}, isPlain: {is_plain}, isOnByDefault: {is_on} }},\n"
        )
    };
    let stored = std::fs::read_to_string(PATH).unwrap();
    let (start, _) = stored.split_once("= [\n").unwrap();
    let wanted = format!("{start}= [\n{}];\n", ITEM_FIELDS.iter().map(row).collect::<String>());
    if stored != wanted {
        std::fs::write(PATH, wanted).unwrap();
        panic!("{PATH} was outdated and has been rewritten: commit it");
    }
}
