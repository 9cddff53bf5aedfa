//! Restores a backup. `--restore` checks the backup and stages it in the data folder of the founding replica, the one
//! with the lowest id. When all replicas are then started with empty folders, that replica founds a new group, which
//! begins with the backup instead of the initial items.

mod tokens;

use std::{
    fs::{self, File},
    io::{self, IsTerminal, Seek},
    os::fd::AsFd,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use anyhow::{Context, bail, ensure};
use axum::http::Uri;
use catalog_model::v2::Webhook;
use catalog_net::Transport;
use cluster_layout::{CatalogNode, Layout};
use plain_text::grouped;
use rustix::{
    fs::{FlockOperation, flock},
    io::Errno,
};
use server_kit::{
    output::note,
    security::{audit::Line, transport::catalog_client},
};
use snapshot_file::Checked;
use tempfile::NamedTempFile;
use tokio::time::{Instant, sleep};

use crate::{
    disk::{self, Db, sync_dir},
    group::founding::{self, Others},
    log::{
        LogStore,
        mark::{Mark, MarkFile},
    },
    network::Identity,
    raft::{Membership, newest_level},
    state::{Restored, bootstrap_from_backup, read_applied},
};

/// The name of the staged backup in the data folder. The next start restores this file.
const READY: &str = "restore.backup";
/// The temporary name of a staged backup until it is complete and checked.
const DRAFT: &str = "restore.new";
/// The pause between two rounds of probing the other replicas.
const PAUSE: Duration = Duration::from_millis(200);
/// The timeout for asking a replica for its newest feature level.
const TIMEOUT: Duration = Duration::from_secs(3);
/// While the restore waits for other replicas, it logs the reason once in this many rounds of probes.
const ROUNDS_PER_LOG_LINE: u32 = 50;

/// The paths of the staged backup and of its temporary file in the data folder `data`. A replica that has data never
/// uses these files.
pub fn staged_paths(data: &Path) -> [PathBuf; 2] {
    [data.join(READY), data.join(DRAFT)]
}

/// Checks `backup`, which may be a pipe or `-`, and stages it for the next start of the replica `node`.
pub fn lay_ready(layout: &Layout, node: &CatalogNode, run_dir: &Path, backup: &Path) -> anyhow::Result<()> {
    let founder = layout.catalogs.iter().min_by_key(|node| node.id).context("the layout has no catalogs")?;
    ensure!(
        founder.id == node.id,
        "{} founds the group, so give it the backup: -i {}; {} gets everything from there",
        founder.name,
        founder.id,
        node.name
    );
    let is_stdin = backup.as_os_str() == "-";
    let shown = if is_stdin { "standard input".into() } else { backup.to_string_lossy() };
    let source = if is_stdin { io::stdin().as_fd().try_clone_to_owned().map(File::from) } else { File::open(backup) };
    let mut source = source.with_context(|| format!("{shown} cannot be read: name a backup"))?;
    ensure!(!source.is_terminal(), "{shown} is a terminal: name a backup, or send one through a pipe");
    ensure!(!source.metadata()?.is_dir(), "{shown} is a folder: name one backup in it");
    let data = std::path::absolute(run_dir.join(&node.name))?;
    fs::create_dir_all(&data).with_context(|| format!("{} cannot be made: check --run-dir", data.display()))?;
    let folder = File::open(&data)?;
    let is_busy = flock(&folder, FlockOperation::NonBlockingLockExclusive) == Err(Errno::WOULDBLOCK);
    ensure!(!is_busy, "another restore is writing to {}: wait for it, or end it", data.display());
    // Check a copy, because a pipe can be read only once and a file can change.
    note(format_args!("copying {shown}"));
    let draft = copy(&mut source, &data).with_context(|| format!("{shown} cannot be copied to {}", data.display()))?;
    note(format_args!("checking {} MB", grouped(draft.as_file().metadata()?.len().div_ceil(1_000_000))));
    let Checked { contents, webhooks, removed_tokens, erase_after_days } =
        match snapshot_file::check_for_restore(draft.as_file()) {
            Ok(checked) => checked,
            Err(error) if error.kind() == io::ErrorKind::InvalidData => bail!("{shown} {error}: take another backup"),
            Err(error) => return Err(error).with_context(|| format!("the copy of {shown} cannot be read")),
        };
    refuse_data(node, &data, draft.path())?;
    refuse_neighbours_data(layout, node, run_dir)?;
    let staged = data.join(READY);
    let replaces = if staged.exists() { ", in place of the backup staged before" } else { "" };
    draft.persist(&staged).with_context(|| format!("{} cannot be written", staged.display()))?;
    folder.sync_all()?;
    sync_dir(run_dir)?;
    let revision = grouped(contents.revision);
    let orders = grouped(contents.orders);
    note(format_args!("{orders} orders, up to revision {revision}; {}", contents.origin()));
    if !layout.catalogs.iter().any(|node| contents.replicas.values().any(|address| *address == node.peer)) {
        note("none of these addresses is in the layout: make sure that this is the right cluster's backup");
    }
    note(
        "the store will start closed, because the backup lacks later sales. Enter those again, and then run catalogctl \
         reopen, which shows the whole checklist",
    );
    list_subscriptions(&webhooks);
    if let Some(days) = erase_after_days {
        note(format_args!(
            "the backup has erase_after_days = {days}, so the store will go on erasing the personal data of older orders. \
             After the start, confirm or change that with catalogctl shop --erase-after-days"
        ));
    }
    if let Some(roles) = &layout.roles {
        tokens::describe(&roles.tokens, &removed_tokens);
    }
    note(format_args!("staged as {}{replaces}", staged.display()));
    // `cluster-config install` and `apply` start the replicas themselves.
    let is_by_hand = std::env::var_os("RUN_BY_CLUSTER_CONFIG").is_none();
    let next_step = if is_by_hand { ". Start all replicas now, the others with empty folders" } else { "" };
    note(format_args!("{} of cluster {} begins with this backup{next_step}", node.name, layout.cluster));
    Ok(())
}

/// Lists the backup's webhooks. The restore undoes later removals and secret rotations, which only the operator knows
/// about.
fn list_subscriptions(webhooks: &[Webhook]) {
    if !webhooks.is_empty() {
        note(
            "these webhook subscriptions will be paused, and have the secrets of the backup. Before you resume them, repeat any \
             later catalogctl webhook remove, change or rotate:",
        );
    }
    for Webhook { id, url, types, .. } in webhooks {
        // Print only the host, because some receivers have a secret in their path or query.
        let url = url.parse::<Uri>().ok();
        let host = url.as_ref().and_then(Uri::host).unwrap_or("its receiver");
        note(format_args!("  {id}: {} to {host}", types.join(",")));
    }
}

/// Fails if another replica in the same run folder has data. Replicas on other machines are checked at startup.
fn refuse_neighbours_data(layout: &Layout, node: &CatalogNode, run_dir: &Path) -> anyhow::Result<()> {
    for other in layout.catalogs.iter().filter(|other| other.id != node.id) {
        let folder = run_dir.join(&other.name);
        let name = &other.name;
        ensure!(
            !has_data(&folder),
            "{name} still has data: move its folder {} aside, and restore again",
            folder.display()
        );
    }
    Ok(())
}

/// Whether the replica with this data `folder` has voted or logged anything. Does not open the database, so it works
/// while the replica runs.
pub(crate) fn has_data(folder: &Path) -> bool {
    MarkFile::open(folder, false).is_ok_and(|file| file.mark() != Mark::default())
}

/// Refuses to restore into a folder with data.
fn refuse_data(node: &CatalogNode, data: &Path, backup: &Path) -> anyhow::Result<()> {
    if !data.join("db").join("CURRENT").exists() {
        return Ok(());
    }
    ensure!(!disk::is_in_use(data)?, "{} is in use: stop {} first", data.display(), node.name);
    let db = Db::open(data)?;
    let name = &node.name;
    let wanted = Restored::of(backup)?;
    ensure!(
        Restored::on(&db)? != Some(wanted),
        "this backup is restored already: {name} continues with it; to return to the backup once more, move the folders of all \
         replicas aside first"
    );
    let has = read_applied(&db)?.revision();
    ensure!(
        has == 0 && LogStore::open(db, 0)?.is_empty(),
        "{name} has data up to revision {}, the backup ends at {}: move its folder {} aside first",
        grouped(has),
        grouped(wanted.revision),
        data.display()
    );
    Ok(())
}

/// Copies the backup into the data folder, readable only by its owner. The copy is deleted on drop unless it is
/// persisted.
fn copy(backup: &mut File, data: &Path) -> io::Result<NamedTempFile> {
    // Use a fixed name, so that interrupted restores do not fill the disk.
    let _ = fs::remove_file(data.join(DRAFT));
    let mut draft = tempfile::Builder::new().prefix(DRAFT).rand_bytes(0).tempfile_in(data)?;
    io::copy(backup, draft.as_file_mut())?;
    draft.as_file().sync_all()?;
    draft.rewind()?;
    Ok(draft)
}

/// If a backup is staged for the replica `node`, waits until all other replicas are up and empty, and installs the
/// backup. Returns the audit log line for the restore, if one took place.
pub async fn begin(
    layout: &Layout,
    node: &CatalogNode,
    transport: &Transport,
    data: &Path,
) -> anyhow::Result<Option<Line>> {
    let backup = data.join(READY);
    let draft = data.join(DRAFT);
    if !backup.exists() {
        // Refuse to start after an unfinished restore, or an empty store would be founded instead of the restored
        // store.
        ensure!(
            !draft.exists() || has_data(data),
            "a restore has not finished: restore again, or remove {} to start a new store",
            draft.display()
        );
        return Ok(None);
    }
    let unusable =
        || format!("{} cannot be restored; check that this user owns it, or restore again", backup.display());
    let wanted = Restored::of(&backup).with_context(unusable)?;
    let db = Db::open(data)?;
    // Opening the log store also creates the mark file of an empty log.
    if LogStore::open(db.clone(), 0)?.is_empty() {
        let identity = Arc::new(Identity::new(layout, node, db.incarnation(), 0, transport.clone()));
        let members = wait_for_others(&identity, layout).await?;
        let level = newest_level();
        let db = db.clone();
        let backup = backup.clone();
        let founder = node.id;
        tracing::info!("founding a group with the backup {}", backup.display());
        crate::threads::run_blocking(move || bootstrap_from_backup(&db, &backup, founder, (&members).into(), level))
            .await?
            .context("the staged backup cannot be restored")?;
    }
    if Restored::on(&db)? != Some(wanted) {
        tracing::warn!(
            "{} is not restored, because {} has other data: to restore it, move the data aside and restore again",
            backup.display(),
            node.name
        );
        return Ok(None);
    }
    fs::remove_file(&backup)?;
    sync_dir(data)?;
    let who = "files".to_owned();
    let what = "restore a backup".to_owned();
    Ok(Some(Line { who, what, done: Some(true), revision: Some(wanted.revision), ..Line::default() }))
}

/// The names of the replicas that still belong to a group. Each is probed separately, because `ask_all` stops at the
/// first replica that knows an earlier disk of this replica.
async fn with_old_data(identity: &Arc<Identity>, layout: &Layout) -> Vec<String> {
    let mut names = Vec::new();
    for node in &layout.catalogs {
        let alone = Layout { catalogs: vec![node.clone()], ..layout.clone() };
        if !founding::ask_all(identity, &alone).await.is_ok_and(|others| others.grouped.is_empty()) {
            names.push(node.name.clone());
        }
    }
    names
}

async fn wait_for_others(identity: &Arc<Identity>, layout: &Layout) -> anyhow::Result<Membership> {
    let mut rounds = 0;
    loop {
        let others = founding::ask_all(identity, layout).await.ok().filter(|others| others.grouped.is_empty());
        let Some(Others { missing, members, .. }) = others else {
            let old = with_old_data(identity, layout).await.join(" and ");
            ensure!(
                old.is_empty(),
                "a backup is to be restored, but old data is left on {old}: stop all replicas, move the data of {old} aside, \
                 and start them again. The backup is staged in the folder of {}: if you move that too, restore again",
                identity.name
            );
            sleep(PAUSE).await;
            continue;
        };
        if missing.is_empty() && have_our_level(identity, layout).await? {
            let voters = members.keys().copied().collect();
            return Ok(Membership::new(vec![voters], members)?);
        }
        if rounds % ROUNDS_PER_LOG_LINE == 0 {
            tracing::info!("waiting for the other replicas, to restore a backup: {}", missing.join(", "));
        }
        rounds += 1;
        sleep(PAUSE).await;
    }
}

/// Whether all other replicas have confirmed this replica's feature level. Fails for a replica of an older release,
/// because the restored store would have that release's level, and might sell at once.
async fn have_our_level(identity: &Identity, layout: &Layout) -> anyhow::Result<bool> {
    let peers = catalog_client(layout, &identity.name, &identity.transport);
    for node in layout.catalogs.iter().filter(|node| node.id != identity.id) {
        let Some(level) = peers.newest_level_of(node.id, Instant::now() + TIMEOUT).await else { return Ok(false) };
        ensure!(
            level >= newest_level() as u8,
            "a backup is to be restored, but {} runs an older release: install this version on all replicas, and start \
             them again",
            node.name
        );
    }
    Ok(true)
}
