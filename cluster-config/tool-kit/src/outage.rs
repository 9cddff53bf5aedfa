//! Explains why the cluster cannot take orders, and which servers to start.

pub mod sighting;

use std::net::{IpAddr, SocketAddr};

use cluster_layout::hint::{TOOL, unit};
use http_api::symptoms::{Finding, HALTED};

use self::sighting::{Sighting, is_led};

/// The code of a replica's finding that the store is closed.
pub const STORE_CLOSED: &str = "store_closed";
/// How to reopen a closed store.
pub const REOPEN: &str = "work through \"After a restore\" in docs/operator/recovery.md, then run catalogctl reopen";

/// Whether the store is closed according to the most advanced of `replicas`, each with its applied revision and its
/// findings. The others may not have applied the reopening yet.
pub fn is_closed<'a>(replicas: impl IntoIterator<Item = (u64, &'a [Finding])>) -> bool {
    let newest = replicas.into_iter().max_by_key(|(applied, _)| *applied);
    newest.is_some_and(|(_, findings)| findings.iter().any(|finding| finding.code == STORE_CLOSED))
}

/// Explains why nothing can be bought and what to do, or that this is unknown. Returns `None` if orders work.
/// `is_installed` is whether the servers run as systemd services, even on loopback.
pub fn explain(servers: &[Sighting], is_closed: bool, is_installed: bool) -> Option<String> {
    let closed = || format!("nothing can be bought: the store is closed after a restore; {REOPEN}");
    explain_servers(servers, is_installed).or_else(|| is_closed.then(closed))
}

fn explain_servers(servers: &[Sighting], is_installed: bool) -> Option<String> {
    let of_kind = |kind| Vec::from_iter(servers.iter().filter(|server| server.node.starts_with(kind)));
    let catalogs = of_kind("catalog-");
    let orders = of_kind("order-");
    let is_led = is_led(servers);
    let is_confirmed = of_kind("frontend-").iter().any(|front| front.answers() && !front.is_unconfirmed());
    if !is_led
        && !is_confirmed
        && let Some(unknown) = silent(&catalogs)
    {
        return Some(unknown);
    }
    let all = catalogs.len();
    let needed = catalogs.len() / 2 + 1;
    let lost = down(&catalogs);
    let halted = catalogs.iter().filter(|server| server.state() == HALTED).count();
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
fn silent(servers: &[&Sighting]) -> Option<String> {
    let names =
        Vec::from_iter(servers.iter().filter(|server| server.is_unconfirmed()).map(|server| &*server.node)).join(", ");
    (!names.is_empty()).then(|| {
        format!("cannot tell whether orders work: no response from {names}; check their machines, logs and firewalls")
    })
}

fn down<'a>(of: &[&'a Sighting]) -> Vec<&'a Sighting> {
    of.iter().filter(|server| !server.answers()).copied().collect()
}

/// Returns the advice on how to start the servers in `down`.
pub fn start(down: &[&Sighting], is_installed: bool) -> String {
    let names = Vec::from_iter(down.iter().map(|server| &*server.node)).join(", ");
    let Some(elsewhere) = down.iter().find(|server| !is_here(&server.address)) else {
        let units: Vec<_> = down.iter().map(|server| unit(&server.node)).collect();
        let command = if is_installed { format!("systemctl start {}", units.join(" ")) } else { format!("{TOOL} up") };
        return format!("{command} starts {names}");
    };
    format!(
        "start {names} on their own machines, with systemd as in `systemctl start {}` at {}",
        unit(&elsewhere.node),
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
    use http_api::symptoms::{UNREADY, Unready};

    use super::{
        sighting::{Reply, View},
        *,
    };

    /// Servers at `host`. One whose name ends in `!` is down, with `?` it has halted, with `~` it is silent, and with
    /// `^` only a front end reaches it. With `+` it is ready but its status is late. The others respond, and are ready
    /// if `is_led`, in which case the replicas agree on a leader.
    fn sight(names: &str, host: &str, is_led: bool) -> Vec<Sighting> {
        let server = |name: &str| {
            let node = name.trim_end_matches(['!', '?', '~', '^', '+']);
            let mark = &name[node.len()..];
            let reply = match mark {
                "!" => Reply::Failed("not listening".into()),
                "?" => Reply::Unready(Unready::new(HALTED, "a bug")),
                "~" | "^" => Reply::TimedOut,
                "" if !is_led => Reply::Unready(Unready::new(UNREADY, "no leader")),
                _ => Reply::Ready,
            };
            let role = if is_led && node == "catalog-1" { "leader" } else { "follower" };
            Sighting {
                node: node.to_owned(),
                address: format!("{host}:1"),
                reply,
                view: (mark == "^").then(|| View { active: true, ..View::default() }),
                raft: (mark.is_empty() && node.starts_with("catalog-")).then(|| (role.to_owned(), 1)),
                runs: false,
            }
        };
        names.split(' ').map(server).collect()
    }

    fn told(names: &str, host: &str, is_led: bool) -> Option<String> {
        explain(&sight(names, host, is_led), false, false)
    }

    #[test]
    fn silence_is_not_taken_for_an_outage() {
        let told = |names, is_led| told(names, "10.1.0.11", is_led).unwrap_or_default();
        assert_eq!(told("catalog-1~ catalog-2+ catalog-3+ order-1 frontend-1", false), "");
        assert_eq!(told("catalog-1~ catalog-2~ catalog-3~ order-1 frontend-1+", false), "");
        assert_eq!(told("catalog-1^ catalog-2^ catalog-3^ order-1^ frontend-1+", false), "");
        assert_eq!(told("catalog-1+ catalog-2+ catalog-3+ order-1+ frontend-1+", false), "", "only statuses are late");
        let unknown = told("catalog-1~ catalog-2~ catalog-3 order-1 frontend-1~", false);
        assert!(unknown.starts_with("cannot tell whether orders work: no response from catalog-1, catalog-2;"));
        assert!(told("catalog-1 order-1! order-2~ frontend-1", true).contains("no response from order-2;"));
        let confirmed = told("catalog-1~ catalog-2~ catalog-3 order-1 frontend-1", false);
        assert!(confirmed.starts_with("nothing can be bought: 2 of 3 catalogs are down"), "{confirmed}");
    }

    #[test]
    fn a_late_server_is_down_only_if_the_front_ends_do_not_reach_it() {
        let state = |active: Option<bool>, runs| {
            let view = active.map(|active| View { active, ..View::default() });
            Sighting { reply: Reply::TimedOut, view, runs, ..Sighting::default() }.state()
        };
        assert_eq!([state(None, false), state(Some(true), false), state(Some(false), false)], ["silent", "up", "down"]);
        assert_eq!(state(Some(false), true), "unready");
    }

    #[test]
    fn a_closed_store_is_an_outage_until_its_most_advanced_replica_has_reopened() {
        let closed = [Finding::new(STORE_CLOSED, "catalog-1", "closed")];
        assert!(is_closed([(0, &[][..]), (7, &closed[..])]));
        assert!(!is_closed([(8, &[][..]), (7, &closed[..])]));
        let told = explain(&sight("catalog-1 order-1 frontend-1", "127.0.0.1", true), true, false).expect("closed");
        assert!(told.starts_with("nothing can be bought: the store is closed") && told.ends_with("catalogctl reopen"));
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
        let down = sight("catalog-4! order-1!", here, false);
        assert_eq!(
            start(&[&down[0], &down[1]], true),
            "systemctl start catalog-raft@4 order@1 starts catalog-4, order-1"
        );
    }
}
