//! The invitations that administrators, bulk actions and users have queued.

use std::collections::BTreeMap;
use std::sync::Arc;

use watchword_admin_kit::mail::check_can_mail;
use watchword_admin_kit::mail::invitation::{invitation_mail, usual_ms};
use watchword_admin_kit::mail::reminder::{current_code, repeatable_seed, start_reminders};
use watchword_admin_kit::outbox::{Finished, MessageSource, Recipient, time_of};
use watchword_admin_kit::{Replica, Result};
use watchword_base::compiled_here;
use watchword_core::outbox::{MessageId, MessageStatus, Outbox, Priority, Topic};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::activation::Activation;
use watchword_delivery::Message;

pub(super) struct Invitations {
    pub replica: Replica,
}

#[compiled_here]
impl MessageSource for Invitations {
    fn owns(&self, id: MessageId) -> bool {
        id.topic == Topic::Invitation
    }

    fn recipient(&self, state: &State, id: MessageId, now: Timestamp) -> Option<Recipient> {
        if state.outbox().get(id)?.status == MessageStatus::Voided {
            return Recipient::user_of(state, id, Priority::Requested);
        }
        let invitation = state.activations().of_user(id.user?, now)?;
        // The user may have got a role while the email waited.
        let is_withheld =
            invitation.requests.is_none() && state.outranks_a_supplier(invitation.user);
        Recipient::user_of(state, id, Priority::Requested).filter(|_| !is_withheld)
    }

    async fn write(&self, state: &State, id: MessageId, _: Arc<str>) -> Result<Option<Message>> {
        let Some(user) = id.user else { return Ok(None) };
        check_can_mail(state, "the invitation")?;
        let now = time_of(state);
        let code =
            current_code(&self.replica.keys, state, user, repeatable_seed(state, user, now), now)?;
        Ok(code.and_then(|code| invitation_mail(state, user, &code.text, false, now)))
    }

    async fn settle(&self, finished: &[Finished], _: &Outbox) -> Result<()> {
        let state = self.replica.cluster.state();
        let mut by_lifetime = BTreeMap::<u64, Vec<_>>::new();
        for user in finished.iter().filter(|it| it.may_have_arrived()).filter_map(|it| it.id.user) {
            let Some(invitation) = state.activations().of_user(user, state.time()) else {
                continue;
            };
            if let Some((seed, for_ms)) = invitation.seed.zip(reminded_lifetime(&state, invitation))
            {
                by_lifetime.entry(for_ms).or_default().push((invitation.digest, seed));
            }
        }
        for (for_ms, codes) in by_lifetime {
            start_reminders(&self.replica, codes, for_ms).await?;
        }
        Ok(())
    }
}

/// How long the codes of its reminders last. `None`: its user has asked for it, and gets no reminders.
fn reminded_lifetime(state: &State, invitation: &Activation) -> Option<u64> {
    let record = state.outbox().get(MessageId::to(invitation.user, Topic::Invitation))?;
    if record.priority == Priority::Bulk {
        return Some(usual_ms(state));
    }
    let for_ms = invitation.expires.ms_since(record.queued).min(*state.invitation_ms().end());
    invitation.requests.is_none().then_some(for_ms)
}
