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
mod report_files;
mod reports;
mod retention;
mod shipments;
mod shop;
mod stock;
mod submit;
mod target;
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

pub use self::target::{Effect, Target, access_with_query};
pub use crate::access::{Access, Server};
use crate::{
    backend::request::QueryRule,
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
        report_files::routes(),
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
    effect: Effect,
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
        let effect = if method == HttpMethod::Get { Effect::Read } else { Effect::Write };
        Self { path, method, access, servers, operation, schemas, effect, allowed, handler }
    }

    /// Makes the route reject HEAD requests, which axum would otherwise pass to the GET handler.
    fn without_head(self) -> Self {
        let handler = self.handler.head(|| ready(Refused::wrong_method(&Method::HEAD, &["GET"])));
        Self { allowed: &["GET"], handler, ..self }
    }

    /// Marks a route that takes a file and changes nothing.
    fn upload_only(self) -> Self {
        Self { effect: Effect::Upload, ..self }
    }

    pub(crate) fn is_write(&self) -> bool {
        self.effect != Effect::Read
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
