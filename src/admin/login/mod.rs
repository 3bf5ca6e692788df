//! Logins that programs ask for.

pub(crate) mod confirmation;
pub(crate) mod refusal_advice;
pub(crate) mod test_login;

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smol_str::SmolStr;
use watchword_base::compiled_here;
use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::client::FirstFactor;
use watchword_core::id::{ClientId, RequestId};
use watchword_core::limits::TEXT_BYTES_MAX;
use watchword_core::login::attempt::Asker;
use watchword_core::state::State;
use zeroize::Zeroizing;

use super::{Admin, AdminError, find_user, rfc3339};
use watchword_auth::{
    Asks, OpenLogin, PasskeyAnswer, PasskeyQuestion, ProgramLogin, Reply, Standing, Typed,
};

/// Longest wait for a user, in seconds. Proxies close connections that are silent for longer.
pub const WAIT_SECONDS_MAX: u64 = 50;

/// A user to authenticate.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LoginSpec {
    /// The user's name, as it was typed.
    pub username: String,
    /// The password. Leave it out if the program has checked it itself, and the client's first
    /// factor is `none`.
    #[serde(default)]
    pub password: Option<String>,
    /// A passcode, or how the user wants to be asked: `app`, `call` or `text`. If it is absent, the
    /// nodes ask the user.
    #[serde(default)]
    pub passcode: Option<String>,
    /// The address from which the user comes.
    #[serde(default)]
    pub remote: String,
    /// What the app tells the user about this login, such as `Change the address of delivery`.
    #[serde(default)]
    #[schemars(transform = crate::json_schema::line)]
    pub text: String,
}

/// What a user has typed to go on with a login.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LoginAnswer {
    /// The passcode, the new PIN, the answer, or how the user wants to be asked instead: `app`,
    /// `call` or `text`.
    pub answer: String,
}

/// A signature of a passkey, as `navigator.credentials.get` gives it to a page. All fields are in
/// base64url.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PasskeySignature {
    /// `id`.
    pub credential: String,
    /// `clientDataJSON`.
    pub client_data: String,
    /// `authenticatorData`.
    pub authenticator_data: String,
    /// `signature`.
    pub signature: String,
}

/// What a page of the nodes needs to ask for a passkey.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PasskeyRequest {
    /// The domain to which the passkeys belong.
    pub domain: String,
    /// What they sign, in base64url.
    pub challenge: String,
    /// Their ids, in base64url.
    pub credentials: Vec<String>,
}

/// How a login stands.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct LoginView {
    /// `accepted`, `refused` or `open`.
    pub status: String,
    /// Names an open login in the next request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// What the user of an open login must do: approve it in the `app`, in a `call` or by a `reply`
    /// to a text; or type a `text` that was sent, a `passcode`, a new `pin` or the answer to a
    /// `question`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub asks: Option<String>,
    /// Whether the user types the answer into the program.
    #[serde(default)]
    pub typed: bool,
    /// The question, in the user's language. Keep it: later answers about the same step leave it out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prompt: Option<String>,
    /// Show this number: the user repeats it in the app.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub number: Option<u8>,
    /// When it is too late to answer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires: Option<String>,
    /// How a page of the nodes can ask for a passkey instead. Passkeys belong to the nodes' address, so
    /// other programs get none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub passkey: Option<PasskeyRequest>,
    /// By what else the user of an open login can answer: `app`, `call`, `text`, `passcode`, `codes`,
    /// `questions`, `passkey` or `invitation`. Type the first three, or `?` for questions, to be asked so.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ways: Vec<String>,
    /// Why the user was accepted or refused, for programs that may see logins. Never show it to the
    /// user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Number of the attempt in the record.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attempt: Option<u64>,
}

/// A sign-in to the nodes' own pages and to the command line.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct SignIn {
    /// The user's name.
    pub username: String,
    /// The password.
    pub password: Option<String>,
    /// A passcode, or the answer to a question.
    pub passcode: Option<String>,
    /// A signature of a passkey.
    pub passkey: Option<PasskeySignature>,
    /// The id of an open sign-in, to go on with it.
    pub login: Option<String>,
    /// How long to wait for an open sign-in, in seconds.
    pub wait_seconds: u64,
    /// Signs in to the portal, where people look after their own methods. Its policy applies, and
    /// the session shows nothing else.
    pub portal: bool,
}

impl SignIn {
    pub(super) fn timeout(&self) -> Duration {
        timeout(self.wait_seconds)
    }
}

/// What somebody answers, if it is anything.
pub(super) fn reply(
    typed: Option<Zeroizing<String>>,
    passkey: Option<PasskeySignature>,
) -> Option<Reply> {
    let signature = |signed: PasskeySignature| {
        let PasskeySignature { credential, client_data, authenticator_data, signature } = signed;
        PasskeyAnswer { credential, client_data, authenticator_data, signature }
    };
    match passkey {
        Some(signed) => Some(Reply::Passkey(Box::new(signature(signed)))),
        None => typed.map(Reply::Typed),
    }
}

/// How long to wait for a user.
pub(super) fn timeout(seconds: u64) -> Duration {
    Duration::from_secs(seconds.min(WAIT_SECONDS_MAX))
}

/// A text for the user.
pub(super) fn checked_text(text: &str) -> Result<SmolStr, AdminError> {
    match text.trim() {
        text if text.len() <= TEXT_BYTES_MAX && !text.chars().any(char::is_control) => {
            Ok(text.into())
        }
        _ => Err(AdminError::Invalid(format!(
            "the text for the user has {TEXT_BYTES_MAX} bytes at most, and no line breaks"
        ))),
    }
}

impl Admin {
    /// Authenticates a user for a program.
    ///
    /// # Errors
    /// When the caller is no program that may ask for this, or nothing could be decided.
    #[compiled_here]
    pub async fn log_in(&self, spec: LoginSpec) -> Result<LoginView, AdminError> {
        let client = self.program()?;
        self.covers_login(&spec.username)?;
        self.check_password(client, spec.password.is_some())?;
        let login = ProgramLogin {
            asker: Asker::Client(client),
            id: RequestId(self.draw()?),
            username: spec.username.as_str().into(),
            remote: spec.remote.as_str().into(),
            text: checked_text(&spec.text)?,
        };
        let typed = Typed {
            password: spec.password.map(Zeroizing::new),
            passcode: spec.passcode.map(Zeroizing::new),
        };
        let standing = self.logins.begin(&login, typed).await?;
        Ok(view(&standing, self.may_know()))
    }

    /// How a login stands. Waits for an open one.
    ///
    /// # Errors
    /// When there is no such login of the caller.
    #[compiled_here]
    pub async fn login(&self, id: &str, wait_seconds: u64) -> Result<LoginView, AdminError> {
        let asker = Asker::Client(self.program()?);
        self.shown(self.awaited(asker, id, timeout(wait_seconds)).await?, id)
    }

    /// Takes what the user has typed.
    ///
    /// # Errors
    /// When there is no such login of the caller, or nothing could be decided.
    #[compiled_here]
    pub async fn answer_login(
        &self,
        id: &str,
        answer: LoginAnswer,
    ) -> Result<LoginView, AdminError> {
        let asker = Asker::Client(self.program()?);
        // Another key of the same program may have begun the login, and may cover more users.
        if let Some(user) = self.logins.user_of(asker, id) {
            let covers = |state: &State| {
                state.check_permission(&self.by.actor, Permission::LogUsersIn, Some(user))
            };
            self.cluster.look(covers)?;
        }
        let request = RequestId(self.draw()?);
        let (username, remote, text) = Default::default();
        let login = ProgramLogin { asker, id: request, username, remote, text };
        let answer = Reply::Typed(Zeroizing::new(answer.answer));
        self.shown(self.logins.answer_program(&login, id, answer).await?, id)
    }

    /// Ends an open login.
    ///
    /// # Errors
    /// When there is no such login of the caller.
    #[compiled_here]
    pub async fn cancel_login(&self, id: &str) -> Result<LoginView, AdminError> {
        let asker = Asker::Client(self.program()?);
        self.shown(self.logins.cancel(asker, id).await?, id)
    }

    /// Refuses a password that nobody would check, and a missing one. That is the program's mistake,
    /// so it must not count against the user.
    fn check_password(&self, client: ClientId, is_there: bool) -> Result<(), AdminError> {
        let is_checked_here =
            |state: &State| Some(state.client(client)?.policy.first_factor != FirstFactor::None);
        let reason = match (self.cluster.look(is_checked_here), is_there) {
            (Some(false), true) => {
                "leave it out: this program has checked it itself (client edit --first-factor none)"
            }
            (Some(true), false) => {
                "it is missing; a program that has checked it itself needs: client edit --first-factor none"
            }
            _ => return Ok(()),
        };
        Err(AdminError::Field { name: "password", reason: format!("password: {reason}") })
    }

    /// Begins a login, or goes on with the one called `name`: by what its user says, or by waiting.
    pub(super) async fn go_on(
        &self,
        login: &ProgramLogin,
        name: Option<&str>,
        (typed, passkey): (Typed, Option<PasskeySignature>),
        timeout: Duration,
    ) -> Result<Option<Standing>, AdminError> {
        let Some(name) = name else { return Ok(Some(self.logins.begin(login, typed).await?)) };
        match reply(typed.passcode, passkey) {
            Some(answer) => Ok(self.logins.answer_program(login, name, answer).await?),
            None => self.awaited(login.asker, name, timeout).await,
        }
    }

    /// How a login or an event stands, if there is one. Refuses to tell a program about a user whom
    /// its key does not cover any more.
    pub(super) fn known(
        &self,
        standing: Option<Standing>,
        (what, id): (&'static str, &str),
    ) -> Result<Standing, AdminError> {
        let unknown = || AdminError::NotFound { what, name: id.to_owned() };
        let standing = standing.ok_or_else(unknown)?;
        let (Standing::Accepted { attempt, .. } | Standing::Refused { attempt, .. }) = &standing
        else {
            return Ok(standing);
        };
        self.cluster.look(|state| {
            let user = state.attempts().get(*attempt).and_then(|attempt| attempt.user);
            match user {
                Some(_) => state.check_permission(&self.by.actor, Permission::LogUsersIn, user),
                None => Ok(()),
            }
        })?;
        Ok(standing)
    }

    /// The client that asks.
    pub(super) fn program(&self) -> Result<ClientId, AdminError> {
        self.allow(Permission::LogUsersIn)?;
        match self.by.actor {
            Actor::Application { client, .. } => Ok(client),
            _ => Err(AdminError::Invalid(
                "only a program with a key can have users authenticated; to try a login: watchword test"
                    .to_owned(),
            )),
        }
    }

    /// Refuses a user whom the caller's key does not cover. An unknown user is refused like any
    /// other, so that nobody learns who exists.
    pub(super) fn covers_login(&self, username: &str) -> Result<(), AdminError> {
        self.cluster.look(|state| match find_user(state, username) {
            Ok((user, _)) => {
                Ok(state.check_permission(&self.by.actor, Permission::LogUsersIn, Some(user))?)
            }
            Err(_) => Ok(state.check_permission(&self.by.actor, Permission::LogUsersIn, None)?),
        })
    }

    /// Whether the caller may know why somebody was refused.
    pub(super) fn may_know(&self) -> bool {
        self.allow(Permission::SeeLogins).is_ok()
    }

    fn shown(&self, standing: Option<Standing>, id: &str) -> Result<LoginView, AdminError> {
        Ok(view(&self.known(standing, ("login", id))?, self.may_know()))
    }
}

/// A login as programs read it.
pub(super) fn view(standing: &Standing, may_know: bool) -> LoginView {
    let decided = |status: &str, reason: String, attempt: u64| LoginView {
        status: status.to_owned(),
        id: None,
        asks: None,
        typed: false,
        prompt: None,
        number: None,
        expires: None,
        passkey: None,
        ways: Vec::new(),
        reason: may_know.then_some(reason),
        attempt: Some(attempt),
    };
    match standing {
        Standing::Accepted { by, attempt } => decided("accepted", by.to_string(), *attempt),
        Standing::Refused { reason, attempt } => decided("refused", reason.to_string(), *attempt),
        Standing::Open(OpenLogin { name, asks, prompt, number, expires, passkeys, ways }) => {
            LoginView {
                ways: ways.iter().map(|way| (*way).to_owned()).collect(),
                id: Some(name.clone()),
                asks: Some(asks_name(*asks).to_owned()),
                typed: asks.is_typed(),
                prompt: Some(prompt.clone()).filter(|prompt| !prompt.is_empty()),
                number: *number,
                expires: Some(rfc3339(*expires)),
                passkey: passkeys.clone().map(|asked| {
                    let PasskeyQuestion { domain, challenge, credentials } = asked;
                    PasskeyRequest { domain, challenge, credentials }
                }),
                reason: None,
                attempt: None,
                status: "open".to_owned(),
            }
        }
    }
}

fn asks_name(asks: Asks) -> &'static str {
    match asks {
        Asks::App => "app",
        Asks::Call => "call",
        Asks::Reply => "reply",
        Asks::Text => "text",
        Asks::Passcode => "passcode",
        Asks::NewPin => "pin",
        Asks::Question => "question",
    }
}
