//! Logins. A script waits in one call until its user has answered. It can show the user nothing, and can
//! take nothing that the user types.

use axum::http::StatusCode;
use watchword_api::{
    self as api, LoginAnswer, LoginSpec, LoginState, LoginStep, LoginView, WAIT_SECONDS_MAX, Wait,
};
use watchword_core::user::Method;
use watchword_core::user::device::Contact;

use super::phone::Number;
use super::{mode, show_user};
use crate::api_client::SoapCaller;
use crate::contract::arguments::{CombinedLogin, Login, LoginByMode};
use crate::contract::reply::{Answer, CombinedOutput, LoginOutput};
use crate::contract::types::CallResult;
use crate::error::{Failure, SoapResult};

/// How often one login is looked at: ten minutes in all. Only a cluster without a majority leaves a login
/// open for so long.
const LOOKS_MAX: usize = 40;

/// What is known of a login, apart from its result.
#[derive(Default)]
struct LoginFacts {
    is_password_right: bool,
    /// Its number in the record.
    attempt: Option<u64>,
}

pub(crate) async fn second_factor(
    caller: &SoapCaller,
    login: Login,
) -> SoapResult<Answer<LoginOutput>> {
    let mut facts = LoginFacts::default();
    let result = decide(caller, spec(login), &mut facts).await;
    Ok(answer(result, &facts))
}

pub(crate) async fn by_mode(
    caller: &SoapCaller,
    login: LoginByMode,
) -> SoapResult<Answer<LoginOutput>> {
    let (method, mut facts) = (mode::method_of(login.mode), LoginFacts::default());
    if let Err(failure) = check_mode(caller, &login, method).await {
        return Ok(answer(Err(failure), &facts));
    }
    let mut spec = spec(Login {
        username: login.username,
        initiating_authentication_type: login.initiating_authentication_type,
        initiating_ip_address: login.initiating_ip_address,
        application_name: login.application_name,
        require_user_match: login.require_user_match,
    });
    spec.passcode = method.map(|method| method.name().to_owned());
    let result = decide(caller, spec, &mut facts).await;
    Ok(answer(result, &facts))
}

pub(crate) async fn with_password(
    caller: &SoapCaller,
    login: CombinedLogin,
) -> SoapResult<Answer<CombinedOutput>> {
    let mut spec = spec(Login {
        username: login.username,
        initiating_authentication_type: login.initiating_authentication_type,
        initiating_ip_address: login.initiating_ip_address,
        application_name: login.application_name,
        require_user_match: login.require_user_match,
    });
    // Also an empty one. The API then refuses a client that would check no password.
    spec.password = Some(login.password);
    let mut facts = LoginFacts::default();
    let result = decide(caller, spec, &mut facts).await;
    let LoginOutput { call_result, authentication_request_id } = output(&result, &facts);
    let outputs = CombinedOutput {
        primary_auth_succeeded: facts.is_password_right,
        pf_auth_succeeded: result.is_ok(),
        call_result,
        authentication_request_id,
    };
    Ok(Answer::of(result, outputs))
}

fn spec(login: Login) -> LoginSpec {
    LoginSpec {
        username: login.username,
        password: None,
        passcode: None,
        remote: login.initiating_ip_address,
        text: login.application_name,
        require_user_match: login.require_user_match,
    }
}

/// The predecessor dialled any number that a script gave it. Watchword asks only the user's own phones, and
/// an approval from one of those must not pass for a proof of another number.
async fn check_mode(
    caller: &SoapCaller,
    login: &LoginByMode,
    method: Option<Method>,
) -> SoapResult<()> {
    let contacts: &[Contact] = match method {
        Some(Method::App) => return Ok(()),
        Some(Method::Passcode) => return Err(nothing_can_be_typed("a token's passcode")),
        Some(Method::Call) => &[Contact::Call],
        Some(Method::Text) => &[Contact::Text, Contact::Reply],
        Some(Method::Passkey) | None => &[Contact::Call, Contact::Text, Contact::Reply],
    };
    let number = Number::parse([&login.country_code, &login.phone_number, &login.extension])?;
    let Some(number) = number else { return Ok(()) };
    let user = show_user(caller, &login.username).await?;
    let is_enrolled = user.devices.iter().any(|device| {
        let is_usable = device.contact.is_some_and(|contact| contacts.contains(&contact));
        is_usable && Number::of(device).is_some_and(|own| own.e164 == number.e164)
    });
    if is_enrolled {
        return Ok(());
    }
    Err(Failure::conflict(format!(
        "{} has no phone {} for this mode; add it first, or leave phoneNumber empty",
        user.username, number.e164
    )))
}

/// Begins a login, and waits for its end. Only the API's "accepted" is `Ok`.
async fn decide(caller: &SoapCaller, spec: LoginSpec, facts: &mut LoginFacts) -> SoapResult<()> {
    // A script that has named a mode wants no other.
    let mut untried = if spec.passcode.is_none() { vec!["app", "call"] } else { Vec::new() };
    let mut login = caller.call(api::Authenticate { body: spec }).await?;
    for _ in 0..LOOKS_MAX {
        facts.attempt = login.attempt;
        match login.status {
            LoginState::Accepted => {
                facts.is_password_right = true;
                return Ok(());
            }
            LoginState::Refused => return Err(denied(login.reason)),
            // A directory may ask its own question before it has checked the password.
            LoginState::Open => facts.is_password_right |= login.asks != Some(LoginStep::Question),
        }
        let id = login.id.clone().ok_or_else(|| Failure::internal("an open login has no id"))?;
        login = match next_step(&login, &mut untried) {
            Ok(None) => {
                let query = Wait { wait: WAIT_SECONDS_MAX };
                caller.call(api::ShowAuthentication { id, query }).await?
            }
            Ok(Some(way)) => {
                let body = LoginAnswer { answer: way.to_owned() };
                caller.call(api::AnswerAuthentication { id, body }).await?
            }
            Err(failure) => {
                // If this fails, the login expires by itself. The script needs the first reason.
                let cancelled = caller.call(api::CancelAuthentication { id }).await;
                facts.attempt = cancelled.ok().and_then(|login| login.attempt);
                return Err(failure);
            }
        };
    }
    let reason = "this node cannot decide the login; ask another one";
    Err(Failure::new(StatusCode::SERVICE_UNAVAILABLE, reason))
}

/// How an open login goes on: by waiting (`None`), or in another way, which is taken from `untried`.
fn next_step(
    login: &LoginView,
    untried: &mut Vec<&'static str>,
) -> SoapResult<Option<&'static str>> {
    untried.retain(|way| login.asks.map(LoginStep::as_str) != Some(*way));
    let what = match login.asks {
        _ if login.number.is_some() => {
            return Err(Failure::conflict(
                "the app asks for a number, which a SOAP call cannot show; turn that off for this \
                 key's client: watchword application edit NAME --number-matching no",
            ));
        }
        Some(LoginStep::App | LoginStep::Call | LoginStep::Reply) => return Ok(None),
        Some(LoginStep::Text | LoginStep::Passcode) => "a passcode",
        Some(LoginStep::Pin) => return Err(nothing_can_be_typed("a new PIN")),
        Some(LoginStep::PasskeyPin | LoginStep::Question | LoginStep::Password) | None => {
            return Err(nothing_can_be_typed("an answer"));
        }
    };
    match untried.iter().position(|way| login.ways.iter().any(|one| one == way)) {
        Some(place) => Ok(Some(untried.remove(place))),
        None => Err(nothing_can_be_typed(what)),
    }
}

fn nothing_can_be_typed(what: &str) -> Failure {
    Failure::conflict(format!(
        "the user would have to type {what}, which a SOAP call cannot take; it works with the app, \
         calls and two-way SMS. For other methods, use POST {}/authentications",
        api::SDK_PATH
    ))
}

/// The API tells the reason only to a key that may see logins.
fn denied(reason: Option<String>) -> Failure {
    let reason = reason.unwrap_or_else(|| "`watchword sign-ins` says why".to_owned());
    Failure { code: Failure::DENIED, description: format!("the login is refused: {reason}") }
}

fn answer(result: SoapResult<()>, facts: &LoginFacts) -> Answer<LoginOutput> {
    let outputs = output(&result, facts);
    Answer::of(result, outputs)
}

/// Some scripts look only at `callResult`, so it repeats each failure.
fn output(result: &SoapResult<()>, facts: &LoginFacts) -> LoginOutput {
    let call_result = match result.clone() {
        Ok(()) => CallResult { code: 0, description: "accepted".to_owned() },
        Err(Failure { code, description }) => CallResult { code: code.into(), description },
    };
    let attempt = facts.attempt.map(|attempt| attempt.to_string());
    LoginOutput { call_result, authentication_request_id: attempt.unwrap_or_default() }
}
