//! What keeps strangers out of a server: its certificates, the tokens of its clients, and its audit log.

pub mod audit;
pub mod inspect;
pub mod refusal_log;
pub mod token_file;
pub(crate) mod tokens;
pub mod transport;

use std::{
    io,
    net::SocketAddr,
    path::Path,
    sync::{Arc, Weak},
    thread,
    time::{Duration, SystemTime},
};

use catalog_client::net::{Transport, is_certificate_error, is_refusal_by_peer};
use cluster_config::Layout;
use cluster_tls::ending_soon;
use tokio::time::Instant;

use self::{
    audit::{Actor, Audit, Line},
    refusal_log::RefusalLog,
    tokens::Tokens,
};
use crate::metrics::Exposition;

/// How often certificates and tokens are read.
const RELOAD_EVERY: Duration = Duration::from_millis(500);
/// How often the log warns of a certificate's end.
const WARN_EVERY: Duration = Duration::from_secs(86_400);

/// The security of one server. The default has none.
#[derive(Debug, Default)]
pub struct Security {
    /// How it connects and is connected to.
    pub transport: Transport,
    /// Its audit log.
    pub audit: Audit,
    pub(crate) tokens: Option<Tokens>,
    refusals: RefusalLog,
}

impl Security {
    /// Reads the certificates and tokens of `node`, and reads them again whenever they change.
    ///
    /// # Errors
    /// Which file cannot be used, and what to do.
    pub fn start(layout: &Layout, node: &str, run_dir: &Path) -> anyhow::Result<Arc<Self>> {
        if layout.tls.is_none() && layout.roles.is_none() {
            return Ok(Arc::default());
        }
        if layout.roles.is_some() && !layout.is_tls_only() {
            tracing::warn!(
                "plain connections are accepted: tokens can be overheard, and whoever reaches a peer port or an order server can \
                 pass for a server of this cluster, which needs no token. [tls] without `also_plain` ends that"
            );
        }
        let security = Arc::new(Self {
            transport: transport::of(layout, node)?,
            tokens: layout.roles.as_ref().map(Tokens::load).transpose()?,
            audit: Audit::start(run_dir, node)?,
            refusals: RefusalLog::default(),
        });
        let (weak, node) = (Arc::downgrade(&security), node.to_owned());
        thread::Builder::new().name("reload".to_owned()).spawn(move || keep_current(&weak, &node))?;
        Ok(security)
    }

    /// Notes a connection that failed before its first request, if a certificate was the reason.
    pub fn handshake_failed(&self, from: SocketAddr, error: &io::Error) {
        if is_refusal_by_peer(error) {
            if self.refusals.is_new("a client", &error.to_string(), Instant::now()) {
                tracing::info!("a client at {} does not accept this server's certificate: {error}", from.ip());
            }
        } else if is_certificate_error(error) {
            self.refused(&Actor::anyone(from), "connect", &error.to_string());
        }
    }

    /// Notes that a server or an operator was refused, or somebody who claims to be one.
    pub fn refused(&self, actor: &Actor, what: &str, why: &str) {
        let who = format!("{} at {}", actor.who, actor.from.ip());
        // The error of a certificate that has expired goes on with the present second.
        let kind = why.split("verification time").next().unwrap_or(why);
        if self.refusals.is_new(&who, kind, Instant::now()) {
            tracing::warn!("refused {who} to {what}: {why}");
        }
        self.audit.refusal(actor, what, None, why);
    }

    /// Writes the metrics, whose names begin with `server`.
    pub fn metrics(&self, server: &str, page: &mut Exposition<'_>) {
        let left = |ends: SystemTime| ends.duration_since(SystemTime::now()).unwrap_or_default();
        let help = "Time until a certificate of this server ends.";
        page.seconds(&format!("{server}_certificate_left_seconds"), help, self.certificate_end().map(left));
        page.counter(
            &format!("{server}_audit_lost_total"),
            "Audit lines that could not be written.",
            self.audit.lost(),
        );
    }

    /// When the first of this server's certificates ends.
    fn certificate_end(&self) -> Option<SystemTime> {
        self.transport.credentials().map(|credentials| credentials.configs().ends)
    }

    /// Says what is new, if anything.
    fn reload_certificates(&self) -> anyhow::Result<Option<String>> {
        let Some(credentials) = self.transport.credentials() else { return Ok(None) };
        Ok(credentials.reload()?.then(|| {
            let own = &credentials.configs().own;
            format!("certificates were read anew: {:.16} of {}, until {}", own.fingerprint, own.issuer, own.last_day())
        }))
    }
}

fn keep_current(security: &Weak<Security>, node: &str) {
    let mut next_warning = Instant::now();
    // For certificates and for tokens: the last error, and how often in a row it was seen.
    let mut errors = [(String::new(), 0_u64), (String::new(), 0)];
    while let Some(security) = security.upgrade() {
        let reloaded = [security.reload_certificates(), security.tokens.as_ref().map_or(Ok(None), Tokens::reload)];
        for (reloaded, (last, times)) in reloaded.into_iter().zip(&mut errors) {
            let error = reloaded.as_ref().err().map(|error| format!("{error:#}")).unwrap_or_default();
            *times = if error == *last { *times + 1 } else { 1 };
            *last = error;
            match reloaded {
                Ok(Some(what)) => {
                    tracing::info!("{what}");
                    security.audit.act(Line { who: "files".into(), what, ..Line::default() });
                }
                // The first time, the files may be half copied.
                Err(_) if *times == 2 => tracing::warn!("{last}. What was read before stays in use"),
                _ => {}
            }
        }
        if Instant::now() >= next_warning
            && let Some(warning) = security.certificate_end().and_then(|ends| ending_soon(node, ends))
        {
            tracing::warn!("{warning}");
            next_warning = Instant::now() + WARN_EVERY;
        }
        thread::sleep(RELOAD_EVERY);
    }
}
