//! Whether membership in a group makes a policy stricter or weaker. A sync must not take away the one, or
//! hand out the other, only because a group was deleted or has a familiar name.

use super::GroupUse;
use crate::campaign::Campaign;
use crate::client::{GroupFactor, SecondFactor};
use crate::factor::Factor;
use crate::id::UserId;
use crate::state::State;

impl State {
    /// Whether a user who leaves the group `name` may get a weaker policy.
    pub fn group_tightens_policy(&self, name: &str) -> bool {
        self.campaigns_of_group(name).next().is_some()
            || self.has_group_setting(name)
            || self.any_override(name, |own, other| is_weaker(other, own))
    }

    /// Whether a user who joins the group `name` may get a weaker policy.
    pub fn group_relaxes_policy(&self, name: &str) -> bool {
        // An exemption for everybody may expire, and that of the group then remains.
        let relaxes = |own: &SecondFactor, other: &SecondFactor| {
            *own == SecondFactor::None || is_weaker(own, other)
        };
        let grants_grace = |it: &Campaign| !it.grace_clients.is_empty() && it.deadline > self.time;
        self.campaigns_of_group(name).any(grants_grace)
            || self.has_group_setting(name)
            || self.any_override(name, relaxes)
    }

    /// Whether a user who joins the group `name` gets a stricter policy, and nothing else.
    pub fn joining_only_restricts(&self, name: &str) -> bool {
        let gives_access = self.uses_of_group(name).iter().any(|place| {
            matches!(place, GroupUse::Allowed(_) | GroupUse::ReplyRule(_) | GroupUse::Deputy(_))
        });
        self.is_strict_group(name) && !gives_access
    }

    /// Whether a `user` who leaves the group `name` gets a weaker policy, and loses no application.
    pub(crate) fn leaving_only_relaxes(&self, user: UserId, name: &str) -> bool {
        let Some(user) = self.user(user) else { return false };
        let loses_application = self.clients().any(|(_, client)| {
            let admitting = client.allowed_groups().iter().filter(|group| user.is_in(group));
            admitting.map(|group| &**group).eq([name])
        });
        self.is_strict_group(name) && !loses_application
    }

    fn is_strict_group(&self, name: &str) -> bool {
        let has_role = self.group_by_name(name).is_some_and(|(_, group)| !group.grants.is_empty());
        self.group_tightens_policy(name) && !self.group_relaxes_policy(name) && !has_role
    }

    fn campaigns_of_group(&self, name: &str) -> impl Iterator<Item = &Campaign> {
        let all = self.campaigns().map(|(_, campaign)| &**campaign);
        all.filter(move |campaign| campaign.groups.iter().any(|group| **group == *name))
    }

    /// Settings have no order of strictness, so one for a group may work either way.
    fn has_group_setting(&self, name: &str) -> bool {
        self.settings.by_group().any(|(_, group)| group == name)
    }

    /// Whether `compare` holds for an override of the group `name`, and a rule that it takes precedence over.
    fn any_override(
        &self,
        name: &str,
        compare: impl Fn(&SecondFactor, &SecondFactor) -> bool,
    ) -> bool {
        let holds = |overrides: &[GroupFactor], default: &SecondFactor| {
            let mut rest = overrides.iter().skip_while(|(group, _)| **group != *name);
            let Some((_, own)) = rest.next() else { return false };
            rest.map(|(_, other)| other).chain([default]).any(|other| compare(own, other))
        };
        self.clients().any(|(_, it)| holds(&it.policy.second_factor_of, &it.policy.second_factor))
            || self
                .policies()
                .any(|(_, it)| holds(&it.rules.second_factor_of, &it.rules.second_factor))
    }
}

/// Whether `one` accepts something that `other` does not. No method is stronger than a passkey.
pub fn is_weaker(one: &SecondFactor, other: &SecondFactor) -> bool {
    let is_extra =
        |factor| factor != Factor::Passkey && one.allows(factor) && !other.allows(factor);
    *other != SecondFactor::None
        && (*one == SecondFactor::None || Factor::ALL.into_iter().any(is_extra))
}
