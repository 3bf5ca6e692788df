//! The envelope of every change by an administrator: who makes it, from where, and by which request.
//!
//! The node has checked the permission already, but its state may be old. So `apply` checks again:
//! after a right was taken away, it allows nothing. One entry makes the change, records it in the
//! history, and remembers the request.
//!
//! What users do about their own accounts has no envelope, but is recorded, too.

use serde::{Deserialize, Serialize};
use smol_str::SmolStr;

use super::about::{self, Subject};
use super::{Applied, Command, Moment, Refusal, access, notice};
use crate::access::actor::Actor;
use crate::access::idempotency::Fate;
use crate::history::field_values::Fields;
use crate::history::record::{self, Event, Record};
use crate::id::{RequestId, UserId};
use crate::mutant::Mutant;
use crate::state::State;

/// A change, and who makes it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// Identifies the request. However often it is proposed, it makes one change.
    pub request: RequestId,
    /// The log index that the node knew when the request came.
    pub since: u64,
    /// Who makes the change.
    pub actor: Actor,
    /// The address that the request came from. Empty if it came from the node's own host.
    pub from: SmolStr,
    /// What to do.
    pub command: Command,
}

impl State {
    /// Whether the change of `request` was made, as far as the state remembers.
    pub fn has_made(&self, request: RequestId) -> bool {
        self.requests.has(request)
    }

    /// Whether `actor` may change what `command` changes. A node asks before it proposes the change,
    /// and `apply` asks again.
    ///
    /// # Errors
    /// Says what is missing.
    pub fn check_change(&self, actor: &Actor, command: &Command) -> Result<(), Refusal> {
        let own = match actor {
            Actor::Session { user, session } => self.check_own(*user, *session, command),
            _ => None,
        };
        let permitted = || {
            // Without needs, it is nothing that somebody may ask for, or is an envelope itself.
            let needs = command.needs(self).ok_or(Refusal::NoChange)?;
            let check = |(permission, user)| self.check_permission(actor, permission, user);
            needs.into_iter().try_for_each(check)
        };
        match own {
            Some(Ok(())) => Ok(()),
            // A role may allow what people cannot do by themselves.
            Some(Err(refusal)) => permitted().map_err(|_| refusal),
            None => permitted(),
        }
    }
}

pub(super) fn apply(state: &mut State, at: Moment, change: &Change) -> Applied {
    let Change { request, since, actor, from, command } = change;
    match state.requests.fate(*request, *since) {
        Fate::Made if !Mutant::ChangeAgain.is_active() => return Applied::Done,
        Fate::Forgotten => return Applied::Refused(Refusal::RequestForgotten),
        Fate::Made | Fate::New => {}
    }
    match state.check_change(actor, command) {
        Err(refusal) if refusal == Refusal::NoChange || !Mutant::TrustRights.is_active() => {
            return Applied::Refused(refusal);
        }
        Ok(()) | Err(_) => {}
    }
    let subject = about::subject(state, command);
    let before = subject.fields(state);
    let by = state.actor_name(actor);
    let notice = notice::before(state, at, actor, command);
    let reset = access::reset_by(state, command);
    let applied = command.apply(state, at);
    if applied != Applied::Done {
        return applied;
    }
    state.requests.note(*request, at.index);
    if let Some(user) = reset {
        let own = if let Actor::Session { session, .. } = actor { Some(*session) } else { None };
        access::reset(state, at, user, own);
    }
    notice.into_iter().for_each(|notice| state.notices.add(at.index, notice));
    let mut changes = before.changes(&subject.fields(state));
    // The record may not keep the reason, or may have had the same one before.
    if let Some(reason) = command.reason()
        && !changes.iter().any(|change| change.after.as_ref() == Some(reason))
    {
        let after = Some(reason.clone());
        changes.push(record::Change { field: "reason".into(), before: None, after });
    }
    state.tell(Record::Event(Box::new(Event {
        time: at.now,
        actor: actor.clone(),
        by,
        from: from.clone(),
        request: Some(*request),
        action: command.action().into(),
        about: subject.name,
        user: subject.user,
        changes,
    })));
    applied
}

/// Records what a user has done about the own account. `before` are the fields of the `subject`
/// before that.
pub(super) fn tell_own(
    state: &mut State,
    at: Moment,
    user: UserId,
    action: &str,
    subject: Subject,
    before: &Fields,
) {
    let changes = before.changes(&subject.fields(state));
    let actor = Actor::User(user);
    state.tell(Record::Event(Box::new(Event {
        time: at.now,
        by: state.actor_name(&actor),
        actor,
        from: SmolStr::default(),
        request: None,
        action: action.into(),
        about: subject.name,
        user: subject.user,
        changes,
    })));
}
