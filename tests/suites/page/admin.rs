//! The Admin view, and the steps that its tests share.

mod access;
mod baskets;
mod blocked;
mod bulk;
mod bulk_pairs;
mod channels;
mod counter;
mod counting;
mod import;
mod items;
mod large;
mod loading;
mod looks;
mod navigation;
mod orders;
mod packing;
mod preorders;
mod product_form;
mod products;
mod questions;
mod reopening;
mod reports;
mod retention;
mod scan;
mod screen_pairs;
mod warehouse;
mod webhooks;

use std::{collections::HashMap, ops::Deref};

use reqwest::Method;
use serde_json::{Value, json};
use tests::{Client, Options, Request, TestCluster, eventually};

use crate::{
    browser::{Browser, DESKTOP, PHONE, Screen, browser},
    rules,
};

const ENTER: char = '\u{E007}';
/// End and Enter. WebDriver types at a scanner's speed, and a key that no scanner sends marks the text as a person's.
const TYPED_ENTER: &str = "\u{E010}\u{E007}";
const VIEW: &str = "#admin-view";
const DIALOG: &str = "#admin-dialog";
const SEARCH: &str = "#admin-search";
const HISTORY: &str = "[data-key=History]";

/// A browser and the store that it manages.
struct Admin {
    browser: Browser,
    cluster: TestCluster,
    client: Client,
}

impl Deref for Admin {
    type Target = Browser;

    fn deref(&self) -> &Browser {
        &self.browser
    }
}

impl Admin {
    fn new(browser: Browser, cluster: TestCluster) -> Self {
        Self { browser, cluster, client: Client::new() }
    }

    /// Starts a store that sells in euros. `None` without a browser.
    async fn start(name: &str, options: Options) -> Option<Self> {
        let admin = Self::new(browser(name).await?, TestCluster::start(name, options).await);
        admin.patch("/v1/shop", json!({"name": "Pioneer Books", "currency": "EUR"})).await;
        Some(admin)
    }

    async fn get(&self, path: &str) -> Value {
        self.client.get(self.cluster.front() + path).await.expect(200).json()
    }

    async fn post(&self, path: &str, body: Value) -> Value {
        self.write(Method::POST, path, body).await
    }

    async fn patch(&self, path: &str, body: Value) {
        self.write(Method::PATCH, path, body).await;
    }

    async fn write(&self, method: Method, path: &str, body: Value) -> Value {
        let mut request = Request::new(method, self.cluster.front() + path);
        if !body.is_null() {
            request = request.header("content-type", "application/json").body(body.to_string());
        }
        let answer = self.client.send(request).await;
        assert!(answer.status < 300, "{path}: {}", answer.text());
        answer.json()
    }

    /// Makes an order or a hold, and returns its id.
    async fn create(&self, path: &str, body: Value) -> String {
        self.post(path, body).await["id"].as_str().unwrap().to_owned()
    }

    /// Goes to an address of the admin, and waits until it shows `text`.
    async fn visit(&self, address: &str, text: &str) {
        self.script("document.querySelector('#admin-title')?.remove()").await;
        self.go(&format!("{}/#admin/{address}", self.cluster.front())).await;
        let is_loaded = "document.querySelector('#admin-title') && !document.querySelector('.panel[aria-busy]')";
        eventually(&format!("#admin/{address} is loaded"), || async {
            let shown = self.value(&format!("{is_loaded} || document.body.innerText")).await;
            if shown == true { Ok(()) } else { Err(shown.to_string()) }
        })
        .await;
        self.sees(VIEW, text).await;
    }

    async fn sign_in(&self, token: &str) {
        self.choose("Sign in").await;
        self.type_into("#token input", &format!("{token}{TYPED_ENTER}")).await;
        self.sees(VIEW, "Signed in as").await;
    }

    async fn reload(&self) {
        // The old page runs until the new one arrives, so it must keep its elements.
        self.script("window.isOldPage = true; location.reload()").await;
        self.until("!window.isOldPage && document.querySelector('#admin-title')").await;
    }

    /// Waits for a text as it is rendered, with single spaces between its parts.
    async fn sees(&self, css: &str, text: &str) {
        eventually(&format!("{css} shows {text:?}"), || async {
            let shown = self.value(&format!(r"document.querySelector({css:?})?.innerText.replace(/\s+/g, ' ')")).await;
            if shown.as_str().is_some_and(|shown| shown.contains(text)) { Ok(()) } else { Err(shown.to_string()) }
        })
        .await;
    }

    async fn sees_rows(&self, rows: usize) {
        self.until(&format!("document.querySelectorAll('.panel:not([aria-busy]) tbody tr').length === {rows}")).await;
    }

    async fn choose(&self, label: &str) {
        let css = button(label);
        self.until(&format!("document.querySelector({css:?})")).await;
        // WebDriver does not scroll to what is under the sticky header.
        self.script(&format!("document.querySelector({css:?}).scrollIntoView({{block: 'nearest'}})")).await;
        self.click(&css).await;
    }

    /// Chooses an entry of "More actions".
    async fn choose_more(&self, label: &str) {
        self.until(&format!("document.querySelector({:?})", button(label))).await;
        self.type_into(".menu summary", &ENTER.to_string()).await;
        self.choose(label).await;
    }

    /// Replaces the text of a field, and presses End, so that a later Enter does not make the text a scan.
    async fn fill(&self, name: &str, text: &str) {
        self.type_into(&format!(".admin [name={name}]"), &format!("\u{E009}a\u{E000}\u{E003}{text}\u{E010}")).await;
    }

    /// Chooses an option of a menu by its value.
    async fn select(&self, name: &str, value: &str) {
        let option = format!(".admin select[name='{name}'] option[value='{value}']");
        self.until(&format!("document.querySelector({option:?})")).await;
        self.script(&format!("document.querySelector({option:?}).parentElement.scrollIntoView({{block: 'center'}})"))
            .await;
        self.click(&option).await;
    }

    /// Checks the page on a desktop and on a dark phone, and saves pictures of both.
    async fn looks_right(&self, page: &str) {
        for (screen, scheme) in [(Screen { width: 375, ..PHONE }, "dark"), (DESKTOP, "light")] {
            self.set_screen(screen).await;
            self.set_media(&[("prefers-color-scheme", scheme), ("prefers-reduced-motion", "reduce")]).await;
            let name = format!("admin-{page}-{scheme}-{}.png", screen.name);
            self.picture(&name, false).await;
            rules::are_kept(self, &name).await;
        }
    }

    async fn search(&self, text: &str) {
        self.type_into(SEARCH, &format!("\u{E009}a\u{E000}{text}{TYPED_ENTER}")).await;
    }

    async fn submit(&self) {
        self.click("#admin-dialog [type=submit]").await;
    }

    /// Submits the form, which must succeed.
    async fn save(&self) {
        self.submit().await;
        self.form_closes().await;
    }

    async fn form_closes(&self) {
        eventually("the form closes", || async {
            let form = self.value("document.querySelector('dialog.admin')?.innerText").await;
            if form.is_null() { Ok(()) } else { Err(form.to_string()) }
        })
        .await;
    }

    async fn is_refused(&self, message: &str) {
        self.submit().await;
        self.sees(DIALOG, message).await;
    }

    /// The rows of the file that the browser saves.
    async fn download(&self, label: &str) -> Vec<HashMap<String, String>> {
        let folder = tempfile::tempdir().unwrap();
        self.download_into(folder.path()).await;
        self.choose(label).await;
        // It may take long, if it makes progress.
        let progress = "(document.querySelector('#admin-dialog')?.textContent ?? null)";
        while let shown @ Value::String(_) = self.value(progress).await {
            self.until(&format!("{progress} !== {shown}")).await;
        }
        let file = eventually("a CSV file", || async {
            let mut files = std::fs::read_dir(folder.path()).unwrap().map(|entry| entry.unwrap().path());
            let found = files.find(|path| path.extension().is_some_and(|extension| extension == "csv"));
            found.filter(|path| path.metadata().is_ok_and(|file| file.len() > 0)).ok_or("there is none")
        })
        .await;
        csv::Reader::from_path(file).unwrap().deserialize().map(Result::unwrap).collect()
    }

    /// Unlike [`Browser::is_content`], this allows refused requests.
    async fn has_no_errors(&self) {
        let mut complaints = self.complaints().await;
        complaints.retain(|line| !line.contains("Failed to load resource"));
        assert_eq!(complaints, [] as [String; 0]);
        assert_eq!(self.text("#errors").await, "");
    }
}

fn button(label: &str) -> String {
    format!(".admin button[data-key='{label}']")
}

fn basket(customer: &str, item: u64, quantity: u64) -> Value {
    json!({"customer": customer, "lines": [{"item_number": item, "quantity": quantity}]})
}
