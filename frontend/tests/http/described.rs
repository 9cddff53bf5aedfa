//! A front end whose answers are all checked against its own `/openapi.json`.

use std::{collections::BTreeSet, sync::Mutex, time::Duration};

use reqwest::{
    Method, RequestBuilder, Response,
    header::{HeaderMap, HeaderName},
};
use serde_json::{Map, Value};

use crate::{
    schema::Document,
    sse,
    test_frontend::{Reply, TestFrontend, book},
};

/// Headers that the document does not have to describe.
const PLAIN: [&str; 7] =
    ["cache-control", "content-type", "content-length", "transfer-encoding", "connection", "date", "x-request-id"];

/// The front end, its document, and the answers that were seen.
pub struct Described {
    pub frontend: TestFrontend,
    pub document: Document,
    /// `GET /v1/items 200`
    pub seen: Mutex<BTreeSet<String>>,
}

impl Described {
    /// `settings`: lines of the layout.
    pub async fn open(settings: &str) -> Self {
        let frontend = TestFrontend::open_with(settings, vec![book(1, "x", 100), book(3, "y", 5)]).await;
        let document = Document(value(&frontend.get("/openapi.json").await.body));
        Self { frontend, document, seen: Mutex::default() }
    }

    /// Makes the order and the hold that the examples name.
    pub async fn sell_examples(&self) {
        for (collection, path) in [("/v1/orders", "/v1/orders/{id}/cancel"), ("/v1/holds", "/v1/holds/{id}")] {
            let example = self.example(path);
            let key = example.split('/').nth(3).unwrap();
            let request = self.frontend.request(Method::POST, collection).header("content-type", "application/json");
            let body = r#"{"lines": [{"item_number": 1, "quantity": 9}]}"#;
            let made = self.frontend.send(request.header("idempotency-key", key).body(body)).await;
            assert_eq!(made.header("location"), format!("{collection}/{key}"));
        }
    }

    /// Makes the subscription that the examples name. The fake catalog sends nothing.
    pub async fn subscribe_example(&self) -> String {
        let place = self.example("/v1/webhooks/{id}");
        let request = format!("POST /v1/webhooks {}", place.rsplit('/').next().unwrap());
        let body = serde_json::json!({"url": "https://erp.example/hook", "types": ["*"]});
        assert_eq!(self.expect(&request, body, 201, Value::Null).await.header("location"), place);
        place
    }

    /// Path, method and description of all operations.
    pub fn operations(&self) -> Vec<(&String, Method, &Value)> {
        let mut all = Vec::new();
        for (path, item) in self.document.0["paths"].as_object().unwrap() {
            let methods = item.as_object().unwrap().iter();
            all.extend(methods.map(|(name, operation)| (path, name.to_uppercase().parse().unwrap(), operation)));
        }
        all
    }

    /// The path with example values for its parameters.
    pub fn example(&self, path: &str) -> String {
        let operation = self.document.0["paths"][path].as_object().unwrap().values().next().unwrap();
        let parameters = operation["parameters"].as_array().into_iter().flatten();
        parameters.fold(path.to_owned(), |path, one| {
            let example = one["example"].to_string().replace('"', "");
            path.replace(&format!("{{{}}}", one["name"].as_str().unwrap()), &example)
        })
    }

    /// The names of an operation's parameters of one kind.
    pub fn parameters(&self, operation: &Value, kind: &str) -> BTreeSet<String> {
        let all = operation["parameters"].as_array().into_iter().flatten().map(|one| self.document.resolved(one));
        all.filter(|one| one["in"] == kind).map(|one| one["name"].as_str().unwrap().to_owned()).collect()
    }

    /// Checks an answer against the description.
    pub fn check(&self, (method, path): (&Method, &str), status: u16, headers: &HeaderMap, body: &str) -> &Value {
        let at = format!("{method} {path} {status}");
        let operation = &self.document.0["paths"][path][method.as_str().to_lowercase()];
        let response = operation["responses"].get(status.to_string());
        let response = self.document.resolved(response.unwrap_or_else(|| panic!("{at} is not described: {body}")));
        if let Some(code) = serde_json::from_str::<Value>(body)
            .ok()
            .filter(|_| status >= 400)
            .and_then(|problem| Some(problem["type"].as_str()?.replace("/problems/", "")))
        {
            let description = response["description"].as_str().unwrap();
            assert!(description.contains(&format!("`{code}`")), "{at}: add the operation to the declaration of {code}");
        }
        let none = Map::new();
        let described = response["headers"].as_object().unwrap_or(&none);
        for (name, header) in described {
            let header = self.document.resolved(header);
            match headers.get(name).map(|value| value.to_str().unwrap()) {
                None => assert_ne!(header["required"], true, "{at} has no {name}"),
                Some(text) => {
                    let schema = &header["schema"];
                    let value = if schema["type"] == "integer" { value(text) } else { text.into() };
                    let errors = self.document.errors(schema, &value);
                    assert!(errors.is_empty(), "{at}, {name}: {errors:?}");
                }
            }
        }
        let described: Vec<HeaderName> = described.keys().map(|name| name.parse().unwrap()).collect();
        for (name, text) in headers.iter().filter(|(name, _)| !PLAIN.contains(&name.as_str())) {
            // Compression belongs to the transport, as the length does, and is no part of an operation.
            if name == "vary" && text == "accept-encoding" {
                continue;
            }
            assert!(described.contains(name), "{at} has {name}, which is not described");
        }
        let kind = headers.get("content-type").map(|kind| kind.to_str().unwrap());
        let media = match (kind, response.get("content")) {
            (None, None) => &Value::Null,
            (Some(kind), Some(content)) => content.get(kind).unwrap_or_else(|| panic!("{at} is not {kind}")),
            (kind, content) => panic!("{at}: {kind:?} is not as described: {content:?}"),
        };
        if media.is_object() {
            let whole = if kind.is_some_and(|kind| kind.contains("json")) { value(body) } else { body.into() };
            let errors = self.document.errors(&media["schema"], &whole);
            assert!(errors.is_empty(), "{at}: {errors:#?}");
        }
        self.seen.lock().unwrap().insert(at);
        media
    }

    /// Sends a request, and checks the answer against the description. `path`: as in the document.
    pub async fn send(&self, status: u16, method: Method, path: &str, request: RequestBuilder) -> Reply {
        let reply = self.frontend.send(request).await;
        assert_eq!(reply.status, status, "{method} {path}: {reply:?}");
        self.check((&method, path), reply.status, &reply.headers, &reply.body);
        reply
    }

    /// Sends a GET to `place`. See [`Described::send`].
    pub async fn get(&self, status: u16, path: &str, place: &str) -> Reply {
        self.send(status, Method::GET, path, self.frontend.request(Method::GET, place)).await
    }

    /// Sends a JSON body to `place`. See [`Described::send`].
    pub async fn json(&self, status: u16, method: Method, path: &str, place: &str, body: &Value) -> Reply {
        let request = self.frontend.request(method.clone(), place).header("content-type", "application/json");
        self.send(status, method, path, request.body(body.to_string())).await
    }

    pub async fn stream(&self, path: &str, place: &str) -> Stream<'_> {
        let request = self.frontend.request(Method::GET, place).header("accept", "text/event-stream");
        let response = request.send().await.unwrap();
        let events =
            &self.check((&Method::GET, path), response.status().as_u16(), response.headers(), "")["x-event-data"];
        assert!(events.is_object(), "{path} is no stream: {response:?}");
        Stream { document: &self.document, events, response, rest: String::new() }
    }
}

/// A stream of Server-Sent Events. Each is checked against its schema.
pub struct Stream<'a> {
    document: &'a Document,
    events: &'a Value,
    response: Response,
    rest: String,
}

impl Stream<'_> {
    /// The data of the next event with this name.
    pub async fn next(&mut self, wanted: &str) -> Value {
        loop {
            let message = sse::next_message(&mut self.response, &mut self.rest, Duration::from_secs(20)).await;
            let field = |name: &str| sse::field(&message, name).unwrap_or_default();
            let (kind, data) = (field("event"), value(field("data")));
            let schema = self.events.get(kind).unwrap_or_else(|| panic!("{kind} is not described"));
            let errors = self.document.errors(schema, &data);
            assert!(errors.is_empty(), "{kind}: {errors:#?}");
            if kind == wanted {
                return data;
            }
        }
    }
}

pub fn value(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or_else(|error| panic!("{error}: {text}"))
}
