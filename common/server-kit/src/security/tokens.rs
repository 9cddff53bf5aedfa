//! The tokens that a server currently accepts, and the state of each token's rate limit.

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
use cluster_layout::{Right, Roles};
use cluster_tls::sha256;
use tokio::{
    sync::watch,
    time::{Instant, sleep},
};

use super::{
    RELOAD_EVERY,
    token_file::{self, Contents, Removals, Token},
};

/// The burst size of a token's rate limit: the requests for this much time may be sent at once.
const BURST: Duration = Duration::from_secs(1);

/// Tokens by their SHA-256 hash.
type Known = HashMap<String, Arc<KnownToken>>;

#[derive(Debug)]
pub(crate) struct Tokens {
    roles: Roles,
    /// The text of the token file when it was last loaded.
    text: Mutex<String>,
    known: RwLock<Known>,
    /// The removed tokens. Lock this before `known`.
    removed: Mutex<Removed>,
    /// A counter of the Raft groups that the server has been connected to. Each restore starts a new group.
    groups: OnceLock<watch::Receiver<u64>>,
    /// The value of the `groups` counter for which the removed tokens have been read; `u64::MAX` before the first read.
    known_group: AtomicU64,
}

#[derive(Debug, Default)]
struct Removed {
    /// Every token removal seen since the server started, in the token file or in any Raft group's data.
    all: Removals,
    /// The token removals that the current Raft group's data has recorded.
    recorded: Removals,
}

#[derive(Debug)]
pub(crate) struct KnownToken {
    pub token: Token,
    /// The state of the rate limit: the time at which the admitted requests would be finished at the token's rate.
    used_until: Mutex<Instant>,
    requests: AtomicU64,
    /// When the token was last used. Recorded only for tokens that expire.
    last_used: Mutex<Option<Instant>>,
    /// Whether the token has disappeared from the token file, or its settings there have changed.
    is_replaced: AtomicBool,
    /// Whether the token is known to be removed, although the token file still lists it.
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

    /// Reloads the token file. Returns a description of the change, or `None` if nothing changed. After an error, the
    /// previous tokens stay in use.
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

    /// Makes [`Tokens::knows_removals`] false until [`Tokens::learn`] is called for the current Raft group, and again
    /// whenever `groups` reports a new group.
    pub fn wait_for_removals_of(&self, groups: watch::Receiver<u64>) {
        self.groups.get_or_init(|| groups);
    }

    pub fn knows_removals(&self) -> bool {
        self.groups.get().is_none_or(|groups| *groups.borrow() == self.known_group.load(Acquire))
    }

    /// Adds the token removals that were read from the replicated data of `group`.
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

    /// The hashes of removed tokens that the replicated data has not recorded yet.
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

    /// Looks up a valid token by its secret. Only hashes are compared, so the timing reveals nothing about any secret.
    pub fn find(&self, secret: &[u8]) -> Option<Arc<KnownToken>> {
        let known = self.known.read().unwrap_or_else(PoisonError::into_inner);
        known.get(&sha256(secret)).filter(|known| !known.is_removed() && !known.token.has_expired()).cloned()
    }
}

fn refuse(known: &Known, removed: &Removals) {
    for (hash, known) in known {
        if removed.contains(hash) && !known.is_removed.swap(true, Relaxed) {
            let name = &known.token.name;
            tracing::warn!(
                "the token {name} was removed, and is refused although the file has it: run catalogctl token remove \
                 {name}"
            );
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

    /// Counts a request with this token for the metrics, whether or not the request is permitted.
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

    /// Waits until the token is removed, changed or expired.
    pub async fn revoked(&self) {
        while !self.is_replaced.load(Relaxed) && !self.is_removed() && !self.token.has_expired() {
            sleep(RELOAD_EVERY).await;
        }
    }

    /// Whether the token's rate limit allows another request now. If so, the request counts against the limit.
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
