//! Compresses large responses with gzip.
//!
//! # Invariants
//!
//! - Only responses to `GET` are compressed. So orders pay nothing, and a new webhook's secret is never compressed.
//! - A response with an `ETag` stays as it is, because the tag must stay strong for `If-Match`. Content that is built
//!   into the program has a tag for each coding: see [`crate::page`].
//! - Events are never compressed, and each part of a streamed file can be unpacked as soon as it has arrived.
//! - A cached response is compressed once, however often it is sent.

use std::{io::Write, mem, sync::Arc};

use axum::{
    body::{Body, HttpBody, to_bytes},
    response::Response,
};
use bytes::Bytes;
use flate2::{Compression, Crc, write::GzEncoder};
use futures::{TryStreamExt, stream};
use http_api::response::{JSON, Refused, Surface};
use hyper::{
    HeaderMap, Method, StatusCode,
    header::{ACCEPT_ENCODING, CONTENT_ENCODING, CONTENT_LENGTH, CONTENT_TYPE, ETAG, HeaderValue, VARY},
};
use server_kit::bulk::BulkPool;
use tokio::{sync::OnceCell, time::Instant};

/// A smaller body saves too few packets to be worth the work.
pub const MIN_BYTES: usize = 4096;
/// Larger bodies are compressed on the threads for expensive reads, so that orders do not wait for them.
const MAX_INLINE_BYTES: usize = 64 * 1024;
/// The fastest level that fits its codes to the data. Level 1 uses fixed codes.
const LEVEL: Compression = Compression::new(2);
const IN_MEMORY: &str = "a vector takes all bytes";

/// How the response to a request may be sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Coding {
    /// Uncompressed, whatever the client accepts.
    Exempt,
    /// Uncompressed, because the client does not accept gzip.
    Identity,
    Gzip,
}

impl Coding {
    pub fn of<B>(request: &hyper::Request<B>) -> Self {
        // A webhook's URL is often a secret, and the size of compressed text reveals something about the text.
        if request.method() != Method::GET || request.uri().path().starts_with("/v1/webhooks") {
            return Self::Exempt;
        }
        Self::accepted(request.headers().get(ACCEPT_ENCODING).and_then(|list| list.to_str().ok()))
    }

    /// The coding for a client whose `Accept-Encoding` is `list`.
    pub fn accepted(list: Option<&str>) -> Self {
        let is_gzip = |entry: &str| {
            let (name, weight) = entry.split_once(';').unwrap_or((entry, "q=1"));
            let weight = weight.split_once('=').and_then(|(_, number)| number.trim().parse::<f32>().ok());
            name.trim().eq_ignore_ascii_case("gzip") && weight.is_some_and(|weight| weight > 0.0)
        };
        if list.is_some_and(|list| list.split(',').any(is_gzip)) { Self::Gzip } else { Self::Identity }
    }

    /// Says in `headers` that the response depends on `Accept-Encoding`, and has this coding.
    pub fn declare(self, headers: &mut HeaderMap) {
        headers.append(VARY, HeaderValue::from_static("accept-encoding"));
        if self == Self::Gzip {
            headers.remove(CONTENT_LENGTH);
            headers.insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
        }
    }
}

/// Whether `reply` is large, or is streamed and may become large.
pub fn is_large(reply: &Response) -> bool {
    reply.body().size_hint().exact().is_none_or(|length| length >= MIN_BYTES as u64)
}

/// Compresses `reply` if `coding` allows that, and the response is of a kind and a size that gains by it.
pub async fn apply(pool: &BulkPool, deadline: Instant, coding: Coding, reply: Response) -> Response {
    let is_document = |kind: &HeaderValue| kind == JSON || kind.as_bytes().starts_with(b"text/csv");
    if coding == Coding::Exempt
        || !is_large(&reply)
        || reply.status() != StatusCode::OK
        || reply.headers().contains_key(ETAG)
        || !reply.headers().get(CONTENT_TYPE).is_some_and(is_document)
    {
        return reply;
    }
    let (mut head, body) = reply.into_parts();
    let (coding, body) = if coding == Coding::Identity {
        (coding, body)
    } else if body.size_hint().exact().is_none() {
        (coding, in_parts(pool.clone(), body))
    } else {
        let Ok(plain) = to_bytes(body, usize::MAX).await else {
            return Refused::unexpected_data().into_reply(Surface::V1);
        };
        let memo = head.extensions.remove::<Arc<Memo>>().unwrap_or_else(|| Memo::new(plain.len()));
        match memo.pack(pool, deadline, &plain).await {
            Some(packed) => (coding, packed.into()),
            None => (Coding::Identity, plain.into()),
        }
    };
    coding.declare(&mut head.headers);
    Response::from_parts(head, body)
}

/// Compresses content that is sent many times, and so is worth more work.
pub fn thoroughly(plain: &[u8]) -> Bytes {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(plain).expect(IN_MEMORY);
    encoder.finish().expect(IN_MEMORY).into()
}

/// Compresses `plain`, and returns all that the client needs to unpack it. The encoder stays open for more.
fn flushed(encoder: &mut GzEncoder<Vec<u8>>, plain: &[u8]) -> Vec<u8> {
    encoder.write_all(plain).expect(IN_MEMORY);
    encoder.flush().expect(IN_MEMORY);
    mem::take(encoder.get_mut())
}

/// Compresses a streamed body. If the body fails, the result lacks gzip's trailer, and fails too.
fn in_parts(pool: BulkPool, body: Body) -> Body {
    let start = Some((body.into_data_stream(), GzEncoder::new(Vec::new(), LEVEL), pool));
    Body::from_stream(stream::try_unfold(start, |state| async move {
        let Some((mut parts, mut encoder, pool)) = state else { return Ok::<_, axum::Error>(None) };
        let Some(part) = parts.try_next().await? else { return Ok(Some((encoder.finish().expect(IN_MEMORY), None))) };
        let is_short = part.len() <= MAX_INLINE_BYTES;
        let work = move || (flushed(&mut encoder, &part), encoder);
        let (packed, encoder) = if is_short { work() } else { pool.resume(work).await };
        Ok(Some((packed, Some((parts, encoder, pool)))))
    }))
}

/// The compressed beginning of a body, which is made when a client first accepts gzip. A cached page ends with the
/// store's revision, which changes between hits, so the end is appended uncompressed.
#[derive(Debug)]
pub struct Memo {
    stable_bytes: usize,
    beginning: OnceCell<(Vec<u8>, Crc)>,
}

impl Memo {
    /// A memo for bodies whose first `stable_bytes` are the same.
    pub fn new(stable_bytes: usize) -> Arc<Self> {
        Arc::new(Self { stable_bytes, beginning: OnceCell::new() })
    }

    /// An estimate of the memory that the memo will use.
    pub fn weight(&self) -> usize {
        self.stable_bytes / 4
    }

    /// `plain` in gzip's format. `None` if the front end is too busy, or the end is too long for one stored block.
    async fn pack(&self, pool: &BulkPool, deadline: Instant, plain: &Bytes) -> Option<Vec<u8>> {
        /// Begins a block of RFC 1951 that is the last, and is not compressed.
        const LAST_STORED_BLOCK: u8 = 1;
        let end = plain.get(self.stable_bytes..)?;
        let length = u16::try_from(end.len()).ok()?;
        let compress = || async {
            let stable = plain.slice(..self.stable_bytes);
            let work = move || {
                let mut crc = Crc::new();
                crc.update(&stable);
                let mut packed = flushed(&mut GzEncoder::new(Vec::new(), LEVEL), &stable);
                packed.shrink_to_fit();
                (packed, crc)
            };
            if self.stable_bytes <= MAX_INLINE_BYTES { Ok(work()) } else { pool.run(deadline, work).await }
        };
        let (beginning, its_crc) = self.beginning.get_or_try_init(compress).await.ok()?;
        let mut crc = Crc::new();
        crc.combine(its_crc);
        crc.update(end);
        let block = [length, !length].map(u16::to_le_bytes);
        let trailer = [crc.sum(), crc.amount()].map(u32::to_le_bytes);
        Some([beginning, &[LAST_STORED_BLOCK][..], block.as_flattened(), end, trailer.as_flattened()].concat())
    }
}

#[cfg(test)]
mod tests {
    use flate2::write::GzDecoder;
    use futures::{StreamExt, channel::mpsc};

    use super::*;

    #[test]
    fn only_a_get_that_names_gzip_and_reads_no_webhook_is_compressed() {
        for (method, path, accepted, coding) in [
            ("GET", "/v1/orders", "br, GZIP ; q=0.5", Coding::Gzip),
            ("GET", "/v1/orders", "gzip;q=0, br", Coding::Identity),
            ("GET", "/v1/orders", "gzip;q=", Coding::Identity),
            ("GET", "/v1/orders", "notgzip", Coding::Identity),
            ("POST", "/v1/orders", "gzip", Coding::Exempt),
            ("GET", "/v1/webhooks", "gzip", Coding::Exempt),
        ] {
            let request = hyper::Request::builder().method(method).uri(path).header(ACCEPT_ENCODING, accepted);
            assert_eq!(Coding::of(&request.body(()).unwrap()), coding, "{method} {path} {accepted}");
        }
    }

    #[tokio::test]
    async fn a_memo_reads_the_beginning_only_once() {
        let pool = BulkPool::start(|| 0);
        let deadline = Instant::now() + std::time::Duration::from_secs(60);
        let memo = Memo::new(3);
        for (plain, expected) in [("one9", "one9"), ("two10", "one10")] {
            let mut decoder = GzDecoder::new(Vec::new());
            decoder.write_all(&memo.pack(&pool, deadline, &plain.into()).await.unwrap()).unwrap();
            assert_eq!(decoder.finish().unwrap(), expected.as_bytes());
        }
    }

    #[tokio::test]
    async fn each_part_can_be_unpacked_before_the_next_exists_and_a_failure_is_passed_on() {
        let (parts, received) = mpsc::unbounded::<std::io::Result<String>>();
        let mut packed = in_parts(BulkPool::start(|| 0), Body::from_stream(received)).into_data_stream();
        let mut decoder = GzDecoder::new(Vec::new());
        for part in ["header\n".to_owned(), "row\n".repeat(MAX_INLINE_BYTES)] {
            parts.unbounded_send(Ok(part.clone())).unwrap();
            decoder.write_all(&packed.next().await.unwrap().unwrap()).unwrap();
            decoder.flush().unwrap();
            assert!(mem::take(decoder.get_mut()) == part.as_bytes());
        }
        parts.unbounded_send(Err(std::io::Error::other("cut"))).unwrap();
        assert!(packed.next().await.unwrap().is_err());
    }
}
