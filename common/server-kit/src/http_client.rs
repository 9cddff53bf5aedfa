//! Sends one HTTP request over a connection that the caller has opened, usually with the cluster's own TLS.

use anyhow::anyhow;
use catalog_net::Stream;
use http_api::response::{IDEMPOTENCY_KEY, JSON};
use http_body_util::{BodyExt, Full, Limited};
use hyper::{
    Request, StatusCode,
    body::Bytes,
    client::conn::http1,
    header::{AUTHORIZATION, CONTENT_TYPE, HOST},
};
use hyper_util::rt::TokioIo;

/// The maximum size of a response body. Large enough for the list of all the demo's items.
const MAX_BODY_BYTES: usize = 16 << 20;

#[derive(Debug)]
pub struct Answer {
    pub status: StatusCode,
    pub text: String,
}

/// Sends `GET path`, and closes the connection. The caller sets the timeout.
pub async fn get(stream: Stream, host: &str, path: &str, token: Option<&str>) -> anyhow::Result<Answer> {
    let mut request = Request::get(path).header(HOST, host);
    if let Some(token) = token {
        request = request.header(AUTHORIZATION, format!("Bearer {token}"));
    }
    send(stream, request.body(Full::default())?).await
}

/// Sends `POST path` with a JSON body and an idempotency key, and closes the connection. The caller sets the timeout.
pub async fn post(stream: Stream, host: &str, path: &str, key: &str, body: Bytes) -> anyhow::Result<Answer> {
    let request = Request::post(path).header(HOST, host).header(CONTENT_TYPE, JSON).header(IDEMPOTENCY_KEY, key);
    send(stream, request.body(Full::new(body))?).await
}

async fn send(stream: Stream, request: Request<Full<Bytes>>) -> anyhow::Result<Answer> {
    let (mut connection, driver) = http1::handshake(TokioIo::new(stream)).await?;
    // The driver task ends when the connection closes. `send_request` reports the connection's errors.
    tokio::spawn(driver);
    let response = connection.send_request(request).await?;
    let status = response.status();
    let body = Limited::new(response.into_body(), MAX_BODY_BYTES).collect().await.map_err(|error| anyhow!(error))?;
    Ok(Answer { status, text: String::from_utf8_lossy(&body.to_bytes()).into_owned() })
}
