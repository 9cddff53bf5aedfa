//! Load generators: wrk where it is installed, else our own, on anything that speaks HTTP. Must not know whom they drive.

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

/// What is asked of a server: a path, in which `{item}` stands for an item's number.
#[derive(Debug, Clone)]
pub struct Ask {
    path: String,
    /// Of a POST, in JSON.
    body: Option<String>,
    items: (u64, u64),
    in_turn: bool,
}

impl Ask {
    pub fn get(path: impl Into<String>) -> Self {
        Self { path: path.into(), body: None, items: (1, 1), in_turn: false }
    }

    /// Its path must not have `{item}`.
    pub fn post(path: impl Into<String>, body: String) -> Self {
        Self { body: Some(body), ..Self::get(path) }
    }

    /// Of these items, at random.
    #[must_use]
    pub fn any_of(self, from: u64, to: u64) -> Self {
        Self { items: (from, to), ..self }
    }

    #[must_use]
    pub fn in_turn(self) -> Self {
        Self { in_turn: true, ..self }
    }

    /// The same for our own generator.
    pub fn requests(&self, address: &str) -> anyhow::Result<Requests> {
        let method = if self.body.is_some() { Method::Post } else { Method::Get };
        let template = Template::new(method, address, &self.path, self.body.as_deref());
        let order = if self.in_turn { Order::InTurn } else { Order::Uniform };
        let items = format!("{}-{}", self.items.0, self.items.1).parse()?;
        Ok(Requests::new("lookup".parse()?, items, order, template.clone(), template)?)
    }
}

#[derive(Debug)]
pub struct Driver {
    folder: Arc<Folder>,
    wrk: Option<PathBuf>,
}

#[derive(Deserialize)]
struct Printed {
    answers: u64,
    us: f64,
    p50: f64,
    p99: f64,
    max: f64,
    refused: u64,
    broken: u64,
}

/// The end of wrk's script. wrk's own text is for people.
const DONE: &str = r#"
done = function(summary, latency)
  local e = summary.errors
  local figures = '{"answers": %d, "us": %d, "p50": %d, "p99": %d, "max": %d, "refused": %d, "broken": %d}'
  io.write('\nFIGURES ' .. string.format(figures, summary.requests, summary.duration, latency:percentile(50),
    latency:percentile(99), latency.max, e.status, e.connect + e.read + e.write + e.timeout) .. '\n')
end
"#;

impl Driver {
    /// With wrk if it is wanted and installed.
    pub fn new(folder: Arc<Folder>, wrk: bool) -> Self {
        Self { folder, wrk: wrk.then(|| find("wrk")).flatten() }
    }

    pub fn name(&self) -> &'static str {
        if self.wrk.is_some() { "wrk" } else { "loadgen" }
    }

    /// Asks for so many seconds.
    pub async fn ask(&self, address: &str, ask: &Ask, connections: u32, seconds: u32) -> anyhow::Result<Sample> {
        let Some(wrk) = &self.wrk else { return own(address, ask.requests(address)?, connections, seconds).await };
        let script = self.folder.file("wrk.lua", &script(address, ask))?;
        let (connections, time) = (connections.to_string(), format!("{seconds}s"));
        let mut command = Command::new(wrk);
        // One thread: two would take both cores from the servers.
        command.args(["-t1", "-c", &connections, "-d", &time, "--timeout", "20s", "-s"]).arg(&script);
        let url = format!("http://{address}{}", ask.path.replace("{item}", "1"));
        match SecurePort::of_url(&url) {
            Some((port, url)) => command.args(["-H", &format!("Authorization: Bearer {}", port.token), &url]),
            None => command.arg(url),
        };
        let said = output(&mut command).await?;
        let figures = said.lines().find_map(|line| line.strip_prefix("FIGURES ")).context("wrk printed no figures")?;
        let printed: Printed = serde_json::from_str(figures)?;
        ensure!(printed.answers > 0, "nothing was answered: {said}");
        let ms = |us: f64| Some(us / 1e3);
        Ok(Sample {
            value: printed.answers.saturating_sub(printed.refused) as f64 / printed.us * 1e6,
            p50_ms: ms(printed.p50),
            p99_ms: ms(printed.p99),
            max_ms: ms(printed.max),
            refused: printed.refused + printed.broken,
            hit_rate: None,
        })
    }
}

/// Our own generator, for what wrk cannot ask and where hits are to be told from misses.
pub async fn own(address: &str, requests: Requests, connections: u32, seconds: u32) -> anyhow::Result<Sample> {
    // Keys come of the seed: those of the turn before would only have their first answers again.
    let seed = u64::from(std::time::UNIX_EPOCH.elapsed()?.subsec_nanos());
    let clients = Clients::start(Plan { seed, ..Plan::new(address, requests, connections) });
    sleep(Duration::from_secs(seconds.into())).await;
    let now = std::time::Instant::now();
    let seen = clients.take_interval(now);
    ensure!(seen.stats.responses() > 0, "{address} answers nothing: {} connections broke", seen.stats.broken);
    let ms = |share| Some(seen.stats.quantile_us(share) as f64 / 1e3);
    Ok(Sample {
        value: seen.stats.ok() as f64 / (now - seen.began).as_secs_f64(),
        p50_ms: ms(0.5),
        p99_ms: ms(0.99),
        max_ms: ms(1.0),
        refused: seen.stats.errors(),
        hit_rate: seen.stats.hit_rate(),
    })
}

/// wrk's script. Requests whose items vary are put together as text, which costs it the least.
fn script(address: &str, ask: &Ask) -> String {
    let Ask { path, body, items: (from, to), in_turn } = ask;
    let request = match (path.split_once("{item}"), body) {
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
    request + DONE
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_script_asks_for_what_is_wanted() {
        assert_eq!(script("h:1", &Ask::get("/a")), DONE);
        let text = script("h:1", &Ask::get("/lookup/{item}").any_of(5, 9).in_turn());
        assert!(text.contains("head = \"GET /lookup/\"") && text.contains("Host: h:1\\r\\n\\r\\n\""), "{text}");
        assert!(text.contains("item == 9 then item = 5 else"), "{text}");
        assert!(script("h", &Ask::post("/p", "{\"a\": 1}".into())).contains("[==[{\"a\": 1}]==]"));
    }
}
