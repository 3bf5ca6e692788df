//! Lists and restores deleted users.

use std::cmp::Reverse;

use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, DeletedUserView, RestoredUser, page_size};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_cluster::off_thread;
use watchword_core::Refusal;
use watchword_core::command::RestoreUser;
use watchword_core::id::UserId;
use watchword_core::state::State;
use watchword_core::user::deleted::DeletedUser;
use watchword_core::user::name_index::FullName;

use super::name::shown_name;
use super::user_by_id;
use crate::Users;

#[compiled_here]
impl Handler<api::ListDeletedUsers> for Users {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::ListDeletedUsers,
    ) -> Result<Vec<DeletedUserView>> {
        let state = caller.state_for(api::ListDeletedUsers::NEEDS).await?;
        // Deleted users are in no group.
        state.check_permission(&caller.context.actor, api::ListDeletedUsers::NEEDS, None)?;
        let search = op.query.search.unwrap_or_default().trim().to_lowercase();
        let limit = page_size(op.query.limit);
        let listing = off_thread(move || {
            let matches = |(_, entry): &(UserId, &DeletedUser)| {
                let user = &entry.user;
                let texts = [user.name.as_str(), &user.profile.full_name, &user.profile.mail];
                let text = texts.join(" ").to_lowercase();
                search.split([' ', ',']).all(|word| text.contains(word))
            };
            let mut found: Vec<_> = state.restorable_users().filter(matches).collect();
            found.sort_unstable_by_key(|(id, entry)| (Reverse(entry.deleted), *id));
            found.into_iter().take(limit).map(|(id, entry)| view(id, entry)).collect()
        });
        listing.await.map_err(|_| AdminError::UnexpectedResult)
    }
}

#[compiled_here]
impl Handler<api::RestoreUser> for Users {
    async fn handle(&self, caller: &Caller, op: api::RestoreUser) -> Result<RestoredUser> {
        let state = caller.state_for(api::RestoreUser::NEEDS).await?;
        state.check_permission(&caller.context.actor, api::RestoreUser::NEEDS, None)?;
        let (user, entry) = find(&state, &op.user)?;
        caller.context.note_subject(user);
        let name =
            op.body.username.as_deref().map(|name| shown_name(&state, user, name)).transpose()?;
        match caller.propose(RestoreUser { user, name }.into()).await {
            Err(AdminError::Refused(Refusal::UserExists(name))) if op.body.username.is_none() => {
                return Err(AdminError::Conflict(format!(
                    "another user is now named {name}; restore this one with a different username"
                )));
            }
            proposed => proposed?,
        }
        let not_restored = not_restored(&caller.state().await?, user, entry);
        Ok(RestoredUser { user: user_by_id(caller, user).await?, not_restored })
    }

    async fn recall(&self, caller: &Caller, op: api::RestoreUser) -> Result<RestoredUser> {
        let state = caller.state().await?;
        let name = op.body.username.unwrap_or(op.user);
        let name = name.parse().map_or(name, |id| state.own_name(id).to_string());
        let user = caller.call(self, api::ShowUser { user: name }).await?.record;
        Ok(RestoredUser { user, not_restored: Vec::new() })
    }
}

/// The deleted user with this ID, or with this former name or alias.
fn find<'a>(state: &'a State, typed: &str) -> Result<(UserId, &'a DeletedUser)> {
    if let Some(found) = typed.parse().ok().and_then(|id| Some((id, state.restorable_user(id)?))) {
        return Ok(found);
    }
    let name = FullName::canonical(typed)?;
    let had_name = |(_, entry): &(UserId, &DeletedUser)| {
        let user = &entry.user;
        let is_meant =
            |own: &FullName| *own == name || !name.has_domain() && own.bare() == name.bare();
        user.name == name.to_user_name() || user.names.iter().any(is_meant)
    };
    match state.restorable_users().filter(had_name).collect::<Vec<_>>().as_slice() {
        [] => Err(AdminError::NotFound { what: "deleted user", name: typed.to_owned() }),
        [found] => Ok(*found),
        several => {
            let ids = several
                .iter()
                .map(|(id, entry)| format!("{id} (deleted {})", rfc3339(entry.deleted)));
            Err(AdminError::Conflict(format!(
                "multiple deleted users were named {typed}; specify one by ID: {}",
                ids.collect::<Vec<_>>().join(", ")
            )))
        }
    }
}

fn view(id: UserId, entry: &DeletedUser) -> DeletedUserView {
    let user = &entry.user;
    DeletedUserView {
        id: id.to_string(),
        username: user.name.to_string(),
        full_name: user.profile.full_name.to_string(),
        mail: user.profile.mail.to_string(),
        groups: user.profile.groups.iter().map(ToString::to_string).collect(),
        methods: user.devices.len() as u64,
        roles: entry.grants.iter().map(|grant| grant.role.to_string()).collect(),
        deleted: rfc3339(entry.deleted),
        restorable_until: rfc3339(entry.restorable_until()),
    }
}

/// What the user `id` had as `entry`, and lacks in `state`.
fn not_restored(state: &State, id: UserId, entry: &DeletedUser) -> Vec<String> {
    let Some(user) = state.user(id) else { return Vec::new() };
    let aliases = entry.user.aliases().filter(|alias| !user.names.contains(alias));
    let mut lost: Vec<_> = aliases.map(|alias| format!("the alias {alias}")).collect();
    for device in entry.user.devices.iter().filter(|it| !user.devices.contains(it)) {
        lost.push(match state.device(*device) {
            Some(token) => format!("the hardware token {}", token.serial),
            None => "a method that is no longer valid, or was imported again".to_owned(),
        });
    }
    let roles =
        entry.grants.iter().filter(|old| state.grants(id).iter().all(|it| it.role != old.role));
    lost.extend(roles.map(|grant| format!("the role {}", grant.role)));
    let others = state.lost_in_restore(id, entry);
    lost.extend(others.groups.iter().map(|group| format!("the membership in {group}")));
    lost.extend((0..others.exemptions).map(|_| "an MFA exemption".to_owned()));
    lost.extend((0..others.entra_accounts).map(|_| "the link to an Entra account".to_owned()));
    lost
}
