//! `archive.env`: the variables with which archivers reach their bucket. Both systemd and a shell can read it.

use std::{env, fs, path::Path};

use anyhow::{Context, ensure};
use cluster_config::file::replace;
use url::Url;

use crate::bundle::{ARCHIVE_CA, ARCHIVE_ENV, INSTALLED_LAYOUT};

const CREDENTIALS: [&str; 2] = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"];
const REGIONS: [&str; 2] = ["AWS_REGION", "AWS_DEFAULT_REGION"];
const ENDPOINTS: [&str; 2] = ["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"];
const AUTHORITY: &str = "AWS_CA_BUNDLE";

fn variable(name: &str) -> Option<String> {
    env::var(name).ok().map(|value| value.trim().to_owned()).filter(|value| !value.is_empty())
}

/// Saves this process's variables in `folder`. It ignores `~/.aws`, whose personal keys do not belong on servers.
pub fn save(folder: &Path) -> anyhow::Result<()> {
    ensure!(
        CREDENTIALS.iter().all(|name| variable(name).is_some()),
        "the machines need a key for the bucket: export AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION, and outside \
         Amazon AWS_ENDPOINT_URL"
    );
    ensure!(
        variable("AWS_SESSION_TOKEN").is_none(),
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

/// The variables of the bundle that is unpacked in `folder`.
pub fn load(folder: &Path) -> Vec<(String, String)> {
    let text = fs::read_to_string(folder.join(ARCHIVE_ENV)).unwrap_or_default();
    let settings = text.lines().filter(|line| !line.starts_with(['#', ';'])).filter_map(|line| line.split_once('='));
    let settings = settings.map(|(name, value)| (name.trim().into(), value.trim().trim_matches(['\'', '"']).into()));
    let authority = Some(folder.join(ARCHIVE_CA)).filter(|file| file.exists());
    settings.chain(authority.map(|file| (AUTHORITY.into(), file.display().to_string()))).collect()
}
