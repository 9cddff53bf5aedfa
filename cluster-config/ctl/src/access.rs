//! Authentication and TLS trust for requests to front ends: the access token, the client certificate, and the trusted
//! certificate authorities.

use std::path::{Path, PathBuf};

use clap::{Args, builder::BoolishValueParser};
use cluster_layout::{Layout, layout::is_loopback};
use reqwest::{Certificate, ClientBuilder, Url, header::HeaderValue};
use server_kit::security::transport;

use crate::failure::Failure;

/// The options for connecting to a cluster that uses TLS or access tokens.
#[derive(Debug, Clone, Default, Args)]
pub struct Access {
    /// Access token, as printed by catalogctl token add. Not needed on a machine with the operator's certificate.
    /// Prefer the environment variable, because other users of this machine can see command-line arguments
    #[arg(long, global = true, env = "CATALOG_STORE_TOKEN", hide_env_values = true)]
    pub token: Option<String>,
    /// PEM file of a certificate authority to trust for https:// addresses, such as the cluster's ca.crt. The system's
    /// authorities are trusted too
    #[arg(long, global = true, value_name = "FILE", env = "CATALOG_STORE_CA")]
    pub ca: Option<PathBuf>,
    /// Use plain HTTP for an address without a scheme, and send the access token over it, even to another machine.
    /// Anyone on the network can then read the token
    #[arg(long, global = true, env = "CATALOG_STORE_ALLOW_HTTP", value_parser = BoolishValueParser::new())]
    pub allow_http: bool,
}

impl Access {
    /// The value of the `Authorization` header, if there is an access token.
    pub fn authorization(&self) -> Result<Option<HeaderValue>, Failure> {
        let Some(token) = self.token.as_deref().map(str::trim).filter(|token| !token.is_empty()) else {
            return Ok(None);
        };
        let mut value = HeaderValue::try_from(format!("Bearer {token}"))
            .map_err(|_| Failure::usage("the token must be one line, as catalogctl token add printed it"))?;
        value.set_sensitive(true);
        Ok(Some(value))
    }

    /// Configures an HTTP client with the client certificate and the trusted certificate authorities.
    pub fn apply(
        &self,
        client: ClientBuilder,
        layout: Option<&Layout>,
        is_https: bool,
    ) -> Result<ClientBuilder, Failure> {
        if !is_https {
            // An empty list keeps reqwest from loading the system's certificate authorities, which a container may
            // lack.
            return Ok(client.tls_certs_only([]));
        }
        if let Some(layout) = layout
            && let Some(holder) = transport::tool_holder(layout)
            && let Some(credentials) = transport::of(layout, &holder)?.credentials()
        {
            return Ok(client.tls_backend_preconfigured((*credentials.configs().client).clone()));
        }
        let of_layout = layout.and_then(|layout| Some(layout.tls.as_ref()?.folder.join(cluster_tls::AUTHORITIES)));
        let file = self.ca.clone().or(of_layout.filter(|file| file.exists()));
        Ok(client.tls_certs_merge(file.as_deref().map(authorities).transpose()?.unwrap_or_default()))
    }
}

/// Whether a request to `url` would cross a network unencrypted.
pub fn is_exposed(url: &str) -> bool {
    let is_local = |url: &Url| url.host_str().is_some_and(|host| is_loopback(host.trim_matches(['[', ']'])));
    !Url::parse(url).is_ok_and(|url| url.scheme() == "https" || is_local(&url))
}

fn authorities(file: &Path) -> Result<Vec<Certificate>, Failure> {
    let wrong =
        |why: &str| Failure::usage(format_args!("{}: {why}; name the cluster's ca.crt with --ca", file.display()));
    let pem = std::fs::read_to_string(file).map_err(|error| wrong(&error.to_string()))?;
    let all = Certificate::from_pem_bundle(pem.trim_start_matches('\u{feff}').as_bytes());
    all.ok().filter(|all| !all.is_empty()).ok_or_else(|| wrong("there is no certificate in PEM form"))
}
