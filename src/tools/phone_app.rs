//! `phone …`: an app on the command line, to try and to test approvals.
//!
//! It works like an app on a phone: it has its own key, and uses only what the nodes offer over
//! HTTPS.

use std::path::{Path, PathBuf};
use std::time::Duration;

use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair};
use clap::{Args, Subcommand};
use data_encoding::BASE64;
use serde::{Deserialize, Serialize};
use watchword_api::WAIT_SECONDS_MAX;
use watchword_auth::{
    APP_PAGE, AppAnswer, Subscription, answer_text, question_text, removal_text, subscription_text,
};
use watchword_base::clock;
use watchword_base::random;
use watchword_cli::client::connection::Connection;
use watchword_cli::client::trust::{NodeTrust, NodeTrustArgs};
use watchword_cli::terminal::input::{ask, read_secret};
use watchword_cli::terminal::output::{FormatArgs, Listing, print_line, table};
use watchword_cli::{Done, Failure};
use watchword_core::id::DeviceId;
use watchword_core::time::Timestamp;
use watchword_front_web::{
    APP_PATH, Activated, Activation, AnswerRequest, AppRequest, LoginsRequest, PushRequest,
    RemovalRequest, WaitingLogin,
};
use watchword_keys::{read_private, replace_private};
use zeroize::Zeroizing;

/// The subcommands of `phone`.
#[derive(Subcommand)]
pub enum PhoneCommand {
    /// Enrol a simulated phone with an activation code from `method invite`
    Activate(ActivateArgs),
    /// List pending sign-in requests
    Logins(LoginsArgs),
    /// Approve a sign-in request
    Approve(ApproveArgs),
    /// Deny a sign-in request
    Decline(DeclineArgs),
    /// Register the phone for push notifications
    Wake(WakeArgs),
    /// Remove the phone from the user's methods
    Remove(RemoveArgs),
}

/// Which phone, and whom it asks.
#[derive(Args)]
struct PhoneArgs {
    /// Key file of the simulated phone
    #[arg(long, value_name = "FILE", default_value = "phone.json")]
    file: PathBuf,
    /// Connect to this node instead of the one used for enrolment
    #[arg(long, value_name = "https://HOST:PORT")]
    server: Option<String>,
}

/// The options of `phone activate`.
#[derive(Args)]
#[command(
    after_help = "Example:\n  watchword phone activate ABCD-EFGH-IJKL-MNOP --server https://mfa.example.org:8443"
)]
pub struct ActivateArgs {
    /// Activation code or activation link
    pub(crate) code: String,
    /// URL of any node that serves the app [default: the URL in the link]
    #[arg(long, value_name = "https://HOST:PORT")]
    pub(crate) server: Option<String>,
    #[command(flatten)]
    pub(crate) trust: NodeTrustArgs,
    /// Display name of the phone
    #[arg(long, default_value = "command line")]
    pub(crate) label: String,
    /// Key file to create
    #[arg(long, value_name = "FILE", default_value = "phone.json")]
    pub(crate) file: PathBuf,
}

/// The options of `phone logins`.
#[derive(Args)]
#[command(after_help = "Example:\n  watchword phone logins --wait 30s")]
pub struct LoginsArgs {
    /// Time to wait if no request is pending
    #[arg(long, value_name = "TIME", default_value = "0s", value_parser = humantime::parse_duration)]
    wait: Duration,
    #[command(flatten)]
    phone: PhoneArgs,
    #[command(flatten)]
    format: FormatArgs,
}

/// The options of `phone approve`.
#[derive(Args)]
#[command(
    after_help = "Examples:\n  watchword phone approve\n  watchword phone approve --number 42"
)]
pub struct ApproveArgs {
    /// Number shown at sign-in, if number matching is required
    #[arg(long)]
    number: Option<u8>,
    /// File containing the user's PIN, readable only by its owner [default: prompt if required]
    #[arg(long, value_name = "FILE")]
    pin_file: Option<PathBuf>,
    #[command(flatten)]
    which: WhichArgs,
}

/// The options of `phone decline`.
#[derive(Args)]
#[command(after_help = "Examples:\n  watchword phone decline\n  watchword phone decline --fraud")]
pub struct DeclineArgs {
    /// Report the sign-in request as fraud
    #[arg(long)]
    fraud: bool,
    #[command(flatten)]
    which: WhichArgs,
}

/// The options of `phone wake`.
#[derive(Args)]
#[command(after_help = "Example:\n  \
                        watchword phone wake fcm:dGhpcyBwaG9uZQ\n\n\
                        Use this command to test push notifications for a custom app. The \
                        simulated phone does not receive them.")]
pub struct WakeArgs {
    /// Push token of the app, as apns:TOKEN or fcm:TOKEN, or a Web Push subscription in JSON
    #[arg(value_name = "SUBSCRIPTION")]
    subscription: String,
    #[command(flatten)]
    phone: PhoneArgs,
}

/// The options of `phone remove`.
#[derive(Args)]
#[command(after_help = "Example:\n  watchword phone remove")]
pub struct RemoveArgs {
    /// Remove the phone even if it is the user's only method
    #[arg(long)]
    even_if_last: bool,
    #[command(flatten)]
    phone: PhoneArgs,
}

/// Which login is answered.
#[derive(Args)]
struct WhichArgs {
    /// Sign-in request ID, as shown by `phone logins`; optional if only one request is pending
    login: Option<String>,
    /// Time to wait for the request
    #[arg(long, value_name = "TIME", default_value = "30s", value_parser = humantime::parse_duration)]
    wait: Duration,
    #[command(flatten)]
    phone: PhoneArgs,
}

/// The content of a phone's file.
#[derive(Serialize, Deserialize)]
struct PhoneFile {
    server: String,
    #[serde(flatten)]
    trust: NodeTrust,
    /// `None`: no node has confirmed the enrolment yet. The enrolment may still have succeeded.
    device: Option<DeviceId>,
    /// PKCS#8 in base64.
    key: String,
}

/// An enrolled phone.
struct Phone {
    device: DeviceId,
    key: EcdsaKeyPair,
    node: Connection,
}

/// Runs one of the subcommands of `phone`.
pub fn run(command: PhoneCommand) -> Done {
    match command {
        PhoneCommand::Activate(args) => activate(args),
        PhoneCommand::Logins(args) => {
            let logins = Phone::open(args.phone)?.logins(args.wait)?;
            args.format.print(&logins, |logins| listing(logins))
        }
        PhoneCommand::Approve(args) => {
            let pin = args.pin_file.as_deref().map(read_secret).transpose()?;
            answer(args.which, AppAnswer::Approve, args.number, pin)
        }
        PhoneCommand::Decline(args) => answer(
            args.which,
            if args.fraud { AppAnswer::Fraud } else { AppAnswer::Decline },
            None,
            None,
        ),
        PhoneCommand::Wake(args) => {
            let subscription = match serde_json::from_str(&args.subscription) {
                Ok(subscription) => subscription,
                Err(_) => Subscription { endpoint: args.subscription, keys: None },
            };
            Phone::open(args.phone)?.wake(subscription)?;
            print_line(
                "registered for push notifications; delivery requires a matching push provider",
            )
        }
        PhoneCommand::Remove(args) => {
            let file = args.phone.file.clone();
            Phone::open(args.phone)?.remove(args.even_if_last)?;
            print_line(&format!("phone removed; the key in {} is no longer valid", file.display()))
        }
    }
}

fn activate(args: ActivateArgs) -> Done {
    let file = args.file.clone();
    let Activated { username, issuer, .. } = enrol(args)?;
    print_line(&format!("enrolled for {username} at {issuer}; key saved to {}", file.display()))
}

/// Enrols a phone, and writes its file. The file has the key before a node is asked. If no answer
/// comes, the next try uses the same key.
pub(crate) fn enrol(args: ActivateArgs) -> Result<Activated, Failure> {
    let begun = if args.file.exists() { Some(PhoneFile::read(&args.file)?) } else { None };
    // A lost key cannot be restored, so never overwrite one.
    if begun.as_ref().is_some_and(|begun| begun.device.is_some()) {
        let file = args.file.display();
        return Err(Failure::new(format!(
            "{file} already exists; specify a different file with --file"
        )));
    }
    let (code, server) = match (args.code.split_once(APP_PAGE), args.server) {
        (Some((server, code)), None) => (code.trim_start_matches('#'), server.to_owned()),
        (link, Some(server)) => {
            (link.map_or(&*args.code, |(_, code)| code.trim_start_matches('#')), server)
        }
        (None, None) => return Err(Failure::new("specify a node with --server")),
    };
    let trust = args.trust.read()?;
    let node = Connection::open_https(&server, &trust.parse()?)?;
    let key = begun.map_or_else(new_key, |begun| Ok(begun.key))?;
    let mut stored = PhoneFile { server, trust, device: None, key };
    let public_key = BASE64.encode(stored.key_pair(&args.file)?.public_key().as_ref());
    stored.write(&args.file)?;
    let new = Activation { code: code.to_owned(), public_key, label: args.label };
    let app = call(&node, &new)?;
    stored.device = Some(app.device.parse()?);
    stored.write(&args.file)?;
    Ok(app)
}

/// Makes a new key: PKCS#8 in base64.
fn new_key() -> Result<String, Failure> {
    let unmade = |_| Failure::new("cannot generate a key");
    let key = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).map_err(unmade)?;
    Ok(BASE64.encode(key.to_pkcs8v1().map_err(unmade)?.as_ref()))
}

fn answer(args: WhichArgs, word: AppAnswer, number: Option<u8>, pin: Option<String>) -> Done {
    let phone = Phone::open(args.phone)?;
    let logins = phone.logins(args.wait)?;
    let login = match (&args.login, logins.as_slice()) {
        (_, []) => return Err(Failure::new("no pending sign-ins")),
        (Some(id), logins) => logins
            .iter()
            .find(|login| login.login == *id)
            .ok_or_else(|| Failure::new(format!("no pending sign-in request with ID {id:?}")))?,
        (None, [only]) => only,
        (None, _) => {
            return Err(Failure::new(
                "multiple sign-in requests are pending; specify an ID from `watchword phone logins`",
            ));
        }
    };
    let number = match number {
        None if word == AppAnswer::Approve && login.needs_number => {
            let typed = ask("Number shown at sign-in: ")?.unwrap_or_default();
            let number = typed.trim().parse();
            Some(number.map_err(|_| {
                Failure::new("number matching is required; specify the number with --number")
            })?)
        }
        number => number,
    };
    let pin = match pin {
        None if word == AppAnswer::Approve && login.needs_pin => ask("PIN: ")?,
        pin => pin,
    };
    phone.answer(login, word, number, pin)?;
    let said = match word {
        AppAnswer::Approve => "approved",
        AppAnswer::Decline => "denied",
        AppAnswer::Fraud => "reported as fraud",
    };
    print_line(&format!("{said}: {} from {}", login.application, origin(login)))
}

impl Phone {
    fn open(args: PhoneArgs) -> Result<Self, Failure> {
        let stored = PhoneFile::read(&args.file)?;
        let device = stored.device.ok_or_else(|| nobody_in(&args.file))?;
        let key = stored.key_pair(&args.file)?;
        let server = args.server.as_ref().unwrap_or(&stored.server);
        let node = Connection::open_https(server, &stored.trust.parse()?)?;
        Ok(Self { device, key, node })
    }

    /// A node waits only for some seconds, so this asks again until `wait` is over.
    fn logins(&self, wait: Duration) -> Result<Vec<WaitingLogin>, Failure> {
        let mut seconds_left = wait.as_secs();
        loop {
            let seconds = seconds_left.min(WAIT_SECONDS_MAX);
            let logins = self.ask_for_logins(seconds)?;
            seconds_left -= seconds;
            if !logins.is_empty() || seconds_left == 0 {
                return Ok(logins);
            }
        }
    }

    fn ask_for_logins(&self, wait_seconds: u64) -> Result<Vec<WaitingLogin>, Failure> {
        let time = clock::now();
        let signature = self.sign(&question_text(self.device, time))?;
        let asking = LoginsRequest {
            device: self.device.to_string(),
            time: time.0,
            signature,
            wait_seconds,
        };
        call(&self.node, &asking)
    }

    fn answer(
        &self,
        login: &WaitingLogin,
        word: AppAnswer,
        number: Option<u8>,
        pin: Option<String>,
    ) -> Done {
        let question = (login.login.parse()?, Timestamp(login.expires));
        let signature =
            self.sign(&answer_text(self.device, question, word, number, &login.text))?;
        let (device, login) = (self.device.to_string(), login.login.clone());
        let pin = pin.map(Zeroizing::new);
        let answering = AnswerRequest { device, login, answer: word, number, pin, signature };
        call(&self.node, &answering)
    }

    fn wake(&self, subscription: Subscription) -> Done {
        let time = clock::now();
        let signature = self.sign(&subscription_text(self.device, time, &subscription))?;
        let waking =
            PushRequest { device: self.device.to_string(), time: time.0, subscription, signature };
        call(&self.node, &waking)
    }

    fn remove(&self, even_if_last: bool) -> Done {
        let time = clock::now();
        let signature = self.sign(&removal_text(self.device, time, even_if_last))?;
        let device = self.device.to_string();
        call(&self.node, &RemovalRequest { device, time: time.0, even_if_last, signature })
    }

    fn sign(&self, text: &str) -> Result<String, Failure> {
        let signature = self.key.sign(&random::generator(), text.as_bytes());
        let signature =
            signature.map_err(|_| Failure::new("cannot sign the request with the phone's key"))?;
        Ok(BASE64.encode(signature.as_ref()))
    }
}

impl PhoneFile {
    fn read(file: &Path) -> Result<Self, Failure> {
        if !file.exists() {
            return Err(nobody_in(file));
        }
        let text = read_private(file)?;
        serde_json::from_slice(&text).map_err(|error| {
            Failure::new(format!("{} is not a valid phone key file: {error}", file.display()))
        })
    }

    fn write(&self, file: &Path) -> Done {
        Ok(replace_private(file, &serde_json::to_vec_pretty(self)?)?)
    }

    fn key_pair(&self, file: &Path) -> Result<EcdsaKeyPair, Failure> {
        let pkcs8 = BASE64.decode(self.key.as_bytes()).unwrap_or_default();
        let key = EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, &pkcs8);
        key.map_err(|_| Failure::new(format!("{} contains no valid key", file.display())))
    }
}

fn nobody_in(file: &Path) -> Failure {
    let file = file.display();
    Failure::new(format!(
        "no enrolled phone found in {file}; to enrol one, run: watchword phone activate"
    ))
}

fn listing(logins: &[WaitingLogin]) -> Listing {
    let mut table = table(&["ID", "APPLICATION", "SOURCE", "TIME", "REQUIRES", "DETAILS"])
        .sparing(&["TIME", "DETAILS"]);
    for login in logins {
        let needs = match (login.needs_number, login.needs_pin) {
            (true, true) => "number, PIN",
            (true, false) => "number",
            (false, true) => "PIN",
            (false, false) => "",
        };
        let (id, application) = (login.login.as_str(), login.application.as_str());
        table.add_row([id, application, origin(login), &login.since, needs, &login.text]);
    }
    table
}

fn origin(login: &WaitingLogin) -> &str {
    if login.remote.is_empty() { "an unknown location" } else { &login.remote }
}

/// Sends a request of the API for apps.
fn call<R: AppRequest>(node: &Connection, request: &R) -> Result<R::Answer, Failure> {
    let body = node.post_json(&format!("{APP_PATH}{}", R::PATH), serde_json::to_vec(request)?)?;
    Ok(serde_json::from_slice(if body.is_empty() { b"null" } else { &body })?)
}
