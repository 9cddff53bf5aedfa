//! Validates a layout, and words the errors for an invalid one.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use super::Layout;

/// The maximum for any duration in a layout. A greater value is probably in the wrong unit.
const MAX_TIME: Duration = Duration::from_secs(600);

/// Validates what the TOML types cannot: names, ids, addresses, times and sizes.
pub(super) fn check(layout: &Layout) -> Result<(), String> {
    if layout.cluster.is_empty()
        || layout.cluster.len() > 64
        || !layout.cluster.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_.".contains(&b))
    {
        return Err("`cluster` must be 1 to 64 letters, digits, dots, dashes or underscores".into());
    }
    if layout.catalogs.is_empty() {
        return Err("there is no catalog: add at least one [[catalog]] with id, client and peer".into());
    }
    for entry in layout.webhooks.allow.iter().filter(|entry| *entry != super::PUBLIC) {
        host(entry).map_err(|why| format!("[webhooks] `allow`: `{entry}` {why}, or \"public\""))?;
    }
    check_ids("catalog", layout.catalogs.iter().map(|node| node.id))?;
    check_ids("order", layout.orders.iter().map(|node| node.id))?;
    check_ids("frontend", layout.frontends.iter().map(|node| node.id))?;
    if let Some(node) = layout.catalogs.iter().find(|node| layout.retired.contains(&node.id)) {
        let id = node.id;
        return Err(format!("[[catalog]]: id {id} is `retired`, and an id is never used again; give it a new one"));
    }
    let ids = Vec::from_iter(layout.catalogs.iter().map(|node| node.id));
    if let Some(id) = layout.preferred_leaders.iter().find(|id| !ids.contains(id)) {
        return Err(format!("`preferred_leaders`: there is no [[catalog]] with id {id}; choose among {ids:?}"));
    }
    if let Some(entry) = layout.blocked_requests.iter().find(|entry| !is_id_or_fingerprint(entry)) {
        return Err(format!(
            "`blocked_requests`: `{entry}` is neither a command's id, which is a UUID, nor a fingerprint of 16 hexadecimal \
             digits; copy both from the halted replica's status"
        ));
    }
    layout.archive.iter().try_for_each(|archive| archive.check())?;
    check_addresses(layout)?;
    check_certificates(layout)?;
    check_times(layout)?;
    for (name, value) in [
        ("cache_entries", layout.cache_entries as u64),
        ("queue", layout.queue as u64),
        ("raft.snapshot_entries", layout.raft.snapshot_entries),
        ("raft.snapshot_bytes", layout.raft.snapshot_bytes),
        ("raft.log_cache_bytes", layout.raft.log_cache_bytes),
    ] {
        if value == 0 {
            return Err(format!("`{name}` must be at least 1"));
        }
    }
    Ok(())
}

fn is_id_or_fingerprint(entry: &str) -> bool {
    let lengths = Vec::from_iter(entry.split('-').map(str::len));
    matches!(lengths[..], [16] | [8, 4, 4, 4, 12]) && entry.chars().all(|c| c == '-' || c.is_ascii_hexdigit())
}

fn check_addresses(layout: &Layout) -> Result<(), String> {
    let mut used = BTreeMap::new();
    let public = layout.addresses().map(|(node, address)| (node, address, true));
    let listening = layout.listen_addresses().map(|(node, address)| (node, address, false));
    for (node, address, is_public) in public.chain(listening) {
        let host = host(address).map_err(|why| format!("{node}: `{address}` {why}"))?;
        if is_public && is_unspecified(host) {
            return Err(format!("{node}: `{address}` {UNSPECIFIED}"));
        }
        // Servers that listen on all interfaces may share a port, because they may run on different machines.
        let machine = if is_unspecified(host) { node } else { "" };
        if let Some(other) = used.insert((machine, address), node) {
            let who = if other == node { format!("{node} uses twice") } else { format!("{other} and {node} both use") };
            return Err(format!(
                "{who} `{address}`; give every server, and both ports of a catalog, an address of its own"
            ));
        }
    }
    Ok(())
}

fn check_certificates(layout: &Layout) -> Result<(), String> {
    for node in layout.orders.iter().chain(&layout.frontends) {
        let mistake = match (&node.certificate, &node.key) {
            (None, None) => continue,
            _ if layout.orders.contains(node) => "are for front ends; remove them here",
            (Some(_), None) | (None, Some(_)) => "go together; give both",
            _ if layout.tls.is_none() => "need [tls]; add it, and run catalogctl cert make",
            _ => continue,
        };
        return Err(format!("{}: `certificate` and `key` {mistake}", node.name));
    }
    Ok(())
}

fn check_times(layout: &Layout) -> Result<(), String> {
    let raft = &layout.raft;
    for (name, value) in [
        ("deadline_ms", layout.deadline),
        ("freshness_ms", layout.freshness),
        ("raft.heartbeat_ms", raft.heartbeat),
        ("raft.election_min_ms", raft.election_min),
        ("raft.election_max_ms", raft.election_max),
    ] {
        if value.is_zero() || value > MAX_TIME {
            return Err(format!("`{name}` must be from 1 to {} milliseconds", MAX_TIME.as_millis()));
        }
    }
    if raft.heartbeat * 2 > raft.election_min {
        return Err(format!(
            "`raft.election_min_ms` must be at least twice `raft.heartbeat_ms`, so at least {}, or one late heartbeat starts an election",
            (raft.heartbeat * 2).as_millis()
        ));
    }
    if raft.election_min >= raft.election_max {
        return Err(format!(
            "`raft.election_max_ms` must be greater than `raft.election_min_ms` ({}), or replicas start their elections at the same time",
            raft.election_min.as_millis()
        ));
    }
    Ok(())
}

fn check_ids(kind: &str, ids: impl Iterator<Item = u64>) -> Result<(), String> {
    let mut seen = BTreeSet::new();
    for id in ids {
        if id == 0 {
            return Err(format!("[[{kind}]]: `id` must be at least 1"));
        }
        if !seen.insert(id) {
            return Err(format!("[[{kind}]]: id {id} is given twice; give each an id of its own"));
        }
    }
    Ok(())
}

/// The host of `host:port`, without IPv6 brackets.
pub(super) fn host(address: &str) -> Result<&str, &'static str> {
    let (host, port) = address.rsplit_once(':').ok_or("has no port; write host:port")?;
    if !matches!(port.parse::<u16>(), Ok(1..)) || port.starts_with('+') {
        return Err("has no port from 1 to 65535; write host:port");
    }
    if let Some(inner) = host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
        inner
            .parse::<std::net::Ipv6Addr>()
            .map_err(|_| "is not an IPv6 address in brackets; write it as [::1]:50001")?;
        return Ok(inner);
    }
    if host.contains(':') {
        return Err("is an IPv6 address without brackets; write [address]:port");
    }
    let digits = host.bytes().all(|b| b.is_ascii_digit() || b == b'.');
    match host.parse::<std::net::Ipv4Addr>() {
        Ok(_) => Ok(host),
        Err(_) if digits => Err("is neither a host name nor an IPv4 address; write it as 10.1.0.11:50001"),
        Err(_) if host.len() > 253 || !host.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_.".contains(&b)) => {
            Err("has no usable host; write host:port with a host name, an IPv4 address, or [IPv6]")
        }
        Err(_) => Ok(host),
    }
}

const UNSPECIFIED: &str = "names every interface, but others must be able to connect to it; write this machine's own \
                           address or name, and where it listens as `listen`, `listen_client` or `listen_peer`";

pub(super) fn is_unspecified(host: &str) -> bool {
    host.parse::<std::net::IpAddr>().is_ok_and(|ip| ip.is_unspecified())
}

/// Whether a host can only be reached from its own machine.
pub fn is_loopback(host: &str) -> bool {
    host == "localhost" || host.parse::<std::net::IpAddr>().is_ok_and(|ip| ip.is_loopback())
}
