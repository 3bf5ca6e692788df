//! Checks a node's claim about who may use a client, or needs no second factor, by the rules of
//! [`crate::login::access`].

use super::verdict::Stale;
use crate::client::{ClientPolicy, SecondFactor};
use crate::command::{Finding, LoginClaim, Moment, Proof};
use crate::login::access::Situation;
use crate::login::access::policy::{self, needs_provider};
use crate::login::attempt::{Acceptance, Asker, Exemption, Verdict};
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;
use crate::user::name::UserName;

/// Whether the user is in none of the groups that may use the client.
pub(super) fn is_outsider(
    state: &State,
    at: Moment,
    claim: &LoginClaim,
    policy: Option<&ClientPolicy>,
) -> bool {
    let is_limited = matches!(claim.asker, Asker::Client(_)) || state.rules().has_access_policies;
    is_limited && policy.is_some_and(|policy| situation(state, at.now, claim, policy).is_outsider())
}

/// Accepts a login `by` what the node has claimed in place of a second factor, if that still holds.
pub(super) fn check_waiver(
    state: &State,
    at: Moment,
    claim: &LoginClaim,
    policy: Option<&ClientPolicy>,
    (second, by): (Proof, Acceptance),
) -> Result<Verdict, Stale> {
    let user = claim.user.and_then(|user| state.user(user));
    let is_vouched = matches!(claim.finding, Finding::Proven { first, .. } if first.is_vouched());
    let holds = match (second, user, policy) {
        (Proof::UnknownUser, None, Some(policy)) => {
            situation(state, at.now, claim, policy).early_denial().is_none()
                && UserName::may_pass_unknown(&claim.username)
                && state.presented(&claim.username) == Ok(None)
        }
        (_, None, _) => false,
        (Proof::NotDemanded, Some(_), _) if is_vouched => false,
        (_, Some(user), None) => holds_in_test(state, at, user, second),
        (Proof::NotDemanded, Some(user), Some(policy)) => {
            *policy.second_factor_for(user) == SecondFactor::None
        }
        (Proof::OutOfReach, Some(user), Some(policy)) => {
            policy.exemptions.undelivered && policy::is_out_of_reach(state, user, policy)
        }
        (Proof::Exempt(Exemption::Undelivered), Some(user), Some(policy)) => {
            policy.exemptions.undelivered && needs_provider(state, user, Some(policy))
        }
        (_, Some(_), Some(policy)) => {
            let browser = if let Proof::Browser { digest } = second { Some(digest) } else { None };
            let mut situation = situation(state, at.now, claim, policy);
            situation.origin.browsers = browser.as_slice();
            situation.waivers().any(|waiver| waiver.proof() == second)
        }
    };
    if holds { Ok(Verdict::Accepted(by)) } else { Err(Stale) }
}

/// A test in the console is about a client that its entry does not name, and lets nobody in. So only what
/// the user's own record says is checked.
fn holds_in_test(state: &State, at: Moment, user: &User, second: Proof) -> bool {
    match second {
        Proof::NotDemanded | Proof::OutOfReach | Proof::Exempt(Exemption::User) => true,
        Proof::Exempt(Exemption::Undelivered) => needs_provider(state, user, None),
        Proof::Exempt(reason) => policy::exempts(None, user, at.now, reason),
        Proof::Bypass { revision } => {
            user.bypass_at(at.now).is_some_and(|it| it.revision == revision)
        }
        _ => false,
    }
}

pub(super) fn situation<'a>(
    state: &'a State,
    now: Timestamp,
    claim: &'a LoginClaim,
    policy: &'a ClientPolicy,
) -> Situation<'a> {
    // `check_name` has refused a waiver for a name that is not authentic.
    let origin = claim.origin();
    let user = claim.user.and_then(|id| Some((id, &**state.user(id)?)));
    let asker = claim.asker;
    Situation { state, asker, client: asker.client(), policy, user, origin, now }
}
