//! Invites a user who asks for it in the portal; see [`crate::user::first_method`].

use crate::campaign::outreach::NewCode;
use crate::command::{Apply, Moment, Refusal};
use crate::history::record::{Event, Record};
use crate::id::UserId;
use crate::node::NodeId;
use crate::outbox::{MessageId, Priority, Topic};
use crate::state::State;
use crate::time::DAY_MS;
use crate::user::activation::Activation;
use crate::user::first_method::InvitationRequests;

/// Queues an invitation to a user who has shown the password. It never replaces an invitation:
/// somebody who knows the password must not be able to void a letter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestInvitation {
    /// The user.
    pub user: UserId,
    /// The node that has got the request.
    pub node: NodeId,
    /// The code of the user's invitation, or a new one if there is none.
    pub code: NewCode,
}

impl Apply for RequestInvitation {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { user, node, code } = *self;
        let about = state.user(user).ok_or(Refusal::UserUnknown)?.name.text();
        if !state.may_request_invitation(user) {
            return Err(Refusal::NotOffered);
        }
        let invitation = match state.activations.of_user(user, at.now) {
            Some(open) if open.digest == code.digest => *open,
            Some(_) => return Err(Refusal::NoChange),
            None => {
                let expires = at.now.plus_ms(state.settings.invitation_days() * DAY_MS);
                Activation::new(code.digest, user, expires)
            }
        };
        if invitation.requests.is_some_and(|earlier| at.now < earlier.next_allowed()) {
            return Err(Refusal::NoChange);
        }
        let count = invitation.requests.map_or(1, |earlier| earlier.count.saturating_add(1));
        state.invite(Activation {
            portal_only_from: Some(at.now),
            requests: Some(InvitationRequests { seed: code.seed, latest: at.now, count }),
            seed: Some(code.seed),
            ..invitation
        });
        let email = MessageId::to(user, Topic::Invitation);
        state.outbox.queue(email, Priority::Requested, None, at.now);
        state.add_record(Record::Event(Box::new(Event {
            about,
            user: Some(user),
            ..Event::by_node(node, "user.request_invitation", at.now)
        })));
        Ok(())
    }
}
