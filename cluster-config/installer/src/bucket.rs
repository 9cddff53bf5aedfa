//! `archive.env`: the environment variables with which archivers access their S3 bucket. Both systemd and a shell can
//! read the file.

use std::{env, fs, path::Path};

use anyhow::{Context, ensure};
use archive::Variables;
use cluster_layout::{Layout, file::replace};
use url::Url;

use crate::{
    bundle::{ARCHIVE_CA, ARCHIVE_ENV, INSTALLED_LAYOUT},
    environment_file,
};

const CREDENTIALS: [&str; 2] = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"];
const REGIONS: [&str; 2] = ["AWS_REGION", "AWS_DEFAULT_REGION"];
const ENDPOINTS: [&str; 2] = ["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"];
const SESSION: &str = "AWS_SESSION_TOKEN";
const AUTHORITY: &str = "AWS_CA_BUNDLE";

fn variable(name: &str) -> Option<String> {
    env::var(name).ok().map(|value| value.trim().to_owned()).filter(|value| !value.is_empty())
}

/// Saves this process's `AWS_*` variables as `archive.env` in `folder`. Ignores `~/.aws`, because personal keys do not
/// belong on servers.
pub(crate) fn save(folder: &Path) -> anyhow::Result<()> {
    ensure!(
        CREDENTIALS.iter().all(|name| variable(name).is_some()),
        "the machines need a key for the bucket: export AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION, and outside \
         Amazon AWS_ENDPOINT_URL"
    );
    ensure!(
        variable(SESSION).is_none(),
        "AWS_SESSION_TOKEN is set, so these credentials would expire: unset it, and export a permanent key for the bucket"
    );
    let mut text = String::new();
    for name in [CREDENTIALS, REGIONS, ENDPOINTS].concat() {
        let Some(value) = variable(name) else { continue };
        ensure!(
            !value.contains(['\'', '\n']),
            "{name} has a quote or a line break: export it without those characters"
        );
        ensure!(
            !ENDPOINTS.contains(&name) || Url::parse(&value).is_ok_and(|url| matches!(url.scheme(), "http" | "https")),
            "{name} is not a URL: write it as in https://s3.example.com"
        );
        text += &format!("{name}='{value}'\n");
    }
    if let Some(file) = variable(AUTHORITY) {
        fs::copy(&file, folder.join(ARCHIVE_CA))
            .with_context(|| format!("cannot read {file}, which {AUTHORITY} names"))?;
        text += &format!("{AUTHORITY}={}\n", Path::new(INSTALLED_LAYOUT).with_file_name(ARCHIVE_CA).display());
    }
    Ok(replace(&folder.join(ARCHIVE_ENV), text, 0o600)?)
}

/// Loads `archive.env` from `folder`, which is the operator's folder or an unpacked bundle. If the file has
/// credentials, the environment's `AWS_*` variables are overridden.
pub(crate) fn load(folder: &Path) -> Variables {
    let own = environment_file::parse(&fs::read_to_string(folder.join(ARCHIVE_ENV)).unwrap_or_default());
    let has_key = own.iter().any(|(name, _)| CREDENTIALS.contains(&name.as_str()));
    let others = if has_key { [CREDENTIALS, REGIONS, ENDPOINTS, [SESSION, AUTHORITY]].concat() } else { Vec::new() };
    let authority = Some(folder.join(ARCHIVE_CA)).filter(|file| file.exists());
    let authority = authority.map(|file| (AUTHORITY.into(), file.display().to_string()));
    Variables(others.into_iter().map(|name| (name.into(), String::new())).chain(own).chain(authority).collect())
}

/// The bucket's variables from the `archive.env` next to `layout`. Empty if the environment already selects
/// credentials.
pub fn for_tool(layout: &Layout) -> Variables {
    if [CREDENTIALS[0], "AWS_SHARED_CREDENTIALS_FILE", "AWS_PROFILE"].iter().any(|it| variable(it).is_some()) {
        return Variables::default();
    }
    layout.file.as_deref().and_then(Path::parent).map(load).unwrap_or_default()
}
