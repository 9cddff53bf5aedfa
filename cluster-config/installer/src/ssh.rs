//! Runs a step on a machine with the system's `ssh`, so that the operator's own users, keys, jump hosts and host keys
//! apply.
//!
//! Each remote command consists only of the constant scripts in this module. Host names, paths and secrets are sent on
//! standard input.

mod failure;
mod fresh;
mod shared;

use std::{
    ffi::OsStr,
    fs::File,
    io::{self, BufRead, BufReader, Read},
    path::Path,
    process::{Child, Command, Stdio},
    thread,
};

use anyhow::{Context, bail, ensure};
use plain_text::shell_word;
use serde::de::DeserializeOwned;
use server_kit::say;

pub use self::{failure::Failure, shared::Sharing};
use crate::{
    machine::{package::Package, recovery},
    step::messages::{RESPONSE, Request},
};

// Each script is a single line without backslashes, so that any login shell passes it on unchanged.
const AS_ROOT: &str =
    r#"if [ "$(id -u)" = 0 ]; then exec sh -c "$1"; fi; exec sudo -n sh -c "$1" sh "$SSH_CONNECTION""#;
const BEGIN: &str = "exec 2>&1; set -e; umask 022; export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin; \
    SSH_CONNECTION=${1:-$SSH_CONNECTION}; cd /; cache=/var/cache/catalog-store; folder=$cache/package";
const LOCK: &str = "(umask 077; : >>/run/catalog-store.lock); exec 9>>/run/catalog-store.lock; flock 9";
const UNPACK_DEBIAN: &str =
    "cat >$folder/package.deb; dpkg-deb --extract $folder/package.deb $folder/root; bin=$folder/root/usr/bin";
const UNPACK_TARBALL: &str =
    "tar --extract --gzip --no-same-owner --strip-components=1 --directory $folder/root --file -; bin=$folder/root/bin";
/// Defines the shell function `knows`, which tests whether the folder `$1` has a `cluster-config` that supports the
/// subcommand `machine`. If that program does not run at all, the script fails.
const KNOWS: &str = "knows() { [ -e $1/cluster-config ] || return 1; \
    said=$($1/cluster-config --version 2>&1) || { echo; echo cluster-config-failure; echo \"$1/cluster-config does not run: $said\"; \
    if findmnt -no OPTIONS -T $1 | grep -qw noexec; then \
    echo \"$(findmnt -no TARGET -T $1) is mounted noexec: remount it with exec, or mount another folder at $cache\"; fi; exit 1; }; \
    $1/cluster-config machine --help >/dev/null 2>&1; }";
/// A script that caches the package's `cluster-config`, which runs the steps of an `apply` with that package.
const KEEP_PROGRAM: &str = "rm -f $cache/cluster-config; if knows $bin; then cp $bin/cluster-config $cache; fi";
/// A marker line in a remote script's output. Everything after it is the script's error message.
const FAILURE: &str = "cluster-config-failure";
/// A marker line in a remote script's output. Everything after it is the bytes of a backup.
const BACKUP_FOLLOWS: &str = "cluster-config-backup";
/// ssh options that override the operator's configuration. Port forwardings are cleared because a second connection
/// could not bind the ports again. The log level keeps the causes of failures but hides banners.
const OPTIONS: [&str; 5] =
    ["ConnectTimeout=10", "ServerAliveInterval=10", "RemoteCommand=none", "ClearAllForwardings=yes", "LogLevel=ERROR"];
const NO_PROGRAM: &str =
    "it has no release that knows cluster-config apply: add --package with the Debian package or the tarball";
/// The exit status with which ssh reports its own failure, as opposed to that of the remote command.
const NOT_CONNECTED: i32 = 255;

#[derive(Debug, Clone, Copy)]
pub enum Route {
    Shared,
    /// A new ssh connection, even if the operator's configuration shares connections.
    Fresh,
}

/// Uploads and unpacks a package on `host`, without installing it.
pub fn upload(host: &str, package: Package, file: &Path) -> anyhow::Result<()> {
    let unpack = if package == Package::Debian { UNPACK_DEBIAN } else { UNPACK_TARBALL };
    let script = format!("{LOCK}; rm -rf $folder; mkdir -p $folder/root; {unpack}; {KNOWS}; {KEEP_PROGRAM}");
    run(host, Route::Shared, &script, File::open(file)?).map(drop)
}

pub fn remove_upload(host: &str) -> anyhow::Result<()> {
    run(host, Route::Shared, &format!("{LOCK}; rm -rf $folder"), io::empty()).map(drop)
}

/// Sends `request` and then `rest` to `cluster-config machine` on `host`, prints its progress, and returns its
/// response.
pub fn ask<T: DeserializeOwned>(host: &str, request: &Request, rest: impl Read + Send) -> anyhow::Result<T> {
    let places = match request {
        Request::Step { package: Some(_), .. } => "$cache",
        _ => "/usr/local/bin /usr/bin",
    };
    let script =
        format!("{KNOWS}; for at in {places}; do if knows $at; then exec $at/cluster-config machine; fi; done");
    let line = serde_json::to_string(request)? + "\n";
    let response = run(host, Route::Shared, &script, line.as_bytes().chain(rest))?.context(NO_PROGRAM)?;
    // Discard the parser's error, because its message could quote a private key.
    let response: Option<Result<T, String>> = serde_json::from_str(&response).ok();
    response.context("the machine's response is not understood: use the same release here")?.map_err(anyhow::Error::msg)
}

/// Downloads the staged backup from `host` into `to`. Returns its length in bytes.
pub fn download_backup(host: &str, to: &mut File) -> anyhow::Result<u64> {
    let script = format!("echo; echo {BACKUP_FOLLOWS}; cat {}", recovery::staged().display());
    let mut ssh = spawn(command(host, &shared::options(host)?).arg(as_root(&script)))?;
    drop(ssh.stdin.take());
    let (from, errors) = ssh.stdout.take().zip(ssh.stderr.take()).context("both are pipes")?;
    let complaint = thread::spawn(|| read_all(errors));
    let mut from = BufReader::new(from);
    // Skip everything before the marker, because a login script may print before the command does.
    (&mut from).split(b'\n').map_while(Result::ok).find(|line| line == BACKUP_FOLLOWS.as_bytes());
    let copied = io::copy(&mut from, to);
    drop(from);
    let status = ssh.wait()?;
    let copied = copied.context("the backup cannot be saved")?;
    let complaint = complaint.join().unwrap_or_default();
    let why = complaint.trim();
    ensure!(status.success(), "the backup cannot be fetched from {host} ({status}): {why}\nrun the rescue again");
    Ok(copied)
}

/// Runs a shell script of any length on `host`, and returns the script's response line.
pub fn evaluate(host: &str, route: Route, script: &str) -> anyhow::Result<String> {
    run(host, route, r#"eval "$(cat)""#, script.as_bytes())?
        .context("the script has ended without a response: try again")
}

fn command(host: &str, options: &[impl AsRef<OsStr>]) -> Command {
    let mut ssh = Command::new("ssh");
    ssh.arg("-T").args(OPTIONS.iter().flat_map(|option| ["-o", option])).args(options).args(["--", host]);
    ssh
}

fn as_root(script: &str) -> String {
    format!("sh -c {} sh {}", shell_word(AS_ROOT), shell_word(&format!("{BEGIN}; {script}")))
}

fn spawn(ssh: &mut Command) -> anyhow::Result<Child> {
    let ssh = ssh.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
    ssh.context("cannot run ssh: install the package openssh-client")
}

fn read_all(mut pipe: impl Read) -> String {
    let mut bytes = Vec::new();
    let _ = pipe.read_to_end(&mut bytes);
    String::from_utf8_lossy(&bytes).into_owned()
}

/// Runs `script` as root on `host`, with `input` on its standard input. Returns the script's response line, if any.
fn run(host: &str, route: Route, script: &str, mut input: impl Read + Send) -> anyhow::Result<Option<String>> {
    let options = match route {
        Route::Shared => shared::options(host)?,
        Route::Fresh => fresh::options(host),
    };
    let mut ssh = spawn(command(host, &options).arg(as_root(script)))?;
    let ((mut to, from), errors) =
        ssh.stdin.take().zip(ssh.stdout.take()).zip(ssh.stderr.take()).context("all three are pipes")?;
    let mut complaint = String::new();
    let output = thread::scope(|scope| {
        // Ignore write errors: if ssh exits early, its exit status gives the reason.
        scope.spawn(move || io::copy(&mut input, &mut to));
        scope.spawn(|| complaint = read_all(errors));
        Output::follow(host, from)
    });
    let status = ssh.wait()?;
    let failure = Failure::new(&complaint);
    match (status.code(), output.error) {
        (Some(0), _) => Ok(output.response),
        (_, Some(error)) => bail!(error),
        (None | Some(NOT_CONNECTED), _) => Err(failure.into()),
        _ if failure.is_of_sudo() => Err(failure.into()),
        _ => bail!("the command has failed, with {status}. {}", (complaint + &output.last_line).trim()),
    }
}

#[derive(Default)]
struct Output {
    response: Option<String>,
    error: Option<String>,
    last_line: String,
}

impl Output {
    /// Reads a remote script's output: prints progress lines as they arrive, and collects the response and the error.
    fn follow(host: &str, from: impl Read) -> Self {
        let mut output = Self::default();
        let lines = BufReader::new(from).split(b'\n').map_while(Result::ok);
        let mut lines = lines.map(|line| String::from_utf8_lossy(&line).trim_end().to_owned());
        while let Some(line) = lines.next() {
            if let Some(response) = line.strip_prefix(RESPONSE) {
                output.response = Some(response.to_owned());
            } else if line == FAILURE {
                output.error = Some(Vec::from_iter(&mut lines).join("\n"));
            } else if !line.is_empty() {
                say!("  {host}: {line}");
                output.last_line = line;
            }
        }
        output
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_is_never_an_option_or_part_of_the_command() {
        let mut ssh = command("-oProxyCommand=x", &["-S", "none"]);
        ssh.arg(as_root(&[LOCK, UNPACK_DEBIAN, UNPACK_TARBALL, KNOWS, KEEP_PROGRAM].join("; ")));
        let arguments = Vec::from_iter(ssh.get_args().map(|argument| argument.to_str().unwrap()));
        let [.., "--", "-oProxyCommand=x", remote] = arguments[..] else { panic!("{arguments:?}") };
        assert!(!remote.contains(['\\', '\n', '!']) && !remote.contains("Proxy"), "{remote}");
    }

    #[test]
    fn a_program_that_does_not_run_is_not_taken_for_a_missing_one() {
        let folder = tempfile::tempdir().unwrap();
        let error = || {
            let output = Command::new("sh").args(["-c", &format!("{KNOWS}; knows .")]).current_dir(&folder).output();
            Output::follow("a", &output.unwrap().stdout[..]).error
        };
        assert_eq!(error(), None);
        File::create(folder.path().join("cluster-config")).unwrap();
        assert!(error().unwrap().contains("Permission denied"));
    }
}
