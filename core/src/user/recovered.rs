//! Whether a change has given a user a way back in. Such a change may need a verified caller.

use crate::id::UserId;
use crate::login::lockout::restriction::{Restriction, RestrictionKind};
use crate::state::State;
use crate::user::User;

impl State {
    /// Whether `id` has a way to sign in that the user lacked in `earlier`, or somebody has learnt one.
    pub(crate) fn has_recovered(&self, earlier: &Self, id: UserId) -> bool {
        let (Some(old), Some(new)) = (earlier.user(id), self.user(id)) else { return false };
        let now = self.time;
        let secrets = |state: &Self| {
            let invitation = state.activations.of_user(id, now).map(|it| it.digest);
            [invitation, state.access_pass(id, now).map(|pass| pass.digest)]
        };
        let revisions = |user: &User| {
            let password = user.password.as_ref().map(|it| it.revision);
            [password, user.bypass_at(now).map(|it| it.revision)]
        };
        let exemptions = |state: &Self| -> Vec<_> {
            state.exemptions_of(id).map(|(scope, it)| (scope, it.until)).collect()
        };
        let old_exemptions = exemptions(earlier);
        new.devices.iter().any(|device| !old.devices.contains(device))
            || has_new(secrets(earlier), secrets(self))
            || has_new(revisions(old), revisions(new))
            || (new.enabled && !old.enabled)
            || self.entra_links.of(id).any(|link| earlier.entra_links.of(id).all(|it| it != link))
            || old.pin != new.pin
            || !old.profile.mail.eq_ignore_ascii_case(&new.profile.mail)
            || exemptions(self).iter().any(|it| !old_exemptions.contains(it))
            || self.is_less_restricted(earlier, id)
            || self.guesses_left(id) > earlier.guesses_left(id)
    }

    /// Whether a restriction that `id` had in `earlier` is gone, or ends sooner.
    fn is_less_restricted(&self, earlier: &Self, id: UserId) -> bool {
        let old = earlier.restrictions(id, self.time);
        let new = self.restrictions(id, self.time);
        if self.rules().verifies_all_restrictions {
            return old.iter().any(|old| !new.iter().any(|new| new.covers(*old)));
        }
        // 1.0 notices only that the last of those ends which stop a user everywhere.
        let is_total = |restriction: &Restriction| {
            use RestrictionKind::*;
            !matches!(restriction.kind, UnfamiliarLockout | GuessBudgetSpent | PinExpired)
        };
        old.iter().any(is_total) && !new.iter().any(is_total)
    }
}

fn has_new<T: PartialEq>(old: [Option<T>; 2], new: [Option<T>; 2]) -> bool {
    old.iter().zip(&new).any(|(old, new)| new.is_some() && new != old)
}
