//! Follows each field of the model into JSON, the audit log, an export and an import. The types list their own fields,
//! so a new one fails here until it is used or exempted. `idempotency/body.rs` of the rules does the same for
//! fingerprints.

mod requests;

use catalog_model::v2::{
    Action, HoldDetails, ItemDetails, JournalEntry, Location, NewItem, OrderDetails, Profile, ProfilePatch,
    RetentionStatus, Shop,
};
use fuzzing::assert_uses_all_fields;
use http_api::json;
use item_files::{ExportColumns, For, StoredItem};
use reqwest::Method;
use server_kit::security::audit;

use crate::{
    described::{Described, value},
    test_frontend::{TestFrontend, book},
};

#[test]
fn the_audit_log_has_every_field_of_a_change() {
    let exempt = [
        // The ledger has sales and holds.
        "Buy",
        "Hold",
        "BuyHold",
        "BuyHoldWith",
        "BuyHoldAhead.shipped",
        "BuyHoldAhead.locations",
        "ExtendHold",
        "ReleaseHold",
        // Conditions change nothing.
        "if_match",
        "if_unchanged",
        "if_on_hand",
        "if_on_shelf",
        "max_unit_cost",
        "if_returned",
        "if_shipped",
        // These only confirm what the command does without them, or keep it from being refused.
        "overwrite",
        "without_withdrawn",
        "may_presume",
        "Return.shipped",
        "Return.states_restock",
        // An import only names its rows, and a change its attributes, because they can be long.
        "items",
        "attributes.1",
        // Only rows of an import have these.
        "keep_cost",
        "keep_title",
        "keep_topic",
        // Secrets, and what would tell whom an erasure was about.
        "secret",
        "headers.1",
        "Erase.ids",
        "ReportOrder.customer",
        // A title changes no stock, and can name a customer.
        "ReportOrder.lines.title",
        // The store sets these.
        "Open.seed",
        "Open.if_due",
        "ChangeShop.close",
        "is_from_now",
        "ReportWebhook",
        "EraseAged",
        "RemoveTokens",
    ];
    assert_uses_all_fields::<Action, _>(audit::describe, &exempt);
}

#[test]
fn the_json_of_an_item_has_every_field() {
    // These go into the `ETag` and into cursors. `parts` repeats those of the profile, with their names, and `unsold`
    // the item's number.
    assert_uses_all_fields(
        |item: &ItemDetails| json::to_vec(&json::Item::from(item)),
        &["version.n", "rank", "profile.parts", "unsold.item_number"],
    );
}

#[test]
fn the_json_of_an_order_has_every_field() {
    // The first goes into cursors, and the second into a warning. The order's own `lines` show the others.
    // A sample has one line, so no position points at it: the scripts check `line_of_row`.
    assert_uses_all_fields(
        |order: &OrderDetails| json::to_vec(&json::Order::from(order)),
        &[
            "version.n",
            "presumed_back",
            "reported.lines.item.title",
            "reported.lines.parts",
            "reported.kept.item.title",
            "reported.kept.item.quantity",
            "reported.kept.parts",
            "reported.lines.fee",
            "reported.kept.fee",
            "basket.lines.parts.unit_cost",
            "line_of_row",
            // Only the rules need these, for the next version.
            "none_shipped",
            "may_be_renamed",
            // Only the check of a reader's rights needs it.
            "owner",
        ],
    );
}

#[test]
fn the_json_of_a_hold_has_every_field() {
    // A sample always has time left, and `is_overdue` matters only without any.
    let documents = |hold: &HoldDetails| {
        let mut without_time = hold.clone();
        without_time.hold.left_ms = 0;
        [hold, &without_time].map(|hold| json::to_vec(&json::Hold::from(hold)))
    };
    // Clients see only the revision of a version. The others are exempt as in an order.
    assert_uses_all_fields(documents, &["version.n", "basket.lines.parts.unit_cost", "line_of_row"]);
}

#[test]
fn the_json_of_a_journal_entry_has_every_field() {
    assert_uses_all_fields(|entry: &JournalEntry| json::to_vec(&json::JournalEntry::from(entry)), &[]);
}

#[test]
fn the_json_of_the_shop_has_every_field() {
    let documents =
        |shop: &Shop| (json::Shop::from(shop), Vec::from_iter(shop.locations.iter().map(json::Location::from)));
    // The rules' own bookkeeping.
    assert_uses_all_fields(
        |shop| json::to_vec(&documents(shop)),
        &[
            "former_currencies.0",
            "currency_changes_ms",
            "foreign_currencies",
            "former_locations",
            "locations_since",
            "locations.updating",
        ],
    );
}

#[test]
fn the_json_of_the_retention_has_every_field() {
    assert_uses_all_fields(|status: &RetentionStatus| json::to_vec(&json::Retention::from(status)), &[]);
}

#[test]
fn an_export_has_every_field_of_an_item() {
    let export = |item: &ItemDetails| {
        let item = import_plan::stored(item.into());
        let locations = ["EUR", "JPY"].map(|code| Location::with_code(code.into()));
        let (mut columns, mut row) = (ExportColumns::new(None).with_locations(locations.into()), Vec::new());
        columns.include(&item);
        columns.write_row(&mut row, For::Spreadsheets, &item);
        row
    };
    // Another store has other versions and orders, and the locations' columns include what is set aside. The rest gives
    // `sellable` and `preorder`. `parts` repeats those of the profile, and each part has its title in its own row.
    // `unsold` repeats the item's number.
    assert_uses_all_fields(
        export,
        &[
            "version",
            "rank",
            "committed",
            "set_aside",
            "sellable",
            "preorder",
            "profile.parts",
            "parts.title",
            "unsold.item_number",
        ],
    );
}

#[test]
fn a_preview_names_every_change_of_a_profile() {
    let preview = |patch: &ProfilePatch| {
        let mut row = NewItem::new(None, "".into(), "".into(), 0, 0);
        row.profile = Some(Box::new(patch.clone()));
        import_plan::words::joined(&import_plan::words::changes(&StoredItem::default(), &row, None))
    };
    // An import removes attributes one by one.
    assert_uses_all_fields(preview, &["clear_attributes"]);
}

#[tokio::test]
async fn an_import_of_an_export_adds_and_updates_every_field_of_a_profile() {
    let Described { frontend: source, document, .. } = Described::open("").await;
    let mut item =
        document.0["paths"]["/v1/items"]["post"]["requestBody"]["content"]["application/json"]["example"].clone();
    let fields = item.as_object_mut().unwrap();
    fields.remove("locations");
    // The example shows each switch at its default.
    fields.values_mut().filter(|value| value.is_boolean()).for_each(|value| *value = (*value == false).into());
    assert_eq!(source.json(Method::POST, "/v1/items", &item.to_string()).await.status, 201);
    let number = item["item_number"].as_u64().unwrap();
    let profile = |store: &TestFrontend| {
        store.catalog.with(|state| state.store.catalogue().items().details(number).unwrap().profile.unwrap())
    };
    let (full, empty) = (format!("{:#?}", profile(&source)), format!("{:#?}", Profile::default()));
    let unset = Vec::from_iter(empty.lines().filter(|line| line.contains(':') && full.contains(line)));
    // A kit can have neither stock nor tracking of its own, so the tests of item files make its round trip.
    assert_eq!(unset, ["    parts: [],"], "set the others in the example of addItem");

    // The other stores' items are not those that were exported.
    const PREVIEW: &str = "/v1/items:preview?existing=update&changed_items=overwrite";
    let file = source.get("/v1/items:export").await.body;
    for existing in [1, number] {
        let store = TestFrontend::open_with("", vec![book(existing, "x", 1)]).await;
        let preview = store.send(store.request(Method::POST, PREVIEW).body(file.clone())).await;
        for request in value(&preview.body)["requests"].as_array().unwrap_or_else(|| panic!("{preview:?}")) {
            let [method, path] = ["method", "path"].map(|name| request[name].as_str().unwrap());
            assert_eq!(store.json(method.parse().unwrap(), path, &request["body"].to_string()).await.status, 200);
        }
        assert_eq!(profile(&store), profile(&source));
    }
}
