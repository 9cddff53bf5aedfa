//! A server's access control: its certificates, its clients' tokens, and its audit log.

pub mod audit;
pub mod inspect;
pub mod reachability;
pub mod refusal_log;
mod reload;
pub mod removed_tokens;
pub mod report;
pub mod retired;
pub mod token_file;
mod token_report;
pub(crate) mod tokens;
pub mod transport;

use std::{
    io,
    net::SocketAddr,
    path::Path,
    sync::Arc,
    thread,
    time::{Duration, SystemTime},
};

use catalog_net::{Transport, is_certificate_error, is_refusal_by_peer};
use cluster_layout::{Layout, Right};
use cluster_tls::{CertificateKind, Validity};
use tokio::time::Instant;

use self::{
    audit::{Actor, Audit},
    reachability::Reachability,
    refusal_log::RefusalLog,
    reload::{Reloads, keep_current},
    retired::Retired,
    tokens::Tokens,
};
use crate::{
    metrics::{Exposition, process, requests::Requests},
    version,
};

/// The certificates, tokens and audit log of one server. The default value has none of them.
#[derive(Debug, Default)]
pub struct Security {
    /// How the server opens and accepts connections: with or without TLS.
    pub transport: Transport,
    pub audit: Audit,
    /// The removed replicas, whose certificates this server refuses.
    pub retired: Retired,
    /// The HTTP request metrics. They are kept here because a server's listeners and its `/metrics` all share
    /// `Security`.
    pub(crate) requests: Requests,
    pub(crate) tokens: Option<Tokens>,
    /// The digest of the layout settings with which the server started.
    settings: Option<String>,
    reachability: Reachability,
    reloads: Reloads,
    refusals: RefusalLog,
}

impl Security {
    /// Loads the certificates and tokens of the server `node`, and starts a thread that reloads them when they change.
    pub fn start(layout: &Layout, node: &str, run_dir: &Path) -> anyhow::Result<Arc<Self>> {
        let settings = Some(crate::server::settings_digest(layout, node));
        if layout.tls.is_none() && layout.roles.is_none() {
            if audit::uses_stdout() {
                tracing::warn!("--audit-stdout writes nothing: the audit log needs [tls] or [roles] in the layout");
            }
            return Ok(Arc::new(Self { settings, ..Self::default() }));
        }
        if layout.roles.is_some() && !layout.is_tls_only() && !layout.is_dev_store {
            tracing::warn!(
                "plain connections are accepted: tokens can be overheard, and whoever reaches a peer port or an order server can \
                 pass for a server of this cluster, which needs no token. [tls] without `also_plain` ends that"
            );
        }
        if layout.roles.as_ref().is_some_and(|roles| roles.anyone.contains(&Right::Read)) {
            tracing::warn!("{}", report::ORDERS_PUBLIC);
        }
        let security = Arc::new(Self {
            transport: transport::of(layout, node)?,
            tokens: layout.roles.as_ref().map(Tokens::load).transpose().map_err(crate::server::permanent)?,
            audit: Audit::start(run_dir, node)?,
            retired: Retired::of(layout),
            settings,
            reachability: Reachability::of(layout, node),
            ..Self::default()
        });
        let weak = Arc::downgrade(&security);
        let node = node.to_owned();
        thread::Builder::new().name("reload".to_owned()).spawn(move || keep_current(&weak, &node))?;
        Ok(security)
    }

    /// Logs a failed TLS handshake if a certificate was the cause. Other failures are ignored.
    pub fn handshake_failed(&self, from: SocketAddr, error: &io::Error) {
        if is_refusal_by_peer(error) {
            if self.refusals.is_new("a client", &error.to_string(), Instant::now()) {
                tracing::info!("a client at {} does not accept this server's certificate: {error}", from.ip());
            }
        } else if is_certificate_error(error) {
            self.refused(&Actor::anyone(from), "connect", &error.to_string());
        }
    }

    /// Logs and audits that `actor`, who is or claims to be a server or an operator, was not allowed to do `what`.
    pub fn refused(&self, actor: &Actor, what: &str, why: &str) {
        let who = format!("{} at {}", actor.who, actor.from.ip());
        // The error for an expired certificate includes the current time. Cut that off, so that repeats are recognized.
        let kind = why.split("verification time").next().unwrap_or(why);
        if self.refusals.is_new(&who, kind, Instant::now()) {
            tracing::warn!("refused {who} to {what}: {why}");
        }
        self.audit.refusal(actor, what, None, why);
    }

    /// Writes the metrics that all servers have. Their names start with the prefix `server`, or with `process`.
    pub fn metrics(&self, server: &str, page: &mut Exposition<'_>) {
        let build = [("version", version::RELEASE), ("commit", version::commit().unwrap_or("unknown"))];
        page.info(&format!("{server}_build_info"), "The version of this program.", [build]);
        let help = "A digest of the layout's settings that this server has started with.";
        page.info(
            &format!("{server}_settings_info"),
            help,
            self.settings.as_deref().map(|digest| [("digest", digest)]),
        );
        self.reachability.write(&self.transport, server, page);
        process::write(page);
        self.requests.write(server, page);
        self.reloads.write(server, page);
        report::write(self, server, page);
        token_report::write(self.tokens.as_ref(), server, page);
        let help = "Audit lines that could not be written.";
        page.counter(&format!("{server}_audit_lost_total"), help, self.audit.lost());
        let help = "Log messages that were dropped because the log file or standard error did not keep up.";
        page.counter(&format!("{server}_log_lost_total"), help, crate::server::lost_log_messages());
    }

    pub(crate) fn why_not_ready(&self) -> Option<String> {
        let waits = self.tokens.as_ref().is_some_and(|tokens| !tokens.knows_removals());
        self.certificate_fault().or_else(|| waits.then(|| removed_tokens::UNKNOWN.to_owned()))
    }

    /// Why other servers would now refuse this server's certificate. Open connections hide the problem until they
    /// break.
    fn certificate_fault(&self) -> Option<String> {
        let why = self.transport.credentials()?.configs().validity.check(SystemTime::now()).err()?;
        Some(format!("this server's certificate is not valid: {why}; run catalogctl cert renew"))
    }

    fn validities(&self) -> Vec<(CertificateKind, Validity)> {
        self.transport.credentials().map(|credentials| credentials.configs().validities()).unwrap_or_default()
    }
}

/// How often certificates and tokens are reloaded.
const RELOAD_EVERY: Duration = Duration::from_millis(500);
