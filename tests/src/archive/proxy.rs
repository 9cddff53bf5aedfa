//! A proxy before MinIO that fails, cuts, delays and rewrites responses, as real S3 servers and the networks before
//! them do.

use std::{
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use anyhow::{Context, ensure};
use reqwest::{Client, Method, Url};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    task::JoinSet,
};
use tokio_util::task::AbortOnDropHandle;

use super::{TestArchive, minio::Minio};

const AMAZON: &str = " xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\"";

/// A request to the bucket.
#[derive(Debug, Clone)]
pub struct Seen {
    pub method: Method,
    pub url: Url,
}

impl Seen {
    pub fn parameter(&self, name: &str) -> Option<String> {
        self.url.query_pairs().find(|(key, _)| key == name).map(|(_, value)| value.into_owned())
    }

    /// Whether it asks for a listing that would include `key`.
    pub fn lists(&self, key: &str) -> bool {
        self.parameter("delimiter").is_none()
            && self.parameter("prefix").is_some_and(|prefix| key.starts_with(&prefix))
            && self.parameter("start-after").is_none_or(|after| after.as_str() < key)
    }
}

/// What happens to one request.
#[derive(Debug, Clone, Copy)]
pub enum Fault {
    None,
    /// It gets this status and error code, and does not reach the bucket.
    Refuse(u16, &'static str),
    /// The connection closes without a response.
    Close,
    /// The connection closes in the middle of the response's body.
    Cut,
    Delay(Duration),
    /// This text replaces the attribute with Amazon's XML namespace.
    Namespace(&'static str),
}

struct State {
    rule: Box<dyn FnMut(&Seen) -> Fault + Send>,
    seen: Vec<Seen>,
}

/// Dropping it closes its port.
pub struct Proxy {
    state: Arc<Mutex<State>>,
    _task: AbortOnDropHandle<()>,
}

impl Proxy {
    /// The programs that `archive` starts afterwards use the proxy.
    pub async fn start(minio: &Minio, archive: &mut TestArchive) -> anyhow::Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        archive.environment.retain(|(name, _)| *name != "AWS_ENDPOINT_URL_S3");
        archive.environment.push(("AWS_ENDPOINT_URL_S3", format!("http://{}", listener.local_addr()?)));
        let state = Arc::new(Mutex::new(State { rule: Box::new(|_| Fault::None), seen: Vec::new() }));
        let (shared, (http, bucket)) = (state.clone(), minio.connection());
        let task = tokio::spawn(async move {
            let mut connections = JoinSet::new();
            while let Ok((socket, _)) = listener.accept().await {
                connections.spawn(serve(socket, shared.clone(), http.clone(), bucket.clone()));
            }
        });
        Ok(Self { state, _task: AbortOnDropHandle::new(task) })
    }

    /// Also forgets the requests so far.
    pub fn set_rule(&self, rule: impl FnMut(&Seen) -> Fault + Send + 'static) {
        *lock(&self.state) = State { rule: Box::new(rule), seen: Vec::new() };
    }

    /// The requests since the rule was set.
    pub fn seen(&self) -> Vec<Seen> {
        lock(&self.state).seen.clone()
    }
}

fn lock(state: &Mutex<State>) -> MutexGuard<'_, State> {
    state.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Serves one request.
async fn serve(mut socket: TcpStream, state: Arc<Mutex<State>>, http: Client, bucket: Url) -> anyhow::Result<()> {
    let request = read_request(&mut socket, &http, &bucket).await?;
    let seen = Seen { method: request.method().clone(), url: request.url().clone() };
    let fault = {
        let mut state = lock(&state);
        state.seen.push(seen.clone());
        (state.rule)(&seen)
    };
    let (status, etag, mut body) = match fault {
        Fault::Close => return Ok(()),
        Fault::Refuse(status, code) => {
            (status, None, format!("<Error><Code>{code}</Code><Message>The proxy refuses.</Message></Error>").into())
        }
        _ => {
            let response = http.execute(request).await?;
            let etag = response.headers().get("etag").map(|etag| etag.to_str().map(str::to_owned)).transpose()?;
            (response.status().as_u16(), etag, Vec::from(response.bytes().await?))
        }
    };
    match (fault, str::from_utf8(&body)) {
        (Fault::Delay(delay), _) => tokio::time::sleep(delay).await,
        (Fault::Namespace(other), Ok(text)) => body = text.replace(AMAZON, other).into(),
        _ => {}
    }
    let etag = etag.map(|etag| format!("etag: {etag}\r\n")).unwrap_or_default();
    let head = format!("HTTP/1.1 {status} -\r\n{etag}content-length: {}\r\nconnection: close\r\n\r\n", body.len());
    if matches!(fault, Fault::Cut) {
        body.truncate(body.len() / 2);
    }
    Ok(socket.write_all(&[head.into_bytes(), body].concat()).await?)
}

/// The request keeps its `Host`, which is signed.
async fn read_request(socket: &mut TcpStream, http: &Client, bucket: &Url) -> anyhow::Result<reqwest::Request> {
    let mut bytes = Vec::new();
    loop {
        ensure!(socket.read_buf(&mut bytes).await? > 0, "the client has closed the connection");
        let mut headers = [httparse::EMPTY_HEADER; 32];
        let mut head = httparse::Request::new(&mut headers);
        let httparse::Status::Complete(length) = head.parse(&bytes)? else { continue };
        let (method, path) = head.method.zip(head.path).context("a request without a target")?;
        let (mut request, mut body) = (http.request(method.parse()?, bucket.join(path)?), bytes[length..].to_vec());
        for header in head.headers.iter() {
            request = request.header(header.name, header.value);
            if header.name.eq_ignore_ascii_case("content-length") {
                let received = body.len();
                body.resize(str::from_utf8(header.value)?.parse()?, 0);
                socket.read_exact(&mut body[received..]).await?;
            }
        }
        return Ok(request.body(body).build()?);
    }
}
