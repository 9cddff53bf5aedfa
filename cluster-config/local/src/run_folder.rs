//! Remembers in the run folder which layout the cluster has, so that later commands find it.

use std::path::Path;

use anyhow::Context;
use cluster_config::{
    Layout,
    hint::{LAYOUT, TOOL},
    layout::edit,
};
use installer::bundle::{self, INSTALLED_LAYOUT};
use serde::{Deserialize, Serialize};

use crate::launch::{BINARIES, Cluster};

/// The file that remembers the layout.
const FILE: &str = "cluster.json";
/// The cluster's own copy of a shipped layout. It is made when the replicas change.
const COPY: &str = "layout.toml";
/// The layout if none is given.
const DEFAULT_LAYOUT: &str = "4";

#[derive(Serialize, Deserialize)]
struct Remembered {
    layout: String,
    /// The number of the shipped layout, if `layout` is a copy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    copy_of: Option<String>,
}

impl Remembered {
    /// The cluster's copy, if `selector` is the layout that was copied; otherwise `selector`.
    fn current(&self, selector: String) -> String {
        if self.copy_of.as_ref() == Some(&selector) { self.layout.clone() } else { selector }
    }
}

/// The layout of the cluster in `run_dir`, if there is one: a number or an absolute path.
pub fn selector(run_dir: &Path) -> anyhow::Result<Option<String>> {
    Ok(remembered(run_dir)?.map(|saved| saved.layout))
}

/// Whether `run_dir` has the cluster's own copy of a shipped layout.
pub fn has_layout_copy(run_dir: &Path) -> bool {
    matches!(remembered(run_dir), Ok(Some(Remembered { copy_of: Some(_), .. })))
}

pub fn open(config: Option<&str>, run_dir: &Path) -> anyhow::Result<Cluster> {
    let remembered = remembered(run_dir)?.with_context(|| format!("no cluster here: run {TOOL} up first"))?;
    let selector = match config {
        Some(config) => remembered.current(absolute(config)?),
        None => remembered.layout,
    };
    cluster(selector, run_dir)
}

/// `layout` as a value of `-c`, unless it is missing. One that this user may not read counts, so that the error says so.
pub fn installed(layout: &Path) -> Option<String> {
    layout.try_exists().unwrap_or(true).then(|| layout.to_string_lossy().into_owned())
}

/// As [`open`]. If `run_dir` has no cluster, it opens the servers of the layout `config`, or else of the installed one.
pub fn open_or_named(config: Option<&str>, run_dir: &Path) -> anyhow::Result<Cluster> {
    let named = config.map(absolute).transpose()?.or_else(|| installed(Path::new(INSTALLED_LAYOUT)));
    let given = config.and(named.clone()).and_then(|selector| cluster(selector, run_dir).ok());
    if let Some(cluster) = given.filter(|cluster| bundle::folder(&cluster.layout).is_some()) {
        return Ok(Cluster { is_installed: true, ..cluster });
    }
    let (Some(selector), None) = (named, remembered(run_dir)?) else { return open(config, run_dir) };
    let cluster = cluster(selector, run_dir)?;
    // Without programs in the run folder, no server was or can be started from there.
    let is_installed = cluster.selector.parse::<u64>().is_err() && !run_dir.join("bin").join(BINARIES[0]).exists();
    Ok(Cluster { is_installed, ..cluster })
}

/// The cluster to start in `run_dir`, with the layout `config`, else the remembered one, else 4.
///
/// # Errors
/// When the folder has data of another layout: replicas founded under one layout cannot serve another.
pub fn create(config: Option<&str>, run_dir: &Path) -> anyhow::Result<Cluster> {
    let remembered = remembered(run_dir)?;
    let Some(config) = config else {
        return cluster(remembered.map_or_else(|| DEFAULT_LAYOUT.into(), |saved| saved.layout), run_dir);
    };
    let mut selector = absolute(config)?;
    if let Some(saved) = remembered {
        selector = saved.current(selector);
        if saved.layout != selector {
            let other = saved.copy_of.unwrap_or(saved.layout);
            anyhow::bail!(
                "{} holds a cluster of layout {other}: run {TOOL} up {LAYOUT}{other}, or {TOOL} down and {TOOL} clean to remove its data first",
                run_dir.display()
            );
        }
    }
    cluster(selector, run_dir)
}

/// Edits the cluster's layout by `change` and loads the result. A shipped layout stays as it is: the cluster gets its
/// own copy, which is removed with its data.
pub fn rewrite(
    cluster: &mut Cluster,
    change: impl FnOnce(&str) -> Result<String, cluster_config::Error>,
) -> anyhow::Result<()> {
    let (mut text, path) = Layout::text(&cluster.selector)?;
    let is_shipped = cluster.selector.parse::<u64>().is_ok();
    let path = if is_shipped { cluster.run_dir.join(COPY) } else { path };
    if let (true, Some(items)) = (is_shipped, &cluster.layout.items) {
        text = edit::with_items(&text, &std::path::absolute(items)?)?;
    }
    let text = change(&text)?;
    let layout = Layout { file: Some(path.clone()), ..Layout::parse(&text, &path)? };
    let folder = if cluster.is_installed { Ok(()) } else { std::fs::create_dir_all(&cluster.run_dir) };
    folder.and_then(|()| edit::save(&path, &text)).with_context(|| format!("cannot write {}", path.display()))?;
    if is_shipped {
        let selector = path.into_os_string().into_string();
        let selector = selector.map_err(|path| anyhow::anyhow!("{path:?}: the run folder's path must be UTF-8"))?;
        let copy_of = Some(std::mem::replace(&mut cluster.selector, selector));
        write(&cluster.run_dir, &Remembered { layout: cluster.selector.clone(), copy_of })?;
    }
    cluster.layout = layout;
    Ok(())
}

/// Remembers the cluster's layout in its run folder.
pub fn remember(cluster: &Cluster) -> anyhow::Result<()> {
    let known = remembered(&cluster.run_dir)?.filter(|saved| saved.layout == cluster.selector);
    let copy_of = known.and_then(|saved| saved.copy_of);
    write(&cluster.run_dir, &Remembered { layout: cluster.selector.clone(), copy_of })
}

fn write(run_dir: &Path, saved: &Remembered) -> anyhow::Result<()> {
    let path = run_dir.join(FILE);
    std::fs::create_dir_all(run_dir)
        .and_then(|()| edit::save(&path, &serde_json::to_string(saved)?))
        .with_context(|| format!("cannot write {}", path.display()))
}

fn remembered(run_dir: &Path) -> anyhow::Result<Option<Remembered>> {
    let path = run_dir.join(FILE);
    let text = match std::fs::read_to_string(&path) {
        Ok(text) => text,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(error).with_context(|| format!("cannot read {}", path.display())),
    };
    let saved = serde_json::from_str(&text)
        .with_context(|| format!("{} is damaged: write {{\"layout\": \"4\"}} into it", path.display()))?;
    Ok(Some(saved))
}

fn cluster(selector: String, run_dir: &Path) -> anyhow::Result<Cluster> {
    let layout = Layout::load(&selector)?;
    let run_dir = std::path::absolute(run_dir).context("the run folder has no absolute path")?;
    Ok(Cluster { layout, selector, run_dir, is_installed: false })
}

/// Keeps a number as it is and makes a path absolute, because servers and later commands run in other folders.
fn absolute(config: &str) -> anyhow::Result<String> {
    if let Ok(number) = config.parse::<u64>() {
        return Ok(number.to_string());
    }
    let path = std::fs::canonicalize(config).with_context(|| {
        format!("{config}: no such layout; give a number from 1 to 4 or the path of a layout's file")
    })?;
    path.into_os_string().into_string().map_err(|path| anyhow::anyhow!("{path:?}: the path of a layout must be UTF-8"))
}
