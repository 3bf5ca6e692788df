//! Somebody whom a web application or the console cannot ask for a second factor sets one up on the way.
//!
//! The portal does that, under its own policy. It only need not ask for the password again: the ticket
//! of the application is exchanged for one of the portal.

use watchword_core::client::{CONSOLE, PORTAL, SecondFactor, Source};
use watchword_core::id::{ChallengeId, UserId};
use watchword_core::login::attempt::{Asker, Reason};
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::strength::{PasskeyGrade, Unfit};

use super::PageStatus;
use super::question::Standing;
use crate::api_login::ApiLogin;
use crate::reply::ticket::Ticket;
use crate::request::login_context::LoginContext;
use crate::{ApiSignIns, Error};

/// What a client requires of a user who has no method that it takes.
#[derive(Clone)]
pub struct Requirement {
    /// Why the sign-in is refused.
    pub reason: Reason,
    /// The kinds of method that it takes.
    pub demanded: SecondFactor,
    /// The lowest grade of a passkey.
    pub grade: PasskeyGrade,
    /// When it will take a passkey that the user has.
    pub waits_until: Option<Timestamp>,
    /// Whether the user is an administrator none of whose methods may add another.
    pub needs_pass: bool,
}

impl LoginContext<'_> {
    /// Whether the page leads a user without a fitting method to the portal. There, it leads a new user to an
    /// invitation.
    pub(crate) fn leads_to_portal(&self) -> bool {
        if self.request.asker == Asker::Client(PORTAL) {
            return self.guards_first_method && !self.user.has_enrolled;
        }
        self.is_web || self.request.asker == Asker::Client(CONSOLE)
    }

    /// `None`: the user has a method that the client takes, even if it needs a guess budget.
    pub(super) fn unmet_requirement(&self, state: &State) -> Option<Requirement> {
        let reason = self.lacks_device()?;
        let Self { request, user, id, now, .. } = self;
        let (demanded, rule) = (request.policy.second_factor_for(user), &request.policy.passkeys);
        let devices = || {
            let all = state.devices_of(user).chain(state.app_tokens_for(request.asker, user));
            all.map(|(_, device)| device)
        };
        if self.is_budget_spent
            && devices()
                .any(|it| state.accepts_method(request.asker, &request.policy, user, it, *now))
        {
            return None;
        }
        let passkeys = devices().filter(|device| device.passkey().is_some());
        let waits = passkeys.filter_map(|it| match state.unfit(demanded, rule, it, *now)? {
            Unfit::Waiting(until) => Some(until),
            Unfit::Factor | Unfit::Grade(_) | Unfit::Model => None,
        });
        Some(Requirement {
            reason,
            demanded: demanded.clone(),
            grade: rule.needed_grade(),
            waits_until: waits.min(),
            needs_pass: !state.grants(*id).is_empty()
                && !devices().any(|device| state.may_step_up(*id, device, *now)),
        })
    }
}

impl ApiSignIns<'_> {
    /// The user whose password `ticket` shows, if the sign-in `login` can still go on.
    pub fn ticket_holder(&self, login: &ApiLogin, ticket: Ticket) -> Option<UserId> {
        let standing = self.standing(login, ticket)?;
        (standing.has_valid_ticket && standing.barred.is_none()).then_some(ticket.user)
    }

    /// Completes the status of a sign-in to a web application or the console, whose user may lack a method.
    pub(super) fn offer_enrolment(
        &self,
        standing: &Standing,
        mut page: PageStatus,
    ) -> Result<PageStatus, Error> {
        let (asker, ticket) = (standing.login.asker, standing.ticket);
        let Some(unmet) = standing.unmet.as_ref().filter(|_| page.may_retry) else {
            // The user is back from the portal, or has been away for too long.
            if matches!(page.setback, Some(Reason::DeviceMissing | Reason::FactorNotAllowed)) {
                page.setback = Some(Reason::ChallengeExpired);
            }
            return Ok(page);
        };
        page.setback = Some(unmet.reason);
        let may_enrol = self.decider.look(|state| {
            state.user(ticket.user).is_some_and(|user| state.settings().is_portal_open(user))
        });
        page.unmet = may_enrol.then(|| unmet.clone());
        let is_elsewhere = asker != Asker::Client(PORTAL);
        if may_enrol
            && is_elsewhere
            && self.decider.look(|state| counts_at_portal(state, asker, ticket))
        {
            // With an id of its own, the application's ticket outlasts the sign-in at the portal.
            let id = self.keys.short_digest("ticket for the portal", &[&ticket.life.id.0]);
            let life =
                ChallengeRef { id: ChallengeId(id.map_err(Error::Challenge)?), ..ticket.life };
            let sealed =
                self.tickets.seal_ticket(Asker::Client(PORTAL), &Ticket { life, ..ticket })?;
            page.portal_ticket = Some(sealed);
        }
        Ok(page)
    }
}

/// Whether the portal would have taken the password that `ticket` shows. The first source that knows a
/// user decides, so it must ask the same ones up to that. A session is no password.
fn counts_at_portal(state: &State, asker: Asker, ticket: Ticket) -> bool {
    let asked_until = |client, source: Source| {
        let user = state.user(ticket.user)?;
        let sources = state.client(client)?.policy.first_factor.sources_for(state, user);
        let earlier = sources.get(..sources.iter().position(|one| *one == source)?)?;
        let may_decide = |one: &Source| *one != Source::Local || user.password.is_some();
        Some(Vec::from_iter(earlier.iter().copied().filter(may_decide)))
    };
    let source = ticket.first.source().filter(|_| !ticket.first.is_passkey());
    source.zip(asker.client()).is_some_and(|((source, _), client)| {
        asked_until(client, source).is_some_and(|asked| Some(asked) == asked_until(PORTAL, source))
    })
}
