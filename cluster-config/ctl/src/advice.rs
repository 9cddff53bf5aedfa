//! Turns a refusal into advice in terms of catalogctl's commands and options, because the server's message speaks of
//! HTTP requests and their fields.

use catalog_model::v2::Cursor;
use http_api::refusals::Refusal;
use serde_json::Value;

use crate::{cli::Units, output::local_time, problem::Problem};

/// Returns what is wrong and the next step: the first of the refusal's templates that fits, or else the server's
/// message.
pub fn of(problem: &Problem) -> String {
    let templates = Refusal::with_code(&problem.code).map_or(&[][..], |refusal| refusal.catalogctl);
    templates.iter().find_map(|template| fill(template, problem)).unwrap_or_else(|| problem.detail.clone())
}

/// Replaces each `{name}` by its value, and each `{?name}` by nothing. `None` if the problem lacks one of the values.
pub fn fill(template: &str, problem: &Problem) -> Option<String> {
    let mut parts = template.split('{');
    let mut text = parts.next()?.to_owned();
    for part in parts {
        let (name, rest) = part.split_once('}')?;
        let value = value(name.trim_start_matches('?'), problem)?;
        if !name.starts_with('?') {
            text += &value;
        }
        text += rest;
    }
    Some(text)
}

/// The text of a template's placeholder: a field of the problem, or a value that is derived from its fields.
fn value(name: &str, problem: &Problem) -> Option<String> {
    let field = |name: &str| plain(&problem.fields[name]);
    match name {
        "detail" => Some(problem.detail.clone()),
        "opens_at" => field(name).map(|time| local_time(&time)),
        "orders" => {
            Some(Vec::from_iter(problem.fields[name].as_array().into_iter().flatten().filter_map(plain)).join("\n"))
        }
        "at_location" => Some(field("location").map(|code| format!(" at {code}")).unwrap_or_default()),
        "unknown_sku" => field("sku").map(|sku| unknown_sku(&sku)),
        "is_worth_waiting" => is_worth_waiting(problem).then(String::new),
        "resumes_at_start" => field("resume_after").filter(|cursor| *cursor == Cursor::START.to_string()),
        _ => field(name),
    }
}

/// Whether an order that is out of stock could be filled if the held units became free.
fn is_worth_waiting(problem: &Problem) -> bool {
    let [wanted, left, held] = ["wanted", "left", "held"].map(|name| problem.fields[name].as_u64().unwrap_or(0));
    held > 0 && wanted <= left.saturating_add(held)
}

/// The message for a SKU that no item has. It points out a prefix or a quantity that was typed as part of the SKU.
pub fn unknown_sku(sku: &str) -> String {
    if sku.starts_with("sku:") {
        return format!("there is no item with the SKU {sku:?}: leave out that sku:, as in --parts '6 x CAN'");
    }
    let step =
        match sku.match_indices(['x', ':', '@']).map(|(at, _)| &sku[at..]).find(|end| Units::parse(end).is_some()) {
            Some(units) => format!("if {units} is not part of it, give that as a separate argument"),
            None => "case and spaces matter; see catalogctl list --on-sale any".to_owned(),
        };
    format!("there is no item with the SKU {sku:?}: {step}")
}

/// A JSON value as text without quotes. `None` for a missing field or a flag that is false.
fn plain(value: &Value) -> Option<String> {
    match value {
        Value::Null | Value::Bool(false) => None,
        Value::String(text) => Some(text.clone()),
        _ => Some(value.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn advice(code: &str, fields: Value) -> String {
        of(&Problem { status: 409, code: code.to_owned(), detail: "the server's words".to_owned(), fields })
    }

    #[test]
    fn the_fields_choose_the_advice() {
        assert!(advice("no-such-hold", json!({"ended": true})).starts_with("the hold has ended"));
        assert_eq!(advice("no-such-hold", json!({"order": "o"})), "the hold was bought: see catalogctl orders o");
        assert!(advice("no-such-hold", json!({"ended": false})).starts_with("no such hold was found"));
        assert_eq!(advice("price-changed", json!({})), "the server's words");
        assert_eq!(advice("of-a-later-release", json!({})), "the server's words");
    }

    #[test]
    fn braces_in_a_field_stay_text() {
        let text = advice("no-such-location", json!({"location": "{detail}"}));
        assert_eq!(text, "there is no location {detail}: see catalogctl location");
    }

    #[test]
    fn each_placeholder_is_a_field_of_the_schema_or_a_derived_value() {
        let document = serde_json::to_value(http_api::openapi::document()).unwrap();
        let names = document["components"]["schemas"]["Problem"]["properties"].as_object();
        let mut fields = Value::from_iter(names.unwrap().keys().map(|name| (name, 1)));
        fields["resume_after"] = Cursor::START.to_string().into();
        let problem = Problem { status: 409, code: String::new(), detail: String::new(), fields };
        for template in Refusal::all().flat_map(|refusal| refusal.catalogctl) {
            assert!(fill(template, &problem).is_some(), "{template}");
        }
    }
}
