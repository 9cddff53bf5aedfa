//! The `# removed sha256 HASH` lines of the token file: comments at its end, which list the tokens that were removed.

use std::collections::BTreeSet;

use anyhow::ensure;
use catalog_model::v2::TokenHash;

use super::is_hash;

/// The hashes of removed tokens, in lower-case hexadecimal. A set of removals only grows, and sets are merged by union.
pub type Removals = BTreeSet<String>;

const PREFIX: &str = "# removed sha256 ";

/// Converts binary token hashes, as the replicated data stores them, to hexadecimal.
pub fn removals_of(hashes: &[TokenHash]) -> Removals {
    hashes.iter().map(hex::encode).collect()
}

fn hash_in(line: &str) -> Option<&str> {
    line.trim_start_matches('\u{feff}').trim().strip_prefix(PREFIX)
}

pub(super) fn parse(text: &str) -> anyhow::Result<Removals> {
    let checked = |hash: &str| {
        ensure!(is_hash(hash), "`{PREFIX}` must be followed by 64 hexadecimal digits, and nothing else");
        Ok(hash.to_ascii_lowercase())
    };
    text.lines().filter_map(hash_in).map(checked).collect()
}

pub(super) fn strip(text: &str) -> String {
    text.split_inclusive('\n').filter(|line| hash_in(line).is_none()).collect()
}

pub(super) fn append(text: &str, removals: &Removals) -> String {
    if removals.is_empty() {
        return text.to_owned();
    }
    let lines = Vec::from_iter(removals.iter().map(|hash| format!("{PREFIX}{hash}")));
    format!("{}\n\n{}\n", text.trim_end(), lines.join("\n"))
}

#[cfg(test)]
mod tests {
    use std::{fs, time::Duration};

    use cluster_layout::Right;
    use cluster_tls::sha256;

    use crate::security::token_file::{Contents, add, read, remove, rotate};

    #[test]
    fn a_removal_outlasts_later_edits_and_beats_a_pasted_table() {
        let folder = tempfile::tempdir().unwrap();
        let path = &folder.path().join("tokens.toml");
        let till = add(path, "till", &[Right::Buy], None, None).unwrap();
        let table = fs::read_to_string(path).unwrap();
        remove(path, "till").unwrap();
        fs::write(path, (fs::read_to_string(path).unwrap() + &table).replace('\n', "\r\n")).unwrap();
        assert_eq!(read(path).unwrap(), []);

        let stolen = add(path, "till", &[Right::Buy], None, None).unwrap();
        let (new, _) = rotate(path, "till", Duration::ZERO, None).unwrap();
        let elsewhere = sha256(b"elsewhere");
        assert!(remove(path, &elsewhere).is_err(), "a secret looks the same, and must not be written down");
        remove(path, &format!("sha256:{}", elsewhere.to_uppercase())).unwrap();
        let contents = Contents::read(path).unwrap();
        assert_eq!(contents.removed, [sha256(till.as_bytes()), sha256(stolen.as_bytes()), elsewhere].into());
        assert_eq!(Vec::from_iter(contents.tokens.into_iter().map(|it| it.sha256)), [sha256(new.as_bytes())]);
        let text = fs::read_to_string(path).unwrap();
        assert_eq!(text.matches("[[token]]").count(), 1);
        assert!(Contents::parse(&text[..text.len() - 5], path).is_err());
    }
}
