//! What administrators do with web applications and their signing keys.

mod claims;
mod clients;
mod diagnosis;
mod secrets;
mod signing_keys;

use axum::body::Body;
use axum::http::Request;
use serde_json::Value;
use watchword_admin::AdminError;
use watchword_api::{self as api, ClientProtocol, ClientView};

use crate::harness::{Loaded, Scene, texts};

const BACK: &str = "https://wiki.example.org/back";
const APP_ID: &str = "00001111-aaaa-2222-bbbb-3333cccc4444";
const TENANT: &str = "aaaabbbb-0000-cccc-1111-dddd2222eeee";

fn oidc() -> ClientProtocol {
    let redirect_uris = texts(&[BACK]);
    ClientProtocol::Oidc(api::OidcClientChange { redirect_uris, ..Default::default() })
}

fn entra() -> ClientProtocol {
    let (app_id, tenants) = (Some(APP_ID.to_owned()), texts(&[TENANT]));
    ClientProtocol::Entra(api::EntraClientChange { app_id, tenants, ..Default::default() })
}

fn saml() -> ClientProtocol {
    ClientProtocol::Saml(api::SamlClientChange {
        entity_id: Some("urn:example:vpn".to_owned()),
        consumer_urls: texts(&["https://vpn.example.org/acs"]),
        ..Default::default()
    })
}

/// Adds an application as a program would describe it.
async fn add(at: &Scene, spec: Value) -> Result<ClientView, AdminError> {
    at.perform(api::AddApplication { body: serde_json::from_value(spec).expect("a spec") }).await
}

async fn edit(at: &Scene, name: &str, edit: Value) -> Result<ClientView, AdminError> {
    let (name, body) = (name.to_owned(), serde_json::from_value(edit).expect("a change"));
    at.perform(api::EditApplication { name, body }).await.map(|edited| edited.record)
}

async fn get(at: &Scene, path: &str) -> Loaded {
    at.serve_web(Request::get(path).body(Body::empty()).expect("a request")).await
}

#[track_caller]
fn assert_has(text: &str, words: &str) {
    assert!(text.contains(words), "{words:?} is not in: {text}");
}
