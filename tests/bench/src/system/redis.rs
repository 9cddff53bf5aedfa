//! Redis with its append-only file synced before each answer, and a replica that does the same. The replica is not waited
//! for: what was acknowledged can be lost with the primary. Driven by redis-benchmark.

use ::tests::{TIMEOUT, try_eventually};
use anyhow::{Context, ensure};
use local_cluster::launch::free_addresses;
use tokio::process::Command;

use super::Peer;
use crate::{
    figure::Sample,
    process::{Folder, Server, find, output},
};

/// What stands for an item, and how many of it there are.
const KEY: &str = "stock:1";
const STOCK: &str = "1000000000";
/// Takes one if there is one.
const BUY: &str = "local q = tonumber(redis.call('GET', KEYS[1])) \
                   if q and q > 0 then return redis.call('DECR', KEYS[1]) end return redis.error_reply('sold out')";
/// The fewest calls of a trial run of redis-benchmark, which cannot be told a time, only a number.
const TRIAL: u64 = 2_000;

/// Starts both. It is asked at the port of the primary.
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
        command.arg(data).args(["--appendfsync", "always", "--daemonize", "no"]);
        if *port != ports[0] {
            command.args(["--replicaof", "127.0.0.1", ports[0]]);
        }
        servers.push(Server::start(folder, name, command)?);
    }
    let follows = try_eventually("a replica of Redis", TIMEOUT, || async {
        let said = ask(ports[0], &["INFO", "replication"]).await?;
        ensure!(said.contains("state=online"), "{said}");
        anyhow::Ok(())
    });
    follows.await?;
    ask(ports[0], &["SET", KEY, STOCK]).await?;
    Ok(Peer::new(ports[0], servers))
}

/// Has clients take one after another for about so many seconds.
pub async fn drive(port: &str, connections: u32, seconds: u32) -> anyhow::Result<Sample> {
    let script = ask(port, &["SCRIPT", "LOAD", BUY]).await?;
    let benchmark = async |buys: u64| {
        let (connections, buys) = (connections.to_string(), buys.to_string());
        let mut command = Command::new("redis-benchmark");
        command.args(["-h", "127.0.0.1", "-p", port, "--csv", "-c", &connections, "-n", &buys]);
        let said = output(command.args(["EVALSHA", &script, "1", KEY])).await?;
        read(&said).with_context(|| format!("redis-benchmark says: {said}"))
    };
    let trial = benchmark(TRIAL.max(u64::from(connections) * 20)).await?;
    let buys = (trial.value * f64::from(seconds)) as u64 + 1;
    let stock = async || anyhow::Ok(ask(port, &["GET", KEY]).await?.parse::<u64>()?);
    let before = stock().await?;
    let sample = benchmark(buys).await?;
    let sold = before.saturating_sub(stock().await?);
    Ok(Sample { refused: buys.saturating_sub(sold), ..sample })
}

async fn ask(port: &str, words: &[&str]) -> anyhow::Result<String> {
    let mut command = Command::new("redis-cli");
    Ok(output(command.args(["-h", "127.0.0.1", "-p", port]).args(words)).await?.trim().to_owned())
}

/// The second line of redis-benchmark's CSV, under the names of the first.
fn read(said: &str) -> Option<Sample> {
    let mut lines = said.lines().skip_while(|line| !line.starts_with("\"test\""));
    let fields = |line: &str| -> Vec<String> { line.trim_matches('"').split("\",\"").map(str::to_owned).collect() };
    let (names, values) = (fields(lines.next()?), fields(lines.next()?));
    let value = |name: &str| values.get(names.iter().position(|known| known == name)?)?.parse::<f64>().ok();
    let (p50_ms, p99_ms, max_ms) = (value("p50_latency_ms"), value("p99_latency_ms"), value("max_latency_ms"));
    Some(Sample { value: value("rps")?, p50_ms, p99_ms, max_ms, ..Sample::default() })
}

#[cfg(test)]
mod tests {
    #[test]
    fn reads_what_redis_benchmark_prints() {
        let csv = "\"test\",\"rps\",\"avg_latency_ms\",\"min_latency_ms\",\"p50_latency_ms\",\"p95_latency_ms\",\
                   \"p99_latency_ms\",\"max_latency_ms\"\n\
                   \"EVALSHA a 1 stock:1\",\"41000.50\",\"1.5\",\"0.2\",\"1.4\",\"2.0\",\"2.5\",\"9.1\"\n";
        let sample = super::read(csv).unwrap();
        assert_eq!((sample.value, sample.p50_ms, sample.p99_ms), (41_000.5, Some(1.4), Some(2.5)));
        assert_eq!(sample.max_ms, Some(9.1));
        assert!(super::read("NOSCRIPT").is_none());
    }
}
