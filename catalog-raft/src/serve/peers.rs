//! The peer port: accepts connections of servers of this cluster, and serves each for its purpose.

mod audit_events;
mod keep_alive;
mod requests;
mod rights;
mod routed;
mod timed;
mod watchers;

use std::{io, net::SocketAddr, path::PathBuf, sync::Arc, time::Duration};

use catalog_net::{
    Port, Stream, TcpListener, TcpStream,
    frame::{self, HELLO_TIMEOUT, Hello, Purpose, Welcome},
    shortage,
};
use cluster_tls::Principal;
use openraft::async_runtime::watch::WatchReceiver;
use server_kit::security::{
    Security,
    audit::{Actor, Line},
    refusal_log::RefusalLog,
};
use tokio::{
    sync::Semaphore,
    time::{Instant, timeout},
};

use crate::{
    group::{
        archive_source::ArchiveSource,
        backups::{self, Backups},
        founding,
        integrity::IntegrityMonitor,
        members::Membership,
        proposals::Proposals,
        reads::Reads,
        snapshots::Snapshots,
        symptoms::Symptoms,
        upgrade::Upgrades,
    },
    log::LogStore,
    network::{Failover, Identity, serve_raft},
    raft::newest_level,
    state::Raft,
};

/// The maximum number of open connections to the peer port. Others wait in the kernel's backlog.
const MAX_CONNECTIONS: usize = 1024;
/// The maximum length in bytes of the sender's name in a handshake.
const MAX_NAME: usize = 64;

/// The parts of a running replica, which serve the requests at the peer port.
#[derive(Debug)]
pub struct Peers {
    pub identity: Arc<Identity>,
    pub raft: Raft,
    pub failover: Arc<Failover>,
    pub symptoms: Arc<Symptoms>,
    pub log: LogStore,
    pub snapshots: Snapshots,
    /// The folder for received snapshots.
    pub received: PathBuf,
    pub proposals: Proposals,
    pub reads: Reads,
    /// Reads and changes the members of the group.
    pub membership: Arc<Membership>,
    /// Answers the other replicas' integrity reports.
    pub integrity: Arc<IntegrityMonitor>,
    pub backups: Backups,
    pub archive: ArchiveSource,
    pub upgrades: Arc<Upgrades>,
    /// Remembers which refused connections were logged, to avoid repeating them.
    pub refusals: RefusalLog,
    /// Whether each submitted command gets a line in the log.
    pub log_requests: bool,
    /// Certificates and the audit log.
    pub security: Arc<Security>,
}

/// Accepts connections until its task is aborted.
pub async fn serve(peers: Arc<Peers>, listener: TcpListener) {
    peers.security.retired.follow(peers.reads.peers());
    let permits = Arc::new(Semaphore::new(MAX_CONNECTIONS));
    loop {
        let permit = permits.clone().acquire_owned().await.expect("the semaphore is never closed");
        match listener.accept().await {
            Ok((socket, from)) => {
                let peers = peers.clone();
                tokio::spawn(async move {
                    if let Err(error) = peers.connection(socket, from).await {
                        tracing::debug!("a connection to the peer port ended: {error}");
                    }
                    drop(permit);
                });
            }
            Err(error) => {
                // Most likely the process is out of file descriptors. Pause until closing connections free some.
                shortage::note_failed_accept(&error);
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        }
    }
}

impl Peers {
    async fn connection(self: &Arc<Self>, socket: TcpStream, from: SocketAddr) -> io::Result<()> {
        let transport = &self.security.transport;
        let accepted = timeout(transport.connect_timeout(HELLO_TIMEOUT), transport.accept(socket, Port::Peer)).await?;
        let (stream, peer) = accepted.inspect_err(|error| self.security.handshake_failed(from, error))?;
        let holder = peer.as_ref().map(|peer| peer.holder);
        let retired = &self.security.retired;
        // A peer that is already retired may stay connected, for the few requests that it is still permitted.
        let not_yet_retired = holder.filter(|holder| retired.check(*holder).is_ok());
        tokio::select! {
            biased;
            () = transport.distrusts(peer.as_ref()) => Err(io::Error::other("its certificate is no longer trusted")),
            why = retired.wait_for(not_yet_retired) => Err(io::Error::other(why)),
            end = self.serve(stream, from, holder) => end,
        }
    }

    /// Serves one connection. `holder` is the identity in the peer's certificate, or `None` without TLS.
    async fn serve(self: &Arc<Self>, stream: Stream, from: SocketAddr, holder: Option<Principal>) -> io::Result<()> {
        let (hello, mut reader, mut writer) = frame::accept(stream).await?;
        let actor = holder.map_or_else(|| Actor::anyone(from), |holder| Actor { who: holder.to_string(), from });
        let permitted = match holder {
            Some(holder) => self.check_hello(holder, &hello),
            None if self.security.transport.is_tls_only() => {
                Err("this replica takes only TLS: use a layout with [tls], and a certificate".to_owned())
            }
            None => Ok(()),
        };
        if let Err(reason) = permitted {
            self.security.refused(&actor, "connect", &reason);
            return frame::answer_hello(&mut writer, &Welcome::Refused(reason)).await;
        }
        if let Some(reason) = self.refusal(&hello) {
            if self.refusals.is_new(&hello.sender, &reason, Instant::now()) {
                tracing::warn!("refused a connection of {:?} for {:?}: {reason}", hello.sender, hello.purpose);
            }
            return frame::answer_hello(&mut writer, &Welcome::Refused(reason)).await;
        }
        frame::welcome(&mut writer, self.identity.id, self.identity.incarnation, newest_level() as u8).await?;
        let _connection = self.reads.metrics().peers.enter();
        match hello.purpose {
            Purpose::Probe => {
                founding::answer_probe(&self.raft, &self.integrity, hello.program.as_ref(), reader, writer).await
            }
            Purpose::Backup => {
                let first = backups::first_frame(&mut reader).await?;
                let is_archiver = first.kind == archive::wire::REQUEST;
                let what = if is_archiver { "archive the log" } else { "take a backup" };
                let sends = |revision| self.security.audit.act(Line { revision: Some(revision), ..actor.does(what) });
                if is_archiver {
                    self.archive.serve(from.ip().to_canonical(), first, reader, writer, sends).await
                } else {
                    self.backups.serve(&first, reader, writer, sends).await
                }
            }
            Purpose::Client => {
                let _old_client = self.upgrades.programs.old_clients.enter(&hello);
                let announced = hello.program.as_ref().map(|program| program.newest_level);
                self.requests(&actor, holder, announced, reader, writer).await
            }
            Purpose::Watch => {
                let _watcher = self.reads.metrics().watchers.enter();
                tokio::select! {
                    end = watchers::serve(&self.reads, reader, writer) => end,
                    why = self.reads.fault().wait() => Err(io::Error::other(why.clone())),
                }
            }
            _ => serve_raft(&self.failover, &self.log, &self.received, &hello, reader, writer).await,
        }
    }

    /// Returns why a connection must be refused, for example because it is meant for another cluster or replica, does
    /// not name its sender, comes from too old a release, or comes from a different disk than the one that joined the
    /// group under its id.
    ///
    /// An unknown replica is not refused: there are no members before the group is founded, and a replica that has
    /// missed a membership change must follow, and vote for, a replica that has joined since (Raft dissertation 4.1).
    fn refusal(&self, hello: &Hello) -> Option<String> {
        let own = &self.identity;
        if hello.cluster != own.cluster {
            return Some(format!("this is cluster {}, not {}: use this cluster's layout", own.cluster, hello.cluster));
        }
        if hello.receiver != own.id {
            return Some(format!("this is replica {}, not {}: use the current layout", own.id, hello.receiver));
        }
        if !is_name(&hello.sender) {
            return Some("a connection must name its sender".to_owned());
        }
        if let Some(why) = hello.why_too_old() {
            return Some(why);
        }
        if let (Purpose::Watch, Some(why)) = (hello.purpose, self.reads.fault().get()) {
            return Some(why.clone());
        }
        if let (Purpose::Watch, Some(why)) = (hello.purpose, self.reads.awaits_raise()) {
            return Some(why.to_owned());
        }
        if hello.purpose == Purpose::Watch
            && let Some(stall) = self.reads.left_behind()
        {
            return Some(stall.to_string());
        }
        let Some((id, incarnation)) = hello.sender_replica else {
            let asks_only =
                matches!(hello.purpose, Purpose::Client | Purpose::Watch | Purpose::Probe | Purpose::Backup);
            return (!asks_only).then(|| "only a replica speaks Raft: connect as a client".to_owned());
        };
        if id == own.id {
            return Some(format!("replica {id} is this one: another must not run under its id"));
        }
        if hello.purpose != Purpose::Probe
            && let Some(why) = hello.program.as_ref().and_then(|its| self.integrity.refuse_program(&hello.sender, its))
        {
            return Some(why);
        }
        let metrics = self.raft.metrics().borrow_watched().clone();
        let membership = metrics.membership_config.membership();
        let Some(member) = membership.get_node(&id) else {
            // A new member has a higher id than all earlier members, so a lower unknown id belongs to a removed member.
            let is_gone = membership.nodes().any(|(member, _)| *member > id) && hello.purpose != Purpose::Probe;
            return is_gone.then(|| format!("replica {id} was removed from the group: add it under a new id"));
        };
        (member.incarnation != incarnation && hello.purpose != Purpose::Probe)
            .then(|| format!("replica {id} joined the group with another disk; start {} under a new id", member.name))
    }
}

/// Whether `sender` is a name that is safe to put in a log line.
fn is_name(sender: &str) -> bool {
    (1..=MAX_NAME).contains(&sender.len()) && sender.bytes().all(|byte| byte == b' ' || byte.is_ascii_graphic())
}
