//! Parses and formats the host name or IP address of a machine.

use std::net::{IpAddr, ToSocketAddrs, UdpSocket};

use anyhow::Context;

/// Parses a host name or IP address into a canonical form, so that hosts can be compared. IPv6 has no brackets.
pub fn parse(text: &str) -> Result<String, &'static str> {
    let text = text.trim();
    let name = text.trim_end_matches('.').to_ascii_lowercase();
    match text.trim_matches(['[', ']']).parse::<IpAddr>() {
        Ok(ip) if ip.is_unspecified() || ip.is_multicast() => Err("give an address that one machine has"),
        Ok(ip) => Ok(ip.to_canonical().to_string()),
        Err(_) if cluster_tls::is_server_name(&name) => Ok(name),
        Err(_) => Err("write a host name in ASCII or an IP address, without scheme, user and port, as in 10.1.0.11"),
    }
}

/// Formats `host` for use in `host:port`, with brackets around an IPv6 address.
pub fn bracketed(host: &str) -> String {
    if host.contains(':') { format!("[{host}]") } else { host.to_owned() }
}

pub fn is_this_machine(host: &str) -> anyhow::Result<bool> {
    let resolved = (host, 1).to_socket_addrs();
    let mut addresses = resolved.with_context(|| format!("{host} cannot be resolved: add it to DNS or /etc/hosts"))?;
    Ok(addresses.any(|at| at.ip().is_loopback() || UdpSocket::bind((at.ip(), 0)).is_ok()))
}
