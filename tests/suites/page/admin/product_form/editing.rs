//! Edits of an imported product, beside a colleague and a till.

use cluster_layout::Right;
use reqwest::Method;
use serde_json::{Value, json};
use tests::Request;

use super::{cell, listed, record_writes, replace, with_token};
use crate::admin::{Admin, DIALOG, TYPED_ENTER, basket};

/// As an import of Shopify's export writes them. Somebody has renamed the third, and there is no blue one in L.
async fn import_shirts(admin: &Admin) {
    let variants =
        [("S", "Red", "Shirt - S / Red"), ("S", "Blue", "Shirt - S / Blue"), ("L", "Red", "The big red one")];
    let row = |(at, (size, colour, title)): (usize, (&str, &str, &str))| {
        // `json!` would sort the options by name.
        format!(
            r#"{{"source_id": "shirt/{size}/{colour}", "product": "shirt", "title": "{title}", "topic": "Tops", "cost": {},
                "quantity": 10, "on_sale": {}, "options": {{"Size": "{size}", "Colour": "{colour}"}},
                "attributes": {{"description": "<p>Soft</p>\r\n", "image": "https://example.com/{colour}"}}}}"#,
            1000 + 100 * at,
            at != 1
        )
    };
    let rows: Vec<_> = variants.into_iter().enumerate().map(row).collect();
    let request = Request::new(Method::POST, admin.cluster.front() + "/v1/items:batch");
    let body = format!(r#"{{"items": [{}]}}"#, rows.join(","));
    admin.client.send(request.header("content-type", "application/json").body(body)).await.expect(200);
}

async fn last_write(admin: &Admin) -> Value {
    admin.value("writes.at(-1)").await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shared_fields_change_together_and_nothing_else_does() {
    let Some(admin) = with_token("admin-product-edit", &[Right::Read, Right::Edit], 0).await else { return };
    import_shirts(&admin).await;
    admin.visit("items/1", "Available 10").await;
    record_writes(&admin).await;
    admin.choose("Edit").await;
    admin.sees(DIALOG, "3 variants · 1 left out").await;
    admin.looks_right("product-edit").await;
    admin.save().await;
    assert_eq!(admin.value("writes.length").await, 0);

    admin.choose("Edit").await;
    admin.fill("title", "Linen shirt").await;
    admin.fill("topic", "Shirts").await;
    admin.create("/v1/orders", basket("ada", 1, 2)).await;
    admin.patch("/v1/items/2", json!({"topic": "Sale", "cost": 500})).await;
    admin.is_refused("“S / Blue”: Category is now “Sale”.").await;
    assert_eq!(admin.value("writes.length").await, 0);
    admin.save().await;
    let rows = json!([
        {"item_number": 1, "title": "Linen shirt - S / Red", "topic": "Shirts", "if_unchanged": {"title": "Shirt - S / Red", "topic": "Tops"}},
        {"item_number": 2, "title": "Linen shirt - S / Blue", "topic": "Shirts", "if_unchanged": {"title": "Shirt - S / Blue", "topic": "Sale"}},
        {"item_number": 3, "topic": "Shirts", "if_unchanged": {"topic": "Tops"}},
    ]);
    assert_eq!(admin.value("writes").await, json!([{"existing": "update", "items": rows}]));
    assert_eq!(
        listed(&admin, "product=shirt", &["cost", "quantity", "on_sale", "source_id"]).await,
        json!([[1000, 8, null, "shirt/S/Red"], [500, 10, false, "shirt/S/Blue"], [1200, 10, null, "shirt/L/Red"]])
    );

    an_edit_that_arrives_during_the_save_is_not_overwritten(&admin).await;
    a_new_value_adds_only_its_variants(&admin).await;
    one_variant_cannot_become_another(&admin).await;

    // A renamed value, one price, one status and one description, while a variant is withdrawn.
    admin.choose("Edit").await;
    replace(&admin, ".chip [value=Red]", "Wine").await;
    admin.fill("cost", "20").await;
    admin.type_into("[name=on_sale]", " ").await;
    admin.fill("description", "Softer").await;
    admin.client.send(Request::new(Method::DELETE, admin.cluster.front() + "/v1/items/4")).await.expect(204);
    admin.is_refused("“M / Wine” has been withdrawn or moved").await;
    admin.save().await;
    assert_eq!(
        listed(&admin, "product=shirt", &["title", "cost", "on_sale", "attributes/description", "attributes/image"])
            .await,
        json!([
            ["Linen shirt - XS / Wine", 2000, null, "Softer", "https://example.com/Red"],
            ["Linen shirt - S / Blue", 2000, null, "Softer", "https://example.com/Blue"],
            ["The big red one", 2000, null, "Softer", "https://example.com/Red"],
            ["Linen shirt - M / Blue", 2000, null, "Softer", null],
        ])
    );
    admin.has_no_errors().await;
}

async fn an_edit_that_arrives_during_the_save_is_not_overwritten(admin: &Admin) {
    let overtake = "const real = fetch; window.fetch = async (url, options) => {
        if (options.method === 'POST') {
            window.fetch = real;
            const headers = {...options.headers, 'idempotency-key': 'colleague'};
            await real('/v1/items/3', {method: 'PATCH', headers, body: JSON.stringify({topic: 'Outlet'})});
        }
        return real(url, options);
    }";
    admin.choose("Edit").await;
    admin.fill("topic", "Summer").await;
    admin.script(overtake).await;
    admin.is_refused("this product has just changed").await;
    assert_eq!(listed(admin, "product=shirt", &["topic"]).await, json!([["Shirts"], ["Shirts"], ["Outlet"]]));
    admin.is_refused("Category is now “Outlet”").await;
    admin.choose("Cancel").await;
    admin.patch("/v1/items/3", json!({"topic": "Shirts"})).await;
}

async fn a_new_value_adds_only_its_variants(admin: &Admin) {
    admin.choose_more("Add variant").await;
    admin.fill("values", &format!(" s{TYPED_ENTER}")).await;
    admin.is_refused("“Size” has the value “s” already").await;
    admin.fill("values", &format!("M{TYPED_ENTER}")).await;
    admin.sees(DIALOG, "5 variants · 2 new · 1 left out").await;
    for variant in ["M / Red", "M / Blue"] {
        replace(admin, &cell(variant, "variant_cost"), "11").await;
        replace(admin, &cell(variant, "sku"), variant).await;
    }
    let twin = json!({"item_number": 3, "options": {"Size": "m", "Colour": "RED"}});
    admin.post("/v1/items:batch", json!({"existing": "update", "items": [twin]})).await;
    admin.is_refused("already, as item #3").await;
    admin.patch("/v1/items/3", json!({"options": {"Size": "L", "Colour": "Red"}})).await;
    admin.save().await;
    let new = |colour: &str| {
        json!({"title": format!("Linen shirt - M / {colour}"), "topic": "Shirts", "cost": 1100, "quantity": 0,
               "sku": format!("M / {colour}"), "product": "shirt", "options": {"Size": "M", "Colour": colour},
               "attributes": {"description": "<p>Soft</p>\r\n"}})
    };
    assert_eq!(last_write(admin).await, json!({"existing": "refuse", "items": [new("Red"), new("Blue")]}));
}

async fn one_variant_cannot_become_another(admin: &Admin) {
    admin.sees("#admin-title", "Linen shirt").await;
    admin.choose_more("Edit variant").await;
    replace(admin, "[data-field=options] textarea", "m ").await;
    admin.is_refused("has the variant “M / Red” already").await;
    replace(admin, "[data-field=options] textarea", "XS").await;
    admin.save().await;
    admin.sees("#admin-title", "Linen shirt - XS / Red").await;
}
