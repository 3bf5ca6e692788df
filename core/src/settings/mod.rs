//! The table of replicated settings.
//!
//! One row per setting drives validation, the command line, the console, the API and the documents.
//! A setting that is absent from the replicated values has its default.

mod message;
mod portal;
mod strictness;

use std::sync::{Arc, LazyLock};

use crate::language::Language;
use crate::limits::{
    CHALLENGE_MS_MAX, EARLIER_PICTURE_BYTES_MAX, PICTURE_BYTES_MAX, SETTING_HISTORY_MAX,
    TEXT_BYTES_MAX, URL_BYTES_MAX, WEB_SESSION_MS_MAX,
};
use crate::login::lockout::Limits;
use crate::persistent_map::OrdMap;
use crate::sha256::sha256;
use crate::time::Timestamp;
use crate::time_correction::Shift;
use crate::user::{Method, User};
pub use message::Words;
pub use strictness::number_may_widen;

/// One row of the table.
#[derive(Debug, PartialEq, Eq)]
pub struct Setting {
    /// Dotted name.
    pub key: &'static str,
    /// The kind of its values.
    pub kind: Kind,
    /// Its effect, in one sentence.
    pub doc: &'static str,
}

/// The type, range and default of a setting.
#[derive(Debug, PartialEq, Eq)]
pub enum Kind {
    /// A whole number.
    Integer {
        /// Lowest value.
        min: u64,
        /// Highest value.
        max: u64,
        /// Value when not set.
        default: u64,
    },
    /// A text of at most [`TEXT_BYTES_MAX`] bytes without control characters; empty only where the
    /// default is.
    Text {
        /// Value when not set.
        default: &'static str,
    },
    /// A URL of at most [`URL_BYTES_MAX`] bytes that is a secret, except for its server; empty when
    /// not set.
    SecretUrl,
    /// A message to users: a [`Kind::Text`] for all languages. A key with a language behind it,
    /// such as `.de`, holds the text for that language.
    Message(Words),
    /// Some of these words, the preferred one first, with commas between; all of them when not set.
    Order {
        /// The words.
        among: &'static [&'static str],
    },
    /// Any of these words, with commas between, or `none`.
    Words {
        /// The words.
        among: &'static [&'static str],
        /// Value when not set.
        default: &'static str,
    },
    /// A language by its two letters; English when not set.
    Language,
    /// A picture as a `data:` URI; none when not set.
    Picture,
}

/// The value of a setting.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Value {
    /// For [`Kind::Integer`].
    Integer(u64),
    /// For everything else.
    Text(Arc<str>),
}

impl std::fmt::Display for Value {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Integer(value) => write!(f, "{value}"),
            Self::Text(text) => f.write_str(text),
        }
    }
}

impl Value {
    /// The value as it fits into a line. Of a long one, its beginning and what tells it from others.
    pub fn brief(&self) -> String {
        let text = self.to_string();
        if text.len() <= TEXT_BYTES_MAX {
            return text;
        }
        let [first, second, ..] = sha256(&text);
        let beginning: String = text.chars().take(24).collect();
        format!("{beginning}… ({} letters, {first:02x}{second:02x})", text.chars().count())
    }
}

macro_rules! integer_settings {
    ($($accessor:ident, $key:literal, $min:expr, $default:expr, $max:expr, $doc:literal;)*) => {
        /// Every integer setting.
        const INTEGERS: &[Setting] = &[$(Setting {
            key: $key,
            kind: Kind::Integer { min: $min, max: $max, default: $default },
            doc: $doc,
        }),*];

        impl Settings {
            $(
                #[doc = concat!("```text\n", $doc, "\n```")]
                pub fn $accessor(&self) -> u64 {
                    self.integer($key, $default)
                }
            )*
        }
    };
}

integer_settings! {
    password_failures, "lockout.password_failures", 0, 10, 100,
        "Number of failed password attempts before a user is locked out. Unfamiliar locations \
         get half of them. Set to 0 to disable lockout.";
    passcode_failures, "lockout.passcode_failures", 0, 10, 100,
        "Number of failed passcode attempts before a user is locked out. Set to 0 to disable \
         lockout.";
    guess_budget, "lockout.guess_budget", 10, 100, 1_000_000,
        "Number of incorrect passcodes after which a single passcode no longer works for a user. \
         Only a reset or a new local password restores the budget. Typing errors are free; with \
         several tokens or an HOTP token, each guess counts more than once.";
    spray_names, "lockout.spray_names", 0, 30, 10_000,
        "Number of different usernames that may fail from one IP address before a node throttles \
         it. Set to 0 to disable throttling.";
    passkey_wait_hours, "passkey.wait_hours", 0, 24, 168,
        "Waiting time before a passkey that was added with a weaker method works where a passkey \
         is required, in hours.";
    recovery_verify_caller, "recovery.verify_caller", 0, 0, 1,
        "Whether administrators must verify the caller, or get a second administrator's \
         approval, before they give an enrolled user a new way to sign in (1 or 0).";
    invitation_needs_password, "invitation.needs_password", 0, 2, 2,
        "Whether invitation codes work only together with the password, in the portal: 2 unless \
         the user has no password, 1 always, 0 never.";
    console_idle_minutes, "console.idle_minutes", 0, 15, 1_440,
        "Idle timeout for console sessions, in minutes. Set to 0 to disable.";
    inactive_days, "user.inactive_days", 0, 0, 3_650,
        "Number of days without a sign-in after which a user is disabled until an administrator \
         unlocks them. Owners are exempt. Set to 0 to disable.";
    password_remembered_seconds, "password.remembered_seconds", 0, 300, 3_600,
        "How long a node caches a successful password verification, in seconds. Set to 0 to \
         disable caching.";
    password_length_min, "password.length_min", 8, 10, 64,
        "Minimum length of local passwords set by users.";
    password_self_service, "password.self_service", 0, 1, 1,
        "Whether users can change their local password in the portal (1 or 0).";
    lockout_minutes, "lockout.minutes", 1, 15, 10_080,
        "Lockout duration, in minutes.";
    lockout_reset_minutes, "lockout.reset_minutes", 1, 15, 10_080,
        "Time after the last failed attempt before the lockout counter resets, in minutes.";
    totp_window_steps, "totp.window_steps", 0, 1, 10,
        "TOTP validation window: the number of time steps accepted before and after the current \
         one.";
    totp_drift_steps_max, "totp.drift_steps_max", 0, 10, 100,
        "Maximum token clock drift that Watchword compensates for, in time steps.";
    totp_resync_steps, "totp.resync_steps", 10, 2_880, 100_000,
        "TOTP resync window: the number of time steps searched before and after the current one.";
    hotp_look_ahead, "hotp.look_ahead", 1, 10, 100,
        "HOTP look-ahead window: the number of upcoming passcodes that are accepted.";
    hotp_resync_counters, "hotp.resync_counters", 10, 1_000, 100_000,
        "HOTP resync window: the number of upcoming passcodes that are searched.";
    challenge_seconds, "challenge.seconds", 10, 120, CHALLENGE_MS_MAX / 1000,
        "Timeout for responding to a challenge, in seconds.";
    app_seconds, "app.seconds", 10, 60, CHALLENGE_MS_MAX / 1000,
        "Timeout for approving a sign-in by push notification or SMS reply, in seconds.";
    call_seconds, "call.seconds", 20, 120, CHALLENGE_MS_MAX / 1000,
        "Timeout for approving a sign-in by voice call, in seconds from the first ring.";
    passkey_seconds, "passkey.seconds", 30, 300, CHALLENGE_MS_MAX / 1000,
        "Timeout for passkey authentication in a browser, in seconds.";
    sign_in_seconds, "sign_in.seconds", 5, 900, 3_600,
        "How long users can retry the second factor or switch methods in a browser after \
         entering their password, in seconds.";
    web_session_hours, "web.session_hours", 1, 12, WEB_SESSION_MS_MAX / 3_600_000,
        "Session lifetime for web applications, in hours from password entry.";
    text_seconds, "text.seconds", 30, 300, CHALLENGE_MS_MAX / 1000,
        "SMS passcode lifetime, in seconds.";
    fraud_block_days, "fraud.block_days", 0, 0, 3_650,
        "Number of days that users are blocked after they report fraud. Set to 0 to disable \
         blocking.";
    notify_changes_by_others, "notify.changes_by_others", 0, 1, 1,
        "Whether users are notified by email and SMS when someone else changes their sign-in \
         methods (1 or 0). Consider disabling this during a migration.";
    invitation_days, "invitation.days", 1, 14, 30,
        "Default lifetime of email invitations, in days. Sync sources always use this value.";
    reminder_days, "reminder.days", 0, 7, 90,
        "Number of days between reminders to users who were invited by email and have not \
         enrolled. Additional reminders are sent near the end of an application's grace period. \
         Set to 0 to disable all reminders.";
    pin_digits_min, "pin.digits_min", 4, 4, 16,
        "Minimum PIN length, in digits.";
    pin_weak, "pin.weak", 0, 0, 1,
        "Whether weak PINs are allowed (1 or 0). A weak PIN contains three identical or \
         consecutive digits, or four digits of the user's phone number.";
    pin_days, "pin.days", 0, 0, 3_650,
        "Maximum PIN age, in days. If set to 0, PINs never expire.";
    pin_history, "pin.history", 0, 5, 10,
        "Number of previous PINs that a user cannot reuse.";
    questions_asked, "questions.asked", 1, 2, 8,
        "Number of security questions required as a second factor. Users with fewer questions \
         must answer all of them.";
    bypass_seconds, "bypass.seconds", 10, 300, 86_400,
        "Default one-time bypass duration, in seconds.";
    block_days, "block.days", 0, 0, 3_650,
        "Default block duration, in days. If set to 0, a block lasts until the user is unblocked.";
    clock_error_seconds_max, "clock.error_seconds_max", 1, 10, 3_600,
        "Maximum clock skew between a node and the median of the voters, in seconds. A node \
         that exceeds it stops processing sign-ins.";
    dead_voter_seconds, "cluster.dead_voter_seconds", 0, 60, 86_400,
        "How long a voter can be down before a learner replaces it, in seconds. Set to 0 to \
         disable automatic replacement.";
    syslog_accounting, "syslog.accounting", 0, 0, 1,
        "Whether RADIUS accounting is also sent to the syslog server (1 or 0).";
    syslog_alerts, "syslog.alerts", 0, 0, 1,
        "Whether alerts are also sent to the syslog server (1 or 0).";
    soap_enabled, "soap.enabled", 0, 0, 1,
        "Whether the Azure MFA Server SOAP service (PfWsSdk.asmx) is enabled for existing \
         scripts (1 or 0).";
    ldap_port, "ldap.port", 0, 0, 65_535,
        "Port for LDAP with StartTLS, usually 389. Applies to nodes with no [ldap] section in \
         their configuration file. Set to 0 to disable.";
    ldap_tls_port, "ldap.tls_port", 0, 0, 65_535,
        "Port for LDAPS, usually 636. Applies to nodes with no [ldap] section in their \
         configuration file. Set to 0 to disable.";
    eap_tls13, "eap.tls13", 0, 1, 1,
        "Whether PEAP and EAP-TTLS allow TLS 1.3 (1) or only TLS 1.2 (0).";
    sync_syncrepl, "sync.syncrepl", 0, 1, 1,
        "Whether directory sync uses syncrepl (1) or modifyTimestamp (0) with OpenLDAP.";
    alert_repeat_hours, "alert.repeat_hours", 0, 4, 168,
        "Interval between reminders of a critical alert that is still active, in hours. Other alerts \
         are repeated at most daily. Set to 0 to disable.";
    attempts_kept, "attempts.kept", 1_024, 131_072, 1_048_576,
        "Number of recent sign-ins kept in memory to detect duplicate requests.";
    history_days, "history.days", 1, 90, 3_650,
        "Retention period for the sign-in log, in days. Only an owner can shorten it, and a shorter \
         period takes effect after 7 days.";
    audit_days, "audit.days", 0, 400, 3_650,
        "Retention period for the audit log, in days. It is never shorter than history.days; set to 0 \
         to use that period. Only an owner can shorten it, and a shorter period takes effect after 7 days.";
}

/// Every text setting.
const TEXTS: &[Setting] = &[
    Setting {
        key: "oath.issuer",
        kind: Kind::Text { default: "Watchword" },
        doc: "Organisation name shown next to the passcode in authenticator apps.",
    },
    Setting {
        key: "notify.mail",
        kind: Kind::Text { default: "" },
        doc: "Comma-separated email addresses to notify when a user reports fraud.",
    },
    Setting {
        key: "alert.mail",
        kind: Kind::Text { default: "" },
        doc: "Comma-separated email addresses that receive alerts, such as when a node is down. \
              Without any recipient or webhook, alerts go to the owners.",
    },
    Setting {
        key: "alert.webhook",
        kind: Kind::SecretUrl,
        doc: "Webhook URL that receives alerts. The URL is stored unencrypted. To store it \
         encrypted, add the webhook as a provider instead.",
    },
    Setting {
        key: "alert.heartbeat_url",
        kind: Kind::SecretUrl,
        doc: "URL that the cluster requests every minute while it can process sign-ins, so that an \
         external monitor notices a total outage.",
    },
    Setting {
        key: "audit.notices",
        kind: Kind::Words {
            among: &["roles", "keys", "exemptions", "exports", "recipients"],
            default: NOTHING,
        },
        doc: "Changes that are reported to the alert recipients. Turning MFA off, erasures, changes \
         to log retention and removed recipients are always reported.",
    },
    Setting {
        key: "report.mail",
        kind: Kind::Text { default: "" },
        doc: "Comma-separated email addresses that receive the evidence report after each period.",
    },
    Setting {
        key: "report.schedule",
        kind: Kind::Words { among: &["monthly", "quarterly"], default: "monthly" },
        doc: "Periods for which the evidence report is emailed to report.mail.",
    },
    Setting {
        key: "syslog.server",
        kind: Kind::Text { default: "" },
        doc: "Syslog server that receives all sign-in and audit events, as HOST[:PORT].",
    },
    Setting {
        key: "syslog.transport",
        kind: Kind::Text { default: "tls" },
        doc: "Syslog transport: tls, or tcp (unencrypted).",
    },
    Setting {
        key: "syslog.framing",
        kind: Kind::Text { default: "counted" },
        doc: "Syslog message framing: counted (octet counting) or lines (newline-delimited).",
    },
    Setting {
        key: "syslog.fingerprint",
        kind: Kind::Text { default: "" },
        doc: "SHA-256 fingerprint of the syslog server's certificate. If empty, the certificate must \
         be issued by a CA that the operating system trusts.",
    },
    Setting {
        key: "app.url",
        kind: Kind::Text { default: "" },
        doc: "Public URL that phones use to reach Watchword, such as https://mfa.example.org:8443. \
         Included in every invitation.",
    },
    Setting {
        key: "app.previous_url",
        kind: Kind::Text { default: "" },
        doc: "Former public URL that keeps working for the passkeys, phones and applications that \
         were set up with it. Clear it when they have moved, and before you give up its hostname.",
    },
    Setting {
        key: "enrolment.networks",
        kind: Kind::Text { default: "" },
        doc: "Comma-separated IP addresses and ranges from which users can enrol their first method \
         with their password alone, such as 10.20.0.0/16. Elsewhere, they need an invitation.",
    },
    Setting {
        key: "passkey.origins",
        kind: Kind::Text { default: "" },
        doc: "Comma-separated additional URLs of the portal or console, such as \
         https://admin.mfa.example.org. Each must use the hostname in app.url or one of its \
         subdomains.",
    },
    Setting {
        key: "method.order",
        kind: Kind::Order { among: &["app", "call", "text", "passcode"] },
        doc: "Method order for users without a default method. The first enrolled method is used. \
         Users with none of these methods are prompted for a token passcode.",
    },
    Setting {
        key: "cluster.preferred_site",
        kind: Kind::Text { default: "" },
        doc: "Preferred site for the cluster leader. If empty, the site with the lowest quorum \
         latency is used.",
    },
    Setting {
        key: "user.language",
        kind: Kind::Language,
        doc: "Default language for messages and voice calls to users.",
    },
    Setting {
        key: "user.realms",
        kind: Kind::Text { default: "" },
        doc: "Comma-separated additional domain names accepted in usernames, such as \
         contoso=example.org. A name without = is accepted for users of all domains.",
    },
    Setting {
        key: "user.time_zone",
        kind: Kind::Text { default: "" },
        doc: "Time zone for emails and deadlines, such as Europe/Berlin. If empty, emails use the \
         sending node's time zone, and deadlines use UTC.",
    },
];

/// How the `data:` URI of a picture begins.
pub const PICTURES: [&str; 2] = ["data:image/png;base64,", "data:image/svg+xml;base64,"];

/// Stands for no word.
const NOTHING: &str = "none";

/// Every setting, by name.
pub fn table() -> impl Iterator<Item = &'static Setting> {
    INTEGERS
        .iter()
        .chain(TEXTS)
        .chain(portal::LOOK)
        .chain(portal::SWITCHES)
        .chain(message::MESSAGES)
}

/// Why a setting cannot have a value.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SettingError {
    /// No such setting.
    #[error("unknown setting {0:?}")]
    Unknown(Arc<str>),
    /// The number is out of range.
    #[error("{key} must be between {min} and {max}")]
    OutOfRange {
        /// The setting.
        key: Arc<str>,
        /// Lowest value.
        min: u64,
        /// Highest value.
        max: u64,
    },
    /// A text where a number belongs.
    #[error("{0} must be a whole number")]
    NotAnInteger(Arc<str>),
    /// A number where a text belongs, or a text that is too long or holds control characters.
    #[error("{0} must be 1 to {TEXT_BYTES_MAX} bytes of text without control characters")]
    NotAText(Arc<str>),
    /// An unknown word, or a word twice.
    #[error("{key} must be a comma-separated list without duplicates; valid values: {among}")]
    NotAmong {
        /// The setting.
        key: Arc<str>,
        /// The words.
        among: Arc<str>,
    },
    /// The value is not two letters.
    #[error("{0} must be a two-letter language code, such as en")]
    NotALanguage(Arc<str>),
    /// An unknown placeholder in braces.
    #[error("{key} does not support the placeholder {word}")]
    StandsForNothing {
        /// The setting.
        key: Arc<str>,
        /// The word, with its braces.
        word: Arc<str>,
    },
    /// The text lacks the part without which the message is useless.
    #[error("{key} must contain {needs}")]
    Needs {
        /// The setting.
        key: Arc<str>,
        /// The missing part.
        needs: Arc<str>,
    },
    /// The value is no picture, or too large.
    #[error("{0} must be a PNG or SVG image of up to {kilobytes} KB", kilobytes = PICTURE_BYTES_MAX / 1024)]
    NotAPicture(Arc<str>),
}

impl Setting {
    /// The row named `key`. For a message, `key` may end with a language: `text.message.de`. For a switch
    /// of the portal, it may end with a group: `portal.offers:staff`.
    ///
    /// # Errors
    /// [`SettingError::Unknown`].
    pub fn find(key: &str) -> Result<&'static Self, SettingError> {
        let in_one_language = || {
            let (message, language) = key.rsplit_once('.')?;
            language.parse::<Language>().ok()?;
            message::MESSAGES.iter().find(|row| row.key == message)
        };
        let for_one_group = || {
            let (switch, group) = key.split_once(':')?;
            portal::SWITCHES.iter().find(|row| row.key == switch).filter(|_| is_text(group))
        };
        let found = table().find(|row| row.key == key).or_else(in_one_language);
        let found = found.or_else(for_one_group);
        found.ok_or_else(|| SettingError::Unknown(key.into()))
    }

    /// Whether `key` is that of a URL that may hold a secret. The history asks this about every field.
    pub(crate) fn is_secret_url(key: &str) -> bool {
        static KEYS: LazyLock<Vec<&str>> = LazyLock::new(|| {
            table().filter(|row| row.kind == Kind::SecretUrl).map(|row| row.key).collect()
        });
        KEYS.contains(&key)
    }

    /// Whether only the rule `takes_long_urls` allows `value` for this setting.
    pub fn is_long_url(&self, value: &Value) -> bool {
        self.kind == Kind::SecretUrl
            && matches!(value, Value::Text(text) if text.len() > TEXT_BYTES_MAX)
    }

    /// Whether `value` is a picture that is too large for earlier releases.
    pub fn is_large_picture(&self, value: &Value) -> bool {
        self.kind == Kind::Picture
            && matches!(value, Value::Text(text) if !is_picture(text, EARLIER_PICTURE_BYTES_MAX))
    }

    /// The value when nothing is set.
    pub fn default_value(&self) -> Value {
        match self.kind {
            Kind::Integer { default, .. } => Value::Integer(default),
            Kind::Text { default } | Kind::Words { default, .. } => Value::Text(default.into()),
            Kind::Message(Words { english, .. }) => Value::Text(english.into()),
            Kind::Order { among } => Value::Text(among.join(", ").into()),
            Kind::Language => Value::Text(Language::ENGLISH.to_string().into()),
            Kind::Picture | Kind::SecretUrl => Value::Text("".into()),
        }
    }

    /// Reads a value for `key` as people write it.
    ///
    /// # Errors
    /// Names the limit that `text` breaks.
    pub fn parse(key: &str, text: &str) -> Result<Value, SettingError> {
        let value = match Self::find(key)?.kind {
            Kind::Integer { min: 0, max: 1, .. }
                if let Some(is_on) = crate::yes_no::parse(text) =>
            {
                Value::Integer(is_on.into())
            }
            Kind::Integer { .. } => Value::Integer(
                text.trim().parse().map_err(|_| SettingError::NotAnInteger(key.into()))?,
            ),
            _ => Value::Text(text.into()),
        };
        Self::check(key, &value).map(|()| value)
    }

    /// Checks the type and the range.
    ///
    /// # Errors
    /// Names the limit that `value` breaks.
    pub fn check(key: &str, value: &Value) -> Result<(), SettingError> {
        let (row, key) = (Self::find(key)?, key.into());
        match (&row.kind, value) {
            (&Kind::Integer { min, max, .. }, &Value::Integer(number)) => {
                if (min..=max).contains(&number) {
                    Ok(())
                } else {
                    Err(SettingError::OutOfRange { key, min, max })
                }
            }
            (Kind::Text { default: "" }, Value::Text(text)) if text.is_empty() => Ok(()),
            (Kind::Text { .. } | Kind::Message(_), Value::Text(text)) if !is_text(text) => {
                Err(SettingError::NotAText(key))
            }
            (Kind::Message(Words { needs, .. }), Value::Text(text)) if !text.contains(needs) => {
                Err(SettingError::Needs { key, needs: (*needs).into() })
            }
            (Kind::Message(Words { english, .. }), Value::Text(text)) => {
                let stands = |word: &&str| {
                    english.contains(word) || key.starts_with("prompt.") && *word == "{application}"
                };
                match in_braces(text).find(|word| !stands(word)).map(Into::into) {
                    Some(word) => Err(SettingError::StandsForNothing { key, word }),
                    None => Ok(()),
                }
            }
            (Kind::Text { .. }, Value::Text(_)) => Ok(()),
            (Kind::SecretUrl, Value::Text(text))
                if text.len() <= URL_BYTES_MAX && !text.contains(char::is_control) =>
            {
                Ok(())
            }
            (Kind::SecretUrl, _) => Err(SettingError::NotAText(key)),
            (Kind::Order { among }, Value::Text(text))
                if is_text(text) && is_order(among, text) =>
            {
                Ok(())
            }
            (Kind::Words { among, .. }, Value::Text(text))
                if is_text(text) && (text.trim() == NOTHING || is_order(among, text)) =>
            {
                Ok(())
            }
            (Kind::Order { among } | Kind::Words { among, .. }, _) => {
                Err(SettingError::NotAmong { key, among: among.join(", ").into() })
            }
            (Kind::Language, Value::Text(text)) if text.parse::<Language>().is_ok() => Ok(()),
            (Kind::Language, _) => Err(SettingError::NotALanguage(key)),
            (Kind::Picture, Value::Text(text)) if is_picture(text, PICTURE_BYTES_MAX) => Ok(()),
            (Kind::Picture, _) => Err(SettingError::NotAPicture(key)),
            (Kind::Integer { .. }, Value::Text(_)) => Err(SettingError::NotAnInteger(key)),
            (Kind::Text { .. } | Kind::Message(_), Value::Integer(_)) => {
                Err(SettingError::NotAText(key))
            }
        }
    }
}

fn is_text(text: &str) -> bool {
    (1..=TEXT_BYTES_MAX).contains(&text.len()) && !text.chars().any(char::is_control)
}

/// Whether `text` is empty, or a `data:` URI of a kind of picture that pages show.
fn is_picture(text: &str, bytes_max: usize) -> bool {
    let content = PICTURES.iter().find_map(|kind| text.strip_prefix(kind));
    let is_base64 = |byte: u8| byte.is_ascii_alphanumeric() || b"+/=".contains(&byte);
    let fits = |content: &str| {
        (1..=bytes_max.div_ceil(3) * 4).contains(&content.len()) && content.bytes().all(is_base64)
    };
    text.is_empty() || content.is_some_and(fits)
}

/// Returns the parts of `text` in braces, with the braces.
fn in_braces(text: &str) -> impl Iterator<Item = &str> {
    text.match_indices('{').filter_map(|(at, _)| {
        let length = text.get(at..)?.find('}')?;
        text.get(at..=at + length)
    })
}

/// Whether `text` has some of the words `among`, and none twice.
fn is_order(among: &[&str], text: &str) -> bool {
    let words: Vec<_> = text.split(',').map(str::trim).collect();
    let is_new =
        |(place, word)| among.contains(word) && !words.iter().take(place).any(|one| one == word);
    words.iter().enumerate().all(is_new)
}

/// The replicated values and their history.
#[derive(Clone, Default)]
pub struct Settings {
    pub(crate) values: OrdMap<Arc<str>, Value>,
    pub(crate) history: Arc<Vec<SettingsChange>>,
}

/// One change of one or more settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SettingsChange {
    /// Log index: the revision of the settings from here on.
    pub revision: u64,
    /// The time.
    pub time: Timestamp,
    /// The administrator.
    pub by: Arc<str>,
    /// The changes: key, value before, value after. `None` is the default.
    pub changes: Vec<(Arc<str>, Option<Value>, Option<Value>)>,
}

impl Settings {
    /// Log index of the last change; zero when nothing was ever changed.
    pub fn revision(&self) -> u64 {
        self.history.last().map_or(0, |change| change.revision)
    }

    /// The value of `row`, set or default.
    pub fn value(&self, row: &Setting) -> Value {
        self.explicit(row.key).cloned().unwrap_or_else(|| row.default_value())
    }

    /// Returns the settings for single languages and groups: key and value.
    pub fn in_particular(&self) -> impl Iterator<Item = (&Arc<str>, &Value)> {
        self.values.iter().filter(|(key, _)| table().all(|row| *row.key != ***key))
    }

    /// The value of `key`, if an administrator has set it.
    pub fn explicit(&self, key: &str) -> Option<&Value> {
        self.values.get(key)
    }

    /// The latest changes, oldest first.
    pub fn history(&self) -> &[SettingsChange] {
        &self.history
    }

    /// The organisation's name that an authenticator app shows next to the passcode.
    pub fn oath_issuer(&self) -> Arc<str> {
        self.text("oath.issuer")
    }

    /// The [realms](crate::user::naming::realm), with commas between.
    pub fn user_realms(&self) -> Arc<str> {
        self.text("user.realms")
    }

    /// The addresses that get a mail when a user reports a fraud.
    pub fn notify_mail(&self) -> Arc<str> {
        self.text("notify.mail")
    }

    /// The addresses that get alerts by mail.
    pub fn alert_mail(&self) -> Arc<str> {
        self.text("alert.mail")
    }

    /// Where alerts are posted. Empty: nowhere.
    pub fn alert_webhook(&self) -> Arc<str> {
        self.text("alert.webhook")
    }

    /// Where the leader reports that the cluster works. Empty: nowhere.
    pub fn alert_heartbeat_url(&self) -> Arc<str> {
        self.text("alert.heartbeat_url")
    }

    /// The words of `audit.notices`.
    pub(crate) fn audit_notices(&self) -> Vec<String> {
        self.words("audit.notices")
    }

    /// The addresses that get scheduled reports.
    pub fn report_mail(&self) -> Arc<str> {
        self.text("report.mail")
    }

    /// The words of `report.schedule`.
    pub fn report_schedule(&self) -> Vec<String> {
        self.words("report.schedule")
    }

    fn words(&self, key: &str) -> Vec<String> {
        let text = self.text(key);
        let words = text.split(',').map(str::trim).filter(|word| *word != NOTHING);
        words.map(str::to_owned).collect()
    }

    /// The syslog server. Empty: there is none.
    pub fn syslog_server(&self) -> Arc<str> {
        self.text("syslog.server")
    }

    /// Whether it gets records over TLS.
    pub fn syslog_has_tls(&self) -> bool {
        &*self.text("syslog.transport") != "tcp"
    }

    /// Whether each record has its length in front.
    pub fn syslog_is_counted(&self) -> bool {
        &*self.text("syslog.framing") != "lines"
    }

    /// The digest of its certificate. Empty: the operating system's authorities decide.
    pub fn syslog_fingerprint(&self) -> Arc<str> {
        self.text("syslog.fingerprint")
    }

    /// Returns the address at which phones reach the nodes. Empty if it is not set.
    pub fn app_url(&self) -> Arc<str> {
        self.text("app.url")
    }

    /// The address that was [`Self::app_url`] before, while it is still served.
    pub fn previous_url(&self) -> Option<Arc<str>> {
        Some(self.text("app.previous_url")).filter(|url| !url.is_empty() && *url != self.app_url())
    }

    /// Further addresses of our pages, at which passkeys work, separated by commas.
    pub fn passkey_origins(&self) -> Arc<str> {
        self.text("passkey.origins")
    }

    /// The networks from which the password alone enrols a first method. May be empty.
    pub fn enrolment_networks(&self) -> Arc<str> {
        self.text("enrolment.networks")
    }

    /// The site whose nodes lead if they can, as an administrator has typed it. Empty: none.
    pub fn preferred_site(&self) -> Arc<str> {
        self.text("cluster.preferred_site")
    }

    /// How to ask users who have not chosen a method, the preferred one first.
    pub fn method_order(&self) -> Vec<Method> {
        self.text("method.order").split(',').filter_map(|word| Method::parse(word.trim())).collect()
    }

    /// The language for users who have none of their own.
    pub fn user_language(&self) -> Language {
        self.text("user.language").parse().unwrap_or(Language::ENGLISH)
    }

    /// The time zone of the times in mails, by its IANA name. Empty: that of the node.
    pub fn user_time_zone(&self) -> Arc<str> {
        self.text("user.time_zone")
    }

    /// The language of messages and calls to `user`.
    pub fn language_of(&self, user: &User) -> Language {
        user.profile.language.unwrap_or_else(|| self.user_language())
    }

    fn text(&self, key: &str) -> Arc<str> {
        match TEXTS.iter().chain(portal::LOOK).find(|row| row.key == key).map(|row| self.value(row))
        {
            Some(Value::Text(text)) => text,
            _ => "".into(),
        }
    }

    /// How long a session for web applications lasts, in milliseconds.
    pub fn web_session_ms(&self) -> u64 {
        self.web_session_hours() * 3_600_000
    }

    /// The limits on failed passwords.
    pub fn password_limits(&self) -> Limits {
        self.limits(self.password_failures())
    }

    /// The limits on failed passcodes.
    pub fn passcode_limits(&self) -> Limits {
        self.limits(self.passcode_failures())
    }

    fn limits(&self, failures: u64) -> Limits {
        Limits {
            failures,
            lock_ms: self.lockout_minutes() * 60_000,
            reset_ms: self.lockout_reset_minutes() * 60_000,
        }
    }

    fn integer(&self, key: &str, default: u64) -> u64 {
        match self.explicit(key) {
            Some(&Value::Integer(value)) => value,
            _ => default,
        }
    }

    pub(crate) fn correct_time(&mut self, shift: Shift) {
        for change in Arc::make_mut(&mut self.history) {
            change.time = shift.moment(change.time);
        }
    }

    /// Makes a change that has been checked; `None` goes back to the default.
    pub(crate) fn change(
        &mut self,
        revision: u64,
        time: Timestamp,
        by: Arc<str>,
        changes: &[(Arc<str>, Option<Value>)],
    ) {
        let mut made = Vec::with_capacity(changes.len());
        for (key, value) in changes {
            let before = match value {
                Some(value) => self.values.insert(key.clone(), value.clone()),
                None => self.values.remove(key),
            };
            made.push((key.clone(), before, value.clone()));
        }
        let history = Arc::make_mut(&mut self.history);
        history.push(SettingsChange { revision, time, by, changes: made });
        if history.len() > SETTING_HISTORY_MAX {
            history.remove(0);
        }
    }

    /// The changes that restore the settings of `revision`.
    ///
    /// Returns `None` when the history does not reach back that far.
    pub fn changes_back_to(&self, revision: u64) -> Option<Vec<(Arc<str>, Option<Value>)>> {
        let complete = self.history.len() < SETTING_HISTORY_MAX;
        let known = self.history.iter().any(|change| change.revision == revision);
        let is_origin = revision == 0 && complete;
        if !known && !is_origin {
            return None;
        }
        let mut target = std::collections::BTreeMap::new();
        for change in self.history.iter().rev().take_while(|change| change.revision > revision) {
            for (key, before, _) in &change.changes {
                target.insert(key.clone(), before.clone());
            }
        }
        target.retain(|key, value| self.values.get(key) != value.as_ref());
        Some(target.into_iter().collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_default_is_within_its_range_and_every_key_is_unique() {
        let mut keys: Vec<_> = table().map(|row| row.key).collect();
        for row in table() {
            assert_eq!(Setting::check(row.key, &row.default_value()), Ok(()), "{}", row.key);
            assert_eq!(Settings::default().value(row), row.default_value());
        }
        keys.sort_unstable();
        keys.dedup();
        assert_eq!(keys.len(), table().count());
    }

    #[test]
    fn who_sets_nothing_has_what_the_predecessors_users_had() {
        let settings = Settings::default();
        let minutes = [settings.text_seconds(), settings.bypass_seconds()];
        assert_eq!(minutes, [300, 300]);
        assert_eq!((settings.pin_digits_min(), settings.pin_history()), (4, 5));
    }

    #[test]
    fn bad_values_are_refused_with_the_limit_they_break() {
        let refused =
            |key: &str, text: &str| Setting::parse(key, text).expect_err(text).to_string();
        assert_eq!(refused("lockout.minutes", "0"), "lockout.minutes must be between 1 and 10080");
        assert_eq!(refused("lockout.minutes", "many"), "lockout.minutes must be a whole number");
        assert!(refused("lockout", "1").starts_with("unknown setting"));
        assert!(refused("oath.issuer", "a\nb").contains("without control characters"));
        assert_eq!(
            refused("text.message.fr", "Bonjour"),
            "text.message.fr must contain {passcode}"
        );
        let unknown = refused("prompt.text.fr", "Le code de {application}, envoyé au {too} :");
        assert_eq!(unknown, "prompt.text.fr does not support the placeholder {too}");
        assert!(
            refused("method.order", &format!("app{}", " ".repeat(300))).contains("valid values")
        );
        assert_eq!(
            refused("method.order", "text, app, text"),
            "method.order must be a comma-separated list without duplicates; valid values: app, \
             call, text, passcode"
        );
        assert!(refused("user.language", "German").ends_with("language code, such as en"));
        assert!(Setting::find("text.message.french").is_err());
        assert!(Setting::find("app.url.fr").is_err());
        assert!(refused("portal.offers:staff", "bypass, money").contains("valid values"));
        assert!(Setting::find("app.url:staff").is_err());
    }

    #[test]
    fn history_leads_back_to_any_earlier_revision() {
        let mut settings = Settings::default();
        let key: Arc<str> = "lockout.minutes".into();
        for (revision, minutes) in [(5, 20), (9, 30), (12, 40)] {
            let change = [(key.clone(), Some(Value::Integer(minutes)))];
            settings.change(revision, Timestamp(revision), "test".into(), &change);
        }
        assert_eq!(settings.revision(), 12);
        let back = |revision| settings.changes_back_to(revision);
        assert_eq!(back(9), Some(vec![(key.clone(), Some(Value::Integer(30)))]));
        assert_eq!(back(0), Some(vec![(key.clone(), None)]));
        assert_eq!(back(12), Some(vec![]));
        assert_eq!(back(7), None);
    }
}
