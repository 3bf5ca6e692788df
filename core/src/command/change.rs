//! The envelope of every change by an administrator: who makes it, from where, and by which request.
//!
//! The node has checked the permission already, but its state may be old. So `apply` checks again:
//! after a right was taken away, it allows nothing. One entry makes the change, records it in the
//! history, and remembers the request.

use std::sync::Arc;

use smol_str::SmolStr;

use super::audit::{Audited, Reset};
use super::refusal::Text;
use super::{
    Applied, Apply, ChangeUser, Command, FinishReview, Moment, Refusal, Revert, UserChange,
};
use crate::access::actor::Actor;
use crate::access::idempotency::RequestStatus;
use crate::access::revocation::Issuer;
use crate::access::role::Grant;
use crate::history::notice::Batch;
use crate::history::record::{Event, FieldChange, Record};
use crate::history::ticket;
use crate::id::{RequestId, UserId};
use crate::mutant::Mutant;
use crate::revert::{RecordKey, Traced, Tracer};
use crate::sealed::Sealed;
use crate::state::State;
use crate::user::User;
use crate::user::notice::{NoticeAuthor, NoticeKind};
use crate::user::unconfirmed::FileDigest;

/// Makes a change for somebody, once.
#[derive(Clone, Debug, PartialEq, Eq)]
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
    pub command: Box<Command>,
    /// Whether it comes from a file.
    pub origin: ChangeOrigin,
    /// That file, if the change updates a user.
    pub file: Option<FileDigest>,
    /// The id of the bulk action or import that it is a row of.
    pub job: Option<Arc<str>>,
    /// The reason or ticket that the request has given.
    pub ticket: Option<Arc<str>>,
}

/// Whether a change comes from a file of users. If so, it is no restriction that later files must keep.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ChangeOrigin {
    /// Somebody has asked for this very change.
    #[default]
    Manual,
    /// An import or its undo, which must keep the restrictions of its users.
    Import,
    /// One that may undo them.
    OverwritingImport,
}

impl Apply<Applied> for Change {
    fn apply(&self, state: &mut State, at: Moment) -> Result<Applied, Refusal> {
        match state.requests.status(self.request, self.since) {
            RequestStatus::Made if !Mutant::ChangeAgain.is_active() => return Ok(Applied::Done),
            RequestStatus::Forgotten => return Err(Refusal::RequestForgotten),
            RequestStatus::Made | RequestStatus::New => {}
        }
        if self.ticket.as_deref().is_some_and(|text| !ticket::is_valid(text)) {
            return Err(Refusal::TextMalformed(Text::Reason));
        }
        let applied = match &*self.command {
            Command::Revert(revert) => self.revert(state, at, revert)?,
            Command::FinishReview(finish) => self.finish_review(state, at, finish)?,
            command if self.origin == ChangeOrigin::Manual => {
                self.make(state, at, command, None)?
            }
            command => self.import(state, at, command)?,
        };
        if applied == Applied::Done {
            state.requests.note(self.request, at.index);
        }
        Ok(applied)
    }

    fn secrets(&self, state: &State) -> Vec<&Sealed> {
        self.command.secrets(state)
    }
}

impl Change {
    fn import(&self, state: &mut State, at: Moment, command: &Command) -> Result<Applied, Refusal> {
        if self.origin == ChangeOrigin::Import {
            state.check_imported(command)?;
        }
        let before = state.restrictions.clone();
        let applied = self.make(state, at, command, None);
        state.restrictions.users = before.users;
        state.restrictions.former_names = before.former_names;
        if applied == Ok(Applied::Done) {
            state.note_undone_import(command);
        }
        applied
    }

    /// Makes the ordinary changes that `revert` stands for, all or none.
    fn revert(&self, state: &mut State, at: Moment, revert: &Revert) -> Result<Applied, Refusal> {
        state.check_level(&self.command)?;
        state.check_change(&self.actor, &self.command)?;
        let by = state.actor_name(&self.actor).as_str().into();
        let mut next = state.clone();
        for record in revert.records() {
            for command in next.undo(record, &revert.edits, &by)?.commands {
                let applied = self.make(&mut next, at, &command, Some(revert.record))?;
                if applied != Applied::Done {
                    return Ok(applied);
                }
            }
            // Earlier notices have gone there, and their links would still block the user.
            if let RecordKey::User(user) = *record
                && next.user(user).zip(state.user(user)).is_some_and(|(new, old)| {
                    new.profile.mail != old.profile.mail || new.devices != old.devices
                })
            {
                next.notices.forget(user);
            }
        }
        if next.history.next == state.history.next {
            return Err(Refusal::ChangedMeanwhile);
        }
        *state = next;
        Ok(Applied::Done)
    }

    /// Makes the ordinary changes that `finish` stands for, and then `finish` itself: all or none.
    fn finish_review(
        &self,
        state: &mut State,
        at: Moment,
        finish: &FinishReview,
    ) -> Result<Applied, Refusal> {
        let mut next = state.clone();
        for command in finish.changes(state).iter().chain([&*self.command]) {
            let applied = self.make(&mut next, at, command, None)?;
            if applied != Applied::Done {
                return Ok(applied);
            }
        }
        *state = next;
        Ok(Applied::Done)
    }

    /// Checks, makes and records one change. It `reverts` the audit record with that number.
    fn make(
        &self,
        state: &mut State,
        at: Moment,
        command: &Command,
        reverts: Option<u64>,
    ) -> Result<Applied, Refusal> {
        let Self { request, actor, from, .. } = self;
        let audited = command.audited().ok_or(Refusal::NoChange)?;
        match state.check_change(actor, command) {
            Err(refusal) if refusal == Refusal::NoChange || !Mutant::TrustRights.is_active() => {
                return Err(refusal);
            }
            Ok(()) | Err(_) => {}
        }
        let subject = audited.subject(state);
        let before = subject.fields(state);
        let session =
            if let Actor::Session { session, .. } = actor { Some(*session) } else { None };
        let tracer = Tracer::begin(state, subject.records(), session);
        let by = state.actor_name(actor);
        let account = subject.user.and_then(|user| state.account(user));
        // `Some` if people change their own accounts without a role.
        let own_news = self_service(state, actor, audited).and_then(Result::ok);
        let reset = audited.resets(state);
        let is_own = own_news.is_some();
        let issuer = state.issuer(actor).map(|issuer| if is_own { Issuer::User } else { issuer });
        let mut earlier = subject.may_concern_rights(state).then(|| state.clone());
        let old_grants = subject.user.map(|user| state.grants(user).to_vec());
        let unverified =
            subject.user.filter(|user| !is_own && state.must_verify(actor, *user, at.now));
        let unverified = unverified.map(|user| (user, state.clone()));
        let user_edit = user_edit(command);
        let edited_user = user_edit.and_then(|edit| state.user(edit.user)).cloned();
        let baseline = subject.user.map(|user| state.user_baseline(user));
        let applied = command.apply(state, Moment { issuer, ..at });
        if applied != Applied::Done {
            return Ok(applied);
        }
        if let Some((user, earlier)) = unverified
            && state.has_recovered(&earlier, user)
        {
            *state = earlier;
            return Err(Refusal::CallerUnverified);
        }
        if let (Some(account), &Actor::Session { user, session }) = (&account, actor)
            && subject.user == Some(user)
        {
            // Also with a role, nobody vouches for their own methods better than their session does.
            let voucher = state.voucher_in(session);
            account
                .added_since(state)
                .into_iter()
                .for_each(|it| state.note_enrolled_by(it, voucher));
        }
        let keeps_owner = state.rules().keeps_owner;
        if let Some(earlier) = earlier.take_if(|it| keeps_owner && state.has_shut_owners_out(it)) {
            *state = earlier;
            return Err(Refusal::OwnersShutOut);
        }
        if let Some(earlier) = &earlier
            && let Err(refusal) = state.check_oversight(earlier, actor)
        {
            *state = earlier.clone();
            return Err(refusal);
        }
        if earlier.is_some() || subject.user.is_some_and(|user| !state.grants(user).is_empty()) {
            state.register_named_groups();
        }
        let revoked = revoke_unauthorised(state, earlier.as_ref(), subject.user.zip(old_grants));
        if let Some(Reset { user, event }) = reset {
            state.revoke_except(user, event, session);
        }
        let author = match *actor {
            Actor::Session { user, session } if subject.user == Some(user) => {
                state.author_in(session, from)
            }
            _ if self.job.is_some() || self.origin != ChangeOrigin::Manual => NoticeAuthor::Job,
            _ => NoticeAuthor::Administrator,
        };
        // The notice of a revert would go to the addresses that it removes.
        match (account.filter(|_| reverts.is_none()), own_news) {
            (Some(account), Some(Some(news))) => {
                state.add_notice(at.index, account.notice(at.now, news).by(author));
            }
            (Some(account), None) => state.announce_change(at.index, &account, author),
            (Some(_), Some(None)) | (None, _) => {}
        }
        let mut changes = before.changes(&subject.fields(state));
        changes.extend(audited.details());
        // The record may not keep the reason, or may have had the same one before.
        if let Some(reason) = audited.reason().filter(|reason| !reason.is_empty())
            && !changes.iter().any(|change| change.after.as_ref() == Some(reason))
        {
            let after = Some(reason.clone());
            changes.push(FieldChange { field: "reason".into(), before: None, after });
        }
        if revoked > 0 {
            let after = Some(revoked.to_string().into());
            changes.push(FieldChange { field: "revoked".into(), before: None, after });
        }
        if let Some(record) = reverts {
            let after = Some(record.to_string().into());
            changes.push(FieldChange { field: "reverts".into(), before: None, after });
        }
        if let Some(job) = &self.job {
            changes.push(FieldChange {
                field: "job".into(),
                before: None,
                after: Some(job.clone()),
            });
        }
        if let Some((edit, old)) = user_edit.zip(edited_user) {
            state.note_unconfirmed(edit, &old, self.file);
            changes.extend(confirmations(state, &edit.change, &old));
        }
        if let Some(group) = user_edit.and_then(|edit| edit.change.confirmed_group.as_deref()) {
            let field = UserChange::CONFIRMED_GROUP_FIELD.into();
            changes.push(FieldChange { field, before: None, after: Some(group.into()) });
        }
        changes.extend(self.ticket.as_ref().map(|ticket| state.ticket_field(ticket)));
        let traced =
            Traced { reversal: command.reversal(), is_privileged: !is_own, user_edit, reverts };
        let trace = tracer.map(|tracer| tracer.finish(state, traced));
        if let Some(earlier) = &earlier {
            state.announce_difference(earlier);
            state.note_configuration_change();
        } else if let Some(baseline) = &baseline {
            state.announce_user_difference(baseline, self.job.as_deref().map(Batch::Job));
        }
        state.add_record(Record::Event(Box::new(Event {
            time: at.now,
            actor: actor.clone(),
            by,
            from: from.clone(),
            request: Some(*request),
            action: audited.action().into(),
            about: subject.name,
            user: subject.user,
            changes,
            trace,
        })));
        Ok(applied)
    }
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
        let change = command.audited().ok_or(Refusal::NoChange)?;
        let permitted = || change.authorize(self, actor);
        match self_service(self, actor, change) {
            Some(Ok(_)) => Ok(()),
            // A role may allow what people cannot do by themselves.
            Some(Err(refusal)) => permitted().map_err(|_| refusal),
            None => permitted(),
        }
    }
}

/// Revokes what nobody has the right to any more after a change, and counts it. `user` is its subject,
/// with the roles before. `earlier` is the state before a change that may concern rights.
fn revoke_unauthorised(
    state: &mut State,
    earlier: Option<&State>,
    user: Option<(UserId, Vec<Grant>)>,
) -> usize {
    if !state.rules().revokes_early {
        return 0;
    }
    let of_user = user.map_or(0, |(user, old_grants)| {
        let has_new_grant = state.grants(user).iter().any(|grant| !old_grants.contains(grant));
        let is_promoted =
            has_new_grant && (old_grants.is_empty() || state.rules().needs_own_factor);
        state.revoke_unauthorised_of(user, is_promoted)
    });
    let Some(earlier) = earlier.filter(|earlier| !state.has_same_rights(earlier)) else {
        return of_user;
    };
    // The change may bring back an administrator whom time has shut out.
    state.keep_holding(earlier.held_keys().collect());
    of_user + state.revoke_unauthorised()
}

/// Whether the actor may make this change of the own account, and what the person hears of it. `None`:
/// it is no such change.
fn self_service(
    state: &State,
    actor: &Actor,
    change: &dyn Audited,
) -> Option<Result<Option<NoticeKind>, Refusal>> {
    let &Actor::Session { user, session } = actor else { return None };
    Some(change.self_service(state, user, session)?.check(state, user, session))
}

/// What `change` repeats about the user who was `old`. Its audit record would be empty without this.
fn confirmations(state: &State, change: &UserChange, old: &User) -> Vec<FieldChange> {
    if !state.rules().records_confirmations {
        return Vec::new();
    }
    let mut repeated = Vec::new();
    if change.enabled == Some(false) && !old.enabled {
        repeated.push("disabled");
    }
    if old.profile.valid_until.is_some() && change.valid_until == Some(old.profile.valid_until) {
        repeated.push("end date");
    }
    let record = |what: &str| FieldChange {
        field: "confirmed".into(),
        before: None,
        after: Some(what.into()),
    };
    repeated.into_iter().map(record).collect()
}

fn user_edit(command: &Command) -> Option<&ChangeUser> {
    match command {
        Command::IfUnchanged(guarded) => user_edit(&guarded.command),
        Command::ChangeUser(edit) => Some(edit),
        _ => None,
    }
}
