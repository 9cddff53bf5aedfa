//! A certificate authority's key, and the signing of certificates. All keys are ECDSA P-256.

use std::time::{Duration, SystemTime};

use anyhow::Context;
use cluster_tls::{KeyPem, sha256};
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, KeyUsagePurpose,
    PKCS_ECDSA_P256_SHA256,
};

/// How far a new certificate is backdated, for machines whose clocks are behind.
pub(crate) const EARLY: Duration = Duration::from_secs(86_400);
/// The lifetime of a certificate authority: enough for a ten-year certificate and two renewals.
const LASTS: Duration = Duration::from_secs(31 * 365 * 86_400);

/// The private key and the certificate of a certificate authority.
#[derive(Debug)]
pub struct Signer {
    key: KeyPair,
    /// The authority's self-signed certificate, in PEM format.
    pub certificate: String,
}

impl Signer {
    pub fn generate() -> anyhow::Result<Self> {
        let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
        Ok(Self { certificate: own_fields(&key).self_signed(&key)?.pem(), key })
    }

    pub(crate) fn parse(pem: &str) -> anyhow::Result<Self> {
        let (key, certificate) = pem.split_at(pem.find("-----BEGIN CERTIFICATE").context("it has no certificate")?);
        Ok(Self { key: KeyPair::from_pem(key)?, certificate: certificate.to_owned() })
    }

    /// The key and the certificate as one PEM text, so that both are stored in one file and replaced together.
    pub(crate) fn pem(&self) -> String {
        self.key.serialize_pem() + &self.certificate
    }

    /// The authority's name, which is the issuer of the certificates that it signs.
    pub fn name(&self) -> String {
        name(&self.key)
    }

    /// Generates a key and a certificate that is valid until `ends`. `names` is the role name, followed by host names.
    pub fn issue(&self, names: &[String], ends: SystemTime) -> anyhow::Result<KeyPem> {
        self.issue_between(names, SystemTime::now() - EARLY, ends)
    }

    /// As [`Signer::issue`], valid from `begins`.
    pub fn issue_between(&self, names: &[String], begins: SystemTime, ends: SystemTime) -> anyhow::Result<KeyPem> {
        let mut fields = CertificateParams::new(names)?;
        fields.distinguished_name.push(DnType::CommonName, names.first().context("a certificate needs a name")?);
        fields.not_before = begins.into();
        fields.not_after = ends.into();
        fields.is_ca = IsCa::ExplicitNoCa;
        fields.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        fields.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        fields.use_authority_key_identifier_extension = true;
        let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
        let certificate = fields.signed_by(&key, &Issuer::new(own_fields(&self.key), &self.key))?;
        Ok(KeyPem { chain: certificate.pem(), key: key.serialize_pem() })
    }
}

/// The name of the authority with `key`. Names are unique, because some clients try only the first of two authorities
/// with the same name.
fn name(key: &KeyPair) -> String {
    format!("catalog-store {:.12}", sha256(key.public_key_raw()))
}

fn own_fields(key: &KeyPair) -> CertificateParams {
    let mut fields = CertificateParams::default();
    let now = SystemTime::now();
    fields.distinguished_name.push(DnType::CommonName, name(key));
    fields.not_before = (now - EARLY).into();
    fields.not_after = (now + LASTS).into();
    fields.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    fields.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    fields
}
