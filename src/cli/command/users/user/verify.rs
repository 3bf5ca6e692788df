//! `user verify`: makes sure that a caller is a certain user.

use clap::{Args, ValueEnum};
use watchword_api::{
    ConfirmationState, ConfirmationView, LoginStep, NoFields, ShowRecovery, ShowVerification,
    VerificationMethod, VerificationSpec, VerifyByMethod, VerifyByPasskey, VerifyCaller,
    WAIT_SECONDS_MAX, Wait,
};

use crate::client::connection::Connection;
use crate::terminal::input::ask_openly;
use crate::terminal::output::print_line;
use crate::{Done, Failure, NodeArgs};

#[derive(Args)]
#[command(
    after_help = "Examples:\n  watchword user verify jo\n  watchword user verify jo --by app\n  \
    watchword user verify jo --by passkey\n\n\
    A correct passcode cannot be used again. An incorrect passcode counts towards the lockout threshold.\n\
    If there is no terminal, the passcode is read from standard input."
)]
pub struct VerifyArgs {
    /// Username or alias
    user: String,
    /// Verification method
    #[arg(long, value_enum, default_value = "passcode")]
    by: Method,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Clone, Copy, ValueEnum)]
enum Method {
    /// The caller reads out a passcode or recovery code
    Passcode,
    /// The caller enters a number in the Watchword app
    App,
    /// Send an SMS to the user's phone
    Text,
    /// Call the user's phone
    Call,
    /// The caller signs in to the portal with a passkey, and enters a number there
    Passkey,
}

pub(crate) fn run(args: &VerifyArgs) -> Done {
    let node = Connection::open(&args.node)?;
    let user = || args.user.clone();
    let by = |method, passcode| {
        let body = VerificationSpec { method, passcode, id: None };
        node.call(VerifyByMethod { user: user(), body })
    };
    let mut asked = match args.by {
        Method::Passcode => by(VerificationMethod::Passcode, ask_passcode()?)?,
        Method::App => node.call(VerifyCaller { user: user(), body: NoFields {} })?,
        Method::Text => by(VerificationMethod::Text, None)?,
        Method::Call => by(VerificationMethod::Call, None)?,
        Method::Passkey => return by_passkey(&node, &args.user),
    };
    if let Some(next) = next_step(&asked) {
        print_line(&next)?;
    }
    while let Some(id) = asked.id.clone() {
        asked = match asked.asks {
            Some(LoginStep::Text | LoginStep::Passcode) => {
                let (method, passcode) = (VerificationMethod::Passcode, ask_passcode()?);
                let body = VerificationSpec { method, passcode, id: Some(id) };
                // The key of `--request` belongs to the first request.
                let answer = node.try_call(VerifyByMethod { user: user(), body }, None);
                answer.map_err(|error| node.explain(&error))?
            }
            _ => node.call(ShowVerification {
                user: user(),
                id,
                query: Wait { wait: WAIT_SECONDS_MAX },
            })?,
        };
    }
    match asked.status {
        ConfirmationState::Confirmed => print_line(&format!("caller verified as {}", args.user)),
        ConfirmationState::Refused | ConfirmationState::Open => {
            let why = asked.reason.as_deref().unwrap_or("the request was denied");
            Err(Failure::new(format!("caller verification failed: {why}")))
        }
    }
}

fn by_passkey(node: &Connection, user: &str) -> Done {
    let begun = node.call(VerifyByPasskey { user: user.to_owned(), body: NoFields {} })?;
    print_line(&format!(
        "ask the caller to open {}, sign in with their passkey, and enter this number: {}",
        begun.url.as_deref().unwrap_or("the portal's verify page"),
        begun.number.unwrap_or_default()
    ))?;
    loop {
        let show = ShowRecovery { user: user.to_owned(), query: Wait { wait: WAIT_SECONDS_MAX } };
        let Some(call) = node.call(show)?.call.filter(|call| call.id == begun.id) else {
            return Err(Failure::new(
                "caller verification failed: the number was incorrect, or the request ended",
            ));
        };
        if call.cleared.is_some() {
            return print_line(&format!("caller verified as {user}"));
        }
    }
}

fn ask_passcode() -> Result<Option<String>, Failure> {
    ask_openly("Caller's passcode (without PIN): ")
}

/// What to tell the caller.
fn next_step(asked: &ConfirmationView) -> Option<String> {
    if let Some(number) = asked.number {
        return Some(format!("ask the caller to enter this number in the app: {number}"));
    }
    let next = match asked.asks? {
        LoginStep::Call => {
            "calling the user's phone; ask the caller to answer and approve the request"
        }
        LoginStep::Reply => "SMS sent; ask the caller to reply to it",
        LoginStep::Text => "passcode sent by SMS",
        _ => "no provider is available for the user's phone",
    };
    Some(next.to_owned())
}
