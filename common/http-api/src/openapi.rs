//! Generates the OpenAPI document of a front end from the route table.
//!
//! Each handler declares its own parameters and responses. This module adds the errors and headers that many routes
//! share.

mod events;
mod headers;
pub mod parameters;
pub(crate) mod problems;
mod requests;

use utoipa::{
    OpenApi,
    openapi::{
        self, Content, Ref, RefOr, Response,
        path::{Operation, ParameterIn},
        security::{HttpAuthScheme, HttpBuilder, SecurityScheme},
    },
};

use crate::{
    json, problem,
    routes::{Access, ROUTES, Route, Server},
};

const OPEN_ENUM: &str = "x-extensible-enum";

#[derive(OpenApi)]
#[openapi(
    info(
        title = "Catalog store",
        version = "1",
        description = include_str!("openapi/introduction.md"),
        license(name = "Apache License 2.0", identifier = "Apache-2.0"),
    ),
    servers((url = "/", description = "The front end that serves this document.")),
    security((), ("token" = [])),
    tags(
        (name = "items", description = "The catalogue and its stock."),
        (name = "orders", description = "Orders, returns, refunds and cancellations."),
        (name = "holds", description = "Reservations of units for customers who are about to pay."),
        (name = "warehouse", description = "Locations, transfers and shipments."),
        (name = "reports", description = "The journal of all stock movements, and reports of sales and of past stock."),
        (name = "changes", description = "Changes of items as they happen."),
        (name = "webhooks", description = "Subscriptions that send the store's events to your servers."),
        (name = "events", description = "The requests that the store sends to a webhook's receiver."),
        (name = "server", description = "The cluster, health, metrics, and this document."),
    ),
    components(schemas(
        json::WatchChange, json::WatchBookmark, json::WatchCompacted, json::JournalBookmark, json::schema::EntityTags,
    )),
)]
struct Base;

/// Builds the OpenAPI document. The front end then adds the schemas of its [local
/// endpoints](crate::backend::LocalEndpoint).
pub fn document() -> openapi::OpenApi {
    let mut document = Base::openapi();
    document.info.contact = None;
    let components = document.components.get_or_insert_default();
    let token = HttpBuilder::new()
        .scheme(HttpAuthScheme::Bearer)
        .description(Some("A token from `catalogctl token add`. Tokens are checked if the layout has `[roles]`."));
    components.add_security_scheme("token", SecurityScheme::Http(token.build()));
    components.headers.extend(headers::components());
    for route in ROUTES.iter().filter(|route| route.servers.contains(&Server::Frontend)) {
        components.schemas.extend(route.schemas.iter().cloned());
        document.paths.add_path_operation(&route.path, vec![route.method.clone()], complete(route));
    }
    document
}

/// Post-processes the OpenAPI document. Call this last, after all schemas have been added.
pub fn finish(document: &mut openapi::OpenApi) {
    open_enums(document);
    requests::tighten(document);
    events::add(document);
}

/// Moves the values of each enum schema from `enum` to `x-extensible-enum`. Generated clients reject a value that
/// `enum` does not list, and later versions of the store add values.
fn open_enums(document: &mut openapi::OpenApi) {
    fn open(schema: &mut RefOr<openapi::Schema>) {
        match schema {
            RefOr::T(openapi::Schema::Object(object)) => {
                object.properties.values_mut().for_each(open);
                // An enum with a default is a request field, so its list of values stays closed.
                if let Some(values) = object.enum_values.take_if(|_| object.default.is_none()) {
                    object.extensions.get_or_insert_default().insert(OPEN_ENUM.to_owned(), values.into());
                }
            }
            RefOr::T(openapi::Schema::Array(array)) => {
                if let openapi::schema::ArrayItems::RefOrSchema(items) = &mut array.items {
                    open(items);
                }
            }
            RefOr::T(openapi::Schema::OneOf(choices)) => choices.items.iter_mut().for_each(open),
            _ => {}
        }
    }
    document.components.iter_mut().flat_map(|components| components.schemas.values_mut()).for_each(open);
}

fn complete(route: &Route) -> Operation {
    let mut operation = route.operation.clone();
    if let Some(RefOr::T(body)) = &mut operation.request_body {
        body.content.values_mut().for_each(remove_null);
    }
    let responses = &mut operation.responses.responses;
    for (status, description) in problems::descriptions(route) {
        responses.entry(status.to_string()).or_insert_with(|| Response::new(description).into());
    }
    for (status, response) in responses {
        let RefOr::T(response) = response else { continue };
        if status.as_str() >= "400" && response.content.is_empty() {
            let content = Content::new(Some(Ref::from_schema_name("Problem")));
            response.content.insert(problem::CONTENT_TYPE.to_owned(), RefOr::T(content));
        }
        headers::complete(route, status, response);
    }
    if let Some(right) = describe_access(route.access) {
        let description = operation.description.unwrap_or_default();
        operation.description = Some(format!("{description}\n\nRequired right: {right}.").trim_start().to_owned());
    }
    operation
}

/// Removes `null` from the schema of an optional request body. The body may be absent but not `null`, which utoipa
/// would allow.
fn remove_null(content: &mut RefOr<Content>) {
    if let RefOr::T(content) = content
        && let Some(RefOr::T(openapi::Schema::OneOf(choices))) = &content.schema
    {
        content.schema = choices.items.iter().find(|choice| matches!(choice, RefOr::Ref(_))).cloned();
    }
}

fn describe_access(access: Access) -> Option<&'static str> {
    Some(match access {
        Access::Public => return None,
        Access::Monitor => "`operate`, except from the server's own machine",
        Access::Browse => "`browse` or `read`",
        Access::Read => "`read`",
        Access::ReadById => "`read` or `buy`",
        Access::Buy | Access::UndoSale => "`buy`",
        Access::BuyAhead => "`buy` and `edit`",
        Access::Refund => "`buy`, and `price` or `edit`",
        Access::Report => "`buy`, and `stock` or `edit`",
        Access::Edit => "`edit`",
        Access::Stock => "`stock` or `edit`",
        Access::Operate => "`operate`",
        Access::Webhooks => "`operate` and `read`",
    })
}

fn has_tag(route: &Route, name: &str) -> bool {
    route.operation.tags.iter().flatten().any(|tag| tag == name)
}

fn takes_key(route: &Route) -> bool {
    route.parameters(ParameterIn::Header).any(|name| name == "Idempotency-Key")
}
