//! Protects against DNS rebinding: a web page points its own host name at this server, and the browser then lets the
//! page read and write here as if the store were the page's site. Such a request has that name in `Host`, and no token.

use std::net::IpAddr;

use cluster_tls::Credentials;
use http_api::{problem::Problem, refusals::FOREIGN_PAGE};
use hyper::{Request, header::HOST};

use super::origins::{MAX_QUOTED, Origins, name_of};

/// The top-level domains in which public DNS gives nobody a name.
const PRIVATE_DOMAINS: [&str; 4] = ["localhost", "internal", "local", "svc"];
/// The health checks, which load balancers send under any name, and which reveal nothing.
const HEALTH_CHECKS: [&str; 2] = ["/livez", "/readyz"];

/// Refuses a request for a host name that a stranger may own. `certificates` are the server's, if the connection is
/// encrypted. A request without a host passes, because browsers always send one.
pub(super) fn check<B>(
    origins: &Origins,
    certificates: Option<&Credentials>,
    request: &Request<B>,
) -> Result<(), Problem> {
    let is_safe = |host: &str| {
        let name = name_of(host);
        is_private(name, host)
            || origins.has_name(name)
            || certificates.is_some_and(|certificates| certificates.configs().has_host(name))
    };
    let of_target = request.uri().authority().map(|authority| authority.as_str());
    let of_headers = request.headers().get_all(HOST).iter().map(|host| host.to_str().unwrap_or("?.?"));
    match of_target.into_iter().chain(of_headers).find(|host| !is_safe(host)) {
        Some(host) if !HEALTH_CHECKS.contains(&request.uri().path()) => Err(unknown(host)),
        _ => Ok(()),
    }
}

/// Whether `name`, the name in `host`, is an IP address or a name that is not in public DNS.
fn is_private(name: &str, host: &str) -> bool {
    match name.rsplit_once('.') {
        // With a final dot, a single label is a public top-level domain.
        None => !host.contains('.'),
        Some((_, domain)) => {
            name.parse::<IpAddr>().is_ok() || PRIVATE_DOMAINS.iter().any(|known| known.eq_ignore_ascii_case(domain))
        }
    }
}

fn unknown(host: &str) -> Problem {
    FOREIGN_PAGE.because(format!(
        "the layout does not know the host {host:.MAX_QUOTED$}, and a request without a token may come from a web page \
         of that name: if the name is yours, put \"http://{host:.MAX_QUOTED$}\" (or https) into `allowed_origins` in the \
         layout and restart the servers. Or send a token, or use an IP address"
    ))
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use cluster_layout::Layout;

    use super::*;

    fn passes(target: &str, hosts: &[&str]) -> bool {
        let layout = "allowed_origins = [\"https://shop.example\"]\ninsecure = true\n\
                      [[catalog]]\nid = 1\nclient = \"books.example:1\"\npeer = \"127.0.0.1:2\"";
        let origins = Origins::of(&Layout::parse(layout, Path::new("layout.toml")).expect("a good layout"));
        let request = hosts.iter().fold(Request::get(target), |request, host| request.header(HOST, host.as_bytes()));
        check(&origins, None, &request.body(()).expect("a request")).is_ok()
    }

    #[test]
    fn only_hosts_that_no_stranger_can_own_pass() {
        let safe = "10.1.0.13 127.0.0.1:35303 [::1]:35303 [::ffff:10.0.0.1] localhost LocalHost.:1 frontend-1:35303 \
                    a.localhost host.docker.internal:1 Till.LOCAL. front.shop.svc front.shop.svc.cluster.local \
                    Shop.example:8443 books.example.";
        for host in safe.split(' ') {
            assert!(passes("/v1/orders", &[host]), "{host}");
        }
        let foreign = "other.example other.example.:35303 ai. ai.:80 localhost.other.example 127.0.0.1.other.example \
                       a.notlocal a.shop.example ä.example";
        for host in foreign.split(' ') {
            assert!(!passes("/v1/orders", &[host]) && !passes("/metrics", &["localhost", host]), "{host}");
            assert!(passes("/livez", &[host]) && passes("/readyz?t=1", &[host]), "{host}");
        }
        assert!(passes("/", &[]) && !passes("http://other.example/", &["localhost"]));
    }
}
