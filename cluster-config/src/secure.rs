//! `up --secure` (`SECURE=yes`): creates the certificates and the first token of a cluster on this machine.

use std::{
    fs::{self, Permissions},
    os::unix::fs::PermissionsExt,
    path::Path,
};

use anyhow::{Context, ensure};
use cluster_authority::Authority;
use cluster_layout::{Layout, Right, file::replace, folder::create_private, hint::TOOL, layout::edit};
use server_kit::security::token_file;

use crate::{clusters, launch::Cluster};

/// The file name of the containers' layout, inside the folder with their certificates and tokens.
pub const CONTAINERS_LAYOUT: &str = "layout.toml";

/// Adds `[tls]` and `[roles]` to a local cluster's layout if missing, and issues its certificates. Returns a new token
/// if none existed.
pub fn processes(cluster: &mut Cluster) -> anyhow::Result<Option<String>> {
    if cluster.layout.tls.is_none() || cluster.layout.roles.is_none() {
        ensure!(
            cluster.nodes().iter().all(|node| cluster.process(node).is_none()),
            "the cluster runs without TLS or tokens: run {TOOL} down first, which keeps its data, or change it over without a stop \
             as docs/operator/security.md says"
        );
        clusters::rewrite(cluster, |text| edit::secured(text, "tokens.toml"))?;
    }
    certify(cluster, &Authority::open_or_make(&cluster.layout)?)?;
    first_token(&cluster.layout)
}

/// Issues missing certificates, and copies the certificates of this machine's servers into the layout's TLS folder.
pub fn certify(cluster: &Cluster, authority: &Authority<'_>) -> anyhow::Result<()> {
    authority.complete(None)?;
    let hosts = authority.hosts();
    let (here, others) = hosts.split_first().context("this machine is always among the hosts")?;
    for host in others.iter().filter(|host| host.holders.iter().any(|node| cluster.is_local(node))) {
        for file in fs::read_dir(&host.folder)? {
            let file = file?;
            let mode = fs::metadata(file.path())?.permissions().mode() & 0o777;
            replace(&here.folder.join(file.file_name()), fs::read(file.path())?, mode)?;
        }
    }
    Ok(())
}

/// Writes the layout, certificates and tokens for containers to `folder`. `text` is their layout without TLS. Returns a
/// new token if none existed.
pub fn containers(text: &str, folder: &Path) -> anyhow::Result<Option<String>> {
    create_private(folder).with_context(|| format!("cannot make {}", folder.display()))?;
    let path = folder.join(CONTAINERS_LAYOUT);
    if !path.exists() {
        // The token file gets its own folder, because a container sees a replaced file only if the parent folder is
        // mounted.
        edit::save(&path, &edit::secured(text, "roles/tokens.toml")?)?;
    }
    let layout = Layout::parse(&fs::read_to_string(&path)?, &path)?;
    let authority = Authority::open_or_make(&layout)?;
    authority.complete(None)?;
    let token = first_token(&layout)?;
    // Containers run as another user, so make the mounted files world-readable. Their private parent folder keeps other
    // local users out.
    let hosts = authority.hosts().into_iter().skip(1).map(|host| host.folder);
    hosts.chain([path, folder.join("roles")]).try_for_each(|mounted| make_readable(&mounted))?;
    Ok(token)
}

fn make_readable(path: &Path) -> std::io::Result<()> {
    if !path.is_dir() {
        return fs::set_permissions(path, Permissions::from_mode(0o644));
    }
    fs::set_permissions(path, Permissions::from_mode(0o755))?;
    fs::read_dir(path)?.try_for_each(|file| make_readable(&file?.path()))
}

fn first_token(layout: &Layout) -> anyhow::Result<Option<String>> {
    let missing = layout.roles.as_ref().filter(|roles| !roles.tokens.exists());
    // Leave out `browse`, because `read` includes it.
    let all = [Right::Read, Right::Buy, Right::Edit, Right::Operate];
    missing.map(|roles| token_file::add(&roles.tokens, "admin", &all, None, None)).transpose()
}

/// Instructions for accessing a cluster that has TLS and tokens. `catalogctl` is the command line that reaches the
/// cluster.
pub fn directions(layout: &Layout, token: Option<&str>, catalogctl: &str) -> String {
    let mut lines = vec![match token {
        Some(token) => format!(
            "\nthe token admin may do everything, and is shown only now:\n    export CATALOG_STORE_TOKEN={token}"
        ),
        None => format!(
            "\nthe tokens are as before; for another one: {catalogctl} token add NAME --can read,buy,edit,operate"
        ),
    }];
    if let Some((tls, front)) = layout.tls.as_ref().zip(layout.frontends.first()) {
        let authority = tls.folder.join(cluster_tls::AUTHORITIES);
        let authority = authority.strip_prefix(std::env::current_dir().unwrap_or_default()).unwrap_or(&authority);
        lines.push(format!(
            "    curl --cacert {} -H \"Authorization: Bearer $CATALOG_STORE_TOKEN\" https://{}/buy/1",
            plain_text::shell_word(&authority.to_string_lossy()),
            front.address
        ));
        lines.push("the page asks for a token when it needs one".to_owned());
        if front.certificate.is_none() {
            lines.push(
                "your browser does not know this cluster's authority: confirm its warning to open the page".to_owned(),
            );
        }
    }
    lines.join("\n")
}
