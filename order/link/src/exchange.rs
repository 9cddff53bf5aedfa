//! HTTP requests to order servers, over persistent connections.
//!
//! Tools and tests use reqwest. This module uses hyper directly, because it is on the path of every order, and because
//! hyper reports whether a failed request was ever sent. Only a request that was not sent certainly had no effect.

use std::{
    collections::HashMap,
    fmt::Display,
    sync::{Mutex, PoisonError},
    time::Duration,
};

use bytes::{Bytes, BytesMut};
use catalog_model::levels::NEWEST_LEVEL;
use catalog_net::{Transport, batch::MAX_IN_FLIGHT, is_certificate_error, is_own_certificate_refused};
use http_body_util::{BodyExt, Full, Limited};
use hyper::{
    Method, Request, Response, StatusCode,
    body::Incoming,
    client::conn::http1,
    header::{CONTENT_TYPE, HOST, USER_AGENT},
};
use hyper_util::rt::TokioIo;
use tokio::time::timeout;

use crate::{BATCH_CONTENT_TYPE, MAX_BATCH_ANSWER, Server, v2::LEVEL_HEADER};

const CONNECT_TIMEOUT: Duration = Duration::from_millis(500);
/// The most idle connections to keep per server: one for each batch in flight, and one for the health check.
const IDLE_CONNECTIONS: usize = MAX_IN_FLIGHT + 1;

/// Why a request to an order server got no usable response.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Failure {
    /// The server did nothing, and will do nothing.
    #[error("{0}")]
    NoEffect(String),
    /// The server did nothing, because one side has rejected the other's certificate.
    #[error("{0}")]
    Certificate(String),
    /// The server may have received the request, so the request may have taken effect.
    #[error("{0}")]
    Lost(String),
    /// The server did nothing, because it cannot decode the batch.
    #[error("it runs an earlier release")]
    Encoding,
}

type Connection = http1::SendRequest<Full<Bytes>>;

/// An HTTP client for all order servers.
#[derive(Debug)]
pub(crate) struct Http {
    sender: String,
    transport: Transport,
    /// The idle connections, keyed by the server's address.
    idle: Mutex<HashMap<String, Vec<Connection>>>,
}

impl Http {
    pub(crate) fn new(sender: &str, transport: Transport) -> Self {
        Self { sender: sender.to_owned(), transport, idle: Mutex::default() }
    }

    /// Sends a GET request, and returns the response's status. Fails after `time_limit`.
    pub(crate) async fn get(&self, server: &Server, path: &str, time_limit: Duration) -> Result<StatusCode, Failure> {
        let time_limit = self.transport.connect_timeout(time_limit);
        self.request(Method::GET, server, path, Bytes::new(), time_limit).await.map(|(status, _)| status)
    }

    /// Sends a request, and returns the response's status, with the body if the status is 200. Fails after
    /// `time_limit`.
    pub(crate) async fn request(
        &self,
        method: Method,
        server: &Server,
        path: &str,
        body: Bytes,
        time_limit: Duration,
    ) -> Result<(StatusCode, BytesMut), Failure> {
        let exchange = self.exchange(method, server, path, body);
        let result = timeout(time_limit, exchange).await.unwrap_or_else(|_| Err(lost("no answer in time")));
        // After a failure, drop the server's idle connections. If its machine has restarted, each would fail one more
        // request.
        result.inspect_err(|_| drop(self.idle.lock().unwrap_or_else(PoisonError::into_inner).remove(&server.address)))
    }

    async fn exchange(
        &self,
        method: Method,
        server: &Server,
        path: &str,
        body: Bytes,
    ) -> Result<(StatusCode, BytesMut), Failure> {
        let request = Request::builder()
            .method(method)
            .uri(path)
            .header(HOST, &server.address)
            .header(USER_AGENT, &self.sender)
            .header(LEVEL_HEADER, u16::from(NEWEST_LEVEL))
            .header(CONTENT_TYPE, BATCH_CONTENT_TYPE)
            .body(Full::new(body))
            .map_err(no_effect)?;
        let (connection, response) = self.send(server, request).await?;
        let status = response.status();
        if status != StatusCode::OK {
            // The body of an error response is not needed.
            return Ok((status, BytesMut::new()));
        }
        let body = Limited::new(response.into_body(), MAX_BATCH_ANSWER).collect().await.map_err(lost)?;
        self.keep(&server.address, connection);
        Ok((status, body.to_bytes().into()))
    }

    /// Sends a request over an idle connection, or else a new one. If the server has closed an idle connection before
    /// the request was sent, the next connection is tried.
    async fn send(
        &self,
        server: &Server,
        mut request: Request<Full<Bytes>>,
    ) -> Result<(Connection, Response<Incoming>), Failure> {
        while let Some(mut kept) = self.kept(&server.address) {
            if kept.ready().await.is_err() {
                continue;
            }
            match kept.try_send_request(request).await {
                Ok(response) => return Ok((kept, response)),
                Err(mut error) => match error.take_message() {
                    Some(unsent) => request = unsent,
                    None => return Err(lost(error.into_error())),
                },
            }
        }
        let mut made = connect(&self.transport, server).await?;
        made.ready().await.map_err(no_effect)?;
        match made.try_send_request(request).await {
            Ok(response) => Ok((made, response)),
            Err(mut error) => match error.take_message() {
                Some(_unsent) => Err(no_effect(error.into_error())),
                None if is_own_certificate_refused(error.error()) => {
                    Err(Failure::Certificate("it refuses this server's certificate".to_owned()))
                }
                None => Err(lost(error.into_error())),
            },
        }
    }

    fn kept(&self, address: &str) -> Option<Connection> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner).get_mut(address)?.pop()
    }

    fn keep(&self, address: &str, connection: Connection) {
        let mut idle = self.idle.lock().unwrap_or_else(PoisonError::into_inner);
        let kept = idle.entry(address.to_owned()).or_default();
        kept.retain(|connection| !connection.is_closed());
        if kept.len() < IDLE_CONNECTIONS {
            kept.push(connection);
        }
    }
}

async fn connect(transport: &Transport, Server { name, address }: &Server) -> Result<Connection, Failure> {
    let connecting = timeout(transport.connect_timeout(CONNECT_TIMEOUT), transport.connect(name, address)).await;
    let failure =
        |error| if is_certificate_error(&error) { Failure::Certificate(error.to_string()) } else { no_effect(error) };
    let (stream, _) =
        connecting.map_err(|_| no_effect(format!("{address}: no connection in time")))?.map_err(failure)?;
    catalog_net::detect_dead_peer(stream.socket()).map_err(no_effect)?;
    let (connection, driver) = http1::handshake(TokioIo::new(stream)).await.map_err(no_effect)?;
    // The spawned task ends when the connection closes.
    tokio::spawn(driver);
    Ok(connection)
}

fn no_effect(why: impl Display) -> Failure {
    Failure::NoEffect(why.to_string())
}

fn lost(why: impl Display) -> Failure {
    Failure::Lost(why.to_string())
}
