//! Undoing an import: at once, after a reload, after a lost response, from a downloaded file, and without a storage.

use serde_json::{Value, json};
use tests::{Options, eventually};

use crate::{
    admin::{Admin, DIALOG, VIEW, basket},
    shop::lose_first_answers,
};

const SHOP: &str = "item_number,title,topic,cost,quantity,sku\n1,Mug,Kitchen,1000,40,A\n2,Pot,Kitchen,2000,10,B\n";
const WRONG: &str = "SKU,Name,Price,Stock\nA,Mug,6,250\nB,<b>Big</b> pot,7,10\nC,Jug,3,5\n";

impl Admin {
    async fn catalogue(&self) -> Value {
        let page = self.get("/v1/items?on_sale=any&read=linearizable").await;
        let of_item = |item: &Value| json!([item["title"], item["cost"], item["quantity"]]);
        page["items"].as_array().unwrap().iter().map(of_item).collect()
    }

    async fn previews_the_wrong_file(&self) {
        self.visit("import", "Choose a file").await;
        self.upload(WRONG, "Say what this file is for").await;
        self.answers_question("It is your full catalogue, with a count", "Import 3 items").await;
    }

    async fn confirms_the_undo(&self, plan: &str) {
        self.sees(DIALOG, plan).await;
        self.choose("Undo the import").await;
        self.sees(DIALOG, "The import is taken back").await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_import_is_undone_after_a_reload_and_later_changes_stay() {
    let Some(admin) = Admin::start("admin-import-undo", Options::single().items_csv(SHOP)).await else { return };
    admin.previews_the_wrong_file().await;
    admin.imports("Import 3 items", "Imported: 1 new, 2 changed").await;
    admin.post("/v1/orders", basket("ada", 1, 5)).await;
    admin.patch("/v1/items/2", json!({"cost": 800})).await;
    admin.reload().await;
    admin.sees(VIEW, "Earlier imports").await;
    admin.looks_right("import-earlier").await;
    admin.choose("Undo").await;
    admin.sees(DIALOG, "stock 245 → 35").await;
    admin.sees(DIALOG, "because they have changed since: 1").await;
    admin.looks_right("import-undo").await;
    assert_eq!(admin.catalogue().await[0], json!(["Mug", 600, 245]));
    lose_first_answers(&admin).await;
    admin.confirms_the_undo("Items withdrawn for good: 1").await;
    admin.looks_right("import-undone").await;
    assert_eq!(admin.catalogue().await, json!([["Mug", 1000, 35], ["Pot", 800, 10]]));
    admin.choose("Close").await;
    admin.sees(VIEW, "Undone").await;
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_import_whose_tab_was_closed_before_an_answer_is_undone() {
    let Some(admin) = Admin::start("admin-import-undo-cut", Options::single().items_csv(SHOP)).await else { return };
    let before = admin.catalogue().await;
    admin.previews_the_wrong_file().await;
    let hang = "const ask = window.fetch; window.addEventListener = () => {};
        window.fetch = async (url, options) => {
          const answer = await ask(url, options);
          return String(url).endsWith('stock:batch') ? new Promise(() => (window.hangs = true)) : answer;
        };";
    admin.script(hang).await;
    admin.imports("Import 3 items", "0 of").await;
    admin.until("window.hangs").await;
    admin.reload().await;
    assert_eq!(admin.catalogue().await[0], json!(["Mug", 1000, 250]));
    admin.choose("Undo").await;
    admin.confirms_the_undo("sent again first").await;
    assert_eq!(admin.catalogue().await, before);
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_browser_without_storage_says_so_first_and_its_undo_file_works_only_in_its_store() {
    let Some(admin) = Admin::start("admin-import-undo-file", Options::single().items_csv(SHOP)).await else { return };
    let before = admin.catalogue().await;
    admin.before_each_page("IDBFactory.prototype.open = () => { throw new DOMException('', 'SecurityError'); }").await;
    admin.visit("items", "Mug").await;
    admin.reload().await;
    admin.previews_the_wrong_file().await;
    admin.sees(VIEW, "cannot keep the undo").await;
    admin.imports("Import 3 items", "could not save the undo").await;
    let folder = tempfile::tempdir().unwrap();
    admin.download_into(folder.path()).await;
    admin.choose("Download the undo file").await;
    let path = folder.path().join("my items.csv.undo");
    let is_whole = |text: &String| text.matches("\"done\"").count() == 3;
    let file = eventually("the undo file", || async {
        std::fs::read_to_string(&path).ok().filter(is_whole).ok_or("there is none")
    })
    .await;
    admin.reload().await;

    let changes = serde_json::from_str::<Value>(file.lines().next().unwrap()).unwrap()["position"]["changes"].clone();
    admin.upload_as("other.undo", file.replace(changes.as_str().unwrap(), "c00000001-1"), "another store").await;
    admin.type_into("#import-file", path.to_str().unwrap()).await;
    admin.confirms_the_undo("Prices that rise: 2").await;
    assert_eq!(admin.catalogue().await, before);
    admin.has_no_errors().await;
}
