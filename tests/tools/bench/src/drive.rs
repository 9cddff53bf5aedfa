//! Sends HTTP load with the tools that anybody can install, wrk and h2load, or else with our own load generator.

use std::{path::PathBuf, sync::Arc, time::Duration};

use ::tests::load::{
    clients::{Clients, Plan},
    mix::{Order, Requests},
    template::{Method, Template},
};
use ::tests::secure::SecurePort;
use anyhow::{Context, ensure};
use serde::Deserialize;
use tokio::{process::Command, time::sleep};

use crate::{
    figure::Sample,
    process::{Folder, find, output},
};

/// The requests to send. `{item}` in the path is replaced by an item number.
#[derive(Debug, Clone)]
pub struct RequestSpec {
    path: String,
    /// The JSON body of a POST.
    body: Option<String>,
    items: (u64, u64),
    in_turn: bool,
    has_keys: bool,
}

impl RequestSpec {
    pub fn get(path: impl Into<String>) -> Self {
        Self { path: path.into(), body: None, items: (1, 1), in_turn: false, has_keys: false }
    }

    /// The path must not contain `{item}`.
    pub fn post(path: impl Into<String>, body: String) -> Self {
        Self { body: Some(body), ..Self::get(path) }
    }

    /// A POST with a new idempotency key each time. Here `{item}` is replaced in the body.
    pub fn keyed_post(path: impl Into<String>, body: &str) -> Self {
        Self { has_keys: true, ..Self::post(path, body.to_owned()) }
    }

    /// Draws the items at random from this inclusive range.
    #[must_use]
    pub fn any_of(self, from: u64, to: u64) -> Self {
        Self { items: (from, to), ..self }
    }

    #[must_use]
    pub fn in_turn(self) -> Self {
        Self { in_turn: true, ..self }
    }

    /// Converts this for our own load generator.
    pub fn requests(&self, address: &str) -> anyhow::Result<Requests> {
        let method = if self.body.is_some() { Method::Post } else { Method::Get };
        let template = Template::new(method, address, &self.path, self.body.as_deref());
        let template = if self.has_keys { template.with_key() } else { template };
        let order = if self.in_turn { Order::InTurn } else { Order::Uniform };
        let items = format!("{}-{}", self.items.0, self.items.1).parse()?;
        Ok(Requests::new("lookup".parse()?, items, order, template.clone(), template)?)
    }
}

#[derive(Debug)]
pub struct Driver {
    folder: Arc<Folder>,
    wrk: Option<PathBuf>,
    /// For etcd. It is set if `wrk` is, so that both sides of a ratio have the same kind of driver.
    pub h2load: Option<PathBuf>,
}

#[derive(Deserialize)]
struct WrkSummary {
    responses: u64,
    us: f64,
    p50: f64,
    p99: f64,
    max: f64,
    refused: u64,
    broken: u64,
}

/// The end of every wrk script. It prints the results as JSON, because wrk's own output is hard to parse.
const DONE_HOOK: &str = r#"
done = function(summary, latency)
  local e = summary.errors
  local figures = '{"responses": %d, "us": %d, "p50": %d, "p99": %d, "max": %d, "refused": %d, "broken": %d}'
  io.write('\nFIGURES ' .. string.format(figures, summary.requests, summary.duration, latency:percentile(50),
    latency:percentile(99), latency.max, e.status, e.connect + e.read + e.write + e.timeout) .. '\n')
end
"#;

impl Driver {
    /// Uses wrk and h2load if `wrk` is true and both are installed.
    pub fn new(folder: Arc<Folder>, wrk: bool) -> Self {
        let (wrk, h2load) = find("wrk").zip(find("h2load")).filter(|_| wrk).unzip();
        Self { folder, wrk, h2load }
    }

    pub fn has_wrk(&self) -> bool {
        self.wrk.is_some()
    }

    pub fn name(&self) -> &'static str {
        if self.wrk.is_some() { "wrk and h2load" } else { "loadgen" }
    }

    pub async fn run(
        &self,
        address: &str,
        spec: &RequestSpec,
        connections: u32,
        seconds: u32,
    ) -> anyhow::Result<Sample> {
        let Some(wrk) = &self.wrk else {
            return run_loadgen(address, spec.requests(address)?, connections, seconds).await;
        };
        let script = self.folder.file("wrk.lua", &script(address, spec))?;
        let (connections, time) = (connections.to_string(), format!("{seconds}s"));
        let mut command = Command::new(wrk);
        // A second thread would take too much CPU from the servers.
        command.args(["-t1", "-c", &connections, "-d", &time, "--timeout", "20s", "-s"]).arg(&script);
        let url = format!("http://{address}{}", spec.path.replace("{item}", "1"));
        match SecurePort::of_url(&url) {
            Some((port, url)) => command.args(["-H", &format!("Authorization: Bearer {}", port.token), &url]),
            None => command.arg(url),
        };
        let text = output(&mut command).await?;
        let figures = text.lines().find_map(|line| line.strip_prefix("FIGURES ")).context("wrk printed no figures")?;
        let summary: WrkSummary = serde_json::from_str(figures)?;
        ensure!(summary.responses > 0, "wrk got no responses: {text}");
        let ms = |us: f64| Some(us / 1e3);
        Ok(Sample {
            value: summary.responses.saturating_sub(summary.refused) as f64 / summary.us * 1e6,
            p50_ms: ms(summary.p50),
            p99_ms: ms(summary.p99),
            max_ms: ms(summary.max),
            refused: summary.refused + summary.broken,
            ..Sample::default()
        })
    }
}

/// Uses our own load generator, which unlike wrk can count cache hits.
pub async fn run_loadgen(address: &str, requests: Requests, connections: u32, seconds: u32) -> anyhow::Result<Sample> {
    // Idempotency keys derive from the seed. With the previous seed, the server would only replay stored responses.
    let seed = u64::from(std::time::UNIX_EPOCH.elapsed()?.subsec_nanos());
    let clients = Clients::start(Plan { seed, ..Plan::new(address, requests, connections) });
    sleep(Duration::from_secs(seconds.into())).await;
    let now = std::time::Instant::now();
    let interval = clients.take_interval(now);
    ensure!(interval.stats.responses() > 0, "no responses from {address}: {} connections broke", interval.stats.broken);
    Ok(Sample::of(&interval.stats, now - interval.began))
}

/// Builds wrk's Lua script. Requests with varying items are built by string concatenation, which is cheapest for wrk.
fn script(address: &str, spec: &RequestSpec) -> String {
    let RequestSpec { path, body, items: (from, to), in_turn, has_keys } = spec;
    let request = match (path.split_once("{item}"), body) {
        (_, Some(body)) if *has_keys => {
            // With the keys of an earlier run, the store would only replay its responses.
            let run = std::time::UNIX_EPOCH.elapsed().unwrap_or_default().as_micros();
            let body = body.replace("{item}", "]==] .. item .. [==[");
            format!(
                "math.randomseed(os.time())\nlocal sent = 0\n\
                 local head = \"POST {path} HTTP/1.1\\r\\nHost: {address}\\r\\nContent-Type: application/json\\r\\n\
                 Idempotency-Key: {run}-\"\n\
                 request = function()\n  sent = sent + 1\n  local item = math.random({from}, {to})\n  \
                 local body = [==[{body}]==]\n  \
                 return head .. sent .. \"\\r\\nContent-Length: \" .. #body .. \"\\r\\n\\r\\n\" .. body\nend\n"
            )
        }
        (_, Some(body)) => format!(
            "wrk.method = \"POST\"\nwrk.headers[\"Content-Type\"] = \"application/json\"\nwrk.body = [==[{body}]==]\n"
        ),
        (None, None) => String::new(),
        (Some((head, tail)), None) => {
            let next = match in_turn {
                true => format!("if item == nil or item == {to} then item = {from} else item = item + 1 end"),
                false => format!("item = math.random({from}, {to})"),
            };
            format!(
                "math.randomseed(os.time())\nlocal item\nlocal head = \"GET {head}\"\n\
                 local tail = \"{tail} HTTP/1.1\\r\\nHost: {address}\\r\\n\\r\\n\"\n\
                 request = function()\n  {next}\n  return head .. item .. tail\nend\n"
            )
        }
    };
    request + DONE_HOOK
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wrk_script_builds_the_specified_requests() {
        assert_eq!(script("h:1", &RequestSpec::get("/a")), DONE_HOOK);
        let text = script("h:1", &RequestSpec::get("/lookup/{item}").any_of(5, 9).in_turn());
        assert!(text.contains("head = \"GET /lookup/\"") && text.contains("Host: h:1\\r\\n\\r\\n\""), "{text}");
        assert!(text.contains("item == 9 then item = 5 else"), "{text}");
        assert!(script("h", &RequestSpec::post("/p", "{\"a\": 1}".into())).contains("[==[{\"a\": 1}]==]"));
        let text = script("h", &RequestSpec::keyed_post("/p", "{\"a\": {item}}").any_of(5, 9));
        assert!(text.contains("json\\r\\nIdempotency-Key: ") && text.contains("math.random(5, 9)"), "{text}");
        assert!(text.contains("body = [==[{\"a\": ]==] .. item .. [==[}]==]"), "{text}");
    }
}
