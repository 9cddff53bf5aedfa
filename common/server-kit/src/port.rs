//! Reads the kernel's socket tables to find what occupies a local TCP port: a listening program, or the local end of a
//! connection.

use std::{fmt, fs::canonicalize, net::SocketAddr, time::Duration};

use plain_text::shown;
use procfs::{
    net::TcpState,
    process::{FDTarget, Process, all_processes},
};

/// How long to wait for an occupied port that has no listener. The kernel keeps a closed connection's port for a
/// minute.
const CLOSING_TIMEOUT: Duration = Duration::from_secs(65);

#[derive(Debug, Clone, Default, PartialEq)]
pub struct Holder {
    /// `None` if the kernel's tables have no such socket.
    state: Option<TcpState>,
    /// The socket's inode; 0 once no process has the socket open.
    inode: u64,
}

impl Holder {
    /// Finds the socket that prevents listening at `at`, preferring a listener. The kernel's tables omit sockets that
    /// are bound but neither listening nor connected.
    pub fn of(at: SocketAddr) -> Self {
        // A thread may be in another network namespace than its process.
        let thread = canonicalize("/proc/thread-self").ok().and_then(|folder| Process::new_with_root(folder).ok());
        let sockets = thread.iter().flat_map(|thread| [thread.tcp(), thread.tcp6()]).flatten().flatten();
        let there = sockets.filter(|socket| overlap(socket.local_address, at));
        let holders = there.map(|socket| Self { state: Some(socket.state), inode: socket.inode });
        holders.max_by_key(|holder| (holder.listens(), holder.is_open())).unwrap_or_default()
    }

    /// Whether to give up on the port after waiting `so_long`: true if a program listens there, or after the timeout.
    pub fn stays(&self, so_long: Duration) -> bool {
        self.listens() || so_long >= CLOSING_TIMEOUT
    }

    fn listens(&self) -> bool {
        self.state == Some(TcpState::Listen)
    }

    /// Whether the port stays occupied until a program closes its socket.
    fn is_open(&self) -> bool {
        matches!(self.state, Some(TcpState::Established | TcpState::Listen | TcpState::CloseWait))
    }

    /// The name and pid of the process that owns the socket, if this process has permission to see them.
    fn program(&self) -> Option<String> {
        if self.inode == 0 {
            return None;
        }
        let has_it = |process: &Process| {
            process.fd().into_iter().flatten().flatten().any(|file| file.target == FDTarget::Socket(self.inode))
        };
        let process = all_processes().ok()?.flatten().find(has_it)?;
        Some(format!("{}, pid {}", shown(&process.stat().ok()?.comm), process.pid))
    }
}

impl fmt::Display for Holder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let program = self.program().map(|program| format!(" ({program})")).unwrap_or_default();
        match self.state {
            None | Some(TcpState::Listen) => write!(f, "another program{program}"),
            _ if self.is_open() => write!(f, "another program{program} for the near end of a connection"),
            _ => write!(f, "a connection that is closing"),
        }
    }
}

/// Whether a socket that is bound at `a` conflicts with one at `b`.
fn overlap(a: SocketAddr, b: SocketAddr) -> bool {
    let [a_ip, b_ip] = [a, b].map(|address| address.ip().to_canonical());
    a.port() == b.port() && (a_ip == b_ip || a_ip.is_unspecified() || b_ip.is_unspecified())
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use tokio::net::{TcpSocket, TcpStream};

    use super::*;

    /// Connects from a port that no other socket has. Without the bind, the kernel may give the same local port to
    /// connections of other tests, as long as their destinations differ.
    async fn connect_from_own_port(to: SocketAddr) -> std::io::Result<TcpStream> {
        let socket = if to.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
        socket.bind(SocketAddr::new(to.ip(), 0))?;
        socket.connect(to).await
    }

    #[tokio::test]
    async fn who_listens_is_told_from_who_is_connected() {
        for host in ["127.0.0.1", "::1"] {
            let Ok(listener) = TcpListener::bind((host, 0)) else { continue };
            let at = listener.local_addr().expect("an address");
            let stream = connect_from_own_port(at).await.expect("a connection");
            let near = stream.local_addr().expect("an address");
            let holder = Holder::of(at);
            assert!(
                holder.stays(Duration::ZERO) && holder.to_string().contains(&format!("pid {}", std::process::id())),
                "{holder}"
            );
            let holder = Holder::of(near);
            assert!(
                !holder.stays(Duration::ZERO) && holder.to_string().ends_with("the near end of a connection"),
                "{holder}"
            );
            assert!(TcpListener::bind(near).is_err(), "a connection keeps others from listening");
            drop((stream, listener.accept()));
            assert_eq!(Holder::of(near).to_string(), "a connection that is closing");
        }
    }

    #[test]
    fn a_listener_at_all_addresses_holds_the_port_of_each() {
        for (bound, is_in_the_way) in [
            ("0.0.0.0:80", true),
            ("[::]:80", true),
            ("[::ffff:127.0.0.1]:80", true),
            ("10.0.0.1:80", false),
            ("0.0.0.0:81", false),
        ] {
            let wanted = SocketAddr::from(([127, 0, 0, 1], 80));
            assert_eq!(overlap(bound.parse().expect("an address"), wanted), is_in_the_way, "{bound}");
        }
    }
}
