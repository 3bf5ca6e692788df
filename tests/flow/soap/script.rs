//! A script that calls a node over HTTP, without a socket between.

use std::net::Ipv4Addr;
use std::rc::Rc;

use axum::body::{Body, to_bytes};
use axum::http::Request;
use axum::http::header::{AUTHORIZATION, CONTENT_TYPE};
use data_encoding::BASE64;
use watchword_api::{self as api, AuditQuery, KeySpec, PolicyChange, SOAP_PATH};
use watchword_base::sender::Sender;

use crate::harness::{Front, Outcome as _, Routers, Scene, text, texts};

/// The address of all scripts.
pub(super) const ADDRESS: Ipv4Addr = Ipv4Addr::new(192, 0, 2, 80);

/// A script with a key of the client `scripts`.
pub(crate) struct Script {
    at: Scene,
    key: String,
}

/// What a script gets.
#[derive(Debug)]
pub(crate) struct SoapReply {
    operation: String,
    pub(super) status: u16,
    pub(super) body: String,
}

/// Elements with these names and contents.
pub(super) fn xml(fields: &[(&str, &str)]) -> String {
    fields.iter().map(|(name, content)| format!("<{name}>{content}</{name}>")).collect()
}

impl Script {
    /// A script whose key has these permissions for everybody.
    pub(crate) async fn new(at: &Scene, permissions: &[&str]) -> Self {
        Self::for_groups(at, permissions, &[]).await
    }

    /// The first key also adds the client, as the manual does.
    pub(super) async fn for_groups(at: &Scene, permissions: &[&str], groups: &[&str]) -> Self {
        let name = || "scripts".to_owned();
        if at.perform(api::ShowApplication { name: name() }).await.is_err() {
            let (first_factor, number_matching) = (text("none"), Some(false));
            let policy = PolicyChange { first_factor, number_matching, ..PolicyChange::default() };
            let protocol = api::ClientProtocol::Sdk(api::SdkChange {});
            let body = api::ClientSpec { name: name(), protocol, policy };
            at.perform(api::AddApplication { body }).await.done();
        }
        let (permissions, groups) = (texts(permissions), texts(groups).unwrap_or_default());
        let body = KeySpec { permissions, groups, ..KeySpec::default() };
        let made = at.perform(api::AddKey { name: name(), body }).await.done();
        Self { at: at.clone(), key: made.secret.expect("a secret") }
    }

    pub(super) async fn call(&self, operation: &str, arguments: &[(&str, &str)]) -> SoapReply {
        let body = format!(
            "<s:Envelope xmlns:s='http://schemas.xmlsoap.org/soap/envelope/'><s:Body>\
             <{operation} xmlns='http://www.phonefactor.com/PfWsSdk'>{}</{operation}>\
             </s:Body></s:Envelope>",
            xml(arguments)
        );
        let basic = BASE64.encode(format!("CORP\\service:{}", self.key).as_bytes());
        let request = Request::post(SOAP_PATH)
            .extension(Sender::At(ADDRESS.into()))
            .header(AUTHORIZATION, format!("Basic {basic}"))
            .header(CONTENT_TYPE, "text/xml; charset=utf-8")
            .body(body)
            .expect("a request");
        let reply = answer(self.at.routers(), request);
        let (status, body) = self.at.run(|_| reply).await;
        SoapReply { operation: operation.to_owned(), status, body }
    }

    /// Calls an operation about a user, with further arguments.
    pub(crate) async fn about(
        &self,
        user: &str,
        operation: &str,
        further: &[(&str, &str)],
    ) -> SoapReply {
        self.call(operation, &[&[("username", user)][..], further].concat()).await
    }
}

impl SoapReply {
    /// The contents of all elements with this name.
    pub(super) fn all(&self, name: &str) -> Vec<&str> {
        let (start, end) = (format!("<{name}>"), format!("</{name}>"));
        let rests = self.body.split(start.as_str()).skip(1);
        rests.filter_map(|rest| Some(rest.split_once(end.as_str())?.0)).collect()
    }

    #[track_caller]
    pub(crate) fn get(&self, name: &str) -> &str {
        let found = self.all(name);
        assert!(!found.is_empty(), "no {name} in {self:?}");
        found[0]
    }

    /// Expects the result `true`, and no error.
    #[track_caller]
    pub(super) fn succeeded(self) -> Self {
        let result = self.get(&format!("{}Result", self.operation));
        assert_eq!((self.status, result, self.get("Code")), (200, "true", "0"), "{self:?}");
        self
    }

    /// Expects the result `false`, and this code and these words wherever a script may look.
    #[track_caller]
    pub(super) fn failed(self, code: &str, words: &str) -> Self {
        let result = self.get(&format!("{}Result", self.operation));
        assert_eq!((self.status, result, self.get("Code")), (200, "false", code), "{self:?}");
        assert!(self.all("Code").iter().all(|one| *one == code), "{self:?}");
        assert!(self.all("Description").iter().all(|one| one.contains(words)), "{self:?}");
        self
    }
}

/// The actions that the audit has of the client `scripts`, oldest first.
pub(super) async fn actions(at: &Scene) -> Vec<String> {
    let query = AuditQuery { by: text("scripts"), ..AuditQuery::default() };
    let changes = at.perform(api::ListChanges { query }).await.done().items;
    assert!(changes.iter().all(|change| change.from == ADDRESS.to_string()), "{changes:?}");
    changes.into_iter().map(|change| change.action).collect()
}

async fn answer(routers: Rc<Routers>, request: Request<String>) -> (u16, String) {
    let response = routers.answer(Front::Soap, request.map(Body::from)).await;
    let (head, body) = response.into_parts();
    let body = to_bytes(body, usize::MAX).await.expect("a body");
    (head.status.as_u16(), String::from_utf8(body.to_vec()).expect("UTF-8"))
}
