//! The portal and the console, through the calls that their pages make.

use anyhow::{Result, ensure};
use watchword_api::{self as api, LoginState, SignIn, SignedIn};

use super::{Credential, Entry, Input};
use crate::harness::Scene;
use crate::years::model::App;

pub(super) async fn sign_in(
    at: &Scene,
    app: App,
    name: &str,
    input: &Input,
) -> Result<Option<Entry>> {
    let portal = app == App::Portal;
    let body = SignIn {
        username: name.to_owned(),
        password: Some(input.password.clone()),
        passcode: input.code.clone(),
        portal,
        ..SignIn::default()
    };
    let SignedIn { login, secret, .. } = at.perform(api::CreateSession { body }).await?;
    if login.status == LoginState::Open && input.answer().is_none() {
        return Ok(None);
    }
    let session = if portal { Credential::PortalSession } else { Credential::ConsoleSession };
    Ok(secret.map(|secret| Entry { took_code: true, credentials: vec![session(secret)] }))
}

pub(super) async fn accepts(at: &Scene, secret: &str) -> Result<bool> {
    let answer = at.request(secret, "GET /sessions/current", &[]).await;
    ensure!([200, 401].contains(&answer.status), "the session's use returned {answer:?}");
    Ok(answer.status == 200)
}
