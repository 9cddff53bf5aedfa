//! `/openapi.json`, the OpenAPI description of `/v1`, health and metrics.
//!
//! The document is generated from the routes. `tests/http/openapi_responses.rs` checks it against real responses.

use std::sync::LazyLock;

use http_api::backend::request::Call;
use utoipa::OpenApi;

use super::{cluster, health};
use crate::{page::BuiltIn, reply::Reply};

#[derive(OpenApi)]
#[openapi(components(schemas(cluster::Live, health::Alive, health::Ready, health::NotReady)))]
struct LocalSchemas;

static DOCUMENT: LazyLock<String> = LazyLock::new(|| {
    let mut document = http_api::openapi::document().merge_from(LocalSchemas::openapi());
    http_api::openapi::finish(&mut document);
    document.to_pretty_json().expect("the document has only text keys") + "\n"
});
static CONTENT: LazyLock<BuiltIn> = LazyLock::new(|| BuiltIn::new(DOCUMENT.as_str(), "application/json"));

/// The response for `/openapi.json`.
pub(super) fn document(call: &Call) -> Reply {
    CONTENT.reply(call)
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use serde_json::Value;

    use super::DOCUMENT;

    fn parsed() -> Value {
        serde_json::from_str(&DOCUMENT).unwrap()
    }

    /// Calls `found` with each object in a value and its JSON pointer.
    fn objects(at: &str, value: &Value, found: &mut impl FnMut(&str, &serde_json::Map<String, Value>)) {
        match value {
            Value::Object(object) => {
                found(at, object);
                for (name, field) in object {
                    objects(&format!("{at}/{}", name.replace('~', "~0").replace('/', "~1")), field, found);
                }
            }
            Value::Array(values) => {
                values.iter().enumerate().for_each(|(n, value)| objects(&format!("{at}/{n}"), value, found));
            }
            _ => {}
        }
    }

    #[test]
    fn references_and_components_match() {
        let document = parsed();
        assert_eq!(document["openapi"], "3.1.0");
        let mut referred = BTreeSet::new();
        objects("", &document, &mut |at, object| {
            if let Some(reference) = object.get("$ref") {
                let pointer = reference.as_str().and_then(|text| text.strip_prefix('#'));
                let target = pointer.and_then(|pointer| document.pointer(pointer));
                assert!(target.is_some_and(|target| target.get("$ref").is_none()), "{at}: {reference}");
                referred.insert(pointer.unwrap_or_default().to_owned());
            }
        });
        let schemes = document["security"].as_array().unwrap().iter().flat_map(|one| one.as_object().unwrap().keys());
        referred.extend(schemes.map(|name| format!("/components/securitySchemes/{name}")));
        for (kind, components) in document["components"].as_object().unwrap() {
            for name in components.as_object().unwrap().keys() {
                assert!(referred.contains(&format!("/components/{kind}/{name}")), "nothing refers to {kind}/{name}");
            }
        }
    }

    /// Generators take an integer without a format for 32 bits.
    #[test]
    fn every_integer_has_a_format_that_holds_its_values() {
        /// These have 32 bits and a small bound that the document does not state.
        const SMALL: [&str; 9] = [
            "Retry-After",
            "batch",
            "decimals",
            "erase_after_days",
            "former_currencies",
            "index",
            "order",
            "priority",
            "status",
        ];
        let mut count = 0;
        objects("", &parsed(), &mut |at, object| {
            let Some(kind) = object.get("type") else { return };
            let kinds = kind.as_array().map_or(std::slice::from_ref(kind), Vec::as_slice);
            if !kinds.contains(&"integer".into()) {
                return;
            }
            count += 1;
            let maximum = object.get("maximum").and_then(Value::as_f64);
            let fits = maximum.map_or_else(
                || at.split('/').any(|part| SMALL.contains(&part)),
                |maximum| maximum <= f64::from(i32::MAX),
            );
            let format = object.get("format").and_then(Value::as_str);
            assert!(format == Some("int64") || (format == Some("int32") && fits), "{at} has the format {format:?}");
        });
        assert!(count > 100, "only {count} integers were found");
    }

    /// Generators write one file for each tag, and those of events would overwrite those of calls.
    #[test]
    fn events_share_no_tag_with_a_call() {
        let document = parsed();
        let tags = |section: &str| {
            let operations = document[section].as_object().unwrap().values().flat_map(|item| item.as_object().unwrap());
            BTreeSet::from_iter(operations.map(|(_, operation)| operation["tags"][0].to_string()))
        };
        assert!(tags("webhooks").is_disjoint(&tags("paths")));
    }

    #[test]
    fn every_operation_has_a_unique_name_a_summary_and_a_success() {
        let document = parsed();
        let tags: Vec<_> = document["tags"].as_array().unwrap().iter().map(|tag| &tag["name"]).collect();
        let mut names = BTreeMap::new();
        for (path, item) in document["paths"].as_object().unwrap() {
            for (method, operation) in item.as_object().unwrap() {
                let at = format!("{method} {path}");
                assert!(["get", "post", "put", "patch", "delete"].contains(&&**method), "{at}");
                let name = operation["operationId"].as_str().unwrap_or_else(|| panic!("{at} has no operationId"));
                let other = names.insert(name, at.clone());
                assert!(other.is_none(), "{at} has the operationId of {other:?}");
                assert!(operation["summary"].as_str().is_some_and(|summary| !summary.is_empty()), "{at}");
                assert!(
                    operation["tags"].as_array().is_some_and(|of| of.iter().all(|tag| tags.contains(&tag))),
                    "{at}"
                );
                let responses = operation["responses"].as_object().unwrap();
                assert!(responses.keys().any(|status| status.starts_with('2')), "{at} never succeeds");
                let declared = operation["parameters"].as_array().into_iter().flatten();
                let declared: Vec<_> = declared.filter(|one| one["in"] == "path").map(|one| &one["name"]).collect();
                let named: Vec<_> = path.split(['{', '}']).skip(1).step_by(2).collect();
                assert!(declared.iter().copied().eq(&named), "{at}: {declared:?}");
            }
        }
    }
}
