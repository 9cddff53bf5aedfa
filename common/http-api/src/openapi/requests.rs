//! Adds constraints to the OpenAPI request schemas: the allowed enum values, and the allowed combinations of fields.

use serde_json::{Value, json};
use utoipa::openapi::{OpenApi, RefOr, Schema, schema::AdditionalProperties};

const ITEM: &[&str] = &["item_number", "sku"];
/// Groups of mutually exclusive fields, by schema name. A request must have exactly one field of each group.
const EITHER: [(&str, &[&[&str]]); 4] = [
    ("NewLine", &[ITEM]),
    ("NewPart", &[ITEM]),
    ("StockCount", &[&["on_hand", "on_shelf"]]),
    ("StockRow", &[ITEM, &["on_hand", "on_shelf", "add_quantity"]]),
];

pub(super) fn tighten(document: &mut OpenApi) {
    let schemas = &mut document.components.get_or_insert_default().schemas;
    let shared = schemas.clone();
    // Responses use extensible enums. In a request, replace the reference with a copy that allows only the known
    // values.
    let close = |schema: &mut RefOr<Schema>| {
        if let RefOr::Ref(reference) = schema
            && let Some(RefOr::T(Schema::Object(open))) =
                reference.ref_location.rsplit('/').next().and_then(|name| shared.get(name))
            && let Some(values) = open.extensions.as_ref().and_then(|all| all.get(super::OPEN_ENUM)?.as_array())
        {
            let mut closed = open.clone();
            closed.enum_values = Some(values.clone());
            closed.extensions = None;
            *schema = closed.into();
        }
    };
    let reads = document.paths.paths.values_mut().filter_map(|path| path.get.as_mut()?.parameters.as_mut());
    for parameter in reads.flatten() {
        if let RefOr::T(parameter) = parameter {
            parameter.schema.iter_mut().for_each(close);
        }
    }
    for (name, schema) in schemas {
        let RefOr::T(Schema::Object(object)) = schema else { continue };
        // Only request schemas forbid unknown fields, so `additionalProperties: false` identifies a request schema.
        if matches!(object.additional_properties.as_deref(), Some(AdditionalProperties::FreeForm(false))) {
            for field in object.properties.values_mut() {
                match field {
                    RefOr::T(Schema::OneOf(choices)) => choices.items.iter_mut().for_each(close),
                    field => close(field),
                }
            }
        }
        let rules = rules_of(name);
        if !rules.is_empty() {
            // Wrap the rules in `if`/`then`, because a top-level `oneOf` makes client generators split the model into
            // several types.
            let keywords = object.extensions.get_or_insert_default();
            keywords.insert("if".to_owned(), json!({"type": "object"}));
            keywords.insert("then".to_owned(), json!({"allOf": rules}));
        }
    }
}

/// The JSON Schema rules for the combinations of fields that the request schema `model` allows.
fn rules_of(model: &str) -> Vec<Value> {
    let groups = EITHER.iter().filter(|(known, _)| *known == model).flat_map(|(_, groups)| *groups);
    let mut rules = Vec::from_iter(groups.map(|fields| json!({"oneOf": presence_of(fields)})));
    let not_both = |fields: &[&str]| json!({"not": {"allOf": presence_of(fields)}});
    let at_least_one = |fields: &[&str]| json!({"anyOf": presence_of(fields)});
    match model {
        "NewLine" | "ReportLine" => rules.push(not_both(&["unit_cost", "total"])),
        "ReturnLine" => rules.extend([at_least_one(&["item_number", "sku", "line"]), not_both(ITEM)]),
        "NewItem" => rules.push(at_least_one(&["quantity", "parts"])),
        _ => {}
    }
    rules
}

/// For each field, a JSON Schema that matches objects in which the field is present and not null.
fn presence_of(fields: &[&str]) -> Vec<Value> {
    let has = |name: &&str| json!({"required": [name], "properties": {*name: {"not": {"type": "null"}}}, "additionalProperties": true});
    fields.iter().map(has).collect()
}
