//! Completes a sign-in to a web application.

use std::sync::Arc;

use crate::client::{Client, FirstFactor, SecondFactor, WebProtocol};
use crate::command::{Apply, Moment, RedeemLogin, Refusal};
use crate::id::AccessId;
use crate::limits::WEB_URL_BYTES_MAX;
use crate::login::attempt::{Acceptance, Exemption, Verdict};
use crate::login::policy::exempts;
use crate::state::State;
use crate::user::User;
use crate::web::{Assurance, ClientSession, Tokens, WebSession};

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
        let found = || {
            let (id, client) = (login.user?, state.client(login.client)?);
            let (session, shown) = state.web_session(id, assurance.sid, at.now)?;
            let offline_ms = match &client.web()?.protocol {
                WebProtocol::Oidc(oidc) => oidc.offline_ms,
                WebProtocol::Entra(_) | WebProtocol::Saml(_) | WebProtocol::Proxy(_) => 0,
            };
            let user = state.user(id).filter(|user| client.is_open_to(user))?;
            self.is_still_enough(state, client, user, shown).then_some(())?;
            let verdict = state.attempts.get(login.redemption.attempt)?.verdict;
            let demanded = if verdict == Verdict::Accepted(Acceptance::Exempt(Exemption::User)) {
                SecondFactor::None
            } else {
                client.policy.second_factor_for(user).clone()
            };
            Some((id, session.until?, offline_ms, demanded))
        };
        let fits = grant.as_ref().is_none_or(|grant| grant.scope.len() <= WEB_URL_BYTES_MAX);
        let Some((user, session_end, offline_ms, demanded)) = found().filter(|_| fits) else {
            let is_used = state.redemptions.has_attempt(login.redemption.attempt);
            return Err(if is_used { Refusal::RedeemedAlready } else { Refusal::NotRedeemable });
        };
        login.apply(state, at)?;
        state.accesses.note_entered(user, assurance.sid, login.client);
        let oidc = state.client(login.client).and_then(Client::oidc);
        if oidc.is_some_and(|oidc| !oidc.backchannel_logout_uri.is_empty()) {
            state.accesses.logouts.enter(user, login.client, assurance.sid, at.now);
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
            });
        }
        Ok(())
    }
}

impl EnterClient {
    /// Whether `client` still takes what the login has shown. Its policy, or the user's groups, may have
    /// changed since. That ends tokens, so a code which was held back must not lead to new ones.
    fn is_still_enough(
        &self,
        state: &State,
        client: &Client,
        user: &User,
        session: &WebSession,
    ) -> bool {
        let Some(attempt) = state.attempts.get(self.login.redemption.attempt) else { return false };
        let Verdict::Accepted(by) = attempt.verdict else { return false };
        let (policy, demanded) = (&client.policy, client.policy.second_factor_for(user));
        let has_second = match by {
            _ if *demanded == SecondFactor::None => true,
            Acceptance::FirstFactor => false,
            Acceptance::TrustedNetwork => policy.trusts(Some(attempt.remote.as_str())),
            Acceptance::Remembered => policy.remembering.is_some(),
            Acceptance::Browser => policy.remember_browser_ms > 0,
            Acceptance::Exempt(Exemption::Undelivered) => policy.exemptions.undelivered,
            Acceptance::Exempt(Exemption::User) => self.login.user.is_some_and(|id| {
                state.exemption_at(id, (self.login.client, policy), state.time).is_some()
            }),
            Acceptance::Exempt(why) => exempts(Some(&policy.exemptions), user, attempt.time, why),
            Acceptance::Session => self.assurance.factor.is_some_and(|factor| {
                let shown = session.factors.iter().find(|shown| shown.factor == factor);
                let device = shown.and_then(|shown| state.shown_by(shown.by));
                let is_taken = |device: &Arc<_>| state.takes(policy, user, device, state.time);
                demanded.allows(factor) && device.is_none_or(is_taken)
            }),
            Acceptance::AccessPass => !demanded.requires_passkey(),
            _ => state
                .shown_by(by)
                .is_none_or(|device| state.takes(policy, user, device, state.time)),
        };
        has_second
            && policy.denies(&attempt.remote).is_none()
            && (policy.first_factor == FirstFactor::None || session.has_password_for(client))
    }
}
