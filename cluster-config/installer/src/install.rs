//! `install`: makes this machine what its bundle says. The checks and a recovery come first, so a refusal changes nothing.

mod data;
mod files;
mod plan;
mod progress;
mod system;
mod units;

use std::{
    fs::{self, File},
    os::unix::fs::{MetadataExt, chown},
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use cluster_config::{ArchiveUrl, CatalogNode, Layout};
use rustix::fs::{FlockOperation, flock};
use server_kit::{probe, say};

pub use self::units::check_archive_path;
use self::{
    data::Restore,
    files::Installed,
    plan::{Contents, Facts, Start},
    system::{BACKUPS, DATA, ETC, User},
};
use crate::{
    bundle::{self, Bundle, INSTALLED_LAYOUT},
    host,
};

#[derive(Debug, clap::Args)]
pub struct Install {
    /// This machine's bundle, from cluster-config init.
    bundle: PathBuf,
    /// Founds an empty store, once all machines have run this. Without it, empty disks never do.
    #[arg(long, conflicts_with = "restore")]
    new_store: bool,
    #[command(flatten)]
    restore: Restore,
}

impl Install {
    pub async fn run(&self) -> anyhow::Result<()> {
        let bundle = Bundle::read(&self.bundle)?;
        let host = &bundle.host;
        ensure!(
            host::is_this_machine(host)?,
            "this is the bundle of {host}, and this machine does not have that address: install its own bundle. Behind NAT, give \
             cluster-config init the private addresses"
        );
        let user = system::prepare()?;
        let lock = File::open(ETC)?;
        flock(&lock, FlockOperation::NonBlockingLockExclusive).context("another installation runs: wait for it")?;
        let unpacked = files::unpack(&bundle)?;
        let layout = &Layout::load(&unpacked.path().join(bundle::LAYOUT).to_string_lossy())?;
        let before = Layout::load(INSTALLED_LAYOUT).ok();
        let installed = Installed::read(ETC.as_ref())?.filter(|installed| installed.cluster == layout.cluster);
        ensure!(
            installed.as_ref().is_none_or(|installed| installed.serial <= bundle.serial),
            "this machine has a newer bundle, and nothing was changed: copy the current one from the operator's folder"
        );
        let nodes = bundle::nodes_on(layout, host);
        let mut replicas = layout.catalogs.iter().filter(|node| nodes.contains(&node.name));
        let replica = replicas.next();
        ensure!(
            replicas.next().is_none(),
            "the layout gives {host} several replicas: a bundle is for a machine with one"
        );
        let is_same_store = installed.is_some() || before.as_ref().is_some_and(|it| it.cluster == layout.cluster);
        ensure!(
            is_same_store || (!units::servers_run()? && (self.restore.set_aside || data::folders()?.is_empty())),
            "this machine has another store, and nothing was changed: install that store's bundle. To give it up, stop and disable \
             its units, and move its folders out of {DATA}"
        );

        let mut start = Start::AsItIs;
        if let Some(replica) = replica {
            start = self.facts(layout, replica, installed.is_some()).await?.decide()?;
            prepare_archive_folder(layout, user)?;
        }
        let backup = match start {
            Start::AsItIs => None,
            Start::NewStore => data::ensure_archive_is_empty(layout, unpacked.path()).map(|()| None)?,
            Start::Restore => self.restore.fetch(layout, host, unpacked.path())?,
        };

        if start != Start::AsItIs {
            units::stop_all()?;
        }
        if start == Start::Restore {
            data::set_aside()?;
        }
        let has_changed = files::place(&bundle, installed.as_ref(), ETC.as_ref(), user.gid)?;
        if let Some(replica) = replica.filter(|_| start == Start::NewStore || backup.is_some()) {
            data::stage(replica, backup, user)?;
        }
        Installed::of(&bundle, layout).write(ETC.as_ref())?;
        drop(unpacked);

        let layout = &Layout::load(INSTALLED_LAYOUT)?;
        let is_outdated = units::servers_run()? && before.is_some_and(|before| needs_restart(before, layout));
        let units = units::start(layout, host, has_changed)?;
        if is_outdated {
            say!("the new layout needs a restart, of one machine at a time: sudo systemctl restart catalog-store");
            return Ok(());
        }
        progress::wait(layout, host, &units).await
    }

    async fn facts<'a>(
        &self,
        layout: &Layout,
        replica: &'a CatalogNode,
        was_installed: bool,
    ) -> anyhow::Result<Facts<'a>> {
        let statuses = probe::statuses(layout, |_| true).await;
        let contents = data::contents(&Path::new(DATA).join(&replica.name))?;
        let wanted = match (self.new_store, self.restore.is_wanted()) {
            (true, _) => Start::NewStore,
            (_, true) => Start::Restore,
            _ => Start::AsItIs,
        };
        Ok(Facts {
            replica,
            wanted,
            contents,
            has_any_data: contents == Contents::Data || !data::folders()?.is_empty(),
            may_set_aside: self.restore.set_aside,
            has_existed: was_installed || !layout.retired.is_empty(),
            newest_voter: statuses.into_values().flat_map(|status| status.voters).max(),
        })
    }
}

/// Servers learn of other replicas from the group.
fn needs_restart(before: Layout, now: &Layout) -> bool {
    Layout { catalogs: now.catalogs.clone(), retired: now.retired.clone(), ..before } != *now
}

fn prepare_archive_folder(layout: &Layout, user: User) -> anyhow::Result<()> {
    let Some(ArchiveUrl::Folder(path)) = layout.archive.as_ref().map(|archive| &archive.url) else { return Ok(()) };
    check_archive_path(path)?;
    // The archiver creates its folder there.
    let path = if path.starts_with(BACKUPS) && !path.exists() { Path::new(BACKUPS) } else { path };
    let shown = path.display();
    let folder = fs::metadata(path).with_context(|| format!("mount or create the archive's folder {shown}"))?;
    if folder.uid() == 0 && path.read_dir().is_ok_and(|mut entries| entries.next().is_none()) {
        // A file server may refuse this, and allow writes all the same.
        let _ = chown(path, Some(user.uid), Some(user.gid));
    }
    ensure!(
        user.command("test").arg("-w").arg(path).status()?.success(),
        "the user catalog-store cannot write to {shown}: give it that folder, and the same user id on all machines"
    );
    if folder.dev() == fs::metadata(DATA)?.dev() {
        say!("WARNING: {shown} is on the disk of the data, and would be lost with it: mount a remote disk there");
    }
    Ok(())
}
