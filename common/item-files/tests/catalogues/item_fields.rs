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
            Access::Switch { set, .. } => set(&mut patch, false),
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
fn the_page_has_the_table() {
    const PATH: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../frontend/page/admin/item/item-fields.js");
    let row = |ItemField { name, label, hint, form, follows_parts, is_plain, access, .. }: &ItemField| {
        let is_switch = matches!(access, Access::Switch { .. });
        format!(
            "  {{ name: {name:?}, label: {label:?}, hint: {hint:?}, isSwitch: {is_switch}, form: \"{form:?}\", \
             followsParts: {follows_parts}, isPlain: {is_plain} }},\n"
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
