//! Makes the invitations that a source's rules ask for.

use super::record::SyncRecorder;
use crate::access::actor::Actor;
use crate::access::revocation::Issuer;
use crate::command::refusal::check_count;
use crate::command::{Apply, Countable, Moment, Refusal};
use crate::history::event::UserEventKind;
use crate::id::{SourceId, UserId};
use crate::limits::{ACTIVATION_MS, BATCH_PEOPLE_MAX};
use crate::node::NodeId;
use crate::state::State;
use crate::sync::InvitationState;
use crate::time::Timestamp;
use crate::user::activation::{Activation, CodeDigest};

/// Stores the codes of those users whose invitation is still pending. The outbox mails the codes
/// that it then finds in the state, and proposes [`NoteInvited`](crate::command::NoteInvited).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InvitePeople {
    /// The source.
    pub source: SourceId,
    /// The node that will send the mails.
    pub node: NodeId,
    /// How long the codes are valid, in milliseconds.
    pub for_ms: u64,
    /// The users, each with the digest of a code. First codes beyond
    /// [`State::invitation_room`] are ignored.
    pub codes: Vec<(UserId, CodeDigest)>,
}

impl Apply for InvitePeople {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { source, node, for_ms, ref codes } = *self;
        let name = state.source(source).ok_or(Refusal::SourceUnknown)?.name.clone();
        check_count(codes.len(), BATCH_PEOPLE_MAX, Countable::BatchPeople)?;
        if !ACTIVATION_MS.contains(&for_ms) {
            return Err(Refusal::ActivationTooLong);
        }
        let actor = Actor::Node(node);
        let recorder = SyncRecorder::new(state, &actor, source);
        let mut room = state.invitation_room(at.now);
        for &(user, digest) in codes {
            let Some(link) = state.link(user).filter(|link| link.left().is_none()) else {
                continue;
            };
            let open = state.activations.of_user(user, at.now);
            let is_own = link.invitation == InvitationState::Sending
                && open.is_some_and(|code| code.issuer == Some(Issuer::Host));
            if !link.invitation.is_pending() || open.is_some_and(|code| code.digest == digest) {
                continue;
            }
            // The user may have enrolled, or got a role, a block or a code since the run.
            if !state.needs_method(user) || !state.is_admitted(user) || (open.is_some() && !is_own)
            {
                state.change_link(user, |link| link.invitation = InvitationState::Sent);
                continue;
            }
            if !is_own {
                let Some(left) = room.checked_sub(1) else { continue };
                room = left;
            }
            state.change_link(user, |link| link.invitation = InvitationState::Sending);
            let (expires, issuer) = (at.now.plus_ms(for_ms), Some(Issuer::Host));
            let portal_only_from = state.can_use_portal(user).then_some(at.now);
            state.invite(Activation {
                issuer,
                portal_only_from,
                ..Activation::new(digest, user, expires)
            });
            state.record_event(at.now, user, &name, UserEventKind::AppInvited);
            recorder.user(state, "user.invite", user, Vec::new());
        }
        Ok(())
    }
}

impl State {
    /// How many people sources may invite at `now`. More would end earlier invitations before their
    /// time, or leave no room for those of a help desk.
    pub fn invitation_room(&self, now: Timestamp) -> usize {
        (self.invitations_max() / 4 * 3).saturating_sub(self.activations.valid_count(now))
    }
}
