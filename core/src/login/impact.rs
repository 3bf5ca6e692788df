//! What a change of policies or groups would do to somebody who has logged in before.
//!
//! It compares two [outlooks](Situation::outlook) for the same user, client and address: one in the state as it is,
//! and one in the state after the change. Both have today's groups and devices. Neither has what passes by
//! itself: locks, bypasses, and remembered logins and browsers.

use crate::client::ClientPolicy;
use crate::factor::Factor;
use crate::id::{ClientId, UserId};
use crate::login::access::{Origin, Situation};
use crate::login::admission::Entrance;
use crate::login::outlook::Outlook;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;

/// What counts of an earlier login.
#[derive(Clone, Copy, Debug)]
pub struct PastLogin<'a> {
    /// The client.
    pub client: ClientId,
    /// The user. `None`: nobody had the name.
    pub user: Option<UserId>,
    /// The user's address.
    pub address: &'a str,
    /// The second factor that the user showed, if that is known.
    pub factor: Option<Factor>,
}

/// How a change affects a login. The worst comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Effect {
    /// The user could get in, and no longer can.
    LosesAccess,
    /// The user still gets in, but with another device than before, or no longer without one.
    NeedsOtherMethod,
    /// The user could not get in, and now can.
    GainsAccess,
    /// The user had to show a second factor, and no longer has to.
    SkipsSecondFactor,
}

/// A login that a change affects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Impact {
    /// How.
    pub effect: Effect,
    /// How the login goes now.
    pub before: Outlook,
    /// How it would go after the change.
    pub after: Outlook,
}

impl PastLogin<'_> {
    /// What the change from `before` to `after` does to this login if it is repeated at `now`. `None`: nothing, or
    /// its user or its client is gone.
    pub fn impact(&self, before: &State, after: &State, now: Timestamp) -> Option<Impact> {
        let (before, after) = (self.outlook(before, now)?, self.outlook(after, now)?);
        let effect = match (&before, &after) {
            _ if !after.is_open() => before.is_open().then_some(Effect::LosesAccess)?,
            _ if !before.is_open() => Effect::GainsAccess,
            (
                Outlook::SecondFactor { usable: old, .. },
                Outlook::SecondFactor { usable: new, .. },
            ) => {
                let is_kept = match self.factor.filter(|factor| old.contains(factor)) {
                    Some(factor) => new.contains(&factor),
                    None => !old.is_disjoint(new),
                };
                (!is_kept).then_some(Effect::NeedsOtherMethod)?
            }
            (Outlook::Waived(_), Outlook::SecondFactor { .. } | Outlook::OldServer)
            | (Outlook::OldServer, Outlook::SecondFactor { .. }) => Effect::NeedsOtherMethod,
            (Outlook::SecondFactor { .. } | Outlook::OldServer, Outlook::Waived(_)) => {
                Effect::SkipsSecondFactor
            }
            _ => return None,
        };
        Some(Impact { effect, before, after })
    }

    /// How this login would go in `state`, without what passes by itself.
    pub fn outlook(&self, state: &State, now: Timestamp) -> Option<Outlook> {
        let origin = Origin { entrance: Entrance::Proven, ..Origin::signed(self.address) };
        let situation = Situation::at(state, self.client, self.user, origin, now)?;
        // Few have any of it, and a preview asks about every user.
        let forgetful = situation
            .policy
            .remembering
            .is_some()
            .then(|| ClientPolicy { remembering: None, ..situation.policy.clone() });
        let policy = forgetful.as_ref().unwrap_or(situation.policy);
        let with_bypass = situation.user.filter(|(_, user)| user.bypass.is_some());
        let cleared = with_bypass.map(|(id, user)| (id, User { bypass: None, ..user.clone() }));
        let user = cleared.as_ref().map(|(id, user)| (*id, user)).or(situation.user);
        Some(Situation { policy, user, ..situation }.outlook())
    }
}
