//! Answers the requests of one connection of a server or a tool.

use std::{io, sync::Arc, time::Duration};

use bytes::BytesMut;
use catalog_model::{
    encoding::{decode, decode_first, encode, encode_with_room},
    frame::{MAX_PAYLOAD, put_frame},
    levels::{OLDEST_LIVE_LEVEL, too_old},
    protocol::{self, Refusal},
    v2::{self, Request, Response, Submitted},
    wire::{self, bare},
};
use catalog_net::{
    OwnedReadHalf, OwnedWriteHalf,
    frame::{FrameReader, progress::send_unless_stalled},
    long_responses::cut,
    route::{ROUTED_REQUEST, Route},
    symptoms::SYMPTOMS,
    timing::{TIMING, Timing},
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

/// The maximum number of concurrent requests per connection. Further requests wait in the socket.
const MAX_REQUESTS: usize = 1024;
/// The maximum number of queued responses per connection.
const MAX_ANSWERS: usize = 256;
/// Queued responses are combined into one write until it reaches this size.
const WRITE_BYTES: usize = 256 << 10;
/// The connection is closed if the client reads nothing for this long.
const WRITE_TIMEOUT: Duration = Duration::from_secs(30);
/// The upper limit on the waiting time that a request may ask for.
const MAX_WAIT: Duration = Duration::from_secs(60);

impl Peers {
    /// Serves the requests of one client, which has `announced` this feature level in its hello.
    pub(super) async fn requests(
        self: &Arc<Self>,
        actor: &Actor,
        holder: Option<Principal>,
        announced: Option<u8>,
        mut reader: FrameReader<OwnedReadHalf>,
        writer: OwnedWriteHalf,
    ) -> io::Result<()> {
        let (answers, queue) = mpsc::channel(MAX_ANSWERS);
        let writing = tokio::spawn(write_answers(queue, writer));
        let permits = Arc::new(Semaphore::new(MAX_REQUESTS));
        // 1.5.0 announces no level on a connection that carries one request at a time, and expects no keep-alive there.
        let takes_bare_frames = !bare::ONLY_V2_FRAMES.is_open_at(announced.unwrap_or(OLDEST_LIVE_LEVEL));
        // Stop reading once the writer has given up: with TLS, the client notices that only when the reader is dropped
        // too.
        while let Some(frame) = next_request(&mut reader, announced.is_some(), &answers).await?
            && !answers.is_closed()
        {
            if frame.kind == SYMPTOMS {
                let findings = self.symptoms.findings();
                let sentences: Vec<_> =
                    findings.iter().map(|finding| (&finding.replica, finding.reported().to_string())).collect();
                // If the writer has ended, the loop's condition ends the loop.
                let _ = answers.send((SYMPTOMS, encode(&sentences))).await;
                continue;
            }
            // Decode the id separately, so that a request from a later version can be refused without closing the
            // connection.
            let (id, body) = decode_first::<u64>(&frame.payload)?;
            let mut route = None;
            let is_bare = frame.kind == bare::REQUEST && takes_bare_frames;
            let body = match frame.kind {
                ROUTED_REQUEST => {
                    let routed = decode::<(Route, Request)>(body);
                    route = routed.as_ref().ok().map(|(route, _)| *route);
                    routed.map(|(_, body)| body)
                }
                v2::REQUEST => decode::<Request>(body),
                _ if is_bare => bare::decode_request(body),
                kind => return Err(crate::network::unexpected_frame(kind)),
            };
            let encoding = if is_bare { bare::encode_response } else { wire::encode_response };
            let reply = Reply { id, encoding, answers: answers.clone() };
            if is_bare && body.is_err() {
                reply.send(Response::Refused(Refusal::Invalid(too_old("this client", None)))).await;
                continue;
            }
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
                // Answer status requests inline, because every other server sends several per second.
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
                // Refuse writes until the initial items are loaded: an item added earlier would prevent their loading
                // forever.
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

    /// Answers a read at once if it needs no waiting. That is true of most reads, which then need no task.
    fn read_now(&self, request: &Request) -> Option<Result<Parts, Refusal>> {
        match request {
            Request::Read { scope, at, .. } => self.reads.read_now(scope, *at),
            _ => None,
        }
    }
}

/// Serves a control request, which is any request other than a write or a read of data.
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
        Request::Snapshot => snapshots.request().map_or_else(Response::Refused, Response::SnapshotAsked),
        Request::TransferLeader { to } => membership.transfer(to).await,
        Request::Upgrade(step) => upgrades.answer(step).await,
        Request::Unused0 | Request::Unused1 => {
            Response::Refused(Refusal::Invalid("this is not a control request: report this bug".to_owned()))
        }
    }
}

fn wait(wait_ms: u32) -> Duration {
    Duration::from_millis(u64::from(wait_ms)).min(MAX_WAIT)
}

/// The kind and the payload of a frame.
type EncodedResponse = (u8, Vec<u8>);
/// Encodes the response to the request with the given id.
type ResponseEncoding = fn(u64, Response) -> EncodedResponse;

struct Reply {
    id: u64,
    encoding: ResponseEncoding,
    answers: mpsc::Sender<EncodedResponse>,
}

impl Reply {
    /// Processes a request and sends its response. The larger futures are boxed to keep the task small: it is copied
    /// several times, and most requests are submissions.
    async fn request(&self, peers: &Peers, route: Option<Route>, request: Request, audit_events: AuditEvents) {
        let Peers { reads, security, .. } = peers;
        let report = |timing: &Timing| self.report(timing);
        let response = match (route, request) {
            (Some(route), request) => Box::pin(peers.routed(route, &request, MAX_WAIT, report)).await,
            (None, Request::Submit { commands, wait_ms }) => {
                let logged =
                    if peers.log_requests { commands.iter().map(|command| command.id).collect() } else { Vec::new() };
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
        let mut payload = encode_with_room(&self.id, 2 * Timing::BYTES);
        timing.encode_onto(&mut payload);
        // If the queue is full, drop the timing report in favour of responses.
        let _ = self.answers.try_send((TIMING, payload));
    }

    /// Sends all parts of a read's result. Returns false if the connection is closed.
    async fn parts(&self, reads: &Reads, parts: Result<Parts, Refusal>) -> bool {
        let mut parts = match parts.inspect_err(|refusal| reads.metrics().refused(refusal)) {
            Ok(parts) => parts,
            Err(refusal) => return self.send(Response::Refused(refusal)).await,
        };
        let id = self.id;
        let encoding = self.encoding;
        let revision = parts.revision;
        let encode = move |data, last| encode_response(id, encoding, Response::Read { revision, data, last });
        while let Some((frame, rest)) = parts.encode_next(reads.bulk(), encode).await {
            if !self.send_frames(frame, rest).await {
                return false;
            }
        }
        true
    }

    async fn send(&self, body: Response) -> bool {
        let (frame, rest) = encode_response(self.id, self.encoding, body);
        self.send_frames(frame, rest).await
    }

    async fn send_frames(&self, mut frame: EncodedResponse, mut rest: Option<Box<Response>>) -> bool {
        while self.answers.send(frame).await.is_ok() {
            let Some(body) = rest else { return true };
            (frame, rest) = encode_response(self.id, self.encoding, *body);
        }
        false
    }
}

/// Encodes the first frame of a response, and returns it with the rest of the response if that did not fit.
fn encode_response(
    id: u64,
    encoding: ResponseEncoding,
    mut body: Response,
) -> (EncodedResponse, Option<Box<Response>>) {
    let rest = cut(&mut body).map(Box::new);
    let is_committed = matches!(body, Response::Submitted(_));
    let (kind, bytes) = encoding(id, body);
    if bytes.len() <= MAX_PAYLOAD {
        return ((kind, bytes), rest);
    }
    // Send a refusal instead of an oversized frame, on which the client would close the connection and lose all its
    // pending requests.
    let refusal = if is_committed {
        Refusal::Unknown
    } else {
        Refusal::Unavailable("the answer is too long: ask for less at a time".to_owned())
    };
    (encoding(id, Response::Refused(refusal)), None)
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
