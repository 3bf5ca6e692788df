//! What an administrator does to one account.

use anyhow::Result;
use serde_json::{Value, json};
use watchword_api as api;
use watchword_core::id::UserId;

use super::file::{ADMITTING_GROUP, DIRECT_ROLE, RESTRICTING_GROUP};
use crate::revocation::intent::{Cause, Intent, Scope};
use crate::revocation::world::{Account, World, parse};

/// Between two whole days, which is how time passes.
const BLOCK_SECONDS: u64 = 36 * 3_600;

pub(super) async fn add(world: &mut World) -> Result<Intent> {
    let username = world.some_name();
    let mail = world.some_name();
    let mail = if mail.contains('@') { mail } else { String::new() };
    let groups = world.choose(&[&[ADMITTING_GROUP][..], &[ADMITTING_GROUP, RESTRICTING_GROUP]]);
    let body = parse(json!({ "username": username, "mail": mail, "groups": groups }));
    world.perform(api::AddUser { body }).await?;
    Ok(newcomers(world))
}

/// The intent of an act that may have added local accounts.
pub(super) fn newcomers(world: &mut World) -> Intent {
    let may_give = world.adopt_local_accounts().into_iter().map(Scope::User).collect();
    Intent { may_give, ..Intent::default() }
}

pub(super) async fn rename(world: &mut World) -> Result<Intent> {
    let username = world.some_name();
    edit(world, json!({ "username": username })).await?;
    Ok(Intent::default())
}

pub(super) async fn disable(world: &mut World) -> Result<Intent> {
    let user = edit(world, json!({ "enabled": false })).await?;
    Ok(Intent::revoking(Cause::Disabled(user)))
}

pub(super) async fn enable(world: &mut World) -> Result<Intent> {
    let user = edit(world, json!({ "enabled": true })).await?;
    Ok(enabled(user))
}

pub(super) fn enabled(user: UserId) -> Intent {
    Intent::lifting(Cause::Disabled(user)).and(Intent::lifting(Cause::Left(user)))
}

async fn edit(world: &mut World, body: Value) -> Result<UserId> {
    let Account { id, name } = world.pick_user()?;
    world.perform(api::EditUser { user: name, body: parse(body) }).await?;
    Ok(id)
}

pub(super) async fn block(world: &mut World) -> Result<Intent> {
    let Account { id, name } = world.pick_user()?;
    let seconds = world.pick(&[None, None, Some(BLOCK_SECONDS)])?;
    let now = watchword_base::clock::now();
    let body = parse(json!({ "reason": "left the company", "seconds": seconds }));
    world.perform(api::BlockUser { user: name, body }).await?;
    let mut intent = Intent::revoking(Cause::Blocked(id));
    intent.revokes[0].until = seconds.map(|seconds| now.plus_ms(seconds * 1_000));
    Ok(intent)
}

pub(super) async fn unblock(world: &mut World) -> Result<Intent> {
    let Account { id, name } = world.pick_user()?;
    world.perform(api::UnblockUser { user: name, query: Default::default() }).await?;
    Ok(Intent::lifting(Cause::Blocked(id)))
}

pub(super) async fn join(world: &mut World) -> Result<Intent> {
    let user = world.pick_user()?;
    let group = world.pick(&[ADMITTING_GROUP, RESTRICTING_GROUP])?;
    world.perform(api::AddGroupMember { name: group.to_owned(), user: user.name }).await?;
    Ok(joined(user.id, group))
}

pub(super) fn joined(user: UserId, group: &str) -> Intent {
    if group == ADMITTING_GROUP {
        return Intent::lifting(Cause::Outside(user, "tunnel"));
    }
    Intent::revoking(Cause::Restricted(user, "tunnel"))
}

pub(super) async fn leave(world: &mut World) -> Result<Intent> {
    let user = world.pick_user()?;
    let group = world.pick(&[ADMITTING_GROUP, RESTRICTING_GROUP])?;
    world.perform(api::RemoveGroupMember { name: group.to_owned(), user: user.name }).await?;
    Ok(left(user.id, group))
}

pub(super) fn left(user: UserId, group: &str) -> Intent {
    if group == ADMITTING_GROUP {
        return Intent::revoking(Cause::Outside(user, "tunnel"));
    }
    Intent::lifting(Cause::Restricted(user, "tunnel"))
}

pub(super) async fn promote(world: &mut World) -> Result<Intent> {
    let Account { id, name } = world.pick_user()?;
    let body = parse(json!({ "role": DIRECT_ROLE }));
    world.perform(api::AddAdministrator { user: name, body }).await?;
    Ok(Intent::lifting(Cause::Demoted(id, DIRECT_ROLE)))
}

pub(super) async fn demote(world: &mut World) -> Result<Intent> {
    let state = world.judge.state();
    let mut holders = Vec::new();
    for (id, grants) in state.administrators() {
        if world.judge.users.contains(&id) && grants.iter().any(|it| &*it.role == DIRECT_ROLE) {
            holders.push(Account { id, name: state.own_name(id).to_string() });
        }
    }
    let Account { id, name } = world.pick(&holders)?;
    let query = parse(json!({ "role": DIRECT_ROLE }));
    world.perform(api::RemoveAdministrator { user: name, query }).await?;
    Ok(Intent::revoking(Cause::Demoted(id, DIRECT_ROLE)))
}

pub(super) async fn exempt(world: &mut World) -> Result<Intent> {
    let Account { id, name } = world.pick_user()?;
    let body = parse(json!({ "application": "lab", "until": "never", "reason": "kiosk" }));
    world.perform(api::ExemptUser { user: name, body }).await?;
    Ok(Intent::lifting(Cause::Unexempted(id, "lab")))
}

pub(super) async fn unexempt(world: &mut World) -> Result<Intent> {
    let Account { id, name } = world.pick_user()?;
    let query = parse(json!({ "application": "lab" }));
    world.perform(api::UnexemptUser { user: name, query }).await?;
    Ok(Intent::revoking(Cause::Unexempted(id, "lab")))
}

pub(super) async fn delete(world: &mut World) -> Result<Intent> {
    let Account { id, name } = world.pick_user()?;
    world.perform(api::DeleteUser { user: name, query: Default::default() }).await?;
    super::phone::note_deletion(world, id);
    Ok(Intent::revoking(Cause::Deleted(id)))
}

/// A new employee gets the name of a deleted user.
pub(super) async fn replace(world: &mut World) -> Result<Intent> {
    let deleted = world.judge.state().deleted_users();
    let names: Vec<_> = deleted.flat_map(|(_, it)| super::job::usernames(&it.user)).collect();
    let body = parse(json!({ "username": world.pick(&names)? }));
    world.perform(api::AddUser { body }).await?;
    Ok(newcomers(world))
}

pub(super) async fn restore(world: &mut World) -> Result<Intent> {
    let mut deleted: Vec<_> = world.judge.state().restorable_users().map(|(id, _)| id).collect();
    deleted.retain(|id| world.judge.users.contains(id));
    let id = world.pick(&deleted)?;
    world.perform(api::RestoreUser { user: id.to_string(), body: parse(json!({})) }).await?;
    Ok(Intent::lifting(Cause::Deleted(id)))
}

/// The account keeps what it has, except what its source gave.
pub(super) async fn unlink(world: &mut World) -> Result<Intent> {
    let Account { id, name } = world.pick_user()?;
    world.perform(api::UnlinkUser { user: name }).await?;
    Ok(super::source::may_lose_groups(id))
}
