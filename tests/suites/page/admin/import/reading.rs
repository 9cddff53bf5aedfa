//! Checking and correcting how a file is read: its columns, its sheets and its headings.

use cluster_layout::Right;
use serde_json::{Value, json};
use server_kit::security::token_file;
use tests::{Options, TestCluster};

use super::workbook::workbook;
use crate::{
    admin::{Admin, ENTER, TYPED_ENTER, VIEW, button},
    browser::browser,
};

const EMPTY: &str = "item_number,title,topic,cost,quantity\n";
const TAB: char = '\u{E004}';
/// No scanner sends this key, so it marks the text before it as typed.
const END: char = '\u{E010}';
const DOWN: char = '\u{E015}';
const FOCUSED: &str = "document.activeElement.name ?? document.activeElement.className";

impl Admin {
    /// These fields of the newest `count` items.
    async fn newest_items(&self, count: usize, fields: &[&str]) -> Value {
        let page = self.get("/v1/items?on_sale=any&limit=1000").await;
        let items = page["items"].as_array().unwrap();
        let of_item = |item: &Value| fields.iter().map(|field| item[field].clone()).collect::<Value>();
        items[items.len() - count..].iter().map(of_item).collect()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn any_column_gets_any_meaning() {
    let Some(admin) = Admin::start("admin-import-columns", Options::single().items_csv(EMPTY)).await else { return };
    admin.visit("import", "Choose a file").await;

    admin.upload("SKU,Name,Price,Stock\nU1,Urn,5,1\nU2,Jug,6,2\n", "Import 2 items").await;
    assert_eq!(admin.value("document.querySelector('.question, .reading[open], .recalled')").await, Value::Null);

    let two_titles =
        "ID,ARTICULO,PRECIO,ITEM\n1,Sierra fina,10,TALLER\n2,Lima plana,12,TALLER\n3,Pala,4,HUERTO\n4,Azada,6,HUERTO\n";
    admin.upload(two_titles, "may be the title").await;
    admin.answers_question("\"ARTICULO\" has the titles", "Sierra fina €10.00").await;
    admin.gives_meanings(&[(4, "topic")]).await;
    admin.imports_new(4, "").await;
    assert_eq!(admin.newest_items(1, &["title", "topic"]).await, json!([["Azada", "HUERTO"]]));

    admin.upload("Kód,Název,Cena,Sklad\nHR 01,Hrnek bílý,45,3\nTAC,Tác,80,2\n", "Give each column its meaning").await;
    admin.gives_meanings(&[(1, "sku"), (2, "title"), (4, "price"), (3, "price"), (4, "quantity")]).await;
    admin.imports_new(2, "").await;
    assert_eq!(admin.newest_items(1, &["sku", "title", "cost", "quantity"]).await, json!([["TAC", "Tác", 8000, 2]]));

    let parents =
        "nr1;Bezeichnung;ArtNr;Preis\n7-1;Band rot;7;2,50\n7-2;Band blau;7;2,50\n8-1;Knopf;NULL;1\n8-2;Haken;NULL;1\n";
    admin.upload(parents, "its values repeat").await;
    admin.gives_meanings(&[(1, "sku")]).await;
    admin.imports_new(4, "").await;
    assert_eq!(admin.newest_items(2, &["sku"]).await, json!([["8-1"], ["8-2"]]));

    admin.upload("sku,name,price,stock,parts\nBOX,Box,9,,ALE x 6\nALE,Ale,1,10,\n", "is \"ALE x 6\"").await;
    admin.upload("sku,name,price,stock,parts\nBOX,Box,9,,6 x ALE\nALE,Ale,1,10,\n", "a kit of 6 x ALE").await;

    let twice = "EAN,Name,Price\n2000000000053,Soap,2\n2000000000053,Soap,2\nnot known,Towel,4\nnot known,Sponge,6\n";
    admin.upload(twice, "duplicate").await;
    admin.answers_question("It is the same item, whose units count once", "Import 3 items").await;
    admin.imports_new(3, "").await;
    assert_eq!(admin.newest_items(3, &["barcode"]).await, json!([["2000000000053"], [null], [null]]));

    admin.upload("2000000000060,Wood drill 8 mm,3.50\n2000000000077,Chisel 12 mm,9.90\n", "Column 3 3.50 · 9.90").await;
    admin.gives_meanings(&[(2, "title"), (3, "price"), (1, "barcode")]).await;
    admin.imports_new(2, "not remembered, because no header").await;
    assert_eq!(
        admin.newest_items(2, &["title", "cost"]).await,
        json!([["Wood drill 8 mm", 350], ["Chisel 12 mm", 990]])
    );
    admin.upload("2000000000084,Mallet,40\n2000000000091,Clamp,12\n", "Give each column its meaning").await;

    admin
        .upload("Produits,Format,Prix\nCidre,Bouteille,4\n,Carton,21\nPoiré,Bouteille,5\n,Carton,27\n", "Produits")
        .await;
    admin.gives_meanings(&[(1, "title"), (2, "option:Format")]).await;
    admin.imports_new(4, "").await;
    assert_eq!(admin.newest_items(1, &["title", "options"]).await, json!([["Poiré - Carton", {"Format": "Carton"}]]));
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sheets_and_headings_are_chosen_and_stay_text() {
    let Some(admin) = Admin::start("admin-import-sheets", Options::single().items_csv(EMPTY)).await else { return };
    admin.visit("import", "Choose a file").await;

    let hostile = "<img src=x onerror=alert(1)>";
    let sheets = [
        ("all", "Name,Price,Stock\nOolong,3.5,4\nMate,3,6"),
        ("a=b!2", "Name,Price,Stock\nOn offer,0,0\nBeaker,8,2"),
        (hostile, "Name,Price,Stock\nLadle,1.5,9"),
        ("Notes", "Call the supplier"),
    ];
    admin.upload_as("shop.xlsx", workbook(&sheets), "Only the sheet \"all\" is read").await;
    admin.select("sheet", "sheet:a=b!2").await;
    admin.is_read("On offer · Beaker").await;
    admin.select("sheet", "all").await;
    admin.is_read("Left out Notes").await;
    admin.type_into("[aria-label='Heading: line 2 of \"a=b!2\"']", " ").await;
    admin.is_read("Import 4 items").await;
    admin.gives_meanings(&[(4, "topic")]).await;
    admin.looks_right("import-sheets").await;
    admin.imports_new(4, "").await;
    let expected = json!([["Oolong", "all"], ["Mate", "all"], ["Beaker", "a=b!2"], ["Ladle", hostile]]);
    assert_eq!(admin.newest_items(4, &["title", "topic"]).await, expected);

    let report = "Stock report\nParticulars,May 2026\n,Closing\n,Units\nRed ink,20\nBlue ink\nGold ink,7\nTotal,27";
    admin.upload_as("report.xlsx", workbook(&[("S", report)]), "Give each column its meaning").await;
    admin.gives_meanings(&[(1, "title"), (2, "quantity")]).await;
    admin.answers_question("These rows are headings", "Import 3 items").await;
    admin.imports_new(3, "").await;
    assert_eq!(
        admin.newest_items(3, &["title", "quantity"]).await,
        json!([["Red ink", 20], ["Blue ink", 0], ["Gold ink", 7]])
    );

    // The rule for groups also takes an item without values, until its box is cleared.
    admin.upload("Name,Stock\nBath,\nMat,3\nHook,4\nPlug,\nHall,\nRack,1\nLamp,2\n", "may be headings").await;
    admin.answers_question("These rows are headings", "Import 4 items").await;
    admin.type_into("[name=heading-5]", " ").await;
    admin.is_read("Import 5 items").await;
    admin.gives_meanings(&[(3, "topic")]).await;
    admin.imports_new(5, "").await;
    assert_eq!(
        admin.newest_items(3, &["title", "topic"]).await,
        json!([["Plug", "Bath"], ["Rack", "Hall"], ["Lamp", "Hall"]])
    );

    let odd =
        format!("{hostile},a=b,,Size,Size,__proto__,by --sheet\n{hostile},blue,4,1,2,P-1,7\nCap,red,5,3,4,P-2,8\n");
    admin.upload(&odd, "Columns").await;
    admin.gives_meanings(&[(1, "title")]).await;
    admin.sees(".question", "\"by --sheet\"").await;
    admin.gives_meanings(&[(2, "attribute:a-b"), (3, "price"), (4, "none"), (5, "quantity"), (6, "sku")]).await;
    admin.gives_meanings(&[(7, "attribute:by --sheet")]).await;
    admin.sees(VIEW, "Size (column 5) 2 · 4").await;
    admin.looks_right("import-odd-columns").await;
    admin.imports_new(2, "remembers").await;
    let fields = ["title", "attributes", "cost", "quantity", "sku"];
    assert_eq!(
        admin.newest_items(2, &fields).await[0],
        json!([hostile, {"a-b": "blue", "by --sheet": "7"}, 400, 2, "P-1"])
    );
    admin.upload(&odd, "This browser remembered").await;
    assert_eq!(
        admin.column_meanings().await,
        json!(["title", "attribute:a-b", "price", "none", "quantity", "sku", "attribute:by --sheet"])
    );
    assert_eq!(admin.value("document.querySelector('.import img')").await, Value::Null);
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn meanings_outlast_another_header_and_can_be_shared_by_sheets_or_name_a_location() {
    let Some(admin) = Admin::start("admin-import-meanings", Options::single().items_csv(EMPTY)).await else { return };
    admin.visit("import", "Choose a file").await;
    admin.upload("编号,品名,售价,2027\nA,绿茶,35,新\nB,红茶,30,旧\n", "Give each column its meaning").await;
    admin.gives_meanings(&[(1, "sku"), (2, "title"), (3, "price")]).await;
    admin.select("header_row", "1").await;
    admin.is_read("Import 2 items").await;
    assert_eq!(admin.column_meanings().await, json!(["sku", "title", "price", "none"]));

    let sheets = [("Jams", "SKU,Name,Price €,Stock\nJ,Plum,4,1"), ("Jars", "SKU,Name,Prices €,Stock\nG,Jar,2,3")];
    admin.upload_as("two.xlsx", workbook(&sheets), "Only the sheet").await;
    admin.answers_question("Read all these sheets", "disagree about the price").await;
    admin.answers_question("Each is the price in its own sheets", "Import 2 items").await;
    admin.imports_new(2, "").await;
    assert_eq!(admin.newest_items(2, &["cost"]).await, json!([[400], [200]]));

    admin.write(reqwest::Method::PUT, "/v1/locations/back", json!({"name": "Stockroom"})).await;
    admin.reload().await;
    admin.upload_as("rooms.csv", "SKU,Name,Price,Shop qty,Stockroom qty\nM,Mug,9,2,30\n", "Columns").await;
    admin.gives_meanings(&[(4, "quantity:main"), (5, "quantity:back")]).await;
    admin.is_read("2 in stock, 30 at back").await;
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_keyboard_corrects_a_reading_and_only_its_latest_preview_is_imported() {
    let Some(browser) = browser("admin-import-keys").await else { return };
    let options = Options::single().secure().items_csv(EMPTY);
    let (cluster, editor) = TestCluster::start_after("admin-import-keys", options, |cluster| {
        let tokens = &cluster.cluster.layout.roles.as_ref().unwrap().tokens;
        token_file::add(tokens, "editor", &[Right::Edit], None, None).unwrap()
    })
    .await;
    let admin = Admin::new(browser, cluster);
    admin.patch("/v1/shop", json!({"currency": "EUR"})).await;
    admin.visit("import", "you need a token").await;
    admin.sign_in(&editor).await;
    let rows: String = (1..=9).map(|n| format!("Vase {n},V{n},{n},1{n}\n")).collect();
    admin.upload(&format!("Věc,Kód,Nákup,Prodej\n{rows}"), "Give each column its meaning").await;

    // On its way to "Price", the arrow key passes "Title" and "SKU", which their columns must keep.
    admin.script("document.querySelector('[name=column-1]').focus()").await;
    for (column, steps) in [(1, 1), (2, 2), (3, 3)] {
        for _ in 0..steps {
            admin.press(DOWN).await;
            admin.is_read("Columns").await;
            assert_eq!(admin.value(FOCUSED).await, format!("column-{column}"));
        }
        admin.press(TAB).await;
    }
    assert_eq!(admin.column_meanings().await, json!(["title", "sku", "price", "none"]));
    admin.answers_question("None of these: new items have 0 units", "Vase 1 €1.00").await;
    assert_eq!(admin.value(FOCUSED).await, "stack import");

    let hold_previews = "const ask = window.fetch; window.previews = 0;
        const released = new Promise((resolve) => (window.release = resolve));
        window.fetch = async (url, options) => {
          if (String(url).includes('items:preview')) { previews += 1; await released; }
          return ask(url, options);
        };";
    admin.script(hold_previews).await;
    // A change stops an import that was confirmed and has not begun, and the old preview cannot be confirmed again.
    admin.type_into(&button("Import 9 items"), &ENTER.to_string()).await;
    admin.until("previews === 1").await;
    admin.select("column-4", "price").await;
    admin.type_into(&button("Import 9 items"), &ENTER.to_string()).await;
    admin.script("release()").await;
    admin.is_read("Vase 1 €11.00").await;
    assert!(!admin.text(VIEW).await.contains("Not imported yet"), "the old preview was not even compared");
    assert_eq!(admin.get("/v1/items").await["items"], json!([]));

    admin.type_into(".reading details summary", &format!("{ENTER}{TAB}nine{END}")).await;
    admin.type_into(&button("Import 9 items"), &ENTER.to_string()).await;
    assert_eq!(admin.value(FOCUSED).await, "heading-lines");
    admin.fill("heading-lines", &format!("9-10{TYPED_ENTER}")).await;
    admin.is_read("although they have numbers").await;
    assert_eq!(admin.value(FOCUSED).await, "heading-lines");
    admin.imports_new(7, "remembers").await;
    assert_eq!(admin.newest_items(1, &["sku", "cost"]).await, json!([["V7", 1700]]));
    assert_eq!(admin.value(FOCUSED).await, "file");
    admin.has_no_errors().await;
}
