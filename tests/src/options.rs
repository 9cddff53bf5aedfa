//! The cluster that a test wants: how many servers of each kind, and settings of the layout.

use std::fmt::Write;

use anyhow::Context;

/// A cluster to start. The default is layout 4: three catalogs, two order servers, one front end, and default settings.
#[derive(Debug, Clone)]
pub struct Options {
    pub(crate) catalogs: u64,
    pub(crate) orders: u64,
    pub(crate) frontends: u64,
    pub(crate) items: Option<String>,
    pub(crate) proxied: bool,
    named: bool,
    hosts: &'static [&'static str],
    pub(crate) quiet: bool,
    pub(crate) secure: bool,
    settings: Vec<(&'static str, String)>,
    raft: Vec<(&'static str, u64)>,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            catalogs: 3,
            orders: 2,
            frontends: 1,
            items: None,
            proxied: false,
            named: false,
            hosts: &[],
            quiet: false,
            secure: std::env::var("TESTS_SECURE").is_ok_and(|value| value == "yes"),
            settings: Vec::new(),
            raft: Vec::new(),
        }
    }
}

impl Options {
    /// Like layout 4.
    pub fn new() -> Self {
        Self::default()
    }

    /// Like layout 2: one server of each kind.
    pub fn single() -> Self {
        Self { catalogs: 1, orders: 1, ..Self::default() }
    }

    /// Sets the number of catalogs.
    #[must_use]
    pub fn catalogs(mut self, count: u64) -> Self {
        self.catalogs = count;
        self
    }

    /// Sets the number of order servers.
    #[must_use]
    pub fn orders(mut self, count: u64) -> Self {
        self.orders = count;
        self
    }

    /// Sets the number of front ends.
    #[must_use]
    pub fn frontends(mut self, count: u64) -> Self {
        self.frontends = count;
        self
    }

    /// Sets a top-level setting of the layout, with the value as TOML: `set("cache", false)`, `set("deadline_ms",
    /// 2000)`.
    #[must_use]
    pub fn set(mut self, name: &'static str, value: impl ToString) -> Self {
        self.settings.push((name, value.to_string()));
        self
    }

    #[must_use]
    pub fn webhooks_to(self, address: &str) -> Self {
        self.set("webhooks", format!("{{ allow = [\"{address}\"] }}"))
    }

    /// Sets a number in the table `raft`: `raft("snapshot_entries", 200)`.
    #[must_use]
    pub fn raft(mut self, name: &'static str, value: u64) -> Self {
        self.raft.push((name, value));
        self
    }

    /// Sets election timeouts that outlast the stalls of a busy machine, for tests that need the leader to stay.
    #[must_use]
    pub fn steady(self) -> Self {
        self.raft("election_min_ms", 2_000).raft("election_max_ms", 3_000)
    }

    /// Sets the first items as CSV text with a header.
    #[must_use]
    pub fn items_csv(mut self, text: impl Into<String>) -> Self {
        self.items = Some(text.into());
        self
    }

    /// Puts proxies between the servers, which `TestCluster::net` controls.
    #[must_use]
    pub fn proxied(mut self) -> Self {
        self.proxied = true;
        self
    }

    /// Has servers reach replicas and order servers by a host name, `localhost`. Includes [`Options::proxied`].
    #[must_use]
    pub fn named(mut self) -> Self {
        self.named = true;
        self.proxied()
    }

    /// One server of each kind on each of these hosts of a [`crate::lab::Lab`].
    #[must_use]
    pub fn on_hosts(self, hosts: &'static [&'static str]) -> Self {
        let count = hosts.len() as u64;
        Self { hosts, ..self }.catalogs(count).orders(count).frontends(count)
    }

    /// With TLS and tokens, as `make up SECURE=yes` has them. `TESTS_SECURE=yes` in the environment does it for all
    /// clusters.
    #[must_use]
    pub fn secure(mut self) -> Self {
        self.secure = true;
        self
    }

    /// Does not print the steps of the test.
    #[must_use]
    pub fn quiet(mut self) -> Self {
        self.quiet = true;
        self
    }

    /// How many addresses the layout needs.
    pub(crate) fn address_count(&self) -> usize {
        let proxies = if self.proxied { self.catalogs + self.orders } else { 0 };
        usize::try_from(2 * self.catalogs + self.orders + self.frontends + proxies).expect("a handful of servers")
    }

    /// The layout as TOML with `addresses`. `items` is the file of the first items.
    pub(crate) fn toml(&self, cluster: &str, items: Option<&str>, addresses: &[String]) -> anyhow::Result<String> {
        let mut next = addresses.iter();
        let mut next = |id: u64| {
            let host = self.hosts.get(id as usize - 1).unwrap_or(&"127.0.0.1");
            next.next().map(|address| address.replace("127.0.0.1", host)).context("too few addresses")
        };
        let public =
            |address: &str| if self.named { address.replace("127.0.0.1", "localhost") } else { address.to_owned() };
        let mut text = format!("cluster = \"{cluster}\"\n");
        if !self.hosts.is_empty() {
            text.push_str(if self.secure { "tls = { folder = \"tls\" }\n" } else { "insecure = true\n" });
        }
        if let Some(items) = items {
            writeln!(text, "items = \"{items}\"")?;
        }
        for (name, value) in &self.settings {
            writeln!(text, "{name} = {value}")?;
        }
        text.push_str("[raft]\n");
        for (name, value) in &self.raft {
            writeln!(text, "{name} = {value}")?;
        }
        for id in 1..=self.catalogs {
            writeln!(text, "[[catalog]]\nid = {id}\nclient = \"{}\"\npeer = \"{}\"", next(id)?, public(&next(id)?))?;
            if self.proxied {
                writeln!(text, "listen_peer = \"{}\"", next(id)?)?;
            }
        }
        for (kind, count) in [("order", self.orders), ("frontend", self.frontends)] {
            for id in 1..=count {
                let address = if kind == "order" { public(&next(id)?) } else { next(id)? };
                writeln!(text, "[[{kind}]]\nid = {id}\naddress = \"{address}\"")?;
                if self.proxied && kind == "order" {
                    writeln!(text, "listen = \"{}\"", next(id)?)?;
                }
            }
        }
        Ok(text)
    }
}
