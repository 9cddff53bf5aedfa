//! The response headers in the OpenAPI document, and which responses have them.

use utoipa::openapi::{Header, Ref, RefOr, Response};

use super::{has_tag, takes_key};
use crate::{
    json::schema::{integer, string},
    routes::Route,
};

/// Headers that an error response has only if the request reached the store. The document has a second, optional
/// component for each of these headers, named `Optional-…`.
const OPTIONAL_IN_ERRORS: [&str; 4] = ["X-Revision", "X-Served-By", "Cache-Status", "Idempotency-Key"];

pub(super) fn components() -> Vec<(String, RefOr<Header>)> {
    let mut components = Vec::new();
    for (name, schema, description) in [
        ("X-Revision", integer(0), "The revision that was read, or at which the write was committed."),
        ("X-Served-By", string(), "The replica that served the read, or the leader that committed the write."),
        (
            "Cache-Status",
            string(),
            "How the cache was used (RFC 9211): `hit`, `fwd=uri-miss`, `fwd=stale` or `fwd=bypass`.",
        ),
        ("Idempotency-Key", string(), "The write's idempotency key: the client's own, or a generated key."),
        ("ETag", string(), "The entity tag, valid only in this store. An item's is `\"<revision>.<n>\"`."),
        ("Location", string(), "The path of the created resource."),
        ("Retry-After", integer(0), "Seconds to wait before a retry."),
        ("WWW-Authenticate", string(), "Always `Bearer`."),
        ("Vary", string(), "`accept` selects JSON or an event stream, and `accept-encoding` compression."),
        ("X-Accel-Buffering", string(), "Always `no`, so that nginx forwards events without buffering."),
    ] {
        let mut header = Header::new(schema);
        header.description = Some(description.to_owned());
        if OPTIONAL_IN_ERRORS.contains(&name) {
            components.push((format!("Optional-{name}"), RefOr::T(header.clone())));
        }
        // utoipa's `Header` has no field for OpenAPI's `required`, so set it as an extension.
        header.extensions.get_or_insert_default().insert("required".to_owned(), true.into());
        components.push((name.to_owned(), RefOr::T(header)));
    }
    let mut replayed = Header::new(string());
    replayed.description =
        Some("`true` if this retry did nothing, and returns an earlier attempt's result.".to_owned());
    components.push(("Idempotent-Replayed".to_owned(), RefOr::T(replayed)));
    components
}

/// Adds the common headers to a response of `route`. A header that the handler declares without a description becomes a
/// reference to the component of the same name.
pub(super) fn complete(route: &Route, status: &str, response: &mut Response) {
    let reference = |name: &str| RefOr::Ref(Ref::new(format!("#/components/headers/{name}")));
    for (name, header) in &mut response.headers {
        if matches!(header, RefOr::T(header) if header.description.is_none()) {
            *header = reference(name);
        }
    }
    let is_error = status >= "400";
    let is_refused_early = matches!(status, "400" | "401" | "403" | "408" | "413" | "415");
    let reaches_store = !is_refused_early && !has_tag(route, "server") && !has_tag(route, "changes");
    let has_revision = reaches_store && status != "503";
    for (applies, name) in [
        (has_revision, "X-Revision"),
        (has_revision, "X-Served-By"),
        (has_revision && !route.is_write(), "Cache-Status"),
        (reaches_store && takes_key(route), "Idempotency-Key"),
        (has_revision && route.is_write(), "Idempotent-Replayed"),
        (matches!(status, "201" | "202"), "Location"),
        (status == "401", "WWW-Authenticate"),
        (matches!(status, "429" | "503"), "Retry-After"),
    ] {
        if applies {
            let prefix = if is_error && OPTIONAL_IN_ERRORS.contains(&name) { "Optional-" } else { "" };
            response.headers.entry(name.to_owned()).or_insert_with(|| reference(&format!("{prefix}{name}")));
        }
    }
}
