//! The tokens that a server knows now, and how much of its rate each has used.

use std::{
    collections::{BTreeSet, HashMap},
    sync::{
        Arc, Mutex, MutexGuard, OnceLock, PoisonError, RwLock,
        atomic::{
            AtomicBool, AtomicU64,
            Ordering::{Acquire, Relaxed, Release},
        },
    },
    time::Duration,
};

use anyhow::ensure;
use cluster_config::{Right, Roles};
use cluster_tls::sha256;
use tokio::{
    sync::watch,
    time::{Instant, sleep},
};

use super::{
    RELOAD_EVERY,
    token_file::{self, Contents, Removals, Token},
};

/// A token may use its rate for this long all at once.
const BURST: Duration = Duration::from_secs(1);

/// By their hashes.
type Known = HashMap<String, Arc<KnownToken>>;

#[derive(Debug)]
pub(crate) struct Tokens {
    roles: Roles,
    /// The file as it was last read.
    text: Mutex<String>,
    known: RwLock<Known>,
    /// Locked before `known`.
    removed: Mutex<Removed>,
    /// Counts the groups that the server has been connected to. Each restore begins one.
    groups: OnceLock<watch::Receiver<u64>>,
    /// The group whose removals are known; `u64::MAX` for none.
    known_group: AtomicU64,
}

#[derive(Debug, Default)]
struct Removed {
    /// All that the file or any group has had since the start.
    all: Removals,
    /// Those that the current group has.
    recorded: Removals,
}

#[derive(Debug)]
pub(crate) struct KnownToken {
    pub token: Token,
    /// Until when the requests so far would have taken at its rate.
    used_until: Mutex<Instant>,
    requests: AtomicU64,
    /// Kept only for a token that expires.
    last_used: Mutex<Option<Instant>>,
    /// Whether the file no longer has it, or has it with other settings.
    is_replaced: AtomicBool,
    /// Whether its removal is known, although the file has it.
    is_removed: AtomicBool,
}

impl Tokens {
    pub fn load(roles: &Roles) -> anyhow::Result<Self> {
        let tokens = Self {
            roles: roles.clone(),
            text: Mutex::default(),
            known: RwLock::default(),
            removed: Mutex::default(),
            groups: OnceLock::new(),
            known_group: AtomicU64::new(u64::MAX),
        };
        if tokens.reload()?.is_none() {
            tracing::warn!("{} has no token yet: make one with catalogctl token add", roles.tokens.display());
        }
        Ok(tokens)
    }

    /// Reads the file again, and says what is new, if anything. After an error the old tokens stay.
    pub fn reload(&self) -> anyhow::Result<Option<String>> {
        let mut last_text = self.text.lock().unwrap_or_else(PoisonError::into_inner);
        let text = token_file::text(&self.roles.tokens)?;
        if text == *last_text {
            return Ok(None);
        }
        let mut gone = self.known.read().unwrap_or_else(PoisonError::into_inner).clone();
        ensure!(
            gone.is_empty() || !text.trim().is_empty(),
            "{} is missing or empty: put it back, or to remove all tokens, leave only a comment in it",
            self.roles.tokens.display()
        );
        let mut known = Known::new();
        let mut new = BTreeSet::new();
        let contents = Contents::parse(&text, &self.roles.tokens)?;
        for token in contents.tokens {
            let entry = gone.remove(&token.sha256).filter(|old| old.token == token).unwrap_or_else(|| {
                new.insert(token.name.clone());
                Arc::new(KnownToken::new(token))
            });
            known.insert(entry.token.sha256.clone(), entry);
        }
        let mut removed = self.removed();
        removed.all.extend(contents.removed);
        refuse(&known, &removed.all);
        let before = std::mem::replace(&mut *self.known.write().unwrap_or_else(PoisonError::into_inner), known.clone());
        drop(removed);
        for (hash, old) in before {
            old.is_replaced.store(known.get(&hash).is_none_or(|new| new.token != old.token), Relaxed);
        }
        *last_text = text;
        let removed = gone.values().map(|old| format!("{} is removed", old.token.name));
        let changes: Vec<_> = removed.chain(new.iter().map(|name| format!("{name} is new or changed"))).collect();
        Ok((!changes.is_empty()).then(|| format!("reloaded tokens: {}", changes.join(", "))))
    }

    fn removed(&self) -> MutexGuard<'_, Removed> {
        self.removed.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// From now on, [`Tokens::knows_removals`] needs a [`Tokens::learn`] for each group.
    pub fn wait_for_removals_of(&self, groups: watch::Receiver<u64>) {
        self.groups.get_or_init(|| groups);
    }

    pub fn knows_removals(&self) -> bool {
        self.groups.get().is_none_or(|groups| *groups.borrow() == self.known_group.load(Acquire))
    }

    /// Adds removals that the data of `group` has.
    pub fn learn(&self, group: u64, recorded: Removals) {
        let mut removed = self.removed();
        if self.known_group.load(Acquire) != group {
            removed.recorded.clear();
        }
        removed.all.extend(recorded.iter().cloned());
        removed.recorded.extend(recorded);
        refuse(&self.known.read().unwrap_or_else(PoisonError::into_inner), &removed.all);
        self.known_group.store(group, Release);
    }

    pub fn recorded_count(&self) -> usize {
        self.removed().recorded.len()
    }

    /// The removals that the data lacks.
    pub fn pending(&self) -> Vec<String> {
        let removed = self.removed();
        if removed.all.len() == removed.recorded.len() {
            return Vec::new();
        }
        removed.all.difference(&removed.recorded).cloned().collect()
    }

    pub fn anyone_may(&self, right: Right) -> bool {
        self.roles.anyone.iter().any(|held| held.includes(right))
    }

    pub fn all(&self) -> Vec<Arc<KnownToken>> {
        self.known.read().unwrap_or_else(PoisonError::into_inner).values().cloned().collect()
    }

    pub fn digest(&self) -> String {
        token_file::digest(self.known.read().unwrap_or_else(PoisonError::into_inner).values().map(|known| &known.token))
    }

    /// Only hashes are compared, so the time that it takes says nothing of any token.
    pub fn find(&self, secret: &[u8]) -> Option<Arc<KnownToken>> {
        let known = self.known.read().unwrap_or_else(PoisonError::into_inner);
        known.get(&sha256(secret)).filter(|known| !known.is_removed() && !known.token.has_expired()).cloned()
    }
}

fn refuse(known: &Known, removed: &Removals) {
    for (hash, known) in known {
        if removed.contains(hash) && !known.is_removed.swap(true, Relaxed) {
            tracing::warn!("the token {} was removed, and is refused although the file has it", known.token.name);
        }
    }
}

impl KnownToken {
    fn new(token: Token) -> Self {
        Self {
            token,
            used_until: Mutex::new(Instant::now()),
            requests: AtomicU64::new(0),
            last_used: Mutex::default(),
            is_replaced: AtomicBool::new(false),
            is_removed: AtomicBool::new(false),
        }
    }

    /// Counts a request, whether it is permitted or not.
    pub fn count_request(&self) {
        self.requests.fetch_add(1, Relaxed);
        if self.token.expires.is_some() {
            *self.last_used.lock().unwrap_or_else(PoisonError::into_inner) = Some(Instant::now());
        }
    }

    pub fn is_removed(&self) -> bool {
        self.is_removed.load(Relaxed)
    }

    pub fn requests(&self) -> u64 {
        self.requests.load(Relaxed)
    }

    pub fn was_used_within(&self, time: Duration) -> bool {
        self.last_used.lock().unwrap_or_else(PoisonError::into_inner).is_some_and(|at| at.elapsed() <= time)
    }

    /// Returns once it was removed or changed, or has expired.
    pub async fn revoked(&self) {
        while !self.is_replaced.load(Relaxed) && !self.is_removed() && !self.token.has_expired() {
            sleep(RELOAD_EVERY).await;
        }
    }

    /// Counts a request unless it is beyond the rate.
    pub fn admits(&self, now: Instant) -> bool {
        let Some(rate) = self.token.rate else { return true };
        let mut used_until = self.used_until.lock().unwrap_or_else(PoisonError::into_inner);
        let then = now.max(*used_until) + Duration::from_secs(1) / rate.get();
        let admits = then <= now + BURST;
        if admits {
            *used_until = then;
        }
        admits
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_vanished_file_keeps_the_tokens_but_the_last_one_can_be_removed() {
        let folder = tempfile::tempdir().unwrap();
        let path = &folder.path().join("tokens.toml");
        let secret = token_file::add(path, "till", &[Right::Buy], None, None).unwrap();
        let tokens = Tokens::load(&Roles { tokens: path.clone(), anyone: Vec::new() }).unwrap();
        let reload = || (tokens.reload().is_ok(), tokens.find(secret.as_bytes()).is_some());
        std::fs::rename(path, path.with_extension("aside")).unwrap();
        assert_eq!(reload(), (false, true));
        std::fs::write(path, "\n").unwrap();
        assert_eq!(reload(), (false, true));
        std::fs::rename(path.with_extension("aside"), path).unwrap();
        token_file::remove(path, "till").unwrap();
        assert_eq!(reload(), (true, false));
    }

    #[test]
    fn each_group_is_asked_for_its_removals_and_none_is_forgotten() {
        let folder = tempfile::tempdir().unwrap();
        let path = &folder.path().join("tokens.toml");
        let secret = token_file::add(path, "till", &[Right::Buy], None, None).unwrap();
        let hash = sha256(secret.as_bytes());
        let tokens = Tokens::load(&Roles { tokens: path.clone(), anyone: Vec::new() }).unwrap();
        let groups = watch::Sender::new(0);
        tokens.wait_for_removals_of(groups.subscribe());
        assert!(!tokens.knows_removals());
        tokens.learn(0, [hash.clone()].into());
        assert!(tokens.knows_removals() && tokens.pending().is_empty());

        groups.send_replace(1);
        assert!(!tokens.knows_removals());
        tokens.learn(1, Removals::new());
        assert_eq!(tokens.pending(), [hash]);
        token_file::rotate(path, "till", Duration::from_secs(3600), None).unwrap();
        tokens.reload().unwrap();
        assert!(tokens.find(secret.as_bytes()).is_none());
    }

    #[test]
    fn a_token_gets_its_rate_and_saves_up_one_second_at_most() {
        for rate in [1, 3, 50, 500] {
            let token = Token {
                name: "till".into(),
                sha256: String::new(),
                can: [].into(),
                rate: rate.try_into().ok(),
                expires: None,
            };
            let known = KnownToken::new(token);
            let later = Instant::now() + Duration::from_secs(3600);
            let at_once = (0..1000).map(|_| u32::from(known.admits(later))).sum::<u32>();
            let in_ten_seconds =
                (1..=10_000).map(|ms| u32::from(known.admits(later + Duration::from_millis(ms)))).sum();
            assert_eq!((at_once, in_ten_seconds), (rate, 10 * rate));
        }
    }
}
