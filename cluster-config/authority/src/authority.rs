//! The files of a cluster's certificate authority, and the folders of certificates that it issues.
//!
//! The layout's TLS folder, `tls`, gets the certificates for this machine: those of tools and of servers on loopback.
//! Next to it, `tls-authority` holds the authority's key, and under `hosts` one folder for each other machine. Every
//! step can be interrupted and repeated.

use std::{
    collections::BTreeMap,
    fs::{self, File, Permissions},
    io::Write,
    net::IpAddr,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    time::{Duration, SystemTime},
};

use anyhow::{Context, ensure};
use cluster_layout::{
    Layout,
    file::{Replacement, unless_missing},
    folder::{create_private, hide_from_git},
    layout::is_loopback,
};
use cluster_tls::{AUTHORITIES, Certificate, Credentials, KeyFiles, Pems, Principal, is_server_name, role_name};
use rustix::fs::{FlockOperation, flock};

use crate::signer::{EARLY, Signer};

/// The default and maximum lifetime of a certificate, in days.
pub const TEN_YEARS: u32 = 3650;

/// The file of the authority that signs. `NEXT` and `PREVIOUS` exist only while the authority is being replaced.
const CURRENT: &str = "current.pem";
const NEXT: &str = "next.pem";
const PREVIOUS: &str = "previous.pem";
/// The file with extra host names for the certificates of all front ends, one per line.
const NAMES: &str = "names.txt";
/// The file mode of new private keys.
const SECRET: u32 = 0o600;
const PUBLIC: u32 = 0o644;

/// The progress of an exchange, which replaces the certificate authority with a new one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Exchange {
    Done,
    /// Both the new and the old authority are trusted. The old authority still signs.
    BothTrusted,
    /// The new authority has reissued all certificates, and the old authority is still trusted.
    Reissued,
}

/// A machine, with the folder and the holders of the certificates that it needs.
#[derive(Debug, Clone)]
pub struct Host {
    /// The machine's name or address. `None` for the local machine, to which nothing has to be copied.
    pub name: Option<String>,
    pub folder: PathBuf,
    pub holders: Vec<String>,
}

/// A cluster's certificate authority. A lock keeps other programs from changing its files while this value exists.
#[derive(Debug)]
pub struct Authority<'a> {
    layout: &'a Layout,
    folder: PathBuf,
    home: PathBuf,
    _lock: File,
}

impl<'a> Authority<'a> {
    /// Opens the certificate authority of `layout`, or creates one if the cluster has no certificates yet.
    pub fn open_or_make(layout: &'a Layout) -> anyhow::Result<Self> {
        let (folder, home) = folders(layout)?;
        if !folder.join(AUTHORITIES).exists() {
            // The servers' user may have to read the certificates' folder, so only git is kept out of it.
            if !folder.exists() {
                let made = fs::create_dir_all(&folder).and_then(|()| hide_from_git(&folder));
                made.with_context(|| format!("cannot make {}", folder.display()))?;
            }
            create_private(&home).with_context(|| format!("cannot make {}", home.display()))?;
            let _lock = lock(&home)?;
            if !home.join(CURRENT).exists() {
                write(&[(&home.join(CURRENT), &Signer::generate()?.pem(), SECRET)])?;
            }
        }
        Self::open(layout)
    }

    /// Opens and locks the existing certificate authority of `layout`.
    pub fn open(layout: &'a Layout) -> anyhow::Result<Self> {
        let (folder, home) = folders(layout)?;
        ensure!(
            home.join(CURRENT).exists(),
            "{} has no authority that this user can read: run this where catalogctl cert make was run first; to start over, move {} \
             aside and run cert make",
            home.display(),
            folder.display()
        );
        Ok(Self { layout, folder, _lock: lock(&home)?, home })
    }

    /// The folder that holds the authority's private key.
    pub fn home(&self) -> &Path {
        &self.home
    }

    /// The machines that need certificates: the local machine first, then the others.
    pub fn hosts(&self) -> Vec<Host> {
        let mut hosts = BTreeMap::from([(None, tool_holders(self.layout))]);
        for node in self.layout.names() {
            let host = self.layout.hosts_of(&node).find(|host| !is_loopback(host)).map(str::to_owned);
            hosts.entry(host).or_default().push(node);
        }
        let folder = |name: &Option<String>| {
            name.as_ref().map_or(self.folder.clone(), |name| self.home.join("hosts").join(name))
        };
        hosts.into_iter().map(|(name, holders)| Host { folder: folder(&name), name, holders }).collect()
    }

    /// Issues the certificates that are missing, expired or outdated, and returns their holders. Without `days`, each
    /// gets the lifetime of the certificate that it replaces, or else that of the operator's certificate.
    pub fn complete(&self, days: Option<u32>) -> anyhow::Result<Vec<String>> {
        self.fill(days, false)
    }

    /// Reissues all certificates with new keys, and returns their holders.
    pub fn renew(&self, days: impl Into<Option<u32>>) -> anyhow::Result<Vec<String>> {
        self.fill(days.into(), true)
    }

    /// Adds names, such as a load balancer's, to all certificates that front ends get from now on.
    pub fn add_names(&self, new: &[String]) -> anyhow::Result<()> {
        if new.is_empty() {
            return Ok(());
        }
        let mut names = self.added_names()?;
        for name in new {
            check_name(name)?;
            if !names.contains(name) {
                names.push(name.clone());
            }
        }
        write(&[(&self.home.join(NAMES), &(names.join("\n") + "\n"), PUBLIC)])
    }

    fn added_names(&self) -> anyhow::Result<Vec<String>> {
        let path = self.home.join(NAMES);
        let text = unless_missing(fs::read_to_string(&path));
        let text = text.with_context(|| format!("cannot read {}", path.display()))?.unwrap_or_default();
        text.split_whitespace().try_for_each(check_name).with_context(|| format!("correct {}", path.display()))?;
        Ok(text.split_whitespace().map(str::to_owned).collect())
    }

    /// The progress of the current exchange of the authority; `Done` if none is under way.
    pub fn exchange(&self) -> Exchange {
        match [NEXT, PREVIOUS].map(|name| self.home.join(name).exists()) {
            [true, _] => Exchange::BothTrusted,
            [false, true] => Exchange::Reissued,
            [false, false] => Exchange::Done,
        }
    }

    /// Starts or continues the exchange of the authority by one step. All servers must already use the previous step's
    /// files.
    pub fn advance(&self, days: Option<u32>) -> anyhow::Result<Exchange> {
        let [current, next, previous] = [CURRENT, NEXT, PREVIOUS].map(|name| self.home.join(name));
        match self.exchange() {
            Exchange::Done => write(&[(&next, &Signer::generate()?.pem(), SECRET)])?,
            Exchange::BothTrusted => {
                write(&[(&previous, &self.signer(CURRENT)?.pem(), SECRET)])?;
                fs::rename(next, current)?;
            }
            Exchange::Reissued => fs::remove_file(previous)?,
        }
        File::open(&self.home)?.sync_all()?;
        self.complete(days)?;
        Ok(self.exchange())
    }

    /// Returns test credentials that can connect only to servers that use the files of the exchange's latest step.
    pub fn probe(&self) -> anyhow::Result<Credentials> {
        let newest = self.newest()?;
        let authorities = match self.exchange() {
            Exchange::BothTrusted => self.trusted()?,
            Exchange::Reissued | Exchange::Done => newest.certificate.clone(),
        };
        let own = newest.issue(&self.names(&Principal::Operator.to_string())?, after(1))?;
        Ok(Credentials::unchecked(&self.layout.cluster, Pems { authorities, own, public: None })?)
    }

    /// The authority that will sign once the current exchange, if any, is finished.
    pub fn newest(&self) -> anyhow::Result<Signer> {
        self.signer(if self.exchange() == Exchange::BothTrusted { NEXT } else { CURRENT })
    }

    fn fill(&self, days: Option<u32>, renews: bool) -> anyhow::Result<Vec<String>> {
        let signer = self.signer(CURRENT)?;
        let authorities = self.trusted()?;
        let mut issued = Vec::new();
        let usual_days = days_of(&KeyFiles::of(&self.folder, &Principal::Operator.to_string())).unwrap_or(TEN_YEARS);
        for Host { folder, holders, .. } in self.hosts() {
            fs::create_dir_all(&folder).with_context(|| format!("cannot make {}", folder.display()))?;
            write(&[(&folder.join(AUTHORITIES), &authorities, PUBLIC)])?;
            for holder in holders {
                let files = KeyFiles::of(&folder, &holder);
                let names = self.names(&holder)?;
                let is_right = |old: Certificate| {
                    old.names == names && old.issuer == signer.name() && old.ends > SystemTime::now()
                };
                if renews || !self.usable(&files, &authorities).is_some_and(is_right) {
                    let days = days.or_else(|| days_of(&files)).unwrap_or(usual_days);
                    let new = signer.issue(&names, after(days))?;
                    write(&[(&files.key, &new.key, SECRET), (&files.chain, &new.chain, PUBLIC)])?;
                    issued.push(holder);
                }
            }
        }
        Ok(issued)
    }

    /// The certificate in `files`, if both the certificate and its key can be loaded.
    fn usable(&self, files: &KeyFiles, authorities: &str) -> Option<Certificate> {
        let pems = Pems { authorities: authorities.to_owned(), own: files.read().ok()?, public: None };
        Some(Credentials::unchecked(&self.layout.cluster, pems).ok()?.configs().own.clone())
    }

    /// The names for the certificate of `holder`: its role name, and for a server the host names that HTTP clients use.
    fn names(&self, holder: &str) -> anyhow::Result<Vec<String>> {
        let is_frontend = matches!(Principal::parse(holder), Some(Principal::Frontend(_)));
        let added = if is_frontend { self.added_names()? } else { Vec::new() };
        let mut names = vec![role_name(holder, &self.layout.cluster)];
        let hosts = self.layout.hosts_of(holder).flat_map(|host| [host, "localhost", "127.0.0.1", "::1"]);
        for host in hosts.chain(added.iter().map(String::as_str)) {
            let host =
                host.parse::<IpAddr>().map_or_else(|_| host.trim_end_matches('.').to_owned(), |ip| ip.to_string());
            if !names.contains(&host) {
                names.push(host);
            }
        }
        Ok(names)
    }

    fn trusted(&self) -> anyhow::Result<String> {
        let present = [CURRENT, NEXT, PREVIOUS].into_iter().filter(|name| self.home.join(name).exists());
        present.map(|name| Ok(self.signer(name)?.certificate)).collect()
    }

    fn signer(&self, name: &str) -> anyhow::Result<Signer> {
        let path = self.home.join(name);
        let read = || Signer::parse(&fs::read_to_string(&path)?);
        read().with_context(|| format!("cannot read the authority in {}; put your copy of it back", path.display()))
    }
}

/// The holders of certificates that are not servers.
pub fn tool_holders(layout: &Layout) -> Vec<String> {
    let archiver = layout.archive.as_ref().map(|_| Principal::Archiver);
    [Principal::Operator].iter().chain(&archiver).map(ToString::to_string).collect()
}

fn check_name(name: &str) -> anyhow::Result<()> {
    ensure!(
        is_server_name(name.strip_prefix("*.").unwrap_or(name)),
        "{name:?} is not a host name or IP address: write it in ASCII, without scheme and port, as in shop.example"
    );
    Ok(())
}

/// The `--days` value with which the certificate in `files` was issued.
fn days_of(files: &KeyFiles) -> Option<u32> {
    let lifetime = Certificate::from_pem(&fs::read(&files.chain).ok()?).ok()?.lifetime().saturating_sub(EARLY);
    let days = u32::try_from((lifetime.as_secs() + 43_200) / 86_400).ok()?;
    Some(days.clamp(1, TEN_YEARS))
}

fn after(days: u32) -> SystemTime {
    SystemTime::now() + Duration::from_secs(86_400) * days
}

/// The layout's TLS folder, and the folder of the authority's key next to it.
fn folders(layout: &Layout) -> anyhow::Result<(PathBuf, PathBuf)> {
    let tls =
        layout.tls.as_ref().context("the layout has no [tls]: add that line at its end; for a local cluster, cluster-config up --secure does it all")?;
    let folder: PathBuf = std::path::absolute(&tls.folder)?.components().collect();
    let mut home = folder.clone().into_os_string();
    home.push("-authority");
    Ok((folder, home.into()))
}

fn lock(home: &Path) -> anyhow::Result<File> {
    let folder = File::open(home).with_context(|| format!("cannot open {}", home.display()))?;
    flock(&folder, FlockOperation::LockExclusive)?;
    Ok(folder)
}

/// Replaces several files in one folder. All are written and synced before the first is renamed, so that a key and its
/// certificate mismatch only briefly.
fn write(files: &[(&Path, &str, u32)]) -> anyhow::Result<()> {
    let replace = || {
        let mut staged = Vec::new();
        for (path, text, mode) in files {
            let mut new = Replacement::begin(path, *mode)?;
            if !path.exists() {
                // Override the umask, because servers and clients must be able to read certificates.
                new.file().set_permissions(Permissions::from_mode(*mode))?;
            }
            new.write_all(text.as_bytes())?;
            new.file().sync_all()?;
            staged.push(new);
        }
        staged.into_iter().try_for_each(Replacement::commit)
    };
    replace().with_context(|| format!("cannot write {}", files[0].0.display()))
}
