//! Codes, and the tokens that applications get for them.
//!
//! A code and all refresh tokens that follow from it share a secret, their *family*. Its digest is the id
//! of their client session. So somebody who shows a used one proves to have had it, and the client
//! session ends (RFC 6749 section 4.1.2, RFC 9700 section 4.14.2). An access token has only the id.

use std::sync::Arc;

use data_encoding::HEXLOWER;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use watchword_base::clock;
use watchword_core::command::{
    EndClientSession, EnterClient, NewClientSession, RedeemLogin, RefreshTokens,
};
use watchword_core::id::{AccessId, ClientId, RequestId};
use watchword_core::login::redemption::Redemption;
use watchword_core::state::State;
use watchword_core::web::{ClientSession, Tokens};
use watchword_core::{Applied, Command, Refusal};

use super::{Admission, digest, draw};
use crate::metrics::count_redemption;
use crate::{Error, Logins};

/// How long a code is valid, in milliseconds.
pub(super) const CODE_MS: u64 = 60_000;
/// How tokens begin, so that people and scanners recognise one that was published.
const ACCESS_MARK: &str = "wwa_";
const REFRESH_MARK: &str = "wwr_";

/// An admission on its way through a browser, with what the front must know to redeem it.
#[derive(Serialize, Deserialize)]
pub struct Code<T> {
    /// The login.
    pub admission: Admission,
    /// The front's part.
    pub request: T,
    family: RequestId,
}

/// The tokens that an application wants for a code.
pub struct TokenRequest<'a> {
    /// What they open.
    pub scope: &'a str,
    /// How long the access token lasts at most, in milliseconds.
    pub access_ms: u64,
    /// Whether there is a refresh token.
    pub has_refresh: bool,
    /// Whether it should outlast the session.
    pub wants_offline: bool,
}

/// New tokens, in the clear.
pub struct IssuedTokens {
    /// The access token, or the value of a cookie.
    pub access: String,
    /// The refresh token.
    pub refresh: Option<String>,
    /// What they belong to.
    pub session: Arc<ClientSession>,
}

/// Why a code or a refresh token does not count.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GrantError {
    /// It was used before. The tokens that it has led to have ended.
    #[error("it was already used")]
    Used,
    /// It is another client's or unknown, or its session has ended, or its user may no longer enter.
    #[error("it is invalid, or the session is no longer active")]
    Ended,
}

impl Logins {
    /// Seals `admission` and `request` for a minute. The code opens only for the same `purpose`.
    ///
    /// # Errors
    /// When it cannot be sealed.
    pub fn issue_code<T: Serialize>(
        &self,
        purpose: &str,
        admission: Admission,
        request: T,
    ) -> Result<String, Error> {
        self.seal_for_web(
            purpose,
            &Code { admission, request, family: RequestId(draw()?) },
            CODE_MS,
        )
    }

    /// Reads a code. It may have been used.
    pub fn open_code<T: DeserializeOwned>(&self, purpose: &str, text: &str) -> Option<Code<T>> {
        self.open_from_web(purpose, text)
    }

    /// Uses up a code, and opens a client session. The caller has checked who shows it.
    ///
    /// # Errors
    /// When nothing could be decided.
    pub async fn redeem_code<T>(
        &self,
        code: &Code<T>,
        wanted: TokenRequest<'_>,
    ) -> Result<Result<IssuedTokens, GrantError>, Error> {
        let TokenRequest { scope, access_ms, has_refresh, wants_offline } = wanted;
        let new = NewTokens::draw(code.family, access_ms, has_refresh)?;
        let (id, scope, tokens) = (new.id, scope.into(), new.digests);
        let grant = NewClientSession { id, scope, wants_offline, tokens };
        let redeemed = self.enter_client(code.admission, Some(grant)).await?;
        self.hand_out(new, redeemed).await
    }

    /// Uses up an admission for which the front sends a signed statement, and no token.
    ///
    /// # Errors
    /// When nothing could be decided.
    pub async fn redeem_admission(
        &self,
        admission: Admission,
    ) -> Result<Result<(), GrantError>, Error> {
        self.enter_client(admission, None).await
    }

    /// Uses up a refresh token of `client`, and replaces the access token, too.
    ///
    /// # Errors
    /// When nothing could be decided.
    pub async fn refresh_tokens(
        &self,
        client: ClientId,
        token: &str,
        access_ms: u64,
    ) -> Result<Result<IssuedTokens, GrantError>, Error> {
        // A made-up token must cause no entry of the log.
        let held = self.session_of_refresh_token(token).await?.filter(|it| it.client == client);
        let Some(family) = held.and_then(|_| id_in(token, REFRESH_MARK)) else {
            return Ok(Err(GrantError::Ended));
        };
        let new = NewTokens::draw(family, access_ms, true)?;
        let (session, shown, tokens) = (new.id, digest(token), new.digests);
        let refreshed = self.grant(RefreshTokens { session, client, shown, tokens }.into()).await?;
        self.hand_out(new, refreshed).await
    }

    /// The client session to which a refresh token belongs. The token may have been used.
    ///
    /// # Errors
    /// When no fresh state can be read.
    pub async fn session_of_refresh_token(
        &self,
        token: &str,
    ) -> Result<Option<Arc<ClientSession>>, Error> {
        let Some(id) = id_in(token, REFRESH_MARK).map(id_of) else { return Ok(None) };
        Ok(self.find(|state| state.valid_client_session(id, clock::now()).cloned()).await?)
    }

    /// The client session that an access token opens. A token that this node knows costs no call to
    /// another, so its end takes effect as soon as this node has applied it.
    ///
    /// # Errors
    /// When this node is out of touch with the others, and may have missed that end.
    pub async fn session_of_access_token(
        &self,
        token: &str,
    ) -> Result<Option<Arc<ClientSession>>, Error> {
        let Some(id) = id_in(token, ACCESS_MARK) else { return Ok(None) };
        let shown = digest(token);
        let find = |state: &State| {
            let now = clock::now().max(state.time());
            let held = state.valid_client_session(id, now)?;
            (held.tokens.access == shown && held.tokens.access_until > now).then(|| held.clone())
        };
        if !self.was_ready_lately() {
            self.catch_up().await?;
        }
        Ok(self.find(find).await?)
    }

    /// Ends a client session, with its tokens.
    ///
    /// # Errors
    /// When it cannot be recorded.
    pub async fn end_client_session(&self, session: AccessId) -> Result<(), Error> {
        self.grant(EndClientSession { session }.into()).await?.map_err(|_| Error::UnexpectedResult)
    }

    async fn enter_client(
        &self,
        admission: Admission,
        grant: Option<NewClientSession>,
    ) -> Result<Result<(), GrantError>, Error> {
        let (Admission { client, user, attempt, assurance }, request) =
            (admission, RequestId(draw()?));
        let redemption = Redemption { attempt, sign_in: request, request };
        let login = RedeemLogin { client, user: Some(user), redemption };
        let entered = self.grant(EnterClient { login, assurance, grant }.into()).await?;
        count_redemption(entered.is_ok());
        Ok(entered)
    }

    async fn grant(&self, command: Command) -> Result<Result<(), GrantError>, Error> {
        match self.propose(command).await? {
            Applied::Done => Ok(Ok(())),
            Applied::Refused(Refusal::RedeemedAlready) => Ok(Err(GrantError::Used)),
            Applied::Refused(_) => Ok(Err(GrantError::Ended)),
            _ => Err(Error::UnexpectedResult),
        }
    }

    /// Hands the tokens out that the log has `granted`. After a second use, it ends the first one's.
    async fn hand_out(
        &self,
        new: NewTokens,
        granted: Result<(), GrantError>,
    ) -> Result<Result<IssuedTokens, GrantError>, Error> {
        let NewTokens { id, access, refresh, .. } = new;
        let held = self.cluster.look(|state| state.valid_client_session(id, clock::now()).cloned());
        if granted == Err(GrantError::Used) && held.is_some() {
            self.end_client_session(id).await?;
        }
        let issued = held.map(|session| IssuedTokens { access, refresh, session });
        Ok(granted.and_then(|()| issued.ok_or(GrantError::Ended)))
    }
}

struct NewTokens {
    id: AccessId,
    access: String,
    refresh: Option<String>,
    digests: Tokens,
}

impl NewTokens {
    fn draw(family: RequestId, access_ms: u64, has_refresh: bool) -> Result<Self, Error> {
        let id = id_of(family);
        let access = format!("{ACCESS_MARK}{id}{}", HEXLOWER.encode(&draw::<24>()?));
        let refresh = format!("{REFRESH_MARK}{family}{}", HEXLOWER.encode(&draw::<24>()?));
        let refresh = has_refresh.then_some(refresh);
        let digests = Tokens {
            access: digest(&access),
            access_until: clock::now().plus_ms(access_ms),
            refresh: refresh.as_deref().map(digest),
        };
        Ok(Self { id, access, refresh, digests })
    }
}

fn id_of(family: RequestId) -> AccessId {
    AccessId(digest(&family.to_string()).first_chunk().copied().unwrap_or_default())
}

/// The 128 bits with which a token begins, behind its mark.
fn id_in<T: std::str::FromStr>(token: &str, mark: &str) -> Option<T> {
    token.strip_prefix(mark)?.get(..32)?.parse().ok()
}
