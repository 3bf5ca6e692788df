//! The shop, which signs its users in through the REST API.

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use watchword_api::{self as api, ClientProtocol, ClientSpec, KeySpec, PolicyChange, SdkChange};

use super::{Entry, Input, use_all_sources};
use crate::harness::Scene;
use crate::years::model::{App, Place};

/// Returns its API key.
pub(super) async fn add(at: &Scene) -> Result<String> {
    let name = App::Shop.name().to_owned();
    let mut policy = PolicyChange::default();
    use_all_sources(&mut policy);
    let body =
        ClientSpec { name: name.clone(), protocol: ClientProtocol::Sdk(SdkChange {}), policy };
    at.perform(api::AddApplication { body }).await?;
    let body =
        KeySpec { permissions: Some(vec!["logins.decide".to_owned()]), ..KeySpec::default() };
    at.perform(api::AddKey { name, body }).await?.secret.context("no API key")
}

pub(super) async fn sign_in(
    at: &Scene,
    key: &str,
    name: &str,
    place: Place,
    input: &Input,
) -> Result<Option<Entry>> {
    let remote = place.address().to_string();
    let mut body = json!({ "username": name, "password": input.password, "remote": remote });
    let mut took_code = input.is_one_step;
    if input.is_one_step {
        body["passcode"] = json!(input.code);
    }
    let mut login = post(at, key, "/authentications", &body).await?;
    if login["status"] == "open"
        && let Some(code) = input.answer()
        && !input.is_one_step
    {
        let path = format!("/authentications/{}/answers", login["id"].as_str().context("no id")?);
        login = post(at, key, &path, &json!({ "answer": code })).await?;
        took_code = true;
    }
    Ok((login["status"] == "accepted").then(|| Entry { took_code, credentials: Vec::new() }))
}

async fn post(at: &Scene, key: &str, path: &str, body: &Value) -> Result<Value> {
    let answer = at.request(key, &format!("POST {path} {body}"), &[]).await;
    ensure!(answer.status < 300, "POST {path} returned {}: {}", answer.status, answer.text);
    Ok(serde_json::from_str(&answer.text)?)
}
