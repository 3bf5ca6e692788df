//! Events that programs have their users confirm, such as payments.
//!
//! The app shows what the program says about the event. The answer is recorded beside the logins, and
//! lets nobody in.

use std::time::Duration;

use watchword_admin_kit::history::attempt::refused_event;
use watchword_admin_kit::history::wait_time;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, ConfirmationState, ConfirmationView, ReasonCode};
use watchword_auth::{ApiLogin, LoginInput, LoginStatus, OpenLogin};
use watchword_base::clock::rfc3339;
use watchword_base::{compiled_here, sender};
use watchword_core::id::RequestId;
use watchword_core::login::attempt::{Asker, Reason};

use super::{checked_text, covers_login, decided_since, known, may_see_reasons, program, step};
use crate::SignIns;

#[compiled_here]
impl Handler<api::RequestConfirmation> for SignIns {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::RequestConfirmation,
    ) -> Result<ConfirmationView> {
        let spec = op.body;
        let client = program(caller)?;
        covers_login(caller, &spec.username)?;
        if !spec.text.chars().any(char::is_alphanumeric) {
            let reason = "`text` must describe what the user is confirming".to_owned();
            return Err(AdminError::field("text", reason));
        }
        let event = ApiLogin {
            asker: Asker::Event(client),
            id: RequestId(caller.draw()?),
            username: spec.username.as_str().into(),
            remote: sender::reported(&spec.remote).into(),
            server: caller.context.address(),
            browser: Default::default(),
            text: checked_text(&spec.text)?,
        };
        let standing = caller.logins.api().begin_api_login(&event, LoginInput::default()).await?;
        Ok(shown_event(caller, event.asker, &standing))
    }

    fn repetition(_: &api::RequestConfirmation) -> Repetition {
        Repetition::Login
    }

    async fn refresh(
        &self,
        caller: &Caller,
        _op: api::RequestConfirmation,
        kept: ConfirmationView,
    ) -> Result<ConfirmationView> {
        refreshed_event(caller, Asker::Event(program(caller)?), kept).await
    }

    fn is_decision(answer: &ConfirmationView) -> bool {
        answer.status != ConfirmationState::Open
    }
}

/// The state of a confirmation. Waits for an open one.
#[compiled_here]
impl Handler<api::ShowConfirmation> for SignIns {
    async fn handle(&self, caller: &Caller, op: api::ShowConfirmation) -> Result<ConfirmationView> {
        let id = op.id.as_str();
        let asker = Asker::Event(program(caller)?);
        known_event(caller, asker, awaited(caller, asker, id, wait_time(op.query.wait)).await?, id)
    }
}

#[compiled_here]
impl Handler<api::CancelConfirmation> for SignIns {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::CancelConfirmation,
    ) -> Result<ConfirmationView> {
        let id = op.id.as_str();
        let asker = Asker::Event(program(caller)?);
        let server = caller.context.address();
        known_event(caller, asker, caller.logins.api().cancel(asker, id, server).await?, id)
    }
}

/// The state of a login or an event. Waits for its user. A node that stops answers at once, so that
/// the program asks another.
pub(crate) async fn awaited(
    caller: &Caller,
    asker: Asker,
    id: &str,
    timeout: Duration,
) -> Result<Option<LoginStatus>> {
    let sign_ins = caller.side().api();
    let standing = sign_ins.login_status(asker, id, timeout);
    Ok(match caller.stop.run_until_cancelled(standing).await {
        Some(standing) => standing?,
        None => caller.side().api().login_status(asker, id, Duration::ZERO).await?,
    })
}

pub(super) async fn refreshed_event(
    caller: &Caller,
    asker: Asker,
    kept: ConfirmationView,
) -> Result<ConfirmationView> {
    let decided = decided_since(caller, asker, kept.id.as_deref()).await?;
    Ok(decided.map_or(kept, |status| shown_event(caller, asker, &status)))
}

fn known_event(
    caller: &Caller,
    asker: Asker,
    standing: Option<LoginStatus>,
    id: &str,
) -> Result<ConfirmationView> {
    Ok(shown_event(caller, asker, &known(caller, standing, ("confirmation", id))?))
}

pub(super) fn shown_event(
    caller: &Caller,
    asker: Asker,
    standing: &LoginStatus,
) -> ConfirmationView {
    let visible = |reason: Option<Reason>| reason.filter(|_| may_see_reasons(caller));
    let decided = |status, reason: Option<Reason>, attempt: u64| ConfirmationView {
        status,
        id: None,
        asks: None,
        number: None,
        expires: None,
        reason: visible(reason).map(|reason| refused_event(asker, reason)),
        reason_code: visible(reason).map(ReasonCode::from),
        time: caller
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
        LoginStatus::Open(OpenLogin { name, action, expires, number, .. }) => ConfirmationView {
            status: ConfirmationState::Open,
            id: Some(name.clone()),
            asks: (asker == Asker::HelpDesk).then(|| step(*action)),
            number: *number,
            expires: Some(rfc3339(*expires)),
            reason: None,
            reason_code: None,
            time: None,
            attempt: None,
        },
    }
}
