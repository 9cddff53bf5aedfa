//! Placeholders for the commands that messages suggest, so that the advice fits how the store is run.
//!
//! `"{TOOL} stop {NODE}catalog-2"` prints `make stop NODE=catalog-2` in a clone of the repository, and `cluster-config
//! stop catalog-2` elsewhere.

use std::{env, fmt, path::Path, sync::LazyLock};

/// Prints the command that operates a local cluster: `make` in a clone of the repository, or else `cluster-config`.
pub const TOOL: Tool = Tool;
/// Prints what precedes a node's name in a suggested command: `NODE=` for `make`, and otherwise nothing.
pub const NODE: Argument = Argument { make: "NODE=", installed: "" };
pub const LAYOUT: Argument = Argument { make: "LAYOUT=", installed: "-c " };
/// Prints the argument that turns on TLS and tokens.
pub const SECURE: Argument = Argument { make: "SECURE=yes", installed: "--secure" };
pub const NO_EXAMPLES: Argument = Argument { make: "EXAMPLES=no", installed: "--no-examples" };
/// Prints the argument that lets `rescue` proceed even if acknowledged orders may be lost.
pub const FORCE: Argument = Argument { make: "FORCE=yes", installed: "--force" };
/// Prints the complete command that installs another version of the programs.
pub const UPGRADE: Argument = Argument { make: "make upgrade", installed: "cluster-config apply --package FILE" };
/// Prints the arguments that give a new replica's addresses.
pub const ADDRESSES: Argument =
    Argument { make: "CLIENT=host:port PEER=host:port", installed: "--client host:port --peer host:port" };

/// The environment variable that our container images set.
const IN_CONTAINER: &str = "CATALOG_STORE_IN_CONTAINER";
const REPLACE_IN_CONTAINER: &str = "see the steps for containers in docs/operator/recovery.md#replace-a-halted-replica";
const MAKE: &str = "make";
const PROGRAM: &str = "cluster-config";
/// The copy of `cluster-config` that `up` installs. It is suggested if the program is not on `PATH`, as with an
/// unpacked tarball.
const COPY: &str = "run/bin/cluster-config";

/// The command that messages suggest. Local servers inherit the working directory and `PATH`, so they choose the same
/// command as the program that started them.
static AVAILABLE: LazyLock<&str> = LazyLock::new(|| {
    let path = env::var_os("PATH").unwrap_or_default();
    if Path::new("Makefile").is_file() && Path::new("common/layout/Cargo.toml").is_file() {
        MAKE
    } else if Path::new(COPY).is_file() && !env::split_paths(&path).any(|folder| folder.join(PROGRAM).is_file()) {
        COPY
    } else {
        PROGRAM
    }
});

/// Whether this program runs in a container. Compose or Kubernetes manages the servers then, and [`TOOL`] cannot.
pub fn is_in_container() -> bool {
    env::var_os(IN_CONTAINER).is_some()
}

/// How to replace the replica `name` by one with a new id.
pub fn replace(name: &str) -> String {
    if is_in_container() { REPLACE_IN_CONTAINER.to_owned() } else { format!("{TOOL} replace {NODE}{name}") }
}

/// Like [`replace`], for a replica that still runs.
pub fn stop_and_replace(name: &str) -> String {
    if is_in_container() { replace(name) } else { format!("{TOOL} stop {NODE}{name}, then {}", replace(name)) }
}

/// The systemd unit of a server: `catalog-raft@2` for `catalog-2`.
pub fn unit(node: &str) -> String {
    let (kind, id) = node.rsplit_once('-').unwrap_or((node, "1"));
    format!("{}@{id}", if kind == "catalog" { "catalog-raft" } else { kind })
}

#[derive(Debug, Clone, Copy)]
pub struct Tool;

/// An argument of a suggested command, printed in the syntax of `make` or of `cluster-config`, to match [`TOOL`].
#[derive(Debug, Clone, Copy)]
pub struct Argument {
    make: &'static str,
    installed: &'static str,
}

impl fmt::Display for Tool {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(*AVAILABLE)
    }
}

impl fmt::Display for Argument {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if *AVAILABLE == MAKE { self.make } else { self.installed })
    }
}
