//! The response to a bind that is refused.
//!
//! If the directory itself refuses the account, for example because its password has expired, the
//! application gets that response unchanged. Every other refusal looks like the directory's answer
//! to a wrong password. So nobody learns from it that a password was right, or that a user exists.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};

use watchword_core::id::ClientId;
use watchword_core::login::attempt::Reason;
use watchword_directory::{Answer, BindResult};

use super::{BindContext, BindOutcome};
use crate::{Binds, Error, Outcome};

const INVALID_CREDENTIALS: u32 = 49;
/// What Active Directory says to a wrong password. Applications look for `data 52e`.
const WINDOWS_TEXT: &str =
    "80090308: LdapErr: DSID-0C09044E, comment: AcceptSecurityContext error, data 52e, v4563";

/// How the directory of each client has last refused a wrong password, for binds with controls and
/// for those without.
#[derive(Default)]
pub(super) struct RefusalForms(Mutex<HashMap<(ClientId, bool), RefusalForm>>);

#[derive(Clone, Default)]
struct RefusalForm {
    /// The revision of the directory.
    revision: u64,
    text: String,
    controls: Vec<u8>,
}

impl RefusalForms {
    /// The form for this bind. `wrong` is the directory's response, if it has refused the password.
    fn of(&self, context: &BindContext, wrong: Option<BindResult>) -> RefusalForm {
        let Some((_, directory)) = &context.directory else { return RefusalForm::default() };
        let (key, revision) =
            ((context.id, context.message.controls.is_empty()), directory.revision);
        let mut forms = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(BindResult { code: INVALID_CREDENTIALS, text, controls, .. }) = wrong {
            forms.insert(key, RefusalForm { revision, text, controls });
        }
        forms.get(&key).filter(|form| form.revision == revision).cloned().unwrap_or_else(|| {
            let text = if context.is_windows { WINDOWS_TEXT } else { "" };
            RefusalForm { revision, text: text.to_owned(), controls: Vec::new() }
        })
    }
}

impl Binds {
    /// Refuses a bind for `reason`. `said` is the directory's answer, if it was asked.
    ///
    /// # Errors
    /// When the directory has not answered in time. That counts as a guess, but is no refusal.
    pub(super) fn refuse_bind(
        &self,
        context: &BindContext,
        reason: Reason,
        said: Option<(Answer, Option<BindResult>)>,
        login: Option<Outcome>,
    ) -> Result<BindOutcome, Error> {
        let wrong = match said {
            Some((Answer::Unanswered, _)) => return Err(Error::Timeout),
            Some((Answer::Refused(why), Some(result))) if why == reason => {
                return Ok(BindOutcome::Refused { response: result.bytes, reason, login });
            }
            Some((Answer::Wrong, result)) => result,
            Some(_) | None => None,
        };
        let RefusalForm { text, controls, .. } = self.memory.refusal_forms.of(context, wrong);
        let tells = context.client.ldap().is_some_and(|ldap| ldap.tell_reasons);
        let text = if tells { with_reason(&text, reason) } else { text };
        let response = context.message.response(INVALID_CREDENTIALS, &text, &controls);
        Ok(BindOutcome::Refused { response, reason, login })
    }
}

fn with_reason(text: &str, reason: Reason) -> String {
    let advice = match reason {
        Reason::PasscodeMissing => "; append a comma and the passcode to the password",
        Reason::PasscodeUsed => "; wait for the next passcode",
        Reason::DeviceMissing => "; add a sign-in method in the portal",
        Reason::PinExpired => "; change it in the portal",
        _ => "",
    };
    // Windows ends its text with a zero, at which many applications stop reading.
    match text.trim_end_matches('\0') {
        "" => format!("Watchword: {reason}{advice}"),
        text => format!("{text} (Watchword: {reason}{advice})"),
    }
}
