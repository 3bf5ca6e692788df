//! Reminds users who were invited outside a campaign; see [`watchword_core::user::reminder`].

use std::sync::Arc;

use watchword_admin_kit::mail::invitation::invitation_mail;
use watchword_admin_kit::mail::mail_obstacle;
use watchword_admin_kit::mail::reminder::{count_reminder, new_code, reminded_code};
use watchword_admin_kit::outbox::{Finished, MessageSource, Recipient, time_of};
use watchword_admin_kit::{Replica, Result};
use watchword_base::compiled_here;
use watchword_core::campaign::outreach::NewCode;
use watchword_core::command::ClaimReminder;
use watchword_core::id::UserId;
use watchword_core::outbox::{MessageId, Outbox, Priority, Topic};
use watchword_core::state::State;
use watchword_core::sync::InvitationState;
use watchword_core::time::Timestamp;
use watchword_delivery::Message;

pub(super) struct Reminders {
    pub replica: Replica,
}

#[compiled_here]
impl MessageSource for Reminders {
    fn owns(&self, id: MessageId) -> bool {
        id.topic == Topic::Reminder
    }

    fn candidates(&self, state: &State, now: Timestamp) -> Vec<MessageId> {
        state.reminders_due(now).map(|user| MessageId::to(user, Topic::Reminder)).collect()
    }

    fn is_due(&self, state: &State, id: MessageId, now: Timestamp) -> bool {
        let Some(user) = id.user.filter(|&user| is_unclaimed(state, user, now)) else {
            return false;
        };
        // A code from a help desk is left alone, and so are the earlier invitations of others.
        let has_code = if state.activations().invites(user, now) {
            !matches!(reminded_code(&self.replica.keys, state, user, now), Ok(None))
        } else {
            state.invitation_room(now) > 0
        };
        has_code && !awaits_invitation(state, user) && mail_obstacle(state).is_none()
    }

    fn recipient(&self, state: &State, id: MessageId, _: Timestamp) -> Option<Recipient> {
        let user = id.user?;
        Recipient::user_of(state, id, Priority::Bulk).filter(|_| state.is_reminded(user))
    }

    async fn prepare(&self, ids: &[MessageId]) -> Result<()> {
        let state = self.replica.with_data_key(self.replica.cluster.state())?;
        let now = time_of(&state);
        for user in ids.iter().filter(|&&id| self.is_due(&state, id, now)).filter_map(|id| id.user)
        {
            let NewCode { digest, seed } =
                match state.activations().of_user(user, now).zip(state.reminder(user)) {
                    Some((open, reminder)) => NewCode { digest: open.digest, seed: reminder.seed },
                    None => new_code(&self.replica.keys)?,
                };
            let claim = ClaimReminder { user, node: self.replica.node(), digest, seed };
            self.replica.propose_unless_overtaken(claim.into()).await?;
        }
        Ok(())
    }

    async fn write(&self, state: &State, id: MessageId, _: Arc<str>) -> Result<Option<Message>> {
        let now = time_of(state);
        let Some(user) = id.user.filter(|&user| !is_unclaimed(state, user, now)) else {
            return Ok(None);
        };
        let code = reminded_code(&self.replica.keys, state, user, now)?;
        let code = code.filter(|_| mail_obstacle(state).is_none());
        Ok(code.and_then(|code| invitation_mail(state, user, &code.text, true, now)))
    }

    async fn settle(&self, finished: &[Finished], _: &Outbox) -> Result<()> {
        finished
            .iter()
            .filter(|it| it.status.is_some())
            .for_each(|it| count_reminder(it.is_sent()));
        Ok(())
    }
}

fn is_unclaimed(state: &State, user: UserId, now: Timestamp) -> bool {
    state.next_reminder(user, now).is_some_and(|due| due <= now)
}

/// Nobody is reminded of an invitation that has not gone out.
fn awaits_invitation(state: &State, user: UserId) -> bool {
    let queued = state.outbox().get(MessageId::to(user, Topic::Invitation));
    state.link(user).is_some_and(|link| link.invitation == InvitationState::Sending)
        || queued.is_some_and(|record| state.outbox().due(record).is_some())
}
