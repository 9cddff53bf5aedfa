//! Certificates and their authority are exchanged while there are faults.

use std::time::Duration;

use tokio::time::sleep;

use crate::cluster::TestCluster;

const PAUSE: Duration = Duration::from_secs(2);

/// Renews the certificates and exchanges the authority in turn, until `is_over`. Returns how often each succeeded. A
/// fault may keep an exchange from going on; the next one finishes it.
///
/// With `keeps_authority`, it only renews. An exchange ends all connections, as it must, so with one every few seconds
/// no message that takes longer could ever arrive.
pub async fn keep_exchanging(
    cluster: &TestCluster,
    keeps_authority: bool,
    is_over: impl Fn() -> bool,
) -> [(&'static str, u64); 2] {
    let mut counts = [("renew", 0), ("new-authority", 0)];
    let commands = if keeps_authority { 1 } else { counts.len() };
    while !is_over() {
        for (command, count) in &mut counts[..commands] {
            sleep(PAUSE).await;
            if is_over() {
                break;
            }
            let (succeeded, said) = cluster.runs("catalogctl", &["--timeout", "2", "cert", command]).await;
            assert!(succeeded || said.contains("files of the last step"), "cert {command}: {said}");
            *count += u64::from(succeeded);
        }
    }
    counts
}
