//! Makes requests of what a program sends, and reads the tokens that it gives back.

use std::sync::Arc;
use std::time::Duration;

use data_encoding::BASE64;
use watchword_base::clock;
use watchword_core::gateway::GatewayIdentity;
use watchword_core::limits::{DECISION_MS, REPETITION_MS};
use watchword_core::login::attempt::Asker;
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::login::challenge::open_challenge::OpenChallenge;
use watchword_core::mutant::Mutant;
use zeroize::Zeroizing;

use crate::api_login::login_handle::DirectoryPrompt;
use crate::api_login::status::decision_of;
use crate::api_login::{ApiLogin, LoginInput};
use crate::reply::challenge::{
    ChallengeToken, Expected, PendingLogin, PromptKind, TokenContent, client_of,
};
use crate::{ApiSignIns, Credential, Decider, Error, Outcome, Request, Requester};

impl ApiLogin {
    /// The request of a program. `None`: its client was removed.
    pub(crate) fn request(
        &self,
        decider: &Decider,
        credential: Credential,
        challenge: Option<&[u8]>,
    ) -> Option<Request> {
        let requester = decider.look(|state| {
            let client = state.client(self.asker.client()?)?;
            Some(Requester {
                asker: self.asker,
                revision: client.revision,
                policy: client.policy_for(self.asker).into_owned(),
                timeout: Duration::from_millis(client.pace.timeout_ms),
            })
        })?;
        let mut request = Request::new(self.id, requester, self.username.clone(), credential);
        request.challenge = challenge.map(Into::into);
        request.remote = self.remote.clone();
        request.gateway = self.server.map(GatewayIdentity::at).map(Arc::new);
        request.browser = self.browser;
        request.text = self.text.clone();
        // The program has proved who it is, over TLS.
        request.is_remote_signed = true;
        request.is_signed = true;
        request.is_polling = true;
        // The adapter keeps people on their page after a typing mistake, and so does a trial.
        request.allows_retry = matches!(self.asker, Asker::Trial(_))
            || decider.look(|state| {
                state.client(client_of(self.asker)).is_some_and(|client| client.adfs().is_some())
            });
        Some(request)
    }
}

impl ApiSignIns<'_> {
    /// Authenticates a request, unless it was decided long ago. Over RADIUS, anybody may have kept
    /// such a packet, so it is refused. A program has proved who it is, and gets the decision again
    /// for ten minutes.
    pub(super) async fn authenticate_once(&self, request: Request) -> Result<Outcome, Error> {
        let now = clock::now();
        let long_ago = self.decider.look(|state| {
            let (number, attempt) = state.attempts().of_request(request.id)?;
            let age = now.ms_since(attempt.time);
            (DECISION_MS..REPETITION_MS).contains(&age).then(|| decision_of(number, attempt))
        });
        match long_ago.filter(|_| !Mutant::DecideAgain.is_active()) {
            Some(decision) => self.replies.outcome(&request, decision, None).await,
            None => self.logins.authenticate(request).await,
        }
    }

    /// The login that a token belongs to, with the name of its user and the address at which it
    /// began. `None`: the token is none of this client's, or the user was deleted.
    pub(super) fn login_of_token(
        &self,
        login: &ApiLogin,
        token: &[u8],
        asked: Option<DirectoryPrompt>,
    ) -> Option<ApiLogin> {
        let TokenContent { token, address, .. } =
            TokenContent::open(self.keys, client_of(login.asker), token)?;
        let username = match token {
            ChallengeToken::Pending(pending) | ChallengeToken::Alias { login: pending, .. } => {
                let user = pending.user;
                self.decider.look(|state| state.user(user).map(|_| state.own_name(user)))?
            }
            // It knows the user by the name with which the login began.
            ChallengeToken::Directory(_) => asked?.username,
        };
        let remote = if login.remote.is_empty() { address } else { login.remote.clone() };
        Some(ApiLogin { username, remote, ..login.clone() })
    }

    /// A token that takes what the user types instead of answering out of band. Nobody answers an
    /// event so.
    pub(super) fn typed_answer_token(
        &self,
        open: &OpenChallenge,
    ) -> Result<Option<Vec<u8>>, Error> {
        let is_event = matches!(open.unanswered.asker, Asker::Event(_));
        let Some(user) = open.unanswered.user.filter(|_| !is_event) else { return Ok(None) };
        let cluster = self.decider.look(|state| state.decider_id());
        let challenge = ChallengeRef { id: open.id, expires: open.expires };
        let expected = Expected::Factor { first: open.first, prompted: PromptKind::Passcode };
        let token = ChallengeToken::Pending(PendingLogin::new(cluster, user, challenge, expected));
        let claim = &open.unanswered;
        let address = if claim.is_remote_signed { claim.remote.as_str() } else { "" };
        self.replies.seal_with_address(&token, client_of(claim.asker), address).map(Some)
    }

    pub(super) fn pending(&self, asker: Asker, token: &[u8]) -> Option<PendingLogin> {
        match ChallengeToken::open(self.keys, client_of(asker), token)? {
            ChallengeToken::Pending(login) | ChallengeToken::Alias { login, .. } => Some(login),
            ChallengeToken::Directory(_) => None,
        }
    }
}

/// Password and passcode in one text, from which both can be told without doubt. OpenVPN clients
/// send the same.
pub(super) fn credential(typed: LoginInput) -> Credential {
    let text = match (typed.password, typed.passcode) {
        (None, None) => return Credential::Nothing,
        (None, Some(passcode)) => passcode,
        (Some(password), passcode) => {
            let encoded = |text: &str| Zeroizing::new(BASE64.encode(text.as_bytes()));
            let passcode = passcode.as_deref().map_or("", String::as_str);
            let (password, passcode) = (encoded(&password), encoded(passcode));
            Zeroizing::new(format!("SCRV1:{}:{}", *password, *passcode))
        }
    };
    Credential::Typed(Zeroizing::new(text.as_bytes().to_vec()))
}
