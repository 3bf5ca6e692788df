//! Invitation codes that a later email can repeat.

use metrics::counter;
use watchword_auth::new_activation;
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

/// The code that a campaign may tell `user`. `None`: there is none, or only its issuer has seen it.
pub fn open_code(
    keys: &Keyring,
    state: &State,
    user: UserId,
    now: Timestamp,
) -> Result<Option<OpenCode>> {
    let invitation =
        state.activations().of_user(user, now).filter(|_| state.gets_campaign_code(user));
    let Some((invitation, seed)) = invitation.zip(state.invitation_seed(user, now)) else {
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

/// Lets reminders follow the invitations that were just mailed. Those that last less than a day are
/// for somebody who is on the phone, and get none.
pub async fn start_reminders(
    replica: &Replica,
    codes: Vec<(CodeDigest, CodeSeed)>,
    for_ms: u64,
) -> Result<()> {
    if for_ms >= DAY_MS {
        replica.propose_alone(StartReminders { codes, for_ms }.into()).await
    } else {
        Ok(())
    }
}

/// The label of each sheet of recovery codes.
pub const CODES_LABEL: &str = "recovery codes";
/// Mails with reminders, by `result`.
pub const REMINDERS: &str = "watchword_reminders_total";

/// Counts a try to mail a reminder.
pub fn count_reminder(is_sent: bool) {
    counter!(REMINDERS, "result" => if is_sent { "sent" } else { "failed" }).increment(1);
}
