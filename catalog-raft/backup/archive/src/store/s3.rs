//! Stores objects in a bucket of Amazon S3 or of a compatible server.
//!
//! rusty-s3 signs the requests and parses the responses. A complete client such as object_store would not replace this
//! code: it retries neither a listing nor the end of an upload whose response is cut off, and it takes a proxy's HTML
//! page for an empty bucket.

use std::{io::Write, time::Duration};

use anyhow::{Context, anyhow};
use bytes::Bytes;
use reqwest::{Certificate, Client, RequestBuilder, Response, StatusCode, Url, header, redirect};
use rusty_s3::{
    Bucket, Credentials, S3Action, UrlStyle,
    actions::{ListObjectsV2, ListObjectsV2Response},
};
use tokio::time::timeout;

use super::{
    credentials::{self, Variables},
    object::Object,
    response::{self, BODY_TIMEOUT, Failure, hide_url, refusal},
    retry::Retries,
};
use crate::checksum::Checksum;

const CONTENT_MD5: &str = "content-md5";
/// How long a request's signature is valid. The time is long enough to tolerate a local clock that is behind.
pub(super) const VALID: Duration = Duration::from_secs(15 * 60);
/// The timeout until a response begins. Requests with a body get extra time to send it.
const TIMEOUT: Duration = Duration::from_secs(15);
/// The slowest upload that does not time out.
const MIN_BYTES_PER_SECOND: u64 = 64 << 10;
/// The upper limit of a listing's timeout, which is quadrupled each time it expires. A listing may have to scan months
/// of delete markers.
const MAX_LISTING_TIMEOUT: Duration = Duration::from_secs(16 * 60);

/// A client for the objects below one prefix of a bucket.
#[derive(Debug)]
pub(super) struct S3 {
    pub http: Client,
    pub bucket: Bucket,
    /// The prefix of all keys. It is empty, or ends with a slash.
    prefix: String,
    variables: Variables,
    pub retries: Retries,
}

impl S3 {
    pub fn new(name: &str, prefix: &str, variables: Variables) -> anyhow::Result<Self> {
        credentials::current(&variables)?;
        let variable = |name| variables.get(name);
        let region = variable("AWS_REGION").or_else(|| variable("AWS_DEFAULT_REGION"));
        let region = region.unwrap_or_else(|| "us-east-1".to_owned());
        let custom = variable("AWS_ENDPOINT_URL_S3").or_else(|| variable("AWS_ENDPOINT_URL"));
        // Amazon's TLS certificate does not cover host names that are made of a bucket name with dots.
        let style = if custom.is_some() || name.contains('.') { UrlStyle::Path } else { UrlStyle::VirtualHost };
        let endpoint = custom.unwrap_or_else(|| format!("https://s3.{region}.amazonaws.com"));
        let wrong = || format!("`{endpoint}` is not a valid URL: set AWS_ENDPOINT_URL as in https://s3.example.com");
        let url = Url::parse(&endpoint).with_context(wrong)?;
        let http = client(url.scheme() == "https", variable("AWS_CA_BUNDLE"))?;
        let bucket = Bucket::new(url, style, name.to_owned(), region).map_err(|_| anyhow!(wrong()))?;
        let prefix = if prefix.is_empty() { String::new() } else { format!("{prefix}/") };
        Ok(Self { http, bucket, prefix, variables, retries: Retries::default() })
    }

    /// Sends a request once. Its response must begin within `limit`.
    pub async fn attempt(
        &self,
        limit: Duration,
        request: impl Fn(&Credentials) -> RequestBuilder,
    ) -> Result<Response, Failure> {
        let server = self.bucket.base_url().origin().ascii_serialization();
        let request = request(&credentials::current(&self.variables).map_err(Failure::Permanent)?);
        match self.retries.reporting("a response of the bucket", timeout(limit, request.send())).await {
            Ok(Ok(response)) if response.status().is_success() => Ok(response),
            Ok(Ok(response)) => Err(refusal(response).await),
            Ok(Err(error)) => Err(Failure::Lost(hide_url(error).context(format!("no response from {server}")))),
            Err(_) => Err(Failure::Timeout(anyhow!(
                "no response from {server} within {} s: check the network and AWS_ENDPOINT_URL",
                limit.as_secs()
            ))),
        }
    }

    /// Sends a request whose body is `bytes` long, and retries after temporary failures.
    pub async fn send(
        &self,
        bytes: usize,
        request: impl Fn(&Credentials) -> RequestBuilder,
    ) -> anyhow::Result<Response> {
        let limit = TIMEOUT + Duration::from_secs(bytes as u64 / MIN_BYTES_PER_SECOND);
        let mut attempts = self.retries.begin();
        loop {
            match self.attempt(limit, &request).await {
                Ok(response) => return Ok(response),
                Err(Failure::Permanent(error)) => return Err(error),
                Err(Failure::Timeout(error) | Failure::Lost(error) | Failure::Transient(error)) => {
                    attempts.failed(error).await?
                }
            }
        }
    }

    /// Sends a request, and returns the response as an XML document whose root element is `root`. Retries after
    /// temporary failures, and if the body is cut off.
    pub async fn document(
        &self,
        root: &str,
        request: impl Fn(&Credentials) -> RequestBuilder,
    ) -> anyhow::Result<String> {
        let mut attempts = self.retries.begin();
        let mut limit = TIMEOUT;
        loop {
            let once = async {
                let body = response::document(self.attempt(limit, &request).await?, root, BODY_TIMEOUT);
                self.retries.reporting("the rest of a response", body).await
            };
            let failure = match once.await {
                Ok(text) => return Ok(text),
                Err(Failure::Permanent(error)) => return Err(error),
                Err(Failure::Lost(error) | Failure::Transient(error)) => error,
                Err(Failure::Timeout(error)) => {
                    limit = (limit * 4).min(MAX_LISTING_TIMEOUT);
                    error
                }
            };
            attempts.failed(failure).await?;
        }
    }

    /// Calls `take` with each page of a listing, until `take` returns false.
    async fn pages(
        &self,
        query: &[(&str, String)],
        mut take: impl FnMut(ListObjectsV2Response) -> anyhow::Result<bool>,
    ) -> anyhow::Result<()> {
        let mut token: Option<String> = None;
        loop {
            let response = self.document("ListBucketResult", |credentials| {
                let mut action = self.bucket.list_objects_v2(Some(credentials));
                query.iter().for_each(|(name, value)| action.query_mut().insert(*name, value.as_str()));
                token.iter().for_each(|token| action.with_continuation_token(token.as_str()));
                self.http.get(action.sign(VALID))
            });
            let page = ListObjectsV2::parse_response(&response.await?);
            let mut page = page.context("the response is not an S3 listing: check AWS_ENDPOINT_URL")?;
            token = page.next_continuation_token.take();
            if !take(page)? || token.is_none() {
                return Ok(());
            }
        }
    }

    pub async fn folders(&self) -> anyhow::Result<Vec<String>> {
        let mut names = Vec::new();
        self.pages(&[("prefix", self.prefix.clone()), ("delimiter", "/".to_owned())], |page| {
            let found = page.common_prefixes.iter().filter_map(|found| found.prefix.strip_prefix(&self.prefix));
            names.extend(found.map(|name| name.trim_end_matches('/').to_owned()));
            Ok(true)
        })
        .await?;
        Ok(names)
    }

    pub async fn list(&self, folder: &str, after: &str, before: Option<&str>) -> anyhow::Result<Vec<Object>> {
        let mut query = vec![("prefix", self.path(folder))];
        query.extend((!after.is_empty()).then(|| ("start-after", self.path(after))));
        let mut objects = Vec::new();
        self.pages(&query, |page| {
            for found in page.contents {
                let Some(key) = found.key.strip_prefix(&self.prefix) else { continue };
                if before.is_some_and(|before| key >= before) {
                    return Ok(false);
                }
                let modified =
                    found.last_modified.context("the S3 listing lacks LastModified: check AWS_ENDPOINT_URL")?;
                objects.push(Object {
                    key: key.to_owned(),
                    bytes: found.size.unwrap_or(0),
                    modified_ms: modified.as_millisecond().try_into().unwrap_or(0),
                    etag: found.etag.unwrap_or_default(),
                });
            }
            Ok(true)
        })
        .await?;
        Ok(objects)
    }

    /// Downloads an object to `output`, and resumes the download if it breaks. The retry limit is reset whenever more
    /// bytes have arrived.
    pub async fn read(&self, key: &str, output: &mut impl Write) -> anyhow::Result<()> {
        let path = self.path(key);
        let mut received = 0;
        let mut attempts = self.retries.begin();
        loop {
            let from = received;
            let response = self.send(0, |credentials| {
                let request = self.http.get(self.bucket.get_object(Some(credentials), &path).sign(VALID));
                if from == 0 { request } else { request.header(header::RANGE, format!("bytes={from}-")) }
            });
            let mut response = response.await?;
            // A proxy may ignore the `Range` header. Then the bytes that were already received must be skipped.
            let mut repeated = if response.status() == StatusCode::PARTIAL_CONTENT { 0 } else { from };
            let failure = loop {
                match timeout(TIMEOUT, response.chunk()).await {
                    Ok(Ok(Some(chunk))) => {
                        let new = &chunk[repeated.min(chunk.len())..];
                        output.write_all(new)?;
                        received += new.len();
                        repeated = repeated.saturating_sub(chunk.len());
                    }
                    Ok(Ok(None)) => return Ok(()),
                    Ok(Err(error)) => break hide_url(error).context("a download was cut off"),
                    Err(_) => break anyhow!("a download has stalled: check the network to the bucket"),
                }
            };
            if received > from {
                attempts = self.retries.begin();
            }
            attempts.failed(failure).await?;
        }
    }

    pub async fn create(&self, key: &str, content: Bytes) -> anyhow::Result<()> {
        let path = self.path(key);
        let md5 = Checksum::of(&content).header();
        let response = self.send(content.len(), |credentials| {
            self.put(self.bucket.put_object(Some(credentials), &path), &md5, &content)
        });
        response.await.map(drop)
    }

    pub async fn delete(&self, key: &str) -> anyhow::Result<()> {
        let path = self.path(key);
        let request =
            |credentials: &_| self.http.delete(self.bucket.delete_object(Some(credentials), &path).sign(VALID));
        self.send(0, request).await.map(drop)
    }

    /// Builds a signed PUT request with the header `Content-MD5`, so that the server refuses a corrupted body.
    pub fn put<'a>(&self, mut action: impl S3Action<'a>, md5: &'a str, body: &Bytes) -> RequestBuilder {
        action.headers_mut().insert(CONTENT_MD5, md5);
        let request = self.http.put(action.sign(VALID)).header(CONTENT_MD5, md5);
        request.header(header::CONTENT_LENGTH, body.len()).body(body.clone())
    }

    pub fn path(&self, key: &str) -> String {
        format!("{}{key}", self.prefix)
    }
}

fn client(is_https: bool, authorities: Option<String>) -> anyhow::Result<Client> {
    // Redirects are not followed, because a signature is valid for one host only.
    let client = Client::builder().redirect(redirect::Policy::none());
    let authorities = match authorities {
        // Plain HTTP needs no CA certificates. An empty list avoids loading the system's, which a container may lack.
        _ if !is_https => Vec::new(),
        Some(file) => {
            let pem = std::fs::read(&file).with_context(|| format!("AWS_CA_BUNDLE: {file} cannot be read"))?;
            let found = Certificate::from_pem_bundle(&pem).ok().filter(|found| !found.is_empty());
            found.with_context(|| format!("AWS_CA_BUNDLE: {file} has no certificate in PEM form: name a PEM file"))?
        }
        None => return client.build().context("no certificate authorities to trust: set AWS_CA_BUNDLE to a PEM file"),
    };
    Ok(client.tls_certs_only(authorities).build()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_upload_has_a_signed_checksum_and_no_condition() {
        let bucket = Bucket::new("http://127.0.0.1".parse().unwrap(), UrlStyle::Path, "shop", "us-east-1").unwrap();
        let (variables, retries) = Default::default();
        let s3 = S3 { http: client(false, None).unwrap(), bucket, prefix: String::new(), variables, retries };
        let (credentials, body) = (Credentials::new("key", "secret"), Bytes::from("abc"));
        let md5 = Checksum::of(&body).header();
        let request = s3.put(s3.bucket.put_object(Some(&credentials), "a"), &md5, &body).build().unwrap();
        assert_eq!(Vec::from_iter(request.headers().keys()), [CONTENT_MD5, "content-length"]);
        assert!(request.url().as_str().contains("SignedHeaders=content-md5%3Bhost&"), "{}", request.url());
    }
}
