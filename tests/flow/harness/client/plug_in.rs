//! A plug-in that speaks privacyIDEA's protocol over HTTP, without a socket between.

use std::net::IpAddr;

use axum::body::{Body, to_bytes};
use axum::http::Request;
use data_encoding::HEXUPPER;
use serde_json::Value;
use tower_service::Service;
use watchword_api::{
    self as api, ClientProtocol, ClientSpec, KeySpec, PolicyChange, PrivacyIdeaChange,
};
use watchword_base::sender::Sender;
use watchword_sim::environment::host::Handles;

use crate::harness::administration::texts;
use crate::harness::outcome::Outcome as _;
use crate::harness::scene::Scene;

/// The plug-in on one computer.
#[derive(Clone)]
pub(crate) struct PlugIn {
    /// The node that it asks.
    pub(crate) at: Scene,
    pub(crate) key: String,
    pub(crate) sender: Sender,
}

/// What it reads of an answer.
#[derive(Debug)]
pub(crate) struct PlugInReply {
    pub(crate) status: u16,
    /// `null` if the body is empty.
    pub(crate) body: Value,
}

impl Scene {
    /// Adds a client for 192.0.2.0/24 with a key, and applies `change` to its policy.
    pub(crate) async fn plug_in(
        &self,
        name: &str,
        change: impl FnOnce(&mut PolicyChange),
    ) -> PlugIn {
        let addresses = texts(&["192.0.2.0/24"]);
        let protocol = ClientProtocol::PrivacyIdea(PrivacyIdeaChange { addresses });
        let mut body =
            ClientSpec { name: name.to_owned(), protocol, policy: PolicyChange::default() };
        change(&mut body.policy);
        self.perform(api::AddApplication { body }).await.done();
        let made =
            self.perform(api::AddKey { name: name.to_owned(), body: KeySpec::default() }).await;
        let sender = Sender::At(IpAddr::from([192, 0, 2, 7]));
        PlugIn { at: self.clone(), key: made.done().secret.expect("a secret"), sender }
    }
}

impl PlugIn {
    /// The same plug-in, which asks another node.
    pub(crate) fn at_node(&self, number: usize) -> Self {
        Self { at: self.at.node(number), ..self.clone() }
    }

    /// Sends a check. An empty `transaction` begins a login.
    pub(crate) async fn check(&self, user: &str, pass: &str, transaction: &str) -> PlugInReply {
        let [user, pass] = [user, pass].map(escaped);
        let form = format!("pass={pass}&transaction_id={transaction}&user={user}");
        self.send("POST", "/validate/check", form).await
    }

    /// Returns the status of a transaction: `accept`, `declined` or `pending`.
    pub(crate) async fn poll(&self, transaction: &str) -> String {
        self.at.catch_up().await.expect("the node is not cut off");
        let path = format!("/validate/polltransaction?transaction_id={transaction}");
        let reply = self.send("GET", &path, String::new()).await;
        let status = reply.detail("challenge_status");
        assert_eq!(reply.body["result"]["value"], status == "accept", "{reply:?}");
        status
    }

    /// Sends a request to `path` below its key.
    pub(crate) async fn send(&self, method: &str, path: &str, form: String) -> PlugInReply {
        let request = Request::builder().method(method).uri(format!("/{}{path}", self.key));
        let request = request.extension(self.sender).body(form).expect("a request");
        self.at.host().run(move |node| answer(node, request)).await.expect("the node runs")
    }
}

impl PlugInReply {
    /// `ACCEPT`, `REJECT` or `CHALLENGE`, or the status and the code of an error.
    pub(crate) fn result(&self) -> String {
        let result = &self.body["result"];
        let word = result["authentication"].as_str();
        // The PAM module reads only the value, and Windows only the word.
        assert_eq!(result["value"] == true, word == Some("ACCEPT"), "{self:?}");
        word.map_or_else(|| format!("{} {}", self.status, result["error"]["code"]), str::to_owned)
    }

    /// A text in `detail`.
    pub(crate) fn detail(&self, name: &str) -> String {
        let text = self.body["detail"][name].as_str();
        text.unwrap_or_else(|| panic!("no {name}: {self:?}")).to_owned()
    }

    /// The id of the transaction that a challenge has.
    pub(crate) fn transaction(&self) -> String {
        self.detail("transaction_id")
    }

    /// The number that its message shows.
    pub(crate) fn number(&self) -> Option<u8> {
        let message = self.detail("message");
        message.chars().filter(char::is_ascii_digit).collect::<String>().parse().ok()
    }
}

fn escaped(text: &str) -> String {
    text.bytes().map(|byte| ["%", HEXUPPER.encode(&[byte]).as_str()].concat()).collect()
}

async fn answer(node: Handles, request: Request<String>) -> PlugInReply {
    let mut front = watchword_front_privacyidea::router(node.logins.transactions(), node.admin);
    let Ok(response) = front.call(request.map(Body::from)).await;
    let (head, body) = response.into_parts();
    let body = to_bytes(body, usize::MAX).await.expect("a body");
    let body = match body.is_empty() {
        true => Value::Null,
        false => serde_json::from_slice(&body).expect("JSON"),
    };
    PlugInReply { status: head.status.as_u16(), body }
}
