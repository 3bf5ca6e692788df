//! Every way in without a second factor: the lines of the security check.
//!
//! Nothing here decides a login. Whom a line applies to comes from [`Situation`], and the matches on
//! [`Waiver`], [`Acceptance`] and the fields of [`ClientPolicy`] are exhaustive, so a new way in does not
//! compile until it has a line. `core/tests/state/login/gap.rs` compares the lines with what `apply` accepts.

use std::collections::BTreeMap;
use std::sync::Arc;

use ipnet::IpNet;

use super::policy;
use super::{Access, Origin, Situation, Waiver};
use crate::access::role::UserScope;
use crate::client::{
    Client, ClientPolicy, ExemptionScope, Exemptions, Expiring, FOR_EVER, LookupAccount, PORTAL,
    SecondFactor, built_in, network_of,
};
use crate::id::{ClientId, UserId};
use crate::login::attempt::{Acceptance, Asker, Attempt, Exemption, Verdict};
use crate::login::lockout::admission::Entrance;
use crate::persistent_map::changes;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;
use crate::user::self_service::Offer;

/// A way in without a second factor.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Gap {
    /// A rule of this client.
    Rule(ClientId, Exception),
    /// The service account at this place in the list of an LDAP client. Its binds are no attempts.
    LookupAccount(ClientId, usize),
    /// An administrator has exempted this user.
    ExemptUser(UserId, ExemptionScope),
    /// This user has a one-time bypass, or a grant that rests on one.
    Bypass(UserId),
    /// This user has a temporary access pass, or a grant that rests on one.
    AccessPass(UserId),
    /// Open invitations. They come by the thousand, so they share a line.
    Invitations,
    /// The portal lets users grant themselves a bypass.
    SelfServiceBypass,
}

/// A rule by which a client lets users in without a second factor.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Exception {
    /// It demands none.
    PasswordOnly,
    /// It demands none of this group.
    Group(Arc<str>),
    /// It trusts this network.
    TrustedNetwork(IpNet),
    /// It lets names pass that no user has.
    UnknownUsers,
    /// It exempts disabled users.
    DisabledUsers,
    /// It exempts users who have never had a device.
    Unenrolled,
    /// It exempts users whom no provider reaches.
    Undelivered,
    /// It remembers logins.
    Remembered,
    /// It remembers browsers.
    Browser,
    /// Its [old server](super::old_server) decides, and nobody here knows what that has checked.
    OldServer,
    /// Further binds share one approval: see [`crate::login::challenge::burst`].
    Burst,
}

/// One line of the check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GapLine {
    /// The way in.
    pub gap: Gap,
    /// How many users it [applies to](Gap::applies_to).
    pub users: u64,
    /// When it ends. `None`: never.
    pub until: Option<Timestamp>,
}

/// What has let an accepted login in.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Cover {
    /// A second factor, shown in this login or earlier in its session.
    SecondFactor,
    /// This gap. It may have been closed since.
    Gap(Gap),
    /// A gap that the state no longer knows.
    Forgotten,
}

impl State {
    /// The lines at `now`, as far as they concern the users within `reach`. A rule has a line even while it
    /// applies to nobody. This reads all users, so it may take a second.
    pub fn gaps(&self, reach: &UserScope, now: Timestamp) -> Vec<GapLine> {
        let users = self.users_after(None).map(|(id, user)| (id, &**user));
        let users: Vec<_> = users.filter(|(_, user)| reach.covers(Some(user))).collect();
        let mut lines = self.rule_lines(&users, now);
        for (id, client) in self.clients() {
            let accounts = client.ldap().map_or(0, |ldap| ldap.lookup_accounts.len());
            let line = |at| GapLine { gap: Gap::LookupAccount(id, at), users: 1, until: None };
            lines.extend((0..accounts).map(line));
        }
        lines.extend(users.iter().flat_map(|&(id, _)| self.personal_lines(id, now)));

        let invitations = users.iter().filter_map(|(id, _)| self.activations().of_user(*id, now));
        let last_invitation = invitations.map(|invitation| invitation.expires).max();
        for (gap, until) in [(Gap::Invitations, last_invitation), (Gap::SelfServiceBypass, None)] {
            let count = users.iter().filter(|&&user| gap.applies_to(self, Some(user), now)).count();
            lines.extend((count > 0).then_some(GapLine { gap, users: count as u64, until }));
        }
        lines
    }

    /// What covers `attempt`, by the rules and groups of this state. `None`: it has let nobody in.
    pub fn cover(&self, attempt: &Attempt) -> Option<Cover> {
        let (Asker::Client(client), Verdict::Accepted(by)) = (attempt.asker, attempt.verdict)
        else {
            return None;
        };
        let policy = || self.client(client).map(|client| &client.policy);
        let rule = |exception| Some(Gap::Rule(client, exception));
        let waived = |waiver: Option<Waiver>| Gap::of_waiver(waiver?, client, attempt.user);
        // The attempt does not say which group, network or exemption it has relied on.
        let not_demanded = || {
            let group = policy()?.override_for(self.user(attempt.user?)?);
            Some(Waiver::NotDemanded(group.map(|(group, _)| group.clone())))
        };
        let network = || network_of(&policy()?.trusted_networks, &attempt.remote);
        let exemption = || self.exemption_at(attempt.user?, (client, policy()?), attempt.time);
        let gap = match by {
            Acceptance::Passcode(_)
            | Acceptance::Approved(_)
            | Acceptance::Called(_)
            | Acceptance::Texted(_)
            | Acceptance::Replied(_)
            | Acceptance::Recovery(_)
            | Acceptance::Answered(_)
            | Acceptance::Passkey(_)
            | Acceptance::PasskeyAlone(_)
            | Acceptance::NewPin
            | Acceptance::Session => return Some(Cover::SecondFactor),
            Acceptance::FirstFactor => waived(not_demanded()),
            Acceptance::TrustedNetwork => waived(network().map(Waiver::TrustedNetwork)),
            Acceptance::Exempt(Exemption::User) => {
                waived(exemption().map(|(scope, _)| Waiver::User(scope)))
            }
            Acceptance::UnknownUser => rule(Exception::UnknownUsers),
            Acceptance::Exempt(Exemption::Disabled) => rule(Exception::DisabledUsers),
            Acceptance::Exempt(Exemption::Unenrolled) => rule(Exception::Unenrolled),
            Acceptance::Exempt(Exemption::Undelivered) => rule(Exception::Undelivered),
            Acceptance::Remembered => rule(Exception::Remembered),
            Acceptance::Browser => rule(Exception::Browser),
            Acceptance::OldServer => rule(Exception::OldServer),
            // It was waiting for the approval.
            Acceptance::Burst if self.has_no_burst_window(attempt) => {
                return Some(Cover::SecondFactor);
            }
            Acceptance::Burst => rule(Exception::Burst),
            Acceptance::Bypass => attempt.user.map(Gap::Bypass),
            Acceptance::AccessPass => attempt.user.map(Gap::AccessPass),
            Acceptance::Invited => Some(Gap::Invitations),
        };
        Some(gap.map_or(Cover::Forgotten, Cover::Gap))
    }

    fn has_no_burst_window(&self, attempt: &Attempt) -> bool {
        let client = attempt.asker.client().and_then(|id| self.client(id));
        client.and_then(Client::ldap).is_some_and(|ldap| ldap.burst_ms == 0)
    }

    /// Whether a client has a rule that lets users in without a second factor, and had not in `earlier`.
    pub(crate) fn has_new_exception(&self, earlier: &Self) -> bool {
        let exceptions = |client: Option<&Arc<Client>>| {
            client.map(|it| Exception::all_of(it, self.time)).unwrap_or_default()
        };
        let has_new = changes(&earlier.clients, &self.clients).any(|change| {
            let known = exceptions(change.before);
            exceptions(change.after).iter().any(|exception| !known.contains(exception))
        });
        has_new || self.has_new_campaign_grace(earlier)
    }

    /// The exceptions of the client `id` at `now`, with those of campaigns, and when each ends.
    pub fn exceptions_of(
        &self,
        id: ClientId,
        client: &Client,
        now: Timestamp,
    ) -> Vec<(Exception, Option<Timestamp>)> {
        let own = Exception::all_of(client, now).into_iter();
        let mut ends: BTreeMap<_, _> = own.map(|it| (it.clone(), it.end(&client.policy))).collect();
        if let Some(until) = self.campaign_grace(id, &client.policy).filter(|until| *until > now) {
            let end = ends.entry(Exception::Unenrolled).or_insert(Some(until));
            *end = end.map(|own| own.max(until));
        }
        ends.into_iter().collect()
    }

    /// All clients, with the portal even if it has no record yet. The console can have no gap.
    pub fn clients_with_portal(&self) -> impl Iterator<Item = (ClientId, &Client)> {
        let portal = self.client(PORTAL).map(|portal| (PORTAL, portal));
        self.clients().filter(|(id, _)| *id != PORTAL).chain(portal)
    }

    fn rule_lines(&self, users: &[(UserId, &User)], now: Timestamp) -> Vec<GapLine> {
        let mut lines = Vec::new();
        // Many clients share a policy, and one count serves all of them.
        let mut counted: Vec<(&Client, Vec<Exception>, Vec<u64>)> = Vec::new();
        for (id, client) in self.clients_with_portal() {
            let (exceptions, ends): (Vec<_>, Vec<_>) =
                self.exceptions_of(id, client, now).into_iter().unzip();
            if exceptions.is_empty() {
                continue;
            }
            let is_ordinary =
                built_in(id).is_none() && self.campaign_grace(id, &client.policy).is_none();
            let alike = counted.iter().find(|(other, theirs, _)| {
                is_ordinary && *theirs == exceptions && admit_alike(client, other)
            });
            let counts = match alike {
                Some((.., counts)) => counts.clone(),
                None => self.count_users(id, &exceptions, users, now),
            };
            lines.extend(exceptions.iter().zip(&counts).zip(ends).map(
                |((exception, &users), until)| GapLine {
                    gap: Gap::Rule(id, exception.clone()),
                    users,
                    until,
                },
            ));
            if is_ordinary {
                counted.push((client, exceptions, counts));
            }
        }
        lines
    }

    /// To how many of `users` each of the `exceptions` of `client` applies.
    fn count_users(
        &self,
        client: ClientId,
        exceptions: &[Exception],
        users: &[(UserId, &User)],
        now: Timestamp,
    ) -> Vec<u64> {
        let mut counts = vec![0; exceptions.len()];
        for situation in users.iter().filter_map(|&user| admitted(self, client, Some(user), now)) {
            for (exception, count) in exceptions.iter().zip(&mut counts) {
                *count += u64::from(exception.applies_in(client, &situation));
            }
        }
        counts
    }

    fn personal_lines(&self, id: UserId, now: Timestamp) -> impl Iterator<Item = GapLine> {
        let exemptions = self.exemptions_of(id).filter(move |(_, exemption)| exemption.lasts(now));
        exemptions
            .map(move |(scope, exemption)| (Gap::ExemptUser(id, scope), exemption.until))
            .chain(
                self.effective_bypass(id, now).map(|bypass| (Gap::Bypass(id), Some(bypass.until))),
            )
            .chain(self.effective_pass(id, now).map(|pass| (Gap::AccessPass(id), Some(pass.until))))
            .map(|(gap, until)| GapLine { gap, users: 1, until })
    }
}

impl Gap {
    /// Whether it is open to `user`, who may have other ways in, too. `None`: a name that no user has.
    pub fn applies_to(&self, state: &State, user: Option<(UserId, &User)>, now: Timestamp) -> bool {
        let id = user.map(|(id, _)| id);
        match self {
            Self::Rule(client, exception) => admitted(state, *client, user, now)
                .is_some_and(|situation| exception.applies_in(*client, &situation)),
            Self::LookupAccount(..) => {
                id.is_some_and(|id| self.lookup_account(state) == Some(&LookupAccount::User(id)))
            }
            Self::ExemptUser(own, _) | Self::Bypass(own) | Self::AccessPass(own) => {
                id == Some(*own)
            }
            Self::Invitations => id.is_some_and(|id| state.activations().invites(id, now)),
            Self::SelfServiceBypass => user.is_some_and(|(_, user)| {
                state.settings.offers(user).contains(&Offer::Bypass)
                    && state.settings.is_portal_open(user)
            }),
        }
    }

    /// The user, if it is about one.
    pub fn user(&self) -> Option<UserId> {
        match *self {
            Self::ExemptUser(user, _) | Self::Bypass(user) | Self::AccessPass(user) => Some(user),
            Self::Rule(..)
            | Self::LookupAccount(..)
            | Self::Invitations
            | Self::SelfServiceBypass => None,
        }
    }

    /// The service account, if it is about one.
    pub fn lookup_account<'a>(&self, state: &'a State) -> Option<&'a LookupAccount> {
        let Self::LookupAccount(client, at) = *self else { return None };
        state.client(client)?.ldap()?.lookup_accounts.get(at)
    }

    /// The gap by which `user` has `waiver` at `client`.
    fn of_waiver(waiver: Waiver, client: ClientId, user: Option<UserId>) -> Option<Self> {
        let exception = match waiver {
            Waiver::UnknownUser => Exception::UnknownUsers,
            Waiver::NotDemanded(None) => Exception::PasswordOnly,
            Waiver::NotDemanded(Some(group)) => Exception::Group(group),
            Waiver::TrustedNetwork(network) => Exception::TrustedNetwork(network),
            Waiver::Remembered => Exception::Remembered,
            Waiver::Browser(_) => Exception::Browser,
            Waiver::Disabled => Exception::DisabledUsers,
            Waiver::Unenrolled => Exception::Unenrolled,
            Waiver::OutOfReach => Exception::Undelivered,
            Waiver::User(scope) => return Some(Self::ExemptUser(user?, scope)),
            Waiver::Bypass(_) => return user.map(Self::Bypass),
        };
        Some(Self::Rule(client, exception))
    }
}

impl Exception {
    /// Those that `client` has at `now`.
    fn all_of(client: &Client, now: Timestamp) -> Vec<Self> {
        let ClientPolicy {
            require_user_match,
            second_factor,
            second_factor_of,
            trusted_networks,
            remembering,
            exemptions: Exemptions { disabled, undelivered, unenrolled_until },
            remember_browser_ms,
            old_server,
            // None of these lets anybody in without a second factor.
            first_factor: _,
            passcode_input: _,
            application: _,
            number_matching: _,
            passkey_alone: _,
            catalogue_entry: _,
            address_attribute: _,
            eap: _,
            allowed_groups: _,
            denied_networks: _,
            expiries: _,
            shared: _,
            passkeys: _,
            disconnect: _,
        } = &client.policy;
        let groups = second_factor_of.iter().filter(|(_, demand)| *demand == SecondFactor::None);
        let switches = [
            (*second_factor == SecondFactor::None).then_some(Self::PasswordOnly),
            (!require_user_match && client.allowed_groups().is_empty())
                .then_some(Self::UnknownUsers),
            disabled.then_some(Self::DisabledUsers),
            unenrolled_until.map(|_| Self::Unenrolled),
            undelivered.then_some(Self::Undelivered),
            remembering.map(|_| Self::Remembered),
            (*remember_browser_ms > 0).then_some(Self::Browser),
            old_server.filter(|old| old.is_asked(now)).map(|_| Self::OldServer),
            client.ldap().filter(|ldap| ldap.burst_ms > 0).map(|_| Self::Burst),
        ];
        let mut all: Vec<_> = groups
            .map(|(group, _)| Self::Group(group.clone()))
            .chain(trusted_networks.iter().copied().map(Self::TrustedNetwork))
            .chain(switches.into_iter().flatten())
            .filter(|exception| exception.end(&client.policy).is_none_or(|end| end > now))
            .collect();
        all.sort_unstable();
        all.dedup();
        all
    }

    /// When it ends under `policy`. `None`: never.
    fn end(&self, policy: &ClientPolicy) -> Option<Timestamp> {
        let expiring = match self {
            Self::PasswordOnly => Expiring::PasswordOnly,
            Self::Group(group) => Expiring::Group(group.clone()),
            Self::TrustedNetwork(network) => Expiring::TrustedNetwork(*network),
            Self::UnknownUsers => Expiring::UnknownUsers,
            Self::DisabledUsers => Expiring::DisabledUsers,
            Self::Undelivered => Expiring::Undelivered,
            Self::Unenrolled => {
                return policy.exemptions.unenrolled_until.filter(|until| *until < FOR_EVER);
            }
            Self::OldServer => return policy.old_server?.until,
            Self::Remembered | Self::Browser | Self::Burst => return None,
        };
        policy.rules().end_of(&expiring)
    }

    /// Whether it is open to somebody whom `client` has [`admitted`].
    fn applies_in(&self, client: ClientId, situation: &Situation<'_>) -> bool {
        let Situation { state, policy, user, .. } = *situation;
        let Some((id, user)) = user else { return *self == Self::UnknownUsers };
        let is_this = |waiver: Waiver| {
            let gap = Gap::of_waiver(waiver, client, Some(id));
            matches!(gap, Some(Gap::Rule(_, exception)) if exception == *self)
        };
        match self {
            Self::UnknownUsers => false,
            Self::PasswordOnly | Self::Group(_) => match situation.decide() {
                Access::Waived(waiver) => is_this(waiver),
                Access::Denied(_) | Access::SecondFactor { .. } => false,
            },
            Self::DisabledUsers | Self::Unenrolled => situation.waivers().any(is_this),
            // The others depend on what the state does not know: where the user will be, whether a
            // provider will fail, and when the user will sign in. They count for all whom they can help.
            Self::TrustedNetwork(_) => true,
            Self::Undelivered => policy::needs_provider(state, user, Some(policy)),
            Self::Remembered | Self::Browser | Self::Burst => {
                user.has_enrolled && *policy.second_factor_for(user) != SecondFactor::None
            }
            Self::OldServer => {
                state.may_use_old_server(user, user.name.as_str())
                    || user.names.iter().any(|it| state.may_use_old_server(user, &it.to_string()))
            }
        }
    }
}

/// The situation of `user` at `client`, unless the client refuses the user. A lock passes by itself, and a
/// denied network can be left, so neither counts.
fn admitted<'a>(
    state: &'a State,
    client: ClientId,
    user: Option<(UserId, &'a User)>,
    now: Timestamp,
) -> Option<Situation<'a>> {
    let origin = Origin { entrance: Entrance::Proven, ..Origin::signed("") };
    let situation = Situation { user, ..Situation::at(state, client, None, origin, now)? };
    (!situation.is_outsider() && situation.early_denial().is_none()).then_some(situation)
}

/// Whether the same exceptions apply to the same users at both clients.
fn admit_alike(one: &Client, other: &Client) -> bool {
    one.allowed_groups() == other.allowed_groups() && one.policy.rules() == other.policy.rules()
}
