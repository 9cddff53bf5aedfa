//! `archive.env`: the variables with which archivers reach their bucket. Both systemd and a shell can read it.

use std::{env, fs, path::Path};

use anyhow::{Context, ensure};
use archive::Variables;
use cluster_config::{Layout, file::replace};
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

/// Saves this process's variables in `folder`. It ignores `~/.aws`, whose personal keys do not belong on servers.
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
        ensure!(!value.contains(['\'', '\n']), "{name} has a quote or a line break: export it without");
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

/// The variables in `folder`, which is the operator's or an unpacked bundle. If they have a key, none comes from the environment.
pub(crate) fn load(folder: &Path) -> Variables {
    let own = environment_file::parse(&fs::read_to_string(folder.join(ARCHIVE_ENV)).unwrap_or_default());
    let has_key = own.iter().any(|(name, _)| CREDENTIALS.contains(&name.as_str()));
    let others = [CREDENTIALS, REGIONS, ENDPOINTS, [SESSION, AUTHORITY]].concat().into_iter().filter(|_| has_key);
    let authority = Some(folder.join(ARCHIVE_CA)).filter(|file| file.exists());
    let authority = authority.map(|file| (AUTHORITY.into(), file.display().to_string()));
    Variables(others.map(|name| (name.into(), String::new())).chain(own).chain(authority).collect())
}

/// The variables beside `layout`, unless the environment names credentials.
pub fn for_tool(layout: &Layout) -> Variables {
    let is_named =
        [CREDENTIALS[0], "AWS_SHARED_CREDENTIALS_FILE", "AWS_PROFILE"].iter().any(|it| variable(it).is_some());
    layout.file.as_deref().and_then(Path::parent).filter(|_| !is_named).map(load).unwrap_or_default()
}
