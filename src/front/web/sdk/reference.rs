//! The reference for people: the document of the API as a page that loads nothing from elsewhere.

use std::fmt::Write;

use serde_json::Value;
use watchword_api::{
    Declaration, OpenApiVersion, ProblemCode, ProblemKind, SDK_PATH, declarations, openapi,
};

const STYLE: &str = "
:root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif }
body { margin: 0 auto; max-width: 60rem; padding: 1.5rem }
h2 { border-bottom: 1px solid; margin-top: 3rem; padding-bottom: .3rem }
h3 { font-size: 1rem; margin: 2rem 0 .3rem }
code, pre { font: .9rem/1.5 ui-monospace, monospace }
.method { display: inline-block; font-weight: 600; text-transform: uppercase; width: 4.5rem }
table { border-collapse: collapse; margin: .5rem 0; width: 100% }
td { border-top: 1px solid color-mix(in srgb, currentColor 20%, transparent); padding: .3rem .8rem .3rem 0; vertical-align: top }
td:first-child { width: 15rem }
code { overflow-wrap: anywhere }
nav ul { columns: 2; padding-left: 1.2rem }
p { margin: .3rem 0 }
pre { overflow-wrap: anywhere; padding: .8rem; white-space: pre-wrap; border: 1px solid color-mix(in srgb, currentColor 20%, transparent) }
@media (max-width: 40rem) {
  body { padding: 1rem }
  td, td:first-child { display: block; padding-right: 0; width: auto }
  td + td { border: 0; padding-top: 0 }
}
";

/// The reference.
pub(super) fn page() -> String {
    let document = openapi(OpenApiVersion::V3_1);
    let operations: Vec<_> = declarations().into_iter().filter(|one| !one.is_local()).collect();
    let mut body = format!(
        "<h1>Watchword REST API</h1>\
         <p>Every node serves the API at <code>{SDK_PATH}</code>. Specifications: \
         <a href=\"{SDK_PATH}/openapi.json\">OpenAPI 3.1</a>, \
         <a href=\"{SDK_PATH}/openapi-3.0.json\">OpenAPI 3.0</a>. \
         <a href=\"{SDK_PATH}/problems\">Error reference</a>.</p>\
         <p>Create an API key on any node, and send it with each request:</p>\
         <pre>watchword application add sdk shop\nKEY=$(watchword key add shop --permission users.see)\n\
         curl --header \"Authorization: Bearer $KEY\" \"https://NODE:8443{SDK_PATH}/users?limit=1\"</pre><nav><ul>"
    );
    let mut tags: Vec<&str> = operations.iter().map(|operation| operation.tag).collect();
    tags.sort_unstable();
    tags.dedup();
    for tag in &tags {
        let _ = write!(body, "<li><a href=\"#{tag}\">{tag}</a></li>");
    }
    body.push_str("</ul></nav>");
    for tag in tags {
        let _ = write!(body, "<h2 id=\"{tag}\">{tag}</h2>");
        for operation in operations.iter().filter(|operation| operation.tag == tag) {
            describe(&mut body, &document, operation);
        }
    }
    whole("Watchword REST API", &body)
}

/// What each type of problem means.
pub(super) fn problems() -> String {
    let mut body =
        "<h1>Errors</h1><p>The <code>type</code> of an error is the URL of its entry on this \
         page.</p>"
            .to_owned();
    for (code, meaning) in ProblemKind::CODES {
        let title = ProblemKind::of(code).title();
        let _ = write!(body, "<h3 id=\"{code}\">{title}</h3><p>{meaning}</p>");
    }
    body += "<h2>Codes</h2><p>If an error type has several causes, <code>code</code> may identify the \
     specific one.</p>";
    body += "<p>Some codes include values, such as a limit. These are returned as strings in \
         <code>values</code>.</p>";
    for (code, meaning) in ProblemCode::ALL {
        let _ = write!(body, "<h3 id=\"{code}\"><code>{code}</code></h3><p>{meaning}</p>");
    }
    whole("Watchword REST API errors", &body)
}

fn whole(title: &str, body: &str) -> String {
    format!(
        "<!doctype html><html lang=\"en\"><head><meta charset=\"utf-8\">\
         <meta name=\"viewport\" content=\"width=device-width\"><title>{title}</title>\
         <style>{STYLE}</style></head><body>{body}</body></html>"
    )
}

fn describe(page: &mut String, document: &Value, operation: &Declaration) {
    let Declaration { path, summary, .. } = operation;
    let method = operation.method.as_str().to_ascii_lowercase();
    let described = at(document, &["paths", path, &method]);
    let needs = operation.permissions().map(|needs| format!(" Requires <code>{needs}</code>."));
    let needs: String = needs.collect();
    let _ = write!(
        page,
        "<h3><span class=\"method\">{method}</span><code>{path}</code></h3><p>{summary}.{needs}</p>"
    );
    let parameters = described["parameters"].as_array().into_iter().flatten();
    let mut rows = String::new();
    for parameter in parameters.filter(|parameter| parameter["in"] == "query") {
        row(&mut rows, parameter["name"].as_str(), parameter["description"].as_str());
    }
    let body = at(described, &["requestBody", "content", "application/json", "schema"]);
    fields(&mut rows, document, body);
    if !rows.is_empty() {
        let _ = write!(page, "<table>{rows}</table>");
    }
}

/// The fields of what is sent.
fn fields(rows: &mut String, document: &Value, schema: &Value) {
    let name = schema["$ref"].as_str().or_else(|| at(schema, &["items", "$ref"]).as_str());
    let name = name.and_then(|path| path.rsplit('/').next()).unwrap_or_default();
    let known = at(document, &["components", "schemas", name, "properties"]).as_object();
    for (name, field) in known.into_iter().flatten() {
        row(rows, Some(name), field["description"].as_str());
    }
}

/// What stands below these names; nothing if one of them is missing.
fn at<'a>(value: &'a Value, names: &[&str]) -> &'a Value {
    names.iter().fold(value, |value, name| value.get(name).unwrap_or(&Value::Null))
}

fn row(rows: &mut String, name: Option<&str>, description: Option<&str>) {
    let name = escaped(name.unwrap_or_default());
    let description = with_code(&escaped(description.unwrap_or_default()));
    let _ = write!(rows, "<tr><td><code>{name}</code></td><td>{description}</td></tr>");
}

/// Shows as code what stands between backquotes.
fn with_code(text: &str) -> String {
    let parts = text.split('`').enumerate();
    let shown = parts.map(|(at, part)| match at % 2 {
        0 => part.to_owned(),
        _ => format!("<code>{part}</code>"),
    });
    shown.collect()
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}
