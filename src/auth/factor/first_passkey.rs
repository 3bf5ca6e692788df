//! Verifies a passkey that signs before its user has given a name.

use watchword_base::clock;
use watchword_core::id::{ChallengeId, DeviceId};
use watchword_core::login::attempt::Asker;
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::node::FOUNDER;
use watchword_core::time::Timestamp;
use watchword_core::user::device::Passkey;

use crate::factor::passkey;
use crate::factor::passkey::Assertion;
use crate::reply::challenge::client_of;
use crate::request::login_context::LoginContext;
use crate::{Error, Factors, FirstPasskey};

impl Factors {
    /// Whether the request has a signature of one of the user's passkeys that was not used yet.
    pub(crate) fn has_fresh_passkey(&self, context: &LoginContext<'_>) -> Result<bool, Error> {
        let Some(signed) = &context.request.proofs.passkey else { return Ok(false) };
        let shown = self.signature_of(context, signed)?;
        Ok(shown.is_some_and(|(_, challenge, _)| !self.is_answered(challenge)))
    }

    /// The passkey that has signed, if it is the user's and the client takes it.
    pub(crate) fn signature_of(
        &self,
        context: &LoginContext<'_>,
        signed: &FirstPasskey,
    ) -> Result<Option<(DeviceId, ChallengeRef, Assertion)>, Error> {
        let Some((device, held)) = context.passkey(&signed.answer.credential) else {
            return Ok(None);
        };
        let shown = self.first_signature(context.request.asker, held, signed)?;
        Ok(shown.map(|(challenge, shown)| (device, challenge, shown)))
    }

    pub(crate) fn is_answered(&self, challenge: ChallengeRef) -> bool {
        self.decider.look(|state| state.answered_challenges().contains(challenge))
    }

    /// The challenge that `held` has signed, and what the signature shows. `None`: the signature is
    /// wrong, or too late.
    pub(crate) fn first_signature(
        &self,
        asker: Asker,
        held: &Passkey,
        signed: &FirstPasskey,
    ) -> Result<Option<(ChallengeRef, Assertion)>, Error> {
        let challenge = self.first_challenge(asker, &signed.question)?;
        let asked = self.passkey_challenge(challenge.id).map_err(Error::Challenge)?;
        let site = self.decider.look(|state| self.passkey_site(state.settings()));
        let shown = passkey::verify(held, &signed.answer, (&asked, &site.unwrap_or_default()));
        Ok(shown.ok().filter(|_| challenge.expires > clock::now()).map(|shown| (challenge, shown)))
    }

    /// The challenge of the question `name`. It differs for each client. It also differs after a restore
    /// or `recover`, which may have lost the entry that closed it.
    pub(crate) fn first_challenge(&self, asker: Asker, name: &str) -> Result<ChallengeRef, Error> {
        let (cluster, founded, epoch) = self.decider.look(|state| {
            let nodes = state.nodes();
            (
                state.decider_id(),
                nodes.get(FOUNDER).map_or(0, |node| node.admitted.0),
                nodes.epoch(),
            )
        });
        let (founded, epoch, client) =
            (founded.to_be_bytes(), epoch.to_be_bytes(), client_of(asker));
        let parts: [&[u8]; 5] = [&cluster.0, &founded, &epoch, &client.0, name.as_bytes()];
        let id = self.keys.short_digest("first passkey", &parts).map_err(Error::Challenge)?;
        let expires = name.split_once('.').and_then(|(_, expires)| expires.parse().ok());
        Ok(ChallengeRef { id: ChallengeId(id), expires: Timestamp(expires.unwrap_or(0)) })
    }
}
