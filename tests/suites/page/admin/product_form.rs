//! The product form, and the steps that its tests share.

mod adding;
mod editing;

use std::num::NonZeroU32;

use cluster_layout::Right;
use serde_json::{Value, json};
use server_kit::security::token_file;
use tests::TestCluster;

use super::{Admin, ENTER, TYPED_ENTER, products::empty_store};
use crate::browser::browser;

/// Signs in to an empty store that sells in euros. A `rate` of 0 is none.
pub(super) async fn with_token(name: &str, rights: &[Right], rate: u32) -> Option<Admin> {
    let browser = browser(name).await?;
    let (cluster, token) = TestCluster::start_after(name, empty_store().secure(), |cluster| {
        let file = &cluster.cluster.layout.roles.as_ref().unwrap().tokens;
        token_file::add(file, "manager", rights, NonZeroU32::new(rate), None).unwrap()
    })
    .await;
    let admin = Admin::new(browser, cluster);
    admin.patch("/v1/shop", json!({"currency": "EUR"})).await;
    admin.visit("items", "No products yet").await;
    admin.sign_in(&token).await;
    Some(admin)
}

/// The selector of a field in the table of variants.
fn cell(variant: &str, name: &str) -> String {
    format!("[data-variant='{variant}'] [name={name}]")
}

async fn replace(admin: &Admin, css: &str, text: &str) {
    admin.until(&format!("document.querySelector({css:?})")).await;
    admin.script(&format!("document.querySelector({css:?}).scrollIntoView({{block: 'center'}})")).await;
    admin.type_into(css, &format!("\u{E009}a\u{E000}\u{E003}{text}")).await;
}

/// Adds an option by keyboard.
async fn add_option(admin: &Admin, name: &str, values: &str) {
    admin.type_into(&super::button("Add option"), &ENTER.to_string()).await;
    for key in format!("{name}{TYPED_ENTER}{values}{TYPED_ENTER}").chars() {
        admin.press(key).await;
    }
}

/// Some fields of each item that a query lists, hidden ones included.
async fn listed(admin: &Admin, query: &str, fields: &[&str]) -> Value {
    let page = admin.get(&format!("/v1/items?on_sale=any&read=linearizable&{query}")).await;
    let row = |item: &Value| Value::from_iter(fields.iter().map(|path| item.pointer(&format!("/{path}")).cloned()));
    page["items"].as_array().unwrap().iter().map(row).collect()
}

/// Keeps the bodies of the page's writes in `writes`, and loses their responses while `isLossy` is set.
async fn record_writes(admin: &Admin) {
    let script = "const send = window.fetch;
        window.writes = [];
        window.fetch = async (url, options) => {
          const response = await send(url, options);
          if (!options.body) return response;
          writes.push(JSON.parse(options.body));
          return window.isLossy ? Promise.reject() : response;
        };";
    admin.script(script).await;
}
