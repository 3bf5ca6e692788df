//! Finds out what a browser must still show for a web application, and logs its user in if that is
//! nothing. This never sends anything to a phone: any site can make a browser ask.

use serde::{Deserialize, Serialize};
use smol_str::SmolStr;
use watchword_base::{clock, compiled_here};
use watchword_core::access::Holder;
use watchword_core::client::{FirstFactor, SecondFactor};
use watchword_core::command::{Finding, FirstProof, Proof};
use watchword_core::id::{ClientId, RequestId, UserId};
use watchword_core::limits::{REDEEM_MS, USER_BROWSERS_MAX};
use watchword_core::login::access::{Access, Origin, Situation, Waiver};
use watchword_core::login::attempt::{Asker, Reason, Verdict};
use watchword_core::state::State;
use watchword_core::web::Assurance;
use watchword_core::{Applied, Command};

use super::session::{WebVisitor, session_with};
use super::token::CODE_MS;
use super::{digest, draw};
use crate::authenticate::EXAMINATIONS_MAX;
use crate::request::login_context::UserLookup;
use crate::web::WebTokens;
use crate::{ApiLogin, Credential, Error, Ticket};

/// What one request of an application demands, beyond the policy of its client.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct Demands {
    /// The user must sign in again, whatever the session has shown.
    pub is_fresh: bool,
    /// The user must have signed in within so many milliseconds.
    pub max_age_ms: Option<u64>,
    /// Nothing may replace the second factor. A policy that demands none of this user still wins.
    pub needs_second: bool,
    /// Only this user may sign in. If the client checks the first factor itself, the front must have
    /// verified its word for this name.
    pub user: Option<UserId>,
    /// Attempts from this number on were made for this request: see [`WebTokens::next_attempt`]. `None`:
    /// the browser has seen no page yet.
    pub since: Option<u64>,
}

/// What comes next for a request.
#[derive(Clone, Debug)]
pub enum WebStep {
    /// The user may enter.
    Admitted(Admission),
    /// The user has just signed in, and a campaign asks for something. The user may enter all the same: see
    /// [`WebVisitor::takes_prompt`].
    Prompt(UserId),
    /// The user must sign in from the start.
    NeedsPassword,
    /// The user must show a second factor: see [`WebTokens::step_up_ticket`].
    NeedsSecond {
        /// The user.
        user: UserId,
        /// What stands in for the password.
        first: FirstProof,
    },
    /// The user may not enter. The history has the attempt, unless [`WebVisitor::asks_again`].
    Refused(Reason),
    /// Somebody else has signed in than [`Demands::user`].
    OtherUser,
}

/// A login that the log has accepted at a web application. It lets nobody in until it is redeemed, which
/// works once.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Admission {
    /// The application.
    pub client: ClientId,
    /// The person.
    pub user: UserId,
    /// Number of the attempt.
    pub attempt: u64,
    /// What the application may be told.
    pub assurance: Assurance,
}

/// What this node's state says about a request.
enum Plan {
    Step(WebStep),
    /// The first factor is there.
    Login(SessionLogin),
}

struct SessionLogin {
    user: UserId,
    username: SmolStr,
    first: FirstProof,
    /// `None`: the user has no session in this browser.
    assurance: Option<Assurance>,
    /// Why the user cannot get in at present.
    barred: Option<Reason>,
}

impl WebTokens {
    /// Takes a request for the web application `client` as far as it goes without the user.
    ///
    /// # Errors
    /// When nothing could be decided, or the client is gone.
    #[compiled_here]
    pub async fn enter_web(
        &self,
        client: ClientId,
        demands: Demands,
        visitor: &WebVisitor,
    ) -> Result<WebStep, Error> {
        // Another node may have opened or used the session a moment ago. A stranger causes no read.
        let may_be_old = visitor.session.is_some() || demands.user.is_some();
        let mut is_fresh = may_be_old && demands.since.is_some();
        if is_fresh {
            self.decider.catch_up().await?;
        }
        for _ in 0..EXAMINATIONS_MAX {
            let plan = self.decider.look(|state| plan(state, client, demands, visitor));
            let step = match plan.ok_or(Error::ClientChanged)? {
                Plan::Step(step) => Some(step),
                Plan::Login(login) => {
                    self.log_in_by_session(client, demands, visitor, login).await?
                }
            };
            match step {
                Some(step @ (WebStep::Admitted(_) | WebStep::Refused(_))) => return Ok(step),
                Some(step) if is_fresh || !may_be_old => return Ok(step),
                Some(_) | None => self.decider.catch_up().await?,
            }
            is_fresh = true;
        }
        Err(Error::StateChanging)
    }

    /// The number for [`Demands::since`].
    ///
    /// # Errors
    /// When the demands need a fresh state, and none can be read.
    pub async fn next_attempt(&self, demands: Demands) -> Result<u64, Error> {
        if demands.is_fresh || demands.max_age_ms.is_some() {
            self.decider.catch_up().await?;
        }
        Ok(self.decider.look(|state| state.attempts().next()))
    }

    /// The sealed ticket with which the pages ask for the second factor after
    /// [`WebStep::NeedsSecond`]. All copies of a form have the same `key`.
    ///
    /// # Errors
    /// When it cannot be sealed.
    pub fn step_up_ticket(
        &self,
        client: ClientId,
        (user, first): (UserId, FirstProof),
        key: &str,
    ) -> Result<String, Error> {
        let id = self.keys.short_digest("step-up", &[&client.0, &user.0, key.as_bytes()]);
        let id = id.map_err(Error::Web)?;
        let ticket = self.decider.look(|state| Ticket::new(state, user, first, id));
        self.tickets.seal_ticket(Asker::Client(client), &ticket)
    }

    /// Proposes the login, unless the user must show something for it. `None`: the state was old.
    async fn log_in_by_session(
        &self,
        client: ClientId,
        demands: Demands,
        visitor: &WebVisitor,
        login: SessionLogin,
    ) -> Result<Option<WebStep>, Error> {
        let SessionLogin { user, username, first, assurance, barred } = login;
        if let Some(reason) = barred.filter(|_| visitor.asks_again) {
            return Ok(Some(WebStep::Refused(reason)));
        }
        let (asker, id, remote) =
            (Asker::Client(client), RequestId(draw()?), visitor.remote.clone());
        let (browser, text) = (visitor.browser, SmolStr::default());
        let login = ApiLogin { asker, id, username, remote, server: None, browser, text };
        let request = login.request(&self.decider, Credential::Nothing, None);
        let mut request = request.ok_or(Error::ClientChanged)?;
        request.expose_denied_address();
        let secrets = visitor.remembered.iter().take(USER_BROWSERS_MAX);
        request.proofs.remembered = secrets.map(|secret| digest(secret)).collect();
        let waiver = || {
            let lookup =
                self.decider.look(|state| UserLookup::in_state(state, &request, clock::now()));
            let UserLookup::User(context) = lookup else { return None };
            match context.access(&self.decider, true) {
                Access::Waived(Waiver::NotDemanded(_)) => Some(Proof::NotDemanded),
                Access::Waived(waiver) if !demands.needs_second => Some(waiver.proof()),
                Access::Waived(_) | Access::Denied(_) | Access::SecondFactor { .. } => None,
            }
        };
        let second = || match assurance? {
            Assurance { sid, factor: Some(_), .. } => Some(Proof::Session { sid }),
            Assurance { factor: None, .. } => waiver(),
        };
        let finding = barred.map(Finding::Failed);
        let Some(finding) = finding.or_else(|| Some(Finding::proven(first, second()?))) else {
            return Ok(Some(WebStep::NeedsSecond { user, first }));
        };
        if let Some(rate) = self.decider.look(|state| state.client(client)?.pace.rate_per_second) {
            self.write_limits.admit_api_login(client, rate)?;
        }
        let claim = request.conclusion(&self.decider, Some(user), None, finding, None);
        let decision = match self.decider.propose(Command::from(claim)).await? {
            Applied::Concluded(decision) => decision,
            Applied::Stale => return Ok(None),
            _ => return Err(Error::UnexpectedResult),
        };
        self.observations.count(&decision);
        Ok(Some(match decision.verdict {
            Verdict::Accepted(_) => {
                let assurance = assurance.ok_or(Error::UnexpectedResult)?;
                WebStep::Admitted(Admission { client, user, attempt: decision.attempt, assurance })
            }
            Verdict::Refused(reason) => WebStep::Refused(reason),
        }))
    }
}

/// `None`: there is no such web application.
fn plan(state: &State, id: ClientId, demands: Demands, visitor: &WebVisitor) -> Option<Plan> {
    let client = state.client(id).filter(|client| client.web().is_some())?;
    let now = clock::now().max(state.time());
    let is_new = |attempt: u64| demands.since.is_some_and(|since| attempt >= since);
    let login = |user, first, assurance| {
        let origin = Origin::signed(&visitor.remote);
        let Some(situation) = Situation::at(state, id, Some(user), origin, now) else {
            return Plan::Step(WebStep::Refused(Reason::UserUnknown));
        };
        let barred =
            if let Access::Denied(it) = situation.decide() { Some(it.reason()) } else { None };
        Plan::Login(SessionLogin { user, username: state.own_name(user), first, assurance, barred })
    };
    let is_vouched = client.policy.first_factor == FirstFactor::None;
    let vouched = demands.user.filter(|_| is_vouched);
    let from_the_start = || match vouched {
        Some(user) => login(user, FirstProof::Signed, None),
        None => Plan::Step(WebStep::NeedsPassword),
    };

    let access = visitor.session.as_deref().and_then(|secret| session_with(state, secret));
    let Some((&Holder::Person { user, attempt, client: at }, session)) =
        access.as_ref().and_then(|(_, access)| Some((&access.holder, access.web.as_deref()?)))
    else {
        return Some(from_the_start());
    };
    if demands.user.is_some_and(|wanted| wanted != user) {
        let has_answered = at == id && is_new(attempt) && !is_vouched;
        return Some(if has_answered { Plan::Step(WebStep::OtherUser) } else { from_the_start() });
    }
    // The sign-in that the user has made for this request needs no second login.
    let is_young = |time| now.ms_since(time) < REDEEM_MS - CODE_MS;
    let own = Some(attempt).filter(|&attempt| {
        at == id
            && is_new(attempt)
            && state.attempts().get(attempt).is_some_and(|it| is_young(it.time))
            && !state.redemptions().has_attempt(attempt)
    });
    let factor = session.factor_for(state, user, (id, client), now, own);
    let assurance = session.assurance(factor);
    let has_new_password = session.password.as_ref().is_some_and(|shown| is_new(shown.attempt));
    let has_new_factor = factor.is_some_and(|shown| is_new(shown.attempt));
    let is_too_old = demands.max_age_ms.is_some_and(|ms| now.ms_since(assurance.time) > ms)
        && !(has_new_password || has_new_factor);
    let (first, is_anew) = match vouched {
        Some(_) => (FirstProof::Signed, has_new_factor),
        None if state.user(user).is_some_and(|it| session.has_password_for(state, it, client)) => {
            (FirstProof::Session { sid: session.sid }, has_new_password)
        }
        None => return Some(from_the_start()),
    };
    if is_too_old || (demands.is_fresh && !is_anew) {
        return Some(from_the_start());
    }
    let is_enough = factor.is_some() || !(demands.needs_second || is_vouched);
    let demands_none = || {
        state
            .user(user)
            .is_some_and(|it| *client.policy.second_factor_for(it) == SecondFactor::None)
    };
    Some(match own.filter(|_| is_enough || demands_none()) {
        Some(_) if visitor.takes_prompt && state.campaign_prompt(user, now).is_some() => {
            Plan::Step(WebStep::Prompt(user))
        }
        Some(attempt) => {
            Plan::Step(WebStep::Admitted(Admission { client: id, user, attempt, assurance }))
        }
        None => login(user, first, Some(assurance)),
    })
}
