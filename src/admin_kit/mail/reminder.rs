//! Invitation codes that a later email can repeat.

use metrics::counter;
use watchword_auth::new_activation;
use watchword_base::random;
use watchword_core::campaign::outreach::NewCode;
use watchword_core::command::StartReminders;
use watchword_core::id::UserId;
use watchword_core::state::State;
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::user::activation::CodeDigest;
use watchword_core::user::reminder::CodeSeed;
use watchword_keys::Keyring;
use zeroize::Zeroizing;

use crate::{Replica, Result};

/// The code of an invitation that is valid.
pub struct OpenCode {
    pub text: Zeroizing<String>,
    pub expires: Timestamp,
}

/// The code that an email may tell `user`. `None`: there is none, or only its issuer has seen it.
pub fn open_code(
    keys: &Keyring,
    state: &State,
    user: UserId,
    now: Timestamp,
) -> Result<Option<OpenCode>> {
    let seed = state.invitation_seed(user, now).filter(|_| takes_code(state, user));
    current_code(keys, state, user, seed, now)
}

/// The same for a letter. Somebody who may print one could also make a new code.
pub fn printed_code(
    keys: &Keyring,
    state: &State,
    user: UserId,
    now: Timestamp,
) -> Result<Option<OpenCode>> {
    let seed = repeatable_seed(state, user, now).filter(|_| takes_code(state, user));
    current_code(keys, state, user, seed, now)
}

/// The code that a reminder repeats.
pub fn reminded_code(
    keys: &Keyring,
    state: &State,
    user: UserId,
    now: Timestamp,
) -> Result<Option<OpenCode>> {
    current_code(keys, state, user, state.reminder(user).map(|reminder| reminder.seed), now)
}

fn takes_code(state: &State, user: UserId) -> bool {
    state.gets_campaign_code(user) || (state.has_guest_code(user) && state.rules().has_outbox)
}

/// The seed from which the code of `user` may come.
pub fn repeatable_seed(state: &State, user: UserId, now: Timestamp) -> Option<CodeSeed> {
    state.activations().of_user(user, now)?.seed.or_else(|| state.invitation_seed(user, now))
}

/// The code of the invitation of `user`, if it comes from `seed`.
pub fn current_code(
    keys: &Keyring,
    state: &State,
    user: UserId,
    seed: Option<CodeSeed>,
    now: Timestamp,
) -> Result<Option<OpenCode>> {
    let Some((invitation, seed)) = state.activations().of_user(user, now).zip(seed) else {
        return Ok(None);
    };
    let (text, digest) = code_of(keys, &seed)?;
    let code = OpenCode { text: Zeroizing::new(text), expires: invitation.expires };
    Ok((digest == invitation.digest).then_some(code))
}

/// The code of an invitation that reminders can repeat, with its digest.
pub fn code_of(keys: &Keyring, seed: &CodeSeed) -> Result<(String, CodeDigest)> {
    let drawn = keys.digest("invitation", &[seed])?;
    let drawn = std::array::from_fn(|at| drawn.get(at).copied().unwrap_or_default());
    Ok(new_activation(keys, &drawn)?)
}

/// A random code.
pub fn new_code(keys: &Keyring) -> Result<NewCode> {
    let seed = random::bytes()?;
    Ok(NewCode { digest: code_of(keys, &seed)?.1, seed })
}

/// Lets reminders follow the invitations that were just mailed. Those that last less than a day are
/// for somebody who is on the phone, and get none.
pub async fn start_reminders(
    replica: &Replica,
    codes: Vec<(CodeDigest, CodeSeed)>,
    for_ms: u64,
) -> Result<()> {
    if for_ms >= DAY_MS && !codes.is_empty() {
        replica.propose_alone(StartReminders { codes, for_ms }.into()).await
    } else {
        Ok(())
    }
}

/// The label of each sheet of recovery codes.
pub const CODES_LABEL: &str = "recovery codes";
/// Mails with reminders, by `result`.
pub const REMINDERS: &str = "watchword_reminders_total";

/// Counts a reminder that was sent, or has failed for good.
pub fn count_reminder(is_sent: bool) {
    counter!(REMINDERS, "result" => if is_sent { "sent" } else { "failed" }).increment(1);
}
