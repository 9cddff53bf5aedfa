//! Merges two copies of the token file.

use std::path::Path;

use anyhow::Context;
use toml_edit::value;

use super::{Contents, MAX_NAME, OLD, Token, edited, table};

/// Merges the token file `other` into the token file `text`. The result has the removals of both, and the tokens that
/// neither has removed.
///
/// A token in both files keeps its settings from `text`, unless only `other` has rotated it. If the name of an added
/// token is already taken, the start of the token's hash is prefixed to the name.
pub fn merge(text: &str, other: &Contents, path: &Path) -> anyhow::Result<String> {
    let text = edited(text, path, |_, _, removed| {
        removed.extend(other.removed.iter().cloned());
        Ok(())
    })?;
    edited(&text, path, |tokens, tables, removed| {
        let mut names = Vec::from_iter(tokens.iter().map(|token| token.name.clone()));
        for rotated in other.tokens.iter().filter(|token| token.name.ends_with(OLD)) {
            let at = tokens.iter().position(|own| own.sha256 == rotated.sha256 && !own.name.ends_with(OLD));
            if let Some((at, expiry)) = at.zip(rotated.expiry()) {
                names[at] = free_name(rotated, &names);
                let own = tables.get_mut(at).context("each token has a table")?;
                own["name"] = value(&names[at]);
                own["expires"] = value(expiry);
            }
        }
        for token in &other.tokens {
            if !removed.contains(&token.sha256) && tokens.iter().all(|own| own.sha256 != token.sha256) {
                let name = free_name(token, &names);
                tables.push(table(&name, &token.sha256, &token.can, token.rate, token.expires));
                names.push(name);
            }
        }
        Ok(())
    })
}

fn free_name(token: &Token, taken: &[String]) -> String {
    if !taken.contains(&token.name) {
        return token.name.clone();
    }
    format!("{:.8}-{}", token.sha256, token.name).chars().take(MAX_NAME).collect()
}

#[cfg(test)]
mod tests {
    use std::{fs, time::Duration};

    use cluster_layout::Right;

    use super::*;
    use crate::security::token_file::{add, digest, rotate};

    #[test]
    fn a_rotation_survives_a_merge_in_either_direction() {
        let folder = tempfile::tempdir().unwrap();
        let path = &folder.path().join("tokens.toml");
        add(path, "shop", &[Right::Buy], None, None).unwrap();
        let before = fs::read_to_string(path).unwrap();
        rotate(path, "shop", Duration::from_secs(3600), None).unwrap();
        let after = fs::read_to_string(path).unwrap();
        let parse = |text: &str| Contents::parse(text, path).unwrap();
        assert_eq!(merge(&after, &parse(&before), path).unwrap(), after);
        let merged = merge(&before, &parse(&after), path).unwrap();
        assert_eq!(digest(&parse(&merged).tokens), digest(&parse(&after).tokens));
    }
}
