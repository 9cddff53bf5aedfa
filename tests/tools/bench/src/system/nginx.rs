//! nginx with `proxy_cache` in front of the bare server, tuned as its manual recommends: one worker per core,
//! long-lived connections, an open-file cache, and no access log.

use anyhow::{Context, ensure};
use cluster_config::launch::free_addresses;
use tests::{Client, TestCluster, secure::SecurePort};
use tokio::process::Command;

use super::{Peer, bare::accepts};
use crate::{
    process::{Folder, Server, find},
    rows::Workload,
};

/// Starts nginx and fills its cache from `upstream`. With `tls_from`, it uses the certificate of that cluster's front
/// end.
pub(super) async fn start(folder: &Folder, upstream: &str, tls_from: Option<&TestCluster>) -> anyhow::Result<Peer> {
    let address = free_addresses(1)?.remove(0);
    let home = folder.turn("nginx")?;
    let mut listen = format!("listen {address} backlog=4096");
    if let Some(tls_from) = tls_from {
        let files = tls_from.data("tls/frontend-1").display().to_string();
        listen += &format!(
            " ssl; ssl_protocols TLSv1.3; ssl_certificate \"{files}.crt\"; ssl_certificate_key \"{files}.key\""
        );
        SecurePort::set(&address, SecurePort::of_url(&tls_from.front()).map(|(port, _)| port));
    }
    std::fs::write(home.join("nginx.conf"), configuration(&listen, upstream))?;
    let mut command = Command::new(find("nginx").context("nginx is not installed")?);
    command.arg("-p").arg(&home).args(["-c", "nginx.conf", "-e", "error.log"]);
    let mut server = Server::start(folder, "nginx", command)?;
    accepts(&mut server, &address).await?;
    for path in Workload::CACHED.map(Workload::cached_path) {
        let (http, url) = (Client::without_pool(), format!("http://{address}{path}"));
        http.get(&url).await.expect(200);
        let again = http.get(&url).await.expect(200);
        ensure!(again.header("x-cache") == Some("HIT"), "nginx did not cache the response: {again:?}");
    }
    Ok(Peer::new(address, vec![server]))
}

fn configuration(listen: &str, upstream: &str) -> String {
    format!(
        "daemon off;
pid nginx.pid;
worker_processes auto;
worker_rlimit_nofile 16384;
events {{ worker_connections 8192; }}
http {{
    access_log off;
    sendfile on;
    tcp_nopush on;
    keepalive_timeout 1h;
    keepalive_requests 1000000000;
    open_file_cache max=10000 inactive=1h;
    client_body_temp_path body;
    proxy_temp_path proxy;
    fastcgi_temp_path fastcgi;
    uwsgi_temp_path uwsgi;
    scgi_temp_path scgi;
    proxy_cache_path cache levels=1:2 keys_zone=items:16m inactive=1h use_temp_path=off;
    server {{
        {listen};
        location / {{
            proxy_pass http://{upstream};
            proxy_cache items;
            proxy_cache_valid 200 1h;
            proxy_ignore_headers Cache-Control;
            add_header X-Cache $upstream_cache_status;
        }}
    }}
}}
"
    )
}
