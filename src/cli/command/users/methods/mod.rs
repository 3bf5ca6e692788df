//! `method …`: manages the users' devices.

mod token_import;
mod token_stock;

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

use self::token_import::ImportTokensArgs;
use self::token_stock::{
    AssignArgs, ExportArgs, FindTokensArgs, ReleaseArgs, ShortKeysArgs, StockArgs,
};
use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::input::{read_private_text, read_secret, warn_of_argument};
use crate::terminal::output::{
    Format, FormatArgs, Listing, counted, print_json, print_line, print_lines, print_qr_code,
    properties, table,
};
use crate::terminal::value_parser::words;
use crate::{Done, Failure, NodeArgs};

/// How long an activation code is valid by default.
const INVITATION: Duration = Duration::from_secs(600);

#[derive(Subcommand)]
pub enum DeviceCommand {
    /// Add a token, phone, app, recovery codes or security questions
    Add(AddDeviceArgs),
    /// Invite a user to enrol the Watchword app and print the activation code
    Invite(InviteArgs),
    /// List a user's methods
    List(ListDeviceArgs),
    /// Rename a method
    Rename(RenameDeviceArgs),
    /// Revoke a method
    Revoke(IdArgs),
    /// Resynchronise a token with two consecutive passcodes
    Resync(ResyncArgs),
    /// Import tokens from a vendor seed file or another MFA server
    Import(ImportTokensArgs),
    /// Export all token secret keys to a password-protected file
    Export(ExportArgs),
    /// List unassigned tokens
    Stock(StockArgs),
    /// Find tokens by serial number and show their assigned users
    Find(FindTokensArgs),
    /// List tokens with secret keys shorter than 128 bits, and their users
    ShortKeys(ShortKeysArgs),
    /// Assign an unassigned token to a user
    Assign(AssignArgs),
    /// Unassign a token from its user
    #[command(after_help = "Example:\n  watchword method release 1001")]
    Release(ReleaseArgs),
}

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword method add jo totp\n  \
                        watchword method add jo hotp --key-file token.key --digits 8\n  \
                        watchword method add jo phone --number '+49 30 1234567' --by call\n  \
                        watchword method add jo codes\n  \
                        watchword method add jo questions --answers-file jo.answers\n\n\
                        A token's secret key is shown only once, as an otpauth:// URI and a QR code. Recovery codes are also shown only once.")]
pub struct AddDeviceArgs {
    /// Username or alias
    user: String,
    /// Method type
    kind: KindArg,
    /// Serial number printed on the token (TOTP and HOTP only)
    #[arg(long, default_value = "")]
    serial: String,
    /// Display name
    #[arg(long, default_value = "")]
    label: String,
    /// File containing the token's base32 secret key, readable only by its owner [default: generate a new key]
    #[arg(long, value_name = "FILE", conflicts_with = "key")]
    key_file: Option<PathBuf>,
    /// Secret key. Visible to all users of this computer; use --key-file instead
    #[arg(long)]
    key: Option<String>,
    /// Hash algorithm
    #[arg(long, value_enum, default_value_t = AlgorithmArg::Sha1)]
    algorithm: AlgorithmArg,
    /// Passcode length: 6, 7 or 8 digits
    #[arg(long, default_value_t = 6)]
    digits: u8,
    /// Time step in seconds: 30 or 60 (TOTP only)
    #[arg(long, value_name = "SECONDS", default_value_t = 30)]
    period: u32,
    /// Initial counter value (HOTP only)
    #[arg(long, default_value_t = 0)]
    counter: u64,
    /// Add a secret key that was revoked; used passcodes stay used
    #[arg(long)]
    revive: bool,
    /// Phone number, including the country code (phones only)
    #[arg(long, required_if_eq("kind", "phone"))]
    number: Option<String>,
    /// Contact method for a phone: text (SMS passcode), reply (two-way SMS) or call (voice call)
    #[arg(long, value_name = "text|reply|call", default_value = "text", value_parser = words::<Contact>(&["text", "reply", "call"]))]
    by: Contact,
    /// Extension to dial after the call is answered: digits, *, #, and commas for one-second pauses (phones only)
    #[arg(long, value_name = "KEYS", default_value = "")]
    extension: String,
    /// File containing security questions, readable only by its owner. Use one question=answer pair per line; the last
    /// `=` is the separator
    #[arg(long, value_name = "FILE", required_if_eq("kind", "questions"))]
    answers_file: Option<PathBuf>,
    /// Number of recovery codes to generate
    #[arg(long, value_name = "NUMBER", default_value_t = 10)]
    count: usize,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum KindArg {
    /// Time-based passcodes (RFC 6238): authenticator apps and most hardware tokens
    Totp,
    /// Event-based passcodes (RFC 4226)
    Hotp,
    /// Phone for SMS or voice calls
    Phone,
    /// Watchword app (push notifications); same as `method invite`
    App,
    /// Single-use recovery codes
    Codes,
    /// Security questions, for applications whose `--second-factor` includes `questions`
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
                  The activation code enrols one method. A new invitation invalidates the previous code.\n\
                  The user opens the link or scans the QR code on their phone, which connects to the public URL (app.url).\n\
                  Requires an [https] section in each node's configuration file (see docs/methods/push.md)."
)]
pub struct InviteArgs {
    /// Username or alias
    user: String,
    /// Activation code lifetime, from 1 minute to 30 days [default: 10m, or the invitation.days setting with --mail]
    #[arg(long = "for", value_name = "TIME", value_parser = humantime::parse_duration)]
    time: Option<Duration>,
    /// Also send the invitation and reminders by email; the activation code is still printed
    #[arg(long)]
    mail: bool,
    /// Let a guest choose a local password with the invitation. The code alone then gives access to the account
    #[arg(long)]
    choose_password: bool,
    /// Revoke the invitation: invalidates its code and link, and stops reminders
    #[arg(long, conflicts_with_all = ["time", "mail", "choose_password"])]
    withdraw: bool,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword method list jo")]
pub struct ListDeviceArgs {
    /// Username or alias
    user: String,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword method revoke 0123456789abcdef0123456789abcdef")]
pub struct IdArgs {
    /// Method ID, from `method list`
    #[arg(value_name = "METHOD")]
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
pub struct ResyncArgs {
    /// Method ID, from `method list`
    #[arg(value_name = "METHOD")]
    device: String,
    /// First passcode from the token
    first: String,
    /// Next passcode from the token
    second: String,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(
    after_help = "Example:\n  watchword method rename 0123456789abcdef0123456789abcdef 'Work phone'"
)]
pub struct RenameDeviceArgs {
    /// Method ID, from `method list`
    #[arg(value_name = "METHOD")]
    device: String,
    /// New display name; an empty value clears it
    label: String,
    #[command(flatten)]
    node: NodeArgs,
}

pub fn run(command: DeviceCommand) -> Done {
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
            print_line(&format!("method {} renamed", device.id))
        }
        DeviceCommand::Revoke(args) => {
            let node = Connection::open(&args.node)?;
            args.yes.confirm(|| Ok(format!("Revoke method {}?", args.device)))?;
            node.call(RemoveMethod { id: args.device.clone() })?;
            print_line(&format!("method {} revoked", args.device))
        }
        DeviceCommand::Resync(args) => {
            let body = ResyncSpec { first: args.first, second: args.second };
            let device = args.node.call(ResyncToken { id: args.device, body })?;
            print_line(&format!(
                "token {} resynchronised; the two passcodes cannot be used again",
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
                choose_password: false,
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
        revive: args.revive,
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
    print_line("The secret key will not be shown again.")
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
        None => Err(Failure::new(
            "invalid line in the answers file: missing `=` between question and answer",
        )),
    });
    let spec = QuestionsSpec { questions: questions.collect::<Result<_, _>>()? };
    if spec.questions.is_empty() {
        return Err(Failure::new("the answers file contains no questions"));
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
            "device {}\n\n{}\n\nEach code can be used once instead of a passcode, either at the passcode prompt or as password,code.\nThe codes will not be shown again.",
            sheet.device.id,
            sheet.codes.join("\n")
        )),
    }
}

fn invite(args: &InviteArgs) -> Done {
    let usual = if args.mail { InvitationSpec::AS_SET } else { INVITATION.as_secs() };
    // No time at all is too short, and must not mean the usual one.
    let seconds = args.time.map_or(usual, |time| time.as_secs().max(1));
    let spec = InvitationSpec {
        seconds,
        mail: args.mail,
        replaces: None,
        choose_password: args.choose_password,
    };
    let node = Connection::open(&args.node)?;

    if args.withdraw {
        // Somebody who is too late must learn that the code may have been used.
        let user = node.call(ShowUser { user: args.user.clone() })?.record;
        if user.invited_until.is_none() && user.next_reminder.is_none() {
            return Err(Failure::new(format!(
                "{0} has no pending invitation; it may have expired or already been used. To \
                 check, run: watchword audit --user {0}",
                user.username
            )));
        }
        let user = node.call(WithdrawInvitation { user: args.user.clone() })?;
        return match args.format.format {
            Format::Json => print_json(&user),
            Format::Table => print_line(&format!("invitation revoked for {}", user.username)),
        };
    }
    let invitation = node.call(InviteUser { user: args.user.clone(), body: spec })?;
    match args.format.format {
        Format::Json => print_json(&invitation)?,
        Format::Table => print_invitation(&invitation)?,
    }
    match invitation.unsent {
        None => Ok(()),
        Some(reason) if invitation.queued => Err(Failure::new(format!(
            "the invitation email is still queued (see `watchword outbox`, or give the activation code to {} \
             manually): {reason}",
            args.user
        ))),
        Some(reason) => Err(Failure::new(format!(
            "cannot send the invitation email (give the activation code to {} manually): {reason}",
            args.user
        ))),
    }
}

fn print_invitation(invitation: &Invitation) -> Done {
    let Invitation { code, expires, url, portal_url, .. } = invitation;
    if code.is_empty() {
        return print_line(&format!("the guest's invitation is valid until {expires}"));
    }
    let rows = [("code", code.clone()), ("until", expires.clone())].into_iter();
    let other_link = portal_url.clone().filter(|_| portal_url != url);
    let shown = properties(rows.chain(other_link.map(|url| ("portal", url))));
    let hint = "Set the public URL (app.url) to also get a link and a QR code.";
    print_lines(&format!("{shown}\n{}", url.as_deref().unwrap_or(hint)))?;
    url.as_deref().map_or(Ok(()), print_qr_code)
}

fn list(args: &ListDeviceArgs) -> Done {
    let devices = args.node.call(ListMethods { user: args.user.clone() })?;
    args.format.print(&devices, |devices| listing(devices))
}

pub(super) fn listing(devices: &[DeviceView]) -> Listing {
    let mut table =
        table(&["ID", "TYPE", "LABEL", "DETAILS", "CREATED", "ENROLLED BY", "LAST USED"])
            .sparing(&["ENROLLED BY", "CREATED", "LAST USED"]);
    for device in devices {
        let DeviceView { id, kind, label, created, .. } = device;
        let enrolled_by = device.enrolled_by_label().unwrap_or_default().to_owned();
        let used = device.last_used.clone().unwrap_or_default();
        table.add_row([
            id,
            &kind.to_string(),
            label,
            &detail(device),
            created,
            &enrolled_by,
            &used,
        ]);
    }
    table
}

/// Describes a device in a few words.
pub(crate) fn detail(device: &DeviceView) -> String {
    let mut words: Vec<String> =
        device.serial.iter().map(|one| format!("serial number {one}")).collect();
    if let (Some(digits), Some(hash)) = (device.digits, device.algorithm) {
        words.push(format!("{digits} digits, {hash:?}").to_lowercase());
    }
    words.extend(device.period_seconds.map(|seconds| format!("every {seconds} s")));
    words.extend(device.drift_steps.map(|steps| {
        let side = if steps < 0 { "behind" } else { "ahead" };
        format!("{} {side}", counted(steps.unsigned_abs(), "step"))
    }));
    words.extend(device.next_counter.map(|counter| format!("next counter {counter}")));
    words.extend(device.number.clone());
    words.extend(
        device.contact.filter(|it| *it == Contact::Reply).map(|_| "two-way SMS".to_owned()),
    );
    words.extend(device.extension.as_ref().map(|keys| format!("extension {keys}")));
    let is_synchronised = device.origin == Some(NumberOrigin::Source);
    words.extend(is_synchronised.then(|| "from the sync source".to_owned()));
    words.extend(device.codes_left.map(|left| format!("{} left", counted(left, "code"))));
    words.extend(device.questions.iter().flatten().cloned());
    if let Some(passkey) = &device.passkey {
        words.push(passkey.grade_label().to_owned());
        words.extend(passkey.attestation_failure.map(|it| it.text().to_owned()));
        words.extend(passkey.model.as_ref().map(|model| format!("model {model}")));
    }
    words.extend(device.waits_until.as_ref().map(|time| format!("waiting until {time}")));
    let exported = device.exported.iter().zip(&device.exported_to);
    words.extend(exported.map(|(time, by)| format!("key exported {time} by {by}")));
    words.join(", ")
}
