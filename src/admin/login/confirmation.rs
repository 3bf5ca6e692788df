//! Events that programs have their users confirm, such as payments.
//!
//! The app shows what the program says about the event. The answer is recorded beside the logins, and
//! lets nobody in.

use std::time::Duration;

use async_trait::async_trait;
use watchword_api::{self as api, ConfirmationState, ConfirmationView};
use watchword_base::clock::rfc3339;
use watchword_base::sender;
use watchword_core::client::CONSOLE;
use watchword_core::id::RequestId;
use watchword_core::login::attempt::Asker;

use crate::history::attempt::refused_event;
use crate::login::{checked_text, timeout};
use crate::{Admin, AdminError, Handler, Repetition};
use watchword_auth::{ApiLogin, LoginInput, LoginStatus, OpenLogin};

#[async_trait]
impl Handler<api::RequestConfirmation> for Admin {
    async fn handle(&self, op: api::RequestConfirmation) -> Result<ConfirmationView, AdminError> {
        let spec = op.body;
        let client = self.program()?;
        self.covers_login(&spec.username)?;
        if !spec.text.chars().any(char::is_alphanumeric) {
            let reason = "say in `text` what the user confirms".to_owned();
            return Err(AdminError::Field { name: "text", reason });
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
        Ok(self.shown_event(&standing))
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
#[async_trait]
impl Handler<api::ShowConfirmation> for Admin {
    async fn handle(&self, op: api::ShowConfirmation) -> Result<ConfirmationView, AdminError> {
        let id = op.id.as_str();
        let asker = Asker::Event(self.program()?);
        self.known_event(self.awaited(asker, id, timeout(op.query.wait)).await?, id)
    }
}

#[async_trait]
impl Handler<api::CancelConfirmation> for Admin {
    async fn handle(&self, op: api::CancelConfirmation) -> Result<ConfirmationView, AdminError> {
        let id = op.id.as_str();
        let asker = Asker::Event(self.program()?);
        self.known_event(self.logins.cancel(asker, id).await?, id)
    }
}

/// Asks a user in the app whether they are the one who is calling the help desk. The help desk reads
/// a number to the caller, which the app asks for.
#[async_trait]
impl Handler<api::VerifyCaller> for Admin {
    async fn handle(&self, op: api::VerifyCaller) -> Result<ConfirmationView, AdminError> {
        let state = self.state().await?;
        let (user, _) = self.find_visible(&state, api::VerifyCaller::NEEDS, &op.user)?;
        let asker: String = self.caller_name(&state).chars().take(48).collect();
        let event = ApiLogin {
            asker: Asker::Event(CONSOLE),
            id: RequestId(self.draw()?),
            username: state.own_name(user).to_string().into(),
            remote: Default::default(),
            browser: Default::default(),
            text: checked_text(&watchword_auth::help_desk_question(&asker))?,
        };
        Ok(self.shown_event(&self.logins.begin_api_login(&event, LoginInput::default()).await?))
    }

    async fn refresh(
        &self,
        _op: api::VerifyCaller,
        kept: ConfirmationView,
    ) -> Result<ConfirmationView, AdminError> {
        self.refreshed_event(Asker::Event(CONSOLE), kept).await
    }

    fn is_decision(answer: &ConfirmationView) -> bool {
        answer.status != ConfirmationState::Open
    }
}

/// The state of a verification. Waits for the user.
#[async_trait]
impl Handler<api::ShowVerification> for Admin {
    async fn handle(&self, op: api::ShowVerification) -> Result<ConfirmationView, AdminError> {
        let id = op.id.as_str();
        let state = self.state().await?;
        let (user, _) = self.find_visible(&state, api::ShowVerification::NEEDS, &op.user)?;
        let asked =
            id.parse().ok().and_then(|request| match state.open_challenges().of_request(request) {
                Some(open) => open.unanswered.user,
                None => state.attempts().of_request(request)?.1.user,
            });
        let unknown = || AdminError::NotFound { what: "verification", name: id.to_owned() };
        // Otherwise what one person has confirmed would count for another.
        if asked != Some(user) {
            return Err(unknown());
        }
        let standing = self.awaited(Asker::Event(CONSOLE), id, timeout(op.query.wait)).await?;
        Ok(self.shown_event(&standing.ok_or_else(unknown)?))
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
        let standing = self.logins.login_status(asker, id, timeout);
        Ok(match self.stop.run_until_cancelled(standing).await {
            Some(standing) => standing?,
            None => self.logins.login_status(asker, id, Duration::ZERO).await?,
        })
    }

    async fn refreshed_event(
        &self,
        asker: Asker,
        kept: ConfirmationView,
    ) -> Result<ConfirmationView, AdminError> {
        let decided = self.decided_since(asker, kept.id.as_deref()).await?;
        Ok(decided.map_or(kept, |status| self.shown_event(&status)))
    }

    fn known_event(
        &self,
        standing: Option<LoginStatus>,
        id: &str,
    ) -> Result<ConfirmationView, AdminError> {
        Ok(self.shown_event(&self.known(standing, ("confirmation", id))?))
    }

    fn shown_event(&self, standing: &LoginStatus) -> ConfirmationView {
        let decided = |status, reason: Option<String>, attempt: u64| ConfirmationView {
            status,
            id: None,
            number: None,
            expires: None,
            reason: reason.filter(|_| self.may_see_reasons()),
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
                decided(ConfirmationState::Refused, Some(refused_event(*reason)), *attempt)
            }
            LoginStatus::Open(OpenLogin { name, expires, number, .. }) => ConfirmationView {
                status: ConfirmationState::Open,
                id: Some(name.clone()),
                number: *number,
                expires: Some(rfc3339(*expires)),
                reason: None,
                time: None,
                attempt: None,
            },
        }
    }
}
