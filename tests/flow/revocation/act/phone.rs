//! Phones come and go, and old files name their number.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use data_encoding::BASE64;
use serde_json::json;
use watchword_api as api;
use watchword_core::State;
use watchword_core::id::UserId;

use super::job;
use crate::people::token_import::{Token, yaml};
use crate::revocation::intent::Intent;
use crate::revocation::world::{World, parse};

const NUMBER: &str = "+491712345678";

/// The phone has been taken from a user with these names.
pub(crate) struct LostPhone {
    usernames: BTreeSet<String>,
    user: UserId,
    /// Otherwise it went with the account, and the same user may get it again.
    is_revoked: bool,
}

pub(super) async fn add(world: &mut World) -> Result<Intent> {
    let user = world.pick_user()?.name;
    let body = parse(json!({ "number": NUMBER, "contact": "text" }));
    world.perform(api::AddPhone { user, body }).await?;
    Ok(Intent::default())
}

pub(super) async fn revoke(world: &mut World) -> Result<Intent> {
    let phones = world.judge.state().devices().filter(|(_, device)| device.phone().is_some());
    let mut phones: Vec<_> = phones.filter_map(|(id, device)| Some((id, device.user?))).collect();
    phones.retain(|(_, user)| world.judge.users.contains(user));
    let (id, user) = world.pick(&phones)?;
    world.perform(api::RemoveMethod { id: id.to_string() }).await?;
    note_loss(world, user, true);
    Ok(Intent::default())
}

/// The current act has deleted `user`.
pub(super) fn note_deletion(world: &mut World, user: UserId) {
    if has_phone(world.judge.state(), user) {
        note_loss(world, user, false);
    }
}

pub(super) async fn import_export(world: &mut World) -> Result<Intent> {
    let owner = world.pick_user()?.name;
    let serial = u32::try_from(world.next_number())?;
    let info = &["phone: '+491712345678'"];
    let token = Token { kind: "sms", info, ..Token::hotp(serial, &owner, 0) };
    let content = BASE64.encode(yaml(&[token]).as_bytes());
    let body = parse(json!({ "files": [{ "content": content }] }));
    world.perform(api::ImportTokenFiles { query: Default::default(), body }).await?;
    check_none_returned(world)
}

pub(super) async fn import_table(world: &mut World) -> Result<Intent> {
    let table = format!("username,phone\n{},{NUMBER}\n", world.pick_user()?.name);
    job::update_with(world, &table).await?;
    check_none_returned(world)
}

fn check_none_returned(world: &World) -> Result<Intent> {
    let after = world.at.look(State::clone);
    for (id, user) in after.users_after(None) {
        if !has_phone(&after, id) || has_phone(world.judge.state(), id) {
            continue;
        }
        for lost in &world.lost_phones {
            let is_namesake = !lost.usernames.is_disjoint(&job::usernames(user));
            let is_barred = if lost.user == id { lost.is_revoked } else { is_namesake };
            ensure!(!is_barred, "{} gets the phone that {:?} lost", user.name, lost.usernames);
        }
    }
    Ok(Intent::default())
}

fn note_loss(world: &mut World, user: UserId, is_revoked: bool) {
    let usernames = job::usernames(world.judge.state().user(user).expect("it was there"));
    world.lost_phones.push(LostPhone { usernames, user, is_revoked });
}

fn has_phone(state: &State, user: UserId) -> bool {
    let mut devices = state.user(user).into_iter().flat_map(|user| state.devices_of(user));
    devices.any(|(_, device)| device.phone().is_some())
}
