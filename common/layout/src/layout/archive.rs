//! The table `archive` of a layout.

use std::{fmt, path::PathBuf, str::FromStr};

use bech32::{
    Bech32, Checksum, Fe32,
    primitives::{checksum::Engine, decode::UncheckedHrpstring},
};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Archive {
    pub url: ArchiveUrl,
    /// The public age keys to which the archive is encrypted.
    #[serde(default)]
    pub recipients: Vec<String>,
    /// Whether the archive is stored unencrypted. Exactly one of this and `recipients` must be set.
    #[serde(default)]
    pub unencrypted: bool,
    /// For how many days each revision can be recovered. Default 30.
    #[serde(default = "keep_days")]
    pub keep_days: u32,
}

fn keep_days() -> u32 {
    30
}

impl Archive {
    pub(super) fn check(&self) -> Result<(), String> {
        let mistake = if self.recipients.is_empty() && !self.unencrypted {
            "the archive has customers' names: give public keys of age-keygen as `recipients`, or set \
             `unencrypted = true`"
        } else if !self.recipients.is_empty() && self.unencrypted {
            "it has both `recipients` and `unencrypted = true`: remove one"
        } else if !self.recipients.iter().all(|key| key.starts_with("age1")) {
            // Do not quote the value in the error, because it may be a private key.
            "`recipients` takes public keys, which begin with age1: age-keygen -y prints that of a private key"
        } else if let Some(index) = self.recipients.iter().position(|key| !is_public_key(key)) {
            // Do not quote the value in the error, because a private key may have been pasted after it.
            &format!("recipient {} is not a public key: copy it again from age-keygen -y", index + 1)
        } else if !(1..=36_500).contains(&self.keep_days) {
            "`keep_days` must be 1 to 36500"
        } else {
            return Ok(());
        };
        Err(format!("[archive]: {mistake}"))
    }
}

/// Whether `key` has the prefix, length and checksum of a classic or post-quantum public key of age.
fn is_public_key(key: &str) -> bool {
    let Ok(parsed) = UncheckedHrpstring::new(key) else { return false };
    let prefix = parsed.hrp();
    let data = parsed.data_part_ascii();
    // Compute the checksum directly, because `validate_checksum` rejects strings as long as a post-quantum key.
    let mut checksum = Engine::<Bech32>::new();
    checksum.input_hrp(prefix);
    data.iter().for_each(|letter| checksum.input_fe(Fe32::from_char_unchecked(*letter)));
    matches!((prefix.as_str(), data.len()), ("age", 58) | ("age1pq", 1952))
        && *checksum.residue() == Bech32::TARGET_RESIDUE
}

/// The location of an archive. The URL is taken literally, without percent-decoding.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize)]
#[serde(try_from = "String", into = "String")]
pub enum ArchiveUrl {
    /// A folder, such as `file:///mnt/backups`.
    Folder(PathBuf),
    /// A prefix in an S3 bucket, such as `s3://bucket/prefix`.
    S3 {
        bucket: String,
        /// The key prefix within the bucket, without leading or trailing slashes. It may be empty.
        prefix: String,
    },
}

impl FromStr for ArchiveUrl {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if let Some(path) = text.strip_prefix("file://") {
            let folder = path.starts_with('/').then(|| Self::Folder(PathBuf::from(path).components().collect()));
            return folder.ok_or("a folder needs an absolute path, so three slashes: file:///mnt/backups");
        }
        let rest = text.strip_prefix("s3://").ok_or("an archive's URL is s3://BUCKET/PREFIX or file:///FOLDER")?;
        let (bucket, prefix) = rest.split_once('/').unwrap_or((rest, ""));
        if bucket.is_empty() || !bucket.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte)) {
            return Err("s3:// takes the name of a bucket; its endpoint and credentials come from the environment");
        }
        let prefix = prefix.trim_matches('/');
        if prefix.contains(['?', '#'])
            || prefix.contains("//")
            || prefix.split('/').any(|part| matches!(part, "." | ".."))
        {
            return Err("a prefix in a bucket is a plain path, without ?, #, // or dots as a folder");
        }
        Ok(Self::S3 { bucket: bucket.to_owned(), prefix: prefix.to_owned() })
    }
}

impl fmt::Display for ArchiveUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Folder(path) => write!(f, "file://{}", path.display()),
            Self::S3 { bucket, prefix } if prefix.is_empty() => write!(f, "s3://{bucket}"),
            Self::S3 { bucket, prefix } => write!(f, "s3://{bucket}/{prefix}"),
        }
    }
}

impl TryFrom<String> for ArchiveUrl {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
    }
}

impl From<ArchiveUrl> for String {
    fn from(url: ArchiveUrl) -> Self {
        url.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn checked(table: &str) -> Result<String, String> {
        let archive: Archive = toml::from_str(table).map_err(|error| error.to_string())?;
        archive.check().map(|()| archive.url.to_string())
    }

    #[test]
    fn an_archive_is_encrypted_unless_it_says_otherwise() {
        for (settings, words) in [
            ("", "unencrypted = true"),
            ("recipients = ['age1x']\nunencrypted = true", "remove one"),
            ("recipients = ['AGE-SECRET-KEY-1X']", "public keys"),
            ("unencrypted = true\nkeep_days = 0", "keep_days"),
        ] {
            let why = checked(&format!("url = 's3://b'\n{settings}")).unwrap_err();
            assert!(why.contains(words) && !why.contains("SECRET"), "{why}");
        }
    }

    #[test]
    fn a_recipient_with_a_wrong_letter_is_refused_and_not_shown() {
        let classic = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";
        for key in [classic, &age::pq::Identity::generate().to_public().to_string()] {
            let beside = |other: &str| checked(&format!("url = 's3://b'\nrecipients = ['{key}', '{other}']"));
            beside(key).unwrap();
            let (head, tail) = key.split_at(key.len() - 20);
            let letter = if tail.starts_with('q') { 'p' } else { 'q' };
            for wrong in [
                format!("{head}{letter}{}", &tail[1..]),
                format!("{head}é{}", &tail[1..]),
                format!("{head}q{tail}"),
                head.to_owned(),
                format!("{key} AGE-SECRET-KEY-1X"),
                "age1".to_owned(),
            ] {
                let why = beside(&wrong).unwrap_err();
                assert!(why.contains("recipient 2 is not a public key") && !why.contains(&wrong), "{why}");
            }
        }
    }

    #[test]
    fn a_url_names_a_folder_or_a_bucket_and_nothing_else() {
        let url = |text| checked(&format!("url = '{text}'\nunencrypted = true"));
        assert_eq!(url("s3://shop/a b/c/").unwrap(), "s3://shop/a b/c");
        assert_eq!(url("file:///mnt/backups/").unwrap(), "file:///mnt/backups");
        for wrong in ["/mnt", "file://mnt", "s3://", "s3://key:secret@shop", "s3://shop/a?region=x", "s3://shop/../x"] {
            assert!(url(wrong).is_err(), "{wrong}");
        }
    }
}
