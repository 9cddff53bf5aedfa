//! A bundle is one file with all that a machine needs in `/etc/catalog-store`. Bundles are derived from the operator's folder, which
//! has the layout and the authority, and are kept in its subfolder `machines`.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs::{self, DirBuilder, File},
    io::{BufReader, Read},
    os::unix::fs::DirBuilderExt,
    path::{Component, Path, PathBuf},
    time::UNIX_EPOCH,
};

use anyhow::{Context, ensure};
use cluster_authority::Authority;
use cluster_config::{Layout, file::replace, layout::is_loopback};
use cluster_tls::AUTHORITIES;
use serde::{Deserialize, Serialize};

pub const LAYOUT: &str = "layout.toml";
/// The variables for the archive's bucket, and the authority of its server.
pub const ARCHIVE_ENV: &str = "archive.env";
pub const ARCHIVE_CA: &str = "archive-ca.crt";
/// The layout of the systemd units.
pub const INSTALLED_LAYOUT: &str = "/etc/catalog-store/layout.toml";
/// Beside it, on a machine that was installed from a bundle.
pub const INSTALLED_BUNDLE: &str = "installed.json";
const MACHINES: &str = "machines";
const MAX_BYTES: u64 = 16 << 20;

#[derive(Serialize, Deserialize)]
pub struct Bundle {
    pub host: String,
    /// Grows with each change, so that an old bundle cannot bring back a removed token.
    pub serial: u64,
    /// By their paths below the layout's folder.
    pub files: BTreeMap<PathBuf, String>,
}

impl Bundle {
    pub fn read(path: &Path) -> anyhow::Result<Self> {
        let file = File::open(path).with_context(|| format!("cannot read {}", path.display()))?;
        // The parser's message could quote a key.
        let bundle = serde_json::from_reader::<_, Self>(BufReader::new(file.take(MAX_BYTES))).ok();
        bundle
            .filter(|it| it.files.contains_key(Path::new(LAYOUT)) && it.files.keys().all(|name| is_inside(name)))
            .with_context(|| {
                format!(
                    "{} is not a whole bundle: copy this machine's from the folder {MACHINES} of cluster-config init",
                    path.display()
                )
            })
    }
}

fn is_inside(path: &Path) -> bool {
    path.components().all(|part| matches!(part, Component::Normal(_)))
}

/// The machine of a server.
pub fn host_of<'a>(layout: &'a Layout, node: &'a str) -> &'a str {
    layout.hosts_of(node).min_by_key(|host| is_loopback(host)).unwrap_or_default()
}

pub fn nodes_on(layout: &Layout, host: &str) -> Vec<String> {
    layout.names().into_iter().filter(|node| host_of(layout, node) == host).collect()
}

/// scp would take what precedes a colon for a host.
pub fn file_name(host: &str) -> String {
    format!("{}.bundle", host.replace(':', "_"))
}

/// The folder of the layout's bundles, if it has any.
pub fn folder(layout: &Layout) -> Option<PathBuf> {
    let folder = layout.file.as_ref()?.with_file_name(MACHINES);
    let mut files = folder.read_dir().ok()?.flatten();
    files.any(|file| file.path().extension().is_some_and(|it| it == "bundle")).then_some(folder)
}

/// Issues missing certificates, and writes each machine's bundle unless it is up to date. Returns their folder.
pub fn write_all(layout: &Layout, authority: &Authority<'_>) -> anyhow::Result<PathBuf> {
    let file = layout.file.as_deref().context("an included layout has no bundles: run cluster-config init")?;
    let top = file.parent().unwrap_or(Path::new(""));
    let read = |path: &Path| fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()));
    let relative = |path: &Path| {
        let inside = path.strip_prefix(top).ok().filter(|path| is_inside(path)).map(Path::to_owned);
        inside.with_context(|| format!("a bundle cannot take {}: move it beside the layout", path.display()))
    };
    let mut shared = BTreeMap::from([(PathBuf::from(LAYOUT), read(file)?)]);
    let optional = [ARCHIVE_ENV, ARCHIVE_CA].map(|name| top.join(name));
    let optional = optional.iter().chain(&layout.items).filter(|path| path.exists());
    for path in optional.chain(layout.roles.iter().map(|roles| &roles.tokens)) {
        shared.insert(relative(path)?, read(path)?);
    }
    let tls = relative(&layout.tls.as_ref().context("the layout has no [tls]")?.folder)?;
    authority.complete(None)?;
    let (folder, names) = (top.join(MACHINES), layout.names());
    DirBuilder::new().recursive(true).mode(0o700).create(&folder)?;
    for host in BTreeSet::from_iter(names.iter().map(|node| host_of(layout, node))) {
        let mut files = shared.clone();
        for node in nodes_on(layout, host) {
            let issued = authority.hosts().into_iter().find(|it| it.holders.contains(&node));
            let issued = issued.context("each server has a host")?.folder;
            for name in [AUTHORITIES.to_owned(), format!("{node}.crt"), format!("{node}.key")] {
                files.insert(tls.join(&name), read(&issued.join(name))?);
            }
        }
        let path = folder.join(file_name(host));
        let old = Bundle::read(&path).ok();
        if old.as_ref().is_none_or(|old| old.files != files) {
            let serial = UNIX_EPOCH.elapsed()?.as_secs().max(old.map_or(0, |old| old.serial + 1));
            let text = serde_json::to_string_pretty(&Bundle { host: host.to_owned(), serial, files })?;
            ensure!(
                text.len() as u64 <= MAX_BYTES,
                "a bundle holds at most 16 MiB: import the layout's `items` instead"
            );
            replace(&path, text, 0o600).with_context(|| format!("cannot write {}", path.display()))?;
        }
    }
    Ok(folder)
}

/// What to do with the bundles in `folder`.
pub fn directions(folder: &Path) -> String {
    format!(
        "copy to each machine its bundle in {}, and run there: sudo cluster-config install BUNDLE",
        folder.display()
    )
}

/// Updates the layout's bundles, if it has any, and returns what to do next.
pub fn refresh(layout: &Layout) -> anyhow::Result<Option<String>> {
    let written = folder(layout).map(|_| write_all(layout, &Authority::open(layout)?)).transpose();
    Ok(written.context("the bundles lack this change until cluster-config bundle succeeds")?.as_deref().map(directions))
}
