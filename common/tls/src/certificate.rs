//! Parses the fields of X.509 certificates.

use std::{
    net::IpAddr,
    time::{Duration, SystemTime},
};

use aws_lc_rs::digest::{SHA256, digest};
use rustls::pki_types::{CertificateDer, pem::PemObject};
use x509_cert::{
    der::Decode,
    ext::pkix::{SubjectAltName, name::GeneralName},
};

use crate::error::Error;

/// The fields of an X.509 certificate. Parsing does not verify the certificate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Certificate {
    /// The certificate's DNS names and IP addresses. Only the first is the holder's role name, even if a later host
    /// name looks like a role.
    pub names: Vec<String>,
    /// The common name of the certificate's subject.
    pub subject: String,
    /// The name of the authority that signed the certificate.
    pub issuer: String,
    pub begins: SystemTime,
    /// When the certificate expires.
    pub ends: SystemTime,
    /// The SHA-256 hash of the DER-encoded certificate, in hexadecimal.
    pub fingerprint: String,
}

impl Certificate {
    /// Reads the first certificate of a PEM file.
    pub fn from_pem(pem: &[u8]) -> Result<Self, Error> {
        Self::from_der(&CertificateDer::from_pem_slice(pem).map_err(Error::about("no certificate in PEM form"))?)
    }

    /// Reads all certificates of a PEM file.
    pub fn all_from_pem(pem: &[u8]) -> Result<Vec<Self>, Error> {
        CertificateDer::pem_slice_iter(pem)
            .map(|der| Self::from_der(&der.map_err(Error::about("a damaged certificate"))?))
            .collect()
    }

    pub(crate) fn from_der(der: &[u8]) -> Result<Self, Error> {
        let certificate = x509_cert::Certificate::from_der(der).map_err(Error::about("not a certificate"))?;
        let fields = certificate.tbs_certificate();
        let names =
            fields.get_extension::<SubjectAltName>().map_err(Error::about("unreadable names in a certificate"))?;
        Ok(Self {
            names: names.iter().flat_map(|(_, names)| &names.0).filter_map(text).collect(),
            issuer: fields.issuer().to_string().trim_start_matches("CN=").to_owned(),
            subject: fields.subject().to_string().trim_start_matches("CN=").to_owned(),
            begins: fields.validity().not_before.to_system_time(),
            ends: fields.validity().not_after.to_system_time(),
            fingerprint: sha256(der),
        })
    }

    pub fn name(&self) -> &str {
        self.names.first().map_or("nobody", String::as_str)
    }

    /// The length of the certificate's validity period.
    pub fn lifetime(&self) -> Duration {
        self.ends.duration_since(self.begins).unwrap_or_default()
    }

    /// The certificate's expiry date in UTC, such as `2036-12-21`.
    pub fn last_day(&self) -> String {
        day(self.ends)
    }
}

fn text(name: &GeneralName) -> Option<String> {
    match name {
        GeneralName::DnsName(name) => Some(name.to_string()),
        GeneralName::IpAddress(bytes) => {
            let v4 = <[u8; 4]>::try_from(bytes.as_bytes()).map(IpAddr::from);
            Some(v4.or_else(|_| <[u8; 16]>::try_from(bytes.as_bytes()).map(IpAddr::from)).ok()?.to_string())
        }
        _ => None,
    }
}

/// The SHA-256 of `bytes`, in hexadecimal.
pub fn sha256(bytes: &[u8]) -> String {
    hex::encode(digest(&SHA256, bytes))
}

/// The date of `time` in UTC, as `2036-12-21`.
pub fn day(time: SystemTime) -> String {
    plain_text::utc::seconds(time).chars().take(10).collect()
}
