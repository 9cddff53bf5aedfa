//! Importing and exporting files, and the settings that an import needs.

mod memory;
mod reading;
mod undo;
mod workbook;

use cluster_layout::Right;
use serde_json::{Value, json};
use server_kit::security::token_file;
use tests::{Options, Request, TestCluster};

use super::{Admin, DIALOG, ENTER, VIEW, button};
use crate::{browser::browser, shop::lose_first_answers};

const GERMAN: &str = "Nummer;Ware;Betrag;Vorrat;Bild\nA-1;<b>Tasse</b>;12,50;3;https://bilder.example/1.png\nA-2;Kanne;30,00;1;\nA-3;Reis;2,00;9,4;\n";

impl Admin {
    pub(super) async fn upload(&self, text: &str, shown: &str) {
        self.upload_as("my items.csv", text, shown).await;
    }

    async fn upload_as(&self, name: &str, content: impl AsRef<[u8]>, shown: &str) {
        let path = self.cluster.cluster.run_dir.join(name);
        std::fs::write(&path, content).unwrap();
        self.type_into("#import-file", path.to_str().unwrap()).await;
        self.is_read(shown).await;
    }

    pub(super) async fn is_read(&self, shown: &str) {
        self.until(
            "document.querySelector('.admin [data-key=Options]') && !document.querySelector('.stack[aria-busy]')",
        )
        .await;
        self.sees(VIEW, shown).await;
    }

    pub(super) async fn imports(&self, label: &str, result: &str) {
        self.type_into(&button(label), &ENTER.to_string()).await;
        self.sees(DIALOG, result).await;
    }

    /// Imports the previewed file, all of whose items are new, and closes the report.
    async fn imports_new(&self, items: usize, remark: &str) {
        self.imports(&format!("Import {items} items"), &format!("Imported: {items} new")).await;
        self.sees(DIALOG, remark).await;
        self.choose("Close").await;
        self.until("!document.querySelector('.import .card')").await;
    }

    /// Chooses the answer to a question, and waits for the preview that shows `shown`.
    async fn answers_question(&self, label: &str, shown: &str) {
        self.type_into(&button(label), &ENTER.to_string()).await;
        self.is_read(shown).await;
    }

    /// Gives meanings to columns, which are counted from 1.
    async fn gives_meanings(&self, meanings: &[(usize, &str)]) {
        for (column, meaning) in meanings {
            self.select(&format!("column-{column}"), meaning).await;
            self.is_read("Columns").await;
        }
    }

    /// The meaning that each column's menu shows.
    async fn column_meanings(&self) -> Value {
        self.value("[...document.querySelectorAll('.column-list select')].map((menu) => menu.value)").await
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_table_of_unknown_columns_gets_in_and_out() {
    let Some(browser) = browser("admin-import").await else { return };
    let options = Options::single().items_csv("item_number,title,topic,cost,quantity\n");
    let admin = Admin::new(browser, TestCluster::start("admin-import", options).await);
    admin.visit("import", "Choose a file").await;
    admin.upload(GERMAN, "Say how to read this file").await;
    assert!(!admin.text(VIEW).await.contains("--"), "the page has no command line");
    admin.sees(VIEW, "Give each column its meaning").await;
    admin.sees(VIEW, "Betrag 12,50 · 30,00 · 2,00").await;
    admin.looks_right("import-errors").await;
    admin.gives_meanings(&[(2, "title")]).await;
    admin.sees(VIEW, "None of these: new items have 0 units").await;
    admin.gives_meanings(&[(4, "quantity"), (3, "price"), (1, "sku")]).await;
    admin.choose("Skip the rows with errors").await;
    admin.is_read("cannot be imported yet").await;
    admin.choose("Set the currency").await;
    admin.sees(DIALOG, "Currency").await;
    admin.fill("currency", "eur").await;
    admin.save().await;
    admin.sees(VIEW, "<b>Tasse</b> €12.50, 3 in stock").await;
    admin.sees(VIEW, "The pictures from https://bilder.example stay hidden").await;
    admin.looks_right("import-preview").await;
    let text = admin.text(VIEW).await;
    assert!(
        !text.contains("What the file is for")
            && text.find("Column names are in").unwrap() < text.find("Import 2 items").unwrap(),
        "{text}"
    );
    assert_eq!(admin.download("Download the list of skipped rows").await[0]["label"], "Reis");
    assert_eq!(admin.get("/v1/items").await["items"], json!([]));

    lose_first_answers(&admin).await;
    admin.imports("Import 2 items", "Imported: 2 new, 0 changed").await;
    admin.looks_right("import-done").await;
    admin.choose("Close").await;
    let mug = admin.get("/v1/items/sku:A-1").await;
    assert_eq!((&mug["title"], &mug["cost"], &mug["quantity"]), (&json!("<b>Tasse</b>"), &json!(1250), &json!(3)));

    // Stock changes only on request, and a withdrawn item does not stop the others.
    admin.client.send(Request::delete(admin.cluster.front() + "/v1/items/2")).await.expect(204);
    admin
        .upload(
            "item_number,title,topic,cost,quantity\n1,Mug,Kitchen,1300,9\n2,Pot,Kitchen,1,1\n3,Pan,Kitchen,5,5\n",
            "Say what this file is for",
        )
        .await;
    admin.looks_right("import-purpose").await;
    admin.answers_question("It is your full catalogue: all but the stock changes", "€12.50 → €13.00").await;
    assert!(!admin.text(VIEW).await.contains("3 → 9"));
    admin.sees(VIEW, "although the file has another quantity").await;
    admin.select("purpose", "catalogue-count").await;
    admin.is_read("stock 3 → 9").await;
    admin.sees(".plan", "their units: 3 before, 9 after").await;
    admin.looks_right("import-plan").await;
    // What a colleague changes meanwhile is not overwritten unseen.
    admin.patch("/v1/items/1", json!({"topic": "Kitchen"})).await;
    admin.choose("Import 3 items").await;
    admin.is_read("the store has changed since the preview").await;
    admin.post("/v1/orders", super::basket("ada", 1, 1)).await;
    admin.imports("Import 3 items", "Imported: 1 new, 1 changed").await;
    admin.sees(DIALOG, "withdrawn: 1 row (line 3)").await;
    // The count does not undo the sale since the preview.
    admin.sees(DIALOG, "so it was left alone: 1 row (line 2)").await;
    admin.click("#admin-dialog a").await;
    admin.sees(VIEW, "2 items").await;
    let rows = admin.download("Export").await;
    let cells: Vec<_> = rows.iter().map(|row| ["title", "price", "quantity"].map(|name| row[name].as_str())).collect();
    assert_eq!(cells, [["Mug", "13.00", "2"], ["Pan", "0.05", "5"]]);

    // Long rows go in several requests, and the one whose response is lost is repeated as it was.
    admin.visit("import", "Choose a file").await;
    admin.reload().await;
    let rows: String = (11..=310).map(|n| format!("{n},{n} {},Long,1,1\n", "word ".repeat(80).trim())).collect();
    admin.upload(&format!("item_number,title,topic,cost,quantity\n{rows}"), "Import 300 items").await;
    let record = "const ask = window.fetch; window.sizes = [];
        window.fetch = (url, options) => {
          if (String(url).endsWith('items:batch')) sizes.push(JSON.parse(options.body).items.length);
          return ask(url, options);
        };";
    admin.script(record).await;
    lose_first_answers(&admin).await;
    admin.imports("Import 300 items", "Imported: 300 new").await;
    let sizes: Vec<u64> = serde_json::from_value(admin.value("sizes").await).unwrap();
    assert!(matches!(sizes[..], [lost, again, rest] if lost == again && again + rest == 300), "{sizes:?}");
    assert_eq!(admin.get("/v1/items/310").await["topic"], "Long");
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_import_needs_edit_and_asks_about_doubts() {
    let Some(browser) = browser("admin-import-token").await else { return };
    let (cluster, editor) = TestCluster::start_after("admin-import-token", Options::single().secure(), |cluster| {
        token_file::add(&cluster.cluster.layout.roles.as_ref().unwrap().tokens, "editor", &[Right::Edit], None, None)
            .unwrap()
    })
    .await;
    let admin = Admin::new(browser, cluster);
    admin.patch("/v1/shop", json!({"currency": "EUR"})).await;
    admin.visit("import", "you need a token with the right “edit”").await;
    let statuses = "Promise.all([fetch('/v1/items:preview', {method: 'POST', body: 'a'}), fetch('/v1/items:export'), \
                    fetch('/v1/items:summary?on_sale=any')]).then((all) => all.map(({status}) => status))";
    assert_eq!(admin.value(statuses).await, json!([401, 401, 401]));
    admin.choose("Sign in").await;
    admin.type_into("#token input", &format!("{editor}{ENTER}")).await;
    admin.sees(VIEW, "Choose a file").await;
    let square = "Token,Item Name,Variation Name,SKU,Price,Current Quantity Leeds,Current Quantity York\nT1,Mug,Regular,MUG,9.00,3,4\n";
    admin.upload(square, "Say how to read this file").await;
    admin.sees(VIEW, "is read as a Square").await;
    admin.looks_right("import-question").await;
    admin.select("location", "York").await;
    admin.is_read("4 in stock").await;
    admin.select("location", "").await;
    admin.is_read("Say how to read this file").await;
    admin.choose("Keep the stock of each location").await;
    admin.is_read("3 at leeds, 4 at york").await;
    admin.imports("Import 1 item", "Imported: 1 new").await;
    assert_eq!(admin.get("/v1/items/sku:MUG").await["quantity"], 7);
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_delivery_note_is_asked_about_and_added_once() {
    let options = Options::single().items_csv("item_number,title,topic,cost,quantity,sku\n1,Mug,Kitchen,950,40,A1\n");
    let Some(admin) = Admin::start("admin-delivery", options).await else { return };
    let note = "SKU,Description,Qty,Unit price\nA1,Mug blue,6,4.10\n";
    let delivery = "It is a delivery: the units are added, and prices stay";
    admin.visit("import", "Choose a file").await;
    admin.upload(note, "Say what this file is for").await;
    assert_eq!(admin.value("document.querySelector('.admin [name=purpose]').value").await, "");
    admin.looks_right("import-count-or-delivery").await;
    admin.type_into(&button(delivery), &ENTER.to_string()).await;
    admin.is_read("6 added to 40").await;
    admin.sees(VIEW, "Stock: \"Qty\", 6 units in all").await;
    admin.looks_right("import-delivery").await;
    admin.post("/v1/orders", super::basket("ada", 1, 2)).await;
    lose_first_answers(&admin).await;
    admin.imports("Add the delivery to 1 item", "The delivery was added to 1 item").await;
    admin.choose("Close").await;

    admin.upload(note, "Say what this file is for").await;
    admin.choose(delivery).await;
    admin.is_read("was added already").await;
    let mug = admin.get("/v1/items/1").await;
    assert_eq!((&mug["quantity"], &mug["cost"]), (&json!(44), &json!(950)));

    let export = admin.client.get(admin.cluster.front() + "/v1/items:export?prices=point").await.expect(200).text();
    admin.patch("/v1/items/1", json!({"cost": 1000})).await;
    admin.reload().await;
    admin.upload(&export, "Say what this file is for").await;
    admin
        .answers_question(
            "It is your full catalogue: all but the stock changes",
            "\"Mug\" has changed since the export",
        )
        .await;
    admin.choose("Leave these items as they are now").await;
    admin.is_read("There is nothing to import").await;
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_questions_about_the_rows_come_at_once_and_keep_them() {
    let options = Options::single().items_csv("item_number,title,topic,cost,quantity\n");
    let Some(admin) = Admin::start("admin-import-rows", options).await else { return };
    admin.visit("import", "Choose a file").await;
    admin.upload("Name,Price,Stock\n<b>Pin</b>,1 plus VAT,> 10\n<b>Pin</b>,2,3\nAwl,0,1\n", "Say how to read").await;
    assert_eq!(admin.value("document.querySelectorAll('.question').length").await, 3);
    assert!(!admin.text(VIEW).await.contains("--"), "the page has no command line");
    admin.looks_right("import-rows").await;
    for answer in ["Buyers pay these amounts", "Take the number alone", "They are separate items"] {
        admin.type_into(&format!(".question button[data-key^='{answer}']"), &ENTER.to_string()).await;
        admin.until(&format!("!document.querySelector(\".question button[data-key^='{answer}']\")")).await;
        admin.is_read("Columns").await;
    }
    admin.sees(VIEW, "Awl €0.00, 1 in stock, not on sale").await;
    admin.imports("Import 3 items", "Imported: 3 new").await;
    let pin = admin.get("/v1/items/1").await;
    assert_eq!((&pin["cost"], &pin["quantity"]), (&json!(100), &json!(10)));
    admin.has_no_errors().await;
}
