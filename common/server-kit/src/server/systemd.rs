//! Integration with systemd: a server reports that it is listening and with which settings, the priority of each log
//! line, and errors that a restart will not fix.
//!
//! Each feature depends on an environment variable that systemd sets, so none affects a server started in another way.

use std::{
    env,
    ffi::OsStr,
    fmt, io,
    os::{
        linux::net::SocketAddrExt,
        unix::{
            ffi::OsStrExt,
            net::{SocketAddr, UnixDatagram},
        },
    },
    process::ExitCode,
};

use cluster_layout::Layout;
use tracing::Level;

/// The environment variable with systemd's notification socket, which is set for units of `Type=notify`.
const NOTIFY_SOCKET: &str = "NOTIFY_SOCKET";
/// The exit code that stops systemd from restarting a server: `EX_CONFIG` of sysexits.h, which the units list in
/// `RestartPreventExitStatus`.
const PERMANENT: u8 = 78;

/// An error that persists until an operator fixes its cause.
#[derive(Debug)]
struct Permanent(anyhow::Error);

impl fmt::Display for Permanent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:#}", self.0)
    }
}

impl std::error::Error for Permanent {}

/// Marks an error that a restart would only repeat, so that systemd does not restart the server. Layout errors count as
/// permanent without this mark.
pub fn permanent(error: anyhow::Error) -> anyhow::Error {
    Permanent(error).into()
}

pub(super) fn exit_code(error: &anyhow::Error) -> ExitCode {
    let is_permanent = error.is::<Permanent>() || error.is::<cluster_layout::Error>();
    if is_permanent && env::var_os(NOTIFY_SOCKET).is_some() { PERMANENT.into() } else { ExitCode::FAILURE }
}

/// Notifies systemd that the server has started. This does not wait for readiness, which depends on other machines.
pub fn notify_listening(layout: &Layout, node: &str) {
    let message = || format!("READY=1\nSTATUS={}", status_text(layout, node));
    if let Some(Err(error)) = env::var_os(NOTIFY_SOCKET).map(|socket| send(&socket, &message())) {
        tracing::warn!("cannot tell systemd that this server has started: {error}; check NOTIFY_SOCKET");
    }
}

/// The systemd `StatusText` of the server `node` when it runs with `layout`. `cluster-config install` compares this
/// text to decide whether the server needs a restart.
pub fn status_text(layout: &Layout, node: &str) -> String {
    format!("settings {}", settings_digest(layout, node))
}

pub fn settings_digest(layout: &Layout, node: &str) -> String {
    format!("{:.16}", cluster_tls::sha256(layout.settings_of(node).as_bytes()))
}

/// Sends `message` to systemd's notification socket, as described in sd_notify(3).
fn send(socket: &OsStr, message: &str) -> io::Result<usize> {
    let address = match socket.as_bytes().strip_prefix(b"@") {
        Some(name) => SocketAddr::from_abstract_name(name),
        None => SocketAddr::from_pathname(socket),
    };
    UnixDatagram::unbound()?.send_to_addr(message.as_bytes(), &address?)
}

/// Whether standard error is connected to the systemd journal. `JOURNAL_STREAM` alone does not prove that, because a
/// process with redirected output may inherit the variable.
pub(super) fn is_journal() -> bool {
    let Ok(stream) = env::var("JOURNAL_STREAM") else { return false };
    rustix::fs::fstat(io::stderr()).is_ok_and(|stat| stream == format!("{}:{}", stat.st_dev, stat.st_ino))
}

/// Prefixes each line of `text` with the priority for `level`, as in sd-daemon(3). The journal strips the prefix.
pub(super) fn with_priority(level: Level, text: &str) -> String {
    let priority = match level {
        Level::ERROR => "<3>",
        Level::WARN => "<4>",
        Level::INFO => "<6>",
        _ => "<7>",
    };
    text.split_inclusive('\n').flat_map(|line| [priority, line]).collect()
}
