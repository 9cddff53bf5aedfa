//! Reports which certificates, tokens and settings a running server uses, and which peers it can reach. The server
//! writes the report to `/metrics`, and tools parse it from there.

use std::{
    collections::BTreeSet,
    time::{Duration, SystemTime},
};

use cluster_layout::{Layout, Right};
use cluster_tls::{Certificate, CertificateKind};

use super::{Security, token_file, token_report, tokens::Tokens};
use crate::{firewall::Firewall, metrics::Exposition, resources};

/// The warning for a layout whose `[roles]` has `anyone = ["read"]`.
pub(super) const ORDERS_PUBLIC: &str = "anyone = [\"read\"] shows all orders and holds, with customers and notes, without a \
    token: write anyone = [\"browse\"] in the layout, and restart the servers";

pub(super) fn write(security: &Security, server: &str, page: &mut Exposition<'_>) {
    let validities = security.validities();
    let now = SystemTime::now();
    let left = validities.iter().map(|(_, validity)| validity.ends.duration_since(now).unwrap_or_default()).min();
    page.seconds(&format!("{server}_certificate_left_seconds"), "Time until a certificate of this server ends.", left);
    let unix = |time: SystemTime| time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_secs();
    let help = "When the first certificate of a chain ends, in Unix time.";
    let ends = validities.iter().map(|(kind, validity)| (kind.label(), unix(validity.ends)));
    page.gauges(&format!("{server}_certificate_expiry_timestamp_seconds"), help, "certificate", ends);
    let help = "1 if a certificate is due for renewal.";
    let expiring = validities.iter().map(|(kind, validity)| (kind.label(), validity.is_expiring(now).into()));
    page.gauges(&format!("{server}_certificate_expiring"), help, "certificate", expiring);
    let trusted = security.transport.credentials().map(|credentials| Trusted::all(&credentials.configs().authorities));
    let labels = trusted.iter().flatten().map(|one| [("authority", &*one.name), ("sha256", &*one.sha256)]);
    page.info(&format!("{server}_trusted_authority_info"), "The authorities that this server trusts.", labels);
    let digest = security.tokens.as_ref().map(Tokens::digest);
    let labels = digest.as_deref().map(|digest| [("digest", digest)]);
    page.info(&format!("{server}_tokens_info"), "A digest of the tokens in use.", labels);
    let is_public = security.tokens.as_ref().is_some_and(|tokens| tokens.anyone_may(Right::Read));
    page.gauge(&format!("{server}_orders_public"), "1 if the roles let anyone read orders.", is_public.into());
}

/// A certificate authority that a server trusts.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
pub struct Trusted {
    /// The authority's name, with spaces in place of characters that a metric label cannot contain.
    pub name: String,
    /// The SHA-256 fingerprint of the authority's certificate.
    pub sha256: String,
}

impl Trusted {
    /// Lists the authorities that these certificates belong to, sorted and without duplicates.
    pub fn all(certificates: &[Certificate]) -> Vec<Self> {
        let trusted = |one: &Certificate| Self {
            name: one.subject.replace(|c: char| c.is_control() || "\"\\,".contains(c), " "),
            sha256: one.fingerprint.clone(),
        };
        let mut all: Vec<_> = certificates.iter().map(trusted).collect();
        all.sort();
        all.dedup();
        all
    }
}

/// A server's security report, parsed from its `/metrics`.
#[derive(Debug, Clone, Default)]
pub struct Report {
    /// The labels of the files that the server cannot reload, such as `tokens`.
    pub failing: Vec<String>,
    /// The [`token_file::digest`] of the server's tokens.
    pub tokens: Option<String>,
    /// The certificate authorities that the server trusts.
    pub authorities: Vec<Trusted>,
    /// The server's certificates that are due for renewal, with their expiry times.
    pub expiring: Vec<(CertificateKind, SystemTime)>,
    /// The metric labels of the server's tokens that are due for rotation, with their expiry times.
    pub expiring_tokens: Vec<(String, SystemTime)>,
    /// The names of tokens that are still in the server's token file although they are known to be removed.
    pub removed_tokens: Vec<String>,
    /// Whether the replicated data has recorded every token removal that the server knows of.
    pub has_recorded_removals: bool,
    /// Whether orders can be read without a token.
    pub orders_public: bool,
    pub version: Option<String>,
    /// The digest of the layout settings with which the server started.
    pub settings: Option<String>,
    /// Each peer's name, and whether the server could connect to that peer in its last check.
    pub peers: Vec<(String, bool)>,
    pub peer_check_age: Option<Duration>,
    pub firewall: Option<Firewall>,
    /// The id of the Raft group, if the server is a replica.
    pub group: Option<String>,
    /// What the server has run out of, or soon will.
    pub shortages: Vec<String>,
}

/// The labels and value of each sample in `metrics` whose metric is called `<server>_<name>`.
fn samples<'a>(metrics: &'a str, name: &'a str) -> impl Iterator<Item = (&'a str, f64)> {
    metrics.lines().filter(|line| !line.starts_with('#')).filter_map(move |line| {
        let (labels, value) = line.split_once('_')?.1.strip_prefix(name)?.rsplit_once(' ')?;
        (labels.is_empty() || labels.starts_with('{')).then_some((labels, value.parse().ok()?))
    })
}

fn label(labels: &str, name: &str) -> Option<String> {
    Some(labels.split_once(&format!("{name}=\""))?.1.split_once('"')?.0.to_owned())
}

impl Report {
    pub fn parse(metrics: &str) -> Self {
        let raised = |name| samples(metrics, name).filter(|(_, value)| *value > 0.0).map(|(labels, _)| labels);
        let time = |name, labels: &str| {
            let (_, seconds) = samples(metrics, name).find(|(of, _)| *of == labels)?;
            SystemTime::UNIX_EPOCH.checked_add(Duration::try_from_secs_f64(seconds).ok()?)
        };
        let expiry = |kind: CertificateKind| {
            let labels = raised("certificate_expiring").find(|labels| labels.contains(kind.label()))?;
            Some((kind, time("certificate_expiry_timestamp_seconds", labels)?))
        };
        let expiring = [CertificateKind::Cluster, CertificateKind::Public].into_iter().filter_map(expiry).collect();
        let expiring_token = |labels| Some((label(labels, "token")?, time("token_expiry_timestamp_seconds", labels)?));
        let trusted = |labels| Some(Trusted { name: label(labels, "authority")?, sha256: label(labels, "sha256")? });
        Self {
            failing: raised("reload_failing").filter_map(|labels| label(labels, "file")).collect(),
            tokens: raised("tokens_info").find_map(|labels| label(labels, "digest")),
            authorities: raised("trusted_authority_info").filter_map(trusted).collect(),
            expiring,
            expiring_tokens: raised("token_expiring").filter_map(expiring_token).collect(),
            removed_tokens: raised("token_removed")
                .filter_map(|labels| Some(token_report::name_of(&label(labels, "token")?)))
                .collect(),
            has_recorded_removals: samples(metrics, "token_removals_pending").any(|(_, pending)| pending == 0.0),
            orders_public: raised("orders_public").next().is_some(),
            version: raised("build_info").find_map(|labels| label(labels, "version")),
            settings: raised("settings_info").find_map(|labels| label(labels, "digest")),
            peers: samples(metrics, "peer_reachable")
                .filter_map(|(of, is)| Some((label(of, "peer")?, is > 0.0)))
                .collect(),
            peer_check_age: samples(metrics, "peer_check_age_seconds")
                .find_map(|(_, age)| Duration::try_from_secs_f64(age).ok()),
            firewall: raised("firewall_info").find_map(|labels| Some(Firewall::from_label(&label(labels, "state")?))),
            group: raised("group_info").find_map(|labels| label(labels, "group")),
            shortages: resources::warnings(|name| samples(metrics, name).collect()),
        }
    }
}

/// A problem that an operator should fix.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Warning {
    pub nodes: Vec<String>,
    /// What is wrong, and what to do.
    pub text: String,
}

/// Returns the warnings for the servers' reports. Tokens and authorities are compared with the files on this machine,
/// or between the servers if this machine lacks the files.
pub fn warnings(layout: Option<&Layout>, reports: &[(&str, Report)]) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for (node, report) in reports {
        let texts = report.expiring.iter().map(|(kind, ends)| kind.expiry_warning(node, *ends));
        warnings.extend(texts.map(|text| Warning { nodes: vec![(*node).to_owned()], text }));
    }
    let expiring: BTreeSet<_> = reports.iter().flat_map(|(_, report)| &report.expiring_tokens).collect();
    for token in expiring {
        let nodes = reports.iter().filter(|(_, report)| report.expiring_tokens.contains(token));
        let nodes = nodes.map(|(node, _)| (*node).to_owned()).collect();
        warnings.push(Warning { nodes, text: token_report::warning(&token.0, token.1) });
    }
    let mut warn = |applies: &dyn Fn(&Report) -> bool, text: &str| {
        let nodes: Vec<_> =
            reports.iter().filter(|(_, report)| applies(report)).map(|(node, _)| (*node).to_owned()).collect();
        if !nodes.is_empty() {
            warnings.push(Warning { text: format!("{}: {text}", nodes.join(", ")), nodes });
        }
    };
    let failing: BTreeSet<_> = reports.iter().flat_map(|(_, report)| &report.failing).collect();
    for file in failing {
        let text = format!("the {file} file cannot be reloaded, so its earlier contents stay in use; the log says why");
        warn(&|report| report.failing.contains(file), &text);
    }
    let shortages: BTreeSet<_> = reports.iter().flat_map(|(_, report)| &report.shortages).collect();
    for text in shortages {
        warn(&|report| report.shortages.contains(text), text);
    }
    let removed: BTreeSet<_> = reports.iter().flat_map(|(_, report)| &report.removed_tokens).collect();
    for name in removed {
        let text =
            format!("the file of tokens is older than the data: {name} is refused; run catalogctl token remove {name}");
        warn(&|report| report.removed_tokens.contains(name), &text);
    }
    let of_server = || reports.iter().find_map(|(node, report)| Some(((*node).to_owned(), report.tokens.clone()?)));
    if let Some((source, digest)) = layout.and_then(local_tokens).or_else(of_server) {
        let text = format!("the tokens in use differ from those of {source}; copy the right file to all machines");
        warn(&|report| report.tokens.as_ref().is_some_and(|tokens| *tokens != digest), &text);
    }
    let of_server = || {
        let (node, report) = reports.iter().find(|(_, report)| !report.authorities.is_empty())?;
        Some(((*node).to_owned(), report.authorities.clone()))
    };
    if let Some((source, trusted)) = layout.and_then(local_authorities).or_else(of_server) {
        let text =
            format!("the trusted authorities differ from those of {source}; copy the right ca.crt to all machines");
        warn(&|report| !report.authorities.is_empty() && report.authorities != trusted, &text);
    }
    warn(&|report| report.orders_public, ORDERS_PUBLIC);
    warnings
}

fn local_tokens(layout: &Layout) -> Option<(String, String)> {
    let path = Some(&layout.roles.as_ref()?.tokens).filter(|path| path.exists())?;
    Some((path.display().to_string(), token_file::digest(&token_file::read(path).ok()?)))
}

/// The path of the layout's `ca.crt` on this machine, and the certificate authorities in that file.
pub fn local_authorities(layout: &Layout) -> Option<(String, Vec<Trusted>)> {
    let path = layout.tls.as_ref()?.folder.join(cluster_tls::AUTHORITIES);
    let certificates = Certificate::all_from_pem(&std::fs::read(&path).ok()?).ok().filter(|all| !all.is_empty())?;
    Some((path.display().to_string(), Trusted::all(&certificates)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn without_files_servers_are_compared_with_each_other() {
        let reports = [
            (
                "catalog-1",
                "catalog_certificate_expiring{certificate=\"cluster\"} 1\n\
                catalog_certificate_expiry_timestamp_seconds{certificate=\"cluster\"} 4000000000",
            ),
            ("order-1", "order_tokens_info{digest=\"aa\"} 1\norder_reload_failing{file=\"tokens\"} 0"),
            ("order-2", "order_tokens_info{digest=\"bb\"} 1"),
        ];
        let found = warnings(None, &reports.map(|(node, metrics)| (node, Report::parse(metrics))));
        assert_eq!(found.len(), 2, "{found:?}");
        assert!(found[0].text.starts_with("a certificate of catalog-1 ends on"));
        assert!(found[1].text.starts_with("order-2: the tokens in use differ from those of order-1"));
    }
}
