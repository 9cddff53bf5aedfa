//! Sends webhook requests over HTTP, but only to addresses that the layout allows.

use std::{
    collections::BTreeMap,
    error::Error,
    net::SocketAddr,
    sync::Arc,
    time::{Duration, SystemTime},
};

use cluster_layout::webhooks::{Guard, Target};
use reqwest::{
    Client,
    header::{CONTENT_TYPE, HeaderValue, RETRY_AFTER},
    redirect, retry,
};
use tokio::{task::spawn_blocking, time::timeout};

use crate::ports::{Reply, Request, Transport};

/// How long a response body is read, and up to `MAX_BODY` bytes. The body is read only so that the connection can be
/// reused.
const BODY_TIMEOUT: Duration = Duration::from_millis(200);
const MAX_BODY: usize = 64 << 10;

/// The [`Transport`] that sends real HTTP requests.
#[derive(Debug, Clone)]
pub struct Http {
    guard: Arc<Guard>,
    /// The cached client, with the URL and the checked addresses that it was built for. It can connect only to those
    /// addresses.
    client: Option<(String, Vec<SocketAddr>, Client)>,
}

impl Http {
    pub fn new(guard: Guard) -> Self {
        Self { guard: Arc::new(guard), client: None }
    }

    async fn addresses(&self, target: &Target) -> Result<Vec<SocketAddr>, String> {
        let mut found = BTreeMap::new();
        for name in self.guard.names(target) {
            let addresses = catalog_net::resolve(&format!("{name}:1")).await.unwrap_or_default();
            found.insert(name, addresses.iter().map(SocketAddr::ip).collect::<Vec<_>>());
        }
        self.guard.addresses(target, &|name| found.get(name).cloned().unwrap_or_default())
    }

    async fn client(&mut self, url: &str, target: &Target) -> Result<Client, String> {
        let addresses = self.addresses(target).await?;
        if let Some((known, checked, client)) = &self.client
            && known == url
            && checked.iter().all(|address| addresses.contains(address))
        {
            return Ok(client.clone());
        }
        let mut builder = Client::builder()
            .no_proxy()
            .redirect(redirect::Policy::none())
            .retry(retry::never())
            .tcp_nodelay(true)
            .user_agent(concat!("catalog-store/", env!("CARGO_PKG_VERSION")));
        if let Some(name) = target.url.domain() {
            builder = builder.resolve_to_addrs(name, &addresses);
        }
        if target.url.scheme() == "http" {
            // Load no CA certificates for plain HTTP, so that a machine without any can still call such receivers.
            builder = builder.tls_certs_only([]);
        }
        // Building a client blocks, because it reads the system's CA certificates from disk.
        let built = spawn_blocking(|| builder.build()).await.map_err(|error| error.to_string())?;
        let client =
            built.map_err(|error| format!("{}: install ca-certificates, or set SSL_CERT_FILE", cause(&error)))?;
        self.client = Some((url.to_owned(), addresses, client.clone()));
        Ok(client)
    }
}

impl Transport for Http {
    async fn post(&mut self, url: &str, Request { headers, own_headers, body }: Request) -> Result<Reply, String> {
        let target = self.guard.target(url)?;
        let request = self.client(url, &target).await?.post(target.url).header(CONTENT_TYPE, "application/json");
        let request = headers.into_iter().fold(request, |request, (name, value)| request.header(name, value));
        let request = own_headers.0.into_iter().fold(request, |request, (name, value)| request.header(name, value));
        let mut response = request.body(body).send().await.map_err(|error| cause(&error.without_url()))?;
        let retry_after = response.headers().get(RETRY_AFTER).and_then(|value| retry_after(value, SystemTime::now()));
        let reply = Reply { status: response.status().as_u16(), retry_after };
        let drain = async {
            let mut read = 0;
            while read < MAX_BODY
                && let Ok(Some(chunk)) = response.chunk().await
            {
                read += chunk.len();
            }
        };
        let _ = timeout(BODY_TIMEOUT, drain).await;
        Ok(reply)
    }
}

fn retry_after(value: &HeaderValue, now: SystemTime) -> Option<Duration> {
    let text = value.to_str().ok()?.trim();
    let seconds = text.parse().ok().map(Duration::from_secs);
    seconds.or_else(|| httpdate::parse_http_date(text).ok()?.duration_since(now).ok())
}

/// The message of the innermost error, which is the most specific.
fn cause(error: &(dyn Error + 'static)) -> String {
    error.source().map_or_else(|| error.to_string(), cause)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retry_after_is_seconds_or_a_date() {
        let now = SystemTime::UNIX_EPOCH + Duration::from_secs(1_800_000_000);
        let seconds = |text| retry_after(&HeaderValue::from_static(text), now).map(|wait| wait.as_secs());
        assert_eq!([seconds("120"), seconds("Fri, 15 Jan 2027 08:01:30 GMT")], [Some(120), Some(90)]);
        assert_eq!([seconds("-1"), seconds("soon"), seconds("Fri, 15 Jan 2027 07:00:00 GMT")], [None; 3]);
    }
}
