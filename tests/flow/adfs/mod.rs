//! What the nodes do for the AD FS adapter. `tests/it/adfs` runs the adapter itself.

mod policy;
mod redemption;

use serde_json::{Value, json};
use watchword_api::{self as api, AdfsClientChange, ClientProtocol, KeySpec, PolicyChange};

use crate::harness::{Call, Outcome as _, Reply, Scene, text};

/// An AD FS farm with its key.
pub(crate) struct Farm {
    pub(crate) secret: String,
}

fn farm_spec(name: &str, after_password: bool, policy: PolicyChange) -> api::ClientSpec {
    let federation_service = text("fs.example.org");
    let farm = AdfsClientChange { federation_service, after_password: Some(after_password) };
    api::ClientSpec { name: name.to_owned(), protocol: ClientProtocol::Adfs(farm), policy }
}

impl Farm {
    pub(crate) async fn add(at: &Scene, name: &str, after_password: bool) -> Self {
        let body = farm_spec(name, after_password, PolicyChange::default());
        at.perform(api::AddApplication { body }).await.done();
        let key = api::AddKey { name: name.to_owned(), body: KeySpec::default() };
        Self { secret: at.perform(key).await.done().secret.expect("a secret") }
    }

    /// Sends a request that is no copy of an earlier one.
    async fn send(&self, at: &Scene, route: &str, body: String) -> Reply {
        let key = format!("after entry {} at node {}", at.entries(), at.number());
        at.send(&Call { secret: self.secret.clone(), key, route: route.to_owned(), body }).await
    }

    pub(crate) async fn login(
        &self,
        at: &Scene,
        username: &str,
        passcode: Option<String>,
    ) -> Value {
        let body = json!({ "username": username, "passcode": passcode });
        self.send(at, "POST /authentications", body.to_string()).await.body
    }

    /// The status of the answer.
    pub(crate) async fn redeem(
        &self,
        at: &Scene,
        login: &Value,
        username: &str,
        sign_in: &str,
    ) -> u16 {
        let body = json!({ "attempt": login["attempt"], "username": username, "sign_in": sign_in });
        self.send(at, "POST /redemptions", body.to_string()).await.status
    }

    pub(crate) async fn choices(&self, at: &Scene, username: &str, sign_in: &str) -> Value {
        let route = format!("GET /choices?username={username}&sign_in={sign_in}");
        self.send(at, &route, String::new()).await.body
    }
}
