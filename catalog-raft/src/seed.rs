//! Loads a new store's initial items, from the layout's file or else the seven sample books. The leader proposes them,
//! and `apply` makes sure that each is loaded only once.
//!
//! A long file is proposed in parts, one log entry each, in ascending order of item numbers. `Reads::check_loaded`
//! refuses all other commands until the last part is applied. So a store that contains nothing but the file's first
//! rows was interrupted, and the next leader continues. That leader reads the file again, because replicas do not keep
//! rows that they may never need.
//!
//! Kits follow as imports, because a kit may have a lower number than its component items.

mod file;
mod level;

use std::time::Duration;

use anyhow::{Context, bail};
use catalog_model::{
    CommandId, Existing, KeyOrigin, MAX_IMPORT,
    encoding::encode,
    protocol::Refusal,
    v2::{Action, Command, NewItem, Outcome, ShopPatch},
};
use catalog_rules::View;
use cluster_layout::Layout;
use item_files::sets_parts;
use openraft::{ServerState, async_runtime::watch::WatchReceiver};

use crate::{
    group::{proposals::Proposals, reads::Reads},
    state::{Raft, State},
    threads,
};

/// The maximum number of initial items per log entry. Heartbeats may wait while an entry is applied, so larger entries
/// cause elections on a busy machine.
const PART_ROWS: usize = MAX_IMPORT;
/// The approximate limit on the bytes of text per log entry of initial items. Even a slow link carries this much to
/// four followers within [`TIMEOUT`].
const PART_BYTES: usize = 512 << 10;
/// Progress is logged each time this many more items have been loaded.
const ROWS_PER_LOG_LINE: usize = 100_000;
/// The pause between two attempts to load the initial items.
const PAUSE: Duration = Duration::from_millis(50);
/// The timeout of one attempt to propose items, and the pause before an unreadable item file is read again.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Validates the initial items that a new group would load. The time this takes grows with their number.
pub async fn check(layout: &Layout) -> anyhow::Result<()> {
    // A dev store keeps no data, so it may just as well fail while loading. Reading the file twice would repeat its
    // warnings.
    if layout.is_dev_store {
        return Ok(());
    }
    let layout = layout.clone();
    threads::run_blocking(move || file::first(&layout).map(drop)).await?
}

/// If loading `rows` is unfinished, returns how many are loaded. `None` if nothing must be loaded, because all rows are
/// loaded or the store is already in use.
fn interrupted_at(view: &View, rows: &[NewItem]) -> Option<usize> {
    let given = view.given();
    let is_loaded = |row: &NewItem| {
        row.item_number.and_then(|number| view.item(number)).is_some_and(|item| {
            let is_alike = alike(&item.title, &row.title) && alike(&item.topic, &row.topic);
            is_alike && item.cost == row.cost && (item.quantity == row.quantity || sets_parts(row))
        })
    };
    (given < rows.len() && rows[..given].iter().all(is_loaded)).then_some(given)
}

/// Whether two texts have the same letters and digits. Releases may normalize spaces and punctuation differently.
fn alike(one: &str, other: &str) -> bool {
    let letters = |text: &str| text.chars().filter(|c| c.is_alphanumeric()).collect::<String>();
    one == other || letters(one) == letters(other)
}

/// The rows for the next log entry, starting at the index `from`.
fn part(rows: &[NewItem], from: usize) -> &[NewItem] {
    let mut bytes = 0;
    let fits = |row: &&NewItem| {
        let first = bytes == 0;
        bytes += row.title.len() + row.topic.len() + row.profile.as_ref().map_or(0, |profile| encode(profile).len());
        first || bytes <= PART_BYTES
    };
    let rows = &rows[from..];
    let are_kits = sets_parts(&rows[0]);
    let alike = rows.iter().take(PART_ROWS).take_while(|row| sets_parts(row) == are_kits);
    &rows[..alike.take_while(fits).count()]
}

/// Splits the rows from the index `from` on into one part per log entry. Frees each part's memory as the iterator
/// advances.
fn into_parts(mut rows: Vec<NewItem>, from: usize) -> impl Iterator<Item = Vec<NewItem>> {
    rows.drain(..from);
    let mut at = 0;
    let mut lengths = Vec::new();
    while at < rows.len() {
        let length = part(&rows, at).len();
        lengths.push(length);
        at += length;
    }
    // Reverse the rows and take from the back, because a vector can shrink without copying only at its end.
    rows.reverse();
    lengths.into_iter().map(move |length| {
        let part = rows.drain(rows.len() - length..).rev().collect();
        rows.shrink_to_fit();
        part
    })
}

/// The idempotent command that adds `items` to the store.
fn adding(items: Vec<NewItem>) -> Action {
    if sets_parts(&items[0]) {
        Action::ImportItems { items, existing: Existing::Keep }
    } else {
        Action::LoadItems { items }
    }
}

/// Proposes what the store lacks to serve, its level and its initial items, whenever this replica leads. Returns only
/// if Raft stops, or if a dev store cannot load the items.
pub async fn load_once(raft: &Raft, reads: &Reads, proposals: &Proposals, layout: &Layout) -> anyhow::Result<()> {
    let mut server = raft.server_metrics();
    while reads.check_loaded().is_err() {
        let leads = server.borrow_watched().state == ServerState::Leader;
        if !leads {
            server.changed().await.context("Raft has ended")?;
            continue;
        }
        // Wait for the read index, so that the state includes everything from earlier terms.
        let deadline = tokio::time::Instant::now() + TIMEOUT;
        let Ok(revision) = reads.confirm_read_index(deadline).await else {
            tokio::time::sleep(PAUSE).await;
            continue;
        };
        let mut progress = reads.state().watch_buffer().progress();
        progress.wait_for(|applied| *applied >= revision).await.context("the state has ended")?;
        if level::raise_to_serve(raft, reads, proposals).await.is_err() {
            tokio::time::sleep(PAUSE).await;
            continue;
        }
        if reads.state().orders_placed() > 0 {
            reads.set_loaded();
            continue;
        }
        match load(reads.state(), proposals, layout).await {
            Ok(true) => reads.set_loaded(),
            Ok(false) => tokio::time::sleep(PAUSE).await,
            Err(error) if layout.is_dev_store => return Err(error),
            Err(error) => {
                // The file was valid when the group was founded, and some of its rows may not be loaded yet. So wait
                // for the operator to repair it.
                let again =
                    format!("the file is read again every {} s, the layout at the next start", TIMEOUT.as_secs());
                let why = format!("the first items cannot be loaded: {error:#}; {again}");
                tracing::error!("{why}");
                reads.set_load_error(Some(why));
                tokio::time::sleep(TIMEOUT).await;
                reads.set_load_error(None);
            }
        }
    }
    std::future::pending().await
}

/// Loads the missing initial items. Returns true when all are loaded, and false if the attempt must be retried.
async fn load(state: &State, proposals: &Proposals, layout: &Layout) -> anyhow::Result<bool> {
    // Give up if a snapshot is being installed, which means that another replica leads.
    let Ok(view) = state.view() else { return Ok(false) };
    let Ok((_, shop)) = state.shop() else { return Ok(false) };
    // The currency is set before the items are loaded, so skip it if the store has ever had items.
    let currency = if view.was_ever_filled() || shop.currency.is_some() { None } else { layout.currency };
    let is_dev_store = layout.is_dev_store;
    let layout = layout.clone();
    let compare = move || {
        let rows = match file::first(&layout) {
            Err(error) if !is_dev_store && file::is_all_loaded(&layout, view.given()) => {
                tracing::warn!("the store keeps the items that it has, and loads no more of the layout's: {error:#}");
                Vec::new()
            }
            other => other?,
        };
        let from = interrupted_at(&view, &rows).unwrap_or(rows.len());
        anyhow::Ok((from, rows.len(), into_parts(rows, from)))
    };
    let (mut at, total, parts) = threads::run_blocking(compare).await??;
    if let Some(currency) = currency {
        let mut patch = ShopPatch::default();
        patch.currency = Some(Some(currency.code().into()));
        if !propose(proposals, Action::ChangeShop(patch), is_dev_store).await? {
            return Ok(false);
        }
    }
    let mut logged = at;
    for part in parts {
        at += part.len();
        if !propose(proposals, adding(part), is_dev_store).await? {
            return Ok(false);
        }
        if at == total || at - logged >= ROWS_PER_LOG_LINE {
            tracing::info!("loaded {at} of {total} items");
            logged = at;
        }
    }
    Ok(true)
}

/// Proposes one step of loading the initial items. Returns false if the step must be retried.
async fn propose(proposals: &Proposals, action: Action, is_dev_store: bool) -> anyhow::Result<bool> {
    let command = Command::new(CommandId::new(), KeyOrigin::Made, 0, action);
    let began = tokio::time::Instant::now();
    let submitted = loop {
        match proposals.submit(vec![command.clone()], TIMEOUT).await {
            // Busy followers respond late. Retry here, because giving up would mean reading the whole file again.
            Err(Refusal::Unavailable(_)) if began.elapsed() < TIMEOUT => tokio::time::sleep(PAUSE).await,
            submitted => break submitted,
        }
    };
    Ok(match submitted.as_deref() {
        Ok([answer]) => match answer.outcome {
            Outcome::Loaded(_) | Outcome::Imported { .. } | Outcome::ShopChanged(_) => true,
            ref other if is_dev_store => bail!("the first items were refused: {other:?}: correct the file of items"),
            // A store that is not a dev store keeps the items loaded so far, and must serve so that the rest can be
            // imported.
            ref other => {
                tracing::error!("the first items were refused: {other:?}: add the rest with catalogctl import");
                true
            }
        },
        other => {
            tracing::info!("the first items are not loaded yet: {other:?}");
            false
        }
    })
}

#[cfg(test)]
mod tests {
    use catalog_model::v2::{ProfilePatch, Withdrawal};

    use super::*;
    use crate::group::proposals::founding_commands;

    struct NoOrders;

    impl catalog_rules::Ledger for NoOrders {
        fn order(&self, _: CommandId) -> std::io::Result<Option<std::sync::Arc<catalog_model::Order>>> {
            Ok(None)
        }

        fn idempotency_keys(&self, _: CommandId) -> std::io::Result<Option<catalog_rules::IdempotencyKeyRow>> {
            Ok(None)
        }

        fn idempotency_keys_from(&self, _: u64) -> std::io::Result<Option<catalog_rules::IdempotencyKeyRow>> {
            Ok(None)
        }

        fn selling(&self, _: catalog_rules::rows::Table, _: &[u8]) -> std::io::Result<Option<Vec<u8>>> {
            Ok(None)
        }
    }

    fn rows(count: u64) -> Vec<NewItem> {
        let row = |item_number| NewItem::new(Some(item_number), "T".into(), "t".into(), 1, 1);
        (1..=count).map(row).collect()
    }

    #[test]
    fn parts_are_bounded_and_include_each_row_once() {
        let mut rows = rows(25_000);
        for row in &mut rows[..5_000] {
            row.title = "T".repeat(1_000).into();
        }
        for (from, count) in [(0, 30), (5_000, 20), (25_000, 0)] {
            let parts = Vec::from_iter(into_parts(rows.clone(), from));
            assert_eq!(parts.len(), count);
            assert!(parts.concat() == rows[from..]);
            for part in parts {
                assert!(part.len() <= PART_ROWS);
                assert!(part.iter().map(|row| row.title.len() + 1).sum::<usize>() <= PART_BYTES);
            }
        }
        let mut profile = ProfilePatch::default();
        profile.attributes.push(("description".into(), Some("x".repeat(4000).into())));
        rows.iter_mut().for_each(|row| row.profile = Some(Box::new(profile.clone())));
        assert!(part(&rows, 5_000).len() * 4000 <= PART_BYTES);
    }

    #[test]
    fn kits_follow_their_parts_also_after_an_interruption() {
        let file = "item_number,title,topic,cost,quantity,parts\n1,Six,t,9,,6 x #3\n2,Two,t,4,,2 x #3\n3,Can,t,2,13,\n";
        let rows = file::parse(std::io::Cursor::new(file), "items.csv", None).unwrap();
        let mut store = catalog_rules::MemoryStore::default();
        for (part, next) in [(part(&rows, 0), Some(1)), (&rows[1..2], Some(2)), (part(&rows, 1), None)] {
            store.submit(0, vec![Command::new(CommandId::new(), KeyOrigin::Made, 0, adding(part.to_vec()))]);
            assert_eq!(interrupted_at(store.catalogue().items(), &rows), next);
        }
        assert_eq!([1, 2, 3].map(|number| store.catalogue().items().item(number).unwrap().quantity), [2, 6, 13]);
    }

    #[test]
    fn groups_that_are_founded_in_the_same_millisecond_get_different_ids_and_no_items() {
        let [one, other] = [(); 2].map(|()| {
            let mut catalogue = catalog_rules::Catalogue::new();
            catalogue.apply(2, 1_000, catalog_rules::Level::NEWEST, &founding_commands(), &NoOrders).unwrap();
            assert!(!catalogue.items().was_ever_filled());
            catalogue.group()
        });
        assert_ne!(one, other);
    }

    #[test]
    fn only_an_interrupted_load_is_continued() {
        let mut rows = rows(9);
        rows[1].profile.get_or_insert_default().sku = Some(Some("MUG".into()));
        let mut catalog = catalog_rules::Catalogue::new();
        let mut act = |index: u64, action| {
            let command = Command::new(CommandId(index.into()), KeyOrigin::Made, 0, action);
            catalog.apply(index, 0, catalog_rules::Level::NEWEST, &[command], &NoOrders).unwrap();
            interrupted_at(catalog.items(), &rows)
        };
        assert_eq!(act(1, Action::LoadItems { items: rows[..4].to_vec() }), Some(4));
        assert_eq!(act(2, Action::LoadItems { items: rows[4..6].to_vec() }), Some(6));
        let withdraw = Action::WithdrawItem(Withdrawal::new(5, None));
        assert_eq!(act(3, withdraw), None, "the store is in use");
        assert_eq!(act(4, Action::LoadItems { items: rows[6..].to_vec() }), None);
    }
}
