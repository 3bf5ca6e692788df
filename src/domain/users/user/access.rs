//! Effective access: translates core's verdict on a sign-in for the API. It decides nothing itself.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use watchword_admin_kit::find::find_client;
use watchword_admin_kit::search::user_flag::covers;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, AccessRule, AccessVerdict, AccessView, ApplicationAccess, UserAccessQuery,
};
use watchword_auth::look_up_accounts;
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::access::permission::Permission;
use watchword_core::client::{
    CONSOLE, Client, ClientPolicy, ExemptionScope, Expiring, FOR_EVER, PORTAL, SecondFactor,
};
use watchword_core::command::Checkpoint;
use watchword_core::factor::Factor;
use watchword_core::login::access::outlook::{Choices, Doubt, IssuedCode, Outlook};
use watchword_core::login::access::password_source::{Accounts, PasswordObstacle};
use watchword_core::login::access::usable_method::Obstacle;
use watchword_core::login::access::{Denial, Origin, Situation, Waiver};
use watchword_core::login::attempt::Reason;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use crate::Users;

/// How long directories get to look the user up. The user's page waits for that.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);

#[compiled_here]
impl Handler<api::ShowUserAccess> for Users {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::ShowUserAccess,
    ) -> Result<Vec<ApplicationAccess>> {
        let mut state = caller.state().await?;
        let now = clock::now().max(state.time());
        // Only the next entry removes them from their policies.
        if state.has_expired_exemptions(now) {
            state = state.foresee(now, Checkpoint.into())?;
        }
        let (user, record) = caller.find_visible(&state, api::ShowUserAccess::NEEDS, &op.user)?;
        let reach = state.reach(&caller.context.actor, api::ShowUserAccess::NEEDS)?;
        let UserAccessQuery { application, from } = op.query;
        let origin = Origin::signed(checked_address(from.as_deref())?);
        let mut clients: Vec<_> = match &application {
            Some(name) => vec![find_client(&state, name)?],
            None => state.clients().filter(|(id, _)| ![CONSOLE, PORTAL].contains(id)).collect(),
        };
        clients.sort_by_cached_key(|(_, client)| client.name.to_lowercase());
        let sees_settings = caller.is_permitted(&state, Permission::SeeClients, None);
        let mut situations = Vec::new();
        let mut wanted = Vec::new();
        for (id, client) in clients {
            let situation = Situation::at(&state, id, Some(user), origin, now);
            let situation = situation.ok_or(Refusal::ClientUnknown)?;
            wanted.extend(situation.directories_to_search().into_iter().map(|it| (user, it)));
            situations.push((situation, client));
        }
        let directories = &caller.reach.directories;
        let accounts = look_up_accounts(directories, &state, wanted, LOOKUP_TIMEOUT).await;
        let mut rows = Vec::new();
        for (situation, client) in situations {
            let mut access = personal_view(&situation, client, &accounts);
            // A help desk learns why a user is denied, but not how networks and policies are set up.
            if !sees_settings {
                (access.network, access.policy) = (None, None);
                access
                    .groups
                    .retain(|it| record.is_in(it) || covers(&reach, &[it.as_str().into()]));
            }
            rows.push(ApplicationAccess { application: client.name.to_string(), access });
        }
        Ok(rows)
    }
}

/// The outlook of `situation` at `client`, with what belongs to its user: ends, locks and doubts.
fn personal_view(situation: &Situation<'_>, client: &Client, accounts: &Accounts) -> AccessView {
    let outlook = situation.outlook(accounts);
    let mut view = access_view(situation.state, client, &outlook);
    view.until = view.until.or(personal_end(situation, &outlook).map(rfc3339));
    if let (Outlook::Waived(Waiver::Unenrolled), Some((_, user))) = (&outlook, situation.user) {
        let exemptions = situation.state.exemptions_for(situation.client, situation.policy, user);
        view.until = exemptions.unenrolled_until.filter(|until| *until < FOR_EVER).map(rfc3339);
    }
    if let Some(until) = end_of_closure(situation, &outlook) {
        (view.rule, view.until) = (AccessRule::UnfamiliarLocation, Some(rfc3339(until)));
    }
    let Some(doubt) = situation.doubt(&outlook, accounts) else { return view };
    let rule = match doubt {
        Doubt::Directory(_) => AccessRule::AccountUnconfirmed,
        Doubt::Soap => AccessRule::NotOverSoap,
    };
    AccessView { methods: view.methods, ..bare_view(AccessVerdict::Unknown, rule) }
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
fn access_view(state: &State, client: &Client, outlook: &Outlook) -> AccessView {
    let policy = &client.policy;
    let mut view = bare_view(AccessVerdict::Denied, rule_of(outlook));
    match outlook {
        Outlook::Denied(Denial::Network(network)) => view.network = Some(network.to_string()),
        Outlook::Denied(Denial::NotInGroup) => view.groups = texts(client.allowed_groups().iter()),
        Outlook::Denied(Denial::UnknownUser | Denial::Account(_)) | Outlook::NoPassword(_) => {}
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
        Outlook::SecondFactor(choices) => {
            let is_open = outlook.is_open();
            view.verdict =
                if is_open { AccessVerdict::SecondFactor } else { AccessVerdict::NoMethod };
            view.methods = names(choices.usable.iter());
            if personal_rule(choices).is_none() {
                view.groups = texts(choices.group.iter());
                view.allowed_methods = allowed_methods(policy, choices.group.as_ref());
            }
        }
    }
    let shared = policy.shared.filter(|_| is_from_policy(outlook));
    view.policy = shared.and_then(|id| state.policy(id)).map(|shared| shared.name.to_string());
    view
}

fn bare_view(verdict: AccessVerdict, rule: AccessRule) -> AccessView {
    AccessView {
        verdict,
        rule,
        groups: Vec::new(),
        network: None,
        policy: None,
        until: None,
        methods: Vec::new(),
        allowed_methods: Vec::new(),
    }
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
        Outlook::NoPassword(obstacle) => match obstacle {
            PasswordObstacle::NoLocalPassword => AccessRule::NoLocalPassword,
            PasswordObstacle::NotInDirectory => AccessRule::NotInDirectory,
            PasswordObstacle::Mschap => AccessRule::MschapUnavailable,
            PasswordObstacle::Temporary => AccessRule::TemporaryPassword,
        },
        Outlook::SecondFactor(choices) => match (personal_rule(choices), &choices.group) {
            (Some(rule), _) => rule,
            (None, None) => AccessRule::AllUsers,
            (None, Some(_)) => AccessRule::GroupOverride,
        },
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

/// What says more than the policy's rule, for a user who has no everyday method that works.
fn personal_rule(choices: &Choices) -> Option<AccessRule> {
    if !choices.usable.is_empty() {
        return choices.has_only_recovery_codes().then_some(AccessRule::RecoveryCodesOnly);
    }
    match (choices.code, choices.obstacle) {
        (Some(IssuedCode::AccessPass), _) => Some(AccessRule::AccessPass),
        (Some(IssuedCode::Invitation), _) => Some(AccessRule::Invitation),
        (None, obstacle) => match obstacle? {
            Obstacle::NotAllowed
            | Obstacle::UsedUp
            | Obstacle::OtherPasskey
            | Obstacle::Waiting(_) => None,
            Obstacle::NotSupported => Some(AccessRule::MethodNotSupported),
            Obstacle::Campaign(_) => Some(AccessRule::CampaignDeadline),
            Obstacle::NoPublicUrl => Some(AccessRule::NoPublicUrl),
            Obstacle::NoProvider => Some(AccessRule::NoProvider),
            Obstacle::GuessBudget => Some(AccessRule::GuessBudgetSpent),
            Obstacle::PinExpired => Some(AccessRule::PinExpired),
        },
    }
}

/// Whether the rule is one that applications can share. The others belong to the user or the application.
fn is_from_policy(outlook: &Outlook) -> bool {
    match outlook {
        Outlook::Denied(denial) => matches!(denial, Denial::Network(_)),
        Outlook::Waived(Waiver::Bypass(_) | Waiver::User(ExemptionScope::Client(_)))
        | Outlook::NoPassword(_)
        | Outlook::OldServer => false,
        Outlook::Waived(_) => true,
        Outlook::SecondFactor(choices) => personal_rule(choices).is_none(),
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
        Outlook::SecondFactor(it) if personal_rule(it) == Some(AccessRule::AccessPass) => {
            Some(state.access_pass(id, now)?.until)
        }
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
fn checked_address(from: Option<&str>) -> Result<&str> {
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
