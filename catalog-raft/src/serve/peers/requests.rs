//! Answers the requests of one connection of a server or a tool.

use std::{io, sync::Arc, time::Duration};

use bytes::BytesMut;
use catalog_model::{
    encoding::{decode, decode_first, encode, encode_with_room},
    frame::{MAX_PAYLOAD, put_frame},
    protocol::{self, Refusal},
    v2::{self, Request, Response, Submitted, legacy::ResponseForm},
    wire::ResponseEncoding,
};
use catalog_net::{
    OwnedReadHalf, OwnedWriteHalf,
    frame::{FrameReader, progress::send_unless_stalled},
    long_responses::cut,
    route::{ROUTED_REQUEST, Route},
    symptoms::SYMPTOMS,
    timing::{TIMING, TIMING_LEVEL, Timing},
};
use cluster_tls::Principal;
use server_kit::security::audit::Actor;
use tokio::{
    sync::{Semaphore, mpsc},
    time::Instant,
};

use super::{
    Peers,
    audit_events::{self, AuditEvents},
    keep_alive::next_request,
};
use crate::group::reads::{Parts, Reads};

/// Requests of one connection that are processed at once. More wait in its socket.
const MAX_REQUESTS: usize = 1024;
/// Answers of one connection that wait to be written.
const MAX_ANSWERS: usize = 256;
/// Bytes at which a write takes no further answers.
const WRITE_BYTES: usize = 256 << 10;
/// How long the client may read nothing.
const WRITE_TIMEOUT: Duration = Duration::from_secs(30);
/// The longest that a request may wait, whatever it asks for.
const MAX_WAIT: Duration = Duration::from_secs(60);

impl Peers {
    /// Serves a client that reads responses of `level`.
    pub(super) async fn requests(
        self: &Arc<Self>,
        actor: &Actor,
        holder: Option<Principal>,
        level: u8,
        mut reader: FrameReader<OwnedReadHalf>,
        writer: OwnedWriteHalf,
    ) -> io::Result<()> {
        let (answers, queue) = mpsc::channel(MAX_ANSWERS);
        let writing = tokio::spawn(write_answers(queue, writer));
        let permits = Arc::new(Semaphore::new(MAX_REQUESTS));
        // With TLS the client does not notice that the writer has given up, until the reader is dropped too.
        while let Some(frame) = next_request(&mut reader, level, &answers).await?
            && !answers.is_closed()
        {
            if frame.kind == SYMPTOMS {
                let findings = self.symptoms.findings();
                let sentences: Vec<_> =
                    findings.iter().map(|finding| (&finding.replica, finding.to_string())).collect();
                // The loop ends if the writer has.
                let _ = answers.send((SYMPTOMS, encode(&sentences))).await;
                continue;
            }
            // The id comes first, so that a request of a later version can be refused without losing the others.
            let (id, body) = decode_first::<u64>(&frame.payload)?;
            let mut route = None;
            let (encoding, body) = match frame.kind {
                ROUTED_REQUEST => {
                    let routed = decode::<(Route, Request)>(body);
                    route = routed.as_ref().ok().map(|(route, _)| *route);
                    (ResponseEncoding::Level(level), routed.map(|(_, body)| body))
                }
                v2::REQUEST => (ResponseEncoding::Level(level), decode::<Request>(body)),
                protocol::REQUEST => {
                    let body = decode::<protocol::Request>(body);
                    (
                        ResponseEncoding::Frozen(body.as_ref().map(ResponseForm::of).unwrap_or_default()),
                        body.map(Request::from),
                    )
                }
                kind => return Err(io::Error::new(io::ErrorKind::InvalidData, format!("an unexpected frame {kind}"))),
            };
            let reply = Reply { id, encoding, answers: answers.clone() };
            let Ok(body) = body else {
                let own = &self.identity.name;
                let version = server_kit::version::text();
                let why = format!(
                    "{own} runs version {version}, which does not know this request: install a newer one there"
                );
                reply.send(Response::Refused(Refusal::Invalid(why))).await;
                continue;
            };
            if let Some(Err(why)) = holder.map(|holder| self.check_request(holder, route, &body)) {
                self.security.refused(actor, audit_events::name(&body).as_deref().unwrap_or("send this request"), &why);
                reply.send(Response::Refused(Refusal::Invalid(why))).await;
                continue;
            }
            if let Request::Control(protocol::Request::Status) = body {
                // Every other server asks several times a second.
                reply.send(control(self, protocol::Request::Status).await.into()).await;
                continue;
            }
            if let Some(parts) = self.read_now(&body) {
                if !reply.parts(&self.reads, parts).await {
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
                self.reads.metrics().refused(&refusal);
                reply.send(Response::Refused(refusal)).await;
                continue;
            }
            let peers = self.clone();
            let audit_events = AuditEvents::of(actor, holder, &body);
            tokio::spawn(async move {
                reply.request(&peers, route, body, audit_events).await;
                drop(permit);
            });
        }
        drop(answers);
        writing.await.map_err(io::Error::other)?
    }

    /// Answers a read that needs no waiting. Most reads do not, so they need no task of their own.
    fn read_now(&self, request: &Request) -> Option<Result<Parts, Refusal>> {
        match request {
            Request::Read { scope, at, .. } => self.reads.read_now(scope, *at),
            _ => None,
        }
    }
}

/// Serves a request that neither submits nor reads.
async fn control(peers: &Peers, request: protocol::Request) -> protocol::Response {
    use protocol::{Request, Response};
    let Peers { reads, membership, snapshots, upgrades, .. } = peers;
    match request {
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
        Request::Submit { .. } | Request::Read { .. } => {
            Response::Refused(Refusal::Invalid("this is not a control request".to_owned()))
        }
    }
}

fn wait(wait_ms: u32) -> Duration {
    Duration::from_millis(u64::from(wait_ms)).min(MAX_WAIT)
}

fn counted<T>(reads: &Reads, result: Result<T, Refusal>) -> Result<T, Refusal> {
    result.inspect_err(|refusal| reads.metrics().refused(refusal))
}

/// The kind and the payload of a frame.
type EncodedResponse = (u8, Vec<u8>);

struct Reply {
    id: u64,
    encoding: ResponseEncoding,
    answers: mpsc::Sender<EncodedResponse>,
}

impl Reply {
    /// The larger futures are boxed, because a task is copied several times, and most are submissions.
    async fn request(&self, peers: &Peers, route: Option<Route>, request: Request, audit_events: AuditEvents) {
        let Peers { reads, security, .. } = peers;
        let report = |timing: &Timing| self.report(timing);
        let response = match (route, request) {
            (Some(route), request) => Box::pin(peers.routed(route, &request, MAX_WAIT, report)).await,
            (None, Request::Submit { commands, wait_ms }) => {
                let logged: Vec<_> = commands.iter().filter(|_| peers.log_requests).map(|command| command.id).collect();
                match peers.submit(commands, wait(wait_ms), report).await {
                    Ok(answers) => {
                        for (command, answer) in logged.iter().zip(&answers) {
                            tracing::info!(%command, revision = answer.version.revision, "decided a command");
                        }
                        Response::Submitted(Submitted { leader: reads.id(), answers })
                    }
                    Err(refusal) => {
                        logged
                            .iter()
                            .for_each(|command| tracing::info!(%command, "did not decide a command: {refusal}"));
                        Response::Refused(refusal)
                    }
                }
            }
            (None, Request::Read { scope, at, wait_ms }) => {
                let parts = Box::pin(reads.read_v2(&scope, at, wait(wait_ms))).await;
                Box::pin(self.parts(reads, parts)).await;
                return;
            }
            (None, Request::Control(request)) => Box::pin(control(peers, request)).await.into(),
        };
        if let Response::Refused(refusal) = &response {
            reads.metrics().refused(refusal);
        }
        audit_events.answered(&response, || reads.state().applied()).for_each(|line| security.audit.act(line));
        self.send(response).await;
    }

    fn report(&self, timing: &Timing) {
        if matches!(self.encoding, ResponseEncoding::Level(TIMING_LEVEL..)) {
            let mut payload = encode_with_room(&self.id, 2 * Timing::BYTES);
            timing.encode_onto(&mut payload);
            // If the queue is full, responses go first.
            let _ = self.answers.try_send((TIMING, payload));
        }
    }

    /// Sends all parts; false when the connection is closed.
    async fn parts(&self, reads: &Reads, parts: Result<Parts, Refusal>) -> bool {
        let mut parts = match counted(reads, parts) {
            Ok(parts) => parts,
            Err(refusal) => return self.send(Response::Refused(refusal)).await,
        };
        let id = self.id;
        let encoding = self.encoding.clone();
        let revision = parts.revision;
        let encode = move |data, last| encode_response(id, &encoding, Response::Read { revision, data, last });
        while let Some((frame, rest)) = parts.encode_next(reads.bulk(), encode.clone()).await {
            if !self.send_frames(frame, rest).await {
                return false;
            }
        }
        true
    }

    async fn send(&self, body: Response) -> bool {
        let (frame, rest) = encode_response(self.id, &self.encoding, body);
        self.send_frames(frame, rest).await
    }

    async fn send_frames(&self, mut frame: EncodedResponse, mut rest: Option<Box<Response>>) -> bool {
        while self.answers.send(frame).await.is_ok() {
            let Some(body) = rest else { return true };
            (frame, rest) = encode_response(self.id, &self.encoding, *body);
        }
        false
    }
}

/// The first frame of a response, and what did not fit into it.
fn encode_response(
    id: u64,
    encoding: &ResponseEncoding,
    mut body: Response,
) -> (EncodedResponse, Option<Box<Response>>) {
    let rest = cut(&mut body, encoding).map(Box::new);
    let is_committed = matches!(body, Response::Submitted(_));
    let (kind, bytes) = encoding.encode(id, body);
    if bytes.len() <= MAX_PAYLOAD {
        return ((kind, bytes), rest);
    }
    // The client would close the connection, and lose all that waits there.
    let refusal = if is_committed {
        Refusal::Unknown
    } else {
        Refusal::Unavailable("the answer is too long: ask for less at a time".to_owned())
    };
    (encoding.encode(id, Response::Refused(refusal)), None)
}

async fn write_answers(mut queue: mpsc::Receiver<EncodedResponse>, mut writer: OwnedWriteHalf) -> io::Result<()> {
    let mut bytes = BytesMut::new();
    while let Some((kind, answer)) = queue.recv().await {
        put_frame(&mut bytes, kind, &answer);
        while bytes.len() < WRITE_BYTES {
            let Ok((kind, answer)) = queue.try_recv() else { break };
            put_frame(&mut bytes, kind, &answer);
        }
        send_unless_stalled(&mut writer, &bytes, WRITE_TIMEOUT).await?;
        bytes.clear();
    }
    Ok(())
}
