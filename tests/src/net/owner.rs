//! Asks the kernel which server has opened a connection.
//!
//! That takes milliseconds, so it runs beside the runtime, and one scan serves all connections that were accepted
//! before it. Otherwise, on a busy machine, servers give up and connect again faster than the proxies can scan, and
//! never recover.

use std::{
    collections::HashMap,
    fs,
    net::{SocketAddr, TcpStream},
    path::Path,
    time::Instant,
};

use cluster_config::launch::{Cluster, Process};
use rustix::process::{Pid, PidfdFlags, PidfdGetfdFlags, pidfd_getfd, pidfd_open};
use tokio::{sync::Mutex, task::spawn_blocking};

/// The local and the remote address of a socket.
type Ends = (SocketAddr, SocketAddr);

/// The latest scan of each server's sockets.
#[derive(Default)]
pub(super) struct Owners(Mutex<HashMap<String, Scan>>);

struct Scan {
    began: Instant,
    sockets: Vec<Ends>,
}

impl Owners {
    /// The server that has a socket with these ends.
    pub async fn of(&self, cluster: &Cluster, ends: Ends) -> Option<String> {
        let accepted = Instant::now();
        let mut scans = self.0.lock().await;
        for node in cluster.nodes() {
            if scans.get(&node).is_none_or(|scan| scan.began < accepted) {
                let (began, pid_file) = (Instant::now(), cluster.run_dir.join(format!("{node}.pid")));
                let sockets = spawn_blocking(move || sockets(&pid_file)).await.ok()?.unwrap_or_default();
                scans.insert(node.clone(), Scan { began, sockets });
            }
            if scans[&node].sockets.contains(&ends) {
                return Some(node);
            }
        }
        None
    }
}

/// Looks at a server's own sockets, because the kernel's table of all takes too long to read under load.
fn sockets(pid_file: &Path) -> Option<Vec<Ends>> {
    let pid = Process::parse(&fs::read_to_string(pid_file).ok()?).filter(Process::is_alive)?.pid();
    let process = pidfd_open(Pid::from_raw(pid)?, PidfdFlags::empty()).ok()?;
    let files = fs::read_dir(format!("/proc/{pid}/fd")).ok()?.flatten();
    let sockets =
        files.filter(|file| fs::read_link(file.path()).is_ok_and(|to| to.to_string_lossy().starts_with("socket:")));
    let copies = sockets.filter_map(|file| {
        pidfd_getfd(&process, file.file_name().to_str()?.parse().ok()?, PidfdGetfdFlags::empty()).ok()
    });
    Some(
        copies
            .map(TcpStream::from)
            .filter_map(|socket| socket.local_addr().ok().zip(socket.peer_addr().ok()))
            .collect(),
    )
}
