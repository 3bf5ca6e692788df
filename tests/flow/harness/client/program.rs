//! A program that calls the API over HTTP, without a socket between.

use std::net::Ipv4Addr;
use std::rc::Rc;

use axum::body::{Body, to_bytes};
use axum::http::Request;
use axum::http::header::{AUTHORIZATION, CONTENT_TYPE, ETAG};
use serde_json::Value;
use watchword_api::{self as api, IDEMPOTENCY_KEY, KeySpec, SDK_PATH};
use watchword_base::sender::Sender;
use watchword_sim::environment::host::Handles;

use crate::harness::outcome::Outcome as _;
use crate::harness::routers::Routers;
use crate::harness::scene::Scene;

/// A request with an idempotency key.
#[derive(Clone, Debug)]
pub(crate) struct Call {
    /// The key or session of the caller.
    pub(crate) secret: String,
    /// The idempotency key.
    pub(crate) key: String,
    /// Such as `POST /users`.
    pub(crate) route: String,
    pub(crate) body: String,
}

/// What a program reads of an answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Reply {
    pub(crate) status: u16,
    pub(crate) version: Option<String>,
    /// `null` if the body is no JSON.
    pub(crate) body: Value,
}

impl Scene {
    /// Makes a key of the application `shop`, which checks passwords itself.
    pub(crate) async fn shop_key(&self, permissions: &[&str]) -> String {
        let name = || "shop".to_owned();
        if self.perform(api::ShowApplication { name: name() }).await.is_err() {
            let protocol = api::ClientProtocol::Sdk(api::SdkChange {});
            let first_factor = Some("none".into());
            let policy = api::PolicyChange { first_factor, ..api::PolicyChange::default() };
            let body = api::ClientSpec { name: name(), protocol, policy };
            self.perform(api::AddApplication { body }).await.done();
        }
        let permissions = Some(permissions.iter().map(|&one| one.to_owned()).collect());
        let body = KeySpec { permissions, ..KeySpec::default() };
        self.perform(api::AddKey { name: name(), body }).await.done().secret.expect("a secret")
    }

    /// Sends a request to this node.
    pub(crate) async fn send(&self, call: &Call) -> Reply {
        self.send_with(call, &[]).await
    }

    /// The same with further headers.
    pub(crate) async fn send_with(&self, call: &Call, headers: &'static [(&str, &str)]) -> Reply {
        let reply = answer(self.routers(), call.clone(), headers);
        self.run(|_| reply).await
    }

    /// The same, but the node stops working on it as soon as it has caused a record, as if it had died.
    /// Returns whether that has happened before the answer.
    pub(crate) async fn send_and_lose(&self, call: &Call) -> bool {
        let reply = answer(self.routers(), call.clone(), &[]);
        let lose = async move |node: Handles| {
            let (cluster, mut changes) = (node.cluster.clone(), node.cluster.changes());
            let records = || cluster.look(|state| state.history().next());
            let before = records();
            tokio::select! {
                biased;
                _ = changes.wait_for(|_| records() > before) => true,
                _ = reply => false,
            }
        };
        self.run(lose).await
    }
}

async fn answer(routers: Rc<Routers>, call: Call, headers: &[(&str, &str)]) -> Reply {
    let (method, path) = call.route.split_once(' ').expect("a method and a path");
    let request = headers
        .iter()
        .fold(Request::builder(), |request, (name, value)| request.header(*name, *value))
        .method(method)
        .uri(format!("{SDK_PATH}{path}"))
        .header(AUTHORIZATION, format!("Bearer {}", call.secret))
        .header(IDEMPOTENCY_KEY, call.key)
        .header(CONTENT_TYPE, "application/json")
        .body(Body::from(call.body));
    let from = Sender::At(Ipv4Addr::new(192, 0, 2, 80).into());
    let response = routers.api()(request.expect("a request"), from).await;
    let (head, body) = response.into_parts();
    let body = to_bytes(body, usize::MAX).await.expect("a body");
    Reply {
        status: head.status.as_u16(),
        version: head.headers.get(ETAG).map(|tag| format!("{tag:?}")),
        body: serde_json::from_slice(&body).unwrap_or_default(),
    }
}
