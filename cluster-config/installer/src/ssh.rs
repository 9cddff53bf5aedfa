//! Runs a step on a machine, with the system's `ssh`, so that the operator's own users, keys, jump hosts and host keys apply.
//!
//! Each remote command is one of the constant scripts below. Host names, paths and secrets travel on standard input.

use std::{
    fs::File,
    io::{self, BufRead, BufReader, Read},
    path::Path,
    process::{Command, Stdio},
    thread,
};

use anyhow::{Context, anyhow, bail};
use serde::de::DeserializeOwned;
use server_kit::{say, text::shell_word};

use crate::{
    machine::package::Package,
    step::messages::{RESPONSE, Request},
};

// The scripts have one line and no backslash, so that any login shell passes them on unchanged.
const AS_ROOT: &str = r#"if [ "$(id -u)" = 0 ]; then exec sh -c "$1"; fi; exec sudo -n sh -c "$1""#;
const BEGIN: &str = "exec 2>&1; set -e; umask 022; export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin; \
    cd /; cache=/var/cache/catalog-store; folder=$cache/package";
const LOCK: &str = "(umask 077; : >>/run/catalog-store.lock); exec 9>>/run/catalog-store.lock; flock 9";
const UNPACK_DEBIAN: &str =
    "cat >$folder/package.deb; dpkg-deb --extract $folder/package.deb $folder/root; bin=$folder/root/usr/bin";
const UNPACK_TARBALL: &str =
    "tar --extract --gzip --no-same-owner --strip-components=1 --directory $folder/root --file -; bin=$folder/root/bin";
/// Keeps a program that knows the steps. The package's does not, in a rollback to 1.2.0.
const KEEP_PROGRAM: &str = "for at in $bin /usr/local/bin /usr/bin; do if $at/cluster-config machine --help >/dev/null 2>&1; \
    then cp --remove-destination $at/cluster-config $cache/cluster-config; break; fi; done";
const NO_PROGRAM: &str =
    "it has no release that knows cluster-config apply: add --package with the Debian package or the tarball";
/// ssh's own exit status.
const NOT_CONNECTED: i32 = 255;

/// Marks the error of a machine that ssh has not reached, or has lost.
#[derive(Debug)]
pub struct Unreachable;

impl std::fmt::Display for Unreachable {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("ssh has failed")
    }
}

/// Unpacks a package on `host`, and installs nothing.
pub fn upload(host: &str, package: Package, file: &Path) -> anyhow::Result<()> {
    let unpack = if package == Package::Debian { UNPACK_DEBIAN } else { UNPACK_TARBALL };
    let script = format!("{LOCK}; rm -rf $folder; mkdir -p $folder/root; {unpack}; {KEEP_PROGRAM}");
    run(host, &script, File::open(file)?).map(drop)
}

pub fn remove_upload(host: &str) -> anyhow::Result<()> {
    run(host, &format!("{LOCK}; rm -rf $folder"), io::empty()).map(drop)
}

/// Sends a request and then `rest`, and prints the machine's progress.
pub fn ask<T: DeserializeOwned>(host: &str, request: &Request, rest: impl Read + Send) -> anyhow::Result<T> {
    let places = match request {
        Request::Step { package: Some(_), .. } => "$cache",
        Request::Step { .. } => "/usr/local/bin /usr/bin",
        // They must work after a refused upgrade of 1.2.0 too.
        Request::Export | Request::Retire { .. } => "/usr/local/bin /usr/bin $cache",
    };
    let script = format!(
        "for at in {places}; do if $at/cluster-config machine --help >/dev/null 2>&1; then exec $at/cluster-config machine; fi; done"
    );
    let line = serde_json::to_string(request)? + "\n";
    let response = run(host, &script, line.as_bytes().chain(rest))?.context(NO_PROGRAM)?;
    // The parser's message could quote a key.
    let response: Option<Result<T, String>> = serde_json::from_str(&response).ok();
    response.context("its response is not understood: use the same release here")?.map_err(anyhow::Error::msg)
}

fn command(host: &str, script: &str) -> Command {
    let mut ssh = Command::new("ssh");
    ssh.args(["-T", "-o", "ConnectTimeout=10", "-o", "ServerAliveInterval=10", "--", host]);
    ssh.arg(format!("sh -c {} sh {}", shell_word(AS_ROOT), shell_word(&format!("{BEGIN}; {script}"))));
    ssh
}

/// Returns the response, if there is one.
fn run(host: &str, script: &str, mut input: impl Read + Send) -> anyhow::Result<Option<String>> {
    let ssh = command(host, script).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
    let mut ssh = ssh.context("cannot run ssh: install the package openssh-client")?;
    let ((mut to, from), errors) =
        ssh.stdin.take().zip(ssh.stdout.take()).zip(ssh.stderr.take()).context("all three are pipes")?;
    let (mut response, mut complaint) = (None, String::new());
    thread::scope(|scope| {
        // If ssh ends early, its status says why.
        scope.spawn(move || io::copy(&mut input, &mut to));
        scope.spawn(|| { errors }.read_to_string(&mut complaint));
        for line in BufReader::new(from).split(b'\n').map_while(Result::ok) {
            match String::from_utf8_lossy(&line).trim_end() {
                line if line.starts_with(RESPONSE) => response = Some(line[RESPONSE.len()..].to_owned()),
                "" => {}
                line => say!("  {host}: {line}"),
            }
        }
    });
    let (status, complaint) = (ssh.wait()?, complaint.trim().replace('\r', ""));
    match status.code() {
        Some(0) => Ok(response),
        None | Some(NOT_CONNECTED) => Err(anyhow!(complaint).context(Unreachable)),
        _ if complaint.contains("sudo") => {
            bail!("{complaint}. Its user must be root, or may run sudo without a password")
        }
        _ => bail!("the command has failed, with {status}. {complaint}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_is_never_an_option_or_part_of_the_command() {
        let ssh = command("-oProxyCommand=x", &[LOCK, UNPACK_DEBIAN, UNPACK_TARBALL, KEEP_PROGRAM].join("; "));
        let arguments = Vec::from_iter(ssh.get_args().map(|argument| argument.to_str().unwrap()));
        let [.., "--", "-oProxyCommand=x", remote] = arguments[..] else { panic!("{arguments:?}") };
        assert!(!remote.contains(['\\', '\n', '!']) && !remote.contains("Proxy"), "{remote}");
    }
}
