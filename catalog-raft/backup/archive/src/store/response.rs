//! Reads the response of an S3 server, and decides whether a failed request should be retried.

use std::{fmt, time::Duration};

use anyhow::{Context, anyhow, ensure};
use reqwest::{Response, StatusCode};
use tokio::time::timeout;

use super::xml::{self, Document, element};

/// The timeout for reading the body of a listing or of an error response.
pub(super) const BODY_TIMEOUT: Duration = Duration::from_secs(60);
/// The longest allowed pause between two chunks of a response body.
const MAX_SILENCE: Duration = Duration::from_secs(60);
/// The maximum size of an XML response: several times the size of a listing of 1,000 keys of the greatest length.
const MAX_DOCUMENT_BYTES: usize = 16 << 20;

/// The error of a request that the credentials do not allow.
#[derive(Debug)]
pub struct Forbidden(String);

impl fmt::Display for Forbidden {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}; check the credentials, their permissions, and this machine's clock", self.0)
    }
}

impl std::error::Error for Forbidden {}

/// Why one attempt at an S3 request failed.
pub(super) enum Failure {
    /// No response began in time. The server may still be working on the request.
    Timeout(anyhow::Error),
    /// The connection failed or stalled. The server may still be working on the request.
    Lost(anyhow::Error),
    /// The server reported a temporary error, so a retry may succeed.
    Transient(anyhow::Error),
    Permanent(anyhow::Error),
}

/// Reads a response body as an XML document whose root element is `root`. The body must end within `limit`.
pub(super) async fn document(response: Response, root: &str, limit: Duration) -> Result<String, Failure> {
    let status = response.status();
    let body = text(response, limit).await.map_err(Failure::Lost)?;
    match xml::normalize(&body, root) {
        Document::Whole(text) => Ok(text),
        Document::CutOff => Err(Failure::Lost(anyhow!("a response was cut off: check the network to the bucket"))),
        // S3 can report an error in the body after it has sent the status 200.
        Document::Other if body.contains("<Code>") => Err(classify(status, &body)),
        Document::Other => Err(Failure::Permanent(anyhow!("the response is not from S3: check AWS_ENDPOINT_URL"))),
    }
}

/// Reads a response that has an error status, and classifies the failure.
pub(super) async fn refusal(response: Response) -> Failure {
    let status = response.status();
    classify(status, &text(response, BODY_TIMEOUT).await.unwrap_or_default())
}

/// Removes the URL from an error, because a signed URL is a credential and must not reach a log.
pub(super) fn hide_url(error: reqwest::Error) -> anyhow::Error {
    error.without_url().into()
}

async fn text(mut response: Response, limit: Duration) -> anyhow::Result<String> {
    let read = async {
        let mut body = Vec::new();
        loop {
            let next = timeout(MAX_SILENCE, response.chunk())
                .await
                .context("the response has stalled: check the network to the bucket")?;
            let Some(chunk) = next.map_err(hide_url).context("a response was cut off")? else {
                return Ok(String::from_utf8_lossy(&body).into_owned());
            };
            ensure!(body.len() + chunk.len() <= MAX_DOCUMENT_BYTES, "the response is too long: check AWS_ENDPOINT_URL");
            body.extend_from_slice(&chunk);
        }
    };
    timeout(limit, read).await.with_context(|| format!("the response has not ended within {} s", limit.as_secs()))?
}

fn classify(status: StatusCode, body: &str) -> Failure {
    let code = element(body, "Code");
    let cause = format!("{code}: {}", element(body, "Message").trim_end_matches('.'));
    let said = if status.is_success() { cause } else { format!("{status}, {cause}") };
    match (code, status.as_u16()) {
        // A gateway gave up waiting for the server behind it, which may still be working. 524 is Cloudflare's timeout.
        (_, 502 | 504 | 524) => Failure::Lost(anyhow!(said)),
        // 409: another archiver is creating the same object.
        ("RequestTimeout", _) | (_, 408 | 409 | 429 | 500..) => Failure::Transient(anyhow!(said)),
        ("NoSuchBucket", _) => Failure::Permanent(anyhow!("{said}; create the bucket, or correct the URL")),
        ("AuthorizationQueryParametersError", _) | (_, 301 | 307) => {
            Failure::Permanent(anyhow!("{said}; set AWS_REGION to the bucket's region"))
        }
        ("AccessDenied", _) | (_, 401 | 403) => Failure::Permanent(Forbidden(said).into()),
        ("NoSuchUpload" | "InvalidPart" | "InvalidPartOrder" | "EntityTooSmall", _) | (_, 300..) => {
            Failure::Permanent(anyhow!(said))
        }
        // Any other error within a response of status 200, such as InternalError or SlowDown.
        _ => Failure::Transient(anyhow!(said)),
    }
}
