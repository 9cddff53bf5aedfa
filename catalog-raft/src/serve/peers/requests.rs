//! Answers the requests of one connection of a server or a tool.

use std::{io, sync::Arc, time::Duration};

use bytes::BytesMut;
use catalog_client::{
    frame::{FrameReader, MAX_PAYLOAD, decode, decode_first, encode, put_frame},
    net::{OwnedReadHalf, OwnedWriteHalf, send},
    protocol::{Envelope, REQUEST, RESPONSE, ReadScope, Refusal, Request, Response},
};
use cluster_tls::Holder;
use server_kit::security::audit::Actor;
use tokio::{
    sync::{Semaphore, mpsc},
    time::{Instant, timeout},
};

use super::{
    Peers,
    acts::{self, Acts},
    rights,
};
use crate::group::reads::{Parts, Reads};

/// Requests of one connection that are processed at once. More wait in its socket.
const MAX_REQUESTS: usize = 1024;
/// Answers of one connection that wait to be written.
const MAX_ANSWERS: usize = 256;
/// Bytes at which a write takes no further answers.
const WRITE_BYTES: usize = 256 << 10;
/// How long the client may take to read one write.
const WRITE_TIMEOUT: Duration = Duration::from_secs(30);
/// The longest that a request may wait, whatever it asks for.
const MAX_WAIT: Duration = Duration::from_secs(60);

impl Peers {
    pub(super) async fn requests(
        self: &Arc<Self>,
        actor: &Actor,
        holder: Option<Holder>,
        mut reader: FrameReader<OwnedReadHalf>,
        writer: OwnedWriteHalf,
    ) -> io::Result<()> {
        let (answers, queue) = mpsc::channel(MAX_ANSWERS);
        let writing = tokio::spawn(write_answers(queue, writer));
        let permits = Arc::new(Semaphore::new(MAX_REQUESTS));
        // With TLS the client does not notice that the writer has given up, until the reader is dropped too.
        while let Some(frame) = reader.next().await?
            && !answers.is_closed()
        {
            if frame.kind != REQUEST {
                return Err(io::Error::new(io::ErrorKind::InvalidData, format!("an unexpected frame {}", frame.kind)));
            }
            // The id comes first, so that a request of a later version can be refused without losing the others.
            let (id, body) = decode_first::<u64>(&frame.payload)?;
            let reply = Reply { id, answers: answers.clone() };
            let Ok(body) = decode::<Request>(body) else {
                let (own, version) = (&self.identity.name, env!("CARGO_PKG_VERSION"));
                let why = format!(
                    "{own} runs version {version}, which does not know this request: install a newer one there"
                );
                reply.send(Response::Refused(Refusal::Invalid(why))).await;
                continue;
            };
            if let Some(Err(why)) = holder.map(|holder| rights::check_request(holder, &body)) {
                self.security.refused(actor, acts::name(&body).as_deref().unwrap_or("send this request"), &why);
                reply.send(Response::Refused(Refusal::Invalid(why))).await;
                continue;
            }
            if let Some(parts) = self.read_now(&body) {
                if !reply.parts(counted(&self.reads, parts)).await {
                    break;
                }
                continue;
            }
            let permit = permits.clone().acquire_owned().await.expect("the semaphore is never closed");
            if let Request::Submit { .. } = body
                && self.raft.is_leader()
                && let Err(refusal) = self.reads.check_loaded()
            {
                // An item that is added before the first ones would keep them out for good.
                self.reads.figures().refused(&refusal);
                reply.send(Response::Refused(refusal)).await;
                continue;
            }
            let (peers, acts) = (self.clone(), Acts::of(actor, holder, &body));
            tokio::spawn(async move {
                reply.request(&peers, body, acts).await;
                drop(permit);
            });
        }
        drop(answers);
        writing.await.map_err(io::Error::other)?
    }

    /// Answers a read that needs no waiting. Most reads do not, so they need no task of their own.
    fn read_now(&self, request: &Request) -> Option<Result<Parts, Refusal>> {
        match request {
            // A search by words may take long, and this task also reads the connection.
            Request::Read { view: ReadScope::Items { words: Some(_), .. }, .. } => None,
            Request::Read { view, at, .. } => self.reads.read_now(view, *at),
            _ => None,
        }
    }
}

/// Counts a refusal.
fn counted<T>(reads: &Reads, result: Result<T, Refusal>) -> Result<T, Refusal> {
    result.inspect_err(|refusal| reads.figures().refused(refusal))
}

/// Answers one request.
struct Reply {
    id: u64,
    answers: mpsc::Sender<Vec<u8>>,
}

impl Reply {
    async fn request(&self, peers: &Peers, request: Request, acts: Acts) {
        let Peers { proposals, reads, membership, snapshots, upgrades, security, .. } = peers;
        let wait = |wait_ms: u32| Duration::from_millis(u64::from(wait_ms)).min(MAX_WAIT);
        let response = match request {
            Request::Submit { commands, wait_ms } => match proposals.submit(commands, wait(wait_ms)).await {
                Ok(answers) => Response::Submitted { leader: reads.id(), answers },
                Err(refusal) => Response::Refused(refusal),
            },
            Request::Read { view, at, wait_ms } => {
                let parts = reads.read(&view, at, wait(wait_ms)).await;
                self.parts(counted(reads, parts)).await;
                return;
            }
            Request::ReadIndex { wait_ms } => match reads.read_index(Instant::now() + wait(wait_ms)).await {
                Ok(revision) => Response::ReadIndex(revision),
                Err(refusal) => Response::Refused(refusal),
            },
            Request::Status => Response::Status(Box::new(reads.status())),
            Request::Members { of_leader } => membership.answer_members(of_leader).await,
            Request::ChangeMembers { based_on, change } => membership.change(based_on, &change).await,
            Request::Snapshot => match snapshots.request() {
                Ok(asked) => Response::SnapshotAsked(asked),
                Err(refusal) => Response::Refused(refusal),
            },
            Request::TransferLeader { to } => membership.transfer(to).await,
            Request::Upgrade(step) => upgrades.answer(step).await,
        };
        if let Response::Refused(refusal) = &response {
            reads.figures().refused(refusal);
        }
        acts.answered(&response, || reads.state().applied()).for_each(|line| security.audit.act(line));
        self.send(response).await;
    }

    /// Sends all parts; false when the connection is closed.
    async fn parts(&self, parts: Result<Parts, Refusal>) -> bool {
        let mut parts = match parts {
            Ok(parts) => parts,
            Err(refusal) => return self.send(Response::Refused(refusal)).await,
        };
        while let Some((data, last)) = parts.next_part() {
            let response = Response::Read { revision: parts.revision, data, last };
            if !self.send(response).await {
                return false;
            }
        }
        true
    }

    async fn send(&self, body: Response) -> bool {
        let id = self.id;
        let mut bytes = encode(&Envelope { id, body });
        if bytes.len() > MAX_PAYLOAD {
            // The client would close the connection, and lose all that waits there.
            let refusal = Refusal::Unavailable("the answer is too long: ask for less at a time".to_owned());
            bytes = encode(&Envelope { id, body: Response::Refused(refusal) });
        }
        self.answers.send(bytes).await.is_ok()
    }
}

async fn write_answers(mut queue: mpsc::Receiver<Vec<u8>>, mut writer: OwnedWriteHalf) -> io::Result<()> {
    let mut bytes = BytesMut::new();
    while let Some(answer) = queue.recv().await {
        put_frame(&mut bytes, RESPONSE, &answer);
        while bytes.len() < WRITE_BYTES {
            let Ok(answer) = queue.try_recv() else { break };
            put_frame(&mut bytes, RESPONSE, &answer);
        }
        timeout(WRITE_TIMEOUT, send(&mut writer, &bytes))
            .await
            .unwrap_or_else(|_| Err(io::Error::new(io::ErrorKind::TimedOut, "the client does not read")))?;
        bytes.clear();
    }
    Ok(())
}
