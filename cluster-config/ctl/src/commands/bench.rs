//! `bench`: a quick load test of the store. It uses only one thread; `make bench` measures higher loads.

use std::{sync::Arc, time::Duration};

use futures::future::join_all;
use hdrhistogram::Histogram;
use http_api::json::ItemPage;
use indicatif::ProgressBar;
use reqwest::{Method, header::CONTENT_TYPE};
use serde::Serialize;
use tokio::time::{Instant, interval};

use super::Tools;
use crate::{
    cli::Bench,
    failure::Failure,
    http::{Client, StoreRequest, path_with},
    key,
    output::{bar, figures},
};

const TIMEOUT: Duration = Duration::from_secs(10);
/// The number of significant digits that the latency histograms keep.
const DIGITS: u8 = 3;
/// The width of the longest bar in a printed histogram, in characters.
const WIDTH: f64 = 40.0;

/// The latencies and error counts of one kind of request: look-ups or purchases.
#[derive(Debug, Clone)]
struct Counts {
    /// Latencies of successful requests, in microseconds.
    latencies: Histogram<u64>,
    refused: u64,
    failed: u64,
}

/// The printed results for one kind of request: look-ups or purchases.
#[derive(Debug, Serialize)]
struct KindReport {
    kind: &'static str,
    requests: u64,
    per_second: f64,
    p50_ms: f64,
    p90_ms: f64,
    p99_ms: f64,
    max_ms: f64,
    /// The number of requests that were refused because the item was out of stock or did not exist.
    refused: u64,
    /// The number of requests that got no response, or an unexpected error.
    failed: u64,
}

#[derive(Debug, Serialize)]
struct Report {
    connections: u64,
    seconds: f64,
    kinds: Vec<KindReport>,
}

#[derive(Debug)]
struct Load {
    items: Vec<u64>,
    buys: u8,
    until: Instant,
}

impl Counts {
    fn new() -> Self {
        Self { latencies: Histogram::new(DIGITS).expect("three digits are possible"), refused: 0, failed: 0 }
    }

    fn add(&mut self, other: &Self) {
        self.latencies.add(&other.latencies).expect("of the same kind");
        self.refused += other.refused;
        self.failed += other.failed;
    }
}

pub async fn bench(tools: &mut Tools, args: &Bench) -> Result<(), Failure> {
    let page: ItemPage =
        tools.store.read(StoreRequest::get(path_with("/v1/items", [("limit", args.items.to_string())]))).await?;
    let items: Vec<u64> = page.items.iter().map(|item| item.item_number).collect();
    if items.is_empty() {
        return Err(Failure::refused("the store has no items to look up: add some, or import a file"));
    }
    let began = Instant::now();
    let load = Arc::new(Load { items, buys: args.buys, until: began + Duration::from_secs(args.seconds) });
    let fronts = &tools.store.cluster.fronts;
    let connections = (0..args.connections as usize).map(|at| {
        let front = fronts[at % fronts.len()].clone();
        Ok(tokio::spawn(connection(Client::new(&tools.store.cluster)?, front, load.clone())))
    });
    let connections = connections.collect::<Result<Vec<_>, Failure>>()?;
    let progress = bar(args.seconds, "seconds:");
    let ticking = tokio::spawn(tick(progress.clone()));
    let counts = join_all(connections).await;
    ticking.abort();
    progress.finish_and_clear();
    let seconds = began.elapsed().as_secs_f64();
    let mut sums = [Counts::new(), Counts::new()];
    for counts in counts {
        let counts =
            counts.map_err(|error| Failure::refused(format_args!("bench crashed: {error}; report this bug")))?;
        sums.iter_mut().zip(&counts).for_each(|(sum, one)| sum.add(one));
    }
    print(tools, args, &sums, seconds)
}

async fn tick(progress: ProgressBar) {
    let mut seconds = interval(Duration::from_secs(1));
    seconds.tick().await;
    loop {
        seconds.tick().await;
        progress.inc(1);
    }
}

/// Sends requests one at a time until the test ends. Returns the counts for look-ups and for purchases, in that order.
async fn connection(http: Client, front: String, load: Arc<Load>) -> [Counts; 2] {
    let mut counts = [Counts::new(), Counts::new()];
    while Instant::now() < load.until {
        let item = load.items[rand::random_range(0..load.items.len())];
        let buys = rand::random_range(0..100) < load.buys;
        let request = if buys {
            let body = format!("{{\"lines\":[{{\"item_number\":{item},\"quantity\":1}}]}}");
            let request = http.request(Method::POST, &format!("{front}/v1/orders"));
            request.header("idempotency-key", key::fresh()).header(CONTENT_TYPE, "application/json").body(body)
        } else {
            http.get(format!("{front}/v1/items/{item}"))
        };
        let began = Instant::now();
        let status = async {
            let answer = request.timeout(TIMEOUT).send().await?;
            let status = answer.status().as_u16();
            answer.bytes().await?;
            Ok::<_, reqwest::Error>(status)
        };
        let counts = &mut counts[usize::from(buys)];
        match status.await {
            Ok(200..300) => {
                let micros = began.elapsed().as_micros().min(u128::from(u64::MAX)) as u64;
                // Recording cannot fail, because the histogram resizes itself.
                counts.latencies.record(micros.max(1)).expect("room for every latency");
            }
            Ok(404 | 409) => counts.refused += 1,
            Ok(_) => counts.failed += 1,
            Err(_) => {
                counts.failed += 1;
                // Do not flood a server that is down.
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        }
    }
    counts
}

fn print(tools: &mut Tools, args: &Bench, sums: &[Counts; 2], seconds: f64) -> Result<(), Failure> {
    let named = ["look-up", "buy"].into_iter().zip(sums);
    let measured: Vec<(&'static str, &Counts)> =
        named.filter(|(_, sum)| sum.latencies.len() + sum.refused + sum.failed > 0).collect();
    let kinds: Vec<KindReport> = measured.iter().map(|(kind, sum)| kind_of(kind, sum, seconds)).collect();
    if tools.out.is_json() {
        tools.out.json(&Report { connections: args.connections, seconds, kinds })?;
    } else {
        tools
            .out
            .line(format_args!("{} connections for {seconds:.1} s, latencies in milliseconds", args.connections))?;
        tools.out.line(rows(&kinds))?;
        for (kind, sum) in &measured {
            tools.out.line(format_args!("\n{kind}, by latency in milliseconds"))?;
            tools.out.line(histogram(&sum.latencies))?;
        }
    }
    if measured.iter().all(|(_, sum)| sum.latencies.is_empty() && sum.refused == 0) {
        return Err(Failure::unavailable("no request was answered: see catalogctl status"));
    }
    Ok(())
}

fn kind_of(kind: &'static str, sum: &Counts, seconds: f64) -> KindReport {
    let ms = |micros: u64| micros as f64 / 1e3;
    let at = |quantile| ms(sum.latencies.value_at_quantile(quantile));
    let requests = sum.latencies.len();
    KindReport {
        kind,
        requests,
        per_second: requests as f64 / seconds,
        p50_ms: at(0.5),
        p90_ms: at(0.9),
        p99_ms: at(0.99),
        max_ms: ms(sum.latencies.max()),
        refused: sum.refused,
        failed: sum.failed,
    }
}

fn rows(kinds: &[KindReport]) -> String {
    let rows = kinds.iter().map(|kind| {
        [
            kind.kind.to_owned(),
            kind.requests.to_string(),
            format!("{:.0}", kind.per_second),
            format!("{:.2}", kind.p50_ms),
            format!("{:.2}", kind.p90_ms),
            format!("{:.2}", kind.p99_ms),
            format!("{:.2}", kind.max_ms),
            kind.refused.to_string(),
            kind.failed.to_string(),
        ]
    });
    figures(["KIND", "ANSWERED", "PER SECOND", "P50", "P90", "P99", "MAX", "REFUSED", "FAILED"], rows)
}

/// Draws a text histogram with one line for each doubling of the latency: the upper bound, the share of all requests,
/// and a bar.
fn histogram(latencies: &Histogram<u64>) -> String {
    let mut lines = Vec::new();
    let steps: Vec<(u64, u64)> = latencies
        .iter_log(1, 2.0)
        .map(|step| (step.value_iterated_to() + 1, step.count_since_last_iteration()))
        .skip_while(|(_, count)| *count == 0)
        .collect();
    let most = steps.iter().map(|(_, count)| *count).max().unwrap_or(1).max(1);
    for (upto, count) in steps {
        let bar = "#".repeat((count as f64 / most as f64 * WIDTH).ceil() as usize);
        let part = count as f64 / latencies.len() as f64 * 100.0;
        lines.push(format!("< {:>9.3}  {part:>5.1} %  {bar}", upto as f64 / 1e3).trim_end().to_owned());
    }
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_histogram_counts_every_latency_once() {
        let mut latencies = Histogram::new(DIGITS).expect("three digits");
        for micros in [900, 900, 900, 3000, 70_000] {
            latencies.record(micros).expect("in range");
        }
        let text = histogram(&latencies);
        let parts: Vec<f64> = text
            .lines()
            .map(|line| line.split_whitespace().nth(2).expect("a part").parse().expect("a number"))
            .collect();
        assert!((parts.iter().sum::<f64>() - 100.0).abs() < 0.5, "{text}");
        assert!(text.starts_with("<     1.024   60.0 %  ########################################\n"), "{text}");
        assert!(text.contains("<     4.096   20.0 %  ##############"), "{text}");
        assert!(text.lines().last().is_some_and(|line| line.starts_with("<   131.072   20.0 %")), "{text}");
    }
}
