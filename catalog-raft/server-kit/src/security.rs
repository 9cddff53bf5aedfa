//! What keeps strangers out of a server: its certificates, the tokens of its clients, and its audit log.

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
use cluster_config::{Layout, Right};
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

/// The security of one server. The default has none.
#[derive(Debug, Default)]
pub struct Security {
    /// How it connects and is connected to.
    pub transport: Transport,
    pub audit: Audit,
    /// The replicas whose certificates it refuses.
    pub retired: Retired,
    /// Counted here because all listeners of a server and its `/metrics` share this value.
    pub(crate) requests: Requests,
    pub(crate) tokens: Option<Tokens>,
    /// The digest of the settings with which it has started.
    settings: Option<String>,
    reachability: Reachability,
    reloads: Reloads,
    refusals: RefusalLog,
}

impl Security {
    /// Reads the certificates and tokens of `node`, and reads them again whenever they change.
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

    /// Writes the metrics that all servers have. Their names begin with `server` or `process`.
    pub fn metrics(&self, server: &str, page: &mut Exposition<'_>) {
        let build = [("version", version::RELEASE), ("commit", version::commit().unwrap_or("unknown"))];
        page.info(&format!("{server}_build_info"), "The version of this program.", [build]);
        let settings = self.settings.as_deref().map(|digest| [("digest", digest)]);
        page.info(
            &format!("{server}_settings_info"),
            "A digest of the layout's settings that this server has started with.",
            settings,
        );
        self.reachability.write(&self.transport, server, page);
        process::write(page);
        self.requests.write(server, page);
        self.reloads.write(server, page);
        report::write(self, server, page);
        token_report::write(self.tokens.as_ref(), server, page);
        page.counter(
            &format!("{server}_audit_lost_total"),
            "Audit lines that could not be written.",
            self.audit.lost(),
        );
        let help = "Log messages that were dropped because the log file or standard error did not keep up.";
        page.counter(&format!("{server}_log_lost_total"), help, crate::server::lost_log_messages());
    }

    pub(crate) fn why_not_ready(&self) -> Option<String> {
        let waits = self.tokens.as_ref().is_some_and(|tokens| !tokens.knows_removals());
        self.certificate_fault().or_else(|| waits.then(|| removed_tokens::UNKNOWN.to_owned()))
    }

    /// Why other servers refuse this one's certificate now. Connections that are open hide that until they break.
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
