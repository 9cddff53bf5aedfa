//! Resolves host names with a cache, so that a slow or failing DNS server delays no election and no order.
//!
//! The cache keeps each name's last successfully resolved addresses. Each use refreshes them in the background, with at
//! most one lookup per name at a time. An outdated address is harmless, because the handshake verifies the peer's
//! identity.

use std::{
    collections::BTreeMap,
    io,
    net::{SocketAddr, ToSocketAddrs},
    sync::{Mutex, PoisonError},
    thread,
    time::{Duration, Instant},
};

use tokio::{sync::watch, time::timeout};

/// How long after the start of a DNS lookup a caller waits for its result before using the cached addresses.
const REFRESH_WAIT: Duration = Duration::from_millis(30);
/// The minimum time between the end of a DNS lookup and the next lookup of the same name.
const PAUSE: Duration = Duration::from_millis(500);
/// A DNS lookup that takes longer than this is logged as slow.
const SLOW: Duration = Duration::from_millis(300);

static SYSTEM: Resolver = Resolver::new(|host| Ok((host, 0).to_socket_addrs()?.collect()));

/// Resolves `host:port` to socket addresses. Waits for DNS without a limit only if this process has never resolved the
/// host. A lookup continues in the background if its caller is cancelled.
pub async fn resolve(address: &str) -> io::Result<Vec<SocketAddr>> {
    SYSTEM.resolve(address).await
}

type Lookup = fn(&str) -> io::Result<Vec<SocketAddr>>;

struct Resolver {
    lookup: Lookup,
    names: Mutex<BTreeMap<String, watch::Sender<Name>>>,
}

#[derive(Default)]
struct Name {
    /// The addresses from the last successful lookup.
    addresses: Vec<SocketAddr>,
    /// Why the last lookup failed.
    error: Option<String>,
    running_since: Option<Instant>,
    ended: Option<Instant>,
    /// Whether a warning about slow or failing lookups of this name has been logged since the last good lookup.
    is_logged: bool,
}

impl Resolver {
    const fn new(lookup: Lookup) -> Self {
        Self { lookup, names: Mutex::new(BTreeMap::new()) }
    }

    async fn resolve(&self, address: &str) -> io::Result<Vec<SocketAddr>> {
        if let Ok(literal) = address.parse() {
            return Ok(vec![literal]);
        }
        let (host, port) = address
            .rsplit_once(':')
            .and_then(|(host, port)| Some((host, port.parse::<u16>().ok()?)))
            .ok_or_else(|| io::Error::new(io::ErrorKind::InvalidInput, format!("{address} is not host:port")))?;
        let mut name = self.refresh(host);
        let wait = match &*name.borrow() {
            Name { addresses, .. } if addresses.is_empty() => Duration::MAX,
            Name { running_since, .. } => {
                running_since.map_or(Duration::ZERO, |at| REFRESH_WAIT.saturating_sub(at.elapsed()))
            }
        };
        if !wait.is_zero() {
            drop(timeout(wait, name.wait_for(|name| name.running_since.is_none())).await);
        }
        let Name { addresses, error, .. } = &*name.borrow();
        if addresses.is_empty() {
            return Err(io::Error::other(format!(
                "{host} cannot be resolved: {}",
                error.as_deref().unwrap_or("no result")
            )));
        }
        let mut addresses = addresses.clone();
        addresses.iter_mut().for_each(|at| at.set_port(port));
        Ok(addresses)
    }

    /// Starts a DNS lookup of `host`, unless a lookup is running or has just ended. Returns a receiver for the host's
    /// cache entry.
    fn refresh(&self, host: &str) -> watch::Receiver<Name> {
        let name =
            self.names.lock().unwrap_or_else(PoisonError::into_inner).entry(host.to_owned()).or_default().clone();
        let is_due = name.send_if_modified(|name| {
            let is_due = name.running_since.is_none() && name.ended.is_none_or(|at| at.elapsed() >= PAUSE);
            name.running_since = name.running_since.or(is_due.then(Instant::now));
            is_due
        });
        if is_due {
            // Look up on a dedicated thread, because a tokio runtime waits for its own blocking threads when it shuts
            // down.
            let lookup = self.lookup;
            let shared = name.clone();
            let owned = host.to_owned();
            let work = move || {
                let found = lookup(&owned);
                shared.send_modify(|name| name.finish(&owned, found));
            };
            if let Err(error) = thread::Builder::new().name("resolver".to_owned()).spawn(work) {
                name.send_modify(|name| name.finish(host, Err(error)));
            }
        }
        name.subscribe()
    }
}

impl Name {
    fn finish(&mut self, host: &str, found: io::Result<Vec<SocketAddr>>) {
        let took = self.running_since.take().map_or(Duration::ZERO, |at| at.elapsed());
        self.ended = Some(Instant::now());
        self.error = match found {
            Ok(addresses) if addresses.is_empty() => Some("it has no address".to_owned()),
            Ok(addresses) => {
                self.addresses = addresses;
                None
            }
            Err(error) => Some(error.to_string()),
        };
        let has_trouble = self.error.is_some() || took > SLOW;
        if std::mem::replace(&mut self.is_logged, has_trouble) == has_trouble {
            return;
        }
        match (&self.error, self.addresses.first()) {
            (Some(error), Some(last)) => {
                tracing::warn!("DNS fails for {host} ({error}), so {} stays in use: check the name service", last.ip())
            }
            (Some(error), None) => {
                tracing::warn!("DNS fails for {host} ({error}): check the name and the name service")
            }
            (None, _) if has_trouble => {
                tracing::warn!("DNS took {} ms for {host}: check the name service", took.as_millis());
            }
            (None, _) => tracing::info!("DNS works again for {host}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU8, Ordering::SeqCst};

    use super::*;

    async fn until(mut condition: impl AsyncFnMut() -> bool) {
        let wait = async {
            while !condition().await {
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
        };
        timeout(Duration::from_secs(60), wait).await.unwrap();
    }

    /// The second lookup hangs until it is released and then fails. The third finds a new address.
    #[tokio::test]
    async fn the_last_good_address_serves_while_the_name_service_hangs_or_fails() {
        static LOOKUPS: AtomicU8 = AtomicU8::new(0);
        static HANG: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());
        let resolver = Resolver::new(|_| match LOOKUPS.fetch_add(1, SeqCst) {
            0 => Ok(vec!["127.0.0.1:0".parse().unwrap()]),
            1 => {
                drop(HANG.blocking_lock());
                Err(io::Error::other("no response"))
            }
            _ => Ok(vec!["127.0.0.2:0".parse().unwrap()]),
        });
        let found = async |address| resolver.resolve(address).await.unwrap()[0].to_string();
        let hanging = HANG.lock().await;
        until(async || {
            assert_eq!(found("replica:7").await, "127.0.0.1:7");
            LOOKUPS.load(SeqCst) == 2
        })
        .await;
        tokio::time::sleep(PAUSE).await;
        for _ in 0..100 {
            assert_eq!(found("replica:8").await, "127.0.0.1:8");
        }
        assert_eq!(LOOKUPS.load(SeqCst), 2, "one lookup at a time");
        drop(hanging);
        until(async || found("replica:7").await == "127.0.0.2:7").await;
    }

    #[tokio::test]
    async fn errors_name_the_host_and_literals_need_no_lookup() {
        let resolver = Resolver::new(|_| Err(io::Error::other("unknown name")));
        let error = async |address| resolver.resolve(address).await.unwrap_err().to_string();
        assert_eq!(error("replica:7").await, "replica cannot be resolved: unknown name");
        assert_eq!(error("replica").await, "replica is not host:port");
        for literal in ["127.0.0.1:7", "[::1]:7"] {
            assert_eq!(resolver.resolve(literal).await.unwrap(), [literal.parse().unwrap()]);
        }
    }
}
