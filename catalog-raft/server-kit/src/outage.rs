//! Explains why the cluster cannot take orders, and which servers to start.

use std::net::{IpAddr, SocketAddr};

use cluster_config::hint::{TOOL, unit};

#[derive(Debug, Clone, Copy)]
pub struct Server<'a> {
    /// The server's name in the layout, such as `catalog-2`, `order-1` or `frontend-1`.
    pub name: &'a str,
    /// The server's address, as `host:port`.
    pub address: &'a str,
    /// Whether the server responds, even if only with an error.
    pub answers: bool,
    /// Whether the server is a replica that has halted because it cannot apply a log entry.
    pub has_halted: bool,
    /// Whether the server has itself said that it is ready.
    pub is_ready: bool,
    /// Whether a request to the server timed out, and nothing else shows that the server is down. It may still serve
    /// the connections that it has, or machines that are on another network.
    pub is_silent: bool,
}

/// Explains why nothing can be bought and what to do, or that this is unknown. Returns `None` if orders work. `is_led`
/// is whether a majority of the replicas agrees on a leader. `is_installed` is whether the servers run as systemd
/// services, even on loopback.
pub fn explain(servers: &[Server<'_>], is_led: bool, is_installed: bool) -> Option<String> {
    let of_kind = |kind| Vec::from_iter(servers.iter().filter(|server| server.name.starts_with(kind)).copied());
    let catalogs = of_kind("catalog-");
    let orders = of_kind("order-");
    let fronts = of_kind("frontend-");
    // A replica or front end is ready only if a leader has a majority, even a leader that does not respond here.
    let is_led = is_led || (silent(&catalogs).is_some() && catalogs.iter().chain(&fronts).any(|it| it.is_ready));
    let is_confirmed = fronts.iter().any(|front| front.answers && !front.is_silent);
    if !is_led
        && !is_confirmed
        && let Some(unknown) = silent(&catalogs)
    {
        return Some(unknown);
    }
    let all = catalogs.len();
    let needed = catalogs.len() / 2 + 1;
    let lost = down(&catalogs);
    let halted = catalogs.iter().filter(|server| server.has_halted).count();
    if !is_led && halted > 0 && all - halted < needed {
        return Some(format!(
            "nothing can be bought: {halted} of {all} catalogs cannot apply a log entry, and {needed} must run; the \
             status line of each halted replica has the next step"
        ));
    }
    if !is_led && all - lost.len() - halted >= needed {
        return Some(
            "nothing can be bought: the catalogs have no leader that a majority agrees on; if that stays so for more than a few \
             seconds, their logs say who cannot reach whom"
                .to_owned(),
        );
    }
    let (what, lost) = if !is_led {
        let are = if lost.len() == 1 { "is" } else { "are" };
        let also = if halted > 0 { format!(", {halted} cannot apply a log entry") } else { String::new() };
        (format!("{} of {all} catalogs {are} down{also}, and {needed} must be up", lost.len()), lost)
    } else if !orders.is_empty() && down(&orders).len() == orders.len() {
        if let Some(unknown) = silent(&orders) {
            return Some(unknown);
        }
        ("no order server is up".to_owned(), orders)
    } else {
        return None;
    };
    Some(format!("nothing can be bought: {what}; {}", start(&lost, is_installed)))
}

/// If some of `servers` are silent, says that the state of the store is unknown because of them.
fn silent(servers: &[Server<'_>]) -> Option<String> {
    let names = Vec::from_iter(servers.iter().filter(|server| server.is_silent).map(|server| server.name)).join(", ");
    (!names.is_empty()).then(|| {
        format!("cannot tell whether orders work: no response from {names}; check their machines, logs and firewalls")
    })
}

fn down<'a>(of: &[Server<'a>]) -> Vec<Server<'a>> {
    of.iter().filter(|server| !server.answers).copied().collect()
}

/// Returns the advice on how to start the servers in `down`.
pub fn start(down: &[Server<'_>], is_installed: bool) -> String {
    let names = Vec::from_iter(down.iter().map(|server| server.name)).join(", ");
    let Some(elsewhere) = down.iter().find(|server| !is_here(server.address)) else {
        let units: Vec<_> = down.iter().map(|server| unit(server.name)).collect();
        let command = if is_installed { format!("systemctl start {}", units.join(" ")) } else { format!("{TOOL} up") };
        return format!("{command} starts {names}");
    };
    format!(
        "start {names} on their own machines, with systemd as in `systemctl start {}` at {}",
        unit(elsewhere.name),
        elsewhere.address
    )
}

/// Whether `address` is a loopback address. A cluster on loopback is normally started with `make up`.
fn is_here(address: &str) -> bool {
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
    host == "localhost" || address.parse::<SocketAddr>().map(|at| at.ip()).is_ok_and(|ip: IpAddr| ip.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Servers at `host`. Those whose name ends in `!` are down, with `?` they have halted, with `~` they are silent,
    /// and with `+` ready.
    fn told(names: &str, host: &str, is_led: bool) -> Option<String> {
        let address = format!("{host}:1");
        let server = |name: &'static str| Server {
            name: name.trim_end_matches(['!', '?', '~', '+']),
            address: &address,
            answers: !name.ends_with(['!', '~']),
            has_halted: name.ends_with('?'),
            is_ready: name.ends_with('+'),
            is_silent: name.ends_with('~'),
        };
        explain(&names.to_owned().leak().split(' ').map(server).collect::<Vec<_>>(), is_led, false)
    }

    #[test]
    fn silence_is_not_taken_for_an_outage() {
        let told = |names, is_led| told(names, "10.1.0.11", is_led).unwrap_or_default();
        assert_eq!(told("catalog-1~ catalog-2+ catalog-3+ order-1 frontend-1", false), "");
        assert_eq!(told("catalog-1~ catalog-2~ catalog-3~ order-1 frontend-1+", false), "");
        let unknown = told("catalog-1~ catalog-2~ catalog-3 order-1 frontend-1~", false);
        assert!(unknown.starts_with("cannot tell whether orders work: no response from catalog-1, catalog-2;"));
        assert!(told("catalog-1+ order-1! order-2~ frontend-1+", true).contains("no response from order-2;"));
        let confirmed = told("catalog-1~ catalog-2~ catalog-3 order-1 frontend-1", false);
        assert!(confirmed.starts_with("nothing can be bought: 2 of 3 catalogs are down"), "{confirmed}");
    }

    #[test]
    fn the_message_names_missing_servers_and_how_to_start_them() {
        let here = "127.0.0.1";
        // One order server is enough.
        assert_eq!(told("catalog-1 catalog-2 catalog-3! order-1 order-2! frontend-1!", here, true), None);
        for (names, is_led, expected) in [
            (
                "catalog-1 catalog-2! catalog-3! order-1 frontend-1",
                false,
                "2 of 3 catalogs are down, and 2 must be up; cluster-config up starts catalog-2, catalog-3",
            ),
            (
                "catalog-1! order-1 frontend-1",
                false,
                "1 of 1 catalogs is down, and 1 must be up; cluster-config up starts catalog-1",
            ),
            ("catalog-1 catalog-2 catalog-3! order-1 frontend-1", false, "the catalogs have no leader"),
            ("catalog-1? catalog-2? catalog-3 order-1", false, "2 of 3 catalogs cannot apply a log entry"),
            ("catalog-1? catalog-2! catalog-3 order-1", false, "1 of 3 catalogs is down, 1 cannot apply a log entry"),
            (
                "catalog-1 order-1! order-2! frontend-1",
                true,
                "no order server is up; cluster-config up starts order-1, order-2",
            ),
        ] {
            let told = told(names, here, is_led).expect(names);
            assert!(told.starts_with(&format!("nothing can be bought: {expected}")), "{names}: {told}");
        }
        let elsewhere =
            told("catalog-1! catalog-2! catalog-3 order-1 frontend-1", "10.1.0.11", false).expect("no quorum");
        assert!(elsewhere.contains("`systemctl start catalog-raft@1` at 10.1.0.11:1"), "{elsewhere}");
        let down = ["catalog-4", "order-1"].map(|name| Server {
            name,
            address: "127.0.0.1:1",
            answers: false,
            has_halted: false,
            is_ready: false,
            is_silent: false,
        });
        assert_eq!(start(&down, true), "systemctl start catalog-raft@4 order@1 starts catalog-4, order-1");
    }
}
