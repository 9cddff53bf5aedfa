//! The tokens that a server knows now, and how much of its rate each has used.

use std::{
    collections::{BTreeSet, HashMap},
    sync::{
        Arc, Mutex, PoisonError, RwLock,
        atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};

use anyhow::ensure;
use cluster_config::{Right, Roles};
use cluster_tls::sha256;
use tokio::time::{Instant, sleep};

use super::{
    RELOAD_EVERY,
    token_file::{self, Token},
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
}

impl Tokens {
    pub fn load(roles: &Roles) -> anyhow::Result<Self> {
        let tokens = Self { roles: roles.clone(), text: Mutex::default(), known: RwLock::default() };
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
        let (mut known, mut new) = (Known::new(), BTreeSet::new());
        for token in token_file::parse(&text, &self.roles.tokens)? {
            let entry = gone.remove(&token.sha256).filter(|old| old.token == token).unwrap_or_else(|| {
                new.insert(token.name.clone());
                Arc::new(KnownToken::new(token))
            });
            known.insert(entry.token.sha256.clone(), entry);
        }
        let before = std::mem::replace(&mut *self.known.write().unwrap_or_else(PoisonError::into_inner), known.clone());
        for (hash, old) in before {
            old.is_replaced.store(known.get(&hash).is_none_or(|new| new.token != old.token), Relaxed);
        }
        *last_text = text;
        let removed = gone.values().map(|old| format!("{} is removed", old.token.name));
        let changes: Vec<_> = removed.chain(new.iter().map(|name| format!("{name} is new or changed"))).collect();
        Ok((!changes.is_empty()).then(|| format!("reloaded tokens: {}", changes.join(", "))))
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
        known.get(&sha256(secret)).filter(|known| !known.token.has_expired()).cloned()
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
        }
    }

    /// Counts a request, whether it is permitted or not.
    pub fn count_request(&self) {
        self.requests.fetch_add(1, Relaxed);
        if self.token.expires.is_some() {
            *self.last_used.lock().unwrap_or_else(PoisonError::into_inner) = Some(Instant::now());
        }
    }

    pub fn requests(&self) -> u64 {
        self.requests.load(Relaxed)
    }

    pub fn was_used_within(&self, time: Duration) -> bool {
        self.last_used.lock().unwrap_or_else(PoisonError::into_inner).is_some_and(|at| at.elapsed() <= time)
    }

    /// Returns once it was removed or changed, or has expired.
    pub async fn revoked(&self) {
        while !self.is_replaced.load(Relaxed) && !self.token.has_expired() {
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
