//! Runs the servers in containers, as a Docker Compose project of `compose.yaml`, for `make compose-up` and the tests.
//! This module sends no requests to the servers.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use anyhow::{Context, ensure};
use cluster_layout::{CatalogNode, Layout};
use serde::Deserialize;

use crate::{launch, secure};

/// The network between replicas, as named in `compose.yaml`.
pub const PEERS: &str = "peers";
/// The name of the default Compose project. Its containers are named after their servers; in other projects, the
/// project's name is a prefix.
pub const PROJECT: &str = "catalog-store";
/// The path of the containers' layout, relative to `compose.yaml`.
const LAYOUT: &str = "deploy/compose.toml";
/// The Compose override file that adds TLS and tokens, relative to `compose.yaml`.
const SECURE: &str = "deploy/compose.secure.yaml";
/// The subfolder of the run folder that holds the certificates and tokens of each Compose project.
pub const SECRETS: &str = "containers";
/// The port of the front end inside its container.
const FRONT_PORT: &str = "35303/tcp";

#[derive(Debug, Clone)]
pub struct Compose {
    /// The Compose project's name, which prefixes the names of its containers and networks.
    pub project: String,
    file: PathBuf,
    tag: String,
    /// The `host:port` on this machine at which the front end is published.
    pub publish: String,
    /// The folder with the project's certificates and tokens. `None` without TLS.
    secrets: Option<PathBuf>,
}

/// The fields of the output of `docker inspect` that this module uses.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Inspected {
    config: Config,
    network_settings: NetworkSettings,
}

#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Config {
    labels: BTreeMap<String, String>,
}

#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct NetworkSettings {
    networks: BTreeMap<String, Endpoint>,
    ports: BTreeMap<String, Option<Vec<Published>>>,
}

#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Endpoint {
    #[serde(rename = "IPAddress")]
    address: String,
}

#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Published {
    host_ip: String,
    host_port: String,
}

/// Why this machine cannot run containers, or `None` if Docker and Compose are available.
pub fn unavailable() -> Option<String> {
    match run(Command::new("docker").args(["version", "--format", "{{.Server.Version}}"])) {
        Ok(_) => compose().err().map(|error| error.to_string()),
        Err(error) => Some(format!("no Docker Engine answers; install or start Docker: {error:#}")),
    }
}

impl Compose {
    /// Describes the project `project` of the Compose file `file`, with images tagged `tag`. The front end is published
    /// at `publish`, a `host:port` on this machine.
    pub fn new(file: &Path, project: &str, tag: &str, publish: &str) -> Self {
        Self { project: project.into(), file: file.into(), tag: tag.into(), publish: publish.into(), secrets: None }
    }

    /// Turns on TLS and tokens for the project, and writes their files to `folder`. Returns a new token if none
    /// existed.
    pub fn secure(&mut self, folder: &Path) -> anyhow::Result<Option<String>> {
        let plain = self.file.with_file_name(LAYOUT);
        let text = std::fs::read_to_string(&plain).with_context(|| format!("cannot read {}", plain.display()))?;
        secure::containers(&text, self.secrets.insert(std::path::absolute(folder)?))
    }

    /// The containers' layout. Its addresses are the host names by which the containers reach each other.
    pub fn layout(&self) -> anyhow::Result<Layout> {
        let path = match &self.secrets {
            Some(folder) => folder.join(secure::CONTAINERS_LAYOUT),
            None => self.file.with_file_name(LAYOUT),
        };
        Ok(Layout::load(path.to_str().context("the path of the compose file must be UTF-8")?)?)
    }

    /// Creates and starts `services`, or all services if the list is empty. Does not wait until they serve.
    pub fn up(&self, services: &[&str]) -> anyhow::Result<()> {
        // The front end refuses the same, but only after Compose has replaced the running one.
        Layout { published: Some(self.publish.clone()), ..self.layout()? }.check_exposure()?;
        self.compose(&[&["up", "--detach", "--no-build"], services].concat())
    }

    /// Removes the containers and networks after a graceful stop, and with `with_volumes` the data too.
    pub fn down(&self, with_volumes: bool) -> anyhow::Result<()> {
        self.compose(if with_volumes { &["down", "--volumes"] } else { &["down"] })
    }

    /// Runs Docker Compose on this project with `arguments`, such as `stop` or `start`.
    pub fn compose(&self, arguments: &[&str]) -> anyhow::Result<()> {
        let mut command = compose()?;
        command.arg("-f").arg(&self.file);
        if let Some(folder) = &self.secrets {
            command.arg("-f").arg(self.file.with_file_name(SECURE)).env("SECRETS", folder);
        }
        command.args(["-p", &self.project]).args(arguments);
        let prefix = if self.project == PROJECT { String::new() } else { format!("{}-", self.project) };
        command.env("TAG", &self.tag).env("PUBLISH", &self.publish).env("PREFIX", prefix);
        run(&mut command).map(drop)
    }

    /// Sends SIGKILL to a service's container, which stays down until it is started again.
    pub fn kill(&self, service: &str) -> anyhow::Result<()> {
        docker(&["kill", &self.id(service)?]).map(drop)
    }

    /// Starts the container of a service again.
    pub fn start(&self, service: &str) -> anyhow::Result<()> {
        docker(&["start", &self.id(service)?]).map(drop)
    }

    /// Removes the container of a service, running or not. Its volume stays.
    pub fn remove(&self, service: &str) -> anyhow::Result<()> {
        docker(&["rm", "--force", &self.id(service)?]).map(drop)
    }

    /// Disconnects a service from the network between replicas.
    pub fn cut(&self, service: &str) -> anyhow::Result<()> {
        docker(&["network", "disconnect", &self.network(PEERS), &self.id(service)?]).map(drop)
    }

    /// Reconnects a service to the network between replicas, under its service name. Undoes [`Compose::cut`].
    pub fn heal(&self, service: &str) -> anyhow::Result<()> {
        docker(&["network", "connect", "--alias", service, &self.network(PEERS), &self.id(service)?]).map(drop)
    }

    /// Replaces each address in `layout` with the address at which this machine reaches the container. The front end
    /// gets its published address. Servers that are not running keep their address.
    pub fn reachable_layout(&self, mut layout: Layout) -> anyhow::Result<Layout> {
        let found = self.inspect()?;
        let host = |service: &str, network: &str| {
            let endpoint = found.get(service)?.networks.get(&self.network(network))?;
            (!endpoint.address.is_empty()).then(|| endpoint.address.clone())
        };
        for CatalogNode { name, client, peer, listen_client, listen_peer, id, replaces: _ } in &mut layout.catalogs {
            let Some(host) = host(name, &format!("replica-{id}")) else { continue };
            for (address, listen) in [(client, listen_client), (peer, listen_peer)] {
                *address = with_host(address, &host);
                listen.clone_from(address);
            }
        }
        for node in &mut layout.orders {
            let Some(host) = host(&node.name, "replica-1") else { continue };
            node.address = with_host(&node.address, &host);
            node.listen.clone_from(&node.address);
        }
        for node in &mut layout.frontends {
            let published =
                found.get(&node.name).and_then(|container| container.ports.get(FRONT_PORT)?.as_ref()?.first());
            let Some(Published { host_ip, host_port }) = published else { continue };
            node.address = format!("{host_ip}:{host_port}");
            node.listen.clone_from(&node.address);
        }
        Ok(layout)
    }

    /// The last lines of a service's log.
    pub fn log_end(&self, service: &str, lines: usize) -> anyhow::Result<String> {
        let mut logs = Command::new("docker");
        logs.args(["logs", "--tail", &lines.to_string(), &self.id(service)?]).stdin(Stdio::null());
        // The servers log to standard error, which `docker logs` passes on as its own standard error.
        let output = logs.output().with_context(|| format!("cannot run {logs:?}"))?;
        Ok(String::from_utf8_lossy(&output.stderr).into_owned())
    }

    /// The id of a service's container, running or not.
    pub fn id(&self, service: &str) -> anyhow::Result<String> {
        let label = format!("label=com.docker.compose.service={service}");
        let ids = docker(&["ps", "-a", "-q", "--no-trunc", "-f", &self.label(), "-f", &label])?;
        let id = ids.split_whitespace().next();
        Ok(id.with_context(|| format!("there is no container of {service} in {}: start it", self.project))?.to_owned())
    }

    fn inspect(&self) -> anyhow::Result<BTreeMap<String, NetworkSettings>> {
        let ids = docker(&["ps", "-q", "-f", &self.label()])?;
        let ids: Vec<&str> = ids.split_whitespace().collect();
        if ids.is_empty() {
            return Ok(BTreeMap::new());
        }
        let json = docker(&[&["inspect"], ids.as_slice()].concat())?;
        let containers: Vec<Inspected> =
            serde_json::from_str(&json).context("docker inspect printed an unexpected document: report this bug")?;
        let named = containers.into_iter().filter_map(|container| {
            let service = container.config.labels.get("com.docker.compose.service")?;
            Some((service.clone(), container.network_settings))
        });
        Ok(named.collect())
    }

    fn label(&self) -> String {
        format!("label=com.docker.compose.project={}", self.project)
    }

    fn network(&self, name: &str) -> String {
        format!("{}_{name}", self.project)
    }
}

/// A free `host:port` of this machine.
pub fn free_address() -> anyhow::Result<String> {
    launch::free_addresses(1)?.pop().context("no free port")
}

/// `host` with the port of `address`.
fn with_host(address: &str, host: &str) -> String {
    let port = address.rsplit_once(':').map_or("", |(_, port)| port);
    format!("{host}:{port}")
}

/// The command for Docker Compose: the `docker compose` plugin, or else the `docker-compose` program.
fn compose() -> anyhow::Result<Command> {
    let mut plugin = Command::new("docker");
    plugin.arg("compose");
    if run(Command::new("docker").args(["compose", "version"])).is_ok() {
        return Ok(plugin);
    }
    ensure!(
        run(Command::new("docker-compose").arg("version")).is_ok(),
        "neither docker compose nor docker-compose is here: install one (Debian: docker-compose)"
    );
    Ok(Command::new("docker-compose"))
}

fn docker(arguments: &[&str]) -> anyhow::Result<String> {
    run(Command::new("docker").args(arguments))
}

/// Runs a command and returns what it printed.
fn run(command: &mut Command) -> anyhow::Result<String> {
    let output = command.stdin(Stdio::null()).output().with_context(|| format!("cannot run {command:?}"))?;
    ensure!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}
