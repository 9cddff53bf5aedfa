//! `install`: makes this machine match its bundle. All checks, and the recovery for a restore, come first, so a refusal
//! changes nothing. It restarts no running server, because it cannot know what is happening on the other machines.

use std::{
    fs::File,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use anyhow::{Context, bail, ensure};
use cluster_layout::Layout;
use server_kit::say;
use tool_kit::{outage::REOPEN, probe};

use crate::{
    bundle::{self, Bundle},
    closed,
    machine::{
        Machine, aside, checks, data,
        files::Edits,
        health,
        plan::{Contents, Facts, Start},
        previous,
        recovery::{self, Restore},
        system::{self, DATA},
        units,
    },
};

/// How long to wait for this machine to serve before checking whether other machines are not installed yet.
const ABSENT_AFTER: Duration = Duration::from_secs(5);

#[derive(Debug, clap::Args)]
pub struct Install {
    /// This machine's bundle, from cluster-config init.
    bundle: PathBuf,
    /// Starts a new, empty store, once all machines have run this command. Without this option, empty disks never start
    /// a store.
    #[arg(long, conflicts_with = "restore")]
    new_store: bool,
    #[command(flatten)]
    restore: Restore,
}

impl Install {
    pub async fn run(&self) -> anyhow::Result<()> {
        let bundle = Bundle::read(&self.bundle)?;
        let _lock = system::lock()?;
        let user = system::prepare()?;
        let machine = Machine::open(bundle, Edits::Keep)?;
        machine.ensure_current()?;
        machine.token_change()?.ensure_none_is_lost()?;
        machine.ensure_same_store(self.restore.set_aside)?;
        let start = self.decide(&machine).await?;
        let archive_problem = checks::all(&machine).await?;
        if start != Start::AsItIs || !units::servers_run()? {
            checks::temporary_folders()?;
        } else if let Err(error) = checks::temporary_folders() {
            // Only warn: no server restarts here, and the bundle may remove a token, which must not be delayed.
            say!("WARNING: {error:#}");
        }
        let backup = match start {
            Start::AsItIs => None,
            Start::NewStore => checks::ensure_archive_is_empty(&machine).await.map(|()| None)?,
            Start::Restore => self.backup(&machine).await?,
        };
        if archive_problem.is_none() {
            checks::prepare_folder(&machine, user)?;
        }

        let folder = aside::new_name();
        let layout = &machine.install(user, start, backup, &aside::Target { shared: folder.clone(), folder })?;
        // A manual `install` picks its own folder name for the old data, so a later `apply` must not resume this
        // restore.
        aside::finish()?;
        let host = machine.bundle.host.clone();
        drop(machine);
        previous::forget();
        let (archiver, servers): (Vec<_>, Vec<_>) =
            units::outdated(layout, &host)?.into_iter().partition(|it| it == units::ARCHIVER);
        units::start(layout, &host, &archiver).context("correct this, and run the command again")?;
        if !servers.is_empty() {
            say!(
                "this machine needs a restart, and only one may restart at a time: sudo systemctl restart catalog-store"
            );
        } else if archive_problem.is_none() {
            wait(layout, &host).await?;
        }
        archive_problem
            .map_or(Ok(()), |problem| bail!("the bundle is installed, but {problem}\ncorrect that, and run this again"))
    }

    async fn decide(&self, machine: &Machine) -> anyhow::Result<Start> {
        let Some(replica) = machine.replica() else { return Ok(Start::AsItIs) };
        let statuses = probe::statuses(&machine.layout, |_| true).await;
        let contents = data::contents(&Path::new(DATA).join(&replica.name))?;
        let wanted = match (self.new_store, &self.restore.restore) {
            (true, _) => Start::NewStore,
            (_, Some(_)) => Start::Restore,
            _ => Start::AsItIs,
        };
        let facts = Facts {
            replica,
            host: machine.host(),
            wanted,
            contents,
            has_any_data: contents == Contents::Data || !data::folders()?.is_empty(),
            may_set_aside: self.restore.set_aside,
            has_existed: machine.installed.is_some() || !machine.layout.retired.is_empty(),
            newest_voter: statuses.into_values().flat_map(|status| status.raft.voters).max(),
        };
        facts.decide()
    }

    /// Returns the verified backup to restore. Returns `None` unless this machine has the first replica, which starts
    /// the restored Raft group.
    async fn backup(&self, machine: &Machine) -> anyhow::Result<Option<File>> {
        let layout = &machine.layout;
        let url = self.restore.url()?;
        let has_data = !data::folders()?.is_empty();
        let founder = bundle::host_of(layout, &layout.catalogs[0].name);
        if founder != machine.host() {
            ensure!(
                !has_data || health::founder_waits(layout).await,
                "{founder} has no backup staged, so this machine's data was not moved: run the command there first, and here \
                 once it has succeeded"
            );
            say!("this machine gets the data from {founder}: only the command there reads the archive or the backup");
            return Ok(None);
        }
        let backup = match url {
            Some(url) => self.restore.recover(&url, machine.unpacked.path(), "").and_then(|()| recovery::take())?,
            None => {
                let path = Path::new(self.restore.restore.as_deref().unwrap_or_default());
                recovery::check(path).and_then(|()| Ok(File::open(path)?))?
            }
        };
        if !has_data {
            checks::ensure_archive_is_unused(machine).await?;
        }
        Ok(Some(backup))
    }
}

/// Waits until this machine serves. If other machines are not installed yet, prints their names and returns instead.
async fn wait(layout: &Layout, host: &str) -> anyhow::Result<()> {
    let began = Instant::now();
    let mut absent = Vec::new();
    let check = async || {
        let mut checked = health::serves(layout, host).await?;
        if checked.is_ok() {
            checked = health::is_archived(layout, host).await;
        } else if began.elapsed() >= ABSENT_AFTER && probe::leader(&probe::statuses(layout, |_| true).await).is_none() {
            absent = health::absent(layout).await;
        }
        Ok(if absent.is_empty() { checked } else { Ok(()) })
    };
    let waited = health::wait(Duration::from_secs(health::TIMEOUT_SECONDS), check).await;
    waited.context("the bundle is installed, but the machine does not serve yet: see catalogctl status")?;
    if absent.is_empty() {
        say!("{host} serves{}", if layout.archive.is_some() { ", and the store is archived" } else { "" });
        // A machine without a replica has no certificate with which it could ask.
        let has_replica = layout.catalogs.iter().any(|node| bundle::host_of(layout, &node.name) == host);
        if has_replica && closed::is_closed(layout).await? {
            say!("the store is closed after a restore, and takes no new orders: {REOPEN}");
        }
    } else {
        say!("{host} waits for {}: run the command there too. If you have, check the firewall", absent.join(" and "));
    }
    Ok(())
}
