//! Logins that programs ask for.

pub(crate) mod confirmation;
mod outage_drill;
pub(crate) mod page;
mod redemption;
mod test_login;
mod verification;

use std::time::Duration;

use smol_str::SmolStr;
use watchword_admin_kit::find::find_user;
use watchword_admin_kit::history::{refusal_advice, wait_time};
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{
    self as api, LoginState, LoginStep, LoginView, PasskeyRequest, PasskeySignature, ReasonCode,
};
use watchword_auth::{
    ApiLogin, LoginInput, LoginStatus, OpenLogin, PasskeyAnswer, PasskeyQuestion, UserAction,
    UserAnswer,
};
use watchword_base::clock::rfc3339;
use watchword_base::output::plain;
use watchword_base::{compiled_here, sender};
use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::client::FirstFactor;
use watchword_core::id::{ClientId, RequestId};
use watchword_core::limits::TEXT_BYTES_MAX;
use watchword_core::login::attempt::{Asker, Reason};
use watchword_core::state::State;
use zeroize::Zeroizing;

use self::confirmation::awaited;
use crate::SignIns;

/// What somebody answers, if it is anything.
pub(crate) fn reply(
    typed: Option<Zeroizing<String>>,
    passkey: Option<PasskeySignature>,
) -> Option<UserAnswer> {
    match passkey {
        Some(signed) => Some(UserAnswer::Passkey(Box::new(passkey_answer(signed)))),
        None => typed.map(UserAnswer::Typed),
    }
}

pub(crate) fn passkey_answer(signed: PasskeySignature) -> PasskeyAnswer {
    let PasskeySignature { credential, client_data, authenticator_data, signature } = signed;
    PasskeyAnswer { credential, client_data, authenticator_data, signature }
}

/// A text for the user. The app signs what it shows, so the text is made plain before it is stored.
pub(crate) fn checked_text(text: &str) -> Result<SmolStr> {
    match text.trim() {
        text if text.len() <= TEXT_BYTES_MAX && !text.chars().any(char::is_control) => {
            Ok(SmolStr::new(plain(text)))
        }
        _ => Err(AdminError::invalid(format!(
            "the text shown to the user must be at most {TEXT_BYTES_MAX} bytes and cannot \
             contain line breaks"
        ))),
    }
}

#[compiled_here]
impl Handler<api::Authenticate> for SignIns {
    async fn handle(&self, caller: &Caller, op: api::Authenticate) -> Result<LoginView> {
        let spec = op.body;
        let client = program(caller)?;
        covers_login(caller, &spec.username)?;
        check_password(caller, client, spec.password.is_some())?;
        let login = ApiLogin {
            asker: Asker::Client(client),
            id: RequestId(caller.draw()?),
            username: spec.username.as_str().into(),
            remote: sender::reported(&spec.remote).into(),
            server: caller.context.address(),
            browser: Default::default(),
            text: checked_text(&spec.text)?,
        };
        let typed = LoginInput {
            password: spec.password.map(Zeroizing::new),
            passcode: spec.passcode.map(Zeroizing::new),
            require_user_match: spec.require_user_match,
            caller: caller.context.from.clone(),
            ..LoginInput::default()
        };
        let standing = caller.side().api().begin_api_login(&login, typed).await?;
        Ok(program_view(caller, &standing))
    }

    fn works_alone() -> bool {
        true
    }

    fn repetition(_: &api::Authenticate) -> Repetition {
        Repetition::Login
    }

    async fn refresh(
        &self,
        caller: &Caller,
        _op: api::Authenticate,
        kept: LoginView,
    ) -> Result<LoginView> {
        refreshed_login(caller, kept).await
    }

    fn is_decision(answer: &LoginView) -> bool {
        answer.status != LoginState::Open
    }
}

/// The state of a login. Waits for an open one.
#[compiled_here]
impl Handler<api::ShowAuthentication> for SignIns {
    async fn handle(&self, caller: &Caller, op: api::ShowAuthentication) -> Result<LoginView> {
        let id = op.id.as_str();
        let asker = Asker::Client(program(caller)?);
        shown(caller, awaited(caller, asker, id, wait_time(op.query.wait)).await?, id)
    }

    fn works_alone() -> bool {
        true
    }
}

#[compiled_here]
impl Handler<api::AnswerAuthentication> for SignIns {
    async fn handle(&self, caller: &Caller, op: api::AnswerAuthentication) -> Result<LoginView> {
        let (id, answer) = (op.id.as_str(), op.body);
        let asker = Asker::Client(program(caller)?);
        // Another key of the same program may have begun the login, and may cover more users.
        if let Some(user) = caller.side().api().user_of(asker, id) {
            let covers = |state: &State| {
                state.check_permission(
                    &caller.context.actor,
                    api::AnswerAuthentication::NEEDS,
                    Some(user),
                )
            };
            caller.cluster.look(covers)?;
        }
        let request = RequestId(caller.draw()?);
        let (username, remote, browser, text) = Default::default();
        let server = caller.context.address();
        let login = ApiLogin { asker, id: request, username, remote, server, browser, text };
        let answer = UserAnswer::Typed(Zeroizing::new(answer.answer));
        shown(caller, caller.side().api().answer_api_login(&login, id, answer).await?, id)
    }

    fn works_alone() -> bool {
        true
    }

    async fn refresh(
        &self,
        caller: &Caller,
        _op: api::AnswerAuthentication,
        kept: LoginView,
    ) -> Result<LoginView> {
        refreshed_login(caller, kept).await
    }

    fn is_decision(answer: &LoginView) -> bool {
        answer.status != LoginState::Open
    }
}

#[compiled_here]
impl Handler<api::CancelAuthentication> for SignIns {
    async fn handle(&self, caller: &Caller, op: api::CancelAuthentication) -> Result<LoginView> {
        let id = op.id.as_str();
        let asker = Asker::Client(program(caller)?);
        let server = caller.context.address();
        shown(caller, caller.side().api().cancel(asker, id, server).await?, id)
    }

    fn works_alone() -> bool {
        true
    }
}

/// Refuses a password that nobody would check, and a missing one. That is the program's mistake,
/// so it must not count against the user.
fn check_password(caller: &Caller, client: ClientId, is_there: bool) -> Result<()> {
    let is_checked_here =
        |state: &State| Some(state.client(client)?.policy.first_factor != FirstFactor::None);
    let reason = match (caller.side().look(is_checked_here), is_there) {
        (Some(false), true) => {
            "not allowed, because this application verifies passwords itself (primary \
             authentication is set to none)"
        }
        (Some(true), false) => {
            "required; if the application verifies passwords itself, set its primary \
             authentication to none"
        }
        _ => return Ok(()),
    };
    Err(AdminError::field("password", format!("password: {reason}")))
}

/// Begins a login, or goes on with the one called `name`: by what its user says, or by waiting.
pub(crate) async fn go_on(
    caller: &Caller,
    login: &ApiLogin,
    name: Option<&str>,
    (typed, passkey): (LoginInput, Option<PasskeySignature>),
    timeout: Duration,
) -> Result<Option<LoginStatus>> {
    let Some(name) = name else {
        return Ok(Some(caller.logins.api().begin_api_login(login, typed).await?));
    };
    match reply(typed.passcode, passkey) {
        Some(answer) => Ok(caller.logins.api().answer_api_login(login, name, answer).await?),
        None => awaited(caller, login.asker, name, timeout).await,
    }
}

/// The state of a login or an event, if there is one. Refuses to tell a program about a user whom
/// its key does not cover any more.
pub(crate) fn known(
    caller: &Caller,
    standing: Option<LoginStatus>,
    (what, id): (&'static str, &str),
) -> Result<LoginStatus> {
    let unknown = || AdminError::NotFound { what, name: id.to_owned() };
    let standing = standing.ok_or_else(unknown)?;
    let (LoginStatus::Accepted { attempt, .. } | LoginStatus::Refused { attempt, .. }) = &standing
    else {
        return Ok(standing);
    };
    let user = caller.side().look(|state| state.attempts().get(*attempt)?.user);
    if user.is_some() {
        let actor = &caller.context.actor;
        caller.cluster.look(|state| state.check_permission(actor, Permission::LogUsersIn, user))?;
    }
    Ok(standing)
}

async fn refreshed_login(caller: &Caller, kept: LoginView) -> Result<LoginView> {
    let decided =
        decided_since(caller, Asker::Client(program(caller)?), kept.id.as_deref()).await?;
    Ok(decided.map_or(kept, |status| program_view(caller, &status)))
}

/// The decision on a login or an event that was open under the name `id`. `None`: there is none, or
/// another request has got it.
async fn decided_since(
    caller: &Caller,
    asker: Asker,
    id: Option<&str>,
) -> Result<Option<LoginStatus>> {
    let Some(id) = id else { return Ok(None) };
    let status = caller.logins.api().login_status(asker, id, Duration::ZERO).await?;
    Ok(status.filter(|status| {
        !matches!(
            status,
            LoginStatus::Open(_) | LoginStatus::Refused { reason: Reason::Superseded, .. }
        )
    }))
}

/// The client that asks.
pub(crate) fn program(caller: &Caller) -> Result<ClientId> {
    match caller.context.actor {
        Actor::Application { client, .. } => Ok(client),
        _ => Err(AdminError::invalid(
            "authenticating users requires an application's API key; administrators can run \
             a test sign-in instead",
        )),
    }
}

/// Refuses a user whom the caller's key does not cover. An unknown user is refused like any
/// other, so that nobody learns who exists.
pub(crate) fn covers_login(caller: &Caller, username: &str) -> Result<()> {
    caller.cluster.look(|state| match find_user(state, username) {
        Ok((user, _)) => {
            Ok(state.check_permission(&caller.context.actor, Permission::LogUsersIn, Some(user))?)
        }
        Err(_) => {
            Ok(state.check_permission(&caller.context.actor, Permission::LogUsersIn, None)?)
        }
    })
}

/// Whether the caller may know why somebody was refused.
pub(crate) fn may_see_reasons(caller: &Caller) -> bool {
    caller.allow(Permission::SeeLogins).is_ok()
}

fn shown(caller: &Caller, standing: Option<LoginStatus>, id: &str) -> Result<LoginView> {
    Ok(program_view(caller, &known(caller, standing, ("sign-in", id))?))
}

/// A login as the calling program may read it.
fn program_view(caller: &Caller, standing: &LoginStatus) -> LoginView {
    let is_adapter = |client| {
        caller.cluster.look(|state| state.client(client).is_some_and(|it| it.adfs().is_some()))
    };
    let advice = match standing {
        LoginStatus::Refused { reason, .. } if program(caller).is_ok_and(is_adapter) => {
            Some(refusal_advice::for_user(*reason))
        }
        _ => None,
    };
    let shown = view(standing, may_see_reasons(caller));
    // In the record, a fork's number is another attempt's, and the program could redeem that one.
    LoginView { advice, attempt: shown.attempt.filter(|_| caller.fork.is_none()), ..shown }
}

/// A login as programs read it.
pub(crate) fn view(standing: &LoginStatus, may_see_reasons: bool) -> LoginView {
    let decided = |status, reason: String, code: ReasonCode, attempt: u64| LoginView {
        status,
        id: None,
        asks: None,
        typed: false,
        prompt: None,
        number: None,
        expires: None,
        passkey: None,
        ways: Vec::new(),
        remember_browser_seconds: None,
        reason: may_see_reasons.then_some(reason),
        reason_code: may_see_reasons.then_some(code),
        advice: None,
        progress: None,
        attempt: (attempt != watchword_auth::Outcome::NO_ATTEMPT).then_some(attempt),
    };
    match standing {
        LoginStatus::Accepted { by, attempt } => {
            decided(LoginState::Accepted, by.to_string(), (*by).into(), *attempt)
        }
        LoginStatus::Refused { reason, attempt } => {
            decided(LoginState::Refused, reason.to_string(), (*reason).into(), *attempt)
        }
        LoginStatus::Open(OpenLogin {
            name,
            action: asks,
            prompt,
            number,
            expires,
            passkeys,
            ways,
        }) => LoginView {
            ways: ways.iter().map(|way| (*way).to_owned()).collect(),
            id: Some(name.clone()),
            asks: Some(step(*asks)),
            typed: asks.is_typed(),
            prompt: Some(prompt.clone()).filter(|prompt| !prompt.is_empty()),
            number: *number,
            expires: Some(rfc3339(*expires)),
            passkey: passkeys.clone().map(passkey_request),
            remember_browser_seconds: None,
            reason: None,
            reason_code: None,
            advice: None,
            progress: None,
            attempt: None,
            status: LoginState::Open,
        },
    }
}

pub(crate) fn passkey_request(asked: PasskeyQuestion) -> PasskeyRequest {
    let PasskeyQuestion { site, challenge, credentials, wants_verification } = asked;
    PasskeyRequest {
        domain: site.domain,
        challenge,
        credentials: credentials.iter().map(|(id, _)| id.clone()).collect(),
        transports: credentials.into_iter().collect(),
        origins: site.origins,
        previous_origin: site.previous_origin,
        verify_user: wants_verification,
    }
}

fn step(asks: UserAction) -> LoginStep {
    match asks {
        UserAction::App => LoginStep::App,
        UserAction::Call => LoginStep::Call,
        UserAction::Reply => LoginStep::Reply,
        UserAction::Text => LoginStep::Text,
        UserAction::Passcode => LoginStep::Passcode,
        UserAction::PasskeyPin => LoginStep::PasskeyPin,
        UserAction::NewPin => LoginStep::Pin,
        UserAction::Question => LoginStep::Question,
    }
}
