//! Asks the holder of a ticket, and takes the answers. One question is open at a time.

use watchword_base::clock;
use watchword_core::command::{AnswerChallenge, ChallengeReport};
use watchword_core::id::RequestId;
use watchword_core::limits::CHALLENGE_MS_MAX;
use watchword_core::login::attempt::Reason;
use watchword_core::login::lockout::admission::Entrance;
use watchword_core::time::Timestamp;
use watchword_core::user::Method;
use zeroize::Zeroizing;

use crate::api_login::login_handle::LoginHandle;
use crate::api_login::page::{Requirement, Way};
use crate::api_login::{ApiLogin, LoginStatus, UserAction, UserAnswer};
use crate::reply::challenge::{Expected, PendingLogin, PromptKind, new_challenge};
use crate::reply::prompt::passcode_prompt;
use crate::reply::ticket::Ticket;
use crate::request::login_context::UserLookup;
use crate::{ApiSignIns, Credential, Error, Request};

/// What this node's state says about the holder of a ticket. It may be old, so `apply` checks each
/// answer.
pub(super) struct Standing {
    pub(super) ticket: Ticket,
    /// The step, under the user's own name.
    pub(super) login: ApiLogin,
    pub(super) has_valid_ticket: bool,
    /// Why the user cannot sign in at present.
    pub(super) barred: Option<Reason>,
    pub(super) locked_until: Option<Timestamp>,
    pub(super) has_pin: bool,
    pub(super) is_budget_spent: bool,
    pub(super) leads_to_portal: bool,
    /// What the client requires, if it takes none of the user's methods.
    pub(super) unmet: Option<Requirement>,
    pub(super) ways: Vec<&'static str>,
    /// All methods: the user's default, then the client's order.
    order: Vec<Method>,
}

impl Standing {
    pub(super) fn offers(&self, way: Way) -> bool {
        self.ways.contains(&way.name())
    }
}

impl ApiSignIns<'_> {
    /// `None`: the user or the client is gone.
    pub(super) fn standing(&self, login: &ApiLogin, ticket: Ticket) -> Option<Standing> {
        let Ticket { user, first, life, .. } = ticket;
        let username = self.decider.look(|state| state.user(user).map(|_| state.own_name(user)))?;
        let login = ApiLogin { username, ..login.clone() };
        let ways = self.ways(login.asker, user);
        // The step itself may be decided already. No request has this id.
        let look = ApiLogin { id: RequestId([0; 16]), ..login.clone() };
        let request = look.request(self.decider, Credential::Nothing, None)?;
        request.observed().entrance = Entrance::Session;
        self.decider.look(|state| {
            let UserLookup::User(context) = UserLookup::in_state(state, &request, clock::now())
            else {
                return None;
            };
            let (record, now) = (&context.user, context.now);
            let barred = request.admit(state, (user, record), now).err();
            let passcode_lock = record.passcode_lockout.locked_until(now);
            // Only a lock that stops this sign-in counts. Wrong passwords of others may not.
            let locked_until = match barred {
                Some(Reason::PasswordLocked) => {
                    record.password_lockout.locked_until(now).max(passcode_lock)
                }
                Some(Reason::PasscodeLocked) => passcode_lock,
                _ => None,
            };
            Some(Standing {
                ticket,
                has_valid_ticket: life.expires > now
                    && context.first_factor_holds(first)
                    && !state.answered_challenges().contains(life),
                barred,
                locked_until,
                has_pin: record.pin.is_some(),
                is_budget_spent: context.is_budget_spent,
                leads_to_portal: context.leads_to_portal(),
                unmet: context.unmet_requirement(state),
                order: context.methods(None),
                ways,
                login,
            })
        })
    }

    /// A temporary access pass, or else the way that the user has taken last at this browser, or else
    /// the first in the order. Also returns whether the user has chosen it.
    pub(super) fn first_way(
        &self,
        standing: &Standing,
        last_way: Option<&str>,
    ) -> Result<(Option<Way>, bool), Error> {
        if standing.offers(Way::Pass) {
            return Ok((Some(Way::Pass), false));
        }
        let last = self.read_last_way(standing.ticket.user, last_way.unwrap_or_default())?;
        let has_site =
            self.decider.look(|state| self.factors.passkey_site(state.settings()).is_some());
        let mut methods = last.iter().chain(&standing.order).copied();
        let first = methods.find(|method| {
            standing.offers(Way::Method(*method)) && (has_site || *method != Method::Passkey)
        });
        Ok((first.map(Way::Method), first == last))
    }

    /// Leaves the question `before`, and asks in `way`. Unless the user has chosen that, the login may
    /// know a better one: a text to that phone may have got lost.
    pub(super) async fn ask_anew(
        &self,
        standing: &Standing,
        before: Option<LoginStatus>,
        way: Option<Way>,
        is_chosen: bool,
    ) -> Result<Option<LoginStatus>, Error> {
        if !standing.has_valid_ticket {
            return Ok(None);
        }
        if let Some(LoginStatus::Open(open)) = &before {
            self.leave(standing, &open.name).await?;
        }
        match way {
            Some(way) if way.is_at_hand() => self.question_at_hand(standing, way).map(Some),
            way => {
                let word = way.filter(|_| is_chosen).map_or("", Way::word);
                self.begin_with_ticket(standing, word).await.map(Some)
            }
        }
    }

    /// Ends a push, a text or a call that the user will not answer. It counts as one failure.
    async fn leave(&self, standing: &Standing, name: &str) -> Result<(), Error> {
        let login = &standing.login;
        let challenge = match LoginHandle::parse(name) {
            Some(LoginHandle::Request(id)) => {
                self.open_challenge_of(login.asker, id).map(|it| it.id)
            }
            Some(LoginHandle::Token { token, .. }) => {
                let sent = self.pending(login.asker, &token).filter(|pending| {
                    matches!(pending.expected, Expected::Factor { prompted: PromptKind::Text, .. })
                });
                sent.map(|pending| pending.challenge.id)
            }
            None => None,
        };
        let Some(challenge) = challenge else { return Ok(()) };
        // The browser may have got the question from a copy of this very form.
        if self.find_login(login.asker, login.id).await?.is_some() {
            return Ok(());
        }
        let open = self.decider.open_challenge(challenge);
        if open.is_none_or(|open| open.unanswered.user != Some(standing.ticket.user)) {
            return Ok(());
        }
        let answer = ChallengeReport::Left;
        self.decider.propose(AnswerChallenge { challenge, answer, sms: None }.into()).await?;
        Ok(())
    }

    /// The question for something that the user has at hand. It needs no entry of the log.
    pub(super) fn question_at_hand(
        &self,
        standing: &Standing,
        way: Way,
    ) -> Result<LoginStatus, Error> {
        let Standing { login, ticket: Ticket { cluster, user, first, .. }, .. } = standing;
        let (for_ms, prompt) = self.decider.look(|state| {
            let for_ms = match way {
                Way::Method(Method::Passkey) => state.settings().passkey_seconds() * 1000,
                // The sheet, or the token, may lie in another room.
                _ => CHALLENGE_MS_MAX,
            };
            (for_ms, passcode_prompt(state, login.asker, state.user(*user).map(AsRef::as_ref)))
        });
        let challenge = new_challenge(clock::now().plus_ms(for_ms)).map_err(Error::Challenge)?;
        let expected = Expected::Factor { first: *first, prompted: PromptKind::Passcode };
        let pending = PendingLogin::new(*cluster, *user, challenge, expected);
        let request = login.request(self.decider, Credential::Nothing, None);
        let asked =
            self.replies.issue_challenge(&request.ok_or(Error::ClientChanged)?, pending, prompt)?;
        self.challenge_status(login.asker, &login.username, asked)
    }

    /// Takes an answer to the question `before`.
    pub(super) async fn answer_at_page(
        &self,
        standing: &Standing,
        before: Option<LoginStatus>,
        way: Option<Way>,
        answer: UserAnswer,
    ) -> Result<Option<LoginStatus>, Error> {
        let needs_no_question = standing.has_valid_ticket && way.is_some_and(Way::is_at_hand);
        match (before, answer) {
            (Some(LoginStatus::Open(open)), answer) => {
                // One signature allows one guess at the PIN.
                let allows_retry = open.action != UserAction::PasskeyPin;
                let retry = |request: &mut Request| request.allows_retry = allows_retry;
                self.answer_adapted(&standing.login, &open.name, answer, retry).await
            }
            (_, UserAnswer::Typed(code)) if needs_no_question => {
                self.begin_with_ticket(standing, &code).await.map(Some)
            }
            (before, _) => Ok(before),
        }
    }

    /// Begins a login whose first factor the ticket shows. `typed` is a code, the word for a way, or
    /// nothing.
    async fn begin_with_ticket(
        &self,
        standing: &Standing,
        typed: &str,
    ) -> Result<LoginStatus, Error> {
        let Standing { login, ticket, .. } = standing;
        let typed = Credential::Typed(Zeroizing::new(typed.as_bytes().to_vec()));
        let mut request = login.request(self.decider, typed, None).ok_or(Error::ClientChanged)?;
        request.first_shown = Some(ticket.first());
        let outcome = self.authenticate_once(request).await;
        match self.status_after(login, outcome).await {
            // The user has left this question since the first copy of the form came.
            Err(Error::Superseded) => Ok(super::TIME_IS_UP),
            status => status,
        }
    }
}
