//! Sends a request once to one front end, and classifies the result: done, refused, not done, or unknown.

use std::time::Duration;

use bytes::Bytes;
use catalog_net::{is_own_certificate_refused, tls_error};
use reqwest::header::{HeaderMap, RETRY_AFTER};
use rustls::{
    CertificateError::{Expired, ExpiredContext, NotValidYet, NotValidYetContext},
    Error::{InvalidCertificate, InvalidMessage, NoCertificatesPresented},
};
use serde::de::DeserializeOwned;
use tokio::time::{Instant, timeout_at};

use super::{Client, client::cause, request::StoreRequest};
use crate::{failure::Failure, problem::Problem};

#[derive(Debug, Clone)]
pub struct Answer {
    /// The revision that was read, or at which the write was committed.
    pub revision: Option<u64>,
    pub headers: HeaderMap,
    pub body: Bytes,
    /// Whether an earlier attempt, whose response was lost, may have taken effect.
    pub doubt: bool,
}

impl Answer {
    pub fn json<T: DeserializeOwned>(&self) -> Result<T, Failure> {
        serde_json::from_slice(&self.body).map_err(|error| {
            Failure::unavailable(format_args!(
                "the response is not that of a front end ({error}): check the address, or use the catalogctl that came with \
                 the store"
            ))
        })
    }
}

/// The result of sending a request once to one front end.
pub(super) enum Attempt {
    Answered(Answer),
    Refused(Problem),
    /// The request had no effect, for the given reason. Retry after the given pause.
    NotDone(String, Duration),
    /// The request may have taken effect; the text says what went wrong. Retry after the given pause.
    Unknown(String, Duration),
    /// The read needs an index that is only built to the given percentage. Retry after the given pause.
    Indexing(u64, Duration),
    NotAFrontEnd(String),
    /// The server refused the client certificate during the TLS handshake, so it never read the request.
    CertificateRefused(String),
}

/// Sends `request` to `front`, and waits for at most `timeout`. A body of known length may take longer while it keeps
/// arriving, because a page of a report can have many megabytes.
pub(super) async fn send(http: &Client, request: &StoreRequest, front: &str, timeout: Duration) -> Attempt {
    let unknown = |how, why: &str| Attempt::Unknown(format!("{front}: the response was {how} ({why})"), Duration::ZERO);
    let mut deadline = Instant::now() + timeout;
    let mut answer = match timeout_at(deadline, request.to(front, http).send()).await {
        Ok(Ok(answer)) => answer,
        Ok(Err(error)) if is_own_certificate_refused(&error) => {
            return Attempt::CertificateRefused(certificate_refused(front, &error));
        }
        Ok(Err(error)) if error.is_connect() => {
            let why = distrust(front, &error).unwrap_or_else(|| format!("{front} does not answer ({})", cause(&error)));
            return Attempt::NotDone(why, Duration::ZERO);
        }
        Ok(Err(error)) => return unknown("lost", &cause(&error)),
        Err(_) => return unknown("lost", "timed out"),
    };
    let has_length = answer.content_length().is_some();
    let mut body = Vec::new();
    loop {
        match timeout_at(deadline, answer.chunk()).await {
            Ok(Ok(Some(chunk))) => body.extend_from_slice(&chunk),
            Ok(Ok(None)) => return classify(front, answer.status().as_u16(), answer.headers(), body.into()),
            Ok(Err(error)) => return unknown("cut off", &cause(&error)),
            Err(_) => return unknown("cut off", "timed out"),
        }
        if has_length {
            deadline = Instant::now() + timeout;
        }
    }
}

fn classify(front: &str, status: u16, headers: &HeaderMap, body: Bytes) -> Attempt {
    let header = |name: &str| headers.get(name)?.to_str().ok();
    if (200..300).contains(&status) {
        let revision = header("x-revision").and_then(|text| text.parse().ok());
        return Attempt::Answered(Answer { revision, headers: headers.clone(), body, doubt: false });
    }
    let wait =
        header(RETRY_AFTER.as_str()).and_then(|text| text.parse().ok()).map_or(Duration::ZERO, Duration::from_secs);
    match Problem::parse(status, &body) {
        Some(problem) if problem.code == "outcome-unknown" => {
            Attempt::Unknown(format!("{front}: timed out waiting for a response"), wait)
        }
        Some(problem) if problem.code == "index-not-ready" => {
            Attempt::Indexing(problem.fields["percent"].as_u64().unwrap_or(0), wait)
        }
        Some(problem) if problem.is_closed() => Attempt::Refused(problem),
        Some(problem) if matches!(status, 408 | 429 | 503) => {
            // The server's advice is left out, because this program knows more about earlier attempts.
            let cause = problem.fields["reason"].as_str().unwrap_or(&problem.detail);
            Attempt::NotDone(format!("{front}: {cause}"), wait)
        }
        None if status == 429 => Attempt::NotDone(format!("{front}: too many requests"), wait),
        // Any other 5xx may come from a proxy after the front end has made the write, so the outcome is unknown.
        _ if status >= 500 => Attempt::Unknown(format!("{front} answered {status}"), wait),
        Some(problem) if status >= 400 => Attempt::Refused(problem),
        _ => {
            Attempt::NotAFrontEnd(format!("{front} answered {status}, and not as a front end does: check the address"))
        }
    }
}

fn certificate_refused(front: &str, error: &reqwest::Error) -> String {
    format!("{front} refused this command's certificate ({}): see catalogctl cert show", cause(error))
}

/// Returns an error message with advice if the connection failed because of the client's or the server's certificate.
pub fn distrust(front: &str, error: &reqwest::Error) -> Option<String> {
    if is_own_certificate_refused(error) {
        return Some(certificate_refused(front, error));
    }
    let advice = match tls_error(error)? {
        InvalidCertificate(Expired | ExpiredContext { .. } | NotValidYet | NotValidYetContext { .. }) => {
            "renew its certificate, or correct this machine's clock"
        }
        InvalidCertificate(_) | NoCertificatesPresented => "check the address, or name its authority with --ca",
        InvalidMessage(_) => {
            return Some(format!("{front} does not use TLS: check the address, or write it with http://"));
        }
        _ => return None,
    };
    Some(format!("{front} is not trusted ({}): {advice}", cause(error)))
}
