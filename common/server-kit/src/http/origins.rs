//! Protects against cross-site request forgery: decides from a request's headers and the layout whether the web page
//! that sent the request may write.
//!
//! Some GET routes write, and any page can make a browser send a GET with an `<img>`. Browsers identify the page in
//! headers that the page cannot change. Other clients send none of these headers, and are served.

use std::net::IpAddr;

use http_api::{
    problem::Problem,
    refusals::{FETCHED_AHEAD, FOREIGN_PAGE},
    routes::{Effect, Target},
};
use hyper::{
    HeaderMap, Method, Uri,
    header::{ACCEPT, ACCESS_CONTROL_REQUEST_METHOD, HOST, HeaderName, HeaderValue, ORIGIN, REFERER},
};

use cluster_layout::Layout;

const SEC_FETCH_SITE: HeaderName = HeaderName::from_static("sec-fetch-site");
const SEC_PURPOSE: HeaderName = HeaderName::from_static("sec-purpose");
const PURPOSE: HeaderName = HeaderName::from_static("purpose");
/// The maximum length of an origin or host that an error message quotes. A DNS name has at most 253 characters.
pub(super) const MAX_QUOTED: usize = 270;

/// The origins and host names from which the layout allows web pages to write.
#[derive(Debug)]
pub(super) struct Origins {
    /// The layout's `allowed_origins`, in the form that browsers send in `Origin`.
    allowed: Vec<String>,
    /// The host names under which the store's own web page may be served. IP addresses are always accepted.
    names: Vec<String>,
}

/// How to handle a request, given the web page that sent it.
#[derive(Debug, PartialEq)]
pub(super) enum Decision {
    Serve,
    /// Serve the request, and let pages of this origin read the response (CORS).
    Share(HeaderValue),
    /// The request is a CORS preflight: allow this origin the method and headers that the browser requests.
    Permit(HeaderValue),
    Refuse(Problem),
}

impl Origins {
    pub fn of(layout: &Layout) -> Self {
        let allowed = layout.allowed_origins.clone();
        let of_pages = allowed.iter().filter_map(|origin| origin.split_once("://")).map(|(_, host)| name_of(host));
        let names = layout.hosts().chain(of_pages).chain(["localhost"]).map(ToOwned::to_owned).collect();
        Self { allowed, names }
    }

    /// Whether the layout allows any other origin, so that responses need CORS headers.
    pub fn share(&self) -> bool {
        !self.allowed.is_empty()
    }

    /// Decides whether to serve or refuse a request, based on its origin. A read is never refused, and its headers
    /// matter only if the layout has `allowed_origins`.
    pub fn judge(&self, method: &Method, uri: &Uri, headers: &HeaderMap) -> Decision {
        let allowed = if self.share() { self.allowed(headers) } else { None };
        if Target::of(uri.path()).effect(method) != Effect::Read {
            if values(headers, &SEC_PURPOSE).chain(values(headers, &PURPOSE)).any(is_prefetch) {
                return Decision::Refuse(fetched_ahead());
            }
            if allowed.is_none()
                && let Err(problem) = self.check_page(uri, headers)
            {
                return Decision::Refuse(problem);
            }
        }
        match allowed.cloned() {
            None => Decision::Serve,
            Some(origin) if *method == Method::OPTIONS && headers.contains_key(ACCESS_CONTROL_REQUEST_METHOD) => {
                Decision::Permit(origin)
            }
            Some(origin) => Decision::Share(origin),
        }
    }

    /// Returns the request's `Origin` header if that origin is allowed. If there are several such headers, all must be
    /// allowed.
    fn allowed<'a>(&self, headers: &'a HeaderMap) -> Option<&'a HeaderValue> {
        let is = |origin: &HeaderValue, known: &String| known.as_bytes().eq_ignore_ascii_case(origin.as_bytes());
        let origins = headers.get_all(ORIGIN);
        let first = origins.iter().next()?;
        origins.iter().all(|origin| self.allowed.iter().any(|known| is(origin, known))).then_some(first)
    }

    /// Refuses a write from a page that is not the store's own.
    fn check_page(&self, uri: &Uri, headers: &HeaderMap) -> Result<(), Problem> {
        let origins = || values(headers, &ORIGIN);
        let sites = || values(headers, &SEC_FETCH_SITE);
        let origin = origins().next();
        // `Sec-Fetch-Site: none` means that the user typed the address. An unknown value counts as cross-site.
        if sites().any(|site| site != "none" && site != "same-origin") {
            return Err(foreign_page(origin));
        }
        if origin.is_none() && sites().all(|site| site == "none") {
            return if sites().next().is_none() { self.check_referer(uri, headers) } else { Ok(()) };
        }
        let host = host_of(uri, headers);
        // Check the host too: browsers also send `same-origin` for a foreign name that points at this machine (DNS
        // rebinding).
        match (host, origin) {
            (Some(host), _) if self.knows(host) && origins().all(|origin| is_at(origin, host)) => Ok(()),
            (_, Some(_)) => Err(foreign_page(origin)),
            (_, None) => Err(unknown_host(host)),
        }
    }

    /// Refuses a cross-site write that has neither `Origin` nor `Sec-Fetch-Site`. Over plain HTTP, browsers omit both
    /// for images and frames, unless the server is on the same machine. Most still send `Referer`, and image requests
    /// have a distinctive `Accept`.
    fn check_referer(&self, uri: &Uri, headers: &HeaderMap) -> Result<(), Problem> {
        if values(headers, &ACCEPT).any(|kinds| kinds.starts_with("image/")) {
            return Err(foreign_page(None));
        }
        let Some(page) = values(headers, &REFERER).next().map(origin_of) else { return Ok(()) };
        if self.allowed.iter().any(|known| known.eq_ignore_ascii_case(page)) {
            return Ok(());
        }
        match host_of(uri, headers) {
            Some(host) if !is_at(page, host) => Err(foreign_page(Some(page))),
            Some(host) if self.knows(host) => Ok(()),
            host => Err(unknown_host(host)),
        }
    }

    fn knows(&self, host: &str) -> bool {
        let name = name_of(host);
        name.parse::<IpAddr>().is_ok() || self.has_name(name)
    }

    /// Whether the layout has this host name, in a server's address or in an allowed origin.
    pub fn has_name(&self, name: &str) -> bool {
        self.names.iter().any(|known| known.eq_ignore_ascii_case(name))
    }
}

/// The non-empty values of the header `name`. A value that is not ASCII text becomes `?`, which matches nothing.
fn values<'a>(headers: &'a HeaderMap, name: &HeaderName) -> impl Iterator<Item = &'a str> + use<'a> {
    headers.get_all(name).iter().map(|value| value.to_str().unwrap_or("?")).filter(|text| !text.is_empty())
}

/// Whether a `Sec-Purpose` or `Purpose` header marks a prefetch, such as `prefetch` or `prefetch;prerender`.
fn is_prefetch(purpose: &str) -> bool {
    let mut words = purpose.split([';', ',']).map(str::trim);
    words.any(|word| word.eq_ignore_ascii_case("prefetch") || word.eq_ignore_ascii_case("prerender"))
}

/// The host and port that a request is for, if it names exactly one.
fn host_of<'a>(uri: &'a Uri, headers: &'a HeaderMap) -> Option<&'a str> {
    let mut hosts = values(headers, &HOST);
    match uri.authority() {
        Some(authority) => Some(authority.as_str()),
        None => match (hosts.next(), hosts.next()) {
            (only, None) => only,
            _ => None,
        },
    }
}

/// The name or address in `host:port`, without the brackets of IPv6 and the dot that may end a name.
pub(super) fn name_of(host: &str) -> &str {
    let name = match host.strip_prefix('[') {
        Some(address) => address.split(']').next(),
        None => host.split(':').next(),
    };
    name.map_or("", |name| name.strip_suffix('.').unwrap_or(name))
}

/// The origin (scheme, host and port) of the URL `page`.
fn origin_of(page: &str) -> &str {
    let host = page.find("://").map_or(0, |at| at + 3);
    page[host..].find('/').map_or(page, |end| &page[..host + end])
}

/// Whether `origin` refers to `host`. Both `http` and `https` match, because a proxy may terminate TLS.
fn is_at(origin: &str, host: &str) -> bool {
    let Some((scheme, at)) = origin.split_once("://") else { return false };
    let port = match &*scheme.to_ascii_lowercase() {
        "http" => ":80",
        "https" => ":443",
        _ => return false,
    };
    without(port, at).eq_ignore_ascii_case(without(port, host))
}

fn without<'a>(port: &str, host: &'a str) -> &'a str {
    host.strip_suffix(port).unwrap_or(host)
}

fn fetched_ahead() -> Problem {
    let detail = "a browser's prefetch may not buy or change anything, whatever `allowed_origins` says: open the address \
                  itself";
    FETCHED_AHEAD.because(detail)
}

fn foreign_page(origin: Option<&str>) -> Problem {
    let detail = match origin.filter(|origin| origin.len() <= MAX_QUOTED) {
        Some("null") => {
            "a page without an origin, such as a file or a sandboxed frame, may not buy or change anything \
                         here: serve it from a web server, and put that server's origin into `allowed_origins` in the \
                         layout"
                .to_owned()
        }
        Some(origin) => format!(
            "pages of {origin} may not buy or change anything here: if this shop is there behind a proxy, or the site may \
             do so, put \"{origin}\" into `allowed_origins` in the layout and restart the servers"
        ),
        None => {
            "a link, picture or form of another site may not buy or change anything here: put the site's origin into \
                 `allowed_origins` in the layout, restart the servers, and have its page ask by `fetch`"
                .to_owned()
        }
    };
    FOREIGN_PAGE.because(detail)
}

fn unknown_host(host: Option<&str>) -> Problem {
    let host = host.filter(|host| host.len() <= MAX_QUOTED).unwrap_or("this host");
    let detail = format!(
        "pages at {host} may not buy or change anything, since the layout does not know that name: if this shop is there \
         behind a proxy, put its address, such as \"https://shop.example\", into `allowed_origins` in the layout, restart the \
         servers, and have the proxy forward `Host`"
    );
    FOREIGN_PAGE.because(detail)
}

#[cfg(test)]
mod tests;
