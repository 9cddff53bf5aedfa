//! Sends puts to etcd with h2load, as gRPC calls that share one HTTP/2 connection.

use std::path::Path;

use anyhow::{Context, ensure};
use tokio::process::Command;

use super::{grpc::PUT, status};
use crate::{
    figure::Sample,
    process::{Folder, output},
};

/// Keeps `clients` calls in flight. The value is puts per second.
pub async fn puts(
    program: &Path,
    folder: &Folder,
    address: &str,
    clients: u32,
    seconds: u32,
) -> anyhow::Result<Sample> {
    let message = folder.turn("h2load")?.join("put");
    std::fs::write(&message, PUT)?;
    let mut command = Command::new(program);
    command.args(["-t1", "-c1", "-m", &clients.to_string(), "-D", &seconds.to_string(), "-d"]).arg(message);
    command.args(["-H", "content-type: application/grpc", "-H", "te: trailers"]);
    command.arg(format!("http://{address}/etcdserverpb.KV/Put"));
    let before = revision(address).await?;
    let text = output(&mut command).await?;
    let answered = succeeded(&text).with_context(|| format!("h2load got no responses: {text}"))?;
    // gRPC refuses a call with the HTTP status 200, which h2load counts as a success.
    let stored = revision(address).await? - before;
    ensure!(stored >= answered, "etcd answered {answered} puts, but stored only {stored}");
    Ok((answered as f64 / f64::from(seconds)).into())
}

/// Each put raises it by one.
async fn revision(address: &str) -> anyhow::Result<u64> {
    let status = status(&::tests::Client::without_pool(), address).await?;
    Ok(status["header"]["revision"].as_str().context("etcd's status has no revision")?.parse()?)
}

/// The number of successful requests in h2load's summary, if there were any.
fn succeeded(summary: &str) -> Option<u64> {
    let counts = summary.lines().find_map(|line| line.strip_prefix("requests: "))?;
    let count = counts.split(", ").find_map(|count| count.strip_suffix(" succeeded"))?;
    count.parse().ok().filter(|count| *count > 0)
}

#[cfg(test)]
mod tests {
    use super::succeeded;

    #[test]
    fn reads_the_successes_from_the_summary() {
        let summary = "finished in 3.00s, 9.00 req/s, 1KB/s\n\
                       requests: 28 total, 92 started, 28 done, 27 succeeded, 1 failed, 0 errored, 0 timeout\n";
        assert_eq!(succeeded(summary), Some(27));
        assert_eq!(succeeded(&summary.replace("27 succeeded", "0 succeeded")), None);
        assert_eq!(succeeded("Process Request Failure:1"), None);
    }
}
