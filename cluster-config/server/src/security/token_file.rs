//! The file of the tokens. It has their hashes only. A token has 256 random bits, so a fast hash is safe.

use std::{
    collections::{BTreeSet, HashSet},
    fs::{self, File},
    io::ErrorKind,
    num::NonZeroU32,
    path::Path,
};

use anyhow::{Context, ensure};
use cluster_config::{Right, layout::edit};
use cluster_tls::{Holder, sha256};
use rustix::fs::{FlockOperation, flock};
use serde::Deserialize;
use toml_edit::{Array, ArrayOfTables, DocumentMut, Table, value};

use crate::text::shown;

/// The longest name of a token, in characters.
const MAX_NAME: usize = 64;

/// What the file says of one token.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Token {
    /// Who has it, for the audit log.
    pub name: String,
    /// Its hash, in hexadecimal.
    pub sha256: String,
    /// What it may do.
    pub can: BTreeSet<Right>,
    /// The most requests a second at each server.
    pub rate: Option<NonZeroU32>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Contents {
    #[serde(default)]
    token: Vec<Token>,
}

/// All tokens. A file that does not exist has none.
///
/// # Errors
/// What is wrong with the file.
pub fn read(path: &Path) -> anyhow::Result<Vec<Token>> {
    parse(&text(path)?, path)
}

/// Makes a token, and returns it. Nobody can learn it later.
///
/// # Errors
/// If the name is taken or unfit, or the file cannot be changed.
pub fn add(path: &Path, name: &str, can: &[Right], rate: Option<NonZeroU32>) -> anyhow::Result<String> {
    check_name(name)?;
    let secret = hex::encode(rand::random::<[u8; 32]>());
    change(path, |tokens, tables| {
        let is_new = tokens.iter().all(|token| token.name != name);
        ensure!(is_new, "there is a token {name} already: choose another name, or run catalogctl token remove {name}");
        let mut table = Table::from_iter([("name", name), ("sha256", &sha256(secret.as_bytes()))]);
        table["can"] = value(BTreeSet::from_iter(can).iter().map(ToString::to_string).collect::<Array>());
        if let Some(rate) = rate {
            table["rate"] = value(i64::from(rate.get()));
        }
        tables.push(table);
        Ok(())
    })?;
    Ok(secret)
}

/// Removes a token.
///
/// # Errors
/// If there is none of this name, or the file cannot be changed.
pub fn remove(path: &Path, name: &str) -> anyhow::Result<()> {
    change(path, |tokens, tables| {
        let at = tokens.iter().position(|token| token.name == name);
        tables.remove(at.with_context(|| format!("there is no token {name}: see catalogctl token list"))?);
        Ok(())
    })
}

/// Edits the file and keeps its comments.
fn change(path: &Path, edit: impl FnOnce(&[Token], &mut ArrayOfTables) -> anyhow::Result<()>) -> anyhow::Result<()> {
    let unwritable = || format!("cannot write {}", path.display());
    let folder = std::path::absolute(path)?.parent().with_context(unwritable)?.to_owned();
    // Of two commands at once, one could otherwise bring back what the other has removed.
    let lock = fs::create_dir_all(&folder).and_then(|()| File::open(&folder)).with_context(unwritable)?;
    flock(&lock, FlockOperation::LockExclusive)?;
    let text = text(path)?;
    let (tokens, mut document) = (parse(&text, path)?, text.parse::<DocumentMut>()?);
    let tables = document.entry("token").or_insert(ArrayOfTables::new().into()).as_array_of_tables_mut();
    edit(&tokens, tables.with_context(|| format!("{}: write each token as a [[token]] table", path.display()))?)?;
    edit::save(path, &document.to_string()).with_context(unwritable)
}

pub(super) fn text(path: &Path) -> anyhow::Result<String> {
    match fs::read_to_string(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(String::new()),
        read => read
            .with_context(|| format!("cannot read {}, which must be UTF-8 and readable by this user", path.display())),
    }
}

pub(super) fn parse(text: &str, path: &Path) -> anyhow::Result<Vec<Token>> {
    let checked = || {
        let (mut tokens, mut seen) = (toml::from_str::<Contents>(text)?.token, HashSet::new());
        for Token { name, sha256, .. } in &mut tokens {
            check_name(name)?;
            sha256.make_ascii_lowercase();
            let is_hash = hex::decode(&sha256).is_ok_and(|bytes| bytes.len() == 32);
            ensure!(is_hash, "`sha256` of {name} must have 64 hexadecimal digits");
            ensure!(seen.insert(name.clone()) && seen.insert(sha256.clone()), "{name} is there twice");
        }
        Ok(tokens)
    };
    checked().with_context(|| format!("correct the tokens in {}", path.display()))
}

fn check_name(name: &str) -> anyhow::Result<()> {
    let is_plain = !name.contains(char::is_whitespace) && shown(name) == name;
    let fits = is_plain && (1..=MAX_NAME).contains(&name.chars().count());
    ensure!(
        fits,
        "{name:?} is no name for a token: write 1 to {MAX_NAME} visible characters without spaces, as in till-3"
    );
    let is_taken = Holder::parse(name).is_some() || ["anyone", "files"].contains(&name);
    ensure!(!is_taken, "{name} means somebody else in the audit log: choose another name for the token");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_at_the_same_time_lose_nothing_and_keep_no_secret() {
        let folder = tempfile::tempdir().unwrap();
        let path = &folder.path().join("tokens.toml");
        fs::write(path, "\u{feff}# the tills\r\n").unwrap();
        let secrets = std::thread::scope(|scope| {
            let adding =
                [1, 2, 3, 4].map(|n| scope.spawn(move || add(path, &format!("till-{n}"), &[Right::Buy], None)));
            adding.map(|thread| thread.join().unwrap().unwrap())
        });
        remove(path, "till-1").unwrap();
        let text = text(path).unwrap();
        assert_eq!(
            secrets.each_ref().map(|secret| text.contains(&sha256(secret.as_bytes()))),
            [false, true, true, true]
        );
        assert!(text.contains("# the tills") && !secrets.iter().any(|secret| text.contains(secret)), "{text}");
        for unfit in ["till-2", "", "a b", "a\"\n", "operator", "order-1", "anyone"] {
            assert!(add(path, unfit, &[Right::Read], None).is_err(), "{unfit}");
        }
        assert_eq!(read(path).unwrap().len(), 3);
        add(path, "cafe\u{301}", &[Right::Read], None).unwrap();
    }
}
