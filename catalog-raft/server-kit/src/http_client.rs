//! One HTTP request over a connection that the caller has opened, usually with the cluster's own TLS.

use anyhow::anyhow;
use catalog_net::Stream;
use http_body_util::{BodyExt, Empty, Limited};
use hyper::{
    Request, StatusCode,
    body::Bytes,
    client::conn::http1,
    header::{AUTHORIZATION, HOST},
};
use hyper_util::rt::TokioIo;

/// The list of the demo's items fits.
const MAX_BODY_BYTES: usize = 16 << 20;

#[derive(Debug)]
pub struct Answer {
    pub status: StatusCode,
    pub text: String,
}

/// Sends `GET path`, and closes the connection. The caller sets the timeout.
pub async fn get(stream: Stream, host: &str, path: &str, token: Option<&str>) -> anyhow::Result<Answer> {
    let (mut connection, driver) = http1::handshake(TokioIo::new(stream)).await?;
    // The task ends with the connection. `send_request` reports its errors.
    tokio::spawn(driver);
    let mut request = Request::get(path).header(HOST, host);
    if let Some(token) = token {
        request = request.header(AUTHORIZATION, format!("Bearer {token}"));
    }
    let response = connection.send_request(request.body(Empty::<Bytes>::new())?).await?;
    let status = response.status();
    let body = Limited::new(response.into_body(), MAX_BODY_BYTES).collect().await.map_err(|error| anyhow!(error))?;
    Ok(Answer { status, text: String::from_utf8_lossy(&body.to_bytes()).into_owned() })
}
