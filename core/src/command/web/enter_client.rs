//! Completes a sign-in to a web application.

use std::sync::Arc;

use crate::client::{Client, FirstFactor, SecondFactor, WebProtocol};
use crate::command::{Apply, Moment, RedeemLogin, Refusal, level_four};
use crate::id::{AccessId, UserId};
use crate::limits::WEB_URL_BYTES_MAX;
use crate::login::access::evidence::Evidence;
use crate::login::attempt::{Acceptance, Exemption, Verdict};
use crate::state::State;
use crate::time::Timestamp;
use crate::web::{Assurance, ClientSession, Entered, Tokens};

/// Uses up an accepted login at a web application, while its session lasts. This is what makes a code
/// or a ticket count once in the whole cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EnterClient {
    /// The login.
    pub login: RedeemLogin,
    /// What the application is told.
    pub assurance: Assurance,
    /// What it gets. `None`: a signed statement, and nothing to come back with.
    pub grant: Option<NewClientSession>,
}

/// A client session to open.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewClientSession {
    /// Drawn at random by the proposer.
    pub id: AccessId,
    /// What the tokens open.
    pub scope: Arc<str>,
    /// Whether the application has asked for access after the session. It gets that only if it may.
    pub wants_offline: bool,
    /// The first tokens.
    pub tokens: Tokens,
}

impl Apply for EnterClient {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { login, assurance, grant } = self;
        // The proposer repeats the command because it has not learned the outcome of the first one.
        if state.redemptions.of_attempt(login.redemption.attempt) == Some(&login.redemption) {
            return Ok(());
        }
        let fits = grant.as_ref().is_none_or(|grant| grant.scope.len() <= WEB_URL_BYTES_MAX);
        let Some(terms) = self.terms(state, at).filter(|_| fits) else {
            let is_used = state.redemptions.has_attempt(login.redemption.attempt);
            return Err(if is_used { Refusal::RedeemedAlready } else { Refusal::NotRedeemable });
        };
        let Terms { user, session_end, offline_ms, demanded, evidence } = terms;
        login.apply(state, at)?;
        state.accesses.note_entered(user, assurance.sid, login.client);
        let oidc = state.client(login.client).and_then(Client::oidc);
        if oidc.is_some_and(|oidc| !oidc.backchannel_logout_uri.is_empty()) {
            let entered = Entered { user, client: login.client, sid: assurance.sid };
            state.accesses.logouts.enter(entered, evidence.clone(), at.now);
        }
        if let Some(NewClientSession { id, scope, wants_offline, tokens }) = grant.clone() {
            let is_offline = wants_offline && offline_ms > 0;
            let until = if is_offline { at.now.plus_ms(offline_ms) } else { session_end };
            // Without a refresh token, nothing is left after the access token.
            let until =
                if tokens.refresh.is_some() { until } else { until.min(tokens.access_until) };
            state.accesses.at_clients.open(ClientSession {
                id,
                user,
                client: login.client,
                assurance: *assurance,
                demanded,
                scope,
                is_offline,
                tokens,
                since: at.now,
                repeatable_until: None,
                until,
                evidence,
            });
        }
        Ok(())
    }
}

/// What the grants of one sign-in get.
struct Terms {
    user: UserId,
    session_end: Timestamp,
    offline_ms: u64,
    demanded: SecondFactor,
    evidence: Option<Arc<Evidence>>,
}

impl EnterClient {
    /// `None`: the session has ended, or the client no longer takes what the login has shown. A code that was
    /// held back must not lead to tokens that would have ended meanwhile.
    fn terms(&self, state: &State, at: Moment) -> Option<Terms> {
        let Self { login, assurance, .. } = self;
        let id = login.user?;
        let user = state.user(id)?;
        let client = state.client(login.client)?;
        let attempt = state.attempts.get(login.redemption.attempt)?;
        let (session, shown) = state.web_session(id, assurance.sid, at.now)?;
        if client.policy.first_factor != FirstFactor::None
            && !shown.has_password_for(state, user, client)
        {
            return None;
        }
        let evidence = if state.rules().keeps_evidence {
            let mut evidence = state.evidence_of(login.redemption.attempt)?;
            if evidence.by == Some(Acceptance::Session) {
                evidence.by = Some(shown.shown(assurance.factor?)?);
            }
            state.upholds(Some(id), &evidence, at.now).then_some(())?;
            Some(Arc::new(evidence))
        } else {
            let client = (login.client, client);
            level_four::may_enter(state, client, (id, user), attempt, (shown, assurance))
                .then_some(())?;
            None
        };
        let offline_ms = match &client.web()?.protocol {
            WebProtocol::Oidc(oidc) => oidc.offline_ms,
            WebProtocol::Entra(_) | WebProtocol::Saml(_) | WebProtocol::Proxy(_) => 0,
        };
        let is_exempt = attempt.verdict == Verdict::Accepted(Acceptance::Exempt(Exemption::User));
        let demanded = if is_exempt {
            SecondFactor::None
        } else {
            client.policy.second_factor_for(user).clone()
        };
        Some(Terms { user: id, session_end: session.until?, offline_ms, demanded, evidence })
    }
}
