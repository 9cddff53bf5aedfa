//! The work that runs as root on a single machine. A [`Machine`] compares a bundle with the installed files, and
//! installs it.

pub mod aside;
pub mod checks;
pub mod data;
pub mod differences;
pub mod files;
pub mod firewall;
pub mod health;
pub mod package;
pub mod plan;
pub mod previous;
pub mod record;
pub mod recovery;
pub mod system;
pub mod tokens;
pub mod units;

use std::{
    fs::{self, File, Permissions},
    os::unix::fs::{PermissionsExt, chown, symlink},
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use cluster_layout::{CatalogNode, Layout};
use server_kit::say;
use tempfile::TempDir;

use self::{
    files::Edits,
    plan::Start,
    record::Installed,
    system::{DATA, ETC, User},
};
use crate::{
    bundle::{self, ARCHIVE_CA, ARCHIVE_ENV, ARCHIVE_KEY, Bundle, FIREWALL, INSTALLED_LAYOUT},
    host,
};

/// Where bundles are unpacked: the parent folder, which is in memory, and the prefix of the temporary folder's name.
const UNPACKED: (&str, &str) = ("/run", "catalog-store.");

pub struct Machine {
    pub bundle: Bundle,
    /// The bundle's layout. Its paths point into `unpacked`.
    pub layout: Layout,
    pub unpacked: TempDir,
    /// The layout that is currently installed, if it belongs to the same store as the bundle.
    pub before: Option<Layout>,
    pub installed: Option<Installed>,
    pub edits: Edits,
}

impl Machine {
    /// Unpacks `bundle` and reads the current installation. The caller must hold [`system::lock`].
    pub fn open(bundle: Bundle, edits: Edits) -> anyhow::Result<Self> {
        let host = &bundle.host;
        ensure!(
            host::is_this_machine(host)?,
            "this is the bundle of {host}, and this machine does not have that address: install its own bundle. Behind NAT, give \
             cluster-config init the private addresses"
        );
        files::remove_left(UNPACKED.0, UNPACKED.1)?;
        let unpacked = files::private_folder(UNPACKED.0, UNPACKED.1)?;
        unpack(&bundle, unpacked.path(), User::find().map_or(0, |user| user.gid))?;
        let layout = Layout::load(&unpacked.path().join(bundle::LAYOUT).to_string_lossy())?;
        let before = Layout::load(INSTALLED_LAYOUT).ok().filter(|before| before.cluster == layout.cluster);
        let installed = Installed::read(ETC.as_ref())?.filter(|installed| installed.cluster == layout.cluster);
        let machine = Self { bundle, layout, unpacked, before, installed, edits };
        let nodes = machine.nodes();
        ensure!(
            machine.layout.catalogs.iter().filter(|node| nodes.contains(&node.name)).count() <= 1,
            "the layout gives {} several replicas: a bundle is for a machine with one, so move the others",
            machine.host()
        );
        machine.link_own_files()?;
        Ok(machine)
    }

    /// Symlinks into the unpacked bundle the files that the servers need but that exist only on this machine, so that
    /// the checks can see them.
    fn link_own_files(&self) -> anyhow::Result<()> {
        let public = self.layout.frontends.iter().flat_map(|node| [&node.certificate, &node.key]).flatten();
        let names = public.filter_map(|path| self.name_of(path)).chain([ARCHIVE_ENV, ARCHIVE_CA].map(PathBuf::from));
        for name in names {
            let own = Path::new(ETC).join(&name);
            let link = self.unpacked.path().join(&name);
            if own.exists() && !link.exists() {
                link.parent().map(fs::create_dir_all).transpose()?;
                symlink(own, link)?;
            }
        }
        Ok(())
    }

    /// Converts a `path` from the unpacked layout to the file's name in the bundle. `None` if it is outside the bundle.
    pub fn name_of(&self, path: &Path) -> Option<PathBuf> {
        path.strip_prefix(&self.unpacked).ok().filter(|name| bundle::is_inside(name)).map(Path::to_owned)
    }

    pub fn host(&self) -> &str {
        &self.bundle.host
    }

    pub fn nodes(&self) -> Vec<String> {
        bundle::nodes_on(&self.layout, self.host())
    }

    pub fn replica(&self) -> Option<&CatalogNode> {
        self.layout.catalogs.iter().find(|node| bundle::host_of(&self.layout, &node.name) == self.host())
    }

    /// Whether installing the bundle would write its file `name`.
    pub fn changes(&self, name: impl AsRef<Path>) -> bool {
        let name = name.as_ref();
        let Some(new) = self.bundle.files.get(name) else { return false };
        let is_kept = self.edits == Edits::Keep
            && self.installed.as_ref().is_some_and(|it| it.has_installed(name, new.as_bytes()));
        fs::read(Path::new(ETC).join(name)).ok().is_none_or(|old| old != new.as_bytes() && !is_kept)
    }

    /// The installed files that the new bundle lacks and that must be deleted, because their mere presence has an
    /// effect.
    pub fn dropped(&self) -> Vec<&'static str> {
        let is_dropped = |name: &&str| {
            let old = fs::read(Path::new(ETC).join(name)).unwrap_or_default();
            !self.bundle.files.contains_key(Path::new(name))
                && self.installed.as_ref().is_some_and(|it| it.has_installed(Path::new(name), &old))
        };
        [ARCHIVE_KEY, FIREWALL].into_iter().filter(is_dropped).collect()
    }

    /// Refuses the bundle if this machine belongs to another store, unless that store is stopped and its data is absent
    /// or may be moved aside.
    pub fn ensure_same_store(&self, may_set_aside: bool) -> anyhow::Result<()> {
        let is_same = self.installed.is_some() || self.before.is_some();
        ensure!(
            is_same || (!units::servers_run()? && (may_set_aside || data::folders()?.is_empty())),
            "this machine has another store, and nothing was changed: install that store's bundle. To give it up, stop and disable \
             its units, and move its folders out of {DATA}"
        );
        Ok(())
    }

    /// Refuses a bundle from an outdated copy of the operator's folder.
    pub fn ensure_current(&self) -> anyhow::Result<()> {
        let Some(installed) = &self.installed else { return Ok(()) };
        installed.admit(&self.bundle)?;
        self.token_change()?.ensure_none_returns()
    }

    /// Installs the bundle's files, and prepares the replica's data as `start` requests. A restore moves the old data
    /// to `target`. Returns the installed layout. Starts no server.
    pub fn install(
        &self,
        user: User,
        start: Start,
        backup: Option<File>,
        target: &aside::Target,
    ) -> anyhow::Result<Layout> {
        let aside = &target.folder;
        let tokens = self.token_change()?;
        tokens.ensure_none_is_lost()?;
        if start != Start::AsItIs {
            units::stop_all()?;
        }
        let has_moved = start == Start::Restore && aside::set_aside(aside)?;
        if start == Start::Restore {
            // Only warn: if the disk is full, staging the backup fails too, and that moves the old data back.
            aside::note_unfinished(target).unwrap_or_else(|error| say!("WARNING: {error:#}"));
        }
        if (start == Start::NewStore || backup.is_some())
            && let Some(replica) = self.replica()
        {
            // Unpack again with the right group: on a new machine, the servers' user did not exist when the bundle was
            // opened.
            unpack(&self.bundle, self.unpacked.path(), user.gid)?;
            let staged = data::stage(&self.layout, replica, backup, user);
            if staged.is_err() && has_moved {
                aside::move_back(aside).context("the backup could not be staged")?;
                if target.folder == target.shared {
                    aside::finish()?;
                }
                say!("the old data is back in its place");
            }
            staged?;
        }
        if has_moved {
            say!("the old data is kept in {DATA}/{aside}: see \"Undo a restore\" in the manual");
        }
        files::place(&self.bundle.files, self.installed.as_ref(), self.edits, ETC.as_ref(), user.gid)?;
        let dropped = self.dropped();
        dropped.iter().try_for_each(|name| fs::remove_file(Path::new(ETC).join(name)))?;
        if dropped.contains(&FIREWALL) || self.bundle.files.contains_key(Path::new(FIREWALL)) {
            firewall::load()?;
        }
        let mut record = self.installed.clone().unwrap_or_default();
        record.note_bundle(&self.bundle, &self.layout.cluster);
        tokens.note_installed(&mut record, ETC.as_ref())?;
        record.write(ETC.as_ref())?;
        Ok(Layout::load(INSTALLED_LAYOUT)?)
    }
}

/// Writes the bundle's files to `folder`, readable by `group`, because the checks and the staging of data run as the
/// servers' user.
fn unpack(bundle: &Bundle, folder: &Path, group: u32) -> anyhow::Result<()> {
    files::place(&bundle.files, None, Edits::Replace, folder, group)?;
    chown(folder, None, Some(group))?;
    Ok(fs::set_permissions(folder, Permissions::from_mode(0o750))?)
}
