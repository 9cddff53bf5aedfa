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

/// The file with the trusted authorities.
pub const AUTHORITIES: &str = "ca.crt";
/// A certificate and its key are not replaced at the same instant. So a start reads them again, this often and after this pause.
const RETRIES: (u32, Duration) = (5, Duration::from_millis(100));

/// The files of a certificate and of its key.
#[derive(Debug, Clone)]
pub struct KeyFiles {
    /// The certificate, with its chain.
    pub chain: PathBuf,
    pub key: PathBuf,
}

impl KeyFiles {
    /// Those of `holder` in a cluster's folder.
    pub fn of(folder: &Path, holder: &str) -> Self {
        Self { chain: folder.join(format!("{holder}.crt")), key: folder.join(format!("{holder}.key")) }
    }

    pub fn read(&self) -> Result<KeyPem, Error> {
        Ok(KeyPem { chain: read(&self.chain)?, key: read(&self.key)? })
    }

    /// Adds the advice for a certificate that `catalogctl` cannot renew.
    fn unusable_for_browsers(&self, why: &Error) -> Error {
        Error(format!(
            "the certificate for browsers in {}, or its chain, cannot be used: {why}; get a valid chain and its key from their issuer",
            self.chain.display()
        ))
    }
}

/// Where the certificates of a server or an operator are.
#[derive(Debug, Clone)]
pub struct Files {
    pub cluster: String,
    /// `catalog-2`, or `operator`.
    pub holder: String,
    /// The folder with `ca.crt`, and the holder's certificate and key.
    pub folder: PathBuf,
    /// What a front end shows to browsers instead.
    pub public: Option<KeyFiles>,
}

impl Files {
    /// An expired certificate for browsers is accepted here: at a start there is no better one to keep.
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

    /// Settings with which others will accept the holder. Here the reason is clearer than in their logs.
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

/// The text of a PEM file, without what editors and pasting add to it.
fn read(path: &Path) -> Result<String, Error> {
    let bytes = fs::read(path).map_err(Error::about(format!("cannot read {}", path.display())))?;
    Ok(String::from_utf8_lossy(&bytes).replace('\u{feff}', "").lines().flat_map(|line| [line.trim(), "\n"]).collect())
}

/// The other side of a connection, as its certificate has proven it.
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

    /// Takes them as they are, to find out whether a server accepts them.
    pub fn unchecked(cluster: &str, pems: Pems) -> Result<Self, Error> {
        Ok(Self { cluster: cluster.to_owned(), files: None, current: watch::Sender::new(Configs::new(pems)?.into()) })
    }

    /// Reads the cluster's files again, and returns whether they have changed.
    ///
    /// # Errors
    /// Why the new ones cannot be used. The old ones stay then.
    pub fn reload(&self) -> Result<bool, Error> {
        let Some(files) = &self.files else { return Ok(false) };
        let pems = files.read(self.configs().pems.public.clone())?;
        let is_new = pems != self.configs().pems;
        if is_new {
            self.current.send_replace(files.checked(pems)?.into());
        }
        Ok(is_new)
    }

    /// The same for the certificate for browsers. A fault in one of the two does not hold up the other.
    ///
    /// # Errors
    /// Why the new one cannot be used. The old one stays then.
    pub fn reload_public(&self) -> Result<bool, Error> {
        let Some(files) = self.files.as_ref().and_then(|files| files.public.as_ref()) else { return Ok(false) };
        let (pem, current) = (files.read()?, self.configs());
        if current.pems.public.as_ref() == Some(&pem) {
            return Ok(false);
        }
        let checked = for_anybody(&pem).and_then(|(_, validity)| validity.check(SystemTime::now()));
        checked.map_err(|why| files.unusable_for_browsers(&why))?;
        self.current.send_replace(Configs::new(Pems { public: Some(pem), ..current.pems.clone() })?.into());
        Ok(true)
    }

    /// The settings for a new connection.
    pub fn configs(&self) -> Arc<Configs> {
        self.current.borrow().clone()
    }

    pub fn cluster(&self) -> &str {
        &self.cluster
    }

    pub fn holder(&self) -> Option<Principal> {
        Principal::of_role(self.configs().own.name(), &self.cluster)
    }

    /// Who has shown `chain` in a handshake that succeeded.
    pub fn peer(&self, chain: &[CertificateDer<'static>]) -> Result<Peer, Error> {
        let certificate = Certificate::from_der(chain.first().map_or(&[], AsRef::as_ref))?;
        let holder = Principal::of_role(certificate.name(), &self.cluster);
        let stranger =
            || Error(format!("its certificate is that of {}, who is not of this cluster", certificate.name()));
        Ok(Peer { holder: holder.ok_or_else(stranger)?, certificate, chain: chain.to_vec() })
    }

    /// Returns when new files no longer vouch for `peer`. Its connection must end then, or a stolen key would outlive its authority.
    pub async fn distrusts(&self, peer: &Peer) {
        // The sender lives as long as `self`.
        let _ = self.current.subscribe().wait_for(|configs| configs.verify(&peer.chain).is_err()).await;
    }
}
