//! Finds the credentials of a bucket, in the environment or in a file, as the AWS command line does. Credentials are
//! never requested from a service.

use std::{fmt, path::PathBuf};

use anyhow::{Context, bail};
use rusty_s3::Credentials;

/// Overrides for environment variables such as `AWS_REGION`. Variables that are not listed are read from the
/// environment.
#[derive(Clone, Default)]
pub struct Variables(pub Vec<(String, String)>);

impl Variables {
    /// The trimmed value of a variable, or `None` if it is unset or empty. If a name is listed twice, the later value
    /// wins.
    pub(super) fn get(&self, name: &str) -> Option<String> {
        let own = self.0.iter().rfind(|(its, _)| its == name).map(|(_, value)| value.clone());
        own.or_else(|| std::env::var(name).ok()).map(|value| value.trim().to_owned()).filter(|value| !value.is_empty())
    }
}

impl fmt::Debug for Variables {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.0.iter().map(|(name, _)| name)).finish()
    }
}

/// Reads the credentials again on each call, because their file may be replaced while an archiver runs.
pub(super) fn current(variables: &Variables) -> anyhow::Result<Credentials> {
    let variable = |name| variables.get(name);
    match (variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY")) {
        (Some(key), Some(secret)) => return Ok(credentials(key, secret, variable("AWS_SESSION_TOKEN"))),
        (None, None) => {}
        _ => bail!("only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set: set both"),
    }
    let at_home = || Some(PathBuf::from(variable("HOME")?).join(".aws/credentials")).filter(|path| path.exists());
    let path = variable("AWS_SHARED_CREDENTIALS_FILE").map(PathBuf::from).or_else(at_home).context(
        "there are no credentials for the bucket: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or name a file with \
         AWS_SHARED_CREDENTIALS_FILE",
    )?;
    let text = std::fs::read_to_string(&path).with_context(|| format!("{} cannot be read", path.display()))?;
    let profile = variable("AWS_PROFILE").unwrap_or_else(|| "default".to_owned());
    of_profile(&text, &profile).with_context(|| {
        format!("{} lacks aws_access_key_id and aws_secret_access_key under [{profile}]: add both", path.display())
    })
}

fn of_profile(text: &str, profile: &str) -> Option<Credentials> {
    let heading = format!("[{profile}]");
    let text = text.trim_start_matches('\u{feff}');
    let lines = text.lines().map(str::trim).skip_while(|line| *line != heading).skip(1);
    let settings = lines.take_while(|line| !line.starts_with('[')).filter_map(|line| line.split_once('='));
    let get =
        |name: &str| settings.clone().find(|(key, _)| key.trim() == name).map(|(_, value)| value.trim().to_owned());
    Some(credentials(get("aws_access_key_id")?, get("aws_secret_access_key")?, get("aws_session_token")))
}

fn credentials(key: String, secret: String, token: Option<String>) -> Credentials {
    match token {
        Some(token) => Credentials::new_with_token(key, secret, token),
        None => Credentials::new(key, secret),
    }
}

#[cfg(test)]
mod tests {
    use super::of_profile;

    #[test]
    fn a_profile_has_only_its_own_settings() {
        let text = "[default]\naws_access_key_id = a\n[shop]\n# aws_access_key_id = old\naws_access_key_id=b\n\
                    aws_secret_access_key = c==\n";
        let shop = of_profile(text, "shop").unwrap();
        assert_eq!((shop.key(), shop.secret(), shop.token()), ("b", "c==", None));
        assert!(of_profile(text, "default").is_none() && of_profile(text, "other").is_none());
    }

    #[test]
    fn a_file_from_windows_is_read() {
        let text = "\u{feff}[default]\r\naws_access_key_id = a\r\naws_secret_access_key = b\r\n";
        assert_eq!(of_profile(text, "default").unwrap().secret(), "b");
    }
}
