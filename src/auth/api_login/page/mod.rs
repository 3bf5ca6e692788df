//! Sign-ins at the nodes' own pages, where a mistake costs one step.
//!
//! ```text
//!   password ──► ticket ──► question ─┬─ right ──────────────────────────► accepted
//!                  ▲            ▲     ├─ mistyped ───► the same question
//!                  │            └─────┼─ another way, or once more
//!                  └──────────────────┴─ denied, unanswered, not sent
//! ```
//!
//! Each question is a login like any other, which counts its failures. The browser keeps the ticket and
//! the name of the question, so any node takes the next step. All copies of a form have one request id:
//! the log decides it once, and sends one text for it.

mod enrolment;
mod question;
mod way;

use std::time::Duration;

use smol_str::SmolStr;
use watchword_base::{clock, compiled_here};
use watchword_core::id::RequestId;
use watchword_core::limits::DECISION_MS;
use watchword_core::login::attempt::{Acceptance, Reason, Verdict};
use watchword_core::time::Timestamp;
use watchword_core::user::Method;

use crate::api_login::login_handle::LoginHandle;
pub use crate::api_login::page::enrolment::Requirement;
use crate::api_login::page::question::Standing;
pub use crate::api_login::page::way::Way;
use crate::api_login::{ApiLogin, LoginInput, LoginStatus, UserAction, UserAnswer};
use crate::reply::challenge::{Expected, PendingLogin};
use crate::reply::ticket::{Ticket, ticket_id};
use crate::{ApiSignIns, Error, Request};

/// A step that a browser takes.
pub struct PageRequest {
    /// `None`: the first factor is not shown yet.
    pub ticket: Option<Ticket>,
    /// The name of the latest question.
    pub question: Option<String>,
    /// The way of that question.
    pub way: Option<Way>,
    /// What the browser has kept of an earlier [`PageStatus::last_way`].
    pub last_way: Option<String>,
    /// What the user does.
    pub action: PageAction,
}

/// What the user of a page does.
pub enum PageAction {
    /// Begins to sign in.
    Begin(LoginInput),
    /// Wants to be asked in this way.
    Ask(Way),
    /// Answers the question.
    Answer(UserAnswer),
    /// Loads the page. That sends nothing to any phone.
    Look,
}

/// What a page shows after a step.
pub struct PageStatus {
    /// The question that is open now, or the decision.
    pub status: LoginStatus,
    /// What has gone wrong, if the user may know it.
    pub setback: Option<Reason>,
    /// The request by which a reload finds a refusal again.
    pub refused: Option<RequestId>,
    /// The ticket. It may have ended.
    pub ticket: Option<Ticket>,
    /// Whether the user can be asked again without the password.
    pub may_retry: bool,
    /// The user's name, if the first factor was right.
    pub username: SmolStr,
    /// Whether the user has a PIN.
    pub has_pin: bool,
    /// Whether the user's guess budget is used up.
    pub is_budget_spent: bool,
    /// When a lock of the user ends.
    pub locked_until: Option<Timestamp>,
    /// The way of the latest question. After an accept, only a pass is named.
    pub way: Option<Way>,
    /// The ways in which the user can answer.
    pub ways: Vec<&'static str>,
    /// What the browser keeps after an accept, so that it asks in the same way next time.
    pub last_way: Option<String>,
    /// What the user lacks for this web application or the console, if the portal is open.
    pub unmet: Option<Requirement>,
    /// With that: the sealed ticket for the portal, if that would have taken the same password.
    pub portal_ticket: Option<String>,
}

impl PageStatus {
    /// The number in a refusal that the log has no record of.
    pub const NO_ATTEMPT: u64 = crate::Outcome::NO_ATTEMPT;

    fn plain(status: LoginStatus) -> Self {
        Self {
            status,
            setback: None,
            refused: None,
            ticket: None,
            may_retry: false,
            username: SmolStr::default(),
            has_pin: false,
            is_budget_spent: false,
            locked_until: None,
            way: None,
            ways: Vec::new(),
            last_way: None,
            unmet: None,
            portal_ticket: None,
        }
    }
}

/// No question is open, and the log does not say why.
const TIME_IS_UP: LoginStatus =
    LoginStatus::Refused { reason: Reason::ChallengeExpired, attempt: PageStatus::NO_ATTEMPT };

impl ApiSignIns<'_> {
    /// Takes a step of a sign-in at a page, or of showing the second factor again there.
    ///
    /// # Errors
    /// When nothing could be decided. The same step may be sent to another node.
    #[compiled_here]
    pub async fn step_at_page(
        &self,
        login: &ApiLogin,
        step: PageRequest,
    ) -> Result<PageStatus, Error> {
        let mut page = match step.ticket {
            Some(ticket) => self.step_with_ticket(login, ticket, step).await?,
            None => self.step_without_ticket(login, step).await?,
        };
        if let LoginStatus::Accepted { by, attempt } = page.status
            && let Some(user) = self.decider.look(|state| state.attempts().get(attempt)?.user)
        {
            page.last_way = self.last_way(user, by)?;
            page.way = (by == Acceptance::AccessPass).then_some(Way::Pass);
        }
        Ok(page)
    }

    /// The password, or the answer to a directory's own question. Their refusal names no cause: it
    /// would tell a stranger who exists.
    async fn step_without_ticket(
        &self,
        login: &ApiLogin,
        step: PageRequest,
    ) -> Result<PageStatus, Error> {
        let wants_ticket = |request: &mut Request| request.wants_ticket = true;
        // A passkey that has come before the password may be followed by a PIN.
        let knows_password =
            step.question.as_ref().is_some_and(|name| self.user_of(login.asker, name).is_some())
                && matches!(step.action, PageAction::Answer(_));
        let status = match (step.action, &step.question) {
            (PageAction::Begin(typed), _) => {
                Some(self.begin_adapted(login, typed, wants_ticket).await?)
            }
            (PageAction::Answer(answer), Some(name)) => {
                self.answer_adapted(login, name, answer, wants_ticket).await?
            }
            (_, name) => self.question_status(login, name.as_deref()).await?,
        };
        let Some(status) = status.filter(|status| !self.is_outdated(status)) else {
            let setback = Some(Reason::ChallengeExpired);
            return Ok(PageStatus { setback, ..PageStatus::plain(TIME_IS_UP) });
        };
        let Some(ticket) = self.ticket_in(login, &status)? else {
            let setback = match status {
                // Only a right password leads to this one.
                LoginStatus::Refused { reason: reason @ Reason::NotInGroup, .. } => Some(reason),
                // The report has revoked the ticket. Only a right password leads to a question.
                LoginStatus::Refused { reason: reason @ Reason::FraudReported, .. } => Some(reason),
                // This one says nothing about the user. A throttle would: it spares familiar users.
                LoginStatus::Refused { reason: reason @ Reason::NetworkDenied, .. } => Some(reason),
                LoginStatus::Refused { reason, .. } if knows_password => Some(reason),
                _ => None,
            };
            let way = setback.filter(|_| knows_password).map(|_| Way::Method(Method::Passkey));
            return Ok(PageStatus { setback, way, ..PageStatus::plain(status) });
        };
        let id = self.keys.short_digest("first question", &[&login.id.0]);
        let first = ApiLogin { id: RequestId(id.map_err(Error::Challenge)?), ..login.clone() };
        let action = PageAction::Begin(LoginInput::default());
        self.step_with_ticket(&first, ticket, PageRequest { action, way: None, ..step }).await
    }

    async fn step_with_ticket(
        &self,
        login: &ApiLogin,
        ticket: Ticket,
        step: PageRequest,
    ) -> Result<PageStatus, Error> {
        let Some(standing) = self.standing(login, ticket) else {
            let setback = Some(Reason::ChallengeExpired);
            return Ok(PageStatus { setback, ..PageStatus::plain(TIME_IS_UP) });
        };
        let login = &standing.login;
        let PageRequest { question, mut way, last_way, action, .. } = step;
        let (is_look, is_answer) =
            (matches!(action, PageAction::Look), matches!(action, PageAction::Answer(_)));
        let question = question.as_deref();
        let before = self.question_before(login, question, is_look).await?;
        let may_close_question = !is_look && matches!(before, Some(LoginStatus::Open(_)));
        let mut status = match action {
            PageAction::Begin(_) => {
                let (first, is_chosen) = self.first_way(&standing, last_way.as_deref())?;
                way = first;
                self.ask_anew(&standing, before, first, is_chosen).await?
            }
            _ if matches!(before, Some(LoginStatus::Accepted { .. })) => before,
            PageAction::Ask(chosen) if standing.ways.contains(&chosen.name()) => {
                way = Some(chosen);
                self.ask_anew(&standing, before, way, true).await?
            }
            PageAction::Answer(answer) => {
                self.answer_at_page(&standing, before, way, answer).await?
            }
            PageAction::Ask(_) | PageAction::Look => before,
        };
        let mut refused = None;
        // A copy of the form may have been quicker, and have closed the question.
        if !is_look
            && matches!(status, None | Some(LoginStatus::Refused { .. }))
            && let Some(copy) = self.find_login(login.asker, login.id).await?
        {
            (status, refused) = (Some(copy), Some(login.id));
        }
        let status = status.filter(|status| !self.is_outdated(status)).unwrap_or(TIME_IS_UP);
        if matches!(status, LoginStatus::Accepted { .. }) {
            return Ok(PageStatus { ticket: Some(ticket), ..PageStatus::plain(status) });
        }
        let page = PageStatus { refused, way, ..PageStatus::plain(status) };
        let page = self.with_setback(login, page, question.filter(|_| is_answer)).await?;
        // A failure may have locked the user. A question that the user has left counts as one.
        let may_have_failed = may_close_question || page.setback.is_some();
        let after = if may_have_failed { self.standing(login, ticket) } else { None };
        self.what_comes_next(after.as_ref().unwrap_or(&standing), page, is_look)
    }

    /// What has become of the latest question before this step.
    async fn question_before(
        &self,
        login: &ApiLogin,
        question: Option<&str>,
        is_look: bool,
    ) -> Result<Option<LoginStatus>, Error> {
        let known = self.question_status(login, question).await?;
        // The phone may have answered at another node a moment ago. While no fresh state can be read,
        // the page shows the question, and goes on waiting.
        let waits = matches!(&known, Some(LoginStatus::Open(open)) if !open.action.is_typed());
        if is_look && waits && self.decider.catch_up().await.is_ok() {
            return self.question_status(login, question).await;
        }
        Ok(known)
    }

    /// Says what has gone wrong in a step. `answered` is the question that the step has answered.
    async fn with_setback(
        &self,
        login: &ApiLogin,
        mut page: PageStatus,
        answered: Option<&str>,
    ) -> Result<PageStatus, Error> {
        match page.status {
            LoginStatus::Accepted { .. } => {}
            // The second factor was right. The caller goes on with a new password.
            LoginStatus::Refused {
                reason: Reason::PasswordExpired | Reason::PasswordMustChange,
                ..
            } => page.way = None,
            LoginStatus::Refused { reason, .. } => page.setback = Some(reason),
            // The login may have turned to a token, because it has not reached the phone.
            LoginStatus::Open(_) => page.setback = self.unreached_in(login.id),
        }
        // A mistyped code leaves its question open.
        if matches!(page.status, LoginStatus::Refused { .. })
            && let Some(open @ LoginStatus::Open(_)) = self.question_status(login, answered).await?
        {
            page.status = open;
        }
        Ok(page)
    }

    /// Completes the status of a sign-in that is not accepted.
    fn what_comes_next(
        &self,
        standing: &Standing,
        mut page: PageStatus,
        is_look: bool,
    ) -> Result<PageStatus, Error> {
        // Somebody else knows the password, and may be the one at this browser.
        let is_reported = page.setback == Some(Reason::FraudReported);
        let may_retry = standing.has_valid_ticket && !is_reported;
        let at_hand = page.way.filter(|way| way.is_at_hand() && may_retry);
        match (&page.status, standing.barred.filter(|_| !is_reported), at_hand) {
            (_, Some(reason), _) => {
                page.status = LoginStatus::Refused { reason, attempt: PageStatus::NO_ATTEMPT };
                (page.setback, page.refused) = (Some(reason), None);
            }
            (LoginStatus::Refused { .. }, None, Some(way)) => {
                page.status = self.question_at_hand(standing, way)?;
                // Nobody has lost anything by the end of the earlier question.
                page.setback = page.setback.filter(|_| !is_look);
            }
            _ => {}
        }
        if let LoginStatus::Open(open) = &page.status {
            let offered = || Way::AT_HAND.into_iter().find(|way| standing.offers(*way));
            page.way = match open.action {
                UserAction::App => Some(Way::Method(Method::App)),
                UserAction::Call => Some(Way::Method(Method::Call)),
                UserAction::Text | UserAction::Reply => Some(Way::Method(Method::Text)),
                UserAction::Question => Some(Way::Questions),
                UserAction::Passcode => page.way.filter(|way| way.is_at_hand()).or_else(offered),
                _ => page.way,
            };
            // The budget may have run out since the question was asked.
            if standing.is_budget_spent && !page.way.is_some_and(|way| standing.offers(way)) {
                let reason = Reason::GuessBudgetSpent;
                page.status = LoginStatus::Refused { reason, attempt: PageStatus::NO_ATTEMPT };
                (page.setback, page.refused, page.way) = (Some(reason), None, None);
            }
        }
        let page = PageStatus {
            ticket: Some(standing.ticket),
            may_retry,
            username: standing.login.username.clone(),
            has_pin: standing.has_pin,
            is_budget_spent: standing.is_budget_spent,
            locked_until: standing.locked_until,
            ways: standing.ways.clone(),
            ..page
        };
        let is_refused = matches!(page.status, LoginStatus::Refused { .. });
        if standing.leads_to_portal && is_refused && standing.barred.is_none() && !is_reported {
            return self.offer_enrolment(standing, page);
        }
        Ok(page)
    }

    /// What has become of the question with this name.
    async fn question_status(
        &self,
        login: &ApiLogin,
        name: Option<&str>,
    ) -> Result<Option<LoginStatus>, Error> {
        let Some(name) = name else { return Ok(None) };
        let status = match name.parse() {
            Ok(request) => self.find_login(login.asker, request).await?,
            Err(_) => self.login_status(login.asker, name, Duration::ZERO).await?,
        };
        Ok(status.filter(|status| !self.is_outdated(status)))
    }

    /// Whether `status` is from so long ago that it opens no session, or tells nothing about now.
    fn is_outdated(&self, status: &LoginStatus) -> bool {
        match *status {
            LoginStatus::Accepted { attempt, .. } => self.decider.look(|state| {
                let time = state.attempts().get(attempt).map(|attempt| attempt.time);
                time.is_none_or(|time| clock::now().ms_since(time) >= DECISION_MS)
            }),
            LoginStatus::Refused { reason, .. } => reason == Reason::RequestReplayed,
            LoginStatus::Open(_) => false,
        }
    }

    /// Why `request` has not reached its user, if so.
    fn unreached_in(&self, request: RequestId) -> Option<Reason> {
        match self.decider.look(|state| Some(state.attempts().of_request(request)?.1.verdict))? {
            Verdict::Refused(reason) if reason.is_unreached() => Some(reason),
            Verdict::Refused(_) | Verdict::Accepted(_) => None,
        }
    }

    /// The ticket, if the examination of `login` has stopped for one.
    pub(crate) fn ticket_in(
        &self,
        login: &ApiLogin,
        status: &LoginStatus,
    ) -> Result<Option<Ticket>, Error> {
        let LoginStatus::Open(open) = status else { return Ok(None) };
        let Some(LoginHandle::Token { token, .. }) = LoginHandle::parse(&open.name) else {
            return Ok(None);
        };
        let id = ticket_id(self.keys, login.id)?;
        Ok(match self.pending(login.asker, &token) {
            Some(PendingLogin {
                cluster,
                user,
                challenge: life,
                expected: Expected::Factor { first, .. },
                ..
            }) if life.id == id => {
                let generation = self.decider.look(|state| state.ticket_generation(user));
                Some(Ticket { cluster, user, first, life, generation })
            }
            _ => None,
        })
    }
}
