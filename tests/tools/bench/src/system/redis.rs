//! Redis with a replica, driven by redis-benchmark. Both sync their append-only file on every write. The primary does
//! not wait for the replica, so an acknowledged write can be lost with it.

use ::tests::{TIMEOUT, try_eventually};
use anyhow::{Context, ensure};
use cluster_config::launch::free_addresses;
use tokio::process::Command;

use super::Peer;
use crate::{
    figure::Sample,
    process::{Folder, Server, find, output},
};

/// The key that holds an item's stock.
const KEY: &str = "stock:1";
const STOCK: &str = "1000000000";
/// Decrements the stock if it is positive.
const BUY: &str = "local q = tonumber(redis.call('GET', KEYS[1])) \
                   if q and q > 0 then return redis.call('DECR', KEYS[1]) end return redis.error_reply('sold out')";
/// Minimum requests in the calibration run. redis-benchmark takes a request count, not a duration.
const MIN_CALIBRATION_REQUESTS: u64 = 2_000;

/// Starts the primary and the replica. The peer's address is the primary's port.
pub(super) async fn start(folder: &Folder) -> anyhow::Result<Peer> {
    let (program, home) = (find("redis-server").context("Redis is not installed")?, folder.turn("redis")?);
    let addresses = free_addresses(2)?;
    let ports: Vec<&str> = addresses.iter().filter_map(|address| address.rsplit(':').next()).collect();
    let mut servers = Vec::new();
    for (name, port) in ["redis-primary", "redis-replica"].into_iter().zip(&ports) {
        let data = home.join(name);
        std::fs::create_dir(&data)?;
        let mut command = Command::new(&program);
        command.args(["--port", port, "--bind", "127.0.0.1", "--save", "", "--appendonly", "yes", "--dir"]);
        command.arg(data).args(["--appendfsync", "always", "--daemonize", "no", "--repl-diskless-sync-delay", "0"]);
        if *port != ports[0] {
            command.args(["--replicaof", "127.0.0.1", ports[0]]);
        }
        servers.push(Server::start(folder, name, command)?);
    }
    let replicating = try_eventually("a Redis replica", TIMEOUT, || async {
        let text = redis_cli(ports[0], &["INFO", "replication"]).await?;
        ensure!(text.contains("state=online"), "{text}");
        anyhow::Ok(())
    });
    replicating.await?;
    redis_cli(ports[0], &["SET", KEY, STOCK]).await?;
    Ok(Peer::new(ports[0], servers))
}

/// All clients decrement the same key, for roughly `seconds`.
pub async fn drive(port: &str, connections: u32, seconds: u32) -> anyhow::Result<Sample> {
    let script = redis_cli(port, &["SCRIPT", "LOAD", BUY]).await?;
    let benchmark = async |buys: u64| {
        let (connections, buys) = (connections.to_string(), buys.to_string());
        let mut command = Command::new("redis-benchmark");
        command.args(["-h", "127.0.0.1", "-p", port, "--csv", "-c", &connections, "-n", &buys]);
        let text = output(command.args(["EVALSHA", &script, "1", KEY])).await?;
        parse_output(&text).with_context(|| format!("cannot parse redis-benchmark's output: {text}"))
    };
    let calibration = benchmark(MIN_CALIBRATION_REQUESTS.max(u64::from(connections) * 20)).await?;
    let buys = (calibration.value * f64::from(seconds)) as u64 + 1;
    let stock = async || anyhow::Ok(redis_cli(port, &["GET", KEY]).await?.parse::<u64>()?);
    let before = stock().await?;
    let sample = benchmark(buys).await?;
    let sold = before.saturating_sub(stock().await?);
    Ok(Sample { refused: buys.saturating_sub(sold), ..sample })
}

async fn redis_cli(port: &str, arguments: &[&str]) -> anyhow::Result<String> {
    let mut command = Command::new("redis-cli");
    Ok(output(command.args(["-h", "127.0.0.1", "-p", port]).args(arguments)).await?.trim().to_owned())
}

/// Parses redis-benchmark's CSV output: a header line and a line of values.
fn parse_output(text: &str) -> Option<Sample> {
    let mut lines = text.lines().skip_while(|line| !line.starts_with("\"test\""));
    let fields = |line: &str| -> Vec<String> { line.trim_matches('"').split("\",\"").map(str::to_owned).collect() };
    let (names, values) = (fields(lines.next()?), fields(lines.next()?));
    let value = |name: &str| values.get(names.iter().position(|known| known == name)?)?.parse::<f64>().ok();
    let (p50_ms, p99_ms, max_ms) = (value("p50_latency_ms"), value("p99_latency_ms"), value("max_latency_ms"));
    Some(Sample { value: value("rps")?, p50_ms, p99_ms, max_ms, ..Sample::default() })
}

#[cfg(test)]
mod tests {
    #[test]
    fn parses_redis_benchmark_output() {
        let csv = "\"test\",\"rps\",\"avg_latency_ms\",\"min_latency_ms\",\"p50_latency_ms\",\"p95_latency_ms\",\
                   \"p99_latency_ms\",\"max_latency_ms\"\n\
                   \"EVALSHA a 1 stock:1\",\"41000.50\",\"1.5\",\"0.2\",\"1.4\",\"2.0\",\"2.5\",\"9.1\"\n";
        let sample = super::parse_output(csv).unwrap();
        assert_eq!((sample.value, sample.p50_ms, sample.p99_ms), (41_000.5, Some(1.4), Some(2.5)));
        assert_eq!(sample.max_ms, Some(9.1));
        assert!(super::parse_output("NOSCRIPT").is_none());
    }
}
