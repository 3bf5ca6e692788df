//! A SCIM client that calls a node over HTTP, without a socket between.

use std::net::Ipv4Addr;
use std::rc::Rc;

use axum::body::{Body, to_bytes};
use axum::http::Request;
use axum::http::header::{AUTHORIZATION, CONTENT_TYPE, HOST};
use serde_json::{Value, json};
use watchword_api::{self as api, SCIM_PATH, ScimSourceSpec};
use watchword_base::sender::Sender;

use crate::harness::{Front, Outcome as _, Routers, Scene};

/// The client of one source.
#[derive(Clone)]
pub(crate) struct ScimClient {
    pub(super) at: Scene,
    pub(super) token: String,
}

impl ScimClient {
    /// Adds a source.
    pub(crate) async fn connect(at: &Scene, name: &str) -> Self {
        let body = ScimSourceSpec { name: name.to_owned(), limits: None };
        Self { at: at.clone(), token: at.perform(api::AddScimSource { body }).await.done().token }
    }

    /// Sends a request such as `GET /Users`. Returns the status and the body.
    pub(super) async fn send(&self, route: &str, body: Value) -> (u16, Value) {
        let reply = answer(self.at.routers(), self.request(route, &body));
        self.at.run(|_| reply).await
    }

    /// Sends requests that the node works on at the same time. Returns their statuses.
    pub(super) async fn send_at_once(&self, route: &str, bodies: &[Value]) -> Vec<u16> {
        let replies =
            bodies.iter().map(|body| answer(self.at.routers(), self.request(route, body)));
        let replies = futures::future::join_all(replies);
        self.at.run(|_| replies).await.into_iter().map(|(status, _)| status).collect()
    }

    /// Sends a request, and expects this status.
    pub(crate) async fn expect(&self, status: u16, route: &str, body: Value) -> Value {
        let answer = self.send(route, body.clone()).await;
        assert_eq!(answer.0, status, "{route} {body}: {}", answer.1);
        answer.1
    }

    pub(super) async fn get(&self, path: &str) -> Value {
        self.expect(200, &format!("GET {path}"), Value::Null).await
    }

    /// Adds a user or a group. Returns its id.
    pub(crate) async fn add(&self, endpoint: &str, resource: Value) -> String {
        let added = self.expect(201, &format!("POST {endpoint}"), resource).await;
        added["id"].as_str().expect("an id").to_owned()
    }

    /// Adds a user who has only a name. Returns the id.
    pub(super) async fn add_user(&self, name: &str) -> String {
        self.add("/Users", json!({ "userName": name })).await
    }

    /// Sends a `PATCH` that must succeed.
    pub(super) async fn patch(&self, path: &str, operations: Value) -> Value {
        let status = if path.starts_with("/Groups") { 204 } else { 200 };
        self.expect(status, &format!("PATCH {path}"), patch(operations)).await
    }

    pub(super) async fn set_active(&self, id: &str, active: bool) -> Value {
        let operation = json!({ "op": "replace", "value": { "active": active } });
        self.patch(&format!("/Users/{id}"), json!([operation])).await
    }

    /// The ids on the page that a query gets.
    pub(super) async fn ids(&self, path: &str) -> Vec<String> {
        let list = self.get(path).await;
        let resources = list["Resources"].as_array().expect("a list").iter();
        resources.map(|one| one["id"].as_str().expect("an id").to_owned()).collect()
    }

    fn request(&self, route: &str, body: &Value) -> Request<String> {
        let (method, path) = route.split_once(' ').expect("a method and a path");
        let request = Request::builder()
            .method(method)
            .uri(format!("{SCIM_PATH}{}", path.replace(' ', "+").replace('"', "%22")))
            .extension(Sender::At(Ipv4Addr::new(192, 0, 2, 80).into()))
            .header(HOST, "mfa.example.org")
            .header(AUTHORIZATION, format!("Bearer {}", self.token))
            .header(CONTENT_TYPE, "application/scim+json; charset=utf-8");
        request.body(if body.is_null() { String::new() } else { body.to_string() }).expect("valid")
    }
}

/// The body of a `PATCH`.
pub(super) fn patch(operations: Value) -> Value {
    json!({ "schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"], "Operations": operations })
}

async fn answer(routers: Rc<Routers>, request: Request<String>) -> (u16, Value) {
    let response = routers.answer(Front::Scim, request.map(Body::from)).await;
    let (head, body) = response.into_parts();
    let body = to_bytes(body, usize::MAX).await.expect("a body");
    if body.is_empty() {
        return (head.status.as_u16(), Value::Null);
    }
    assert_eq!(head.headers[CONTENT_TYPE], "application/scim+json", "{body:?}");
    (head.status.as_u16(), serde_json::from_slice(&body).expect("JSON"))
}
