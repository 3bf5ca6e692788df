//! Events that programs have their users confirm, such as payments.
//!
//! The app shows what the program says about the event. The answer is recorded beside the logins, and
//! lets nobody in.

use std::time::Duration;

use watchword_api::{self as api, ConfirmationState, ConfirmationView, ReasonCode};
use watchword_base::clock::rfc3339;
use watchword_base::{compiled_here, sender};
use watchword_core::id::RequestId;
use watchword_core::login::attempt::{Asker, Reason};

use crate::history::attempt::refused_event;
use crate::login::{checked_text, step, timeout};
use crate::{Admin, AdminError, Handler, Repetition};
use watchword_auth::{ApiLogin, LoginInput, LoginStatus, OpenLogin};

#[compiled_here]
impl Handler<api::RequestConfirmation> for Admin {
    async fn handle(&self, op: api::RequestConfirmation) -> Result<ConfirmationView, AdminError> {
        let spec = op.body;
        let client = self.program()?;
        self.covers_login(&spec.username)?;
        if !spec.text.chars().any(char::is_alphanumeric) {
            let reason = "`text` must describe what the user is confirming".to_owned();
            return Err(AdminError::field("text", reason));
        }
        let event = ApiLogin {
            asker: Asker::Event(client),
            id: RequestId(self.draw()?),
            username: spec.username.as_str().into(),
            remote: sender::reported(&spec.remote).into(),
            browser: Default::default(),
            text: checked_text(&spec.text)?,
        };
        let standing = self.logins.begin_api_login(&event, LoginInput::default()).await?;
        Ok(self.shown_event(event.asker, &standing))
    }

    fn repetition(_: &api::RequestConfirmation) -> Repetition {
        Repetition::Login
    }

    async fn refresh(
        &self,
        _op: api::RequestConfirmation,
        kept: ConfirmationView,
    ) -> Result<ConfirmationView, AdminError> {
        self.refreshed_event(Asker::Event(self.program()?), kept).await
    }

    fn is_decision(answer: &ConfirmationView) -> bool {
        answer.status != ConfirmationState::Open
    }
}

/// The state of a confirmation. Waits for an open one.
#[compiled_here]
impl Handler<api::ShowConfirmation> for Admin {
    async fn handle(&self, op: api::ShowConfirmation) -> Result<ConfirmationView, AdminError> {
        let id = op.id.as_str();
        let asker = Asker::Event(self.program()?);
        self.known_event(asker, self.awaited(asker, id, timeout(op.query.wait)).await?, id)
    }
}

#[compiled_here]
impl Handler<api::CancelConfirmation> for Admin {
    async fn handle(&self, op: api::CancelConfirmation) -> Result<ConfirmationView, AdminError> {
        let id = op.id.as_str();
        let asker = Asker::Event(self.program()?);
        self.known_event(asker, self.logins.cancel(asker, id).await?, id)
    }
}

impl Admin {
    /// The state of a login or an event. Waits for its user. A node that stops answers at once, so that
    /// the program asks another.
    pub(crate) async fn awaited(
        &self,
        asker: Asker,
        id: &str,
        timeout: Duration,
    ) -> Result<Option<LoginStatus>, AdminError> {
        let standing = self.side().login_status(asker, id, timeout);
        Ok(match self.stop.run_until_cancelled(standing).await {
            Some(standing) => standing?,
            None => self.side().login_status(asker, id, Duration::ZERO).await?,
        })
    }

    pub(super) async fn refreshed_event(
        &self,
        asker: Asker,
        kept: ConfirmationView,
    ) -> Result<ConfirmationView, AdminError> {
        let decided = self.decided_since(asker, kept.id.as_deref()).await?;
        Ok(decided.map_or(kept, |status| self.shown_event(asker, &status)))
    }

    fn known_event(
        &self,
        asker: Asker,
        standing: Option<LoginStatus>,
        id: &str,
    ) -> Result<ConfirmationView, AdminError> {
        Ok(self.shown_event(asker, &self.known(standing, ("confirmation", id))?))
    }

    pub(super) fn shown_event(&self, asker: Asker, standing: &LoginStatus) -> ConfirmationView {
        let visible = |reason: Option<Reason>| reason.filter(|_| self.may_see_reasons());
        let decided = |status, reason: Option<Reason>, attempt: u64| ConfirmationView {
            status,
            id: None,
            asks: None,
            number: None,
            expires: None,
            reason: visible(reason).map(|reason| refused_event(asker, reason)),
            reason_code: visible(reason).map(ReasonCode::from),
            time: self
                .cluster
                .look(|state| state.attempts().get(attempt).map(|one| rfc3339(one.time))),
            attempt: Some(attempt),
        };
        match standing {
            LoginStatus::Accepted { attempt, .. } => {
                decided(ConfirmationState::Confirmed, None, *attempt)
            }
            LoginStatus::Refused { reason, attempt } => {
                decided(ConfirmationState::Refused, Some(*reason), *attempt)
            }
            LoginStatus::Open(OpenLogin { name, action, expires, number, .. }) => {
                ConfirmationView {
                    status: ConfirmationState::Open,
                    id: Some(name.clone()),
                    asks: (asker == Asker::HelpDesk).then(|| step(*action)),
                    number: *number,
                    expires: Some(rfc3339(*expires)),
                    reason: None,
                    reason_code: None,
                    time: None,
                    attempt: None,
                }
            }
        }
    }
}
