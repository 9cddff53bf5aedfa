//! The HTTP client, which decides for each URL whether it may get the access token.

use std::time::Duration;

use reqwest::{
    Method, RequestBuilder,
    header::{AUTHORIZATION, HeaderValue},
    redirect, retry,
};

use crate::{access::is_exposed, failure::Failure, find::Cluster};

/// Time limit for opening a connection.
const CONNECT: Duration = Duration::from_secs(2);

/// An HTTP client that uses no proxy, follows no redirects, and does not retry on its own.
#[derive(Debug)]
pub struct Client {
    http: reqwest::Client,
    authorization: Option<HeaderValue>,
    allows_http: bool,
}

impl Client {
    /// Fails if a front end of `cluster` would need the access token in clear.
    pub fn new(cluster: &Cluster) -> Result<Self, Failure> {
        let authorization = cluster.access.authorization()?;
        let allows_http = cluster.access.allow_http || cluster.layout.as_ref().is_some_and(|layout| layout.insecure);
        if let Some(front) = cluster.fronts.iter().find(|front| is_exposed(front))
            && authorization.is_some()
            && !allows_http
        {
            return Err(Failure::usage(format_args!(
                "{front} would get the access token unencrypted, so nothing was sent: use https://, or add --allow-http if \
                 you trust the network"
            )));
        }
        let is_https = cluster.scheme() == "https";
        let builder = cluster.access.apply(reqwest::Client::builder(), cluster.layout.as_ref(), is_https)?;
        let builder = builder.no_proxy().redirect(redirect::Policy::none()).retry(retry::never());
        let http = builder.tcp_nodelay(true).connect_timeout(CONNECT).build().map_err(|error| {
            let advice = if is_https {
                "name the cluster's ca.crt with --ca, or install the system's authorities (ca-certificates)"
            } else {
                "run it again"
            };
            Failure::unavailable(format_args!("cannot create an HTTP client: {}; {advice}", cause(&error)))
        })?;
        Ok(Self { http, authorization, allows_http })
    }

    pub fn get(&self, url: impl AsRef<str>) -> RequestBuilder {
        self.request(Method::GET, url.as_ref())
    }

    /// Starts a request. The URL is checked here too, because `status` asks the servers that a front end names.
    pub fn request(&self, method: Method, url: &str) -> RequestBuilder {
        let request = self.http.request(method, url);
        match &self.authorization {
            Some(value) if self.allows_http || !is_exposed(url) => request.header(AUTHORIZATION, value.clone()),
            _ => request,
        }
    }
}

/// Returns the text of the innermost error, because the outer errors only say that a request failed.
pub(super) fn cause(error: &reqwest::Error) -> String {
    if error.is_timeout() {
        return "timed out".to_owned();
    }
    let mut inner: &dyn std::error::Error = error;
    while let Some(source) = inner.source() {
        inner = source;
    }
    inner.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::access::Access;

    fn client(front: &str, token: Option<&str>, allow_http: bool) -> Result<Client, Failure> {
        Client::new(&Cluster {
            fronts: vec!["http://127.0.0.1:1".to_owned(), front.to_owned()],
            layout: None,
            timeout: CONNECT,
            name: String::new(),
            access: Access { token: token.map(Into::into), allow_http, ca: None },
        })
    }

    /// No request is sent.
    #[test]
    fn a_token_leaves_this_machine_in_clear_only_if_that_is_allowed() {
        let has_token = |client: &Client, url| client.get(url).build().unwrap().headers().contains_key(AUTHORIZATION);
        let local = client("http://localhost:1", Some("t"), false).unwrap();
        for url in ["http://127.0.0.1:1/", "http://[::1]:1/", "http://LOCALHOST/", "https://shop.example/"] {
            assert!(has_token(&local, url), "{url}");
        }
        for url in ["http://shop.example:1", "http://192.0.2.1", "http://localhost.example", "http://127.0.0.1.example"]
        {
            assert!(!has_token(&local, url), "{url}");
            assert_eq!(client(url, Some("t"), false).unwrap_err().status(), 2, "{url}");
            assert!(has_token(&client(url, Some("t"), true).unwrap(), url), "{url}");
            client(url, None, false).unwrap();
        }
    }
}
