//! Finds free ports on loopback for additional clusters, and waits until the ports of a node are free.

use std::{
    collections::{BTreeSet, VecDeque, hash_map::RandomState},
    hash::{BuildHasher, Hasher},
    io::ErrorKind,
    net::{TcpListener, ToSocketAddrs},
    os::{
        linux::net::SocketAddrExt,
        unix::net::{SocketAddr, UnixDatagram},
    },
    sync::{Mutex, PoisonError},
    thread::sleep,
    time::{Duration, Instant},
};

use anyhow::{Context, bail, ensure};
use server_kit::{port::Holder, say};

use super::POLL;

/// The range from which free ports are chosen. It lies below Linux's ephemeral ports (32768 and up by default), which
/// an outgoing connection could take before the server binds them. It lies above 10080, the highest port to which
/// browsers refuse to connect.
const PORTS: std::ops::Range<u16> = 10_081..32_000;
/// How long to wait for a node's port to become free before looking up what occupies it.
const PORT_TIMEOUT: Duration = Duration::from_secs(2);
/// Pause between two checks of a port that is held by a closing connection.
const CLOSING_PAUSE: Duration = Duration::from_millis(500);
const TRIES: usize = 1000;

/// The ports that this process has handed out. They are not reused even if free, because a killed server may be
/// restarted on its port. The set is cleared when half of the range is used.
static GIVEN: Mutex<BTreeSet<u16>> = Mutex::new(BTreeSet::new());

/// The reservations of the ports that this process handed out most recently.
static RESERVED: Mutex<VecDeque<UnixDatagram>> = Mutex::new(VecDeque::new());
/// The maximum number of port reservations that are kept. Each uses a file descriptor.
const MAX_RESERVED: usize = 128;

/// Reserves `port` against other processes that use this module, even while its server is down. The reservation is an
/// abstract Unix socket, which the kernel releases when this process exits.
fn reserve(port: u16) -> std::io::Result<UnixDatagram> {
    UnixDatagram::bind_addr(&SocketAddr::from_abstract_name(format!("catalog-store-port-{port}"))?)
}

/// Returns `count` distinct free addresses `127.0.0.1:port`, and reserves them against other processes that call this.
pub fn free_addresses(count: usize) -> anyhow::Result<Vec<String>> {
    let mut given = GIVEN.lock().unwrap_or_else(PoisonError::into_inner);
    if given.len() > PORTS.len() / 2 {
        given.clear();
    }
    let mut reserved = RESERVED.lock().unwrap_or_else(PoisonError::into_inner);
    let mut addresses = Vec::with_capacity(count);
    for _ in 0..count.saturating_mul(TRIES) {
        if addresses.len() == count {
            break;
        }
        let random = RandomState::new().build_hasher().finish();
        let port = PORTS.start + u16::try_from(random % u64::from(PORTS.end - PORTS.start))?;
        if !given.contains(&port)
            && let Ok(reservation) = reserve(port)
            && TcpListener::bind(("127.0.0.1", port)).is_ok()
        {
            given.insert(port);
            reserved.push_front(reservation);
            reserved.truncate(MAX_RESERVED);
            addresses.push(format!("127.0.0.1:{port}"));
        }
    }
    let std::ops::Range { start, end } = PORTS;
    let has_enough = addresses.len() == count;
    ensure!(has_enough, "no {count} free ports on 127.0.0.1 from {start} to {end}: stop programs that use them");
    Ok(addresses)
}

/// Waits until `address` can be bound. An exiting process, or a closing connection on that port, may hold it for a
/// while.
pub(super) fn wait_until_free(node: &str, address: &str) -> anyhow::Result<()> {
    let at = address.to_socket_addrs().ok().and_then(|mut found| found.next());
    let at = at.with_context(|| format!("cannot start {node}: {address} does not resolve; correct the layout"))?;
    let began = Instant::now();
    let port = at.port();
    let mut reported = false;
    loop {
        match TcpListener::bind(at) {
            Ok(_) => return Ok(()),
            Err(error) if error.kind() == ErrorKind::AddrInUse => {}
            Err(error) if error.kind() == ErrorKind::AddrNotAvailable => bail!(
                "cannot start {node}: {address} is not an address of this machine; correct the layout, or start it on its own host"
            ),
            Err(error) => bail!("cannot start {node}: cannot listen on {address}: {error}; correct the layout"),
        }
        if began.elapsed() < PORT_TIMEOUT {
            sleep(POLL);
            continue;
        }
        let holder = Holder::of(at);
        ensure!(
            !holder.stays(began.elapsed()),
            "cannot start {node}: port {port} is taken by {holder}; end that program or change {address} in the layout"
        );
        if !reported {
            say!("{node} waits for port {port}, which is taken by {holder}");
            reported = true;
        }
        sleep(CLOSING_PAUSE);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_is_given_once_and_stays_reserved() {
        let found: BTreeSet<String> = (0..50).flat_map(|_| free_addresses(20).expect("there are many")).collect();
        assert_eq!(found.len(), 1_000);
        let address = free_addresses(1).expect("there are many").remove(0);
        let port = address.rsplit(':').next().and_then(|port| port.parse().ok()).expect("a port");
        assert_eq!(reserve(port).map(drop).map_err(|error| error.kind()), Err(ErrorKind::AddrInUse));
    }
}
