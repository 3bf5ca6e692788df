//! The invitations that the rules of a source ask for.
//!
//! Each gets its code just before the outbox sends it. Its reminder keeps the seed, so every try, at any leader,
//! repeats that code.

use std::collections::BTreeMap;
use std::sync::Arc;

use watchword_admin_kit::mail::invitation::{invitation_mail, usual_ms};
use watchword_admin_kit::mail::mail_obstacle;
use watchword_admin_kit::mail::reminder::{OpenCode, new_code, reminded_code, start_reminders};
use watchword_admin_kit::outbox::{Finished, MessageSource, Recipient, time_of, version_of};
use watchword_admin_kit::{Replica, Result};
use watchword_base::compiled_here;
use watchword_core::command::{InvitePeople, NoteInvited};
use watchword_core::id::{SourceId, UserId};
use watchword_core::outbox::{MessageId, Outbox, Priority, Topic};
use watchword_core::state::State;
use watchword_core::sync::InvitationState;
use watchword_core::time::Timestamp;
use watchword_core::user::UserEntry;
use watchword_delivery::Message;

use super::metrics;

pub struct SyncInvitations {
    pub replica: Replica,
}

#[compiled_here]
impl MessageSource for SyncInvitations {
    fn owns(&self, id: MessageId) -> bool {
        id.topic == Topic::SyncInvitation
    }

    fn version(&self, state: &State) -> u64 {
        let inviting = state.sources().filter(|(id, _)| has_invitations(state, *id));
        let latest_run = |id| Some(state.source_status(id)?.last_run.as_ref()?.started.0);
        let runs: Vec<_> = inviting.map(|(id, _)| latest_run(id)).collect();
        let user_count = (!runs.is_empty()).then(|| state.user_count());
        version_of(&(runs, user_count, state.outbox().address_changes()))
    }

    fn candidates(&self, state: &State, _: Timestamp) -> Vec<MessageId> {
        let inviting = state.sources().filter(|(id, _)| has_invitations(state, *id));
        let users = inviting.flat_map(|(id, _)| invitable(state, id));
        users.map(|(user, _)| MessageId::to(user, Topic::SyncInvitation)).collect()
    }

    fn is_due(&self, state: &State, id: MessageId, now: Timestamp) -> bool {
        let Some((user, source)) = waiting_user(state, id) else { return false };
        is_ready(state, source) && (is_sending(state, user) || state.invitation_room(now) > 0)
    }

    fn recipient(&self, state: &State, id: MessageId, _: Timestamp) -> Option<Recipient> {
        waiting_user(state, id).and_then(|_| Recipient::user_of(state, id, Priority::Bulk))
    }

    async fn prepare(&self, ids: &[MessageId]) -> Result<()> {
        let state = self.replica.with_data_key(self.replica.cluster.state())?;
        let for_ms = usual_ms(&state);
        let half_time = time_of(&state).plus_ms(for_ms / 2);
        let mut by_source = BTreeMap::<SourceId, Vec<_>>::new();
        let mut seeds = Vec::new();
        for (user, source) in ids.iter().filter_map(|&id| waiting_user(&state, id)) {
            // A code that has half of its time behind it is made anew.
            if self.code(&state, user, half_time)?.is_none() {
                let code = new_code(&self.replica.keys)?;
                by_source.entry(source).or_default().push((user, code.digest));
                seeds.push((code.digest, code.seed));
            }
        }
        for (source, codes) in by_source {
            let invite = InvitePeople { source, node: self.replica.node(), for_ms, codes };
            self.replica.propose_alone(invite.into()).await?;
        }
        start_reminders(&self.replica, seeds, for_ms).await
    }

    async fn write(&self, state: &State, id: MessageId, _: Arc<str>) -> Result<Option<Message>> {
        let is_paused = |source| state.source(source).is_none_or(|it| it.is_paused);
        let Some((user, _)) = waiting_user(state, id).filter(|&(_, source)| !is_paused(source))
        else {
            return Ok(None);
        };
        let now = time_of(state);
        let code = self.code(state, user, now)?.filter(|_| mail_obstacle(state).is_none());
        Ok(code.and_then(|code| invitation_mail(state, user, &code.text, false, now)))
    }

    async fn settle(&self, finished: &[Finished], _: &Outbox) -> Result<()> {
        let state = self.replica.cluster.state();
        let mut users = Vec::new();
        for message in finished.iter().filter(|it| it.status.is_some()) {
            let Some((user, source)) = waiting_user(&state, message.id) else { continue };
            metrics::count_invitation(&state.source_name(source), message.is_sent());
            users.extend(message.may_have_arrived().then_some(user));
        }
        if users.is_empty() {
            return Ok(());
        }
        // The first reminder counts from now, however long the email has waited.
        let code = |&user: &UserId| {
            Some((
                state.activations().of_user(user, state.time())?.digest,
                state.reminder(user)?.seed,
            ))
        };
        start_reminders(&self.replica, users.iter().filter_map(code).collect(), usual_ms(&state))
            .await?;
        self.replica.propose_alone(NoteInvited { users }.into()).await
    }
}

impl SyncInvitations {
    /// The code that the source has made for `user`, if it is valid at `time`.
    fn code(&self, state: &State, user: UserId, time: Timestamp) -> Result<Option<OpenCode>> {
        let is_own = state.reminder(user).is_some_and(|reminder| reminder.automatic.is_some());
        let code = reminded_code(&self.replica.keys, state, user, time)?;
        Ok(code.filter(|_| is_own && is_sending(state, user)))
    }
}

/// The user of `id`, if a source has yet to invite them, and that source.
fn waiting_user(state: &State, id: MessageId) -> Option<(UserId, SourceId)> {
    let user = state.user(id.user?)?;
    let link =
        user.link.as_ref().filter(|link| link.invitation.is_pending() && link.left().is_none())?;
    state.invitation_dead_end(user).is_none().then_some((id.user?, link.source))
}

fn is_sending(state: &State, user: UserId) -> bool {
    state.link(user).is_some_and(|link| link.invitation == InvitationState::Sending)
}

/// Why the invitations of a source wait for an administrator. `None`: none waits for that.
pub(super) fn invitation_obstacle(state: &State, id: SourceId) -> Option<&'static str> {
    state.invitations_due(id).next()?;
    if let Some(obstacle) = mail_obstacle(state) {
        return Some(obstacle);
    }
    invitable(state, id).next().is_none().then_some(
        "invitations work only in the portal (invitation.needs_password), and the remaining \
         users cannot enrol there; check that the portal is enabled, and uses their directory for \
         primary authentication",
    )
}

/// The users of a source who are due for an invitation, and could use one. The others stay due.
fn invitable(state: &State, id: SourceId) -> impl Iterator<Item = UserEntry<'_>> {
    state.invitations_due(id).filter(move |(_, user)| state.invitation_dead_end(user).is_none())
}

fn has_invitations(state: &State, id: SourceId) -> bool {
    is_ready(state, id) && invitable(state, id).next().is_some()
}

/// Whether the invitations of a source may go out. They wait while a run changes users, so that an
/// administrator who sees a mistake can still pause the source.
fn is_ready(state: &State, id: SourceId) -> bool {
    state.source(id).is_some_and(|source| !source.is_paused)
        && state.source_status(id).is_some_and(|status| status.run.is_none())
        && mail_obstacle(state).is_none()
}
