//! What keeps a person from signing in, and what a help desk does about it.

use watchword_api::{
    AttemptQuery, AttemptView, ListAttempts, PAGE_MAX, ReasonCode, RestrictionCode,
    RestrictionView, UserState, UserView,
};
use watchword_sign_in::PageError;

use crate::console::component::{Text, Tone, capital, counted};
use crate::console::people::person::{has_unsent_invitation, is_enrolled};
use crate::console::shared::request::ConsoleRequest;
use crate::console::sign_ins;

/// How many sign-ins the person's page lists.
pub(crate) const LISTED: usize = 10;

/// The person's sign-ins back to the last one that worked, oldest first. `latest` are those that the
/// page lists.
pub(crate) async fn since_last_accept(
    cx: &ConsoleRequest,
    user: &UserView,
    latest: &[AttemptView],
) -> Result<Vec<AttemptView>, PageError> {
    if latest.len() < LISTED || latest.iter().any(|one| one.accepted && !one.continued) {
        return Ok(latest.to_vec());
    }
    let (user, limit) = (Some(user.username.clone()), Some(PAGE_MAX));
    let query = AttemptQuery { user, limit, ..AttemptQuery::default() };
    Ok(cx.call(ListAttempts { query }).await?.items)
}

/// What keeps the person from signing in, each with the next step.
pub(crate) fn findings(user: &UserView, attempts: &[AttemptView]) -> Vec<Text> {
    let state = state(user).map(|(what, next)| Text::notice(Tone::Bad, what, next));
    let expired = user.valid_until.as_ref().filter(|_| user.expired).map(|day| {
        Text::notice(
            Tone::Bad,
            format!("Account expired at the end of {day}."),
            "An administrator can change or remove the end date by editing the user's profile.",
        )
    });
    let inactive = user.inactive_since.as_ref().filter(|_| user.state != UserState::Disabled);
    let inactive = inactive.map(|since| {
        Text::notice(
            Tone::Bad,
            format!("Disabled for inactivity: no sign-in since {since}."),
            "Check that the account is still needed, and verify the caller before unlocking the user.",
        )
    });
    let unfamiliar = user.unfamiliar_denied_until.as_ref().map(|until| {
        Text::notice(
            Tone::Warn,
            format!("Locked out at unfamiliar locations until {until}."),
            format!(
                "Too many incorrect passwords. The user can still sign in with a passkey, and from \
                 {}. Verify the caller before unlocking the user.",
                counted(user.familiar_locations as u64, "familiar location", "familiar locations")
            ),
        )
    });
    let bypass = user.bypass_until.as_ref().map(|until| {
        Text::notice(
            Tone::Plain,
            format!(
                "One-time bypass active until {until}. The next sign-in requires only a password, \
                 except to this console."
            ),
            capital(user.bypass_detail.as_deref().unwrap_or_default()),
        )
    });
    let invitation = user.invited_until.as_ref().filter(|_| !has_unsent_invitation(user));
    let invitation = invitation.map(|until| {
        Text::notice(
            Tone::Plain,
            "Invitation pending.",
            format!("The single-use link expires at {until}."),
        )
    });
    let reminder = user.next_reminder.as_ref().map(|time| {
        Text::notice(Tone::Plain, "", format!("The next reminder will be sent at {time}."))
    });
    let restrictions = user.restrictions.iter().map(|it| restriction(user, it));
    let rest = [unfamiliar, cause(attempts), bypass, invitation, reminder];
    [expired, inactive, state].into_iter().chain(restrictions).chain(rest).flatten().collect()
}

/// A restriction that no other notice describes.
fn restriction(user: &UserView, restriction: &RestrictionView) -> Option<Text> {
    use RestrictionCode::*;
    const UNLOCK: &str = "Verify the caller before unlocking the user.";
    let (tone, next) = match restriction.code {
        PasswordLockout | PasscodeLockout => (Tone::Bad, UNLOCK),
        UnfamiliarLockout if user.unfamiliar_denied_until.is_none() => (Tone::Warn, UNLOCK),
        Blocked if user.state != UserState::Blocked => (Tone::Bad, ""),
        PinExpired => (Tone::Plain, "The user can set a new PIN in the portal."),
        Other => (Tone::Bad, ""),
        Disabled | EndDatePassed | Blocked | Inactive | UnfamiliarLockout | GuessBudgetSpent => {
            return None;
        }
    };
    let until = restriction.until.as_ref().map(|it| format!(" until {it}")).unwrap_or_default();
    Some(Text::notice(tone, format!("{}{until}.", restriction.text), next))
}

/// What the person's record says against a sign-in, and the next step.
fn state(user: &UserView) -> Option<(String, &'static str)> {
    let detail = user.state_detail.as_deref().unwrap_or_default();
    // The reason of a block is a sentence that somebody has typed.
    let stop = if detail.ends_with(['.', '?', '!']) { "" } else { "." };
    let left = user.source.as_ref().and_then(|source| Some((&source.name, source.left.as_ref()?)));
    Some(match user.state {
        UserState::Disabled if let Some((source, since)) = left => (
            format!("Deprovisioned at {since}: removed from or disabled in {source}."),
            "If the user is restored in the sync source, all their methods are reactivated. Without a \
             permanent ID, you first confirm the link on the source's page.",
        ),
        UserState::Disabled => (
            "Account disabled.".to_owned(),
            "An administrator can enable the account by editing the user's profile.",
        ),
        UserState::Blocked => {
            (format!("Blocked {detail}{stop}"), "Verify the caller before unblocking the user.")
        }
        // Its restrictions say more.
        UserState::Locked => return None,
        UserState::Enabled if user.expired => return None,
        UserState::Enabled if user.unreachable => (
            "No SMS or voice provider is configured for the user's phone number.".to_owned(),
            "An administrator can add a provider under Notifications. Alternatively, send an \
             invitation so the user can set up the app.",
        ),
        UserState::Enabled if is_enrolled(user) => return None,
        UserState::Enabled if has_unsent_invitation(user) => (
            match &user.invitation_unsent {
                Some(why) => {
                    format!("Not enrolled. The invitation email has not been sent: {why}.")
                }
                None => "Not enrolled. The invitation email has not been sent.".to_owned(),
            },
            "The Outbox page shows whether and when it is tried again.",
        ),
        UserState::Enabled if user.invited_until.is_some() => {
            ("Not enrolled.".to_owned(), "Ask the user to open the invitation link on their phone.")
        }
        UserState::Enabled => {
            ("Not enrolled.".to_owned(), "Send an invitation so the user can set up the app.")
        }
    })
}

/// Why the sign-ins since the last one that worked were refused, and how often.
fn cause(attempts: &[AttemptView]) -> Option<Text> {
    let ended = attempts.iter().rev().filter(|attempt| !attempt.continued);
    let refused: Vec<_> = ended.clone().take_while(|attempt| !attempt.accepted).collect();
    let worked = ended.clone().find(|attempt| attempt.accepted);
    let is_locked = |attempt: &AttemptView| attempt.reason_code.is_some_and(ReasonCode::is_lockout);
    // That the person is locked, blocked, disabled or expired stands above. What has led to it may not.
    let is_state = |attempt: &AttemptView| {
        is_locked(attempt)
            || matches!(
                attempt.reason_code,
                Some(
                    ReasonCode::UserBlocked
                        | ReasonCode::UserDisabled
                        | ReasonCode::EndDatePassed
                        | ReasonCode::Inactive
                        | ReasonCode::GuessBudgetSpent
                        | ReasonCode::NotEnrolled
                        // Its alert stands above, and says whether the user is blocked.
                        | ReasonCode::FraudReported
                )
            )
    };
    let last = refused.iter().find(|attempt| !is_state(attempt))?;
    let times =
        refused.iter().filter(|attempt| attempt.reason_code == last.reason_code).count() as u64;
    let at_least = if worked.is_none() && attempts.len() >= PAGE_MAX { "at least " } else { "" };
    let times = counted(times, "time", "times");
    let what =
        format!("{}: {at_least}{times}, most recently at {}.", last.reason_label(), last.time);
    // The nodes do not check what a locked person types.
    let locked = match refused.iter().filter(|attempt| is_locked(attempt)).count() as u64 {
        0 => String::new(),
        more => format!(
            " {} denied during the lockout.",
            counted(more, "more attempt was", "more attempts were")
        ),
    };
    let worked = worked.map(|it| format!(" The last successful sign-in was at {}.", it.time));
    let next = format!("{}{locked}{}", last.next_step.as_str(), worked.unwrap_or_default());
    Some(Text::notice(Tone::Warn, what, next).link("View details", sign_ins::page_of(last)))
}
