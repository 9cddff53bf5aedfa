//! Queries running servers for the certificates and tokens that they use.

use std::time::Duration;

use anyhow::{Context, bail};
use catalog_net::Transport;
use cluster_layout::Layout;
use cluster_tls::{Certificate, CertificateKind};
use futures::future::join_all;
use tokio::time::{Instant, sleep, timeout};

use super::{
    report::{self, Report},
    transport,
};
use crate::http_client;

/// How long to wait for a server's report.
const TIMEOUT: Duration = Duration::from_secs(2);
/// How long to wait for a server to check its connections to its peers, and the polling interval while waiting.
const PEER_CHECK: (Duration, Duration) = (Duration::from_secs(8), Duration::from_millis(150));

#[derive(Debug, Clone)]
pub struct Presented {
    /// The certificate that the server presents to other members of the cluster.
    pub certificate: Certificate,
    pub report: Report,
}

/// Fetches the certificate and report of every server in the layout. A response also proves that the server accepts the
/// certificate of `transport`.
pub async fn presented<'a>(layout: &'a Layout, transport: &Transport) -> Vec<(&'a str, anyhow::Result<Presented>)> {
    let presented = |(certificate, report): Answer| {
        Ok(Presented { certificate: certificate.context("it runs without TLS")?, report })
    };
    let answers = ask_all(layout, transport, None).await;
    answers.into_iter().map(|(node, answer)| (node, answer.and_then(presented))).collect()
}

/// Fetches every server's report, with or without TLS. `token` is sent only if the layout has no TLS.
pub async fn reports<'a>(
    layout: &'a Layout,
    transport: &Transport,
    token: Option<&str>,
) -> Vec<(&'a str, anyhow::Result<Report>)> {
    let answers = ask_all(layout, transport, if layout.tls.is_none() { token } else { None }).await;
    answers.into_iter().map(|(node, answer)| (node, answer.map(|(_, report)| report))).collect()
}

/// Fetches every server's report, and waits for a check of peer connections that started after this call. If a server
/// completes no such check in time, the `peers` of its report are empty.
pub async fn fresh_reports<'a>(layout: &'a Layout, transport: &Transport) -> Vec<(&'a str, anyhow::Result<Report>)> {
    let began = Instant::now();
    let fresh = async |node, address| loop {
        let waited = began.elapsed();
        let (_, report) =
            timeout(TIMEOUT, ask(transport, node, address, None)).await.context("it does not answer")??;
        if report.peer_check_age.is_some_and(|age| age <= waited) {
            return Ok(report);
        }
        if layout.tls.is_none() || waited >= PEER_CHECK.0 {
            return Ok(Report { peers: Vec::new(), peer_check_age: None, ..report });
        }
        sleep(PEER_CHECK.1).await;
    };
    join_all(layout.http_addresses().map(async |(node, address)| (node, fresh(node, address).await))).await
}

/// Returns the warnings about all servers that respond, and about this tool's own certificate.
pub async fn warnings(layout: &Layout) -> Vec<String> {
    let Ok(transport) = transport::of_tool(layout) else { return Vec::new() };
    let reports = reports(layout, &transport, None).await.into_iter();
    let reports: Vec<_> = reports.filter_map(|(node, report)| Some((node, report.ok()?))).collect();
    let warnings = report::warnings(Some(layout), &reports);
    warnings.into_iter().map(|warning| warning.text).chain(own_warning(layout)).collect()
}

/// A warning if the certificate of this tool is due for renewal.
pub fn own_warning(layout: &Layout) -> Option<String> {
    transport::of_tool(layout).ok()?.credentials()?.configs().validity.warning(CertificateKind::Cluster, "this command")
}

type Answer = (Option<Certificate>, Report);

async fn ask_all<'a>(
    layout: &'a Layout,
    transport: &Transport,
    token: Option<&str>,
) -> Vec<(&'a str, anyhow::Result<Answer>)> {
    let asked = layout.http_addresses().map(|(node, address)| async move {
        let answer = timeout(TIMEOUT, ask(transport, node, address, token)).await;
        (node, answer.context("it does not answer").and_then(|answer| answer))
    });
    join_all(asked).await
}

async fn ask(transport: &Transport, node: &str, address: &str, token: Option<&str>) -> anyhow::Result<Answer> {
    let (stream, peer) = transport.connect(node, address).await?;
    let token = token.and_then(|token| token.split_whitespace().next());
    let response = http_client::get(stream, address, "/metrics", token).await;
    let response = response.context("it has refused the connection: see its log")?;
    match response.status.as_u16() {
        200 => Ok((peer.map(|peer| peer.certificate), Report::parse(&response.text))),
        401 | 403 => bail!("the server needs the operator's certificate, or a token that may operate: supply one"),
        status => bail!("the server answers {status} to GET /metrics: see its log"),
    }
}
