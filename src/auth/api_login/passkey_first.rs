//! Logins that begin with a passkey, before anybody has typed a name.
//!
//! Anybody may open a sign-in page, so its question is stored nowhere. The question is a random number
//! and an end, and what the passkey signs is a keyed digest of both. So a signature proves that a
//! node has asked, and the entry that decides its login closes the question.

use data_encoding::{BASE64URL_NOPAD, HEXLOWER};
use smol_str::SmolStr;
use watchword_base::{clock, random};
use watchword_core::id::UserId;
use watchword_core::limits::CHALLENGE_MS_MAX;
use watchword_core::login::attempt::Asker;
use watchword_core::state::State;
use watchword_core::user::device::Passkey;

use crate::api_login::{ApiLogin, LoginInput, LoginStatus};
use crate::{ApiSignIns, BrowserProofs, Error, FirstPasskey, PasskeyQuestion};

/// What a sign-in page needs to offer passkeys.
pub struct FirstQuestion {
    /// Its name, which comes back with the signature.
    pub name: String,
    /// What to ask the browser. It lists no passkeys: nobody knows yet who the user is.
    pub asked: PasskeyQuestion,
    /// Whether the client lets a passkey sign in alone.
    pub is_enough: bool,
}

/// What has become of a login that begins with a passkey.
pub enum PasskeyStart {
    /// The log has decided it.
    Decided(LoginStatus),
    /// The signature is right, but this user must show the password with it. Nothing is recorded, and
    /// the signature is not used up.
    NeedsPassword(SmolStr),
    /// Nobody has this passkey. Nothing is recorded.
    Unknown,
    /// The signature answers no question that is open. Nothing is recorded.
    Expired,
}

impl ApiSignIns<'_> {
    /// A new question for the sign-in page of `asker`. `None`: passkeys cannot work there.
    ///
    /// # Errors
    /// When no random bytes can be drawn.
    pub fn first_question(&self, asker: Asker) -> Result<Option<FirstQuestion>, Error> {
        let found = self.decider.look(|state| {
            let client = state.client(asker.client()?)?;
            Some((
                self.factors.passkey_site(state.settings())?,
                client.policy.passkey_alone,
                state.time(),
            ))
        });
        let Some((site, is_enough, time)) = found else { return Ok(None) };
        let nonce: [u8; 16] = random::bytes().map_err(|error| Error::Challenge(error.into()))?;
        let expires = clock::now().max(time).plus_ms(CHALLENGE_MS_MAX);
        let name = format!("{}.{}", HEXLOWER.encode(&nonce), expires.0);
        let id = self.factors.first_challenge(asker, &name)?.id;
        let challenge = self.factors.passkey_challenge(id).map_err(Error::Challenge)?;
        let asked =
            PasskeyQuestion { site, challenge, credentials: Vec::new(), wants_verification: true };
        Ok(Some(FirstQuestion { name, asked, is_enough }))
    }

    /// Begins the login of the user whom a passkey names by `user_handle`, in base64url. The name in
    /// `login` does not count.
    ///
    /// # Errors
    /// As [`ApiSignIns::begin_api_login`].
    pub async fn begin_with_passkey(
        &self,
        login: &ApiLogin,
        user_handle: &str,
        signed: FirstPasskey,
    ) -> Result<PasskeyStart, Error> {
        let owner = |state: &State| owner_of(state, user_handle, &signed.answer.credential);
        let Some((username, held)) = self.decider.find(owner).await? else {
            return Ok(PasskeyStart::Unknown);
        };
        // Only somebody who has the passkey gets further: nobody else can cause an entry in the log.
        if self.factors.first_signature(login.asker, &held, &signed)?.is_none() {
            return Ok(PasskeyStart::Expired);
        }
        let login = ApiLogin { username, ..login.clone() };
        let proofs = BrowserProofs { remembered: Vec::new(), passkey: Some(Box::new(signed)) };
        match self.begin_api_login(&login, LoginInput { proofs, ..LoginInput::default() }).await {
            Err(Error::PasswordNeeded) => Ok(PasskeyStart::NeedsPassword(login.username)),
            status => status.map(PasskeyStart::Decided),
        }
    }
}

/// The name of the user with this handle, and the user's passkey with this id.
fn owner_of(state: &State, user_handle: &str, credential: &str) -> Option<(SmolStr, Passkey)> {
    let decoded = |text: &str| BASE64URL_NOPAD.decode(text.as_bytes()).ok();
    let (id, credential) = (UserId(decoded(user_handle)?.try_into().ok()?), decoded(credential)?);
    let mut passkeys = state.devices_of(state.user(id)?).filter_map(|(_, device)| device.passkey());
    let passkey = passkeys.find(|passkey| *passkey.credential == *credential)?;
    Some((state.own_name(id), passkey.clone()))
}
