//! `backup --check` reconciles the books.

use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    process::Stdio,
    time::Instant,
};

use catalog_model::{
    Buyer, CommandId, KeyOrigin, Line,
    v2::{Action, Command, CountRow, ItemPatch, NewItem, Purchase, Return, StockCount},
};
use catalog_rules::{Level, MemoryStore};
use serde_json::{Value, json};

use crate::{Run, backup_file::BackupFile, ctl_alone, program};

const RELEASED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/suites/e2e/released");
const ITEMS: u64 = 10_000;
/// The item that each order has. It is tracked only after the last one, so the check must keep something of every
/// order.
const POSTAGE: u64 = ITEMS;
const BATCH: u64 = 500;
const MAX_PEAK_MB: u64 = 100;

fn released(commit: &str) -> PathBuf {
    Path::new(RELEASED).join(commit).join("store.backup")
}

fn check(backup: &Path) -> Run {
    ctl_alone(&["backup", "--check", backup.to_str().unwrap()]).expect(0)
}

fn books(backup: &Path) -> Value {
    ctl_alone(&["-o", "json", "backup", "--check", backup.to_str().unwrap()]).expect(0).json()[0]["reconciliation"]
        .take()
}

#[test]
fn the_backups_of_all_releases_reconcile() {
    check(&released("8f07379")).prints("not checked: the books, because the data is from below level 6");
    for commit in ["819eff5", "4d57d33", "04c470f", "9a52a89", "531399e"] {
        let run = check(&released(commit)).prints(" items: 0 differences").prints("without tracking");
        assert_eq!(run.err, "", "{commit}");
    }
}

#[test]
fn a_bug_of_all_replicas_passes_the_hashes_and_is_a_warning() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("planted.backup");
    let mut backup = BackupFile::read(&released("531399e"));
    let item = backup.plant_bug();
    backup.write(&path);

    let run = check(&path).prints(": complete, ").prints(&format!("difference: item {item} at main: "));
    run.says("warning: the books have 1 difference");
    let books = books(&path);
    let on_hand = books["differences"][0]["on_hand"].as_i64().unwrap();
    let expected = json!({"check": "on-hand", "item_number": item, "location": "main", "on_hand": on_hand, "journal": on_hand + 1});
    assert_eq!(books["differences"], json!([expected]));
    assert_eq!(books["difference_count"], 1);
}

/// A store that keeps its rows as a backup would.
struct Shop {
    store: MemoryStore,
    backup: BackupFile,
}

impl Shop {
    fn submit(&mut self, actions: impl IntoIterator<Item = Action>) -> Vec<CommandId> {
        let applied = self.store.catalogue().applied();
        let command = |action| Command::new(CommandId::new(), KeyOrigin::Made, applied, action);
        let commands = Vec::from_iter(actions.into_iter().map(command));
        let ids = commands.iter().map(|command| command.id).collect();
        let result = self.store.submit(1_700_000_000_000 + applied, commands);
        assert!(result.answers.iter().all(|answer| answer.outcome.took_effect()), "{:?}", result.answers[0]);
        for row in result.rows.iter().filter(|row| row.table().spec().hash.is_some()) {
            let table = self.backup.tables.entry(row.table()).or_default();
            match row.value() {
                Some(value) => table.insert(row.key().to_vec(), value.to_vec()),
                None => table.remove(row.key()),
            };
        }
        ids
    }

    fn untrack_postage(&mut self) {
        let mut patch = ItemPatch::new(POSTAGE);
        patch.profile.get_or_insert_default().tracked = Some(false);
        self.submit([Action::ChangeItem(patch)]);
    }

    fn track_postage(&mut self) {
        let mut row = CountRow::new(POSTAGE, 5);
        row.overwrite = true;
        row.tracked = true;
        self.submit([Action::CountStock(StockCount::new(vec![row]))]);
    }
}

/// Each order has a customer and two lines, and every tenth is returned.
fn write_orders(orders: u64, path: &Path) {
    let mut shop = Shop { store: MemoryStore::new(), backup: BackupFile::read(&released("531399e")) };
    shop.backup.tables.clear();
    let item = |number| NewItem::new(Some(number), format!("Book {number}").into(), "books".into(), 1_000, orders);
    shop.submit((1..=ITEMS).map(item).map(Action::AddItem));
    shop.untrack_postage();
    let buy = |n: u64| {
        let lines = [1 + n % (ITEMS - 1), POSTAGE].map(|item_number| Line { item_number, quantity: 1 }.into());
        let buyer = Buyer { customer: Some(format!("customer-{n}").into()), note: None };
        Action::Buy(Purchase::new(lines.into(), buyer))
    };
    for first in (0..orders).step_by(BATCH as usize) {
        let ids = shop.submit((first..orders.min(first + BATCH)).map(buy));
        shop.submit(ids.into_iter().step_by(10).map(|id| Action::Return(Return::new(id, Vec::new(), true))));
    }
    shop.track_postage();
    shop.backup.header.format = Level::NEWEST.format();
    shop.backup.header.state = shop.store.catalogue().meta();
    shop.backup.write(path);
}

/// The peak of a running process's memory.
fn peak_mb(process: u32) -> u64 {
    let status = fs::read_to_string(format!("/proc/{process}/status")).unwrap();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).unwrap();
    peak.trim_end_matches("kB").trim().parse::<u64>().unwrap() * 1024 / 1_000_000
}

/// With `RECONCILED_ORDERS`, this is the measurement in docs/operator/backup.md.
#[test]
fn many_orders_reconcile_through_a_pipe() {
    let orders = std::env::var("RECONCILED_ORDERS").map_or(10_000, |text| text.parse().unwrap());
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("large.backup");
    write_orders(orders, &path);

    let began = Instant::now();
    let mut command = program();
    command.args(["backup", "--check", "-"]).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    let bytes = io::copy(&mut File::open(&path).unwrap(), child.stdin.as_mut().unwrap()).unwrap();
    // It has read all but the pipe's buffer, and waits for the end of its input.
    let peak_mb = peak_mb(child.id());
    let run = Run::of(&child.wait_with_output().unwrap());
    println!("{orders} orders, {} MB: {:.1?}, with {peak_mb} MB of memory", bytes / 1_000_000, began.elapsed());
    run.expect(0).prints("reconciled the books of 10,000 items: 0 differences");
    assert!(peak_mb <= MAX_PEAK_MB, "{peak_mb} MB");
}
