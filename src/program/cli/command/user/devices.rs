//! `method …`: manages the users' devices.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand, ValueEnum};
use watchword_api::{
    AddCodes, AddPhone, AddQuestions, AddToken, CodesSpec, DeviceKind, DeviceSpec, DeviceView,
    Invitation, InvitationSpec, InviteUser, ListMethods, MethodName, NumberOrigin, PhoneSpec,
    QuestionSpec, QuestionsSpec, RemoveMethod, RenameMethod, ResyncSpec, ResyncToken, ShowUser,
    WithdrawInvitation,
};
use watchword_core::factor::Algorithm;
use watchword_core::user::device::Contact;
use zeroize::Zeroizing;

use super::token_import::{self, ImportTokensArgs};
use super::token_stock::{
    self, AssignArgs, ExportArgs, FindTokensArgs, ReleaseArgs, ShortKeysArgs, StockArgs,
};
use crate::cli::client::connection::Connection;
use crate::cli::terminal::confirm::YesArgs;
use crate::cli::terminal::input::{read_private_text, read_secret, warn_of_argument};
use crate::cli::terminal::output::{
    Format, FormatArgs, Listing, counted, print_json, print_line, print_lines, print_qr_code,
    properties, table,
};
use crate::cli::terminal::value_parser::words;
use crate::cli::{Done, Failure, NodeArgs};

/// How long an activation code is valid by default.
const INVITATION: Duration = Duration::from_secs(600);

#[derive(Subcommand)]
pub(crate) enum DeviceCommand {
    /// Enrol a token, a phone, recovery codes, or an app
    Add(AddDeviceArgs),
    /// Let a user enrol an app that approves logins; prints the code for that
    Invite(InviteArgs),
    /// List a user's devices
    List(ListDeviceArgs),
    /// Give a device another name
    Rename(RenameDeviceArgs),
    /// Remove a device
    Revoke(IdArgs),
    /// Resynchronise a token with two consecutive passcodes
    Resync(ResyncArgs),
    /// Import tokens from their maker's file, or from another MFA server
    Import(ImportTokensArgs),
    /// Write the keys of all tokens into a file that a password protects
    Export(ExportArgs),
    /// List the tokens that belong to no user
    Stock(StockArgs),
    /// Find tokens by their serial numbers, and show who has them
    Find(FindTokensArgs),
    /// List the tokens whose keys have fewer than 128 bits, with their users
    ShortKeys(ShortKeysArgs),
    /// Give a token in stock to a user
    Assign(AssignArgs),
    /// Take a token back into stock
    #[command(after_help = "Example:\n  watchword method release 1001")]
    Release(ReleaseArgs),
}

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword method add jo totp\n  \
                        watchword method add jo hotp --key-file token.key --digits 8\n  \
                        watchword method add jo phone --number '+49 30 1234567' --by call\n  \
                        watchword method add jo codes\n  \
                        watchword method add jo questions --answers-file jo.answers\n\n\
                        A token's key is printed once, as otpauth:// URI and QR code. Recovery codes are printed once, too.")]
pub(crate) struct AddDeviceArgs {
    /// The user, in any spelling
    user: String,
    /// The kind of device
    kind: KindArg,
    /// The serial number that is printed on the token (totp, hotp)
    #[arg(long, default_value = "")]
    serial: String,
    /// A name for people
    #[arg(long, default_value = "")]
    label: String,
    /// File that holds the token's key in base32, readable only by its owner; without it, Watchword makes a new key
    #[arg(long, value_name = "FILE", conflicts_with = "key")]
    key_file: Option<PathBuf>,
    /// The key itself. Every user of this machine can see it: use --key-file instead
    #[arg(long)]
    key: Option<String>,
    /// Hash function
    #[arg(long, value_enum, default_value_t = AlgorithmArg::Sha1)]
    algorithm: AlgorithmArg,
    /// Digits of a passcode: 6, 7 or 8
    #[arg(long, default_value_t = 6)]
    digits: u8,
    /// Seconds of a time step: 30 or 60 (totp)
    #[arg(long, value_name = "SECONDS", default_value_t = 30)]
    period: u32,
    /// First counter to accept (hotp)
    #[arg(long, default_value_t = 0)]
    counter: u64,
    /// Phone number with its country's code (phone)
    #[arg(long, required_if_eq("kind", "phone"))]
    number: Option<String>,
    /// How Watchword asks the user: text, an SMS with a passcode to type; reply, an SMS to answer; or call (phone)
    #[arg(long, value_name = "text|reply|call", default_value = "text", value_parser = words::<Contact>(&["text", "reply", "call"]))]
    by: Contact,
    /// What Watchword dials when the call is answered: digits, *, #, and a comma for a pause of a second (phone)
    #[arg(long, value_name = "KEYS", default_value = "")]
    extension: String,
    /// File with a question in each line, and its answer behind the last `=`; readable only by its owner (questions)
    #[arg(long, value_name = "FILE", required_if_eq("kind", "questions"))]
    answers_file: Option<PathBuf>,
    /// How many codes to make (codes)
    #[arg(long, value_name = "NUMBER", default_value_t = 10)]
    count: usize,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum KindArg {
    /// Time-based passcodes (RFC 6238): authenticator apps, most tokens
    Totp,
    /// Event-based passcodes (RFC 4226)
    Hotp,
    /// A phone that gets an SMS or a call
    Phone,
    /// An app that approves logins: the same as `method invite`
    App,
    /// Recovery codes on paper, each good once
    Codes,
    /// Questions that only the user can answer, for clients whose `--second-factor` names `questions`
    Questions,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum AlgorithmArg {
    Sha1,
    Sha256,
    Sha512,
}

#[derive(Args)]
#[command(
    after_help = "Examples:\n  watchword method invite jo\n  watchword method invite jo --mail --for 30d\n  watchword method invite jo --withdraw\n\n\
                  The code adds one method, and works only until the user is invited again. Phones open the link, or read the QR code;\n\
                  the setting app.url says where they reach the nodes.\n\
                  The nodes must answer apps: [https] in their files (see docs/app.md)."
)]
pub(crate) struct InviteArgs {
    /// The user, in any spelling
    user: String,
    /// How long the code can be used: 1 minute to 30 days [default: 10m, or with --mail the setting invitation.days]
    #[arg(long = "for", value_name = "TIME", value_parser = humantime::parse_duration)]
    time: Option<Duration>,
    /// Also mail the invitation, which reminders then follow; the code is printed all the same
    #[arg(long)]
    mail: bool,
    /// Withdraw the invitation: its code and its link no longer work, and no reminder follows
    #[arg(long, conflicts_with_all = ["time", "mail"])]
    withdraw: bool,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword method list jo")]
pub(crate) struct ListDeviceArgs {
    /// The user, in any spelling
    user: String,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword method revoke 0123456789abcdef0123456789abcdef")]
pub(crate) struct IdArgs {
    /// The device's id, as `method list` shows it
    device: String,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(
    after_help = "Example:\n  watchword method resync 0123456789abcdef0123456789abcdef 123456 654321"
)]
pub(crate) struct ResyncArgs {
    /// The device's id, as `method list` shows it
    device: String,
    /// A passcode of the device
    first: String,
    /// The next passcode of the device
    second: String,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(
    after_help = "Example:\n  watchword method rename 0123456789abcdef0123456789abcdef 'Work phone'"
)]
pub(crate) struct RenameDeviceArgs {
    /// The device's id, as `method list` shows it
    device: String,
    /// A name for people; an empty one removes the name
    label: String,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn run(command: DeviceCommand) -> Done {
    match command {
        DeviceCommand::Add(args) => add(args),
        DeviceCommand::Invite(args) => invite(&args),
        DeviceCommand::List(args) => list(&args),
        DeviceCommand::Import(args) => token_import::run(&args),
        DeviceCommand::ShortKeys(args) => token_stock::short_keys(&args),
        DeviceCommand::Export(args) => token_stock::export(&args),
        DeviceCommand::Find(args) => token_stock::find(&args),
        DeviceCommand::Stock(args) => token_stock::list(&args),
        DeviceCommand::Assign(args) => token_stock::assign(args),
        DeviceCommand::Release(args) => token_stock::release(args),
        DeviceCommand::Rename(args) => {
            let body = MethodName { label: args.label };
            let device = args.node.call(RenameMethod { id: args.device, body })?;
            print_line(&format!("device {} renamed", device.id))
        }
        DeviceCommand::Revoke(args) => {
            let node = Connection::open(&args.node)?;
            args.yes.confirm(|| Ok(format!("Revoke device {}?", args.device)))?;
            node.call(RemoveMethod { id: args.device.clone() })?;
            print_line(&format!("device {} revoked", args.device))
        }
        DeviceCommand::Resync(args) => {
            let body = ResyncSpec { first: args.first, second: args.second };
            let device = args.node.call(ResyncToken { id: args.device, body })?;
            print_line(&format!(
                "device {} is in step again; both passcodes are used up",
                device.id
            ))
        }
    }
}

/// Returns a given option that does not apply to this kind of device.
fn misplaced(args: &AddDeviceArgs) -> Option<&'static str> {
    let (is_token, is_phone, is_list) = match args.kind {
        KindArg::Totp | KindArg::Hotp => (true, false, false),
        KindArg::Phone => (false, true, false),
        KindArg::Questions => (false, false, true),
        KindArg::App | KindArg::Codes => (false, false, false),
    };
    let given = [
        ("--serial", !args.serial.is_empty(), is_token),
        ("--key", args.key.is_some(), is_token),
        ("--key-file", args.key_file.is_some(), is_token),
        ("--number", args.number.is_some(), is_phone),
        ("--extension", !args.extension.is_empty(), is_phone),
        ("--answers-file", args.answers_file.is_some(), is_list),
    ];
    given.into_iter().find(|(_, given, fits)| *given && !fits).map(|(option, ..)| option)
}

fn add(args: AddDeviceArgs) -> Done {
    if let Some(option) = misplaced(&args) {
        let kind = format!("{:?}", args.kind).to_lowercase();
        return Err(Failure::new(format!("{option} does not apply to {kind}")));
    }
    let kind = match args.kind {
        KindArg::Totp => DeviceKind::Totp,
        KindArg::Hotp => DeviceKind::Hotp,
        KindArg::Phone => return add_phone(args),
        KindArg::Codes => return add_codes(&args),
        KindArg::Questions => return add_questions(args),
        KindArg::App => {
            let AddDeviceArgs { user, node, format, .. } = args;
            return invite(&InviteArgs {
                user,
                time: None,
                mail: false,
                withdraw: false,
                node,
                format,
            });
        }
    };
    let is_shown = args.key.is_some();
    let key = args.key_file.as_deref().map(read_secret).transpose()?.or(args.key);
    let spec = DeviceSpec {
        kind,
        serial: args.serial,
        label: args.label,
        key,
        algorithm: match args.algorithm {
            AlgorithmArg::Sha1 => Algorithm::Sha1,
            AlgorithmArg::Sha256 => Algorithm::Sha256,
            AlgorithmArg::Sha512 => Algorithm::Sha512,
        },
        digits: args.digits,
        period_seconds: args.period,
        counter: args.counter,
        ..DeviceSpec::new(kind)
    };
    let enrolled = args.node.call(AddToken { user: args.user, body: spec })?;
    if is_shown {
        warn_of_argument("--key", "--key-file");
    }
    if args.format.format == Format::Json {
        return print_json(&enrolled);
    }
    print_lines(&format!("device {}\n{}", enrolled.device.id, enrolled.uri))?;
    print_qr_code(&enrolled.uri)?;
    print_line("The key is not shown again.")
}

fn add_phone(args: AddDeviceArgs) -> Done {
    let AddDeviceArgs { user, label, number, by, extension, node, format, .. } = args;
    let spec = PhoneSpec { number: number.unwrap_or_default(), extension, contact: by, label };
    let phone = node.call(AddPhone { user, body: spec })?;
    format.print(&phone, |phone| listing(std::slice::from_ref(phone)))
}

fn add_questions(args: AddDeviceArgs) -> Done {
    let text = args.answers_file.as_deref().map(read_private_text).transpose()?.unwrap_or_default();
    let lines = text.lines().filter(|line| !line.trim().is_empty());
    let questions = lines.map(|line| match line.rsplit_once('=') {
        Some((text, answer)) => Ok(QuestionSpec {
            text: text.trim().to_owned(),
            answer: Zeroizing::new(answer.trim().to_owned()),
        }),
        None => Err(Failure::new("a line of the file has no `=` between question and answer")),
    });
    let spec = QuestionsSpec { questions: questions.collect::<Result<_, _>>()? };
    if spec.questions.is_empty() {
        return Err(Failure::new("the file holds no question"));
    }
    let AddDeviceArgs { user, node, format, .. } = args;
    let device = node.call(AddQuestions { user, body: spec })?;
    format.print(&device, |device| listing(std::slice::from_ref(device)))
}

fn add_codes(args: &AddDeviceArgs) -> Done {
    let body = CodesSpec { count: args.count };
    let sheet = args.node.call(AddCodes { user: args.user.clone(), body })?;
    match args.format.format {
        Format::Json => print_json(&sheet),
        Format::Table => print_lines(&format!(
            "device {}\n\n{}\n\nEach code is good once, in place of a passcode: behind the password and a comma, or where a login asks for a passcode.\nThe codes are not shown again.",
            sheet.device.id,
            sheet.codes.join("\n")
        )),
    }
}

fn invite(args: &InviteArgs) -> Done {
    let usual = if args.mail { InvitationSpec::AS_SET } else { INVITATION.as_secs() };
    // No time at all is too short, and must not mean the usual one.
    let seconds = args.time.map_or(usual, |time| time.as_secs().max(1));
    let spec = InvitationSpec { seconds, mail: args.mail, replaces: None };
    let node = Connection::open(&args.node)?;

    if args.withdraw {
        // Somebody who is too late must learn that the code may have been used.
        let user = node.call(ShowUser { user: args.user.clone() })?.record;
        if user.invited_until.is_none() && user.next_reminder.is_none() {
            return Err(Failure::new(format!(
                "{0} has no invitation; if there was one, it has expired or was used: see watchword audit --user {0}",
                user.username
            )));
        }
        let user = node.call(WithdrawInvitation { user: args.user.clone() })?;
        return match args.format.format {
            Format::Json => print_json(&user),
            Format::Table => print_line(&format!("{} has no invitation any more", user.username)),
        };
    }
    let invitation = node.call(InviteUser { user: args.user.clone(), body: spec })?;
    match args.format.format {
        Format::Json => print_json(&invitation)?,
        Format::Table => print_invitation(&invitation)?,
    }
    match invitation.unsent {
        None => Ok(()),
        Some(reason) => Err(Failure::new(format!(
            "the invitation was not mailed, so hand the code to {} yourself: {reason}",
            args.user
        ))),
    }
}

fn print_invitation(invitation: &Invitation) -> Done {
    let Invitation { code, expires, url, portal_url, .. } = invitation;
    let rows = [("code", code.clone()), ("until", expires.clone())].into_iter();
    let shown = properties(rows.chain(portal_url.clone().map(|url| ("portal", url))));
    let hint = "With the setting app.url, this is also printed as a link and a QR code.";
    print_lines(&format!("{shown}\n{}", url.as_deref().unwrap_or(hint)))?;
    url.as_deref().map_or(Ok(()), print_qr_code)
}

fn list(args: &ListDeviceArgs) -> Done {
    let devices = args.node.call(ListMethods { user: args.user.clone() })?;
    args.format.print(&devices, |devices| listing(devices))
}

pub(super) fn listing(devices: &[DeviceView]) -> Listing {
    let mut table = table(&["ID", "KIND", "LABEL", "DETAIL", "CREATED"]).sparing(&["CREATED"]);
    for device in devices {
        let DeviceView { id, kind, label, created, .. } = device;
        table.add_row([id, &kind.to_string(), label, &detail(device), created]);
    }
    table
}

/// Describes a device in a few words.
pub(crate) fn detail(device: &DeviceView) -> String {
    let mut words: Vec<String> = device.serial.iter().map(|one| format!("number {one}")).collect();
    if let (Some(digits), Some(hash)) = (device.digits, device.algorithm) {
        words.push(format!("{digits} digits, {hash:?}").to_lowercase());
    }
    words.extend(device.period_seconds.map(|seconds| format!("every {seconds} s")));
    words.extend(device.drift_steps.map(|steps| {
        let side = if steps < 0 { "behind" } else { "ahead" };
        format!("{} {side}", counted(steps.unsigned_abs(), "step"))
    }));
    words.extend(device.next_counter.map(|counter| format!("next is {counter}")));
    words.extend(device.number.clone());
    words.extend(
        device.contact.filter(|it| *it == Contact::Reply).map(|_| "two-way SMS".to_owned()),
    );
    words.extend(device.extension.as_ref().map(|keys| format!("extension {keys}")));
    let is_synchronised = device.origin == Some(NumberOrigin::Source);
    words.extend(is_synchronised.then(|| "from the user's source".to_owned()));
    words.extend(device.codes_left.map(|left| format!("{} left", counted(left, "code"))));
    words.extend(device.questions.iter().flatten().cloned());
    let exported = device.exported.iter().zip(&device.exported_to);
    words.extend(exported.map(|(time, by)| format!("key handed out {time} to {by}")));
    words.join(", ")
}
