//! Effective access: translates core's verdict on a sign-in for the API. It decides nothing itself.

use std::net::IpAddr;
use std::sync::Arc;

use watchword_api::{
    self as api, AccessRule, AccessVerdict, AccessView, ApplicationAccess, UserAccessQuery,
};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::access::permission::Permission;
use watchword_core::client::{
    CONSOLE, Client, ClientPolicy, ExemptionScope, Expiring, FOR_EVER, PORTAL, SecondFactor,
};
use watchword_core::factor::Factor;
use watchword_core::id::ClientId;
use watchword_core::login::access::{Denial, Origin, Situation, Waiver};
use watchword_core::login::attempt::Reason;
use watchword_core::login::outlook::Outlook;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use crate::client::find_client;
use crate::{Admin, AdminError, Handler};

#[compiled_here]
impl Handler<api::ShowUserAccess> for Admin {
    async fn handle(&self, op: api::ShowUserAccess) -> Result<Vec<ApplicationAccess>, AdminError> {
        let state = self.state().await?;
        let (user, _) = self.find_visible(&state, api::ShowUserAccess::NEEDS, &op.user)?;
        let UserAccessQuery { application, from } = op.query;
        let origin = Origin::signed(checked_address(from.as_deref())?);
        let mut clients: Vec<_> = match &application {
            Some(name) => vec![find_client(&state, name)?],
            None => state.clients().filter(|(id, _)| ![CONSOLE, PORTAL].contains(id)).collect(),
        };
        clients.sort_by_cached_key(|(_, client)| client.name.to_lowercase());
        let sees_settings = self.is_permitted(&state, Permission::SeeClients, None);
        let now = clock::now().max(state.time());
        let row = |(id, client): (ClientId, &Client)| -> Result<_, AdminError> {
            let situation = Situation::at(&state, id, Some(user), origin, now);
            let situation = situation.ok_or(Refusal::ClientUnknown)?;
            let mut access = personal_view(&situation, client);
            // A help desk learns why a user is denied, but not how networks and policies are set up.
            if !sees_settings {
                (access.network, access.policy) = (None, None);
            }
            Ok(ApplicationAccess { application: client.name.to_string(), access })
        };
        clients.into_iter().map(row).collect()
    }
}

/// The outlook of `situation` at `client`, with what belongs to its user: ends, locks and the guess budget.
fn personal_view(situation: &Situation<'_>, client: &Client) -> AccessView {
    let mut outlook = situation.outlook();
    let was_open = outlook.is_open();
    drop_barred_methods(situation, &mut outlook);
    let mut view = access_view(situation.state, client, &outlook);
    view.until = view.until.or(personal_end(situation, &outlook).map(rfc3339));
    if was_open && !outlook.is_open() {
        (view.rule, view.policy) = (AccessRule::GuessBudgetSpent, None);
        (view.groups, view.allowed_methods) = Default::default();
    }
    if let Some(until) = end_of_closure(situation, &outlook) {
        (view.rule, view.until) = (AccessRule::UnfamiliarLocation, Some(rfc3339(until)));
    }
    view
}

/// Leaves out the methods that have stopped working with the user's guess budget.
fn drop_barred_methods(situation: &Situation<'_>, outlook: &mut Outlook) {
    let Situation { state, user, .. } = *situation;
    if let (Some((id, user)), Outlook::SecondFactor { usable, .. }) = (user, outlook)
        && state.is_budget_spent(id)
    {
        let devices = state.devices_of(user).map(|(_, device)| device);
        let working = devices.flat_map(|device| device.token.iter().chain([device]));
        let working: Vec<_> =
            working.filter(|it| !it.needs_guess_budget()).map(|it| it.factor()).collect();
        usable.retain(|factor| working.contains(factor));
    }
}

/// Until when the user is denied, if that is only because the location is unfamiliar.
fn end_of_closure(situation: &Situation<'_>, outlook: &Outlook) -> Option<Timestamp> {
    let Situation { state, user, now, .. } = *situation;
    let lockout = &user?.1.password_lockout;
    let is_closed = matches!(outlook, Outlook::Denied(Denial::Account(Reason::PasswordLocked)))
        && lockout.locked_until(now).is_none();
    lockout.closed_until(now, state.settings().password_limits()).filter(|_| is_closed)
}

/// An outlook at `client`, with the part of its settings that decides. It has no end that belongs to the
/// user, such as that of a bypass.
pub(crate) fn access_view(state: &State, client: &Client, outlook: &Outlook) -> AccessView {
    let policy = &client.policy;
    let mut view = AccessView {
        verdict: AccessVerdict::Denied,
        rule: rule_of(outlook),
        groups: Vec::new(),
        network: None,
        policy: None,
        until: None,
        methods: Vec::new(),
        allowed_methods: Vec::new(),
    };
    match outlook {
        Outlook::Denied(Denial::Network(network)) => view.network = Some(network.to_string()),
        Outlook::Denied(Denial::NotInGroup) => view.groups = texts(client.allowed_groups().iter()),
        Outlook::Denied(Denial::UnknownUser | Denial::Account(_)) => {}
        Outlook::OldServer => view.verdict = AccessVerdict::OldServer,
        Outlook::Waived(waiver) => {
            view.verdict = AccessVerdict::PasswordOnly;
            view.until = end_in_policy(policy, waiver).map(rfc3339);
            if let Waiver::NotDemanded(group) = waiver {
                view.groups = texts(group.iter());
            }
            if let Waiver::TrustedNetwork(network) = waiver {
                view.network = Some(network.to_string());
            }
        }
        Outlook::SecondFactor { group, usable } => {
            let is_open = outlook.is_open();
            view.verdict =
                if is_open { AccessVerdict::SecondFactor } else { AccessVerdict::NoMethod };
            view.groups = texts(group.iter());
            view.methods = names(usable.iter());
            view.allowed_methods = allowed_methods(policy, group.as_ref());
        }
    }
    let shared = policy.shared.filter(|_| is_from_policy(outlook));
    view.policy = shared.and_then(|id| state.policy(id)).map(|shared| shared.name.to_string());
    view
}

fn rule_of(outlook: &Outlook) -> AccessRule {
    match outlook {
        Outlook::Denied(denial) => match denial {
            Denial::Network(_) => AccessRule::NetworkDenied,
            Denial::UnknownUser => AccessRule::UnknownUser,
            Denial::NotInGroup => AccessRule::NotInGroup,
            Denial::Account(Reason::UserDisabled) => AccessRule::UserDisabled,
            Denial::Account(Reason::UserBlocked) => AccessRule::UserBlocked,
            Denial::Account(Reason::AccountEnded) => AccessRule::EndDatePassed,
            Denial::Account(Reason::Inactive) => AccessRule::UserInactive,
            Denial::Account(Reason::PasswordLocked | Reason::PasscodeLocked) => {
                AccessRule::UserLocked
            }
            Denial::Account(_) => AccessRule::Other,
        },
        Outlook::OldServer => AccessRule::OldServer,
        Outlook::SecondFactor { group: None, .. } => AccessRule::AllUsers,
        Outlook::SecondFactor { group: Some(_), .. } => AccessRule::GroupOverride,
        Outlook::Waived(waiver) => match waiver {
            Waiver::NotDemanded(None) => AccessRule::AllUsers,
            Waiver::NotDemanded(Some(_)) => AccessRule::GroupOverride,
            Waiver::UnknownUser => AccessRule::UnknownUserAllowed,
            Waiver::TrustedNetwork(_) => AccessRule::TrustedNetwork,
            Waiver::Remembered => AccessRule::RememberedSignIn,
            Waiver::Browser(_) => AccessRule::RememberedBrowser,
            Waiver::Disabled => AccessRule::DisabledUserAllowed,
            Waiver::Unenrolled => AccessRule::UnenrolledUserAllowed,
            Waiver::User(_) => AccessRule::UserExempt,
            Waiver::OutOfReach => AccessRule::DeliveryFailureAllowed,
            Waiver::Bypass(_) => AccessRule::Bypass,
        },
    }
}

/// Whether the rule is one that applications can share. The others belong to the user or the application.
fn is_from_policy(outlook: &Outlook) -> bool {
    match outlook {
        Outlook::Denied(denial) => matches!(denial, Denial::Network(_)),
        Outlook::Waived(Waiver::Bypass(_) | Waiver::User(ExemptionScope::Client(_)))
        | Outlook::OldServer => false,
        Outlook::Waived(_) | Outlook::SecondFactor { .. } => true,
    }
}

/// When the exemption of `policy` expires that gives `waiver`.
fn end_in_policy(policy: &ClientPolicy, waiver: &Waiver) -> Option<Timestamp> {
    let exemption = match waiver {
        Waiver::NotDemanded(None) => Expiring::PasswordOnly,
        Waiver::NotDemanded(Some(group)) => Expiring::Group(group.clone()),
        Waiver::TrustedNetwork(network) => Expiring::TrustedNetwork(*network),
        Waiver::UnknownUser => Expiring::UnknownUsers,
        Waiver::Disabled => Expiring::DisabledUsers,
        Waiver::OutOfReach => Expiring::Undelivered,
        Waiver::Unenrolled => {
            return policy.exemptions.unenrolled_until.filter(|until| *until < FOR_EVER);
        }
        Waiver::Remembered | Waiver::Browser(_) | Waiver::User(_) | Waiver::Bypass(_) => {
            return None;
        }
    };
    policy.rules().end_of(&exemption)
}

/// The end of the user's account, exemption or bypass, if that is what decides.
fn personal_end(situation: &Situation<'_>, outlook: &Outlook) -> Option<Timestamp> {
    let Situation { state, client, policy, user, now, .. } = *situation;
    let (id, user) = user?;
    match outlook {
        Outlook::Denied(Denial::Account(Reason::AccountEnded)) => user.end_date(),
        Outlook::Waived(Waiver::User(_)) => state.exemption_at(id, (client?, policy), now)?.1.until,
        Outlook::Waived(Waiver::Bypass(_)) => Some(user.bypass_at(now)?.until),
        _ => None,
    }
}

/// The methods to which the override for `group` is limited, or the rule for all users.
fn allowed_methods(policy: &ClientPolicy, group: Option<&Arc<str>>) -> Vec<String> {
    let found = policy.second_factor_of.iter().find(|(name, _)| Some(name) == group);
    match found.map_or(&policy.second_factor, |(_, allowed)| allowed) {
        SecondFactor::Only(factors) => {
            names(Factor::ALL.iter().filter(|factor| factors.contains(factor)))
        }
        SecondFactor::Any | SecondFactor::None => Vec::new(),
    }
}

/// The address, or an empty text. A mistyped one would match no network, and give a wrong answer.
fn checked_address(from: Option<&str>) -> Result<&str, AdminError> {
    let address = from.unwrap_or_default().trim();
    if address.is_empty() || address.parse::<IpAddr>().is_ok() {
        return Ok(address);
    }
    let reason = format!("invalid IP address {address:?}; enter one address, such as 192.0.2.7");
    Err(AdminError::field("from", reason))
}

fn names<'a>(factors: impl Iterator<Item = &'a Factor>) -> Vec<String> {
    factors.map(|factor| factor.name().to_owned()).collect()
}

fn texts<'a>(groups: impl Iterator<Item = &'a Arc<str>>) -> Vec<String> {
    groups.map(ToString::to_string).collect()
}
