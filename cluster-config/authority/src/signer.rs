//! The key of an authority, and the certificates that it signs. All keys are ECDSA P-256.

use std::time::{Duration, SystemTime};

use anyhow::Context;
use cluster_tls::{KeyPem, sha256};
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, KeyUsagePurpose,
    PKCS_ECDSA_P256_SHA256,
};

/// Certificates begin a day early, for machines whose clocks are behind.
pub(crate) const EARLY: Duration = Duration::from_secs(86_400);
/// An authority outlasts two renewals of ten years each.
const LASTS: Duration = Duration::from_secs(31 * 365 * 86_400);

/// The key and the certificate of an authority.
#[derive(Debug)]
pub struct Signer {
    key: KeyPair,
    /// Its own certificate, in PEM form.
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

    /// Key and certificate in one text, so that they are replaced together.
    pub(crate) fn pem(&self) -> String {
        self.key.serialize_pem() + &self.certificate
    }

    /// The issuer that its certificates name.
    pub fn name(&self) -> String {
        name(&self.key)
    }

    /// A new key with a certificate for `names`: a role, then hosts.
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

/// Each authority has its own name: some clients try only the first of two that share one.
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
