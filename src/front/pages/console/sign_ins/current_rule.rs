//! The rule that would decide a logged sign-in today. The log has only the reason of that time.

use std::net::IpAddr;

use watchword_api::{AttemptView, ReasonCode, ShowUserAccess, UserAccessQuery};
use watchword_sign_in::PageError;

use crate::console::component::{Action, Card, Facts, capital};
use crate::console::people::access;
use crate::console::shared::request::ConsoleRequest;

/// The results that follow from a rule, and not from what the user has entered.
const BY_RULE: [ReasonCode; 14] = [
    ReasonCode::NotInGroup,
    ReasonCode::NetworkDenied,
    ReasonCode::EndDatePassed,
    ReasonCode::MethodNotAllowed,
    ReasonCode::NotEnrolled,
    ReasonCode::PasswordOnly,
    ReasonCode::TrustedNetwork,
    ReasonCode::RememberedSignIn,
    ReasonCode::RememberedBrowser,
    ReasonCode::UserExempt,
    ReasonCode::DisabledUserAllowed,
    ReasonCode::UnenrolledUserAllowed,
    ReasonCode::DeliveryFailureAllowed,
    ReasonCode::Bypass,
];

/// The card for such a result, if its user and its application still exist.
pub(super) async fn card(
    cx: &ConsoleRequest,
    attempt: &AttemptView,
) -> Result<Option<Card>, PageError> {
    let is_by_rule = attempt.reason_code.is_some_and(|code| BY_RULE.contains(&code));
    let user = attempt.user.as_ref().filter(|_| is_by_rule && attempt.client_kind.is_some());
    let Some(user) = user else { return Ok(None) };
    // Gateways also send hardware addresses and phone numbers, which are in no network.
    let from = if attempt.remote.parse::<IpAddr>().is_ok() { attempt.remote.as_str() } else { "" };
    let query =
        UserAccessQuery { application: Some(attempt.client.clone()), from: Some(from.to_owned()) };
    let answer = match cx.call_if_allowed(ShowUserAccess { user: user.clone(), query }).await {
        // A role may see the sign-ins of users whom it may not open.
        Err(PageError::Refused { .. } | PageError::NotFound(_)) => None,
        answer => answer?,
    };
    Ok(answer.into_iter().flatten().next().map(|today| {
        let facts = [
            ("Access", today.access.verdict.label().to_owned()),
            ("Rule", today.access.rule_text()),
            ("Methods", capital(&today.access.methods_text())),
        ];
        let check = Action::link("Check access", access::page_of(user, &attempt.client, from));
        Card::new("Current rule").offering([check]).with(Facts::new(facts))
    }))
}
