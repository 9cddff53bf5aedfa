//! Builds the rustls configurations for one set of certificates.

use std::{fmt, sync::Arc};

use rustls::{
    ClientConfig, RootCertStore, ServerConfig,
    client::Resumption,
    crypto::aws_lc_rs::default_provider,
    pki_types::{CertificateDer, PrivateKeyDer, UnixTime, pem::PemObject},
    server::{WebPkiClientVerifier, danger::ClientCertVerifier},
    sign::CertifiedKey,
    version::TLS13,
};

use crate::{
    by_name::ByName,
    certificate::Certificate,
    error::Error,
    validity::{CertificateKind, Validity},
};

/// The ALPN protocol id that the store's servers and tools offer in the TLS handshake. An HTTP port requests a client
/// certificate only from them, because a browser would show its user a dialog.
pub const ALPN: &[u8] = b"ctlg";

/// A certificate with its chain, and its private key, in PEM format.
#[derive(Clone, PartialEq, Eq)]
pub struct KeyPem {
    /// The certificate, followed by its intermediate certificates.
    pub chain: String,
    pub key: String,
}

impl fmt::Debug for KeyPem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("KeyPem").finish_non_exhaustive()
    }
}

impl KeyPem {
    fn key(&self) -> Result<PrivateKeyDer<'static>, Error> {
        let key = PrivateKeyDer::from_pem_slice(self.key.as_bytes());
        key.map_err(|_| Error("the key's file has no private key in PEM form, without a password".to_owned()))
    }

    fn certified(&self) -> Result<CertifiedKey, Error> {
        let chain = certificates(&self.chain, "the certificate's file")?;
        CertifiedKey::from_der(chain, self.key()?, &default_provider()).map_err(Error::about("the key cannot be used"))
    }
}

/// All certificates and keys that one server or operator needs, in PEM format.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pems {
    /// The trusted certificate authorities. There are two while the authority is being replaced.
    pub authorities: String,
    /// The holder's own certificate for connections within the cluster.
    pub own: KeyPem,
    /// A front end's separate certificate for browsers, if it has one.
    pub public: Option<KeyPem>,
}

/// The rustls configurations for opening and accepting connections.
#[derive(Debug)]
pub struct Configs {
    /// The configuration for connecting to a server of the cluster.
    pub client: Arc<ClientConfig>,
    /// The configuration for accepting servers and operators, which must present a certificate.
    pub mutual: Arc<ServerConfig>,
    /// The configuration for accepting clients without a client certificate.
    pub public: Arc<ServerConfig>,
    /// The holder's own certificate for connections within the cluster.
    pub own: Certificate,
    /// The period in which both the holder's own certificate and its authority are valid.
    pub validity: Validity,
    /// The validity period of the certificate chain for browsers, if there is one.
    pub public_validity: Option<Validity>,
    pub authorities: Vec<Certificate>,
    pub(crate) chain: Vec<CertificateDer<'static>>,
    pub(crate) pems: Pems,
    verifier: Arc<dyn ClientCertVerifier>,
    /// The host names in the holder's certificates, without its role name.
    hosts: Vec<String>,
}

impl Configs {
    pub(crate) fn new(pems: Pems) -> Result<Self, Error> {
        let mut roots = RootCertStore::empty();
        for authority in certificates(&pems.authorities, "ca.crt")? {
            roots.add(authority).map_err(Error::about("ca.crt"))?;
        }
        let roots = Arc::new(roots);
        let provider = Arc::new(default_provider());
        let verifier = WebPkiClientVerifier::builder_with_provider(roots.clone(), provider.clone())
            .build()
            .map_err(Error::about("ca.crt"))?;
        let chain = certificates(&pems.own.chain, "the certificate's file")?;
        let mismatch = || Error::about("the key does not match the certificate");

        // Require TLS 1.3, because older versions send certificates unencrypted. SNI is turned off below, because every
        // version sends it unencrypted.
        let client = ClientConfig::builder_with_provider(provider.clone()).with_protocol_versions(&[&TLS13]);
        let client = client.map_err(Error::about("TLS"))?.with_root_certificates(roots);
        let mut client = client.with_client_auth_cert(chain.clone(), pems.own.key()?).map_err(mismatch())?;
        client.enable_sni = false;
        client.alpn_protocols = vec![ALPN.to_vec()];
        // A resumed session would not check certificates again.
        client.resumption = Resumption::disabled();

        let mutual = ServerConfig::builder_with_provider(provider).with_protocol_versions(&[&TLS13]);
        let mutual = mutual.map_err(Error::about("TLS"))?.with_client_cert_verifier(verifier.clone());
        let mut mutual = mutual.with_single_cert(chain.clone(), pems.own.key()?).map_err(mismatch())?;
        mutual.alpn_protocols = vec![ALPN.to_vec()];
        mutual.send_tls13_tickets = 0;

        let own = Certificate::from_der(&chain[0])?;
        let public = for_anybody(pems.public.as_ref().unwrap_or(&pems.own));
        let (mut public, shown) = public.map_err(Error::about("`certificate` and `key` of the front end"))?;
        let mut hosts = Vec::from_iter(own.names.iter().skip(1).cloned());
        if let Some(pem) = &pems.public {
            hosts.extend(Certificate::from_pem(pem.chain.as_bytes())?.names);
            let [own, for_browsers] = [&pems.own, pem].map(KeyPem::certified);
            public.cert_resolver = Arc::new(ByName::new(own?, for_browsers?)?);
        }
        let authorities = Certificate::all_from_pem(pems.authorities.as_bytes())?;
        let intermediates = Certificate::all_from_pem(pems.own.chain.as_bytes())?;
        let issuer = &intermediates.last().unwrap_or(&own).issuer;
        let root = authorities.iter().filter(|root| root.subject == *issuer).max_by_key(|root| root.ends);
        let validity = Validity::of(&own, intermediates.iter().chain(root));
        Ok(Self {
            client: client.into(),
            mutual: mutual.into(),
            public: public.into(),
            own,
            validity,
            public_validity: pems.public.is_some().then_some(shown),
            authorities,
            chain,
            pems,
            verifier,
            hosts,
        })
    }

    /// Whether one of the holder's certificates was issued for the host `name`, also by a wildcard.
    pub fn has_host(&self, name: &str) -> bool {
        let domain = name.split_once('.').map_or("", |(_, domain)| domain);
        self.hosts.iter().any(|host| match host.strip_prefix("*.") {
            Some(covered) => covered.eq_ignore_ascii_case(domain),
            None => host.eq_ignore_ascii_case(name),
        })
    }

    /// The validity period of each certificate in use.
    pub fn validities(&self) -> Vec<(CertificateKind, Validity)> {
        let public = self.public_validity.map(|validity| (CertificateKind::Public, validity));
        [(CertificateKind::Cluster, self.validity)].into_iter().chain(public).collect()
    }

    /// Checks that a chain leads to a trusted authority, and is valid now.
    pub(crate) fn verify(&self, chain: &[CertificateDer<'_>]) -> Result<(), rustls::Error> {
        let (first, rest) = chain.split_first().ok_or(rustls::Error::NoCertificatesPresented)?;
        self.verifier.verify_client_cert(first, rest, UnixTime::now()).map(drop)
    }
}

pub(crate) fn for_anybody(pem: &KeyPem) -> Result<(ServerConfig, Validity), Error> {
    let chain = certificates(&pem.chain, "the certificate's file")?;
    let shown = Validity::of(&Certificate::from_der(&chain[0])?, &Certificate::all_from_pem(pem.chain.as_bytes())?);
    let config = ServerConfig::builder_with_provider(default_provider().into()).with_safe_default_protocol_versions();
    let config = config.map_err(Error::about("TLS"))?.with_no_client_auth().with_single_cert(chain, pem.key()?);
    Ok((config.map_err(Error::about("the key does not match the certificate"))?, shown))
}

/// Parses the certificates in `pem`, and fails if there is none. `file` names the source in the error.
fn certificates(pem: &str, file: &str) -> Result<Vec<CertificateDer<'static>>, Error> {
    let all: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem.as_bytes()).collect();
    all.ok().filter(|all| !all.is_empty()).ok_or_else(|| Error(format!("{file} has no whole certificate in PEM form")))
}
