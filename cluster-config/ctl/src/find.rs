//! Finds the cluster to connect to. The first available source wins: `--config`, `--address`, the environment
//! variables, the cluster running in `--run-dir`, the installed layout, and finally the built-in layout 4.

use std::{path::PathBuf, time::Duration};

use clap::Args;
use cluster_layout::{
    Layout,
    run_folder::{self, DEFAULT_LAYOUT},
};
use reqwest::Url;

use crate::{
    access::{Access, is_exposed},
    failure::Failure,
};

/// The environment variable with the comma-separated addresses of front ends.
pub const ADDRESS: &str = "CATALOG_STORE_ADDRESS";
/// The environment variable that selects a layout (the cluster's configuration file). Servers read it too.
pub const CONFIG: &str = "CATALOG_STORE_CONFIG";
/// Timeout for one attempt if the layout is unknown. It exceeds the front ends' default deadline of 5 s.
const TIMEOUT: Duration = Duration::from_secs(6);
/// Extra time for a response to arrive after the front end's own deadline.
const GRACE: Duration = Duration::from_secs(1);

/// The arguments that name a cluster.
#[derive(Debug, Clone, Args)]
pub struct ClusterOptions {
    /// The layout (the cluster's configuration file): a path, or the number of a built-in layout, where 4 is the local
    /// cluster that `make up` starts and 2 its single-replica form [default: --address, else the environment variables
    /// CATALOG_STORE_ADDRESS and CATALOG_STORE_CONFIG, else the cluster in --run-dir, else
    /// /etc/catalog-store/layout.toml, else 4]
    #[arg(short = 'c', long = "config", global = true, value_name = "N|PATH")]
    pub config: Option<String>,
    /// Addresses of front ends to connect to, as host:port, http://host:port or https://host:port, separated by commas.
    /// host:port means HTTPS, unless the host is this machine's loopback. If a front end is down, the next one is tried
    #[arg(short = 'a', long, global = true, value_name = "ADDRESS", value_delimiter = ',')]
    pub address: Vec<String>,
    /// The data folder of a local cluster that was started with `cluster-config up`. That cluster is used if no other
    /// is named
    #[arg(long, global = true, value_name = "FOLDER", default_value = "run")]
    pub run_dir: PathBuf,
    /// The path at which the Debian package installs the layout.
    #[arg(skip = installer::bundle::INSTALLED_LAYOUT)]
    pub installed: PathBuf,
    #[command(flatten)]
    pub access: Access,
}

/// The addresses and settings for connecting to a cluster.
#[derive(Debug, Clone)]
pub struct Cluster {
    /// The base URLs of the front ends, such as `http://host:port`. There is at least one.
    pub fronts: Vec<String>,
    /// The cluster's layout, or `None` if only addresses were given.
    pub layout: Option<Layout>,
    /// Time limit for one attempt at one front end.
    pub timeout: Duration,
    /// The cluster's name in messages, such as `layout 4` or `10.0.0.1:35303`.
    pub name: String,
    /// The access token and the trusted certificate authority.
    pub access: Access,
}

impl Cluster {
    /// Whether the cluster's layout is the installed file that the systemd units use.
    pub fn is_installed(&self) -> bool {
        let file = self.layout.as_ref().and_then(|layout| layout.file.as_deref());
        file.is_some_and(|file| file.as_os_str() == installer::bundle::INSTALLED_LAYOUT)
    }

    /// Returns `https` if any front end's URL uses it, and `http` otherwise.
    pub fn scheme(&self) -> &'static str {
        if self.fronts.iter().any(|front| front.starts_with("https:")) { "https" } else { "http" }
    }
}

impl ClusterOptions {
    /// Finds the cluster to connect to. `environment` looks up an environment variable by name.
    pub fn find(&self, environment: impl Fn(&str) -> Option<String>) -> Result<Cluster, Failure> {
        Ok(Cluster { access: self.access.clone(), ..self.locate(environment)? })
    }

    /// Loads the layout, for commands that work on local files next to it, such as certificates and tokens.
    pub fn layout(&self, environment: impl Fn(&str) -> Option<String>) -> Result<Layout, Failure> {
        if !self.address.is_empty() {
            return Err(Failure::usage(
                "this command works on the files beside a layout: use -c instead of an address",
            ));
        }
        let named = self.config.clone().or_else(|| environment(CONFIG).filter(|value| !value.trim().is_empty()));
        Layout::load(&named.map_or_else(|| self.default_layout(), Ok)?).map_err(Failure::usage)
    }

    fn locate(&self, environment: impl Fn(&str) -> Option<String>) -> Result<Cluster, Failure> {
        let variable = |name| environment(name).filter(|value| !value.trim().is_empty());
        if let Some(config) = &self.config {
            // clap does not detect a conflict between two global options if one comes before the subcommand and the
            // other after it.
            if !self.address.is_empty() {
                return Err(Failure::usage("--config and --address both name a cluster: give one of them"));
            }
            return of_layout(config);
        }
        if !self.address.is_empty() {
            return of_addresses(&self.address, self.access.allow_http);
        }
        if let Some(addresses) = variable(ADDRESS) {
            let addresses: Vec<String> = addresses.split(',').map(str::to_owned).collect();
            return of_addresses(&addresses, self.access.allow_http);
        }
        of_layout(&variable(CONFIG).map_or_else(|| self.default_layout(), Ok)?)
    }

    fn default_layout(&self) -> Result<String, Failure> {
        let running = run_folder::selector(&self.run_dir).map_err(|error| Failure::usage(format_args!("{error:#}")))?;
        Ok(running.or_else(|| run_folder::installed(&self.installed)).unwrap_or_else(|| DEFAULT_LAYOUT.to_owned()))
    }
}

fn of_layout(selector: &str) -> Result<Cluster, Failure> {
    let layout = Layout::load(selector).map_err(Failure::usage)?;
    let fronts: Vec<String> =
        layout.frontends.iter().map(|node| format!("{}://{}", layout.scheme(), node.address)).collect();
    if fronts.is_empty() {
        return Err(Failure::usage(format_args!(
            "layout {selector} has no front end: add a [[frontend]] to it, or name one with --address host:port"
        )));
    }
    let timeout = layout.deadline + GRACE;
    Ok(Cluster { fronts, timeout, layout: Some(layout), name: format!("layout {selector}"), access: Access::default() })
}

fn of_addresses(addresses: &[String], allow_http: bool) -> Result<Cluster, Failure> {
    let fronts = addresses.iter().map(|address| front(address.trim(), allow_http)).collect::<Result<Vec<_>, _>>()?;
    Ok(Cluster { fronts, layout: None, timeout: TIMEOUT, name: addresses.join(", "), access: Access::default() })
}

/// Validates an address, and returns it as a base URL such as `http://host:port`, without a trailing slash.
fn front(address: &str, allow_http: bool) -> Result<String, Failure> {
    let wrong = |why: &str| Failure::usage(format_args!("`{address}` {why}; write host:port, as in 127.0.0.1:35303"));
    let scheme = if address.starts_with("https://") { "https://" } else { "http://" };
    let rest = address.strip_prefix(scheme);
    let text = format!("{scheme}{}", rest.unwrap_or(address).trim_end_matches('/'));
    let url = Url::parse(&text).map_err(|_| wrong("is not the address of a front end"))?;
    if url.query().is_some() || url.fragment().is_some() || !url.username().is_empty() {
        return Err(wrong("is not the address of a front end"));
    }
    // An address without a scheme must have a port. The URL parser reports port 80 as no port, so check the text too.
    if rest.is_none() && (url.port().is_none() && !text.ends_with(":80") || url.path() != "/") {
        return Err(wrong("has no port"));
    }
    let is_https = rest.is_none() && !allow_http && is_exposed(&text);
    Ok(if is_https { text.replacen("http", "https", 1) } else { text })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn named(config: Option<&str>, address: &[&str]) -> ClusterOptions {
        let address = address.iter().map(|text| (*text).to_owned()).collect();
        ClusterOptions {
            config: config.map(str::to_owned),
            address,
            run_dir: "/nowhere".into(),
            installed: "/nowhere/layout.toml".into(),
            access: Access::default(),
        }
    }

    #[test]
    fn arguments_take_precedence_over_the_environment_and_addresses_over_layouts_there() {
        let both = |name: &str| Some(if name == ADDRESS { "h:1, http://i:2/" } else { "3" }.to_owned());
        let only_config = |name: &str| (name == CONFIG).then(|| "3".to_owned());
        let fronts = |named: &ClusterOptions, environment: &dyn Fn(&str) -> Option<String>| {
            named.find(environment).expect("a place").fronts.join(" ")
        };
        let layout_3 = fronts(&named(Some("3"), &[]), &|_| None);
        assert_eq!(fronts(&named(Some("4"), &[]), &both), "http://127.0.0.1:35303");
        assert_eq!(fronts(&named(None, &["a:9", "b:8"]), &both), "https://a:9 https://b:8");
        assert_eq!(fronts(&named(None, &[]), &both), "https://h:1 http://i:2");
        assert_eq!(fronts(&named(None, &[]), &only_config), layout_3);
        assert_eq!(fronts(&named(None, &[]), &|_| Some(String::new())), "http://127.0.0.1:35303");
    }

    #[test]
    fn invalid_addresses_are_refused() {
        for bad in ["", "host", "https://", "host:port", "http://", "a b:1", "u@h:1", "host:1/path", "h:1?x"] {
            let error = named(None, &[bad]).find(|_| None).expect_err(bad);
            assert_eq!(error.status(), 2, "{bad}: {error:?}");
        }
        for (good, expected) in [
            ("[::1]:35303", "http://[::1]:35303"),
            ("http://h", "http://h"),
            ("http://h/store/", "http://h/store"),
            ("https://h:1/", "https://h:1"),
            ("h:80", "https://h:80"),
            ("localhost:1", "http://localhost:1"),
            ("192.0.2.1:1", "https://192.0.2.1:1"),
        ] {
            assert_eq!(named(None, &[good]).find(|_| None).expect(good).fronts, [expected]);
        }
        let mut plain = named(None, &["h:1", "https://i:2"]);
        plain.access.allow_http = true;
        assert_eq!(plain.find(|_| None).expect("a place").fronts, ["http://h:1", "https://i:2"]);
        assert_eq!(named(Some("4"), &["h:1"]).find(|_| None).expect_err("named twice").status(), 2);
        assert_eq!(named(Some("99"), &[]).find(|_| None).expect_err("no layout").status(), 2);
    }

    #[test]
    fn the_cluster_on_this_machine_is_the_default() {
        let folder = tempfile::tempdir().expect("a folder");
        std::fs::write(folder.path().join("cluster.json"), r#"{"layout": "3"}"#).expect("a file");
        let here = ClusterOptions { run_dir: folder.path().into(), ..named(None, &[]) };
        let expected = named(Some("3"), &[]).find(|_| None).expect("layout 3").fronts;
        assert_eq!(here.find(|_| None).expect("a place").fronts, expected);

        let installed = folder.path().join("layout.toml");
        std::fs::write(&installed, Layout::text("4").expect("layout 4").0.replace(":35303", ":7")).expect("a file");
        let fronts = |options| {
            ClusterOptions { installed: installed.clone(), ..options }.find(|_| None).expect("a place").fronts
        };
        assert_eq!(fronts(here), expected, "a cluster in the folder comes before the installed one");
        assert_eq!(fronts(named(None, &[])), ["http://127.0.0.1:7"]);
    }
}
