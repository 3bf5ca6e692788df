//! Disables approved leavers, and deletes those whose time is over.

use super::record::SyncRecorder;
use crate::access::actor::Actor;
use crate::access::revocation::AccountEvent;
use crate::command::{Apply, DeleteUser, Moment, Refusal};
use crate::history::record::FieldChange;
use crate::id::{SourceId, UserId};
use crate::limits::SWEPT_MAX;
use crate::node::NodeId;
use crate::state::State;
use crate::sync::{InvitationState, ListedProblem, PersonProblem, Standing};

/// Disables some of the approved leavers of a source, and deletes some whose time is over. The leader
/// proposes it while [`State::needs_sweep`] says so. One entry for all would hold up logins.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SweepLeavers {
    /// The source.
    pub source: SourceId,
    /// The node that proposes it.
    pub node: NodeId,
}

impl Apply for SweepLeavers {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { source, node } = *self;
        state.source(source).ok_or(Refusal::SourceUnknown)?;
        let actor = Actor::Node(node);
        let recorder = SyncRecorder::new(state, &actor, source);
        let expired: Vec<_> = state.expired_leavers(source, at.now).take(SWEPT_MAX).collect();
        for user in expired {
            recorder.user(state, "user.delete", user, Vec::new());
            // It only refuses the last owner, who never expires.
            DeleteUser { user }.apply(state, at)?;
        }
        let approved: Vec<_> = state.approved_leavers(source).take(SWEPT_MAX).collect();
        for user in approved {
            match state.must_stay(user) {
                true => spare(state, user),
                false => disable_leaver(state, at, &recorder, user, false),
            }
        }
        Ok(())
    }
}

/// Disables a leaver. Methods, PIN and roles stay, in case the person comes back.
pub(super) fn disable_leaver(
    state: &mut State,
    at: Moment,
    recorder: &SyncRecorder<'_>,
    id: UserId,
    is_counted: bool,
) {
    let loses_invitation = state.activations.invites(id, at.now);
    state.change_link(id, |link| {
        link.standing = Standing::Left { since: at.now, is_counted };
        (link.revision, link.modified) = (at.index, at.now);
        if loses_invitation {
            link.invitation = InvitationState::Unneeded;
        }
    });
    let was_enabled = state.user_mut(id).is_some_and(|user| std::mem::take(&mut user.enabled));
    state.revoke(id, AccountEvent::ShutOut);
    if !state.grants(id).is_empty() {
        state.revoke_unauthorised();
    }
    let (before, after) = (Some("yes".into()), Some("no".into()));
    let change = was_enabled.then(|| FieldChange { field: "enabled".into(), before, after });
    recorder.user(state, "user.leave", id, change.into_iter().collect());
}

/// Keeps the last owner. Runs read the listed people again, so the owner leaves once there is another.
fn spare(state: &mut State, id: UserId) {
    state.change_link(id, |link| link.standing = Standing::Present);
    let Some(link) = state.link(id).cloned() else { return };
    let name = state.own_name(id).as_str().into();
    let listed = ListedProblem { name, dn: link.dn, problem: PersonProblem::LastOwner };
    state.list_problem(link.source, link.object, Some(listed));
}
