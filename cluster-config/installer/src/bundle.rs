//! A bundle is one file with everything that a machine needs in `/etc/catalog-store`. Bundles are generated from the
//! operator's folder, which holds the layout and the certificate authority, and are kept in its subfolder `machines`.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs::{self, File},
    io::{BufReader, Read},
    path::{Component, Path, PathBuf},
    time::UNIX_EPOCH,
};

use anyhow::{Context, ensure};
use cluster_authority::Authority;
use cluster_layout::{
    Layout,
    file::replace,
    folder::{create_private, hide_from_git},
    layout::is_loopback,
};
use cluster_tls::{AUTHORITIES, sha256};
use plain_text::shell_word;
use serde::{Deserialize, Serialize};

use crate::environment_file;

pub const LAYOUT: &str = "layout.toml";
/// The file with the environment variables for the archive's bucket.
pub const ARCHIVE_ENV: &str = "archive.env";
pub const ARCHIVE_CA: &str = "archive-ca.crt";
/// The archive's private key. It is in the operator's folder, and on the machine that runs drills (trial recoveries).
pub const ARCHIVE_KEY: &str = "archive.key";
/// An optional archive key in the operator's folder, for the machine that runs the weekly drill (a trial recovery).
const DRILL_KEY: &str = "drill.key";
pub const FIREWALL: &str = "firewall.nft";
/// A marker file in the operator's folder. It exists until the store has been started for the first time.
pub(crate) const NEW_STORE: &str = "new-store";
/// The path of the layout that the systemd units use.
pub const INSTALLED_LAYOUT: &str = "/etc/catalog-store/layout.toml";
/// The record of the last installation, next to the layout on a machine that was installed from a bundle.
pub const INSTALLED_BUNDLE: &str = "installed.json";
pub(crate) const MACHINES: &str = "machines";
const MAX_BYTES: u64 = 16 << 20;

#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Bundle {
    pub host: String,
    /// The bundle's version number, which increases with each change.
    pub serial: u64,
    /// The ids of this machine's earlier bundles from the same operator's folder. A copy of the folder that has missed
    /// a change lacks that change's id, so machines refuse its bundles. Release 1.2.0 did not write this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ancestors: Option<Vec<String>>,
    /// The contents of the bundle's files, by their paths relative to the layout's folder.
    pub files: BTreeMap<PathBuf, String>,
    /// Whether token removals are listed explicitly. In bundles of 1.3.0 and older, a token was removed by omitting it.
    #[serde(default)]
    pub records_removals: bool,
}

impl Bundle {
    /// Creates the bundle that succeeds `old`, or returns `None` if `old` already has these files. `now` is in Unix
    /// seconds.
    pub(crate) fn after(old: Option<&Self>, host: String, files: BTreeMap<PathBuf, String>, now: u64) -> Option<Self> {
        if old.is_some_and(|old| old.files == files) {
            return None;
        }
        let serial = now.max(old.map_or(0, |old| old.serial + 1));
        let ancestors = Some(old.map(Self::lineage).unwrap_or_default());
        Some(Self { host, serial, ancestors, files, records_removals: true })
    }

    pub fn read(path: &Path) -> anyhow::Result<Self> {
        let file = File::open(path).with_context(|| format!("cannot read {}", path.display()))?;
        // Discard the parser's error, because its message could quote a private key.
        let bundle = serde_json::from_reader::<_, Self>(BufReader::new(file.take(MAX_BYTES))).ok();
        bundle.filter(Self::is_whole).with_context(|| {
            format!(
                "{} is not a whole bundle: copy this machine's from the folder {MACHINES} of cluster-config init",
                path.display()
            )
        })
    }

    pub(crate) fn is_whole(&self) -> bool {
        self.files.contains_key(Path::new(LAYOUT)) && self.files.keys().all(|name| is_inside(name))
    }

    pub(crate) fn hashes(&self) -> Hashes {
        self.files.iter().map(|(name, text)| (name.clone(), sha256(text.as_bytes()))).collect()
    }

    /// The ids of this bundle's ancestors, followed by its own id.
    pub(crate) fn lineage(&self) -> Vec<String> {
        self.ancestors.iter().flatten().cloned().chain([id(self.serial, &self.hashes())]).collect()
    }

    pub(crate) fn write(&self, folder: &Path) -> anyhow::Result<()> {
        let path = folder.join(file_name(&self.host));
        let text = serde_json::to_string_pretty(self)?;
        ensure!(
            text.len() as u64 <= MAX_BYTES,
            "a bundle holds at most 16 MiB: load large `items` with catalogctl import"
        );
        create_private(folder)?;
        replace(&path, text, 0o600).with_context(|| format!("cannot write {}", path.display()))
    }
}

/// The SHA-256 hash of each file of a bundle, by path.
pub(crate) type Hashes = BTreeMap<PathBuf, String>;

/// Computes a bundle's id. It uses only values that machines installed by release 1.2.0 have also recorded.
pub(crate) fn id(serial: u64, hashes: &Hashes) -> String {
    format!("{:.16}", sha256(serde_json::json!([serial, hashes]).to_string().as_bytes()))
}

pub(crate) fn is_inside(path: &Path) -> bool {
    path.components().all(|part| matches!(part, Component::Normal(_)))
}

/// The host of the server `node`. A non-loopback address is preferred.
pub fn host_of<'a>(layout: &'a Layout, node: &'a str) -> &'a str {
    layout.hosts_of(node).min_by_key(|host| is_loopback(host)).unwrap_or_default()
}

pub fn hosts(layout: &Layout) -> Vec<String> {
    let mut seen = BTreeSet::new();
    let all = layout.names().into_iter().map(|node| host_of(layout, &node).to_owned());
    all.filter(|host| seen.insert(host.clone())).collect()
}

/// Fails unless `host` is one of the layout's machines.
pub(crate) fn ensure_has_host(layout: &Layout, host: &String) -> anyhow::Result<()> {
    let hosts = hosts(layout);
    ensure!(hosts.contains(host), "the layout has no machine {host}: name one of {}", hosts.join(", "));
    Ok(())
}

/// The host that runs the weekly drill (a trial recovery): the last replica's. `None` if the layout has no archive.
pub(crate) fn drill_host(layout: &Layout) -> Option<&str> {
    if layout.archive.is_some() { Some(host_of(layout, &layout.catalogs.last()?.name)) } else { None }
}

/// The path of the operator's layout: `named` if given, or else `shop/layout.toml` or `layout.toml`, whichever exists.
pub fn operators_layout(named: Option<&str>) -> anyhow::Result<&str> {
    let found = ["shop/layout.toml", LAYOUT].into_iter().find(|path| Path::new(path).exists());
    named.or(found).context("name the operator's layout: -c shop/layout.toml. cluster-config init writes one")
}

pub fn nodes_on(layout: &Layout, host: &str) -> Vec<String> {
    layout.names().into_iter().filter(|node| host_of(layout, node) == host).collect()
}

/// The file name of the bundle for `host`. Colons are replaced, because scp treats the text before a colon as a host.
pub fn file_name(host: &str) -> String {
    format!("{}.bundle", host.replace(':', "_"))
}

/// The folder of the layout's bundles, or `None` if the layout has no bundles.
pub fn folder(layout: &Layout) -> Option<PathBuf> {
    let folder = layout.file.as_ref()?.with_file_name(MACHINES);
    let mut files = folder.read_dir().ok()?.flatten();
    files.any(|file| file.path().extension().is_some_and(|it| it == "bundle")).then_some(folder)
}

/// Issues missing certificates, and writes each machine's bundle unless it is up to date. Returns the bundles' folder.
pub fn write_all(layout: &Layout, authority: &Authority<'_>) -> anyhow::Result<PathBuf> {
    let file = layout.file.as_deref().context("an included layout has no bundles: run cluster-config init")?;
    let top = file.parent().unwrap_or(Path::new(""));
    let read = |path: &Path| fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()));
    let relative = |path: &Path| {
        let inside = path.strip_prefix(top).ok().filter(|path| is_inside(path)).map(Path::to_owned);
        inside.with_context(|| format!("a bundle cannot take {}: move it beside the layout", path.display()))
    };
    let mut shared = BTreeMap::from([(PathBuf::from(LAYOUT), read(file)?)]);
    let optional = [ARCHIVE_ENV, ARCHIVE_CA, FIREWALL].map(|name| top.join(name));
    let optional = optional.iter().chain(&layout.items).filter(|path| path.exists());
    for path in optional.chain(layout.roles.iter().map(|roles| &roles.tokens)) {
        shared.insert(relative(path)?, read(path)?);
    }
    shared.entry(ARCHIVE_ENV.into()).and_modify(|text| *text = environment_file::for_systemd(text));
    let tls = relative(&layout.tls.as_ref().context("the layout has no [tls]: add that line at its end")?.folder)?;
    authority.complete(None)?;
    // The archive's key shows that `init` made this folder. Up to 1.5.0, `init` did not hide the folder from git.
    if top.join(ARCHIVE_KEY).exists() {
        hide_from_git(top).with_context(|| format!("cannot write to {}", top.display()))?;
    }
    let folder = top.join(MACHINES);
    let drill_key = top.join(DRILL_KEY);
    for host in hosts(layout) {
        let mut files = shared.clone();
        let nodes = nodes_on(layout, &host);
        for node in &nodes {
            let issued = authority.hosts().into_iter().find(|it| it.holders.contains(node));
            let issued = issued.context("each server has a host")?.folder;
            for name in [AUTHORITIES.to_owned(), format!("{node}.crt"), format!("{node}.key")] {
                files.insert(tls.join(&name), read(&issued.join(name))?);
            }
        }
        // A certificate for browsers that is not in the operator's folder is managed on the machine, for example by
        // certbot.
        let public =
            layout.frontends.iter().filter(|it| nodes.contains(&it.name)).flat_map(|it| [&it.certificate, &it.key]);
        for path in public.flatten().filter(|path| path.exists()) {
            files.extend(relative(path).ok().map(|name| anyhow::Ok((name, read(path)?))).transpose()?);
        }
        if drill_host(layout) == Some(&host) && drill_key.exists() {
            files.insert(ARCHIVE_KEY.into(), read(&drill_key)?);
        }
        let old = Bundle::read(&folder.join(file_name(&host))).ok();
        if let Some(bundle) = Bundle::after(old.as_ref(), host, files, UNIX_EPOCH.elapsed()?.as_secs()) {
            bundle.write(&folder)?;
        }
    }
    Ok(folder)
}

/// Returns the instructions for installing the bundles in `folder`.
pub fn directions(folder: &Path) -> String {
    format!(
        "run cluster-config -c {} apply; or copy to each machine its bundle in {}, and run there: sudo cluster-config install BUNDLE",
        shell_word(&folder.with_file_name(LAYOUT).to_string_lossy()),
        folder.display()
    )
}

/// Regenerates the layout's bundles, if it has any, and returns the instructions for installing them.
pub fn refresh(layout: &Layout) -> anyhow::Result<Option<String>> {
    let written = folder(layout).map(|_| write_all(layout, &Authority::open(layout)?)).transpose();
    Ok(written.context("the bundles lack this change until cluster-config bundle succeeds")?.as_deref().map(directions))
}
