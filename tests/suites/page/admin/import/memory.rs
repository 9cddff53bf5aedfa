//! What the browser remembers of a reading for the next file with the same header, and what it must not.

use serde_json::{Value, json};
use tests::Options;

use super::workbook::workbook;
use crate::admin::{Admin, VIEW};

const REMEMBERED: &str = "This browser remembered";
const UNKNOWN: &str = "Give each column its meaning";

/// A price list whose header only the user understands.
fn list(rows: &str) -> String {
    format!("Věc,Kč,Sklad\n{rows}")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_reading_is_remembered_by_its_header_without_line_numbers_or_answers() {
    let options = Options::single().items_csv("item_number,title,topic,cost,quantity\n");
    let Some(admin) = Admin::start("admin-import-memory", options).await else { return };
    admin.visit("import", "Choose a file").await;
    admin.upload(&list(",gross,pieces\nBell,4,1.5\nDrum,5,2\n"), UNKNOWN).await;
    admin.gives_meanings(&[(1, "title"), (2, "price"), (3, "quantity")]).await;
    admin.answers_question("These rows are headings", "Round these quantities down").await;
    admin.answers_question("Round these quantities down", "Import 2 items").await;
    // A corrected file keeps the choices, although its heading has moved.
    admin.upload(&format!("Price list\n{}", list(",gross,pieces\nBell,4,1.5\nDrum,6,2\n")), "Drum €6.00").await;
    admin.imports_new(2, "remembers the reading").await;

    admin.reload().await;
    admin.upload(&list(",gross,pieces\nHarp,7,2.5\nHorn,8,1\n"), "Round these quantities down").await;
    admin.sees(VIEW, REMEMBERED).await;
    assert_eq!(admin.value("document.querySelectorAll('.question').length").await, 1);
    admin.looks_right("import-remembered").await;
    // The lines that were headings now have items.
    admin.upload_as("june.csv", list("Lute,7,2\nOboe,8,1\nTuba,9,1\n"), "Import 3 items").await;
    admin.upload_as("july.csv", list(",gross,pieces\nLute,7,2\nViola,,\n"), "other rows that may be headings").await;
    assert_eq!(admin.value("document.querySelector('[data-role=heading]')").await, Value::Null);
    admin.upload_as("other.csv", "Věc,Sklad,Kč\nLute,2,7\n", UNKNOWN).await;

    admin.patch("/v1/shop", json!({"name": "Another shop"})).await;
    admin.reload().await;
    admin.upload(&list("Lute,7,2\n"), UNKNOWN).await;
    admin.patch("/v1/shop", json!({"name": "Pioneer Books"})).await;
    admin.reload().await;
    admin.upload(&list("Lute,7,2\n"), REMEMBERED).await;
    admin.answers_question("Reset the reading", UNKNOWN).await;
    admin.reload().await;
    admin.upload(&list("Lute,7,2\n"), UNKNOWN).await;

    // That no column has the stock says nothing about a column that was empty.
    admin.upload("Name,Price,Regál,Sklad\nRice,2,5,\nOats,3,1,\n", "may be the stock").await;
    admin.answers_question("None of these: new items have 0 units", "Import 2 items").await;
    admin.imports_new(2, "remembers the reading").await;
    admin.upload("Name,Price,Regál,Sklad\nRye,2,5,40\nCorn,3,1,7\n", "\"Sklad\" may be the stock").await;

    let sheets = [("A", "Name,Price\nFig,1"), ("B", "Name,Price\nYam,2"), ("Old", "Name,Price\nKale,3")];
    admin.upload_as("a.xlsx", workbook(&sheets[..2]), "Only the sheet").await;
    admin.answers_question("Read all these sheets", "Import 2 items").await;
    admin.imports_new(2, "remembers the reading").await;
    admin.upload_as("b.xlsx", workbook(&sheets[..2]), "The store has 2 of these items already").await;
    admin.upload_as("c.xlsx", workbook(&sheets), "Only the sheet").await;

    let full = "localStorage.setItem('import-readings', '[null, {\"key\": 1}]');
        Storage.prototype.setItem = () => { throw new DOMException('', 'QuotaExceededError'); };";
    let blocked =
        "Object.defineProperty(window, 'localStorage', {get() { throw new DOMException('', 'SecurityError'); }})";
    for (storage, rows) in [(full, "Gong,1,1\nFife,2,2\n"), (blocked, "Kazoo,1,1\nSitar,2,2\n")] {
        admin.script(storage).await;
        admin.upload(&list(rows), UNKNOWN).await;
        admin.gives_meanings(&[(1, "title"), (2, "price"), (3, "quantity")]).await;
        admin.imports_new(2, "storage is full or blocked").await;
    }
    admin.has_no_errors().await;
}
