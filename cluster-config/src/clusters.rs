//! Opens or creates the cluster of a run folder, and edits its layout.

use std::path::Path;

use anyhow::Context;
use cluster_layout::{
    Layout,
    hint::{LAYOUT, TOOL},
    layout::edit,
    run_folder::{DEFAULT_LAYOUT, Record, installed},
};
use installer::bundle::{self, INSTALLED_LAYOUT};

use crate::{
    launch::{BINARIES, Cluster},
    run_files,
};

/// The cluster's own copy of an included layout (1 to 4). It is created when a command edits the layout.
const COPY: &str = "layout.toml";

pub fn open(config: Option<&str>, run_dir: &Path) -> anyhow::Result<Cluster> {
    let remembered = Record::read(run_dir)?.with_context(|| format!("no cluster here: run {TOOL} up first"))?;
    let selector = match config {
        Some(config) => remembered.current(absolute(config)?),
        None => remembered.layout,
    };
    cluster(selector, run_dir)
}

/// Opens the cluster in `run_dir`, like [`open`]. If there is none, opens the cluster of the layout `config`, or else
/// of the layout in `/etc/catalog-store`.
pub fn open_or_named(config: Option<&str>, run_dir: &Path) -> anyhow::Result<Cluster> {
    let named = config.map(absolute).transpose()?.or_else(|| installed(Path::new(INSTALLED_LAYOUT)));
    let given = config.and(named.clone()).and_then(|selector| cluster(selector, run_dir).ok());
    if let Some(cluster) = given.filter(|cluster| bundle::folder(&cluster.layout).is_some()) {
        return Ok(Cluster { is_installed: true, ..cluster });
    }
    let (Some(selector), None) = (named, Record::read(run_dir)?) else { return open(config, run_dir) };
    let cluster = cluster(selector, run_dir)?;
    // If the run folder has no programs, no server was started from it, so something else runs the servers.
    let is_installed = cluster.selector.parse::<u64>().is_err() && !run_dir.join("bin").join(BINARIES[0]).exists();
    Ok(Cluster { is_installed, ..cluster })
}

/// The cluster to start in `run_dir`. Its layout is `config`, or else the recorded layout, or else layout 4.
///
/// # Errors
/// If the folder has data of another layout, because replicas created with one layout cannot serve another.
pub fn create(config: Option<&str>, run_dir: &Path) -> anyhow::Result<Cluster> {
    let remembered = Record::read(run_dir)?;
    let Some(config) = config else {
        return cluster(remembered.map_or_else(|| DEFAULT_LAYOUT.into(), |saved| saved.layout), run_dir);
    };
    let mut selector = absolute(config)?;
    if let Some(saved) = remembered {
        selector = saved.current(selector);
        if saved.layout != selector {
            let other = saved.copy_of.unwrap_or(saved.layout);
            anyhow::bail!(
                "{} holds a cluster of layout {other}: run {TOOL} up {LAYOUT}{other}, or {TOOL} down and {TOOL} clean to set its data aside first",
                run_dir.display()
            );
        }
    }
    cluster(selector, run_dir)
}

/// Edits the cluster's layout file with `change`, and loads the result. An included layout is never modified: the
/// cluster gets its own copy, which is removed together with its data.
pub fn rewrite(
    cluster: &mut Cluster,
    change: impl FnOnce(&str) -> Result<String, cluster_layout::Error>,
) -> anyhow::Result<()> {
    let (mut text, path) = Layout::text(&cluster.selector)?;
    let is_shipped = cluster.selector.parse::<u64>().is_ok();
    let path = if is_shipped { cluster.run_dir.join(COPY) } else { path };
    if let (true, Some(items)) = (is_shipped, &cluster.layout.items) {
        text = edit::with_items(&text, &std::path::absolute(items)?)?;
    }
    let text = change(&text)?;
    let layout = Layout { file: Some(path.clone()), ..Layout::parse(&text, &path)? };
    // Refuse a change after which the servers would not start. A layout that they refuse already may be on its way to
    // TLS and tokens.
    if cluster.layout.check_exposure().is_ok() {
        layout.check_exposure()?;
    }
    if !cluster.is_installed {
        run_files::create(&cluster.run_dir)?;
    }
    edit::save(&path, &text).with_context(|| format!("cannot write {}", path.display()))?;
    if is_shipped {
        let selector = path.into_os_string().into_string();
        let selector = selector.map_err(|path| anyhow::anyhow!("{path:?}: the run folder's path must be UTF-8"))?;
        let copy_of = Some(std::mem::replace(&mut cluster.selector, selector));
        write(&cluster.run_dir, &Record { layout: cluster.selector.clone(), copy_of })?;
    }
    cluster.layout = layout;
    Ok(())
}

/// Records the cluster's layout in its run folder.
pub fn remember(cluster: &Cluster) -> anyhow::Result<()> {
    let known = Record::read(&cluster.run_dir)?.filter(|saved| saved.layout == cluster.selector);
    let copy_of = known.and_then(|saved| saved.copy_of);
    write(&cluster.run_dir, &Record { layout: cluster.selector.clone(), copy_of })
}

fn write(run_dir: &Path, record: &Record) -> anyhow::Result<()> {
    run_files::create(run_dir)?;
    record.write(run_dir)
}

fn cluster(selector: String, run_dir: &Path) -> anyhow::Result<Cluster> {
    let layout = Layout::load(&selector)?;
    let run_dir = std::path::absolute(run_dir).context("the run folder has no absolute path")?;
    Ok(Cluster { layout, selector, run_dir, is_installed: false })
}

/// Makes a layout's path absolute, because servers and later commands run in other folders. A number is left as it is.
fn absolute(config: &str) -> anyhow::Result<String> {
    if let Ok(number) = config.parse::<u64>() {
        return Ok(number.to_string());
    }
    let path = std::fs::canonicalize(config).with_context(|| {
        format!("{config}: no such layout; give a number from 1 to 4 or the path of a layout's file")
    })?;
    path.into_os_string().into_string().map_err(|path| anyhow::anyhow!("{path:?}: the path of a layout must be UTF-8"))
}
