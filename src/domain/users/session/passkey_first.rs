//! Sign-ins that begin with a passkey.

use smol_str::SmolStr;
use watchword_admin_kit::access::digest;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, EarlySignature, PasskeyOffer, PasskeyResult, PasskeySignedIn, SignIn,
};
use watchword_auth::{
    ApiLogin, BrowserProofs, FirstPasskey, FirstQuestion, LoginStatus, PasskeyStart,
};
use watchword_base::compiled_here;
use watchword_core::id::RequestId;
use watchword_core::limits::USER_BROWSERS_MAX;
use watchword_core::login::attempt::{Asker, Reason};

use super::open_session;
use super::page_session::secret_of_sign_in;
use super::sign_in_site::{replacing, sign_in_site};
use crate::Sessions;
use crate::login::{passkey_answer, passkey_request, view};

/// Anybody may ask, so this reads only the node's own state.
#[compiled_here]
impl Handler<api::ShowPasskeyOffer> for Sessions {
    async fn handle(&self, caller: &Caller, op: api::ShowPasskeyOffer) -> Result<PasskeyOffer> {
        let offer = |FirstQuestion { name, asked, is_enough }| PasskeyOffer {
            passkey: Some(passkey_request(asked)),
            question: name,
            alone: is_enough,
        };
        let site = sign_in_site(caller, op.query.portal, op.query.application.as_deref()).await?;
        let question = caller.logins.api().first_question(Asker::Client(site.client))?;
        Ok(question.map(offer).unwrap_or_default())
    }
}

#[compiled_here]
impl Handler<api::SignInWithPasskey> for Sessions {
    async fn handle(&self, caller: &Caller, op: api::SignInWithPasskey) -> Result<PasskeySignedIn> {
        let sign_in = op.body;
        let site = sign_in_site(caller, sign_in.portal, sign_in.application.as_deref()).await?;
        let site = replacing(caller, site, sign_in.session.as_deref()).await?;
        let client = site.client;
        let login = ApiLogin {
            asker: Asker::Client(client),
            id: RequestId(match sign_in.key.as_str() {
                "" => caller.draw()?,
                // A copy gets the session, so it must have the same signature, too.
                key => {
                    let signature = sign_in.passkey.answer.signature.as_bytes();
                    caller
                        .keys
                        .short_digest("passkey page", &[&client.0, key.as_bytes(), signature])?
                }
            }),
            username: SmolStr::default(),
            remote: caller.context.from.clone(),
            server: None,
            browser: caller.context.browser,
            text: SmolStr::default(),
        };
        let signed = first_passkey(sign_in.passkey);
        let only = |result| PasskeySignedIn { result, username: None, session: None };
        Ok(
            match caller
                .logins
                .api()
                .begin_with_passkey(&login, &sign_in.user_handle, signed)
                .await?
            {
                PasskeyStart::Decided(status @ LoginStatus::Accepted { attempt, .. }) => {
                    let secret = secret_of_sign_in(caller, &login.id.0, attempt)?;
                    let session = Some(
                        open_session(caller, view(&status, false), attempt, site, secret).await?,
                    );
                    PasskeySignedIn { session, ..only(PasskeyResult::Accepted) }
                }
                PasskeyStart::NeedsPassword(name) => {
                    PasskeySignedIn { username: Some(name.into()), ..only(PasskeyResult::Password) }
                }
                PasskeyStart::Unknown => only(PasskeyResult::Unknown),
                PasskeyStart::Expired
                | PasskeyStart::Decided(LoginStatus::Refused {
                    reason: Reason::ChallengeAnswered | Reason::ChallengeExpired,
                    ..
                }) => only(PasskeyResult::Expired),
                PasskeyStart::Decided(LoginStatus::Refused { .. }) => only(PasskeyResult::Refused),
                PasskeyStart::Decided(LoginStatus::Open(_)) => {
                    return Err(AdminError::UnexpectedResult);
                }
            },
        )
    }
}

/// What the browser shows together with a password.
pub(super) fn proofs_in(sign_in: &SignIn) -> BrowserProofs {
    let secrets = sign_in.browsers.iter().take(USER_BROWSERS_MAX);
    let signed = sign_in.first_passkey.clone().filter(|_| sign_in.password.is_some());
    BrowserProofs {
        remembered: secrets.map(|secret| digest(secret)).collect(),
        passkey: signed.map(|signed| Box::new(first_passkey(signed))),
    }
}

fn first_passkey(signed: EarlySignature) -> FirstPasskey {
    FirstPasskey { question: signed.question, answer: passkey_answer(signed.answer) }
}
