//! A minimal HTTP/1.1 client: one keep-alive connection with one request in flight.

use std::{io, ops::Range};

use catalog_net::{Stream, TcpStream, send};
use tokio::io::AsyncReadExt;

use crate::secure::SecurePort;

/// Size limit of a response, head and body together, in bytes.
const MAX_RESPONSE: usize = 64 << 20;
/// Initial size of the response buffer, in bytes. Most responses are far shorter.
const INITIAL_BUFFER: usize = 8 << 10;
const MAX_HEADERS: usize = 32;

#[derive(Debug)]
pub struct Connection {
    stream: Stream,
    /// The header line with the token, if the port needs one.
    authorization: Option<String>,
    buffer: Vec<u8>,
}

/// A response, which borrows the connection's buffer.
#[derive(Debug)]
pub struct Answer<'a> {
    pub status: u16,
    /// `X-Revision`, if present and numeric.
    pub revision: Option<u64>,
    /// `Retry-After` in seconds, if present and numeric.
    pub retry_after: Option<u64>,
    pub key: Option<&'a str>,
    /// Whether `Cache-Status` reports a hit; `None` without that header.
    pub hit: Option<bool>,
    /// Whether the server keeps the connection open.
    pub keeps: bool,
    pub body: &'a [u8],
}

/// A parsed response head. The ranges index the buffer.
struct Head {
    status: u16,
    revision: Option<u64>,
    retry_after: Option<u64>,
    key: Option<Range<usize>>,
    hit: Option<bool>,
    keeps: bool,
    body: Range<usize>,
}

impl Connection {
    pub async fn open(address: &str) -> io::Result<Self> {
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        let (stream, authorization) = match SecurePort::at(address) {
            Some(port) => {
                // No request was sent, so a failed handshake counts as a refused connection.
                let refused = |error| io::Error::new(io::ErrorKind::ConnectionRefused, error);
                (port.greet(stream).await.map_err(refused)?, Some(format!("authorization: Bearer {}\r\n", port.token)))
            }
            None => (stream.into(), None),
        };
        Ok(Self { stream, authorization, buffer: vec![0; INITIAL_BUFFER] })
    }

    /// Sends the raw bytes of one request and reads the response.
    ///
    /// After an error, or if this future is dropped before it completes, the connection is unusable.
    pub async fn ask(&mut self, request: &[u8]) -> io::Result<Answer<'_>> {
        let with_token = self.authorization.as_ref().and_then(|line| {
            let (first_line, rest) = request.split_at(request.iter().position(|byte| *byte == b'\n')? + 1);
            Some([first_line, line.as_bytes(), rest].concat())
        });
        send(&mut self.stream, with_token.as_deref().unwrap_or(request)).await?;
        let mut filled = 0;
        let mut head = None;
        let head = loop {
            if head.is_none() {
                head = parse(&self.buffer[..filled])?;
            }
            match head.take() {
                Some(head) if head.body.end < filled => {
                    return Err(invalid_data("unexpected bytes after the response"));
                }
                Some(head) if head.body.end == filled => break head,
                unfinished => head = unfinished,
            }
            let wanted = head.as_ref().map_or(filled + 1, |head| head.body.end);
            if wanted > MAX_RESPONSE {
                return Err(invalid_data("the response is too large"));
            }
            if wanted > self.buffer.len() {
                self.buffer.resize(wanted.next_power_of_two(), 0);
            }
            match self.stream.read(&mut self.buffer[filled..]).await? {
                0 => return Err(io::ErrorKind::UnexpectedEof.into()),
                more => filled += more,
            }
        };
        let text = |range: Range<usize>| std::str::from_utf8(&self.buffer[range]).ok();
        Ok(Answer {
            status: head.status,
            revision: head.revision,
            retry_after: head.retry_after,
            key: head.key.and_then(text),
            hit: head.hit,
            keeps: head.keeps,
            body: &self.buffer[head.body],
        })
    }
}

/// Returns `None` while the head is incomplete.
fn parse(bytes: &[u8]) -> io::Result<Option<Head>> {
    let mut headers = [httparse::EMPTY_HEADER; MAX_HEADERS];
    let mut response = httparse::Response::new(&mut headers);
    let length = match response.parse(bytes).map_err(|error| invalid_data(&error.to_string()))? {
        httparse::Status::Partial => return Ok(None),
        httparse::Status::Complete(length) => length,
    };
    let status = response.code.ok_or_else(|| invalid_data("the response has no status"))?;
    // These statuses have no body, so they need no `Content-Length`.
    let mut body = matches!(status, 204 | 304).then_some(0);
    let mut head = Head { status, revision: None, retry_after: None, key: None, hit: None, keeps: true, body: 0..0 };
    for header in response.headers.iter() {
        let value = || std::str::from_utf8(header.value).unwrap_or_default().trim();
        if header.name.eq_ignore_ascii_case("content-length") {
            body = value().parse().ok();
        } else if header.name.eq_ignore_ascii_case("x-revision") {
            head.revision = value().parse().ok();
        } else if header.name.eq_ignore_ascii_case("retry-after") {
            head.retry_after = value().parse().ok();
        } else if header.name.eq_ignore_ascii_case("idempotency-key") {
            let from = header.value.as_ptr().addr() - bytes.as_ptr().addr();
            head.key = Some(from..from + header.value.len());
        } else if header.name.eq_ignore_ascii_case("cache-status") {
            head.hit = Some(value().ends_with("; hit"));
        } else if header.name.eq_ignore_ascii_case("connection") {
            head.keeps = !value().eq_ignore_ascii_case("close");
        }
    }
    let body: usize = body.ok_or_else(|| invalid_data("the response has no Content-Length"))?;
    head.body = length..length.saturating_add(body);
    Ok(Some(head))
}

fn invalid_data(message: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, message)
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncWriteExt;
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn reads_consecutive_fragmented_responses() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let server = tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.unwrap();
            let mut request = [0; 64];
            let long = "x".repeat(20_000);
            for response in [
                "HTTP/1.1 200 OK\r\nContent-Length: 2\r\nX-Revision: 41\r\nCache-Status: a; hit\r\nIdempotency-Key: k-1\r\n\r\n17"
                    .to_owned(),
                "HTTP/1.1 503 Service Unavailable\r\nretry-after: 1\r\nconnection: close\r\ncontent-length: 0\r\n\r\n"
                    .to_owned(),
                format!("HTTP/1.1 200 OK\r\ncache-status: a; fwd=uri-miss\r\ncontent-length: {}\r\n\r\n{long}", long.len()),
            ] {
                let _ = stream.read(&mut request).await.unwrap();
                for part in response.as_bytes().chunks(response.len().div_ceil(3)) {
                    stream.write_all(part).await.unwrap();
                    stream.flush().await.unwrap();
                    tokio::task::yield_now().await;
                }
            }
        });
        let mut connection = Connection::open(&address).await.unwrap();
        let first = connection.ask(b"GET /a HTTP/1.1\r\n\r\n").await.unwrap();
        assert_eq!((first.status, first.revision, first.key, first.body), (200, Some(41), Some("k-1"), &b"17"[..]));
        assert!(first.keeps && first.retry_after.is_none() && first.hit == Some(true));
        let second = connection.ask(b"GET /b HTTP/1.1\r\n\r\n").await.unwrap();
        assert_eq!((second.status, second.retry_after, second.keeps, second.hit), (503, Some(1), false, None));
        let third = connection.ask(b"GET /c HTTP/1.1\r\n\r\n").await.unwrap();
        assert_eq!((third.body.len(), third.hit), (20_000, Some(false)));
        server.await.unwrap();
        assert!(connection.ask(b"GET /d HTTP/1.1\r\n\r\n").await.is_err());
    }
}
