//! Decides which addresses a webhook may call. This module does no I/O: the caller resolves the names from
//! [`Guard::names`], and connects only to the addresses from [`Guard::addresses`].

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use url::{Host, Url};

use crate::layout::{Layout, PUBLIC};

type Endpoint = (Host, u16);

#[derive(Debug, Clone)]
pub struct Guard {
    allow: Vec<String>,
    own: Vec<Endpoint>,
}

/// A webhook URL that has passed the checks that need no DNS. Its resolved addresses must still be checked.
#[derive(Debug, Clone)]
pub struct Target {
    pub url: Url,
    endpoint: Endpoint,
    /// Whether `[webhooks] allow` lists this host and port, in which case it may have a private address.
    is_listed: bool,
}

fn endpoint(address: &str) -> Option<Endpoint> {
    let (host, port) = address.rsplit_once(':')?;
    Some((Host::parse(host).ok()?, port.parse().ok()?))
}

impl Guard {
    /// Creates the guard from a layout's `[webhooks]` table and the addresses of its own servers.
    pub fn of(layout: &Layout) -> Self {
        Self { allow: layout.webhooks.allow.clone(), own: layout.own_addresses().filter_map(endpoint).collect() }
    }

    /// Parses a webhook's `url`, and runs all checks that need no DNS lookup.
    pub fn target(&self, url: &str) -> Result<Target, String> {
        let not_http = || "url must be an http or https URL, such as https://erp.example/hook".to_owned();
        let url = Url::parse(url).ok().filter(|url| matches!(url.scheme(), "http" | "https")).ok_or_else(not_http)?;
        let host = url.host().ok_or_else(not_http)?.to_owned();
        let wanted = (host, url.port_or_known_default().ok_or_else(not_http)?);
        if !url.username().is_empty() || url.password().is_some() {
            return Err(
                "url must not contain a user or a password: the receiver checks the signature instead".to_owned()
            );
        }
        let is_listed = self.allow.iter().filter_map(|entry| endpoint(entry)).any(|listed| listed == wanted);
        let target = Target { url, endpoint: wanted, is_listed };
        let is_local_name = matches!(&target.endpoint.0, Host::Domain(name) if name == "localhost");
        let known = if is_local_name { Some(Ipv4Addr::LOCALHOST.into()) } else { literal(&target.endpoint.0) };
        if self.own.contains(&target.endpoint) || known.is_some_and(|ip| self.is_own(&target, ip, &|_| Vec::new())) {
            return Err(own_port(&target));
        }
        let may_be_public = target.url.scheme() == "https" && known.is_none_or(is_public);
        if is_listed || (may_be_public && self.allow.iter().any(|entry| entry == PUBLIC)) {
            return Ok(target);
        }
        Err(self.not_allowed(&target, ""))
    }

    /// The host names that the caller must resolve for [`Guard::addresses`].
    pub fn names(&self, target: &Target) -> Vec<String> {
        let own = self.own.iter().filter(|(_, port)| *port == target.endpoint.1);
        let hosts = [&target.endpoint].into_iter().chain(own).map(|(host, _)| host);
        hosts.filter(|host| literal(host).is_none()).map(ToString::to_string).collect()
    }

    /// The addresses at which to call `target`. Fails if any one of them is not allowed.
    pub fn addresses(&self, target: &Target, resolve: &dyn Fn(&str) -> Vec<IpAddr>) -> Result<Vec<SocketAddr>, String> {
        let (host, port) = &target.endpoint;
        let found = resolved(host, resolve);
        if found.is_empty() {
            return Err(format!("{host} cannot be resolved"));
        }
        for &ip in &found {
            if self.is_own(target, ip, resolve) {
                return Err(own_port(target));
            }
            if !target.is_listed && !is_public(ip) {
                return Err(self.not_allowed(target, ", whose address is not public"));
            }
        }
        Ok(found.into_iter().map(|ip| SocketAddr::new(ip, *port)).collect())
    }

    fn is_own(&self, target: &Target, ip: IpAddr, resolve: &dyn Fn(&str) -> Vec<IpAddr>) -> bool {
        let ip = ip.to_canonical();
        let on_port = self.own.iter().filter(|(_, port)| *port == target.endpoint.1);
        on_port.flat_map(|(host, _)| resolved(host, resolve)).map(|own| own.to_canonical()).any(|own| {
            // A server that listens on all interfaces is reachable through loopback, and connecting to `0.0.0.0`
            // reaches this machine.
            own == ip || ip.is_unspecified() || (own.is_unspecified() && ip.is_loopback())
        })
    }

    fn not_allowed(&self, target: &Target, because: &str) -> String {
        let address = format!("{}:{}", target.endpoint.0, target.endpoint.1);
        let allow: Vec<_> = self.allow.iter().chain([&address]).collect();
        format!(
            "the layout does not let webhooks call {address}{because}: write `allow = {allow:?}` in its table [webhooks], and \
             restart the replicas and front ends"
        )
    }
}

fn own_port(target: &Target) -> String {
    let (host, port) = &target.endpoint;
    format!("{host}:{port} is a port of this store, which webhooks never call: give the URL of your own receiver")
}

fn literal(host: &Host) -> Option<IpAddr> {
    match *host {
        Host::Domain(_) => None,
        Host::Ipv4(ip) => Some(ip.into()),
        Host::Ipv6(ip) => Some(ip.into()),
    }
}

fn resolved(host: &Host, resolve: &dyn Fn(&str) -> Vec<IpAddr>) -> Vec<IpAddr> {
    literal(host).map_or_else(|| resolve(&host.to_string()), |ip| vec![ip])
}

/// Whether `ip` is a public internet address. `IpAddr::is_global` would do this, but is not stable.
fn is_public(ip: IpAddr) -> bool {
    match ip {
        IpAddr::V4(ip) => {
            let is_reserved =
                matches!(ip.octets(), [0 | 240.., ..] | [100, 64..=127, ..] | [192, 0, 0, _] | [198, 18 | 19, ..]);
            !(is_reserved
                || ip.is_documentation()
                || ip.is_loopback()
                || ip.is_private()
                || ip.is_link_local()
                || ip.is_multicast())
        }
        IpAddr::V6(ip) => match inner_address(ip) {
            Some(inner) => is_public(inner.into()),
            // Global unicast, except for the special ranges at its start (such as Teredo) and the two documentation
            // ranges.
            None => {
                matches!(ip.segments(), [0x2000..=0x3fff, ..])
                    && !matches!(ip.segments(), [0x2001, ..0x200 | 0xdb8, ..] | [0x3fff, ..0x1000, ..])
            }
        },
    }
}

/// The IPv4 address embedded in an IPv4-mapped, NAT64 or 6to4 IPv6 address.
fn inner_address(ip: Ipv6Addr) -> Option<Ipv4Addr> {
    match ip.segments() {
        [0, 0, 0, 0, 0, 0xffff, high, low] | [0x64, 0xff9b, 0, 0, 0, 0, high, low] | [0x2002, high, low, ..] => {
            Some(Ipv4Addr::from_bits(u32::from(high) << 16 | u32::from(low)))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    fn guard(allow: &str) -> Guard {
        let layout = format!(
            "insecure = true\n[webhooks]\nallow = {allow}\n[[catalog]]\nid = 1\nclient = \"db.internal:7001\"\n\
             peer = \"127.0.0.1:7002\"\nlisten_client = \"0.0.0.0:7001\""
        );
        Guard::of(&Layout::parse(&layout, Path::new("layout.toml")).expect("a layout"))
    }

    /// What the guard says if `erp.example` has these addresses. Nothing is resolved or called.
    fn verdict(guard: &Guard, url: &str, addresses: &[&str]) -> Result<Vec<SocketAddr>, String> {
        let target = guard.target(url)?;
        guard.addresses(&target, &|name| {
            assert!(guard.names(&target).iter().any(|asked| asked == name), "{name} was not asked for");
            let found = if name == "db.internal" { &["10.0.0.7"] } else { addresses };
            found.iter().map(|text| text.parse().expect("an address")).collect()
        })
    }

    #[test]
    fn public_means_https_to_addresses_that_are_all_public() {
        let guard = guard(r#"["public"]"#);
        for public in
            ["203.0.114.9", "2001:db9::9", "3fff:1000::9", "::ffff:203.0.114.9", "64:ff9b::cb00:7209", "100.128.0.1"]
        {
            let expected = SocketAddr::new(public.parse().unwrap(), 443);
            assert_eq!(verdict(&guard, "https://erp.example/hook", &[public]), Ok(vec![expected]));
        }
        for private in [
            "127.0.0.1",
            "0.0.0.0",
            "10.1.2.3",
            "172.31.0.1",
            "192.168.0.1",
            "169.254.0.9",
            "100.64.0.1",
            "224.0.0.1",
            "255.255.255.255",
            "::1",
            "::",
            "fd00::1",
            "fe80::1",
            "ff02::1",
            "::ffff:10.0.0.1",
            "::127.0.0.1",
            "64:ff9b::a00:1",
            "2002:a00:1::",
            "2001::1",
            "192.0.2.9",
            "198.51.100.9",
            "203.0.113.9",
            "::ffff:203.0.113.9",
            "2001:db8::9",
            "3fff::9",
            "3fff:fff::9",
        ] {
            let by_name = verdict(&guard, "https://erp.example/hook", &["203.0.114.9", private]).unwrap_err();
            assert!(by_name.contains(r#"allow = ["public", "erp.example:443"]"#), "{private}: {by_name}");
            let host = if private.contains(':') { format!("[{private}]") } else { private.to_owned() };
            assert!(guard.target(&format!("https://{host}/")).is_err(), "{private}");
        }
        for url in [
            "http://erp.example/",
            "https://2130706433/",
            "https://0x7f.1/",
            "https://LOCALHOST/",
            "ftp://erp.example/",
            "https://a:b@erp.example/",
            "erp.example",
        ] {
            assert!(guard.target(url).is_err(), "{url}");
        }
        assert_eq!(verdict(&guard, "https://erp.example/", &[]), Err("erp.example cannot be resolved".to_owned()));
    }

    #[test]
    fn a_listed_receiver_may_be_private_but_only_at_its_port() {
        let guard = guard(r#"["ERP.example:8443", "[::1]:9000"]"#);
        assert!(verdict(&guard, "http://erp.example:8443/hook", &["10.0.0.9"]).is_ok());
        assert!(verdict(&guard, "http://[0::1]:9000/", &[]).is_ok());
        for url in ["https://erp.example/", "http://[::1]:9001/", "https://other.example:8443/"] {
            assert!(verdict(&guard, url, &["203.0.114.9"]).is_err(), "{url}");
        }
        assert!(self::guard("[]").target("https://erp.example/").unwrap_err().contains(r#"["erp.example:443"]"#));
    }

    #[test]
    fn the_ports_of_the_store_are_refused_even_if_they_are_listed() {
        let guard = guard(r#"["db.internal:7001", "127.0.0.1:7002", "erp.example:7001", "erp.example:7002"]"#);
        for (url, address) in [
            ("http://db.internal:7001/", "10.0.0.7"),
            ("http://127.0.0.1:7002/", "127.0.0.1"),
            ("http://erp.example:7001/", "10.0.0.7"),
            ("http://erp.example:7001/", "127.0.0.5"),
            ("http://erp.example:7002/", "::ffff:127.0.0.1"),
            ("http://erp.example:7002/", "0.0.0.0"),
        ] {
            assert!(
                verdict(&guard, url, &[address]).unwrap_err().contains("a port of this store"),
                "{url} at {address}"
            );
        }
        assert!(verdict(&guard, "http://erp.example:7001/", &["10.0.0.9"]).is_ok());
    }
}
