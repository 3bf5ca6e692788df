//! Whether a change has turned MFA off for somebody, or keeps it off for longer.
//!
//! This compares the states before and after, so it does not matter which command has made the change.
//! Remembered sign-ins, bypasses and access passes do not count: each follows a second factor, or ends soon.

use std::collections::BTreeSet;
use std::sync::Arc;

use ipnet::IpNet;

use super::gap::Exception;
use crate::client::index::ClientKey;
use crate::client::{Client, ClientKind, ClientPolicy, ExemptionScope, SecondFactor};
use crate::id::{ClientId, GroupId, UserId};
use crate::persistent_map::changes;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;

/// What decides whether one user needs MFA. It spares a change of a user the copy of the whole state.
pub(crate) struct UserBaseline {
    id: UserId,
    /// `None`: the user is new.
    user: Option<Arc<User>>,
    exemptions: Vec<(ExemptionScope, Option<Timestamp>)>,
}

/// A group under any name. A policy of an earlier release may name one that does not exist.
#[derive(PartialEq)]
enum GroupKey<'a> {
    Id(GroupId),
    Unknown(&'a str),
}

/// An exception of one application, in the state that has it.
struct Rule<'a> {
    state: &'a State,
    policy: &'a ClientPolicy,
    exception: Exception,
    until: Option<Timestamp>,
}

impl State {
    /// Whether somebody needs no MFA who did in the state `earlier`, now or at a later time.
    pub(crate) fn has_turned_mfa_off(&self, earlier: &Self) -> bool {
        let users = changes(&earlier.users, &self.users).map(|change| *change.key);
        let exempt = changes(&earlier.user_exemptions, &self.user_exemptions).map(|it| it.key.0);
        changes(&earlier.clients, &self.clients).any(|it| self.opens_client(earlier, *it.key))
            || self.has_new_campaign_grace(earlier)
            || users
                .chain(exempt)
                .any(|id| self.has_turned_mfa_off_for(&earlier.user_baseline(id), earlier))
    }

    /// What [`Self::has_turned_mfa_off_for`] compares with.
    pub(crate) fn user_baseline(&self, id: UserId) -> UserBaseline {
        let user = self.user(id).cloned();
        let exemptions = self.exemptions_of(id).map(|(scope, it)| (scope, it.until)).collect();
        UserBaseline { id, user, exemptions }
    }

    /// The same for one user, who was `old` under the policies of `earlier`.
    pub(crate) fn has_turned_mfa_off_for(&self, old: &UserBaseline, earlier: &Self) -> bool {
        let Some(user) = self.user(old.id) else { return false };
        let is_exempt_longer = self.exemptions_of(old.id).any(|(scope, new)| {
            let mut known = old.exemptions.iter().filter(|(other, _)| *other == scope);
            new.lasts(self.time) && !known.any(|(_, until)| lasts_as_long(*until, new.until))
        });
        if is_exempt_longer {
            return true;
        }
        let old = old.user.as_deref();
        let mut clients = group_moves(old, user).into_iter().flat_map(|key| self.clients_with(key));
        clients.any(|(id, client)| {
            takes_password_alone(client, Some(user))
                && earlier.client(id).is_some_and(|it| !takes_password_alone(it, old))
        })
    }

    fn opens_client(&self, earlier: &Self, id: ClientId) -> bool {
        let Some(new) = self.client(id) else { return false };
        let rules = self.rules_without_mfa(id, new, self.time);
        let Some(old) = earlier.client(id) else { return !rules.is_empty() };
        let old_rules = earlier.rules_without_mfa(id, old, self.time);
        let is_open_to_more =
            || admits_more((earlier, old), (self, new)) || has_wider_addresses(old, new);
        rules.iter().any(|rule| !old_rules.iter().any(|known| known.covers(rule)))
            || (new.policy.has_password_only_rule() && is_open_to_more())
            || (new.policy.shared != old.policy.shared && self.has_exempt_users(&new.policy))
    }

    fn rules_without_mfa<'a>(
        &'a self,
        id: ClientId,
        client: &'a Client,
        now: Timestamp,
    ) -> Vec<Rule<'a>> {
        self.exceptions_of(id, client, now)
            .into_iter()
            .filter(|(exception, _)| turns_mfa_off(exception))
            .map(|(exception, until)| Rule {
                state: self,
                policy: &client.policy,
                exception,
                until,
            })
            .collect()
    }

    fn has_exempt_users(&self, policy: &ClientPolicy) -> bool {
        let Some(shared) = policy.shared.map(ExemptionScope::Policy) else { return false };
        self.user_exemptions().any(|(_, scope, it)| scope == shared && it.lasts(self.time))
    }

    fn group_key<'a>(&self, name: &'a str) -> GroupKey<'a> {
        self.group_by_name(name).map_or(GroupKey::Unknown(name), |(id, _)| GroupKey::Id(id))
    }
}

impl Rule<'_> {
    /// Whether it lets in everybody whom `new` does, for at least as long.
    fn covers(&self, new: &Rule<'_>) -> bool {
        use Exception::{Group, PasswordOnly, TrustedNetwork, Undelivered, Unenrolled};
        let includes = match (&self.exception, &new.exception) {
            (PasswordOnly, Group(_) | TrustedNetwork(_) | Unenrolled | Undelivered) => true,
            (TrustedNetwork(whole), TrustedNetwork(part)) => whole.contains(part),
            (Group(one), Group(other)) => self.state.group_key(one) == new.state.group_key(other),
            (one, other) => one == other,
        };
        let still_excluded = new.excluded_groups();
        includes
            && lasts_as_long(self.until, new.until)
            && self.excluded_groups().iter().all(|group| still_excluded.contains(group))
    }

    /// The groups whose overrides come first, and require MFA.
    fn excluded_groups(&self) -> Vec<GroupKey<'_>> {
        let own = match &self.exception {
            Exception::PasswordOnly => None,
            Exception::Group(name) => Some(name),
            _ => return Vec::new(),
        };
        let before = self.policy.second_factor_of.iter().take_while(|(name, _)| Some(name) != own);
        before
            .filter(|(_, methods)| *methods != SecondFactor::None)
            .map(|(name, _)| self.state.group_key(name))
            .collect()
    }
}

fn turns_mfa_off(exception: &Exception) -> bool {
    match exception {
        Exception::PasswordOnly
        | Exception::Group(_)
        | Exception::TrustedNetwork(_)
        | Exception::UnknownUsers
        | Exception::DisabledUsers
        | Exception::Unenrolled
        | Exception::Undelivered
        | Exception::OldServer => true,
        Exception::Remembered | Exception::Browser | Exception::Burst => false,
    }
}

/// The keys of the applications at which the groups of the user who was `old` may have turned MFA off.
fn group_moves(old: Option<&User>, new: &User) -> Vec<ClientKey> {
    let joined = new.profile.groups.iter().filter(|group| !old.is_some_and(|it| it.is_in(group)));
    let mut keys: Vec<_> = joined.cloned().map(ClientKey::WaivedByJoining).collect();
    if let Some(old) = old {
        let left = old.profile.groups.iter().filter(|group| !new.is_in(group));
        let released = old.held_groups().iter().filter(|group| !new.held_groups().contains(group));
        keys.extend(left.chain(released).cloned().map(ClientKey::WaivedByLeaving));
    }
    keys
}

/// Whether `user` gets into the application without MFA. `None`: somebody who is in no group.
fn takes_password_alone(client: &Client, user: Option<&User>) -> bool {
    let policy = &client.policy;
    match user {
        Some(user) => {
            *policy.second_factor_for(user) == SecondFactor::None && client.is_open_to(user)
        }
        None => policy.second_factor == SecondFactor::None && client.allowed_groups().is_empty(),
    }
}

/// Whether the application takes requests or users from an address that it denied before.
fn has_wider_addresses(old: &Client, new: &Client) -> bool {
    !is_within(sender_ranges(new), sender_ranges(old))
        || !is_within(&old.policy.denied_networks, &new.policy.denied_networks)
}

fn sender_ranges(client: &Client) -> &[IpNet] {
    match &client.kind {
        ClientKind::Radius(radius) => &radius.addresses,
        ClientKind::Ldap(ldap) => &ldap.addresses,
        ClientKind::PrivacyIdea(plug_in) => &plug_in.addresses,
        ClientKind::Radsec(_) | ClientKind::Sdk | ClientKind::Adfs(_) | ClientKind::Web(_) => &[],
    }
}

/// Whether each address of `ranges` is in one of the `others`.
fn is_within(ranges: &[IpNet], others: &[IpNet]) -> bool {
    let known: BTreeSet<_> = others.iter().collect();
    let joined = IpNet::aggregate(&others.to_vec());
    ranges.iter().all(|range| known.contains(range) || joined.iter().any(|it| it.contains(range)))
}

/// Whether the application allows groups that it did not allow before.
fn admits_more((earlier, old): (&State, &Client), (state, new): (&State, &Client)) -> bool {
    let known: Vec<_> = old.allowed_groups().iter().map(|it| earlier.group_key(it)).collect();
    let groups = new.allowed_groups();
    !known.is_empty()
        && (groups.is_empty() || groups.iter().any(|it| !known.contains(&state.group_key(it))))
}

/// `None` is never.
fn lasts_as_long(one: Option<Timestamp>, other: Option<Timestamp>) -> bool {
    one.is_none_or(|one| other.is_some_and(|other| other <= one))
}
