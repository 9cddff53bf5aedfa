//! The current certificates of one server or operator, and the files that they are read from.

use std::{
    fs,
    path::{Path, PathBuf},
    sync::Arc,
    thread,
    time::{Duration, SystemTime},
};

use rustls::pki_types::CertificateDer;
use tokio::sync::watch;

use crate::{
    certificate::Certificate,
    configs::{Configs, KeyPem, Pems, for_anybody},
    error::Error,
    principal::{Principal, role_name},
};

/// The name of the file with the trusted certificate authorities.
pub const AUTHORITIES: &str = "ca.crt";
/// How often to retry loading certificates at startup, and the pause before each retry. A certificate and its key are
/// not replaced at the same instant, so they may briefly mismatch.
const RETRIES: (u32, Duration) = (5, Duration::from_millis(100));

/// The paths of a certificate and its private key.
#[derive(Debug, Clone)]
pub struct KeyFiles {
    /// The file with the certificate and its chain.
    pub chain: PathBuf,
    pub key: PathBuf,
}

impl KeyFiles {
    /// The certificate and key files of `holder`, such as `catalog-2`, in a cluster's TLS folder.
    pub fn of(folder: &Path, holder: &str) -> Self {
        Self { chain: folder.join(format!("{holder}.crt")), key: folder.join(format!("{holder}.key")) }
    }

    pub fn read(&self) -> Result<KeyPem, Error> {
        Ok(KeyPem { chain: read(&self.chain)?, key: read(&self.key)? })
    }

    /// Wraps an error about the certificate for browsers with advice to contact its issuer, since `catalogctl` cannot
    /// renew it.
    fn unusable_for_browsers(&self, why: &Error) -> Error {
        Error(format!(
            "the certificate for browsers in {}, or its chain, cannot be used: {why}; get a valid chain and its key from their issuer",
            self.chain.display()
        ))
    }
}

/// The locations of a server's or operator's certificate files.
#[derive(Debug, Clone)]
pub struct Files {
    pub cluster: String,
    /// The name of the certificate's holder, such as `catalog-2` or `operator`.
    pub holder: String,
    /// The folder with `ca.crt`, and the holder's certificate and key.
    pub folder: PathBuf,
    /// A front end's separate certificate for browsers, if it has one.
    pub public: Option<KeyFiles>,
}

impl Files {
    /// Loads and checks the certificates at startup. An expired certificate for browsers is accepted, because there is
    /// no earlier one to fall back on.
    fn load(&self) -> Result<Configs, Error> {
        let public = self.public.as_ref().map(|files| {
            let pem = files.read()?;
            for_anybody(&pem).map(|_| pem).map_err(|why| files.unusable_for_browsers(&why))
        });
        self.checked(self.read(public.transpose()?)?)
    }

    fn read(&self, public: Option<KeyPem>) -> Result<Pems, Error> {
        let advice = "make certificates with catalogctl cert make, copy them here, and let this user read them";
        let advise = |error| Error(format!("{error}; {advice}"));
        Ok(Pems {
            authorities: read(&self.folder.join(AUTHORITIES)).map_err(advise)?,
            own: KeyFiles::of(&self.folder, &self.holder).read().map_err(advise)?,
            public,
        })
    }

    /// Builds the TLS configurations, and checks that peers will accept the holder's certificate. An error here is
    /// clearer than the handshake failure in the peers' logs.
    fn checked(&self, pems: Pems) -> Result<Configs, Error> {
        let check = || {
            let configs = Configs::new(pems)?;
            let role = role_name(&self.holder, &self.cluster);
            if !configs.own.name().eq_ignore_ascii_case(&role) {
                return Err(Error(format!("it is that of {}, not of {role}", configs.own.name())));
            }
            configs.validity.check(SystemTime::now())?;
            configs.verify(&configs.chain).map_err(Error::about("it is not signed by ca.crt"))?;
            Ok(configs)
        };
        check().map_err(|why| {
            Error(format!(
                "the certificate of {} in {} cannot be used: {why}; copy the right files, or make new ones with catalogctl cert renew",
                self.holder,
                self.folder.display()
            ))
        })
    }
}

/// Reads a PEM file, and strips byte order marks and surrounding whitespace that editors and pasting add.
fn read(path: &Path) -> Result<String, Error> {
    let bytes = fs::read(path).map_err(Error::about(format!("cannot read {}", path.display())))?;
    Ok(String::from_utf8_lossy(&bytes).replace('\u{feff}', "").lines().flat_map(|line| [line.trim(), "\n"]).collect())
}

/// The other side of a connection, identified by its verified certificate.
#[derive(Debug, Clone)]
pub struct Peer {
    pub holder: Principal,
    pub certificate: Certificate,
    chain: Vec<CertificateDer<'static>>,
}

/// The current certificates of a server or an operator.
#[derive(Debug)]
pub struct Credentials {
    cluster: String,
    files: Option<Files>,
    current: watch::Sender<Arc<Configs>>,
}

impl Credentials {
    pub fn load(files: Files) -> Result<Self, Error> {
        let mut configs = files.load();
        for _ in 0..RETRIES.0 {
            if configs.is_err() {
                thread::sleep(RETRIES.1);
                configs = files.load();
            }
        }
        Ok(Self { cluster: files.cluster.clone(), current: watch::Sender::new(configs?.into()), files: Some(files) })
    }

    /// Creates credentials from `pems` without validating them, for example to test whether a server accepts them.
    pub fn unchecked(cluster: &str, pems: Pems) -> Result<Self, Error> {
        Ok(Self { cluster: cluster.to_owned(), files: None, current: watch::Sender::new(Configs::new(pems)?.into()) })
    }

    /// Reloads the cluster's certificate files, and returns whether they have changed.
    ///
    /// # Errors
    /// If the new files cannot be used. The old certificates then stay in use.
    pub fn reload(&self) -> Result<bool, Error> {
        let Some(files) = &self.files else { return Ok(false) };
        let pems = files.read(self.configs().pems.public.clone())?;
        let is_new = pems != self.configs().pems;
        if is_new {
            self.current.send_replace(files.checked(pems)?.into());
        }
        Ok(is_new)
    }

    /// Reloads the certificate for browsers, and returns whether it has changed. This is separate from
    /// [`Credentials::reload`], so that a fault in one certificate does not block the other.
    ///
    /// # Errors
    /// If the new certificate cannot be used. The old one then stays in use.
    pub fn reload_public(&self) -> Result<bool, Error> {
        let Some(files) = self.files.as_ref().and_then(|files| files.public.as_ref()) else { return Ok(false) };
        let pem = files.read()?;
        let current = self.configs();
        if current.pems.public.as_ref() == Some(&pem) {
            return Ok(false);
        }
        let checked = for_anybody(&pem).and_then(|(_, validity)| validity.check(SystemTime::now()));
        checked.map_err(|why| files.unusable_for_browsers(&why))?;
        self.current.send_replace(Configs::new(Pems { public: Some(pem), ..current.pems.clone() })?.into());
        Ok(true)
    }

    /// The current TLS configurations, for a new connection.
    pub fn configs(&self) -> Arc<Configs> {
        self.current.borrow().clone()
    }

    pub fn cluster(&self) -> &str {
        &self.cluster
    }

    pub fn holder(&self) -> Option<Principal> {
        Principal::of_role(self.configs().own.name(), &self.cluster)
    }

    /// Identifies the peer that presented `chain` in a successful handshake. Fails if the peer is not of this cluster.
    pub fn peer(&self, chain: &[CertificateDer<'static>]) -> Result<Peer, Error> {
        let certificate = Certificate::from_der(chain.first().map_or(&[], AsRef::as_ref))?;
        let holder = Principal::of_role(certificate.name(), &self.cluster);
        let stranger =
            || Error(format!("its certificate is that of {}, who is not of this cluster", certificate.name()));
        Ok(Peer { holder: holder.ok_or_else(stranger)?, certificate, chain: chain.to_vec() })
    }

    /// Waits until reloaded certificates no longer trust `peer`. The caller must then close the connection, or a stolen
    /// key would keep working after its authority was replaced.
    pub async fn distrusts(&self, peer: &Peer) {
        // `wait_for` cannot fail, because the channel's sender lives as long as `self`.
        let _ = self.current.subscribe().wait_for(|configs| configs.verify(&peer.chain).is_err()).await;
    }
}
