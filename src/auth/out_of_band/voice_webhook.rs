//! Calls that a provider makes itself. It asks any node what to say, and reports to any node how
//! the call ended. So a call continues if the node that began it dies.

use std::sync::Arc;
use std::time::Duration;

use quick_xml::escape::escape;
use watchword_base::compiled_here;
use watchword_core::command::ContactFailure;
use watchword_core::id::{ChallengeId, DeviceId};
use watchword_core::login::challenge::open_challenge;
use watchword_core::provider::Medium;
use watchword_core::recording::Prompt;
use watchword_core::settings::Settings;
use watchword_delivery::twiml;
use zeroize::Zeroizing;

use crate::out_of_band::call::{CalledUser, KEY_TIMEOUT, UserCallResult, missed};
use crate::out_of_band::call_dialogue::{Dialogue, DialogueState, DialogueStep, FRAUD, NextPrompt};
use crate::{APP_PAGE, AppError, Prompts, ProviderCallback};

/// How long a login stays open after its last call. The last keys may still be checked, and the
/// node that began the login may try another way.
const HANG_UP_GRACE: Duration = Duration::from_secs(2);

impl Prompts {
    /// Tells a provider that makes the call itself what to say next, in TwiML. The provider sends
    /// back the `progress` that it got last.
    ///
    /// # Errors
    /// When the provider has not signed the request, or `progress` was not sealed for this call.
    #[compiled_here]
    pub async fn next_twiml(
        self: &Arc<Self>,
        challenge: ChallengeId,
        phone: DeviceId,
        progress: Option<&str>,
        callback: &ProviderCallback<'_>,
    ) -> Result<String, AppError> {
        let url = self.verify_callback(Medium::Call, callback)?;
        let side = self.for_challenge(challenge);
        let callee = side.callee(challenge).await;
        let speech = |prompt| {
            self.decider.look(|state| {
                let default = || state.settings().user_language();
                let language = callee.as_ref().map_or_else(default, |callee| callee.language);
                let recordings = format!("{}{APP_PAGE}v1/said", url.trim_end_matches('/'));
                twiml(state, (language, prompt), &recordings)
            })
        };
        let end = |prompt| format!("<Response>{}<Hangup/></Response>", speech(prompt));
        let Some(callee) = &callee else { return Ok(end(Prompt::Refused)) };
        let unknown = AppError::Malformed("call not found");
        let progress = progress
            .map(|progress| DialogueState::open(&self.keys, challenge, progress).ok_or(unknown));
        let next = match progress.transpose()? {
            None => NextPrompt::Ask(callee.prompt(DialogueStep::Login), DialogueState::FIRST),
            Some(progress) => {
                side.take_digits(Dialogue { callee, phone, progress }, callback.field("Digits"))
                    .await
            }
        };
        let (prompt, progress) = match next {
            NextPrompt::Ask(prompt, progress) => (prompt, progress),
            NextPrompt::End(prompt) => return Ok(end(prompt)),
            NextPrompt::Leave(why) => {
                side.call_next(callee, phone, why).await;
                return Ok(end(Prompt::Refused));
            }
        };
        let until = match progress.step {
            // Here `#` alone is an answer. It counts as a key, so that the provider reports it.
            // Otherwise it would look as if the user had pressed nothing.
            _ if (Dialogue { callee, phone, progress }).takes_hash_alone() => {
                "finishOnKey=\"\" numDigits=\"1\""
            }
            // The `#` of the earlier `0#` may come only now, before the next key.
            DialogueStep::Fraud => "finishOnKey=\"\" numDigits=\"2\"",
            _ => "finishOnKey=\"#\"",
        };
        let sealed = progress.seal(&self.keys, challenge).map_err(AppError::from)?;
        let next = format!("{}/{sealed}", voice_url_at(&url, (challenge, phone)));
        let (next, speech, seconds) = (escape(&next), speech(prompt), KEY_TIMEOUT.as_secs());
        Ok(format!(
            "<Response><Gather input=\"dtmf\" {until} timeout=\"{seconds}\" action=\"{next}\">{speech}</Gather>\
             <Redirect>{next}</Redirect></Response>"
        ))
    }

    /// Processes the keys that a provider reports, with or without the `#`.
    async fn take_digits(&self, dialogue: Dialogue<'_>, digits: Option<&str>) -> NextPrompt {
        let digits = digits.filter(|digits| !digits.is_empty());
        let keys = digits.map(|digits| Zeroizing::new(digits.trim_matches('#').to_owned()));
        let keys = keys.ok_or(ContactFailure::Silent);
        let is_wrong = keys.as_ref().is_ok_and(|keys| !["", FRAUD].contains(&&***keys));
        let progress = match dialogue.takes_hash_alone() && is_wrong {
            // The `#` after the wrong key has yet to come. With another try, it would approve the
            // login.
            true => dialogue.progress.with_one_try(),
            false => dialogue.progress,
        };
        self.process_keys(Dialogue { progress, ..dialogue }, keys).await
    }

    /// Processes the report how a call has ended that a provider has made itself.
    ///
    /// # Errors
    /// When the provider has not signed the report.
    #[compiled_here]
    pub async fn end_call(
        self: &Arc<Self>,
        challenge: ChallengeId,
        device: DeviceId,
        callback: &ProviderCallback<'_>,
    ) -> Result<(), AppError> {
        self.verify_callback(Medium::Call, callback)?;
        let side = self.for_challenge(challenge);
        let Some(callee) = side.callee(challenge).await else { return Ok(()) };
        if missed(&callee.open, device) {
            return Ok(());
        }
        let why = match callback.field("CallStatus") {
            Some("busy") => ContactFailure::Busy,
            Some("no-answer") => ContactFailure::Unanswered,
            Some("failed") => ContactFailure::Refused,
            // Somebody has answered the phone.
            Some("completed" | "canceled") => {
                tokio::spawn(side.refuse_later(challenge, ContactFailure::HungUp));
                return Ok(());
            }
            _ => return Ok(()),
        };
        side.call_next(&callee, device, why).await;
        Ok(())
    }

    /// Calls the next phone of the user, because nobody was there at `phone`. If there is none, the
    /// node that began the login may know another way.
    async fn call_next(
        self: &Arc<Self>,
        callee: &CalledUser,
        phone: DeviceId,
        why: ContactFailure,
    ) {
        if !self.may_call_next(callee, phone).await {
            return;
        }
        let (prompts, challenge) = (self.clone(), callee.open.id);
        tokio::spawn(async move {
            if let UserCallResult::Unanswered(why) = prompts.call_user(challenge, why).await {
                prompts.refuse_later(challenge, why).await;
            }
        });
    }

    /// Waits a moment, and refuses the login if it still waits for a call.
    async fn refuse_later(self: Arc<Self>, challenge: ChallengeId, why: ContactFailure) {
        tokio::time::sleep(HANG_UP_GRACE).await;
        let open = self.decider.open_challenge(challenge);
        if open
            .is_some_and(|open| matches!(open.asked, open_challenge::ChallengeMethod::Call { .. }))
        {
            self.unreached(challenge, why).await;
        }
    }
}

/// The address for a trial call by a provider that makes calls itself. It names no login, so the
/// provider says only that the login is refused.
pub fn test_call_url(settings: &Settings) -> String {
    voice_url(settings, (ChallengeId([0; 16]), DeviceId([0; 16])))
}

/// The address at which a provider that makes calls itself asks what to say.
pub(crate) fn voice_url(settings: &Settings, about: (ChallengeId, DeviceId)) -> String {
    voice_url_at(&settings.app_url(), about)
}

fn voice_url_at(url: &str, (challenge, phone): (ChallengeId, DeviceId)) -> String {
    format!("{}{APP_PAGE}v1/voice/{challenge}/{phone}", url.trim_end_matches('/'))
}
