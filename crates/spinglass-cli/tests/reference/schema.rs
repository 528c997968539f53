//! Reads the subset of JSON Schema that `openapi.json` uses.

use serde_json::Value;

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub(super) fn entries(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

pub(super) fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn types(schema: &Value) -> Vec<&str> {
    items(&schema["type"]).map(text).chain(schema["type"].as_str()).collect()
}

/// Formats a JSON schema's type as Markdown.
pub(super) fn type_name(schema: &Value) -> String {
    if let Some((_, name)) = text(&schema["$ref"]).rsplit_once('/') {
        format!("[{name}](#{})", name.to_lowercase())
    } else if schema["enum"].is_array() {
        let values: Vec<_> = items(&schema["enum"]).map(|it| format!("`{}`", text(it))).collect();
        values.join(", ")
    } else if schema["items"].is_object() {
        format!("array of {}", type_name(&schema["items"]))
    } else {
        types(schema).join(" or ")
    }
}

/// Table rows for a schema's fields, including nested ones.
pub(super) fn field_rows(schema: &Value, prefix: &str) -> String {
    let mut rows = String::new();
    for (name, field) in entries(&schema.get("items").unwrap_or(schema)["properties"]) {
        let (kind, meaning) = (type_name(field), text(&field["description"]));
        rows += &format!("| `{prefix}{name}` | {kind} | {meaning} |\n");
        rows += &field_rows(field, &format!("{prefix}{name}."));
    }
    rows
}

/// Lists the ways in which a JSON value violates its schema, including undocumented fields.
pub(super) fn violations(api: &Value, schema: &Value, value: &Value, path: &str) -> Vec<String> {
    if let Some(pointer) = text(&schema["$ref"]).strip_prefix('#') {
        return violations(api, api.pointer(pointer).expect("the schema exists"), value, path);
    }
    let has_type = types(schema).into_iter().any(|kind| match value {
        Value::Null => kind == "null",
        Value::Bool(_) => kind == "boolean",
        Value::Number(number) => kind == "number" || kind == "integer" && !number.is_f64(),
        Value::String(_) => kind == "string",
        Value::Array(_) => kind == "array",
        Value::Object(_) => kind == "object",
    });
    if !has_type || schema["enum"].as_array().is_some_and(|all| !all.contains(value)) {
        return vec![format!("{path}: {value} does not match {schema}")];
    }
    let missing = items(&schema["required"]).filter(|name| value.get(text(name)).is_none());
    let mut found: Vec<String> = missing.map(|name| format!("{path} lacks {name}")).collect();
    if let Some(item) = schema.get("items") {
        found.extend(items(value).flat_map(|it| violations(api, item, it, path)));
    }
    for (name, field) in entries(value) {
        let declared = schema.get("properties").map(|all| &all[name]);
        if let Some(schema) = declared.or_else(|| schema.get("additionalProperties")) {
            found.extend(violations(api, schema, field, &format!("{path}.{name}")));
        }
    }
    found
}
