//! A help desk makes sure that its caller is a certain user, by one of the user's methods.
//!
//! A verification takes the way of a login, but lets nobody in. So a passcode that the caller reads
//! aloud is used up on all nodes, and a wrong one counts towards the user's lock-out.

use std::time::Duration;

use smol_str::SmolStr;
use watchword_admin_kit::history::attempt::refused_event;
use watchword_admin_kit::history::wait_time;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, ConfirmationState, ConfirmationView, VerificationMethod};
use watchword_auth::{ApiLogin, LoginInput, LoginStatus, UserAction, UserAnswer};
use watchword_base::{clock, compiled_here};
use watchword_core::Command;
use watchword_core::client::CONSOLE;
use watchword_core::command::NoteVerification;
use watchword_core::id::{RequestId, UserId};
use watchword_core::login::attempt::Asker;
use watchword_core::state::State;
use watchword_core::user::recovery::CallerCheck;
use zeroize::Zeroizing;

use super::checked_text;
use super::confirmation::{awaited, refreshed_event, shown_event};
use crate::SignIns;

/// Asks a user in the app whether they are the one who is calling the help desk. The help desk reads
/// a number to the caller, which the app asks for.
#[compiled_here]
impl Handler<api::VerifyCaller> for SignIns {
    async fn handle(&self, caller: &Caller, op: api::VerifyCaller) -> Result<ConfirmationView> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::VerifyCaller::NEEDS, &op.user)?;
        let asker: String = caller.caller_name(&state).chars().take(48).collect();
        let text = checked_text(&watchword_auth::help_desk_question(&asker))?;
        let event = ApiLogin { text, ..verification(caller, &state, Asker::Event(CONSOLE), user)? };
        check_no_other_desk(caller, &state, user, event.id)?;
        let status = caller.logins.api().begin_api_login(&event, LoginInput::default()).await?;
        let note = note(&state, user, event.asker, &status);
        // Until the upgrade is finished, only the record of logins has it.
        if state.check_level(&note).is_ok() {
            caller.propose(note).await?;
        }
        Ok(shown_event(caller, event.asker, &status))
    }

    async fn refresh(
        &self,
        caller: &Caller,
        _op: api::VerifyCaller,
        kept: ConfirmationView,
    ) -> Result<ConfirmationView> {
        refreshed_event(caller, Asker::Event(CONSOLE), kept).await
    }

    fn is_decision(answer: &ConfirmationView) -> bool {
        answer.status != ConfirmationState::Open
    }
}

#[compiled_here]
impl Handler<api::VerifyByMethod> for SignIns {
    async fn handle(&self, caller: &Caller, op: api::VerifyByMethod) -> Result<ConfirmationView> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::VerifyByMethod::NEEDS, &op.user)?;
        let any_note = NoteVerification { user, result: "".into(), first_attempt: None };
        state.check_level(&any_note.into())?;
        let spec = op.body;
        let login = verification(caller, &state, Asker::HelpDesk, user)?;
        check_no_other_desk(caller, &state, user, login.id)?;
        let passcode = spec.passcode.map(Zeroizing::new).filter(|text| !text.trim().is_empty());
        let typed = match (spec.method, passcode) {
            (VerificationMethod::Passcode, Some(passcode)) => passcode,
            (VerificationMethod::Passcode, None) => {
                return Err(AdminError::field(
                    "passcode",
                    "enter the passcode provided by the caller",
                ));
            }
            (VerificationMethod::Text | VerificationMethod::Call, Some(_)) => {
                return Err(AdminError::field(
                    "method",
                    "a passcode can be used only with the `passcode` method",
                ));
            }
            // With these words, the user of a login chooses how to be asked.
            (VerificationMethod::Text, None) => Zeroizing::new("text".to_owned()),
            (VerificationMethod::Call, None) => Zeroizing::new("call".to_owned()),
        };
        let status = match &spec.id {
            None => {
                let input = LoginInput { passcode: Some(typed), ..LoginInput::default() };
                caller.logins.api().begin_api_login(&login, input).await?
            }
            Some(id) if verifier(caller, &state, id, user) == Some(Asker::HelpDesk) => {
                // The question may also be one for a new PIN, which only its user may answer.
                let asked =
                    caller.logins.api().login_status(login.asker, id, Duration::ZERO).await?;
                if matches!(asked, Some(LoginStatus::Open(it)) if it.action == UserAction::NewPin) {
                    return Err(unknown(id));
                }
                let sign_ins = caller.logins.api();
                let answered = sign_ins.answer_api_login(&login, id, UserAnswer::Typed(typed));
                answered.await?.ok_or_else(|| unknown(id))?
            }
            Some(id) => return Err(unknown(id)),
        };
        caller.propose(note(&state, user, login.asker, &status)).await?;
        Ok(shown_event(caller, login.asker, &status))
    }

    async fn refresh(
        &self,
        caller: &Caller,
        _op: api::VerifyByMethod,
        kept: ConfirmationView,
    ) -> Result<ConfirmationView> {
        refreshed_event(caller, Asker::HelpDesk, kept).await
    }

    fn is_decision(answer: &ConfirmationView) -> bool {
        answer.status != ConfirmationState::Open
    }
}

/// The state of a verification. Waits for the user.
#[compiled_here]
impl Handler<api::ShowVerification> for SignIns {
    async fn handle(&self, caller: &Caller, op: api::ShowVerification) -> Result<ConfirmationView> {
        let id = op.id.as_str();
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::ShowVerification::NEEDS, &op.user)?;
        let asker = verifier(caller, &state, id, user).ok_or_else(|| unknown(id))?;
        let status = awaited(caller, asker, id, wait_time(op.query.wait)).await?;
        Ok(shown_event(caller, asker, &status.ok_or_else(|| unknown(id))?))
    }
}

fn verification(caller: &Caller, state: &State, asker: Asker, user: UserId) -> Result<ApiLogin> {
    Ok(ApiLogin {
        asker,
        id: RequestId(caller.draw()?),
        username: state.own_name(user),
        remote: SmolStr::default(),
        server: None,
        browser: Default::default(),
        text: SmolStr::default(),
    })
}

/// Refuses while the user's phone rings for another help desk. This step would take that desk's call
/// over, and the real user's approval would then clear an impostor.
fn check_no_other_desk(
    caller: &Caller,
    state: &State,
    user: UserId,
    request: RequestId,
) -> Result<()> {
    let (actor, now) = (&caller.context.actor, clock::now().max(state.time()));
    let is_own = state.help_call(user, now).is_some_and(|call| {
        call.check == CallerCheck::Method && state.issuer(actor) == Some(call.helper)
    });
    let is_asked = state.open_challenges().of_user(user).any(|open| {
        is_verification(open.unanswered.asker)
            && open.unanswered.request != request
            && open.expires > now
    });
    if is_asked && !is_own && state.must_verify(actor, user, now) {
        let reason = "another verification is waiting for this user's response; try again when \
                      it has ended";
        return Err(AdminError::Conflict(reason.to_owned()));
    }
    Ok(())
}

/// Who has asked for the verification `id`, if it is one of `user`. Otherwise what one person has
/// confirmed would count for another, and a sign-in would count as a verification.
fn verifier(caller: &Caller, state: &State, id: &str, user: UserId) -> Option<Asker> {
    let (asker, asked) = match id.parse() {
        Ok(request) => match state.open_challenges().of_request(request) {
            Some(open) => (open.unanswered.asker, open.unanswered.user),
            None => state.attempts().of_request(request).map(|(_, it)| (it.asker, it.user))?,
        },
        // It waits for a passcode.
        Err(_) => (Asker::HelpDesk, caller.logins.api().user_of(Asker::HelpDesk, id)),
    };
    (is_verification(asker) && asked == Some(user)).then_some(asker)
}

fn is_verification(asker: Asker) -> bool {
    [Asker::Event(CONSOLE), Asker::HelpDesk].contains(&asker)
}

/// The record of a step, for the history and for the state of the call. `before` is the state before the step.
fn note(before: &State, user: UserId, asker: Asker, status: &LoginStatus) -> Command {
    let result = match status {
        LoginStatus::Accepted { by, .. } => format!("verified ({})", by.name()),
        LoginStatus::Refused { reason, .. } => {
            format!("not verified ({})", refused_event(asker, *reason))
        }
        LoginStatus::Open(open) => match open.action {
            UserAction::App => "asked in the app",
            UserAction::Call => "asked in a call",
            UserAction::Reply | UserAction::Text => "asked by SMS",
            UserAction::Passcode
            | UserAction::PasskeyPin
            | UserAction::NewPin
            | UserAction::Question => "asked for a passcode",
        }
        .to_owned(),
    };
    let first_attempt = Some(before.attempts().next());
    NoteVerification { user, result: result.into(), first_attempt }.into()
}

fn unknown(id: &str) -> AdminError {
    AdminError::NotFound { what: "verification", name: id.to_owned() }
}
