//! Steps of the nodes' own pages: see [`watchword_auth::ApiSignIns::step_at_page`].

use std::time::Duration;

use watchword_admin_kit::{Caller, Result};
use watchword_api::{LoginCause, LoginView, MethodNeed, PageProgress, PageStep, PasskeySignature};
use watchword_auth::{
    ApiLogin, LoginInput, LoginStatus, PageAction, PageRequest, PageStatus, Requirement, Ticket,
    Way,
};
use watchword_base::clock::rfc3339;
use watchword_core::client::SecondFactor;
use watchword_core::factor::Factor;
use watchword_core::id::RequestId;
use watchword_core::login::access::front::Front;
use watchword_core::login::attempt::Reason;
use watchword_core::user::Method;

use super::confirmation::awaited;
use super::reply;
use crate::self_service::application::{offers_taken, passkey_need};

/// What a page has sent.
pub(crate) struct PageInput {
    pub(crate) step: PageStep,
    /// The name of the latest question.
    pub(crate) question: Option<String>,
    pub(crate) typed: LoginInput,
    pub(crate) passkey: Option<PasskeySignature>,
    /// Whether this is the first step.
    pub(crate) begins: bool,
    /// How long to wait for an answer elsewhere.
    pub(crate) timeout: Duration,
}

/// Takes the step of a page. The id of `login` counts only if the page has sent no key. Returns the
/// id that it has had.
pub(crate) async fn page_step(
    caller: &Caller,
    login: &ApiLogin,
    ticket: Option<Ticket>,
    input: PageInput,
) -> Result<(RequestId, PageStatus)> {
    let login = &ApiLogin { id: id_of_step(caller, login, &input)?, ..login.clone() };
    let PageInput { step, question, typed, passkey, begins, timeout } = input;
    let (action, question) = match step.ask.as_deref().and_then(Way::parse) {
        _ if begins => (PageAction::Begin(typed), step.replaces),
        Some(way) => (PageAction::Ask(way), question),
        None => {
            let answer = reply(typed.passcode, passkey);
            (answer.map_or(PageAction::Look, PageAction::Answer), question)
        }
    };
    if let Some(name) = question.as_deref().filter(|_| !timeout.is_zero()) {
        awaited(caller, login.asker, name, timeout).await?;
    }
    let way = step.way.as_deref().and_then(Way::parse);
    let request = PageRequest { ticket, question, way, last_way: step.last_way, action };
    Ok((login.id, caller.logins.api().step_at_page(login, request).await?))
}

/// Equal for all copies of a form, at any node. It does not depend on the question, because the
/// answer to the first copy may have changed that. Nor does it on a signature: a passkey that is
/// asked twice signs twice.
fn id_of_step(caller: &Caller, login: &ApiLogin, input: &PageInput) -> Result<RequestId> {
    let PageInput { step, typed, .. } = input;
    if step.key.is_empty() {
        return Ok(login.id);
    }
    let [password, passcode] =
        [&typed.password, &typed.passcode].map(|text| text.as_deref().map_or("", String::as_str));
    let (asker, ask) = (format!("{:?}", login.asker), step.ask.as_deref().unwrap_or_default());
    let parts = [&*asker, &*step.key, &*login.username, password, passcode, ask];
    Ok(RequestId(caller.keys.short_digest("page", &parts.map(str::as_bytes))?))
}

/// `shown`, with all that its page needs. `ticket` is the sealed one, if the browser keeps it.
pub(crate) fn page_view(page: &PageStatus, shown: LoginView, ticket: Option<String>) -> LoginView {
    let progress = PageProgress {
        ticket,
        username: page.username.to_string(),
        way: page.way.map(|way| way.name().to_owned()),
        cause: page_cause(page),
        need: page.unmet.as_ref().map(need),
        needs_two_passcodes: page.is_budget_spent,
        needs_pin: page.is_budget_spent && page.has_pin,
        has_no_usable_method: false,
        language: None,
        may_request_invitation: false,
        portal_ticket: page.portal_ticket.clone(),
        may_retry: page.may_retry,
        locked_until: page.locked_until.map(rfc3339),
        last_way: page.last_way.clone(),
    };
    let shown = LoginView { progress: Some(progress), ..shown };
    match page.status {
        LoginStatus::Refused { attempt, .. } => LoginView {
            id: page.refused.map(|request| request.to_string()),
            ways: page.ways.iter().map(|way| (*way).to_owned()).collect(),
            attempt: Some(attempt).filter(|attempt| *attempt != PageStatus::NO_ATTEMPT),
            ..shown
        },
        LoginStatus::Accepted { .. } | LoginStatus::Open(_) => shown,
    }
}

fn page_cause(page: &PageStatus) -> Option<LoginCause> {
    if page.unmet.is_some() {
        return Some(LoginCause::NoMethod);
    }
    let needs_two = page.is_budget_spent && page.way == Some(Way::Method(Method::Passcode));
    Some(match cause(page.setback?, page.way, page.has_pin) {
        LoginCause::Wrong | LoginCause::WrongCodeOrPin if needs_two => LoginCause::TwoCodes,
        other => other,
    })
}

fn need(unmet: &Requirement) -> MethodNeed {
    let Requirement { reason, demanded, grade, waits_until, needs_pass } = unmet;
    let is_limited = matches!(demanded, SecondFactor::Only(_));
    MethodNeed {
        takes: if is_limited { offers_taken(demanded, Front::Pages) } else { Vec::new() },
        passkey: passkey_need(*grade).filter(|_| demanded.allows(Factor::Passkey)),
        waits_until: waits_until.map(rfc3339),
        has_methods: *reason != Reason::DeviceMissing,
        needs_access_pass: *needs_pass,
    }
}

/// What somebody who has shown the password may know about a refusal. It does not say which part of a
/// guess was right.
pub(crate) fn cause(reason: Reason, way: Option<Way>, has_pin: bool) -> LoginCause {
    use Reason::*;
    let is_typed_with_pin =
        has_pin && matches!(way, Some(Way::Method(Method::Passcode | Method::Text)));
    let needs_no_budget = matches!(
        way,
        Some(Way::Method(Method::Passcode) | Way::Codes | Way::Invitation | Way::Pass)
    );
    match reason {
        // Without a budget, that is the reason for every typing error.
        GuessBudgetSpent if needs_no_budget => LoginCause::Wrong,
        GuessBudgetSpent => LoginCause::Guessed,
        PasscodeWrong | PasscodeOutsideWindow | PasscodeMissing | PinWrong if is_typed_with_pin => {
            LoginCause::WrongCodeOrPin
        }
        // A token's passcode is also taken where a sheet's code is asked for.
        PinWrong if matches!(way, Some(Way::Method(_))) => LoginCause::WrongPin,
        PasscodeWrong
        | PasscodeOutsideWindow
        | PasscodeMissing
        | PinWrong
        | AnswerWrong
        | CounterFell => LoginCause::Wrong,
        PasskeySynced => LoginCause::SyncedPasskey,
        NumberWrong => LoginCause::WrongNumber,
        PasscodeUsed => LoginCause::Used,
        NotItsTurn => LoginCause::NextCode,
        Declined => LoginCause::Denied,
        FraudReported => LoginCause::Reported,
        Undelivered | TextLost => LoginCause::Unsent,
        Unanswered | PhoneWrongKeys => LoginCause::Unanswered,
        _ if reason.is_unreached() => LoginCause::Unanswered,
        ChallengeExpired | ChallengeAnswered | ChallengeUnknown | RequestReplayed | Superseded
        | Abandoned | Cancelled | PinExpired => LoginCause::Expired,
        PasscodeLocked | PasswordLocked => LoginCause::Locked,
        TooManyQuestions => LoginCause::Crowded,
        NotInGroup | NetworkDenied => LoginCause::NotAllowed,
        _ => LoginCause::HelpDesk,
    }
}
