//! Reads the kernel's socket tables to find what occupies a local TCP port: a listening program, or the local end of a
//! connection.

use std::{
    fmt,
    fs::{read_dir, read_link, read_to_string},
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
    time::Duration,
};

use plain_text::shown;

/// How long to wait for an occupied port that has no listener. The kernel keeps a closed connection's port for a
/// minute.
const CLOSING_TIMEOUT: Duration = Duration::from_secs(65);

/// A TCP socket state, as numbered in `/proc/net/tcp`.
const ESTABLISHED: u8 = 0x01;
const LISTENS: u8 = 0x0a;
const CLOSE_WAIT: u8 = 0x08;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Holder {
    state: u8,
    /// The socket's inode; 0 once no process has the socket open.
    inode: u64,
}

impl Holder {
    /// Finds the socket that prevents listening at `at`, preferring a listener. The kernel's tables omit sockets that
    /// are bound but neither listening nor connected.
    pub fn of(at: SocketAddr) -> Self {
        let tables = ["/proc/thread-self/net/tcp", "/proc/thread-self/net/tcp6"]
            .map(|path| read_to_string(path).unwrap_or_default());
        let sockets = tables.iter().flat_map(|table| table.lines().skip(1)).filter_map(socket);
        let there = sockets.filter(|(local, _)| local.port() == at.port() && overlap(local.ip(), at.ip()));
        there.map(|(_, holder)| holder).max_by_key(|holder| (holder.listens(), holder.is_open())).unwrap_or_default()
    }

    /// Whether to give up on the port after waiting `so_long`: true if a program listens there, or after the timeout.
    pub fn stays(&self, so_long: Duration) -> bool {
        self.listens() || so_long >= CLOSING_TIMEOUT
    }

    fn listens(&self) -> bool {
        self.state == LISTENS
    }

    /// Whether the port stays occupied until a program closes its socket.
    fn is_open(&self) -> bool {
        matches!(self.state, ESTABLISHED | LISTENS | CLOSE_WAIT)
    }

    /// The name and pid of the process that owns the socket, if this process has permission to see them.
    fn program(&self) -> Option<String> {
        if self.inode == 0 {
            return None;
        }
        let socket = format!("socket:[{}]", self.inode);
        let has_it = |id: &u32| {
            let files = read_dir(format!("/proc/{id}/fd")).into_iter().flatten().flatten();
            files.filter_map(|file| read_link(file.path()).ok()).any(|file| file.as_os_str() == socket.as_str())
        };
        let mut ids = read_dir("/proc").ok()?.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok());
        let id = ids.find(has_it)?;
        let name = read_to_string(format!("/proc/{id}/comm")).ok()?;
        Some(format!("{}, pid {id}", shown(name.trim_end())))
    }
}

impl fmt::Display for Holder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let program = self.program().map(|program| format!(" ({program})")).unwrap_or_default();
        match self.state {
            0 | LISTENS => write!(f, "another program{program}"),
            _ if self.is_open() => write!(f, "another program{program} for the near end of a connection"),
            _ => write!(f, "a connection that is closing"),
        }
    }
}

/// Parses a line of `/proc/net/tcp` or `tcp6` into the socket's local address, state and inode.
fn socket(line: &str) -> Option<(SocketAddr, Holder)> {
    let mut fields = line.split_ascii_whitespace();
    let (ip, port) = fields.nth(1)?.split_once(':')?;
    let state = u8::from_str_radix(fields.nth(1)?, 16).ok()?;
    let inode = fields.nth(5)?.parse().ok()?;
    // The address consists of 4-byte words in network order, each printed as a native-endian hexadecimal number.
    let word = |at: usize| Some(u32::from_str_radix(ip.get(at * 8..at * 8 + 8)?, 16).ok()?.to_ne_bytes());
    let ip = match ip.len() {
        8 => IpAddr::from(word(0)?),
        _ => IpAddr::from(<[u8; 16]>::try_from([word(0)?, word(1)?, word(2)?, word(3)?].concat()).ok()?).to_canonical(),
    };
    Some((SocketAddr::new(ip, u16::from_str_radix(port, 16).ok()?), Holder { state, inode }))
}

/// Whether a port that is bound at address `a` conflicts with the same port at address `b`.
fn overlap(a: IpAddr, b: IpAddr) -> bool {
    let all = [IpAddr::V4(Ipv4Addr::UNSPECIFIED), IpAddr::V6(Ipv6Addr::UNSPECIFIED)];
    a == b.to_canonical() || all.contains(&a) || all.contains(&b)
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
    fn all_addresses_are_read_as_the_kernel_writes_them() {
        let line = "   0: 0100007F:C351 00000000:0000 0A 00000000:00000000 00:00000000 00000000  1000        0 4711 1 0000 100";
        let (at, holder) = socket(line).expect("a socket");
        assert!(at.port() == 50001 && holder == Holder { state: LISTENS, inode: 4711 }, "{at} {holder:?}");
        assert!(overlap("0.0.0.0".parse().expect("an address"), at.ip()) && !overlap([10, 0, 0, 1].into(), at.ip()));
        assert_eq!(socket("  sl  local_address rem_address   st"), None);
    }
}
