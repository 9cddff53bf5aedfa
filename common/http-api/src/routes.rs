//! The table of routes. The routers of all servers, their access control and the OpenAPI document are derived from it.
//!
//! To add a route, write its handler with `#[utoipa::path]` in the module of its resource, and list it in that module's
//! `routes()` with its [`Access`].

mod access;
mod changes;
mod channels;
mod customers;
mod files;
mod holders;
mod holds;
mod items;
mod local;
mod orders;
mod problems;
mod reports;
mod retention;
mod shipments;
mod shop;
mod stock;
mod submit;
mod waiting;
mod warehouse;
mod webhooks;

use std::{future::ready, sync::LazyLock};

use axum::{
    Router,
    http::{Method, Uri},
    routing::MethodRouter,
};
use utoipa::openapi::{
    HttpMethod, RefOr, Schema,
    path::{Operation, ParameterIn},
};
use utoipa_axum::router::UtoipaMethodRouter;

pub use crate::access::{Access, Server};
use crate::{
    backend::request::QueryRule,
    compat,
    response::{Refused, Surface},
};

const FRONTEND: &[Server] = &[Server::Frontend];
const FRONTEND_AND_ORDER: &[Server] = &[Server::Frontend, Server::Order];
const FRONTEND_AND_REPLICA: &[Server] = &[Server::Frontend, Server::Replica];
const ALL_SERVERS: &[Server] = &[Server::Frontend, Server::Order, Server::Replica];

pub(crate) static ROUTES: LazyLock<Vec<Route>> = LazyLock::new(|| {
    [
        items::routes(),
        changes::routes(),
        files::routes(),
        stock::routes(),
        shop::routes(),
        orders::routes(),
        channels::routes(),
        customers::routes(),
        retention::routes(),
        holds::routes(),
        holders::routes(),
        waiting::routes(),
        warehouse::routes(),
        shipments::routes(),
        reports::routes(),
        webhooks::routes(),
        problems::routes(),
        access::routes(),
        local::routes(),
    ]
    .into_iter()
    .flatten()
    .collect()
});

/// An entry of the route table: one HTTP method on one path.
pub(crate) struct Route {
    pub(crate) path: String,
    pub(crate) method: HttpMethod,
    pub(crate) access: Access,
    pub(crate) servers: &'static [Server],
    pub(crate) operation: Operation,
    pub(crate) schemas: Vec<(String, RefOr<Schema>)>,
    /// The text of `path` before, between and after its parameters.
    literals: Vec<String>,
    /// The HTTP methods that the route accepts: `method`, plus HEAD for most GET routes.
    allowed: &'static [&'static str],
    handler: MethodRouter<QueryRule>,
}

impl Route {
    fn new(
        access: Access,
        servers: &'static [Server],
        (schemas, paths, handler): UtoipaMethodRouter<QueryRule>,
    ) -> Self {
        let (path, item) = paths.paths.into_iter().next().expect("a handler has a path");
        let methods: [(_, &'static [&'static str], _); 5] = [
            (HttpMethod::Get, &["GET", "HEAD"], item.get),
            (HttpMethod::Post, &["POST"], item.post),
            (HttpMethod::Put, &["PUT"], item.put),
            (HttpMethod::Patch, &["PATCH"], item.patch),
            (HttpMethod::Delete, &["DELETE"], item.delete),
        ];
        let declared = methods.into_iter().find_map(|(method, allowed, operation)| Some((method, allowed, operation?)));
        let (method, allowed, operation) = declared.expect("a handler has a method");
        let literals = path.split(['{', '}']).step_by(2).map(Into::into).collect();
        Self { path, method, access, servers, operation, schemas, literals, allowed, handler }
    }

    /// Makes the route reject HEAD requests, which axum would otherwise pass to the GET handler.
    fn without_head(self) -> Self {
        let handler = self.handler.head(|| ready(Refused::wrong_method(&Method::HEAD, &["GET"])));
        Self { allowed: &["GET"], handler, ..self }
    }

    fn matches(&self, path: &str) -> bool {
        let Some(rest) = path.strip_prefix(&self.literals[0]) else { return false };
        let rest = self.literals[1..].iter().try_fold(rest, |rest, literal| {
            let (parameter, rest) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
            if parameter.is_empty() { None } else { rest.strip_prefix(literal) }
        });
        rest == Some("")
    }

    pub(crate) fn is_write(&self) -> bool {
        self.method != HttpMethod::Get
    }

    fn query_rule(&self, server: Server) -> QueryRule {
        // Health probes add parameters to bypass caches. For compatibility, order servers ignore unknown parameters of
        // writes.
        if matches!(self.access, Access::Public | Access::Monitor) || (server == Server::Order && self.is_write()) {
            return QueryRule::Any;
        }
        QueryRule::Only(self.parameters(ParameterIn::Query).map(Into::into).collect())
    }

    /// The names of the parameters that the route declares in `location` (query, path or header).
    pub(crate) fn parameters(&self, location: ParameterIn) -> impl Iterator<Item = &str> {
        self.operation.parameters.iter().flatten().filter_map(move |parameter| match parameter {
            RefOr::T(parameter) => (parameter.parameter_in == location).then_some(parameter.name.as_str()),
            RefOr::Ref(_) => None,
        })
    }
}

/// Builds the axum router for a kind of server. The server must add its [`Backend`](crate::backend::Backend) to each
/// request, as an extension of the type `Arc<dyn Backend>`.
pub fn router(server: Server) -> Router {
    let mut routes: Vec<_> = ROUTES.iter().filter(|route| route.servers.contains(&server)).collect();
    routes.sort_by_key(|route| &route.path);
    let mut router = Router::new();
    for routes in routes.chunk_by(|one, other| one.path == other.path) {
        let path = &routes[0].path;
        let allowed: Vec<_> = routes.iter().flat_map(|route| route.allowed).copied().collect();
        let surface = Surface::of(path);
        let wrong_method = move |method: Method| ready(Refused::wrong_method(&method, &allowed).into_reply(surface));
        let handlers = routes
            .iter()
            .map(|route| route.handler.clone().with_state(route.query_rule(server)))
            .fold(MethodRouter::new(), MethodRouter::merge);
        router = router.route(path, handlers.fallback(wrong_method));
    }
    // `with_state` turns the handlers into services now instead of at each request.
    router.fallback(|uri: Uri| ready(Refused::not_found().into_reply(Surface::of(uri.path())))).with_state(())
}

fn find(method: &Method, path: &str) -> Option<&'static Route> {
    ROUTES.iter().find(|route| route.matches(path) && route.allowed.contains(&method.as_str()))
}

/// The rights that a request needs, at any server. Rights are checked before routing, so this also covers requests that
/// will get 404 or 405. Those need the same rights as another read or write route on the same path, or else `read` (for
/// a read) or `edit` (for a write).
pub fn access(method: &Method, path: &str) -> Access {
    if let Some((_, access)) = compat::route_of(path) {
        return access;
    }
    let is_write = !matches!(*method, Method::GET | Method::HEAD | Method::OPTIONS);
    let similar = || ROUTES.iter().find(|route| route.matches(path) && route.is_write() == is_write);
    match find(method, path).or_else(similar) {
        Some(route) => route.access,
        None if is_write => Access::Edit,
        None if is_page(path) => Access::Public,
        None => Access::Read,
    }
}

/// The rights that a request needs, like [`access`], but also considering the query. Listing items that are not on sale
/// needs `read`, and an order that bypasses a waiting list needs `edit` as well as `buy`.
pub fn access_with_query(method: &Method, uri: &Uri) -> Access {
    // Check every value of a repeated parameter, because servers differ in which value they use.
    let mut query = form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes());
    match access(method, uri.path()) {
        Access::Browse
            if matches!(uri.path(), "/v1/items" | "/v1/items:summary")
                && query.any(|(name, value)| name == "on_sale" && value != "true") =>
        {
            Access::Read
        }
        // `ahead` needs more rights only on routes that declare it. On other routes, order servers ignore the
        // parameter.
        Access::Buy
            if query.any(|(name, value)| name == "ahead" && value != "false")
                && find(method, uri.path())
                    .is_some_and(|route| route.parameters(ParameterIn::Query).any(|name| name == "ahead")) =>
        {
            Access::BuyAhead
        }
        access => access,
    }
}

/// The metrics label for a request path, from a fixed set: `/v1/items/{n}`, `/buy`, `/page`, `other` and so on.
pub fn label(path: &str) -> &'static str {
    let declared = || ROUTES.iter().find(|route| route.matches(path)).map(|route| route.path.as_str());
    let label = compat::route_of(path).map(|(label, _)| label).or_else(declared);
    label.unwrap_or_else(|| if is_page(path) { "/page" } else { "other" })
}

fn is_page(path: &str) -> bool {
    matches!(path, "/" | "/favicon.ico") || path.starts_with("/page/")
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
            assert_eq!((access(&method, path), label(path)), (expected, name), "{method} {path}");
        }
    }

    /// axum prefers a literal segment to a parameter, and [`find`] takes the first match. They agree as long as no path
    /// matches two templates.
    #[test]
    fn no_route_shadows_another() {
        for route in ROUTES.iter() {
            assert!(compat::route_of(&route.path).is_none(), "{}", route.path);
            for other in ROUTES.iter() {
                assert_eq!(other.matches(&route.path), other.path == route.path, "{} and {}", route.path, other.path);
            }
        }
    }
}
