//! Tokens come and go, and their few keys return by every way.

use anyhow::{Result, ensure};
use data_encoding::{BASE32_NOPAD, BASE64};
use serde_json::json;
use watchword_api as api;
use watchword_core::factor::{Algorithm, Generator};
use watchword_core::id::DeviceId;
use watchword_core::user::device::Oath;

use crate::revocation::intent::{Cause, Intent, Scope};
use crate::revocation::right::{Credential, Right, Secret};
use crate::revocation::world::{World, parse};

/// The key of one of a few tokens, with its serial number.
fn some_token(world: &mut World) -> Result<(Secret, u8)> {
    let serial = world.pick(&[1, 2, 3])?;
    let key = format!("the key of token no. {serial}");
    world.judge.used.entry(key.clone()).or_default();
    Ok((key, serial))
}

pub(super) async fn add_token(world: &mut World) -> Result<Intent> {
    let user = world.pick_user()?;
    let (key, _) = some_token(world)?;
    let body = parse(json!({ "kind": "hotp", "key": BASE32_NOPAD.encode(key.as_bytes()) }));
    world.perform(api::AddToken { user: user.name, body }).await?;
    Ok(Intent::lifting(Cause::TokenRevoked(key)))
}

/// The tokens that acts have added.
fn tokens(world: &mut World) -> Vec<(DeviceId, Secret)> {
    let keys = world.at.keys();
    let state = world.judge.state().clone();
    let mut tokens = Vec::new();
    for (id, device) in state.devices() {
        tokens.extend(world.judge.reader(&keys).key(id, device).map(|key| (id, key)));
    }
    tokens.retain(|(_, key)| world.judge.used.contains_key(key));
    tokens
}

pub(super) async fn revoke_token(world: &mut World) -> Result<Intent> {
    let tokens = tokens(world);
    let (id, key) = world.pick(&tokens)?;
    world.perform(api::RemoveMethod { id: id.to_string() }).await?;
    Ok(Intent::revoking(Cause::TokenRevoked(key)))
}

pub(super) async fn import_seeds(world: &mut World) -> Result<Intent> {
    let (key, serial) = some_token(world)?;
    let file = format!("serial,hotp_key\nT{serial},{}\n", BASE32_NOPAD.encode(key.as_bytes()));
    let body = parse(json!({ "files": [{ "content": BASE64.encode(file.as_bytes()) }] }));
    world.perform(api::ImportTokenFiles { query: Default::default(), body }).await?;
    Ok(Intent::default())
}

pub(super) async fn assign_token(world: &mut World) -> Result<Intent> {
    let tokens = tokens(world);
    let (id, key) = world.pick(&tokens)?;
    let body = parse(json!({ "username": world.pick_user()?.name }));
    world.perform(api::AssignToken { id: id.to_string(), body }).await?;
    Ok(Intent::naming(Scope::Token(key)))
}

/// Uses a passcode up. It also shows that the judge's rights are those of a real sign-in.
pub(super) async fn sign_in(world: &mut World) -> Result<Intent> {
    let mut tokens = tokens(world);
    let state = world.judge.state().clone();
    tokens.retain(|(id, _)| state.device(*id).is_some_and(|device| device.user.is_some()));
    let (id, key) = world.pick(&tokens)?;
    let user = state.device(id).and_then(|device| device.user).expect("it has one");
    let generator = Generator::new(key.as_bytes(), Algorithm::Sha1, 6);
    let username = state.own_name(user).to_string();
    let login = |counter| {
        let passcode = generator.passcode(counter);
        let body = json!({ "username": username, "credential": passcode, "client": "tunnel" });
        api::TryLogin { body: parse(body) }
    };
    let mut counter = world.judge.used[&key];
    // A gap skips passcodes, so the user presses the button until the token has caught up.
    if !state.closed_gaps().is_empty()
        && let Some(Oath::Hotp(hotp)) = state.device(id).and_then(|device| device.oath())
    {
        counter = counter.max(hotp.next_counter);
    }
    if state.needs_two_passcodes(id) {
        let first = world.perform(login(counter)).await?;
        ensure!(first.outcome != api::TestOutcome::Accept, "one passcode ends a long gap");
        counter += 1;
    }
    let with = Credential::Token(key.clone());
    let right = Right::SignIn { user, application: "tunnel", with };
    let has_right = world.judge.rights().contains(&right);
    let report = world.perform(login(counter)).await?;
    let is_accepted = report.outcome == api::TestOutcome::Accept;
    ensure!(is_accepted == has_right, "{right:?} is {has_right}, but: {}", report.detail);
    // The passcode is used only after these entries.
    world.judge("sign_in", Intent::default()).await?;
    if is_accepted {
        world.judge.used.insert(key, counter + 1);
    }
    Ok(Intent::default())
}
