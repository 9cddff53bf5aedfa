//! The scan screen, with a scanner's real key events, and the steps that its tests share.

mod codes;
mod drafts;
mod everywhere;
mod fair;
mod item_page;
mod new_barcode;
mod till;
mod typing;

use cluster_layout::Right;
use serde_json::{Value, json};
use server_kit::security::token_file;
use tests::{Options, TestCluster};

use super::Admin;
use crate::browser::browser;

pub const RESULT: &str = ".scan-result";
pub const QUESTION: &str = ".scan-question";
const MUG_EAN: &str = "4006381333931";

impl Admin {
    /// Opens the scan screen with a token of these rights. Items 1 to 4 have codes, and 4 is hidden.
    async fn stockroom(name: &str, rights: &[Right]) -> Option<(Self, String)> {
        let browser = browser(name).await?;
        let (cluster, token) = TestCluster::start_after(name, Options::single().secure(), |cluster| {
            let file = &cluster.cluster.layout.roles.as_ref().unwrap().tokens;
            token_file::add(file, "stockroom", rights, None, None).unwrap()
        })
        .await;
        let admin = Self::new(browser, cluster);
        let items = json!([
            {"item_number": 1, "title": "Blue mug", "sku": "MUG-1", "barcode": MUG_EAN},
            {"item_number": 2, "title": "<b>Large</b> mug", "sku": "MUG-10", "barcode": "0012345678905"},
            {"item_number": 3, "title": "Teapot", "sku": "756022"},
            {"item_number": 4, "title": "Saucer", "sku": "42", "on_sale": false},
        ]);
        admin.post("/v1/items:batch", json!({"existing": "update", "items": items})).await;
        let counts = [1, 2, 3, 4].map(|item| json!({"item_number": item, "on_hand": 10}));
        admin.post("/v1/stock:batch", json!({"counts": counts, "overwrite": true})).await;
        admin.visit("count", "the right “stock”").await;
        admin.sign_in(&token).await;
        admin.sees(".scan-items", "Blue mug").await;
        Some((admin, token))
    }

    pub(super) async fn scan_all(&self, codes: &[&str]) {
        for code in codes {
            self.scan(code).await;
        }
    }

    /// Waits until the queue is empty and the draft has these items and units, the latest first.
    pub(super) async fn has_lines(&self, lines: &str) {
        let shown = "[...document.querySelectorAll('.scan-draft [data-line]')].map((one) => `${one.name.slice(5)}:${one.value}`).join(' ')";
        tests::eventually(&format!("the draft is {lines:?}"), || async {
            let found = self.value(&format!("document.querySelector('.scan-waiting')?.textContent + {shown}")).await;
            if found == lines { Ok(()) } else { Err(found.to_string()) }
        })
        .await;
    }

    /// Waits for a question, and scans the command code of an answer.
    pub(super) async fn answers(&self, question: &str, answer: &str) {
        self.sees(QUESTION, question).await;
        let number = format!(
            "[...document.querySelectorAll('.scan-question button')].find((one) => one.dataset.key.includes({answer:?})).firstChild.textContent"
        );
        self.scan(&format!("CMD.{}", self.value(&number).await.as_str().unwrap())).await;
    }

    /// Lists one unit each of this many items from number 101, as if each had been scanned, which would take minutes.
    async fn fill_draft(&self, mode: &str, items: usize) {
        let script = format!(
            "return Promise.all(['draft', 'lookup'].map((name) => import(new URL(`admin/scan/${{name}}.js`, document.querySelector('script[type=module]').src)))).then(async ([draft, lookup]) => {{
               const {{items, revision}} = await lookup.findByNumbers(Array.from({{length: {items}}}, (_, index) => 101 + index));
               draft.update((next) => items.forEach((item) => {{
                 next.entries.push({{id: String(item.item_number), mode: '{mode}', at: 'main', code: ''}});
                 draft.assign(next, next.entries.at(-1), lookup.seenAs(item, 'main', revision));
               }}));
             }})"
        );
        self.script(&script).await;
    }

    async fn on_hand(&self, items: &[u64]) -> Value {
        let mut units = Vec::new();
        for item in items {
            units.push(self.get(&format!("/v1/items/{item}/stock")).await["on_hand"].take());
        }
        units.into()
    }

    async fn sell_at_till(&self, item: u64, quantity: u64) {
        self.post("/v1/orders", json!({"lines": [{"item_number": item, "quantity": quantity}], "shipped": true})).await;
    }

    /// Until the next load of the page, a till sells a unit of an item just before each count reaches the store.
    async fn sell_before_each_count(&self, item: u64) {
        let script = format!(
            "const send = window.fetch;
             window.sold = 0;
             window.fetch = async (url, options) => {{
               if (options.body?.includes('\"if_on_')) {{
                 const body = JSON.stringify({{lines: [{{item_number: {item}, quantity: 1}}], shipped: true}});
                 const sale = await send('/v1/orders', {{method: 'POST', body, headers: {{...options.headers, 'idempotency-key': `till-${{window.sold}}`}}}});
                 window.sold += sale.ok;
               }}
               return send(url, options);
             }};"
        );
        self.script(&script).await;
    }
}
