//! Builds the transport of a server or tool from the certificates that the layout configures.

use anyhow::Context;
use catalog_net::{
    Transport,
    client::{CatalogClient, Options, ReplicaAddress},
};
use cluster_layout::{CatalogNode, Layout};
use cluster_tls::{Credentials, Files, KeyFiles, Principal};

/// The transport for `holder`, which is a server's name, `operator` or `archiver`. Uses TLS if the layout has it.
pub fn of(layout: &Layout, holder: &str) -> anyhow::Result<Transport> {
    let Some(tls) = &layout.tls else { return Ok(Transport::default()) };
    let front = layout.frontends.iter().find(|node| node.name == holder);
    let public = front.and_then(|node| Some(KeyFiles { chain: node.certificate.clone()?, key: node.key.clone()? }));
    let files =
        Files { cluster: layout.cluster.clone(), holder: holder.to_owned(), folder: tls.folder.clone(), public };
    Ok(Transport::tls(Credentials::load(files)?, tls.also_plain))
}

/// Chooses the certificate that a tool on this machine presents: the operator's; or else a replica's, so that a
/// replica's machine can make backups; or else the archiver's, which has the fewest rights. `None` if this user can
/// read none.
pub fn tool_holder(layout: &Layout) -> Option<String> {
    let folder = &layout.tls.as_ref()?.folder;
    let replicas = layout.catalogs.iter().map(|node| node.name.clone());
    [Principal::Operator.to_string()]
        .into_iter()
        .chain(replicas)
        .chain([Principal::Archiver.to_string()])
        .find(|holder| KeyFiles::of(folder, holder).read().is_ok())
}

/// The transport with which a tool on this machine connects to the servers.
pub fn of_tool(layout: &Layout) -> anyhow::Result<Transport> {
    let Some(tls) = &layout.tls else { return Ok(Transport::default()) };
    let holder = tool_holder(layout).with_context(|| {
        format!(
            "this needs operator.crt and operator.key in {}, readable by this user: run it where catalogctl cert make was run, or copy \
             them from there. For backups and the archive, archiver.crt and archiver.key are enough",
            tls.folder.display()
        )
    })?;
    of(layout, &holder)
}

/// Creates a client for the layout's replicas. It identifies itself by its certificate's holder, or else as `sender`.
pub fn catalog_client(layout: &Layout, sender: &str, transport: &Transport) -> CatalogClient {
    let holder = transport.credentials().and_then(|credentials| credentials.holder());
    let replica =
        |node: &CatalogNode| ReplicaAddress { id: node.id, name: node.name.clone(), address: node.peer.clone() };
    let options = Options {
        cluster: layout.cluster.clone(),
        sender: holder.map_or_else(|| sender.to_owned(), |holder| holder.to_string()),
        replicas: layout.catalogs.iter().map(replica).collect(),
    };
    CatalogClient::with_transport(options, transport.clone())
}
