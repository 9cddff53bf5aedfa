//! Checks values against the schemas of an OpenAPI document. It is stricter than JSON Schema: a member without a schema
//! is an error, and so is a value that an open enum does not list.

use serde_json::{Map, Value, json};

/// A document with internal references only.
#[derive(Debug)]
pub struct Document(pub Value);

impl Document {
    /// The node, or the node that it refers to.
    pub fn resolved<'a>(&'a self, node: &'a Value) -> &'a Value {
        let Some(reference) = node["$ref"].as_str() else { return node };
        let target = reference.strip_prefix('#').and_then(|pointer| self.0.pointer(pointer));
        target.unwrap_or_else(|| panic!("{reference} leads nowhere"))
    }

    /// The schema with this name.
    pub fn schema(&self, name: &str) -> &Value {
        let schema = &self.0["components"]["schemas"][name];
        assert!(schema.is_object(), "there is no schema {name}");
        schema
    }

    pub fn errors(&self, schema: &Value, value: &Value) -> Vec<String> {
        let mut root = json!({"allOf": [schema], "components": {"schemas": self.schemas_behind(schema)}});
        close_objects(&mut root);
        let validator =
            jsonschema::draft202012::options().should_validate_formats(true).build(&root).expect("a valid schema");
        validator.iter_errors(value).map(|error| format!("{}: {error}", error.instance_path())).collect()
    }

    /// The named schemas that `schema` refers to, also through others. Copying all would take most of a test's time.
    fn schemas_behind(&self, schema: &Value) -> Map<String, Value> {
        let mut found = Map::new();
        let mut unvisited = vec![schema];
        while let Some(node) = unvisited.pop() {
            unvisited.extend(node.as_array().into_iter().flatten());
            unvisited.extend(node.as_object().into_iter().flat_map(Map::values));
            let name = node["$ref"].as_str().and_then(|reference| reference.strip_prefix("#/components/schemas/"));
            if let Some(name) = name.filter(|name| !found.contains_key(*name)) {
                found.insert(name.to_owned(), self.schema(name).clone());
                unvisited.push(self.schema(name));
            }
        }
        found
    }
}

fn close_objects(schema: &mut Value) {
    if let Value::Object(keywords) = schema {
        keywords.values_mut().for_each(close_objects);
        if let Some(values) = keywords.remove("x-extensible-enum") {
            keywords.insert("enum".to_owned(), values);
        }
        if keywords.contains_key("properties") {
            keywords.entry("additionalProperties").or_insert(false.into());
        }
    } else if let Value::Array(schemas) = schema {
        schemas.iter_mut().for_each(close_objects);
    }
}

#[test]
fn an_undescribed_member_is_an_error() {
    let document = Document(json!({"components": {"schemas": {"Line": {"properties": {"n": {"minimum": 1}}}}}}));
    let errors = |line| document.errors(&json!({"$ref": "#/components/schemas/Line"}), &line).len();
    assert_eq!([json!({"n": 1}), json!({"n": 0}), json!({"n": 1, "m": 1})].map(errors), [0, 1, 1]);
}
