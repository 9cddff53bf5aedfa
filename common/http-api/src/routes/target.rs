//! Says which route a request's path belongs to, which rights it needs, and whether it writes. Access control, the
//! check of origins, metrics, the cache and the dev store all ask here, before any router has seen the request.

use std::sync::LazyLock;

use axum::http::{Method, Uri};
use utoipa::openapi::path::ParameterIn;

use super::{Access, ROUTES, Route};
use crate::compat;

/// The routes of each path. axum routes with matchit too, so both agree on which path a request has.
static PATHS: LazyLock<matchit::Router<Vec<&'static Route>>> = LazyLock::new(|| {
    let mut routes = Vec::from_iter(ROUTES.iter());
    routes.sort_by_key(|route| &route.path);
    let mut paths = matchit::Router::new();
    for routes in routes.chunk_by(|one, other| one.path == other.path) {
        paths.insert(&routes[0].path, routes.to_vec()).expect("no two paths conflict");
    }
    paths
});

/// What a request may do to the store. The method alone does not tell: compatible routes write with GET, and read with
/// POST.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Effect {
    Read,
    /// The request changes nothing, but has the server work on an uploaded file.
    Upload,
    /// The request may change something, or is not known to change nothing.
    Write,
}

/// What a path refers to.
#[derive(Clone, Copy)]
pub struct Target<'a> {
    /// The route's name from a fixed set, which metrics use: `/v1/items/{n}`, `/buy`, `/page`, `other` and so on.
    pub label: &'static str,
    /// The path's first parameter, still percent-encoded. A compatible route has the whole rest of its path here.
    pub argument: &'a str,
    kind: Kind,
}

#[derive(Clone, Copy)]
enum Kind {
    Compatible { access: Access, writes: bool },
    Declared(&'static [&'static Route]),
    Page,
    Unknown,
}

impl<'a> Target<'a> {
    pub fn of(path: &'a str) -> Self {
        if let Some(compat::Route { label, access, writes, arguments }) = compat::route_of(path) {
            return Self { label, argument: arguments, kind: Kind::Compatible { access, writes } };
        }
        if let Ok(found) = PATHS.at(path) {
            let argument = found.params.iter().next().map_or("", |(_, value)| value);
            return Self { label: &found.value[0].path, argument, kind: Kind::Declared(found.value) };
        }
        let is_page = matches!(path, "/" | "/favicon.ico") || path.starts_with("/page/");
        let (label, kind) = if is_page { ("/page", Kind::Page) } else { ("other", Kind::Unknown) };
        Self { label, argument: "", kind }
    }

    /// Whether this is a compatible route (`/lookup/1`, `/buy/1`, …), which parses its own path.
    pub fn is_compatible(self) -> bool {
        matches!(self.kind, Kind::Compatible { .. })
    }

    pub fn effect(self, method: &Method) -> Effect {
        match (self.kind, method) {
            (_, &Method::OPTIONS) => Effect::Read,
            (Kind::Compatible { writes: true, .. }, _) => Effect::Write,
            (Kind::Compatible { .. }, &Method::POST) | (_, &Method::GET | &Method::HEAD) => Effect::Read,
            _ => self.route(method).map_or(Effect::Write, |route| route.effect),
        }
    }

    /// The rights that a request needs, at any server. Rights are checked before routing, so this also covers requests
    /// that will get 404 or 405. Those need the same rights as another read or write route on the same path, or else
    /// `read` (for a read) or `edit` (for a write).
    pub fn access(self, method: &Method) -> Access {
        let is_write = self.effect(method) != Effect::Read;
        let similar = || self.routes().find(|route| route.is_write() == is_write);
        match (self.kind, self.route(method).or_else(similar)) {
            (Kind::Compatible { access, .. }, _) => access,
            (_, Some(route)) => route.access,
            _ if is_write => Access::Edit,
            (Kind::Page, _) => Access::Public,
            _ => Access::Read,
        }
    }

    fn route(self, method: &Method) -> Option<&'static Route> {
        self.routes().find(|route| route.allowed.contains(&method.as_str()))
    }

    fn routes(self) -> impl Iterator<Item = &'static Route> {
        let routes = if let Kind::Declared(routes) = self.kind { routes } else { &[] };
        routes.iter().copied()
    }
}

/// The rights that a request needs, like [`Target::access`], but also considering the query. Listing items that are not
/// on sale needs `read`, and an order that bypasses a waiting list needs `edit` as well as `buy`.
pub fn access_with_query(method: &Method, uri: &Uri) -> Access {
    let target = Target::of(uri.path());
    // Check every value of a repeated parameter, because servers differ in which value they use.
    let mut query = form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes());
    // On routes that do not declare `ahead`, order servers ignore the parameter.
    let declares_ahead = |route: &Route| route.parameters(ParameterIn::Query).any(|name| name == "ahead");
    match target.access(method) {
        Access::Browse
            if matches!(target.label, "/v1/items" | "/v1/items:summary")
                && query.any(|(name, value)| name == "on_sale" && value != "true") =>
        {
            Access::Read
        }
        Access::Buy
            if query.any(|(name, value)| name == "ahead" && value != "false")
                && target.route(method).is_some_and(declares_ahead) =>
        {
            Access::BuyAhead
        }
        access => access,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_have_the_access_and_label_of_their_route() {
        for (method, path, expected, name) in [
            (Method::HEAD, "/v1/items/7/stock", Access::Browse, "/v1/items/{n}/stock"),
            (Method::PUT, "/v1/items/7/stock", Access::Stock, "/v1/items/{n}/stock"),
            (Method::GET, "/v1/items/7/waiting-list", Access::Browse, "/v1/items/{n}/waiting-list"),
            (Method::POST, "/v1/items/7/open", Access::Edit, "/v1/items/{n}/open"),
            (Method::GET, "/v1/orders", Access::Read, "/v1/orders"),
            (Method::GET, "/v1/orders/", Access::Read, "other"),
            (Method::GET, "/v1/orders/a:b%2Fc", Access::ReadById, "/v1/orders/{id}"),
            (Method::POST, "/v1/orders/k/cancel", Access::UndoSale, "/v1/orders/{id}/cancel"),
            (Method::PUT, "/v1/orders:batch", Access::Buy, "/v1/orders:batch"),
            (Method::POST, "/v1/orders/k/other", Access::Edit, "other"),
            (Method::GET, "/buy/1", Access::Buy, "/buy"),
            (Method::POST, "/lookup/", Access::Browse, "/lookup"),
            (Method::GET, "/page/app.js", Access::Public, "/page"),
        ] {
            let target = Target::of(path);
            assert_eq!((target.access(&method), target.label), (expected, name), "{method} {path}");
        }
    }

    #[test]
    fn the_route_decides_whether_a_request_writes() {
        for (effect, requests) in [
            (Effect::Write, "GET /buy/1,POST /buy,HEAD /buy/x/y,GET /update_c/1/0,POST /update_q/,GET /invalidate/1"),
            (Effect::Write, "POST /v1/orders,DELETE /v1/items/7,PUT /lookup/1,POST /nowhere,PUT /v1/items:preview"),
            (Effect::Read, "GET /list,GET /search/x,POST /lookup/,GET /get_quantity/1,HEAD /get_name/1"),
            (Effect::Read, "GET /,GET //buy/1,GET /buying/1,GET /BUY/1,GET /v1/items,OPTIONS /buy/1,OPTIONS *"),
            (Effect::Upload, "POST /v1/items:preview"),
        ] {
            for (method, path) in requests.split(',').filter_map(|request| request.split_once(' ')) {
                assert_eq!(Target::of(path).effect(&method.parse().unwrap()), effect, "{method} {path}");
            }
        }
    }

    #[test]
    fn no_route_shadows_another() {
        for route in ROUTES.iter() {
            assert_eq!(Target::of(&route.path).label, route.path);
        }
    }

    #[test]
    fn the_argument_is_the_first_parameter() {
        let arguments = ["/v1/items/sku:A%2FB/stock", "/lookup/1/2", "/v1/items"].map(|path| Target::of(path).argument);
        assert_eq!(arguments, ["sku:A%2FB", "1/2", ""]);
    }
}
