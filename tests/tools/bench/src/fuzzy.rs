//! Fuzzy search and sorted lists in a large catalog: latency, memory, and the effect on buys.
//!
//! The titles are synthetic: a material, a kind, a size, and two of 50,000 invented words with Zipf-distributed
//! frequencies.

use std::{cell::Cell, convert::Infallible, time::Instant};

use ::tests::{Options, load::connection::Connection};
use anyhow::{bail, ensure};
use catalog_model::MAX_IMPORT;
use futures::future::try_join_all;
use plain_text::grouped;
use serde_json::{Value, json};

use crate::{
    drive::{Driver, RequestSpec},
    figure::{Bound, Figure},
    profiles::bytes_after_restart,
    report::Report,
    settings::Settings,
    store::Store,
    turns::alternate,
};

const MATERIALS: [&str; 8] =
    ["Diamond", "Silver", "Cotton", "Leather", "Walnut", "Ceramic", "Smørrebrød", "静岡県産緑茶"];
const KINDS: [&str; 7] = ["necklace", "T-Shirt", "bottle", "knife", "battery", "board", "ice cream spoon"];
const WORDS: f64 = 50_000.0;
const SAMPLES: u64 = 60;
/// The number of buyers, and also of searchers.
const CLIENTS: u32 = 16;

/// Makes a query from the words of an item.
type Query = fn(u64) -> String;

const SEARCHES: [(&str, Query); 8] = [
    ("one common word", |_| "silver".into()),
    ("a tag and a filler word", |item| format!("bottle+for+{}", word(item, 11))),
    ("a plural", |item| format!("{}+necklaces", word(item, 1))),
    ("a typo", |item| format!("dimond+{}x", word(item, 1))),
    ("joined words", |item| format!("tshirts+{}ml", size(item))),
    ("a word inside Japanese", |item| format!("%E7%B7%91%E8%8C%B6+{}", word(item, 1))),
    ("a part of a SKU", |item| format!("{item:07}")),
    ("nothing that exists", |item| format!("qqq{}+carpet", word(item, 1))),
];

const SORTS: [&str; 4] = ["cost", "-quantity", "title", "-title"];

/// A deterministic, uniformly distributed hash.
fn random(item: u64, salt: u64) -> u64 {
    let mixed = (item * 16 + salt).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    (mixed ^ (mixed >> 32)).wrapping_mul(0xd6e8_feb8_6659_fd93) >> 32
}

fn word(item: u64, salt: u64) -> String {
    let rank = WORDS.powf(random(item, salt) as f64 / f64::from(u32::MAX)) as u64;
    let syllable = |at: u64| {
        let choice = random(rank, at) as usize;
        [b"bcdfghklmnprstvz"[choice % 16], b"aeiou"[choice / 16 % 5]].map(char::from)
    };
    (0..3 + rank % 2).flat_map(syllable).collect()
}

fn size(item: u64) -> u64 {
    (random(item, 3) % 40 + 1) * 50
}

async fn start(name: &str, items: u64, programs: Option<std::path::PathBuf>) -> anyhow::Result<Store> {
    let (store, _) = Store::start_programs(name, 1, Options::new(), programs).await?;
    let row = |item: u64| {
        let (material, kind) = (MATERIALS[random(item, 4) as usize % 8], KINDS[random(item, 5) as usize % 7]);
        json!({
            "item_number": item, "title": format!("{material} {kind} {} {}, {} ml", word(item, 1), word(item, 2), size(item)),
            "topic": format!("Topic {}", random(item, 6) % 100), "cost": random(item, 7) % 100_000, "quantity": random(item, 8) % 50,
            "sku": format!("ART-{item:07}"), "barcode": format!("4{item:012}"), "attributes": {
                "vendor": word(item % 2000, 9), "tags": format!("{}, {}", word(item, 11), word(item, 12)),
                "author": format!("{} {}", word(item, 13), word(item, 14)),
            },
        })
    };
    for first in (2..=items).step_by(MAX_IMPORT) {
        let rows: Value = (first..=items).take(MAX_IMPORT).map(row).collect();
        store.post("/v1/items:batch", &json!({"items": rows}).to_string()).await?;
    }
    Ok(store)
}

/// Memory is compared with that of `--baseline`, if given.
pub async fn run(settings: &Settings, driver: &Driver, report: &mut Report) -> anyhow::Result<()> {
    let at = format!("{} items", grouped(settings.items));
    report.step(&format!("importing {at}"));
    let mut baseline = None;
    if let Some(folder) = &settings.baseline {
        let store = start("fuzzy-baseline", settings.items, Some(folder.canonicalize()?)).await?;
        baseline = Some(bytes_after_restart(&store).await? / 1e6);
    }
    let store = start("fuzzy", settings.items, None).await?;
    let memory = bytes_after_restart(&store).await? / 1e6;
    let figure = Figure::new(
        "fuzzy",
        "a replica with SKUs, barcodes, vendors, tags and authors, after a restart",
        &at,
        "MB",
        [memory],
    );
    report.add(match baseline {
        Some(baseline) => figure.beside("the baseline", [baseline], Some(Bound::AtMost(1.1))),
        None => figure,
    })?;
    store.until_idle().await?;

    let (address, count) = (store.front(), Cell::new(0));
    // Words repeat, so vary the page size to avoid cache hits.
    let search = |kind: usize| {
        let sample = count.replace(count.get() + 1);
        let (item, limit) = (random(sample, 10) % settings.items + 1, 100 - sample % SAMPLES);
        format!("/v1/items?match=fuzzy&sort=relevance&limit={limit}&q={}", SEARCHES[kind % SEARCHES.len()].1(item))
    };
    let mut connection = Connection::open(&address).await?;
    for (kind, (what, _)) in SEARCHES.iter().enumerate() {
        let times = miss_latencies(&mut connection, &address, (0..SAMPLES).map(|_| search(kind))).await?;
        report.add(
            Figure::new("fuzzy", format!("uncached ranked search for {what}"), &at, "ms", times)
                .bound(Bound::AtMost(20.0)),
        )?;
    }

    for sort in SORTS {
        let path = format!("/v1/items?sort={sort}&limit=");
        let times = miss_latencies(&mut connection, &address, (91..100).map(|limit| format!("{path}{limit}"))).await?;
        report.add(Figure::new("fuzzy", format!("uncached {path}N"), &at, "ms", times).bound(Bound::AtMost(200.0)))?;
    }
    let path = "/v1/items:summary?max_quantity=";
    let times = miss_latencies(&mut connection, &address, (91..100).map(|most| format!("{path}{most}"))).await?;
    report.add(Figure::new("fuzzy", format!("uncached {path}N"), &at, "ms", times))?;

    let sorted = |turn: usize| format!("/v1/items?sort={}&limit={}", SORTS[turn % SORTS.len()], 100 - turn % 60);
    let readers: [(&str, &dyn Fn(usize) -> String); 2] = [("searchers", &search), ("readers of sorted pages", &sorted)];
    for (who, path) in readers {
        // The store sheds expensive reads to protect orders, so a 503 is counted, and is no failure.
        let (answered, shed) = (Cell::new(0_u32), Cell::new(0_u32));
        let reader = async |mut turn: usize| -> anyhow::Result<Infallible> {
            let mut connection = Connection::open(&address).await?;
            loop {
                let request = format!("GET {} HTTP/1.1\r\nhost: {address}\r\n\r\n", path(turn));
                let response = connection.ask(request.as_bytes()).await?;
                ensure!(matches!(response.status, 200 | 503), "{}", String::from_utf8_lossy(response.body));
                answered.set(answered.get() + 1);
                shed.set(shed.get() + u32::from(response.status == 503));
                turn += 1;
            }
        };
        let buy = RequestSpec::get("/buy/1");
        let [beside, alone] = alternate(settings, async |side| {
            let sample = tokio::select! {
                sample = driver.run(&address, &buy, CLIENTS, 2) => sample,
                Err(error) = try_join_all((0..CLIENTS as usize).map(reader)), if side == 0 => bail!("a read failed: {error:#}"),
            };
            // Reads that still wait in the store must not slow the next sample.
            store.until_idle().await?;
            sample
        })
        .await?;
        let setting = format!("{CLIENTS} buyers, {at}");
        let figure = Figure::new("fuzzy", format!("buys beside {CLIENTS} {who}"), &setting, "/s", beside);
        report.add(figure.beside("without them", alone, Some(Bound::AtLeast(0.5))))?;
        report.step(&format!("{} of {} responses to the {who} were 503", shed.get(), answered.get()));
    }
    Ok(())
}

/// Sends the requests sequentially, and returns the latencies of the cache misses in milliseconds.
async fn miss_latencies(
    connection: &mut Connection,
    address: &str,
    paths: impl Iterator<Item = String>,
) -> anyhow::Result<Vec<f64>> {
    let mut times = Vec::new();
    for path in paths {
        let (request, began) = (format!("GET {path} HTTP/1.1\r\nhost: {address}\r\n\r\n"), Instant::now());
        let response = connection.ask(request.as_bytes()).await?;
        ensure!(response.status == 200, "{path}: {}", String::from_utf8_lossy(response.body));
        times.extend((response.hit != Some(true)).then(|| began.elapsed().as_secs_f64() * 1e3));
    }
    Ok(times)
}
