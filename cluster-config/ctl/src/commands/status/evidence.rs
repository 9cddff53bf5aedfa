//! Makes each machine check now that it can reach its peers and the archive, which it needs if another machine fails.

use std::{net::IpAddr, time::Duration};

use archive::{Identities, Recipients, wire::Standing};
use archiver::link::Link;
use catalog_net::client::{CatalogClient, ReplicaAddress};
use cluster_layout::Layout;
use futures::future::join_all;
use installer::bundle::{self, ARCHIVE_KEY, FIREWALL};
use server_kit::security::{inspect, report::Report, transport};
use tokio::time::{Instant, sleep, timeout};

/// Timeout for a request to a replica.
const TIMEOUT: Duration = Duration::from_secs(2);
/// How long to wait for the archivers to check their access to the archive, and the polling interval.
const ACCESS_CHECK: (Duration, Duration) = (Duration::from_secs(10), Duration::from_millis(150));

/// The results of the servers' connection and archive checks. Servers that could not be reached are omitted.
#[derive(Debug, Default)]
pub(super) struct Evidence {
    pub reports: Vec<(String, Report)>,
    /// For each replica, the archivers that report to it. `checked_ms_ago` is `None` for an archiver that has not
    /// finished its access check.
    pub archivers: Vec<(String, Vec<(IpAddr, Standing)>)>,
    /// Whether the private key in the operator's folder matches none of the public keys that encrypt the archive.
    pub has_wrong_key: bool,
    /// Whether the layout's folder contains firewall rules, which every machine should then have loaded.
    pub wants_firewall: bool,
}

impl Evidence {
    pub async fn gather(layout: Option<&Layout>) -> Self {
        let Some(layout) = layout else { return Self::default() };
        let Ok(transport) = transport::of_tool(layout) else { return Self::default() };
        let catalog = transport::catalog_client(layout, "catalogctl", &transport);
        let replicas = layout.archive.iter().flat_map(|_| catalog.replicas());
        let archivers = replicas.map(async |replica| Some((replica.name.clone(), archivers(&catalog, replica).await?)));
        let (reports, archivers) = tokio::join!(inspect::fresh_reports(layout, &transport), join_all(archivers));
        Self {
            reports: reports.into_iter().filter_map(|(node, report)| Some((node.to_owned(), report.ok()?))).collect(),
            archivers: archivers.into_iter().flatten().collect(),
            has_wrong_key: opens_archive(layout) == Some(false),
            wants_firewall: layout.file.as_ref().is_some_and(|file| file.with_file_name(FIREWALL).exists()),
        }
    }
}

async fn archivers(catalog: &CatalogClient, replica: &ReplicaAddress) -> Option<Vec<(IpAddr, Standing)>> {
    let began = Instant::now();
    let mut link = Link::default();
    let mut check = true;
    loop {
        let waited = began.elapsed();
        let mut all =
            timeout(TIMEOUT, link.archivers(catalog, replica, std::mem::take(&mut check))).await.ok()?.ok()?;
        for (_, standing) in &mut all {
            standing.checked_ms_ago.take_if(|ms| Duration::from_millis(*ms) > waited);
        }
        if waited >= ACCESS_CHECK.0 || all.iter().all(|(_, standing)| standing.checked_ms_ago.is_some()) {
            return Some(all);
        }
        sleep(ACCESS_CHECK.1).await;
    }
}

/// Whether the private key in the operator's folder can decrypt the archive. `None` if the layout is not in such a
/// folder, the folder has no key, or the archive is not encrypted.
fn opens_archive(layout: &Layout) -> Option<bool> {
    let key = bundle::folder(layout)?.with_file_name(ARCHIVE_KEY);
    let recipients = Recipients::parse(&layout.archive.as_ref().filter(|it| !it.unencrypted)?.recipients).ok()?;
    key.exists().then(|| Identities::load(&[key]).is_ok_and(|keys| keys.opens(&recipients)))
}
