//! Clusters with TLS and tokens. The harness's clients know only addresses, so they look up here what an address needs.

use std::{
    collections::BTreeMap,
    io,
    path::PathBuf,
    sync::{Arc, PoisonError, RwLock},
    time::Duration,
};

use catalog_net::{Stream, TcpStream, Transport};
use cluster_layout::Layout;
use rustls::{
    ClientConfig, RootCertStore,
    crypto::aws_lc_rs::default_provider,
    pki_types::{CertificateDer, ServerName, pem::PemObject},
};
use server_kit::security::transport;
use tokio_rustls::TlsConnector;

/// How often the operator's certificate is read again.
const RELOAD_EVERY: Duration = Duration::from_millis(100);

static PORTS: RwLock<BTreeMap<String, SecurePort>> = RwLock::new(BTreeMap::new());

/// What a client needs at an HTTP port with TLS.
#[derive(Debug, Clone)]
pub struct SecurePort {
    authorities: PathBuf,
    /// A token that may do everything.
    pub token: String,
}

impl SecurePort {
    /// The port at `host:port`, if it has TLS.
    pub fn at(address: &str) -> Option<Self> {
        PORTS.read().unwrap_or_else(PoisonError::into_inner).get(address).cloned()
    }

    /// Says what `host:port` needs from now on.
    pub fn set(address: &str, port: Option<Self>) {
        let mut ports = PORTS.write().unwrap_or_else(PoisonError::into_inner);
        match port {
            Some(port) => ports.insert(address.to_owned(), port),
            None => ports.remove(address),
        };
    }

    /// The port of a URL, if it has TLS, and the URL with `https`.
    pub fn of_url(url: &str) -> Option<(Self, String)> {
        let rest = url.split_once("://")?.1;
        Some((Self::at(rest.split('/').next()?)?, format!("https://{rest}")))
    }

    /// Shakes hands as a client without a certificate does.
    pub async fn greet(&self, socket: TcpStream) -> io::Result<Stream> {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(CertificateDer::pem_slice_iter(&std::fs::read(&self.authorities)?).flatten());
        let config =
            ClientConfig::builder_with_provider(default_provider().into()).with_safe_default_protocol_versions();
        let config = config.map_err(io::Error::other)?.with_root_certificates(roots).with_no_client_auth();
        let name = ServerName::try_from("localhost").map_err(io::Error::other)?;
        Ok(Stream::Tls(Box::new(TlsConnector::from(Arc::new(config)).connect(name, socket).await?.into())))
    }
}

/// Has clients use TLS and `token` at the HTTP ports of `layout` from now on, or with `None` neither.
pub fn announce(layout: &Layout, token: Option<&str>) {
    let Some(tls) = &layout.tls else { return };
    let edges = layout.orders.iter().chain(&layout.frontends).map(|node| &node.listen);
    for address in layout.catalogs.iter().map(|node| &node.listen_client).chain(edges) {
        let authorities = tls.folder.join(cluster_tls::AUTHORITIES);
        SecurePort::set(address, token.map(|token| SecurePort { authorities, token: token.to_owned() }));
    }
}

/// Issues the certificates of all hosts of `layout`, and gathers them in the folder of this machine.
pub fn certify_in_one_folder(layout: &Layout) -> anyhow::Result<()> {
    let authority = cluster_authority::Authority::open_or_make(layout)?;
    authority.complete(None)?;
    let hosts = authority.hosts();
    for host in &hosts[1..] {
        for file in std::fs::read_dir(&host.folder)? {
            let file = file?;
            std::fs::copy(file.path(), hosts[0].folder.join(file.file_name()))?;
        }
    }
    Ok(())
}

/// How the operator connects, also after certificates were exchanged.
///
/// # Panics
/// If the layout has TLS and there is no certificate.
pub fn operator(layout: &Layout) -> Transport {
    let transport = transport::of_tool(layout).unwrap_or_else(|error| panic!("{error:#}"));
    if let Some(credentials) = transport.credentials().map(Arc::downgrade) {
        std::thread::spawn(move || {
            while credentials.upgrade().map(|credentials| credentials.reload()).is_some() {
                std::thread::sleep(RELOAD_EVERY);
            }
        });
    }
    transport
}
