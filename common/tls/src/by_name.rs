//! Chooses by SNI between a front end's cluster certificate and its certificate for browsers. The latter is used only
//! for its own names, so clients that trust the cluster's authority and connect to a machine's address keep working.

use std::{net::IpAddr, sync::Arc};

use rustls::{
    client::verify_server_name,
    pki_types::ServerName,
    server::{ClientHello, ParsedCertificate, ResolvesServerCert},
    sign::CertifiedKey,
};

use crate::{certificate::Certificate, error::Error};

#[derive(Debug)]
pub(crate) struct ByName {
    own: Arc<CertifiedKey>,
    public: Arc<CertifiedKey>,
    /// Whether to present the certificate for browsers to clients that send no SNI because they connect to an IP
    /// address.
    is_public_for_addresses: bool,
}

impl ByName {
    pub fn new(own: CertifiedKey, public: CertifiedKey) -> Result<Self, Error> {
        let addresses = |key: &CertifiedKey| {
            let names = Certificate::from_der(&key.cert[0])?.names;
            Ok::<_, Error>(Vec::from_iter(names.iter().filter_map(|name| name.parse::<IpAddr>().ok())))
        };
        let of_own = addresses(&own)?;
        let of_public = addresses(&public)?;
        let covers_machine = of_own.iter().all(|ip| ip.is_loopback() || of_public.contains(ip));
        Ok(Self {
            own: own.into(),
            public: public.into(),
            is_public_for_addresses: covers_machine && !of_public.is_empty(),
        })
    }

    fn is_public_for(&self, name: &str) -> bool {
        let parsed = ParsedCertificate::try_from(&self.public.cert[0]).ok().zip(ServerName::try_from(name).ok());
        parsed.is_some_and(|(certificate, name)| verify_server_name(&certificate, &name).is_ok())
    }
}

impl ResolvesServerCert for ByName {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let is_public = hello.server_name().map_or(self.is_public_for_addresses, |name| self.is_public_for(name));
        Some(if is_public { &self.public } else { &self.own }.clone())
    }
}
