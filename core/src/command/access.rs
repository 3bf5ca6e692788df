//! Commands about keys of programs and sessions of people; see [`crate::access`].

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Command, Countable, Moment, Refusal, Text, check_count, check_text};
use crate::access::permission::Permission;
use crate::access::{Access, Holder};
use crate::client::{ClientKind, PORTAL, built_in};
use crate::id::{AccessId, ClientId, UserId};
use crate::limits::{DECISION_MS, KEY_MS, KEYS_MAX, SESSION_MS_MAX, USER_GROUPS_MAX};
use crate::login::attempt::{Acceptance, Asker, Verdict};
use crate::mutant::Mutant;
use crate::state::State;
use crate::time::Timestamp;

/// A key for a program.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewKey {
    /// Drawn at random by the proposer.
    pub id: AccessId,
    /// SHA-256 of the secret.
    pub digest: [u8; 32],
    /// The client that has it.
    pub client: ClientId,
    /// A name for people.
    pub label: Arc<str>,
    /// What it allows.
    pub permissions: Vec<Permission>,
    /// The groups whose users it covers. Empty: it covers everybody.
    pub groups: Vec<Arc<str>>,
    /// How long it counts, in milliseconds; `None`: until somebody removes it.
    pub for_ms: Option<u64>,
}

/// Somebody who has signed in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewSession {
    /// Drawn at random by the proposer.
    pub id: AccessId,
    /// SHA-256 of the secret.
    pub digest: [u8; 32],
    /// The person.
    pub user: UserId,
    /// Number of the attempt in which the person has just shown both factors.
    pub attempt: u64,
    /// The address from which the person came.
    pub from: Arc<str>,
    /// How long the session lasts, in milliseconds.
    pub for_ms: u64,
    /// The client at which the person has signed in: the portal or the console.
    pub client: ClientId,
}

pub(super) fn add_key(state: &mut State, at: Moment, new: &NewKey) -> Result<(), Refusal> {
    if state.accesses.get(new.id).is_some() {
        return Err(Refusal::IdTaken);
    }
    let client = state.client(new.client).ok_or(Refusal::ClientUnknown)?;
    // A login at the console opens a session, and that is for people alone.
    if client.kind != ClientKind::Sdk || built_in(new.client).is_some() {
        return Err(Refusal::ClientHasNoKeys(client.name.clone()));
    }
    check_count(state.accesses.keys() + 1, KEYS_MAX, Countable::Keys)?;
    check_text(&new.label, false, Text::Label)?;
    check_count(new.groups.len(), USER_GROUPS_MAX, Countable::Groups)?;
    new.groups.iter().try_for_each(|group| check_text(group, true, Text::Profile))?;
    if new.for_ms.is_some_and(|ms| !KEY_MS.contains(&ms)) {
        return Err(Refusal::KeyLasts);
    }
    let mut permissions = new.permissions.clone();
    permissions.sort_unstable();
    permissions.dedup();
    let mut groups = new.groups.clone();
    groups.sort_unstable();
    groups.dedup();
    let holder = Holder::Application {
        client: new.client,
        permissions: permissions.into(),
        groups: groups.into(),
    };
    let access = Access {
        digest: new.digest,
        holder,
        label: new.label.clone(),
        since: at.now,
        until: new.for_ms.map(|ms| at.now.plus_ms(ms)),
        used: None,
        shown: None,
    };
    state.accesses.open(new.id, access, at.now);
    Ok(())
}

/// Opens a session for somebody who has just been let in. The attempt shows that, so no node can
/// open one without it.
pub(super) fn open_session(state: &mut State, at: Moment, new: &NewSession) -> Result<(), Refusal> {
    if let Some(there) = state.accesses.get(new.id) {
        // The proposer repeats the command because it has not learned the outcome of the first one.
        return if there.digest == new.digest { Ok(()) } else { Err(Refusal::IdTaken) };
    }
    let accepted = accepted(state, at, new.attempt, (new.user, Asker::Client(new.client)))
        .filter(|_| built_in(new.client).is_some());
    let holder = Holder::Person { user: new.user, attempt: new.attempt, client: new.client };
    // A login opens one session. If its secret was lost on the way, the person asks again, and gets
    // another session in its place. After signing out, the person must log in again.
    let sessions = state.accesses.sessions_of(new.user);
    let earlier: Vec<_> = sessions
        .filter_map(|id| Some((id, state.accesses.get(id)?)))
        .filter(|(_, session)| session.holder == holder)
        .map(|(id, session)| (id, session.is_open(at.now)))
        .collect();
    let has_ended =
        earlier.iter().any(|(_, is_open)| !is_open) && !Mutant::ReopenSession.is_active();
    let Some((by, time)) =
        accepted.filter(|_| !has_ended && state.check_admitted(new.user).is_ok())
    else {
        return Err(Refusal::SignInUnknown);
    };
    let ms_max = match state.user(new.user).filter(|_| new.client == PORTAL) {
        Some(user) if !state.settings.is_portal_open(user) => return Err(Refusal::PortalClosed),
        Some(user) => state.settings.portal_session_ms(user),
        None => SESSION_MS_MAX,
    };
    let shown = state.proves_second(new.user, by).then_some(time);
    earlier.into_iter().for_each(|(id, _)| drop(state.accesses.remove(id)));
    let access = Access {
        digest: new.digest,
        holder,
        label: new.from.chars().take(64).collect::<String>().into(),
        since: at.now,
        until: Some(at.now.plus_ms(new.for_ms.min(ms_max))),
        used: None,
        shown,
    };
    state.accesses.open(new.id, access, at.now);
    Ok(())
}

/// By what a user has just been let in, and when. `None`: this attempt has not let the user in there.
fn accepted(
    state: &State,
    at: Moment,
    attempt: u64,
    (user, asker): (UserId, Asker),
) -> Option<(Acceptance, Timestamp)> {
    let attempt = state.attempts.get(attempt)?;
    let is_its = (attempt.user, attempt.asker) == (Some(user), asker);
    match attempt.verdict {
        Verdict::Accepted(by) if is_its && at.now.ms_since(attempt.time) < DECISION_MS => {
            Some((by, attempt.time))
        }
        Verdict::Accepted(_) | Verdict::Refused(_) => None,
    }
}

/// Somebody who has signed in has shown the second factor once more.
pub(super) fn show_again(
    state: &mut State,
    at: Moment,
    session: AccessId,
    attempt: u64,
) -> Result<(), Refusal> {
    let access = state.accesses.get(session).filter(|access| access.is_open(at.now));
    let Some(Holder::Person { user, client, .. }) = access.map(|access| access.holder.clone())
    else {
        return Err(Refusal::AccessUnknown);
    };
    let shown = accepted(state, at, attempt, (user, Asker::Again(client)));
    match shown.filter(|(by, _)| state.proves_second(user, *by)) {
        Some((_, time)) => {
            state.accesses.note_shown(session, time);
            Ok(())
        }
        None => Err(Refusal::SignInUnknown),
    }
}

/// The user from whom `command` takes a password or a device.
pub(super) fn reset_by(state: &State, command: &Command) -> Option<UserId> {
    match command.unguarded() {
        Command::ChangeUser { user, change } if change.password.is_some() => Some(*user),
        _ => state.device(command.removed_device()?)?.user,
    }
}

/// A password or a device of `user` has ended. The sessions that it may have opened end, too: a thief
/// could add another method there. Only the session that made the change stays.
pub(super) fn reset(state: &mut State, at: Moment, user: UserId, by: Option<AccessId>) {
    if !Mutant::KeepSessions.is_active() {
        state.accesses.end_others_of(user, by, at.now);
    }
}

pub(super) fn end(state: &mut State, at: Moment, id: AccessId) -> Result<(), Refusal> {
    match state.accesses.end(id, at.now) {
        true => Ok(()),
        false => Err(Refusal::AccessUnknown),
    }
}

pub(super) fn end_sessions(state: &mut State, at: Moment, user: UserId) -> Result<(), Refusal> {
    state.user(user).ok_or(Refusal::UserUnknown)?;
    state.accesses.end_all_of(user, at.now);
    Ok(())
}
