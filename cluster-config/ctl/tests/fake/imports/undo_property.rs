//! Seeded catalogues, files and options. An import and its undo leave every earlier item as it was, and no added item
//! on sale. With sales and counts in between, the undo never offers a unit that does not exist. Both are killed at
//! seeded requests.

use std::{collections::BTreeMap, fs, process::Stdio};

use rand::{
    RngExt, SeedableRng,
    rngs::StdRng,
    seq::{IndexedRandom, SliceRandom},
};
use serde_json::Value;

use super::guesses::import;
use crate::{desk::Desk, fake_store::Reply, program, run, until};

const ITEMS: u64 = 8;
const PURPOSES: [&str; 7] = [
    "--existing keep",
    "--existing prices",
    "--existing prices --stock set",
    "--stock set",
    "--stock add",
    "--existing update --stock keep",
    "--existing update --stock set",
];
const ANSWERS: &str = "--column title=Name --column price=Price --changed-items overwrite --count on-shelf";

/// A table of the items with these ids. The first two exchange their SKUs if `swaps_skus`.
fn table(random: &mut StdRng, ids: &[u64], swaps_skus: bool, has_locations: bool) -> String {
    let mut skus = ids.to_vec();
    if swaps_skus {
        skus[..2].reverse();
    }
    let stock_columns = if has_locations { "on_hand:main,on_hand:north" } else { "Stock" };
    let mut text = format!("ID,SKU,Name,Price,Category,Published,Description,{stock_columns}\n");
    for (id, sku) in ids.iter().zip(skus) {
        let mut one_of = |values: &[&'static str]| *values.choose(random).unwrap();
        let cells = [
            one_of(&["0", "2.50", "9", "30", ""]),
            one_of(&["Tea", "Pots"]),
            one_of(&["yes", "yes", "no"]),
            one_of(&["", "Fine", "Rare"]),
        ];
        let title = one_of(&["Thing", "THING"]);
        let stock: Vec<_> = (0..=u8::from(has_locations)).map(|_| random.random_range(0..20).to_string()).collect();
        text += &format!("{id},S{sku},{title} {id},{},{}\n", cells.join(","), stock.join(","));
    }
    text
}

/// All items with their stock, without what says when they last changed.
fn items(desk: &Desk) -> BTreeMap<u64, Value> {
    let url = format!("http://{}/v1/items?stock=true&on_sale=any", desk.store.address);
    let read = async { reqwest::Client::builder().no_proxy().build()?.get(url).send().await?.bytes().await };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let page: Value = serde_json::from_slice(&runtime.block_on(read).unwrap()).unwrap();
    let by_number = |mut item: Value| {
        item.as_object_mut().unwrap().remove("revision");
        (item["item_number"].as_u64().unwrap(), item)
    };
    page["items"].as_array().unwrap().iter().cloned().map(by_number).collect()
}

/// Runs a command, and kills it if it gets to its write with this index, whose effect is as `reply` says. Returns
/// its exit status if it has ended by itself.
fn run_or_kill(desk: &Desk, line: &str, write: usize, reply: Reply) -> Option<i32> {
    let served = (0..write).flat_map(|_| [Reply::ServeReads, Reply::Serve]);
    desk.store.reply_with(served.chain([Reply::ServeReads, reply, Reply::Refuse(503, "unavailable", Some("40"))]));
    let mut command = program();
    command.current_dir(&desk.folder).args(["-a", &desk.store.address, "--timeout", "90"]).args(line.split(' '));
    let mut child = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    until("it ends or waits", || child.try_wait().unwrap().is_some() || desk.store.state().replies.is_empty());
    child.kill().unwrap();
    let status = child.wait().unwrap();
    assert_ne!(status.code(), Some(2), "{line}");
    desk.store.state().replies.clear();
    status.code()
}

fn run_with_a_kill(desk: &Desk, line: &str, random: &mut StdRng) -> Option<i32> {
    let reply = if random.random() { Reply::LoseAnswer } else { Reply::Refuse(503, "outcome-unknown", None) };
    run_or_kill(desk, line, random.random_range(0..5), reply)
}

/// Sells, holds and counts items. `real` follows the units that exist of each, which a count reveals.
fn trade(desk: &Desk, random: &mut StdRng, real: &mut BTreeMap<u64, i64>) {
    for _ in 0..6 {
        let number = random.random_range(1..=ITEMS);
        let units = random.random_range(1..12);
        let succeeds = |line: String| run(&desk.store, &line).status == 0;
        match random.random_range(0..5) {
            0 if succeeds(format!("set-stock {number} {units} --overwrite")) => _ = real.insert(number, units),
            1 => _ = succeeds(format!("hold {number}x{units}")),
            2.. if succeeds(format!("buy {number}x{units}")) => *real.get_mut(&number).unwrap() -= units,
            _ => {}
        }
    }
}

/// Returns whether the import has changed anything.
fn check(seed: u64, trades: bool) -> bool {
    let random = &mut StdRng::seed_from_u64(seed);
    let has_locations = !trades && random.random_ratio(1, 3);
    let desk = Desk::with("");
    let mut ids: Vec<_> = (1..=ITEMS).collect();
    import(&desk.store, &table(random, &ids, false, has_locations), "").expect(0);
    run(&desk.store, &format!("shop --shipments {}", if random.random() { "yes" } else { "no" })).expect(0);
    let before = items(&desk);

    ids.shuffle(random);
    ids.truncate(random.random_range(3..=ids.len()));
    ids.extend(ITEMS + 1..ITEMS + random.random_range(1..4));
    let purpose = PURPOSES[seed as usize % PURPOSES.len()];
    let swaps_skus = purpose.contains("update") && random.random();
    let file = table(random, &ids, swaps_skus, has_locations);
    fs::write(desk.folder.path().join("items"), &file).unwrap();
    let answers = if purpose.contains("add") { "--column title=Name" } else { ANSWERS };
    let line = format!("import items {purpose} {answers} --bad-rows skip");
    if run_with_a_kill(&desk, &line, random).is_none() && random.random() {
        run_with_a_kill(&desk, &line, random);
    }
    let imported = items(&desk);
    let mut real = before.iter().map(|(number, item)| (*number, item["quantity"].as_i64().unwrap())).collect();
    if trades {
        trade(&desk, random, &mut real);
    }
    if ["items.undo", "items.import-progress"].iter().any(|name| desk.folder.path().join(name).exists()) {
        let [by_keys, from_all] = [false, true].map(|ignores_lookup| {
            desk.store.state().ignores_lookup = ignores_lookup;
            let preview = run(&desk.store, &format!("undo {}/items --preview", desk.folder.path().display()));
            (preview.status, preview.out, preview.err)
        });
        assert_eq!(by_keys, from_all, "seed {seed}");
        desk.store.state().ignores_lookup = false;
        run_with_a_kill(&desk, "undo items --yes", random);
        let undo = run(&desk.store, &format!("undo {}/items --yes", desk.folder.path().display()));
        assert!(undo.status == 0 || undo.err.contains("there is no"), "seed {seed}: {undo:#?}");
    }

    for (number, item) in items(&desk) {
        let context = format!("seed {seed}, {purpose}, item {number}:\n{file}");
        let Some(earlier) = before.get(&number) else {
            assert_eq!(item["on_sale"], false, "{context}");
            continue;
        };
        assert!(item["quantity"].as_i64().unwrap() <= real[&number].max(0), "{context}{item}\n{real:?}");
        for field in ["title", "topic", "cost", "sku", "on_sale", "attributes"] {
            assert_eq!(item[field], earlier[field], "{context}");
        }
        assert!(trades || item == *earlier, "{context}{item}\n{earlier}");
    }
    assert!(before.keys().all(|number| desk.store.state().item(*number).item_number == *number));
    imported != before
}

fn check_seeds(seeds: std::ops::Range<u64>, trades: bool) {
    let count = seeds.clone().count();
    let changed = seeds.filter(|seed| check(*seed, trades)).count();
    assert!(changed * 2 > count, "only {changed} of {count} imports changed anything");
}

#[test]
fn an_import_and_its_undo_leave_the_catalogue_as_it_was() {
    check_seeds(0..56, false);
}

#[test]
fn an_undo_offers_no_unit_that_does_not_exist() {
    check_seeds(100..156, true);
}
