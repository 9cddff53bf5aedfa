//! On every screen and in every dialog, whatever has the focus, a scan is never typed into the wrong field, never lost,
//! and never submits. The test fails if the page's code opens a dialog that it has not visited.

use std::{collections::BTreeSet, path::Path};

use cluster_layout::Right;
use reqwest::Method;
use serde_json::{Value, json};
use server_kit::security::token_file;
use tests::{
    Options, TestCluster, eventually,
    receiver::{Reaction, Receiver},
};

use crate::{
    admin::{Admin, DIALOG, VIEW, basket},
    browser::browser,
};

/// The calls that open a dialog.
const OPENERS: [&str; 4] = ["openDialog(", "openForm(", "openLineForm(", "openQuestion("];

/// Watches the page. A control's kind is its name without digits, or else its style, so that a table's rows are tried
/// once.
const PROBE: &str = r#"
const probe = (window.probe = { effects: [], scans: 0 });
const showModal = HTMLDialogElement.prototype.showModal;
HTMLDialogElement.prototype.showModal = function () {
  sessionStorage.openers = (sessionStorage.openers ?? '') + new Error().stack;
  showModal.call(this);
};
const send = window.fetch;
window.fetch = (url, options) => {
  if ((options?.method ?? 'GET') !== 'GET') probe.effects.push(`${options.method} ${url}`);
  return send(url, options);
};
for (const type of ['click', 'submit']) addEventListener(type, () => probe.effects.push(type), true);

const scope = () => document.querySelector('dialog[open]') ?? document.body;
const all = (css) => [...scope().querySelectorAll(css)].filter((one) => one.checkVisibility() && !one.matches(':disabled'));
const controls = () => all('input, select, textarea, button, a, summary, [tabindex="0"]');
const kindOf = (one) => `${one.tagName} ${one.type ?? ''} ${one.name || one.className}`.replace(/\d+/g, '');
const stateOf = (one) => JSON.stringify([one.value, one.checked, one.validity.badInput]);
const isForCodes = (one) => one.matches('#admin-search[type=search], [name=sku], [name=barcode], [name=item], [name=find]')
  || /^(Reference|Tracking number)$/.test(one.labels[0]?.textContent);

probe.kinds = () => ['nothing', ...new Set(controls().map(kindOf))];
probe.prepare = (kind) => {
  const control = controls().find((one) => kindOf(one) === kind);
  if (!control && kind !== 'nothing') return null;
  if (control) control.focus();
  else document.activeElement.blur();
  probe.effects = [];
  probe.scope = scope();
  probe.hasSearch = all('[role=search]').length > 0;
  probe.states = all('input, select, textarea').map((one) => [one, stateOf(one)]);
  // The first letter would choose another option, the space would press a button, and the slash is a shortcut.
  const letter = [...(control?.options ?? [])].find((option) => !option.selected)?.text[0] ?? 'Z';
  return (probe.code = `${letter}1 /${(probe.scans += 1)}`);
};
probe.isShown = () => scope().innerText.includes(`“${probe.code}”`) || all('input').some((one) => isForCodes(one) && one.value === probe.code);
probe.faults = () => [
  ...probe.effects,
  ...(scope() === probe.scope ? [] : ['a dialog opened or closed']),
  ...probe.states.filter(([one, state]) => stateOf(one) !== state && !(isForCodes(one) && one.value === probe.code))
    .map(([one]) => `${kindOf(one)} became ${stateOf(one)}`),
];
"#;

/// Adds `file:line` for each call in `folder` that opens a dialog.
fn find_openers(folder: &Path, prefix: &str, found: &mut BTreeSet<String>) {
    for entry in std::fs::read_dir(folder).unwrap().map(Result::unwrap) {
        let name = format!("{prefix}/{}", entry.file_name().display());
        if entry.path().is_dir() {
            find_openers(&entry.path(), &name, found);
            continue;
        }
        for (index, line) in std::fs::read_to_string(entry.path()).unwrap().lines().enumerate() {
            if OPENERS.iter().any(|call| line.contains(call)) && !line.starts_with("export function") {
                found.insert(format!("{name}:{}:", index + 1));
            }
        }
    }
}

impl Admin {
    /// Scans with the focus on one kind of control, and checks the three rules.
    async fn scan_at(&self, place: &str, kind: &Value) {
        let code = eventually(&format!("{place} has {kind}"), || async {
            self.value(&format!("probe.prepare({kind})")).await.as_str().map(str::to_owned).ok_or("it has not")
        })
        .await;
        self.scan(&code).await;
        eventually(&format!("{place} shows a scan at {kind}"), || async {
            let seen = self.value("[probe.isShown(), probe.faults()]").await;
            assert_eq!(seen[1], json!([]), "{place}, with the focus on {kind}");
            if seen[0] == true { Ok(()) } else { Err("it is lost") }
        })
        .await;
    }

    /// Draws a screen afresh. The address is a new one, so that the search of an earlier scan cannot lead away from it.
    async fn redraw(&self, address: &str) {
        let separator = if address.contains('?') { '&' } else { '?' };
        let script = format!(
            "document.querySelector('#admin-title')?.remove();
             history.replaceState(null, '', '#admin/{address}{separator}after-scan=' + probe.scans);
             dispatchEvent(new HashChangeEvent('hashchange'));"
        );
        self.script(&script).await;
        self.until("document.querySelector('#admin-title') && !document.querySelector('#admin-view [aria-busy]')")
            .await;
    }

    async fn scan_all_over_screen(&self, address: &str) {
        self.redraw(address).await;
        for kind in self.value("probe.kinds()").await.as_array().unwrap() {
            self.scan_at(address, kind).await;
            // A search has filtered or left the screen.
            if self.value("probe.hasSearch").await == true {
                self.redraw(address).await;
            }
        }
        self.script("document.querySelector('.unused-scans button')?.click()").await;
    }

    async fn scan_all_over_dialog(&self) {
        self.until("document.querySelector('dialog[open]')").await;
        let title = self.text("dialog[open] h2").await;
        self.script("document.querySelectorAll('dialog[open] details').forEach((one) => (one.open = true))").await;
        for kind in self.value("probe.kinds()").await.as_array().unwrap() {
            self.scan_at(&title, kind).await;
        }
    }

    /// Presses a button, even one in a closed menu.
    async fn open_with(&self, label: &str) {
        let button = format!("document.querySelector(\"#admin-view button[data-key='{label}']\")");
        self.until(&button).await;
        self.script(&format!("{button}.click()")).await;
    }

    async fn close_dialog(&self) {
        self.script("document.querySelector('dialog[open]').close()").await;
    }

    async fn scan_all_over_dialogs(&self, buttons: &[&str]) {
        for label in buttons {
            self.open_with(label).await;
            self.scan_all_over_dialog().await;
            self.close_dialog().await;
        }
    }

    /// Gives the store what each form needs. Returns the address of an order with units that are shipped and to ship.
    async fn furnish(&self, receiver: &Receiver) -> String {
        let shop = json!({"currency": "EUR", "shipments": true, "erase_after_days": 400, "confirm_erasure": true});
        self.patch("/v1/shop", shop).await;
        self.write(Method::PUT, "/v1/locations/north", json!({"name": "North", "sells": "always"})).await;
        self.patch("/v1/items/1", json!({"add_quantity": 9, "location": "north"})).await;
        self.patch("/v1/items/1", json!({"sku": "ONE", "product": "book", "options": {"Cover": "Hard"}})).await;
        self.patch("/v1/items/1", json!({"add_quantity": 3, "promised": true, "location": "main"})).await;
        self.patch("/v1/items/3", json!({"opens_at": "2999-01-01T00:00:00Z"})).await;
        let kit = json!({"title": "Pair", "topic": "Sets", "cost": 90, "parts": [{"sku": "ONE", "quantity": 2}]});
        self.post("/v1/items", kit).await;
        self.post("/v1/holds", basket("bob", 2, 1)).await;
        self.post("/v1/webhooks", json!({"url": receiver.url("/hook"), "types": ["order.*"]})).await;
        let lines = json!([{"item_number": 1, "quantity": 3}, {"item_number": 8, "quantity": 1}]);
        let order = format!("orders/{}", self.create("/v1/orders", json!({"customer": "ada", "lines": lines})).await);
        self.post(&format!("/v1/{order}/shipments"), json!({"lines": [{"item_number": 1, "quantity": 1}]})).await;
        order
    }
}

/// Starts a store with everything that has a form, and signs in with all rights.
async fn start(name: &str, receiver: &Receiver) -> Option<(Admin, String)> {
    let browser = browser(name).await?;
    let options = Options::single().secure().webhooks_to(&receiver.address);
    let (cluster, token) = TestCluster::start_after(name, options, |cluster| {
        let file = &cluster.cluster.layout.roles.as_ref().unwrap().tokens;
        token_file::add(file, "owner", &[Right::Read, Right::Buy, Right::Edit, Right::Operate], None, None).unwrap()
    })
    .await;
    let admin = Admin::new(browser, cluster);
    let order = admin.furnish(receiver).await;
    admin.before_each_page(PROBE).await;
    admin.visit("orders", "you need a token").await;
    admin.choose("Sign in").await;
    admin.scan_all_over_dialog().await;
    admin.close_dialog().await;
    admin.sign_in(&token).await;
    Some((admin, order))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_scan_is_safe_on_every_screen() {
    let receiver = Receiver::start(|_| Reaction::Status(200)).await;
    let Some((admin, order)) = start("scan-screens", &receiver).await else { return };
    let sections = admin.value("[...document.querySelectorAll('.sidebar a')].map((one) => one.hash.slice(7))").await;
    let sections = sections.as_array().unwrap().iter().filter_map(Value::as_str).filter(|path| *path != "count");
    let station = order.replace("orders/", "pack/") + "?location=main";
    let others = [
        "items/1",
        "reports/stock",
        &order,
        &station,
        "pack/pick-list",
        "pack/slips",
        "count?location=main",
        "count?sheet=commands",
    ];
    for address in sections.chain(others) {
        admin.scan_all_over_screen(address).await;
    }
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_scan_is_safe_in_every_dialog() {
    let receiver = Receiver::start(|_| Reaction::Status(200)).await;
    let Some((admin, order)) = start("scan-dialogs", &receiver).await else { return };
    let shipping = ["Ship", "Change location", "Edit reference", "Cancel shipment"];
    let dialogs: [(&str, &[&str]); 11] = [
        ("items", &["Add kit", "Add product"]),
        ("items/1", &["Receive", "Count", "Write off", "Transfer", "Promise", "Take promise back"]),
        ("items/1", &["Edit", "Edit variant", "Limited sale", "Withdraw"]),
        ("items/3", &["Open now"]),
        ("items/8", &["Edit parts"]),
        ("orders", &["New order"]),
        (&order, &shipping),
        (&order, &["Return items", "Refund", "Cancel order", "Erase personal data"]),
        ("holds", &["Release", "Release all"]),
        ("settings", &["Edit", "Add location", "Remove", "Turn off", "Set period"]),
        ("webhooks", &["Add webhook", "Replay or skip", "Remove"]),
    ];
    for (address, buttons) in dialogs {
        admin.redraw(address).await;
        admin.scan_all_over_dialogs(buttons).await;
    }
    dialogs_that_follow_others(&admin).await;
    dialog_of_an_undo(&admin).await;
    dialogs_of_a_bulk_change(&admin).await;
    dialog_of_a_closed_store(&admin).await;

    let mut unvisited = BTreeSet::new();
    find_openers(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../frontend/page/admin"), "/admin", &mut unvisited);
    assert!(unvisited.len() > 30, "{unvisited:?}");
    let stacks = admin.value("sessionStorage.openers").await;
    unvisited.retain(|call| !stacks.as_str().unwrap().contains(call));
    assert!(unvisited.is_empty(), "this test must also open the dialogs of {unvisited:?}");
    admin.has_no_errors().await;
}

async fn dialog_of_an_undo(admin: &Admin) {
    admin.redraw("import").await;
    admin.upload("SKU,Name,Price\nZ,Zither,90\n", "Import 1 item").await;
    admin.imports("Import 1 item", "Imported: 1 new").await;
    admin.close_dialog().await;
    admin.open_with("Undo").await;
    admin.sees(DIALOG, "Items withdrawn for good: 1").await;
    admin.scan_all_over_dialog().await;
    admin.close_dialog().await;
}

async fn dialogs_that_follow_others(admin: &Admin) {
    admin.open_with("New secret").await;
    admin.scan_all_over_dialog().await;
    admin.submit().await;
    admin.sees(DIALOG, "Signing secret").await;
    admin.scan_all_over_dialog().await;

    admin.patch("/v1/items/5", json!({"cost": 0, "on_sale": false})).await;
    admin.redraw("items/5").await;
    admin.open_with("Edit").await;
    admin.click("[name=on_sale]").await;
    admin.is_asked("What does it cost?").await;
    admin.scan_all_over_dialog().await;
    admin.choose("Go back").await;
    admin.sees(DIALOG, "was not saved").await;
    admin.close_dialog().await;

    admin.redraw("settings").await;
    admin.open_with("Set period").await;
    admin.fill("erase_after_days", "30").await;
    admin.close_gate("true").await;
    admin.submit().await;
    admin.sees(DIALOG, "Orders to erase").await;
    admin.scan_all_over_dialog().await;
    admin.open_gate().await;
    admin.sees(DIALOG, "Erase personal data after").await;
    admin.scan_all_over_dialog().await;

    admin.redraw("orders").await;
    admin.open_with("New order").await;
    admin.scan("ONE").await;
    admin.sees(DIALOG, "1 ×").await;
    admin.scan_all_over_dialog().await;
    admin.close_dialog().await;
    admin.close_gate("true").await;
    admin.open_with("Download CSV").await;
    admin.scan_all_over_dialog().await;
    admin.close_dialog().await;
    admin.open_gate().await;

    admin.redraw("count?location=main").await;
    admin.scan("4006381333931").await;
    admin.answers("4006381333931", "Give it to an item").await;
    admin.scan_all_over_dialog().await;
}

async fn dialog_of_a_closed_store(admin: &Admin) {
    let backup = admin.cluster.data("shop.backup");
    admin.cluster.ctl(&["backup", backup.to_str().unwrap()]).await;
    admin.cluster.replace_with(&backup).await.unwrap();
    admin.reload().await;
    admin.visit("orders", "The store is closed after a restore").await;
    admin.choose("Reopen the store").await;
    admin.scan_all_over_dialog().await;
}

async fn dialogs_of_a_bulk_change(admin: &Admin) {
    admin.redraw("items").await;
    admin.open_with("Select this page").await;
    admin.open_with("Change price").await;
    admin.scan_all_over_dialog().await;
    admin.fill("percent", "+50").await;
    admin.submit().await;
    admin.sees(DIALOG, "Back").await;
    admin.scan_all_over_dialog().await;
    admin.close_gate("url === '/v1/items:batch'").await;
    admin.click("#admin-dialog .primary").await;
    admin.until("atGate > 0").await;
    admin.scan_all_over_dialog().await;

    admin.reload().await;
    admin.sees(VIEW, "Not finished").await;
    admin.open_with("Select this page").await;
    admin.scan_all_over_dialogs(&["Change price", "Dismiss"]).await;
}
