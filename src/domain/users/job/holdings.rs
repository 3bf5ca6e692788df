//! What a user holds before a row. The preview and the run both compare it with the state after the row, so
//! they report what a change does, and not what its action is thought to do.

use serde::{Deserialize, Serialize};
use watchword_api::{InvitationLoss, MethodType, UserLosses};
use watchword_base::clock;
use watchword_core::State;
use watchword_core::id::{DeviceId, UserId};
use watchword_core::user::activation::CodeDigest;
use watchword_core::user::method_kind::MethodKind;

/// The methods and the pending invitation of a user.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Holdings {
    user: UserId,
    methods: Vec<(DeviceId, MethodType)>,
    invitation: Option<CodeDigest>,
}

impl Holdings {
    pub(super) fn of(state: &State, user: UserId) -> Self {
        let devices = state.user(user).into_iter().flat_map(|record| state.devices_of(record));
        let methods = devices.filter_map(|(id, it)| Some((id, MethodKind::of(it)?.into())));
        let invitation = state.activations().of_user(user, clock::now().max(state.time()));
        Self { user, methods: methods.collect(), invitation: invitation.map(|it| it.digest) }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.methods.is_empty() && self.invitation.is_none()
    }

    /// What is gone in `after`.
    pub(super) fn lost_in(&self, after: &State) -> UserLosses {
        let left = Self::of(after, self.user);
        let invitation = match (self.invitation, left.invitation) {
            (Some(_), None) => Some(InvitationLoss::Revoked),
            (Some(old), Some(new)) if old != new => Some(InvitationLoss::Replaced),
            _ => None,
        };
        // A deleted user's methods go with the account.
        if after.user(self.user).is_none() {
            return UserLosses { invitation, ..UserLosses::default() };
        }
        let gone = self.methods.iter().filter(|(id, _)| left.methods.iter().all(|it| it.0 != *id));
        let methods: Vec<_> = gone.map(|(_, method)| *method).collect();
        let is_last_method = !methods.is_empty() && left.methods.is_empty();
        UserLosses { methods, is_last_method, invitation }
    }
}
