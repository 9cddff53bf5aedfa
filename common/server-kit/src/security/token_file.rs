//! Reads and edits the token file, which stores only the tokens' hashes. A token has 256 random bits, so a fast hash is
//! safe.

mod merge;
mod removals;

use std::{
    collections::{BTreeSet, HashSet},
    fs::{self, File},
    io::ErrorKind,
    num::NonZeroU32,
    path::Path,
    time::{Duration, SystemTime},
};

use anyhow::{Context, ensure};
use cluster_layout::{Right, file::follow_links, layout::edit, syntax};
use cluster_tls::{Principal, sha256};
use rustix::fs::{FlockOperation, flock};
use serde::{Deserialize, Deserializer, de::Error};
use toml_edit::{Array, ArrayOfTables, DocumentMut, Table, value};

pub use self::{
    merge::merge,
    removals::{Removals, removals_of},
};
use plain_text::shown;

pub use catalog_model::owners::OLD;

/// The longest name of a token, in characters.
const MAX_NAME: usize = 64;
/// The text that is left in a token file without tokens, because servers treat an empty file as an accident.
const NO_TOKENS: &str = "# Tokens are added by catalogctl token add.";

/// One token's entry in the token file.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Token {
    /// The name of the token's owner, as shown in the audit log.
    pub name: String,
    pub sha256: String,
    pub can: BTreeSet<Right>,
    /// The token's rate limit, in requests per second at each server.
    pub rate: Option<NonZeroU32>,
    /// When the token expires.
    #[serde(default, deserialize_with = "expiry")]
    pub expires: Option<SystemTime>,
}

impl Token {
    /// Whether any of the token's rights includes the right `needed`.
    pub fn may(&self, needed: Right) -> bool {
        self.can.iter().any(|right| right.includes(needed))
    }

    pub fn has_expired(&self) -> bool {
        self.expires.is_some_and(|expires| expires <= SystemTime::now())
    }

    /// The token's expiry time in RFC 3339 format, if it has one.
    pub fn expiry(&self) -> Option<String> {
        self.expires.map(plain_text::utc::seconds)
    }
}

fn parse_time(text: &str) -> Option<SystemTime> {
    plain_text::utc::parse(text).or_else(|| plain_text::utc::parse(&format!("{text}T23:59:59Z")))
}

fn expiry<'de, D: Deserializer<'de>>(from: D) -> Result<Option<SystemTime>, D::Error> {
    let time = String::deserialize(from).ok().and_then(|text| parse_time(&text));
    time.map(Some).ok_or_else(|| D::Error::custom("write a time in UTC with quotes, as \"2030-01-31T18:00:00Z\""))
}

/// Parses the expiry of a new token: a duration from now, the last valid day, or a time. Days and times are in UTC.
pub fn parse_expiry(text: &str) -> Result<SystemTime, &'static str> {
    let now = SystemTime::now();
    let time = parse_time(text).or_else(|| now.checked_add(humantime::parse_duration(text).ok()?));
    let time =
        time.ok_or("write a duration (90d, 12h), a last day (2030-01-31) or a time in UTC (2030-01-31T18:00:00Z)")?;
    match time.duration_since(now).unwrap_or_default().as_secs() {
        0 => Err("that is not in the future: give a later expiry, such as 90d"),
        seconds if seconds > 100 * 366 * 86_400 => Err("that is more than 100 years away: leave it out instead"),
        _ => Ok(time),
    }
}

/// A short hash of a set of tokens, independent of their order and the file's comments. All releases must compute the
/// same digest.
pub fn digest<'a>(tokens: impl IntoIterator<Item = &'a Token>) -> String {
    let line = |token: &Token| {
        serde_json::json!([token.name, token.sha256, token.can, token.rate, token.expiry()]).to_string()
    };
    let lines: BTreeSet<_> = tokens.into_iter().map(line).collect();
    format!("{:.16}", sha256(String::from_iter(lines).as_bytes()))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Tables {
    #[serde(default)]
    token: Vec<Token>,
}

/// The parsed contents of a token file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Contents {
    /// The file's tokens, excluding removed tokens.
    pub tokens: Vec<Token>,
    pub removed: Removals,
}

impl Contents {
    /// Reads the token file at `path`. A missing file counts as empty.
    pub fn read(path: &Path) -> anyhow::Result<Self> {
        Self::parse(&text(path)?, path)
    }

    /// Parses the text of a token file. `path` is used only in error messages.
    pub fn parse(text: &str, path: &Path) -> anyhow::Result<Self> {
        let removed = removals::parse(text).with_context(|| format!("correct the tokens in {}", path.display()))?;
        let mut tokens = parse(text, path)?;
        tokens.retain(|token| !removed.contains(&token.sha256));
        Ok(Self { tokens, removed })
    }

    /// Whether the file has a token with this hash that is not removed.
    pub fn has(&self, hash: &str) -> bool {
        self.tokens.iter().any(|token| token.sha256 == hash)
    }
}

/// Reads the tokens in the file at `path`, excluding removed tokens. A missing file has no tokens.
pub fn read(path: &Path) -> anyhow::Result<Vec<Token>> {
    Ok(Contents::read(path)?.tokens)
}

/// Adds a new token to the file and returns its secret. Only the hash is stored, so the secret cannot be recovered
/// later.
pub fn add(
    path: &Path,
    name: &str,
    can: &[Right],
    rate: Option<NonZeroU32>,
    expires: Option<SystemTime>,
) -> anyhow::Result<String> {
    check_name(name)?;
    let secret = new_secret();
    change(path, |tokens, tables, _| {
        let is_new = tokens.iter().all(|token| token.name != name);
        ensure!(is_new, "there is a token {name} already: choose another name, or run catalogctl token remove {name}");
        tables.push(table(name, &sha256(secret.as_bytes()), &can.iter().copied().collect(), rate, expires));
        Ok(())
    })?;
    Ok(secret)
}

fn new_secret() -> String {
    hex::encode(rand::random::<[u8; 32]>())
}

fn table(
    name: &str,
    hash: &str,
    can: &BTreeSet<Right>,
    rate: Option<NonZeroU32>,
    expires: Option<SystemTime>,
) -> Table {
    let mut table = Table::from_iter([("name", name), ("sha256", hash)]);
    table["can"] = value(can.iter().map(ToString::to_string).collect::<Array>());
    if let Some(rate) = rate {
        table["rate"] = value(i64::from(rate.get()));
    }
    if let Some(expires) = expires {
        table["expires"] = value(plain_text::utc::seconds(expires));
    }
    table
}

/// Gives the token `name` a new secret with the same rights and rate limit. The old secret stays valid as `NAME.old`
/// for `overlap`, but not beyond its own expiry; with a zero overlap it is removed. Returns the new secret and the old
/// secret's expiry time.
///
/// # Errors
/// If there is no such token, an earlier overlap has not ended, the old token expires but `expires` is `None`, or the
/// file cannot be changed.
pub fn rotate(
    path: &Path,
    name: &str,
    overlap: Duration,
    expires: Option<SystemTime>,
) -> anyhow::Result<(String, String)> {
    ensure!(!name.ends_with(OLD), "{name} is rotated already: name the token that has replaced it");
    let secret = new_secret();
    let old_name = format!("{name}{OLD}");
    let mut ends = SystemTime::now() + overlap;
    change(path, |tokens, tables, removed| {
        let at = position(tokens, name)?;
        let old = &tokens[at];
        check_name(&old_name).context("the name is too long to rotate: add a token with a shorter one")?;
        ensure!(
            old.expires.is_none() || expires.is_some(),
            "{name} expires, so its replacement needs an expiry too: add --expires"
        );
        let earlier = position(tokens, &old_name).ok();
        ensure!(
            earlier.is_none_or(|earlier| tokens[earlier].has_expired()),
            "the previous token is still accepted: wait until it expires, or run catalogctl token remove {old_name}"
        );
        ends = old.expires.map_or(ends, |own| own.min(ends));
        let renamed = tables.get_mut(at).context("each token has a table")?;
        renamed["name"] = value(&old_name);
        renamed["expires"] = value(plain_text::utc::seconds(ends));
        tables.push(table(name, &sha256(secret.as_bytes()), &old.can, old.rate, expires));
        removed.extend(earlier.map(|earlier| tokens[earlier].sha256.clone()));
        if overlap.is_zero() {
            removed.insert(old.sha256.clone());
        }
        Ok(())
    })?;
    Ok((secret, plain_text::utc::seconds(ends)))
}

/// Permanently removes the token `name` and its rotated predecessor `NAME.old`, and returns the removed names. A `name`
/// of the form `sha256:HASH` removes a token by its hash, even if the file does not have that token.
pub fn remove(path: &Path, name: &str) -> anyhow::Result<Vec<String>> {
    if let Some(hash) = name.strip_prefix("sha256:").filter(|hash| is_hash(hash)) {
        record(path, &[hash.to_ascii_lowercase()].into())?;
        return Ok(vec![name.to_owned()]);
    }
    let mut names = Vec::new();
    change(path, |tokens, _, removed| {
        position(tokens, name)?;
        for token in tokens.iter().rev() {
            if token.name == name || token.name.strip_suffix(OLD) == Some(name) {
                removed.insert(token.sha256.clone());
                names.push(token.name.clone());
            }
        }
        Ok(())
    })?;
    Ok(names)
}

/// Adds `removals` to the token file, and deletes the tokens with those hashes.
pub fn record(path: &Path, removals: &Removals) -> anyhow::Result<()> {
    change(path, |_, _, removed| {
        removed.extend(removals.iter().cloned());
        Ok(())
    })
}

fn position(tokens: &[Token], name: &str) -> anyhow::Result<usize> {
    let at = tokens.iter().position(|token| token.name == name);
    at.with_context(|| format!("there is no token {name}: see catalogctl token list"))
}

/// Applies `edit` to the token file under a lock, and keeps the file's comments.
fn change(
    path: &Path,
    edit: impl FnOnce(&[Token], &mut ArrayOfTables, &mut Removals) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let unwritable = || format!("cannot write {}", path.display());
    let folder = follow_links(path)?.parent().with_context(unwritable)?.to_owned();
    // Without the lock, a concurrent command could restore a token that this command removes.
    let lock = fs::create_dir_all(&folder).and_then(|()| File::open(&folder)).with_context(unwritable)?;
    flock(&lock, FlockOperation::LockExclusive)?;
    edit::save(path, &edited(&text(path)?, path, edit)?).with_context(unwritable)
}

/// Applies `edit` to the text of a token file, and returns the new text. `edit` receives the tokens, their TOML tables
/// in the same order, and the removed hashes. To delete a token, `edit` adds its hash to the removed hashes.
fn edited(
    text: &str,
    path: &Path,
    edit: impl FnOnce(&[Token], &mut ArrayOfTables, &mut Removals) -> anyhow::Result<()>,
) -> anyhow::Result<String> {
    let Contents { tokens, mut removed } = Contents::parse(text, path)?;
    let mut document = removals::strip(text).parse::<DocumentMut>()?;
    let tables = document.entry("token").or_insert(ArrayOfTables::new().into()).as_array_of_tables_mut();
    let tables = tables.with_context(|| format!("{}: write each token as a [[token]] table", path.display()))?;
    let drop_removed = |tables: &mut ArrayOfTables, removed: &Removals| {
        tables
            .retain(|table| table["sha256"].as_str().is_none_or(|hash| !removed.contains(&hash.to_ascii_lowercase())));
    };
    drop_removed(tables, &removed);
    edit(&tokens, tables, &mut removed)?;
    drop_removed(tables, &removed);
    let text = Some(document.to_string()).filter(|text| !text.trim().is_empty());
    let text = removals::append(&text.unwrap_or_else(|| format!("{NO_TOKENS}\n")), &removed);
    Contents::parse(&text, path).map(|_| text)
}

fn is_hash(text: &str) -> bool {
    hex::decode(text).is_ok_and(|bytes| bytes.len() == 32)
}

pub(super) fn text(path: &Path) -> anyhow::Result<String> {
    match fs::read_to_string(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(String::new()),
        read => read
            .with_context(|| format!("cannot read {}, which must be UTF-8 and readable by this user", path.display())),
    }
}

fn parse(text: &str, path: &Path) -> anyhow::Result<Vec<Token>> {
    let checked = || {
        let mut tokens = syntax::parse::<Tables>(text).map_err(anyhow::Error::msg)?.token;
        let mut seen = HashSet::new();
        for Token { name, sha256, .. } in &mut tokens {
            check_name(name)?;
            sha256.make_ascii_lowercase();
            ensure!(is_hash(sha256), "`sha256` of {name} must have 64 hexadecimal digits");
            ensure!(
                seen.insert(name.clone()) && seen.insert(sha256.clone()),
                "{name} is there twice: each token needs its own name and hash"
            );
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
        "{name:?} is not a valid token name: write 1 to {MAX_NAME} visible characters without spaces, as in till-3"
    );
    // The name `archiver` is allowed, because token files of release 1.1.0 may use it and must stay readable.
    let is_taken = Principal::parse(name).is_some_and(|holder| holder != Principal::Archiver)
        || ["anyone", "files"].contains(&name);
    ensure!(!is_taken, "the name {name} is reserved in the audit log: choose another name for the token");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_expiry_is_a_duration_a_last_day_or_a_time() {
        assert_eq!(parse_expiry("2100-01-31").map(plain_text::utc::seconds).unwrap(), "2100-01-31T23:59:59Z");
        assert_eq!(parse_expiry("2100-01-31T18:00:00Z").map(plain_text::utc::seconds).unwrap(), "2100-01-31T18:00:00Z");
        let before = SystemTime::now();
        assert_eq!(parse_expiry("90d").unwrap().duration_since(before).unwrap().as_secs() / 86_400, 90);
        for wrong in ["", "90", "0s", "2001-01-01", "2100-02-30", "2100-01-31T18:00:00+02:00", "99999y", "später"] {
            assert!(parse_expiry(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_rotation_never_extends_a_token_and_drops_only_an_expired_one() {
        let folder = tempfile::tempdir().unwrap();
        let (path, hour) = (&folder.path().join("tokens.toml"), Duration::from_secs(3600));
        let (soon, rate) = (SystemTime::now() + hour, NonZeroU32::new(5));
        add(path, "till", &[Right::Buy], rate, Some(soon)).unwrap();
        let (second, _) = rotate(path, "till", Duration::from_nanos(1), Some(soon)).unwrap();
        let (third, ends) = rotate(path, "till", 24 * hour, Some(soon)).unwrap();
        assert_eq!(ends, plain_text::utc::seconds(soon));
        assert_eq!(Contents::read(path).unwrap().removed.len(), 1);
        let tokens = read(path).unwrap();
        let kept: Vec<_> = tokens.iter().map(|token| (&*token.name, token.sha256.clone())).collect();
        assert_eq!(kept, [("till.old", sha256(second.as_bytes())), ("till", sha256(third.as_bytes()))]);
        assert!(tokens.iter().all(|token| token.can == [Right::Buy].into() && token.rate == rate));
        for name in ["till", "till.old", "missing"] {
            assert!(rotate(path, name, hour, Some(soon)).is_err(), "{name}");
        }
        assert_eq!(read(path).unwrap(), tokens);
    }

    #[test]
    fn commands_at_the_same_time_lose_nothing_and_keep_no_secret() {
        let folder = tempfile::tempdir().unwrap();
        let path = &folder.path().join("tokens.toml");
        fs::write(path, "\u{feff}# the tills\r\n").unwrap();
        let secrets = std::thread::scope(|scope| {
            let adding =
                [1, 2, 3, 4].map(|n| scope.spawn(move || add(path, &format!("till-{n}"), &[Right::Buy], None, None)));
            adding.map(|thread| thread.join().unwrap().unwrap())
        });
        remove(path, "till-1").unwrap();
        let text = text(path).unwrap();
        assert_eq!(
            secrets.each_ref().map(|secret| Contents::read(path).unwrap().has(&sha256(secret.as_bytes()))),
            [false, true, true, true]
        );
        assert!(text.contains("# the tills") && !secrets.iter().any(|secret| text.contains(secret)), "{text}");
        for unfit in ["till-2", "", "a b", "a\"\n", "operator", "order-1", "anyone"] {
            assert!(add(path, unfit, &[Right::Read], None, None).is_err(), "{unfit}");
        }
        assert_eq!(read(path).unwrap().len(), 3);
        add(path, "cafe\u{301}", &[Right::Read], None, None).unwrap();
    }
}
