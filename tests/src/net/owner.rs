//! Asks the kernel which server has opened a connection.

use std::{
    fs,
    net::{SocketAddr, TcpStream},
};

use local_cluster::launch::{Cluster, Process};
use rustix::process::{Pid, PidfdFlags, PidfdGetfdFlags, pidfd_getfd, pidfd_open};

/// The server that has a socket at `from` which is connected to `to`. It looks at the servers' own sockets, because the kernel's
/// table of all takes too long to read under load.
pub(super) fn of(cluster: &Cluster, from: SocketAddr, to: SocketAddr) -> Option<String> {
    let has_it = |node: &String| {
        let pid = Process::parse(&fs::read_to_string(cluster.run_dir.join(format!("{node}.pid"))).ok()?)
            .filter(Process::is_alive)?
            .pid();
        let process = pidfd_open(Pid::from_raw(pid)?, PidfdFlags::empty()).ok()?;
        let files = fs::read_dir(format!("/proc/{pid}/fd")).ok()?.flatten();
        let sockets =
            files.filter(|file| fs::read_link(file.path()).is_ok_and(|to| to.to_string_lossy().starts_with("socket:")));
        let copies = sockets.filter_map(|file| {
            pidfd_getfd(&process, file.file_name().to_str()?.parse().ok()?, PidfdGetfdFlags::empty()).ok()
        });
        copies
            .map(TcpStream::from)
            .find(|socket| socket.local_addr().ok() == Some(from) && socket.peer_addr().ok() == Some(to))
    };
    cluster.nodes().into_iter().find(|node| has_it(node).is_some())
}
