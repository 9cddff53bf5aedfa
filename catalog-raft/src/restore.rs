//! Restores a backup. `--restore` checks it and lays it ready in the folder of the replica that founds groups. When all replicas are
//! started with empty folders, that one founds a new group, which begins with the backup instead of the first items.

use std::{
    fs::{self, File},
    io::{self, Read, Write},
    path::Path,
    sync::{Arc, OnceLock},
    time::Duration,
};

use anyhow::{Context, bail, ensure};
use catalog_client::net::Transport;
use cluster_config::{CatalogNode, Layout};
use server_kit::{output::note, text::grouped};
use tokio::time::sleep;

use crate::{
    disk::{self, Db, sync_dir},
    group::founding::{self, Others},
    log::LogStore,
    network::Identity,
    raft::Membership,
    state::{Restored, found_with, read_applied},
};

/// The backup that the next start begins with, in the replica's folder.
const READY: &str = "restore.backup";
/// Bytes that are copied at once.
const PIECE: usize = 1 << 20;
/// Between two rounds of asking the other replicas.
const PAUSE: Duration = Duration::from_millis(200);
/// After this many rounds the log says again what is missing.
const ROUNDS_PER_LOG_LINE: u32 = 50;

/// Checks `backup`, and lays it ready for the next start of replica `node`.
///
/// # Errors
/// The backup is damaged, or the replica has data or does not found the group. The message says what to do.
pub fn lay_ready(layout: &Layout, node: &CatalogNode, run_dir: &Path, backup: &Path) -> anyhow::Result<()> {
    let founder = layout.catalogs.iter().min_by_key(|node| node.id).context("the layout has no catalogs")?;
    ensure!(
        founder.id == node.id,
        "{} founds the group, so give it the backup: -i {}; {} gets everything from there",
        founder.name,
        founder.id,
        node.name
    );
    let shown = backup.display();
    let file = File::open(backup).with_context(|| format!("{shown} cannot be read: name a backup"))?;
    let bytes = file.metadata()?.len();
    note(format_args!("checking {shown}, {} MB", grouped(bytes.div_ceil(1_000_000))));
    let contents = match snapshot_file::check(file) {
        Ok(contents) => contents,
        Err(error) if error.kind() == io::ErrorKind::InvalidData => bail!("{shown} {error}: take another backup"),
        Err(error) => return Err(error).with_context(|| format!("{shown} cannot be read")),
    };
    let data = run_dir.join(&node.name);
    refuse_data(node, &data, backup)?;
    fs::create_dir_all(&data).with_context(|| format!("{} cannot be made", data.display()))?;
    copy(backup, &data).with_context(|| format!("{shown} cannot be copied to {}", data.display()))?;
    let (revision, orders) = (grouped(contents.revision), grouped(contents.orders));
    note(format_args!(
        "{} begins with this backup: {orders} orders, up to revision {revision}. Start all replicas now, the others with empty \
         folders",
        node.name
    ));
    Ok(())
}

/// Refuses to restore into a folder with data.
fn refuse_data(node: &CatalogNode, data: &Path, backup: &Path) -> anyhow::Result<()> {
    if !data.join("db").join("CURRENT").exists() {
        return Ok(());
    }
    ensure!(!disk::is_in_use(data)?, "{} is in use: stop {} first", data.display(), node.name);
    let db = Db::open(data)?;
    let (name, wanted) = (&node.name, Restored::of(backup)?);
    ensure!(Restored::on(&db)? != Some(wanted), "this backup is restored already: {name} goes on with it");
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

/// Copies the backup into the replica's folder. It gets its name there when it is complete and synced.
fn copy(backup: &Path, data: &Path) -> io::Result<()> {
    let draft = data.join(READY).with_extension("new");
    let (mut from, mut to) = (File::open(backup)?, File::create(&draft)?);
    let mut piece = vec![0; PIECE];
    loop {
        match from.read(&mut piece)? {
            0 => break,
            read => to.write_all(&piece[..read])?,
        }
    }
    to.sync_all()?;
    fs::rename(&draft, data.join(READY))?;
    sync_dir(data)
}

/// If a backup lies ready for replica `node`, waits until all others are up and empty, and puts it on the disk.
///
/// # Errors
/// Another replica has data, or the disk's.
pub async fn begin(layout: &Layout, node: &CatalogNode, transport: &Transport, data: &Path) -> anyhow::Result<()> {
    let backup = data.join(READY);
    if !backup.exists() {
        return Ok(());
    }
    let db = Db::open(data)?;
    // Creates the mark of an empty log, too.
    if LogStore::open(db.clone(), 0)?.is_empty() {
        let identity = Arc::new(Identity {
            cluster: layout.cluster.clone(),
            name: node.name.clone(),
            id: node.id,
            incarnation: db.incarnation(),
            since_ms: 0,
            group: OnceLock::new(),
            transport: transport.clone(),
        });
        let members = wait_for_others(&identity, layout).await?;
        let (db, backup, founder) = (db.clone(), backup.clone(), node.id);
        tracing::info!("founding a group with the backup {}", backup.display());
        crate::threads::run_blocking(move || found_with(&db, &backup, founder, (&members).into())).await??;
    }
    fs::remove_file(&backup)?;
    sync_dir(data)?;
    Ok(())
}

async fn wait_for_others(identity: &Arc<Identity>, layout: &Layout) -> anyhow::Result<Membership> {
    let mut rounds = 0;
    loop {
        let Others { missing, grouped, members } = founding::ask_all(identity, layout).await?;
        ensure!(
            grouped.is_empty(),
            "a backup is to be restored, and {} has data: stop all replicas, move their folders aside, and start them again",
            grouped.join(" and ")
        );
        if missing.is_empty() {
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
