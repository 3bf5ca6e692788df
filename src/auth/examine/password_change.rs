//! MS-CHAPv2 changes a password before the second factor is shown. A device does that only after it was
//! told that the password has expired (RFC 2759 section 7). Any other change is the work of somebody who
//! may have nothing but the password.

use watchword_core::directory::{Directory, DirectoryKind};
use watchword_core::login::attempt::{Reason, Verdict};
use watchword_core::state::State;

use crate::request::login_context::LoginContext;

/// How long a user may take to choose a new password.
const CHOICE_MS: u64 = 15 * 60_000;

/// Whether the request changes a password that nobody has asked the user to change. A RADIUS server
/// does not say why it rejects, so it must judge that itself.
pub(super) fn is_unsolicited(state: &State, context: &LoginContext, directory: &Directory) -> bool {
    if !matches!(directory.kind, DirectoryKind::Winbind(_))
        || !context.request.relayed.changes_password()
    {
        return false;
    }
    let attempts = state.attempts();
    let latest = (attempts.first()..attempts.next()).rev().map_while(|number| attempts.get(number));
    let mut recent = latest.take_while(|attempt| context.now.ms_since(attempt.time) < CHOICE_MS);
    !recent.any(|attempt| {
        attempt.user == Some(context.id)
            && matches!(
                attempt.verdict,
                Verdict::Refused(Reason::PasswordExpired | Reason::PasswordMustChange)
            )
    })
}
