//! Who may use a client, and with what: [`Situation::decide`] is the one function that says it.
//!
//! The node that handles a request calls it, to know what to ask for. `apply` checks the node's claim with
//! the same parts. Each later use of a grant calls it with the grant's [evidence].
//! Administrators call it for the [outlook] of a sign-in, and the [impact] of a change.
//! It looks at no password or passcode, and changes nothing.

pub mod evidence;
pub mod front;
pub mod gap;
pub mod impact;
pub mod old_server;
pub mod outlook;
pub mod password_source;
pub mod policy;
pub(crate) mod requirement;
pub mod usable_method;
pub(crate) mod widening;

use std::sync::Arc;

use ipnet::IpNet;

use self::evidence::Evidence;
use super::attempt::{Asker, Exemption, Reason};
use super::lockout::admission::{Approach, Entrance};
use super::memory::remembered_browser::BrowserDigest;
use crate::client::{ClientKind, ClientPolicy, ExemptionScope, SecondFactor, network_of};
use crate::command::Proof;
use crate::id::{ClientId, UserId};
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;

/// A user at a client, from somewhere, at a time.
#[derive(Clone, Copy)]
pub struct Situation<'a> {
    /// The state.
    pub state: &'a State,
    /// Who asks.
    pub asker: Asker,
    /// The client whose rules apply: that of `asker`, or the one that an administrator tests.
    pub client: Option<ClientId>,
    /// Its policy for this request.
    pub policy: &'a ClientPolicy,
    /// The user. `None`: nobody has the name.
    pub user: Option<(UserId, &'a User)>,
    /// Where the request comes from.
    pub origin: Origin<'a>,
    /// The time.
    pub now: Timestamp,
}

/// Where a request comes from, and how far that can be trusted.
#[derive(Clone, Copy, Debug)]
pub struct Origin<'a> {
    /// The user's address, as the client says.
    pub address: &'a str,
    /// Whether the client has signed the address.
    pub is_signed: bool,
    /// Whether nobody on the path can have changed the user's name.
    pub is_name_authentic: bool,
    /// The secrets under which the user's browser may be remembered.
    pub browsers: &'a [BrowserDigest],
    /// What the request shows before its first factor.
    pub entrance: Entrance,
    /// The earlier sign-in, if the request uses a grant. No lock applies to that.
    pub evidence: Option<&'a Evidence>,
}

impl<'a> Origin<'a> {
    /// A signed request from this address, without a remembered browser.
    pub fn signed(address: &'a str) -> Self {
        Self {
            address,
            is_signed: true,
            is_name_authentic: true,
            browsers: &[],
            entrance: Entrance::Password,
            evidence: None,
        }
    }

    /// The address, if it can be trusted.
    pub fn place(&self) -> Option<&'a str> {
        policy::place(self.address, self.is_signed)
    }
}

/// The verdict, with the rule that gives it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Access {
    /// The user cannot get in.
    Denied(Denial),
    /// The first factor is enough.
    Waived(Waiver),
    /// The user must show a second factor.
    SecondFactor {
        /// The group whose override applies. `None`: the policy's rule for everybody does.
        group: Option<Arc<str>>,
        /// The factors that count.
        allowed: SecondFactor,
    },
}

/// The rule that keeps a user out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Denial {
    /// The policy denies this network.
    Network(IpNet),
    /// Nobody has the name.
    UnknownUser,
    /// The account is disabled, blocked, locked or has ended.
    Account(Reason),
    /// The user is in none of the groups that may use the client. Only somebody who has shown the right
    /// password may learn this, and a wrong one must count as it does for members.
    NotInGroup,
}

/// The rule by which the first factor is enough.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Waiver {
    /// The client lets names pass that no user has.
    UnknownUser,
    /// The policy demands no second factor, of this group or of anybody.
    NotDemanded(Option<Arc<str>>),
    /// The user comes from this trusted network.
    TrustedNetwork(IpNet),
    /// The user has shown both factors recently.
    Remembered,
    /// The user's browser is remembered under this secret.
    Browser(BrowserDigest),
    /// The policy exempts disabled users.
    Disabled,
    /// The policy or a campaign exempts users who have never had a device.
    Unenrolled,
    /// An administrator has exempted this user.
    User(ExemptionScope),
    /// The policy exempts users whom no provider reaches. Only [`Situation::outlook`] says this: a login
    /// first tries to reach the user.
    OutOfReach,
    /// The user has the one-time bypass with this revision.
    Bypass(u64),
}

impl<'a> Situation<'a> {
    /// A login at `client`, under the policy that `state` has for it. `None`: there is no such client or user.
    pub fn at(
        state: &'a State,
        client: ClientId,
        user: Option<UserId>,
        origin: Origin<'a>,
        now: Timestamp,
    ) -> Option<Self> {
        let user = match user {
            Some(id) => Some((id, &**state.user(id)?)),
            None => None,
        };
        let application = state.client(client)?;
        // A bind does not name its user's address, so it is never from a trusted or familiar one.
        let is_signed = origin.is_signed && !matches!(application.kind, ClientKind::Ldap(_));
        Some(Self {
            state,
            asker: Asker::Client(client),
            client: Some(client),
            policy: &application.policy,
            user,
            origin: Origin { is_signed, ..origin },
            now,
        })
    }

    /// Decides what the user must show. Each rule wins over those after it:
    ///
    /// 1. a denied network,
    /// 2. the state of the account,
    /// 3. the groups that may use the client,
    /// 4. the first override for one of the user's groups, or else the rule for everybody,
    /// 5. what replaces a second factor that is demanded.
    pub fn decide(&self) -> Access {
        if let Some(denial) = self.early_denial() {
            return Access::Denied(denial);
        }
        let Some((_, user)) = self.user else { return Access::Waived(Waiver::UnknownUser) };
        if self.is_outsider() {
            return Access::Denied(Denial::NotInGroup);
        }
        let (group, allowed) = match self.policy.override_for(user) {
            Some((group, allowed)) => (Some(group.clone()), allowed),
            None => (None, &self.policy.second_factor),
        };
        if *allowed == SecondFactor::None {
            return Access::Waived(Waiver::NotDemanded(group));
        }
        match self.waivers().next() {
            Some(waiver) => Access::Waived(waiver),
            None => Access::SecondFactor { group, allowed: allowed.clone() },
        }
    }

    /// The first two rules. They refuse a login before its password is checked.
    pub fn early_denial(&self) -> Option<Denial> {
        if let Some(network) = self.policy.denies(self.origin.address) {
            return Some(Denial::Network(network));
        }
        let Some(user) = self.user else {
            // Somebody who is no user is in no group.
            let passes = !self.policy.require_user_match && self.allowed_groups().is_empty();
            return (!passes).then_some(Denial::UnknownUser);
        };
        let approach = Approach::new(self.asker, self.policy, self.origin);
        self.state.admit(approach, user, self.now).err().map(Denial::Account)
    }

    /// The third rule: whether the client is limited to groups, and the user is in none of them.
    pub fn is_outsider(&self) -> bool {
        let client = self.client.and_then(|id| self.state.client(id));
        client.is_some_and(|client| match self.user {
            Some((_, user)) => !client.is_open_to(user),
            None => !client.allowed_groups().is_empty(),
        })
    }

    /// The fifth rule: everything that replaces the second factor, the preferred one first. A bypass comes last,
    /// because it is used up.
    pub fn waivers(&self) -> impl Iterator<Item = Waiver> + use<> {
        let user = self.user.filter(|_| !policy::needs_second(self.state, self.asker));
        let place = self.origin.place();
        let trusted = user.and(place).and_then(|it| network_of(&self.policy.trusted_networks, it));
        let personal = user.filter(|_| self.origin.is_name_authentic);
        let personal = personal.map(|(id, user)| self.personal_waivers(id, user, place));
        trusted
            .map(Waiver::TrustedNetwork)
            .into_iter()
            .chain(personal.into_iter().flatten().flatten())
    }

    /// Whether the login of the user, under the name `presented`, goes to the client's old server. That of an
    /// outsider never does: the server would call the user's phone.
    pub fn is_for_old_server(&self, presented: &str) -> bool {
        let Some((old, (id, user))) = self.policy.old_server.zip(self.user) else { return false };
        // These are ways in that an administrator has given to the user here.
        let stays_here = *self.policy.second_factor_for(user) == SecondFactor::None
            || user.bypass_at(self.now).is_some()
            || self.state.access_pass(id, self.now).is_some()
            || self.user_exemption(id).is_some()
            || policy::is_invited(self.state, self.asker, id, self.now);
        old.is_asked(self.now)
            && !self.state.is_under_review()
            && self.state.may_use_old_server(user, presented)
            && !stays_here
            && !self.is_outsider()
    }

    /// The groups whose users may log in. Empty: everybody may.
    pub fn allowed_groups(&self) -> &[Arc<str>] {
        self.client.and_then(|id| self.state.client(id)).map_or(&[], |it| it.allowed_groups())
    }

    fn personal_waivers(
        &self,
        id: UserId,
        user: &User,
        place: Option<&str>,
    ) -> [Option<Waiver>; 6] {
        let Self { state, asker, policy, now, .. } = *self;
        let client = if let Asker::Client(client) = asker { Some(client) } else { None };
        let is_remembered =
            client.is_some_and(|it| policy::remembers(state, now, policy, id, it, place));
        let browser = self.origin.browsers.iter().find(|digest| {
            client.is_some_and(|client| state.remembers_browser((id, client), digest, now))
        });
        let exemptions = state.exemptions_for(self.client, policy, user);
        let exempts = |reason| policy::exempts(Some(&exemptions), user, now, reason);
        let is_unenrolled = (exempts(Exemption::Unenrolled)
            || state.is_enrolment_network(asker, user, place))
            && !policy::needs_portal_code(state, asker, id, now);
        [
            is_remembered.then_some(Waiver::Remembered),
            browser.copied().map(Waiver::Browser),
            exempts(Exemption::Disabled).then_some(Waiver::Disabled),
            self.user_exemption(id).map(Waiver::User),
            is_unenrolled.then_some(Waiver::Unenrolled),
            state.bypass_under(policy, user, now).map(|bypass| Waiver::Bypass(bypass.revision)),
        ]
    }

    pub(super) fn user_exemption(&self, user: UserId) -> Option<ExemptionScope> {
        let client = self.client?;
        self.state.exemption_at(user, (client, self.policy), self.now).map(|(scope, _)| scope)
    }
}

impl Denial {
    /// The reason that the history has for it.
    pub fn reason(self) -> Reason {
        match self {
            Self::Network(_) => Reason::NetworkDenied,
            Self::UnknownUser => Reason::UserUnknown,
            Self::Account(reason) => reason,
            Self::NotInGroup => Reason::NotInGroup,
        }
    }
}

impl Waiver {
    /// What a node claims for it.
    pub fn proof(&self) -> Proof {
        match *self {
            Self::UnknownUser => Proof::UnknownUser,
            Self::NotDemanded(_) => Proof::NotDemanded,
            Self::TrustedNetwork(_) => Proof::TrustedNetwork,
            Self::Remembered => Proof::Remembered,
            Self::Browser(digest) => Proof::Browser { digest },
            Self::Disabled => Proof::Exempt(Exemption::Disabled),
            Self::Unenrolled => Proof::Exempt(Exemption::Unenrolled),
            Self::User(_) => Proof::Exempt(Exemption::User),
            Self::OutOfReach => Proof::OutOfReach,
            Self::Bypass(revision) => Proof::Bypass { revision },
        }
    }
}
