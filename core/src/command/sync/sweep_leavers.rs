//! Disables approved leavers, and deletes those whose time is over.

use super::record::SyncRecorder;
use crate::access::actor::Actor;
use crate::access::revocation::AccountEvent;
use crate::command::{Apply, DeleteUser, Moment, Refusal};
use crate::history::notice::Batch;
use crate::history::record::FieldChange;
use crate::id::{GroupId, SourceId, UserId};
use crate::limits::SWEPT_MAX;
use crate::node::NodeId;
use crate::state::State;
use crate::sync::plan::field_change;
use crate::sync::{InvitationState, ListedProblem, PersonProblem, Standing};

/// Disables some leavers of a source who are approved or have waited a day, deletes some whose time is over, and carries out
/// some approved departures from groups. The leader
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
        let approved: Vec<_> = state.due_leavers(source, at.now).take(SWEPT_MAX).collect();
        for user in approved {
            match state.must_stay(user) {
                true => spare(state, user),
                false => disable_leaver(state, at, &recorder, user, false),
            }
        }
        let approved: Vec<_> = state.approved_departures(source).take(SWEPT_MAX).collect();
        for (user, group) in approved {
            let baseline = state.user_baseline(user);
            if let Some(changes) = depart(state, user, group) {
                state.announce_user_difference(&baseline, Some(Batch::Departures(source)));
                recorder.user(state, "user.edit", user, changes);
            }
        }
        Ok(())
    }
}

/// Takes a user out of a group after an approval, unless no owner could sign in afterwards. Returns the fields
/// for its record.
fn depart(state: &mut State, id: UserId, group: GroupId) -> Option<Vec<FieldChange>> {
    let groups = |state: &State| state.user(id).map(|user| user.profile.groups.join(", "));
    let held_groups = |state: &State| state.user(id).map(|user| user.held_groups().join(", "));
    let held = held_groups(state);
    state.change_holds(id, |link| link.forget_departure(group));
    let released = held.zip(held_groups(state));
    let released =
        released.and_then(|(before, after)| field_change("held_groups", &before, &after));
    // An administrator may have added the user to the group since.
    if let Some(released) = released {
        return Some(vec![released]);
    }
    let before = groups(state);
    let earlier = (!state.grants(id).is_empty()).then(|| state.clone());
    state.leave_group(id, group);
    if let Some(earlier) = earlier.filter(|earlier| state.has_shut_owners_out(earlier)) {
        *state = earlier;
        return None;
    }
    state.revoke_unauthorised_of(id, false);
    let both = before.zip(groups(state));
    let change = both.and_then(|(before, after)| field_change("profile.groups", &before, &after));
    Some(change.into_iter().collect())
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
    let stays_disabled =
        state.rules().narrows_at_once && state.user(id).is_some_and(|it| !it.enabled);
    state.change_link(id, |link| {
        link.stays_disabled = stays_disabled;
        link.standing = Standing::Left { since: at.now, is_counted };
        (link.revision, link.modified) = (at.index, at.now);
        if loses_invitation {
            link.invitation = InvitationState::Unneeded;
        }
    });
    if state.rules().links_by_identity
        && let Some(user) = state.user_mut(id)
    {
        user.was_leaver = true;
    }
    let earlier = state.user(id).cloned();
    let was_enabled = state.user_mut(id).is_some_and(|user| std::mem::take(&mut user.enabled));
    state.follow_memberships(id, earlier.as_deref());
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
