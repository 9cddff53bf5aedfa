//! What a server tells systemd: that it listens and with which settings, the priority of each log line, and that a restart will not help.
//!
//! Each depends on a variable that systemd sets, so a server that is started in any other way behaves as it always did.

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

use cluster_config::Layout;
use tracing::Level;

/// Set for units of `Type=notify`.
const NOTIFY_SOCKET: &str = "NOTIFY_SOCKET";
/// `EX_CONFIG` of sysexits.h, which the units list in `RestartPreventExitStatus`.
const PERMANENT: u8 = 78;

/// An error that stays until an operator acts.
#[derive(Debug)]
struct Permanent(anyhow::Error);

impl fmt::Display for Permanent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:#}", self.0)
    }
}

impl std::error::Error for Permanent {}

/// Marks an error that a restart would only repeat. Errors of the layout need no mark.
pub fn permanent(error: anyhow::Error) -> anyhow::Error {
    Permanent(error).into()
}

pub(super) fn exit_code(error: &anyhow::Error) -> ExitCode {
    let is_permanent = error.is::<Permanent>() || error.is::<cluster_config::Error>();
    if is_permanent && env::var_os(NOTIFY_SOCKET).is_some() { PERMANENT.into() } else { ExitCode::FAILURE }
}

/// Tells systemd that the start has succeeded. It does not wait for readiness, which depends on other machines.
pub fn notify_listening(layout: &Layout, node: &str) {
    let message = || format!("READY=1\nSTATUS={}", status_text(layout, node));
    if let Some(Err(error)) = env::var_os(NOTIFY_SOCKET).map(|socket| send(&socket, &message())) {
        tracing::warn!("cannot tell systemd that this server listens: {error}");
    }
}

/// The `StatusText` of the unit of `node`, if it runs with `layout`. From it, `cluster-config install` sees whether a restart is due.
pub fn status_text(layout: &Layout, node: &str) -> String {
    format!("settings {}", settings_digest(layout, node))
}

pub fn settings_digest(layout: &Layout, node: &str) -> String {
    format!("{:.16}", cluster_tls::sha256(layout.settings_of(node).as_bytes()))
}

/// The protocol of sd_notify(3).
fn send(socket: &OsStr, message: &str) -> io::Result<usize> {
    let address = match socket.as_bytes().strip_prefix(b"@") {
        Some(name) => SocketAddr::from_abstract_name(name),
        None => SocketAddr::from_pathname(socket),
    };
    UnixDatagram::unbound()?.send_to_addr(message.as_bytes(), &address?)
}

/// Whether standard error leads to the journal. The variable alone may be inherited by a process whose output is redirected.
pub(super) fn is_journal() -> bool {
    let Ok(stream) = env::var("JOURNAL_STREAM") else { return false };
    rustix::fs::fstat(io::stderr()).is_ok_and(|stat| stream == format!("{}:{}", stat.st_dev, stat.st_ino))
}

/// `text` with the priority before each line, as in sd-daemon(3). The journal removes it.
pub(super) fn with_priority(level: Level, text: &str) -> String {
    let priority = match level {
        Level::ERROR => "<3>",
        Level::WARN => "<4>",
        Level::INFO => "<6>",
        _ => "<7>",
    };
    text.split_inclusive('\n').flat_map(|line| [priority, line]).collect()
}
