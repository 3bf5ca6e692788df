//! Compares a typed passcode with those that were sent by SMS. The log has only their digests.

use watchword_core::id::ChallengeId;
use watchword_core::login::challenge::open_challenge::{ChallengeMethod, SmsDigest};

use crate::{Error, Factors};

impl Factors {
    /// The digest of a passcode that was texted for the challenge `id`.
    pub(crate) fn text_digest(&self, id: ChallengeId, passcode: &str) -> Result<SmsDigest, Error> {
        self.keys.short_digest("text", &[&id.0, passcode.as_bytes()]).map_err(Error::Challenge)
    }

    /// Returns the digest of a `passcode` that was typed or sent back for the login `id`, and
    /// whether it is wrong, as far as this node knows. A user who was texted twice may get the
    /// first text last, so its passcode is right, too.
    pub(crate) fn compare_text(
        &self,
        id: ChallengeId,
        passcode: &str,
    ) -> Result<(SmsDigest, bool), Error> {
        let (texted, before) = self.decider.look(|state| {
            let texted = state.open_challenges().get(id).and_then(|open| match open.asked {
                ChallengeMethod::Text { passcode, .. }
                | ChallengeMethod::Reply { passcode, .. } => Some(passcode),
                ChallengeMethod::App { .. } | ChallengeMethod::Call { .. } => None,
            });
            (texted, state.texts_before(id, state.time()).collect::<Vec<_>>())
        });
        let digest = self.text_digest(id, passcode)?;
        if texted == Some(digest) {
            return Ok((digest, false));
        }
        for text in before {
            if self.text_digest(text.challenge, passcode)? == text.passcode {
                return Ok((text.passcode, false));
            }
        }
        Ok((digest, texted.is_some()))
    }
}
