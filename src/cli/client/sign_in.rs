//! `login` and `logout`: makes the commands work from a host that runs no node.
//!
//! After a sign-in, commands on this host speak to that node over HTTPS, with the rights of the
//! administrator's role. The secret of the session is in a file that only its owner can read.

use std::path::{Path, PathBuf};

use clap::Args;
use hyper::StatusCode;
use serde::{Deserialize, Serialize};
use watchword_api::{
    CallError, CreateSession, LoginAdvice, LoginState, LoginStep, LoginView, PasswordRenewal,
    RenewPassword, ShowCaller, SignIn, SignOut, WAIT_SECONDS_MAX,
};
use watchword_base::error_chain::chain;
use watchword_keys::{SecretFile, read_private, replace_private};

use crate::client::connection::Connection;
use crate::client::transport::TransportError;
use crate::client::trust::{NodeTrust, NodeTrustArgs};
use crate::terminal::input::{ask, ask_new_password, ask_openly};
use crate::terminal::output::{print_line, print_note};
use crate::{Done, Failure, NODE_FILE};

/// The options of `login`.
#[derive(Args)]
#[command(after_help = "Examples:\n  \
                        watchword login https://mfa.example.org:8443 --user ann\n  \
                        watchword login https://node1:8443 --ca-file ca.pem --key-file \
                        deploy.key\n\n\
                        After you sign in, commands on this host are sent to that node, unless \
                        this host is itself a node. Your account must have an administrator \
                        role and a second factor.")]
pub struct LoginArgs {
    /// HTTPS URL of a node
    server: String,
    /// Administrator username [default: prompt]
    #[arg(long, conflicts_with = "key_file")]
    user: Option<String>,
    /// File containing an API key to sign in with, created by `watchword key add`
    #[arg(long, value_name = "FILE")]
    key_file: Option<PathBuf>,
    #[command(flatten)]
    trust: NodeTrustArgs,
}

/// `logout` has no options.
#[derive(Args)]
#[command(after_help = "Example:\n  watchword logout")]
pub struct LogoutArgs {}

/// A sign-in that commands use.
#[derive(Serialize, Deserialize)]
pub(crate) struct SavedSignIn {
    /// The address of the node.
    pub(crate) server: String,
    #[serde(flatten)]
    pub(crate) trust: NodeTrust,
    /// The secret of the session, or a key.
    pub(crate) secret: String,
    /// Whether it is a key, which goes on to count after a sign-out.
    #[serde(default)]
    is_key: bool,
}

impl SavedSignIn {
    /// The sign-in of whoever runs this command, if there is one.
    pub(crate) fn stored() -> Result<Option<Self>, Failure> {
        let Some(file) = file().filter(|file| file.exists()) else { return Ok(None) };
        let text = read_private(&file)?;
        serde_json::from_slice(&text).map(Some).map_err(|error| {
            Failure::new(format!(
                "{} is not a valid session file: {error}; sign in again",
                file.display()
            ))
        })
    }

    fn store(&self) -> Done {
        let file =
            file().ok_or_else(|| Failure::new("cannot save the session: HOME is not set"))?;
        if let Some(folder) = file.parent() {
            std::fs::create_dir_all(folder)?;
        }
        Ok(replace_private(&file, &serde_json::to_vec_pretty(self)?)?)
    }
}

fn file() -> Option<PathBuf> {
    let set = |name| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let folder = set("XDG_CONFIG_HOME").or_else(|| set("HOME").map(|home| home.join(".config")));
    folder.map(|folder| folder.join("watchword/login.json"))
}

/// Signs in to a node, and saves the session for later commands.
pub fn login(args: &LoginArgs) -> Done {
    let trust = args.trust.read()?;
    let node = Connection::open_https(&args.server, &trust.parse()?)?;
    let (secret, who) = match &args.key_file {
        Some(file) => (read_key(file)?, "the API key".to_owned()),
        None => {
            let user = match &args.user {
                Some(user) => user.clone(),
                None => ask_openly("Username: ")?.unwrap_or_default(),
            };
            (sign_in(&node, &user)?, user)
        }
    };
    let is_key = args.key_file.is_some();
    let saved = SavedSignIn { server: args.server.clone(), trust, secret, is_key };
    // A key may be wrong.
    Connection::open_signed_in(&saved)?.try_call(ShowCaller {}, None).map_err(advised)?;
    saved.store()?;
    if let Some(file) = own_node() {
        print_note(&format!(
            "watchword: warning: commands still use the node configured in {}; unset \
             WATCHWORD_CONFIG, or sign in from a host that is not a node",
            file.display()
        ));
        return Ok(());
    }
    print_line(&format!("signed in to {} as {who}", args.server))
}

/// Adds what to do if the API is not at this address.
fn advised(error: CallError<TransportError>) -> Failure {
    let advice = match error.status() {
        Some(StatusCode::NOT_FOUND) => {
            "; if sdk_listen is set in the node's configuration file, sign in at that address"
        }
        _ => "",
    };
    Failure::new(format!("{}{advice}", chain(&error)))
}

/// The file of the node that commands ask before any other, if there is one.
fn own_node() -> Option<PathBuf> {
    let named = std::env::var_os("WATCHWORD_CONFIG").filter(|file| !file.is_empty());
    let file = named.map_or_else(|| PathBuf::from(NODE_FILE), PathBuf::from);
    (file != Path::new(NODE_FILE) || file.exists()).then_some(file)
}

fn read_key(file: &Path) -> Result<String, Failure> {
    Ok(SecretFile::read(file)?.text()?.trim().to_owned())
}

/// Asks for everything that the sign-in needs.
fn sign_in(node: &Connection, user: &str) -> Result<String, Failure> {
    let mut next = SignIn {
        username: user.to_owned(),
        password: Some(ask("Password: ")?.unwrap_or_default()),
        ..SignIn::default()
    };

    let mut shown = None;
    loop {
        let signed_in = node.try_call(CreateSession { body: next }, None).map_err(advised)?;
        if let Some(secret) = signed_in.secret {
            return Ok(secret);
        }
        let LoginView { status, id, typed, prompt, number, asks, advice, .. } = signed_in.login;
        if advice == Some(LoginAdvice::ChangePassword) {
            return Err(Failure::new(format!(
                "the password for {user:?} expired; change it in the directory and sign in again"
            )));
        }
        if advice == Some(LoginAdvice::NextCode) {
            return Err(Failure::new(
                "this passcode cannot be used while a site is disconnected; wait for the next \
                 passcode and sign in again",
            ));
        }
        if status != LoginState::Open {
            return Err(Failure::new(format!(
                "sign-in denied for {user:?}; for the reason, run this on a node: watchword \
                 sign-ins --user {user:?}"
            )));
        }
        next = SignIn { login: id, ..SignIn::default() };
        if asks == Some(LoginStep::Password) {
            print_note("You must change your password. Enter a new one.");
            let (login, password) = (next.login.take().unwrap_or_default(), ask_new_password()?);
            let body = PasswordRenewal {
                login,
                portal: false,
                application: None,
                password: Some(password),
            };
            next.login = Some(node.try_call(RenewPassword { body }, None).map_err(advised)?.login);
        } else if typed {
            let prompt = prompt.unwrap_or_else(|| "Passcode:".to_owned());
            next.passcode = Some(ask(&format!("{prompt} "))?.unwrap_or_default());
        } else {
            next.wait_seconds = WAIT_SECONDS_MAX;
            if shown != Some(asks) {
                print_note(&instruction(asks, number));
                shown = Some(asks);
            }
        }
    }
}

fn instruction(step: Option<LoginStep>, number: Option<u8>) -> String {
    match (step, number) {
        (Some(LoginStep::Call), _) => {
            "Calling your phone. Answer the call to approve the sign-in.".to_owned()
        }
        (Some(LoginStep::Reply), _) => "Reply to the SMS on your phone.".to_owned(),
        (_, Some(number)) => format!("Enter {number} in your app to approve the sign-in."),
        _ => "Approve the sign-in in your app.".to_owned(),
    }
}

/// Ends the saved session.
pub fn logout(LogoutArgs {}: &LogoutArgs) -> Done {
    let Some(saved) = SavedSignIn::stored()? else {
        return print_line("not signed in on this host");
    };
    // The session ends by itself, if no node answers now.
    let ended = match saved.is_key {
        true => Ok(()),
        false => Connection::open_signed_in(&saved).and_then(|node| node.call(SignOut {})),
    };
    if let Some(file) = file() {
        std::fs::remove_file(file)?;
    }
    match ended {
        Ok(()) if saved.is_key => print_line(
            "signed out; the API key remains valid until you remove it with `watchword key \
             remove`",
        ),
        Ok(()) => print_line("signed out"),
        Err(Failure(reason)) => print_line(&format!(
            "signed out on this host, but the session could not be revoked and remains valid \
             until it expires: {reason}"
        )),
    }
}
