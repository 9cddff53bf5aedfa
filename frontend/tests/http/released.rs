//! Clients that were generated from the released OpenAPI document keep working: all that it has is still described.

use serde_json::{Value, json};

use crate::{
    described::{Described, value},
    schema::Document,
};

/// `/openapi.json` of the previous release.
const RELEASED: &str = include_str!("released/d3a2940.json");

/// The operations that refuse `"lines": null`, which the released document allows. The changelog has the upgrade step.
const WITHOUT_NULL_LINES: [&str; 3] = ["reallocateUnits", "returnUnits", "shipUnits"];

/// One line for each operation, parameter, status, header, model, member, type and enum value of a document.
fn facts(document: &Document) -> Vec<String> {
    let mut facts = Facts { document, lines: Vec::new() };
    for (path, item) in members(&document.0["paths"]) {
        for (method, operation) in members(item).filter(|(name, _)| *name != "parameters") {
            let at = format!("{method} {path} {} {}", operation["operationId"], operation["tags"]);
            for parameter in elements(&item["parameters"]).chain(elements(&operation["parameters"])) {
                let parameter = document.resolved(parameter);
                let at = format!(
                    "{at} {} {} required={}",
                    parameter["in"],
                    parameter["name"],
                    parameter["required"] == true
                );
                facts.schema(&at, &parameter["schema"]);
                // A query parameter that can be repeated can also be given once.
                if let Some(one) = parameter["schema"].get("items").filter(|_| parameter["explode"] != false) {
                    facts.schema(&at, one);
                }
            }
            let body = &operation["requestBody"];
            facts.content(&format!("{at} body required={}", body["required"] == true), body);
            for (status, response) in members(&operation["responses"]) {
                let (at, response) = (format!("{at} {status}"), document.resolved(response));
                for (name, header) in members(&response["headers"]) {
                    facts.schema(&format!("{at} {name}"), &document.resolved(header)["schema"]);
                }
                facts.content(&at, response);
            }
        }
    }
    facts.lines
}

struct Facts<'a> {
    document: &'a Document,
    lines: Vec<String>,
}

impl Facts<'_> {
    fn content(&mut self, at: &str, owner: &Value) {
        self.lines.push(at.to_owned());
        for (kind, media) in members(&owner["content"]) {
            self.schema(&format!("{at} {kind}"), &media["schema"]);
            members(&media["x-event-data"]).for_each(|(event, data)| self.schema(&format!("{at} {event}"), data));
        }
    }

    fn schema(&mut self, at: &str, node: &Value) {
        let schema = self.document.resolved(node);
        self.lines.push(at.to_owned());
        if schema["properties"].is_object() {
            self.lines.push(format!("{at} is the model {}", node["$ref"]));
        }
        let kinds = elements(&schema["type"]).chain([&schema["type"]]).filter(|kind| kind.is_string());
        self.lines.extend(kinds.map(|kind| format!("{at} may be of type {kind}")));
        let listed = elements(&schema["enum"]).chain(elements(&schema["x-extensible-enum"]));
        let values = listed.chain(schema.get("const").filter(|value| value.is_string()));
        self.lines.extend(values.map(|value| format!("{at} may be {value}")));
        for (name, member) in members(&schema["properties"]) {
            let is_required = elements(&schema["required"]).any(|required| required == name);
            self.schema(&format!("{at}.{name}"), member);
            // A request may come to need less, and a response may come to promise more.
            match (at.contains(" body required="), is_required) {
                (true, false) => self.lines.push(format!("{at}.{name} may be left out")),
                (false, true) => self.lines.push(format!("{at}.{name} is always there")),
                _ => {}
            }
        }
        elements(&schema["oneOf"]).for_each(|choice| self.schema(at, choice));
        if let Some(items) = schema.get("items") {
            self.schema(&format!("{at}[]"), items);
        }
    }
}

fn members(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

fn elements(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn missing_in(document: &Document, released: &[String]) -> Vec<String> {
    let current: std::collections::HashSet<_> = facts(document).into_iter().collect();
    released.iter().filter(|fact| !current.contains(*fact)).cloned().collect()
}

#[tokio::test]
async fn everything_in_the_released_document_is_still_there() {
    let document = Described::open("").await.document;
    let mut missing = missing_in(&document, &facts(&Document(value(RELEASED))));
    for operation in WITHOUT_NULL_LINES {
        let is_break =
            |fact: &String| fact.contains(operation) && fact.ends_with(r#"json.lines may be of type "null""#);
        missing.remove(missing.iter().position(is_break).expect(operation));
    }
    assert!(missing.is_empty(), "{}", missing.join("\n"));
}

#[test]
fn a_removal_is_noticed() {
    let pointers = [
        "/paths/~1v1~1holds/get",
        "/components/schemas/OrderLine/required",
        "/paths/~1v1~1items/get/parameters/0",
        "/components/schemas/OrderLine/properties/unit_cost",
        "/components/schemas/ReplicaStatus/properties/role/enum/0",
    ];
    let released_facts = facts(&Document(value(RELEASED)));
    // An enum that can grow has a keyword of its own.
    let whole = Document(value(&RELEASED.replace("x-extensible-enum", "enum")));
    assert_eq!(missing_in(&whole, &released_facts), [""; 0]);
    for pointer in pointers {
        let mut document = whole.0.clone();
        document.pointer_mut(pointer).expect(pointer).take();
        assert!(!missing_in(&Document(document), &released_facts).is_empty(), "{pointer}");
    }
}

#[tokio::test]
async fn generators_get_one_model_for_a_change_and_all_roles() {
    let document = Described::open("").await.document;
    let change = document.schema("ItemChange");
    assert!(["anyOf", "oneOf", "allOf"].iter().all(|keyword| change.get(keyword).is_none()), "{change}");
    for name in ["ClusterCatalog", "ReplicaStatus"] {
        assert_eq!(document.errors(&document.schema(name)["properties"]["role"], &json!("differs")), [""; 0]);
    }
}
