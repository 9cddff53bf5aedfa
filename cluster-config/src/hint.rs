//! The words of commands that messages suggest.
//!
//! `"{TOOL} stop {NODE}catalog-2"` reads `make stop NODE=catalog-2` in a clone, and `cluster-config stop catalog-2` elsewhere.

use std::{env, fmt, path::Path, sync::LazyLock};

/// The program that operates a local cluster.
pub const TOOL: Tool = Tool;
/// Precedes the name of a node.
pub const NODE: Argument = Argument { make: "NODE=", installed: "" };
pub const LAYOUT: Argument = Argument { make: "LAYOUT=", installed: "-c " };
/// Turns on TLS and tokens.
pub const SECURE: Argument = Argument { make: "SECURE=yes", installed: "--secure" };
pub const NO_EXAMPLES: Argument = Argument { make: "EXAMPLES=no", installed: "--no-examples" };
/// Has `rescue` accept that acknowledged orders may be lost.
pub const FORCE: Argument = Argument { make: "FORCE=yes", installed: "--force" };
/// The whole command that installs other programs.
pub const UPGRADE: Argument = Argument { make: "make upgrade", installed: "cluster-config apply --package FILE" };
/// The addresses of a new replica.
pub const ADDRESSES: Argument =
    Argument { make: "CLIENT=host:port PEER=host:port", installed: "--client host:port --peer host:port" };

const MAKE: &str = "make";
const PROGRAM: &str = "cluster-config";
/// The copy that `up` leaves, for those who started it from an unpacked tarball.
const COPY: &str = "run/bin/cluster-config";

/// Local servers inherit the working directory and `PATH`, so they come to the same result as the command that started them.
static AVAILABLE: LazyLock<&str> = LazyLock::new(|| {
    let path = env::var_os("PATH").unwrap_or_default();
    if Path::new("Makefile").is_file() && Path::new("cluster-config/Cargo.toml").is_file() {
        MAKE
    } else if Path::new(COPY).is_file() && !env::split_paths(&path).any(|folder| folder.join(PROGRAM).is_file()) {
        COPY
    } else {
        PROGRAM
    }
});

/// The systemd unit of a server: `catalog-raft@2` for `catalog-2`.
pub fn unit(node: &str) -> String {
    let (kind, id) = node.rsplit_once('-').unwrap_or((node, "1"));
    format!("{}@{id}", if kind == "catalog" { "catalog-raft" } else { kind })
}

#[derive(Debug, Clone, Copy)]
pub struct Tool;

/// An argument in the spelling of [`TOOL`].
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
