//! `pull`: updates the operator's folder from the machines, or recreates it if it is lost. The machines have everything
//! except the private keys of the certificate authority and the archive.

pub(crate) mod tokens;

use std::{
    collections::BTreeMap,
    fs, io,
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use cluster_authority::Authority;
use cluster_layout::{Layout, file::replace, folder::create_private};
use cluster_tls::AUTHORITIES;
use server_kit::{say, security::token_file::Contents};

use crate::{
    bundle::{self, ARCHIVE_KEY, Bundle, LAYOUT, MACHINES, NEW_STORE},
    host,
    machine::files::{keep_copy, read},
    ssh,
    step::messages::{Export, Request},
};

#[derive(Debug, clap::Args)]
pub struct Pull {
    /// The address of any one machine. Needed if the folder is lost, or if its layout has none of the current machines.
    #[arg(value_name = "HOST", value_parser = host::parse)]
    host: Option<String>,
}

impl Pull {
    /// Updates the operator's folder around the layout file `layout`, which need not exist yet.
    pub fn run(&self, layout: &Path) -> anyhow::Result<()> {
        let own = layout.exists().then(|| Layout::load(&layout.to_string_lossy())).transpose()?;
        let hosts = self.host.iter().cloned().chain(own.iter().flat_map(bundle::hosts));
        let mut exports = collect(hosts.collect(), layout)?;
        if let Some(own) = &own {
            exports.retain(|(_, its)| its.cluster == own.cluster);
        }
        // Sort the newest bundle last, so that its files take precedence.
        exports.sort_by_key(|(export, _)| export.bundle.serial);
        let (_, newest) = exports
            .last()
            .context("no machine of this store has responded: name one, as in cluster-config pull 10.1.0.11")?;
        let hosts = bundle::hosts(newest);
        let cluster = newest.cluster.clone();
        let folder = layout.parent().unwrap_or(Path::new(""));
        let tls = newest
            .tls
            .as_ref()
            .context("the machines' layout has no [tls]: add it, and install their bundles again")?
            .folder
            .clone();
        let token_path = newest.roles.as_ref().map(|roles| roles.tokens.clone());
        exports.retain(|(export, its)| hosts.contains(&export.bundle.host) && its.cluster == cluster);
        let exports = Vec::from_iter(exports.into_iter().map(|(export, _)| export));
        let files =
            exports.iter().flat_map(|export| &export.bundle.files).map(|(name, text)| (folder.join(name), text));
        let mut files = BTreeMap::<PathBuf, &String>::from_iter(files);
        let own_roles = own.as_ref().and_then(|own| own.roles.as_ref());
        let own_tokens = own_roles.map(|roles| Contents::read(&roles.tokens)).transpose()?.unwrap_or_default();
        let merged = token_path.as_ref().map(|path| tokens::merge(&exports, &own_tokens, path)).transpose()?;
        files.extend(token_path.zip(merged.as_ref().map(|merged| &merged.text)));

        let authority =
            own.as_ref().and_then(|own| Authority::open(own).ok()).map(|authority| authority.home().to_owned());
        ensure!(
            authority.is_none()
                || read(&tls.join(AUTHORITIES))?.as_deref()
                    == files.get(&tls.join(AUTHORITIES)).map(|text| text.as_bytes()),
            "the machines trust another certificate authority than this folder has, so nothing was changed. Use the copy that \
             exchanged it. If that is lost, move this folder away, and see \"The operator's folder\" in the manual"
        );
        create_private(folder).with_context(|| format!("cannot make {}", folder.display()))?;
        let is_shared = |path: &Path| !path.starts_with(&tls) && path != folder.join(ARCHIVE_KEY);
        for (path, text) in files.iter().filter(|(path, _)| is_shared(path)) {
            update(if **path == folder.join(LAYOUT) { layout } else { path }, text)?;
        }
        merged.iter().flat_map(|merged| &merged.notes).for_each(|note| say!("{note}"));
        for Export { bundle, .. } in &exports {
            Bundle { records_removals: true, ..bundle.clone() }.write(&folder.join(MACHINES))?;
            // Copy the machine's certificates too, or the next `apply` would undo a renewal.
            let issued = authority.as_ref().map(|home| home.join("hosts").join(&bundle.host)).filter(|it| it.exists());
            for (name, text) in bundle.files.iter().filter(|(name, _)| folder.join(name).starts_with(&tls)) {
                if let Some((to, name)) = issued.as_ref().zip(name.file_name()) {
                    replace(&to.join(name), text, 0o600)?;
                }
            }
        }
        let _ = fs::remove_file(folder.join(NEW_STORE));
        match authority {
            Some(_) => {
                say!("the folder is up to date. Make your change again if it is gone, and run cluster-config apply")
            }
            None => say!(
                "the folder lacks the certificate authority and {ARCHIVE_KEY}: continue with \"The operator's folder\" in the manual"
            ),
        }
        Ok(())
    }
}

/// Fetches the installed files from `hosts`, and from the other machines in their layouts. Each layout is parsed as if
/// it were at `path`.
fn collect(mut hosts: Vec<String>, path: &Path) -> anyhow::Result<Vec<(Export, Layout)>> {
    let mut exports = Vec::new();
    let mut asked = Vec::new();
    while let Some(host) = hosts.iter().find(|host| !asked.contains(*host)).cloned() {
        say!("reading {host}");
        match ssh::ask::<Option<Export>>(&host, &Request::Export, io::empty()) {
            Ok(Some(export)) => {
                ensure!(export.bundle.is_whole(), "{host} has sent an incomplete bundle: install its bundle again");
                let layout = Layout::parse(&export.bundle.files[Path::new(LAYOUT)], path)?;
                asked.push(export.bundle.host.clone());
                hosts.extend(bundle::hosts(&layout));
                exports.push((export, layout));
            }
            Ok(None) => say!("{host} has no bundle installed"),
            Err(error) => say!("WARNING: {host} was not read, and may have a later change: {error:#}"),
        }
        asked.push(host);
    }
    Ok(exports)
}

fn update(path: &Path, text: &str) -> anyhow::Result<()> {
    match read(path)? {
        Some(old) if old == text.as_bytes() => return Ok(()),
        Some(old) => say!("{} is the machines' now; yours is kept as {}", path.display(), keep_copy(path, &old)?),
        None => say!("{} is new", path.display()),
    }
    path.parent().map(create_private).transpose()?;
    replace(path, text, 0o600).with_context(|| format!("cannot write {}", path.display()))
}
