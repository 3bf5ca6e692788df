//! Codes, and the tokens that applications get for them.
//!
//! A code and all refresh tokens that follow from it share a secret, their *family*. Its digest is the id
//! of their client session. So somebody who shows a used one proves to have had it, and the client
//! session ends (RFC 6749 section 4.1.2, RFC 9700 section 4.14.2). An access token has only the id.
//!
//! If a client may repeat a refresh, the new tokens are a keyed digest of the one that it shows. So every
//! node gives the same answer, and the state still holds no token.

use std::sync::Arc;

use data_encoding::HEXLOWER;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use watchword_base::clock;
use watchword_core::command::{
    EndClientSession, EnterClient, NewClientSession, RedeemLogin, RefreshTokens,
};
use watchword_core::id::{AccessId, ClientId, RequestId};
use watchword_core::login::memory::redemption::Redemption;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::web::{ClientSession, Tokens};
use watchword_core::{Applied, Command, Refusal};

use super::{Admission, digest, draw};
use crate::Error;
use crate::observe::metrics::count_redemption;
use crate::web::WebTokens;

/// How long a code is valid, in milliseconds.
pub(super) const CODE_MS: u64 = 60_000;
/// How tokens begin, so that people and scanners recognise one that was published.
const ACCESS_MARK: &str = "wwa_";
const REFRESH_MARK: &str = "wwr_";
/// The secret part of a token.
const SECRET_BYTES: usize = 24;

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

/// How an application's refresh tokens are replaced.
#[derive(Clone, Copy)]
pub struct RefreshRequest {
    /// The application.
    pub client: ClientId,
    /// How long the access token lasts at most, in milliseconds.
    pub access_ms: u64,
    /// Whether the application may repeat a refresh.
    pub is_repeatable: bool,
}

/// New tokens, in the clear.
pub struct IssuedTokens {
    /// The access token, or the value of a cookie.
    pub access: String,
    /// The refresh token.
    pub refresh: Option<String>,
    /// What they belong to.
    pub session: ClientSession,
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

impl WebTokens {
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
        let new =
            NewTokens::new(code.family, draw()?, has_refresh.then(draw).transpose()?, access_ms);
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

    /// Uses up a refresh token, and replaces the access token, too.
    ///
    /// # Errors
    /// When nothing could be decided.
    pub async fn refresh_tokens(
        &self,
        token: &str,
        wanted: RefreshRequest,
    ) -> Result<Result<IssuedTokens, GrantError>, Error> {
        let RefreshRequest { client, access_ms, is_repeatable } = wanted;
        // A made-up token must cause no entry of the log.
        let held = self.session_of_refresh_token(token).await?.filter(|it| it.client == client);
        let Some(family) = held.and_then(|_| id_in(token, REFRESH_MARK)) else {
            return Ok(Err(GrantError::Ended));
        };
        let secret = |purpose| {
            if is_repeatable {
                self.keys.digest(purpose, &[token.as_bytes()]).map_err(Error::Web)
            } else {
                draw()
            }
        };
        let (access, refresh) = (secret("next access token")?, secret("next refresh token")?);
        let new = NewTokens::new(family, access, Some(refresh), access_ms);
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
        Ok(self.decider.find(|state| state.valid_client_session(id, clock::now()).cloned()).await?)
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
        self.session_where(id, |held, now| {
            held.tokens.access == shown && held.tokens.access_until > now
        })
        .await
    }

    /// The same for the [id of an access token](access_token_id). Anybody may know such an id, so the
    /// caller must have found it under our own signature.
    ///
    /// # Errors
    /// As [`Self::session_of_access_token`].
    pub async fn session_of_token_id(
        &self,
        token_id: &str,
    ) -> Result<Option<Arc<ClientSession>>, Error> {
        let Some(id) = id_in(token_id, "") else { return Ok(None) };
        self.session_where(id, |held, now| {
            access_token_id(held) == token_id && held.tokens.access_until > now
        })
        .await
    }

    /// The client session of a refresh token that has not been used.
    ///
    /// # Errors
    /// As [`Self::session_of_access_token`].
    pub async fn session_of_unused_refresh_token(
        &self,
        token: &str,
    ) -> Result<Option<Arc<ClientSession>>, Error> {
        let Some(id) = id_in(token, REFRESH_MARK).map(id_of) else { return Ok(None) };
        let shown = Some(digest(token));
        self.session_where(id, |held, _| held.tokens.refresh == shown).await
    }

    async fn session_where(
        &self,
        id: AccessId,
        is_current: impl Fn(&ClientSession, Timestamp) -> bool,
    ) -> Result<Option<Arc<ClientSession>>, Error> {
        let find = |state: &State| {
            let now = clock::now().max(state.time());
            let held = state.valid_client_session(id, now)?;
            is_current(held, now).then(|| held.clone())
        };
        if !self.was_ready_lately() {
            self.decider.catch_up().await?;
        }
        let found = self.decider.find(find).await?;
        if let Some(session) = &found {
            self.observations.note_activity(session.user, clock::now());
        }
        Ok(found)
    }

    /// When the access token of `session` expires. That is earlier than its lifetime says if its reason ends
    /// first, because an API that only verifies a JWT never asks again.
    pub fn end_of_access_token(&self, session: &ClientSession) -> Timestamp {
        let end = session.tokens.access_until.min(session.until);
        self.decider.look(|state| {
            let works_at = |ms| state.valid_client_session(session.id, Timestamp(ms)).is_some();
            if works_at(end.0.saturating_sub(1)) {
                return end;
            }
            // Time ends reasons, but never restores one, so bisection finds the moment.
            let mut range = clock::now().0..end.0;
            while !range.is_empty() {
                let middle = range.start.midpoint(range.end);
                range = if works_at(middle) { middle + 1..range.end } else { range.start..middle };
            }
            Timestamp(range.end)
        })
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
        match self.decider.propose(command).await? {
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
        let NewTokens { id, access, refresh, digests } = new;
        let held = self.decider.look(|state| state.valid_client_session(id, clock::now()).cloned());
        if granted == Err(GrantError::Used) && held.is_some() {
            self.end_client_session(id).await?;
        }
        // A further refresh may have replaced them by now. The answer must not describe its tokens.
        let issued = held.map(|session| {
            let tokens =
                if session.tokens.access == digests.access { session.tokens } else { digests };
            let session = ClientSession { tokens, ..ClientSession::clone(&session) };
            IssuedTokens { access, refresh, session }
        });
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
    fn new(family: RequestId, access: [u8; 32], refresh: Option<[u8; 32]>, access_ms: u64) -> Self {
        let id = id_of(family);
        let text = |secret: [u8; 32]| HEXLOWER.encode(secret.split_at(SECRET_BYTES).0);
        let access = format!("{ACCESS_MARK}{id}{}", text(access));
        let refresh = refresh.map(|secret| format!("{REFRESH_MARK}{family}{}", text(secret)));
        let digests = Tokens {
            access: digest(&access),
            access_until: clock::now().plus_ms(access_ms),
            refresh: refresh.as_deref().map(digest),
        };
        Self { id, access, refresh, digests }
    }
}

/// Names the current access token of `session`, and opens nothing.
pub fn access_token_id(session: &ClientSession) -> String {
    format!("{}{}", session.id, HEXLOWER.encode(session.tokens.access.split_at(8).0))
}

fn id_of(family: RequestId) -> AccessId {
    AccessId(digest(&family.to_string()).first_chunk().copied().unwrap_or_default())
}

/// The 128 bits with which a token begins, behind its mark.
fn id_in<T: std::str::FromStr>(token: &str, mark: &str) -> Option<T> {
    token.strip_prefix(mark)?.get(..32)?.parse().ok()
}
