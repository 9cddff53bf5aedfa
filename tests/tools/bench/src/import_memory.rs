//! The memory of a replica at its peak during an import or the loading of its first items, and at rest afterwards.

use std::{fs, time::Duration};

use ::tests::Options;
use anyhow::{Context, ensure};
use catalog_model::MAX_IMPORT;
use plain_text::grouped;
use tokio::time::sleep;

use crate::{
    figure::{Bound, Figure},
    machine,
    report::Report,
    settings::Settings,
    store::Store,
};

/// The bytes of all texts of a described item, with the names of its options and attributes.
const TEXT_BYTES: usize = 420;
/// The targets are for so many bare items, and a fifth as many described ones.
const TARGET_ITEMS: u64 = 1_000_000;
/// An idle replica frees its buffers within this time.
const REST: Duration = Duration::from_secs(10);

pub async fn run(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    let with_text = format!("items with {TEXT_BYTES} bytes of text");
    for (kind, items, row, targets) in [
        ("bare items", settings.items, Some(bare as fn(u64) -> String), [Some(350.0), None]),
        ("bare items from the layout", settings.items, None, [Some(350.0), None]),
        (with_text.as_str(), settings.items / 5, Some(described), [Some(330.0), Some(230.0)]),
    ] {
        let at = format!("{} {kind}", grouped(items));
        report.step(&format!("importing {at}"));
        let store = match row {
            Some(row) => imported(items, row).await?,
            None => Store::start("import-memory", items, Options::new()).await?.0,
        };
        store.cluster.try_equal_hashes().await?;
        store.until_idle().await?;
        sleep(REST).await;
        for ((when, bytes), target) in ["peak", "at rest"].into_iter().zip(peak_and_now(&store)?).zip(targets) {
            let what = format!("memory of a replica, {kind}, {when}");
            let figure = Figure::new("import-memory", what, &at, "MB", [bytes / 1e6]);
            report.add(match target.filter(|_| settings.items == TARGET_ITEMS) {
                Some(most) => figure.bound(Bound::AtMost(most)),
                None => figure,
            })?;
        }
    }
    Ok(())
}

async fn imported(items: u64, row: fn(u64) -> String) -> anyhow::Result<Store> {
    let (store, _) = Store::start("import-memory", 1, Options::new()).await?;
    for first in (2..=items).step_by(MAX_IMPORT) {
        let rows: Vec<_> = (first..=items).take(MAX_IMPORT).map(row).collect();
        let response = store.post("/v1/items:batch", &format!(r#"{{"items": [{}]}}"#, rows.join(","))).await?;
        ensure!(response["added"] == rows.len(), "{response}");
    }
    Ok(store)
}

/// The most bytes that any replica has had, and the most that any has now. As in the other rows, shared pages count in
/// part.
fn peak_and_now(store: &Store) -> anyhow::Result<[f64; 2]> {
    let mut most = [0.0_f64; 2];
    for node in store.cluster.cluster.nodes().iter().filter(|node| node.starts_with("catalog-")) {
        let pid = store.pid(node)?;
        let now = machine::memory(&[pid])?;
        let status = fs::read_to_string(format!("/proc/{pid}/status"))?;
        let freed = bytes_of(&status, "VmHWM:")? - bytes_of(&status, "VmRSS:")?;
        most = [most[0].max(now + freed), most[1].max(now)];
    }
    Ok(most)
}

fn bytes_of(status: &str, field: &str) -> anyhow::Result<f64> {
    let kibibytes = status.lines().find_map(|line| line.strip_prefix(field)?.trim().strip_suffix(" kB"));
    Ok(kibibytes.with_context(|| format!("a process has no {field}"))?.parse::<f64>()? * 1024.0)
}

fn bare(item: u64) -> String {
    let topic = item % 100;
    format!(
        r#"{{"item_number": {item}, "title": "A book of some length: {item}", "topic": "Topic_{topic}",
        "cost": 50, "quantity": 1000}}"#
    )
}

/// One of four variants of a product, with a SKU, a barcode, an option and four attributes.
fn described(item: u64) -> String {
    let texts = [
        format!("A shirt of some colour: {}", item / 4),
        format!("Topic_{}", item / 4 % 100),
        format!("SHIRT-{item}"),
        format!("4{item:012}"),
        format!("shirt-{}", item / 4),
        ["S", "M", "L", "XL"][item as usize % 4].to_owned(),
        format!("https://shop.example/images/shirt-{item}.jpg"),
        "cotton, summer".to_owned(),
        format!("Vendor {}", item / 4 % 50),
    ];
    let names = ["Size", "description", "image", "tags", "vendor"];
    let left = TEXT_BYTES - texts.concat().len() - names.concat().len();
    let [title, topic, sku, barcode, product, size, image, tags, vendor] = texts;
    format!(
        r#"{{"item_number": {item}, "title": "{title}", "topic": "{topic}", "cost": 50, "quantity": 1000,
        "sku": "{sku}", "barcode": "{barcode}", "product": "{product}", "options": {{"Size": "{size}"}},
        "attributes": {{"description": "{item:x<left$}", "image": "{image}", "tags": "{tags}", "vendor": "{vendor}"}}}}"#
    )
}
