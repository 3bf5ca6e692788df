//! Refusals that a node has found on an old state.

use std::sync::Arc;

use super::waiver::is_outsider;
use crate::client::{ClientPolicy, Source};
use crate::command::{LoginClaim, Moment};
use crate::login::access::policy;
use crate::login::attempt::Reason;
use crate::state::State;
use crate::user::User;
use crate::user::name::NameError;

/// Whether the problem that the node has found is solved by now. A node that is behind must not
/// refuse what an up-to-date one would accept. The caller has just checked that the user, if there
/// is one, may log in.
pub(super) fn is_outdated(
    state: &State,
    at: Moment,
    command: &LoginClaim,
    policy: Option<&ClientPolicy>,
    reason: Reason,
) -> bool {
    let user = command.user.and_then(|user| state.user(user));
    // The client has changed. Its new rules may allow what the earlier ones did not.
    if let Some(id) = command.asker.client()
        && state.rules().survives_client_edits
        && state.client(id).is_some_and(|client| client.revision != command.client_revision)
    {
        return true;
    }
    match reason {
        Reason::UserUnknown => state.presented(&command.username).is_ok_and(|user| user.is_some()),
        Reason::NameShared => state.presented(&command.username) != Err(NameError::Shared),
        Reason::DomainUnknown => state.presented(&command.username) != Err(NameError::OtherDomain),
        // The client may admit disabled users, but not with a request like this.
        Reason::UserDisabled => user.is_some_and(|user| user.enabled),
        Reason::UserBlocked
        | Reason::AccountEnded
        | Reason::Inactive
        | Reason::PasswordLocked
        | Reason::PasscodeLocked => user.is_some(),
        // A missing password matters only if the client asks for it. Only the node knows which
        // client a test in the console is about, so its finding stands.
        Reason::PasswordMissing | Reason::NotInDirectory => {
            let asks = |(policy, user): (&ClientPolicy, &Arc<User>)| {
                policy.first_factor.sources_for(state, user).contains(&Source::Local)
            };
            let is_asked =
                policy.zip(user).is_some_and(asks) || !state.rules().ignores_unasked_passwords;
            is_asked && user.is_some_and(|user| user.password.is_some())
        }
        // A test in the console has no policy, so its finding stands.
        Reason::NotInGroup if policy.is_none() => !state.rules().has_access_policies,
        Reason::NotInGroup => !is_outsider(state, at, command, policy),
        Reason::GuessBudgetSpent => command.user.is_some_and(|id| !state.is_budget_spent(id)),
        Reason::AwaitingSync => !command.user.is_some_and(|id| state.awaits_sync(id, at.now)),
        Reason::NetworkDenied | Reason::GatewayBlocked => policy.is_some(),
        Reason::DeviceMissing => user.is_some_and(|user| !user.devices.is_empty()),
        Reason::Undelivered => user
            .zip(policy)
            .is_some_and(|(user, policy)| !policy::is_out_of_reach(state, user, policy)),
        Reason::FactorNotAllowed => match (user, policy) {
            (Some(user), Some(policy)) => state.devices_of(user).any(|(_, device)| {
                state.accepts_method(command.asker, policy, user, device, at.now)
            }),
            _ => false,
        },
        // The problem is in the request or in an answer. No change of the state solves it.
        Reason::UserNameMalformed
        | Reason::PasswordWrong
        | Reason::PasswordUncheckable
        | Reason::IdentityDiffers
        | Reason::EntryUnknown
        | Reason::EntryMismatch
        | Reason::PasswordExpired
        | Reason::PasswordMustChange
        | Reason::DirectoryDisabled
        | Reason::DirectoryExpired
        | Reason::DirectoryLocked
        | Reason::DirectoryRestricted
        | Reason::PasscodeWrong
        | Reason::PasscodeUsed
        | Reason::PasscodeOutsideWindow
        | Reason::CounterFell
        | Reason::PasskeySynced
        | Reason::PasscodeMissing
        | Reason::PinWrong
        | Reason::PinExpired
        | Reason::AnswerWrong
        | Reason::DeviceRevoked
        | Reason::ChallengeExpired
        | Reason::ChallengeAnswered
        | Reason::ChallengeUnknown
        | Reason::ClientRemoved
        | Reason::RequestReplayed
        | Reason::Declined
        | Reason::FraudReported
        | Reason::NumberWrong
        | Reason::Unanswered
        | Reason::TextLost
        | Reason::PhoneBusy
        | Reason::PhoneUnanswered
        | Reason::PhoneHungUp
        | Reason::PhoneSilent
        | Reason::PhoneMachine
        | Reason::PhoneWrongKeys
        | Reason::Superseded
        | Reason::TooManyQuestions
        | Reason::Abandoned
        | Reason::Cancelled
        | Reason::NotItsTurn
        | Reason::NeedsCluster
        | Reason::PromptUnanswered
        | Reason::DirectoryUnavailable
        | Reason::ClusterUnavailable
        | Reason::Throttled
        | Reason::NodeFailed => false,
    }
}
