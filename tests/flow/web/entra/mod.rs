//! Microsoft Entra asks for the second factor.

mod accounts;
mod hints;
mod sign_in;
pub(crate) mod stand_in;

use serde_json::Value;
use watchword_api::{ClientProtocol, EntraClientChange};

use crate::harness::{Scene, User, WebTab, text, texts};
use stand_in::{APP_ID, CLIENT_ID, CLOUD, Call, Entra, TENANT};

/// Starts the stand-in, and adds the client for it.
pub(crate) async fn set_up(at: &Scene) -> Entra {
    let entra = Entra::start(at).await;
    let client = EntraClientChange {
        client_id: text(CLIENT_ID),
        app_id: text(APP_ID),
        tenants: texts(&[TENANT]),
        cloud: text(CLOUD),
        authorities: Some(vec![entra.certificate.clone()]),
    };
    at.add_web_client("entra", ClientProtocol::Entra(client), |_| {}).await;
    entra
}

/// Sends a new browser to the nodes.
pub(crate) async fn arrive(at: &Scene, entra: &Entra, call: &Call) -> WebTab {
    let mut tab = at.web_tab();
    entra.send(&mut tab, call).await;
    tab
}

/// Goes from the first page to the answer for Entra.
async fn verify(tab: &mut WebTab, user: &User, counter: u64) {
    tab.assert_says("Verify your identity");
    tab.press("Continue", &[]).await;
    tab.type_passcode(user, counter).await;
}

/// Expects that the token of `user` satisfies Entra for the account of `hint`.
async fn assert_signs_in(at: &Scene, entra: &Entra, hint: &Value, user: &User, counter: u64) {
    let call = entra.call(hint);
    let mut tab = arrive(at, entra, &call).await;
    verify(&mut tab, user, counter).await;
    assert_eq!(entra.judge(&call, tab.departure()).await.as_deref(), Ok("otp"), "{hint}");
}

/// Expects that `call` gets this error at once, and that administrators can read `why`.
async fn assert_refused(at: &Scene, entra: &Entra, call: &Call, error: &str, why: &str) {
    let tab = arrive(at, entra, call).await;
    assert!(tab.left_for.is_some(), "{why}: the browser stays: {}", tab.page.text());
    assert_eq!(entra.judge(call, tab.departure()).await, Err(error.to_owned()), "{why}");
    assert_noted(at, call, why).await;
}

/// Expects that a node has noted `why` with the `client-request-id` of `call`.
async fn assert_noted(at: &Scene, call: &Call, why: &str) {
    let mut details = Vec::new();
    for node in at.nodes() {
        let notes = node.run(async |node| {
            let client = node.logins.look(|state| state.client_by_name("entra").map(|it| it.0));
            node.logins.web.refusals.of(client.expect("the client"))
        });
        details.extend(notes.await.into_iter().map(|(note, _)| note.detail));
    }
    let id = call.fields["client-request-id"].as_str();
    assert!(details.iter().any(|it| it.contains(id) && it.contains(why)), "{why}: {details:#?}");
}
