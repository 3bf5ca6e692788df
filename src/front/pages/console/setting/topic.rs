//! Where each setting stands in the console, and in which words. Its type, range and default come from
//! the table of settings.

/// One tab.
pub(super) struct Topic {
    /// Its name in the address of the page.
    pub(super) name: &'static str,
    pub(super) title: &'static str,
    pub(super) sections: &'static [(&'static str, &'static [Row])],
}

/// One setting.
pub(super) struct Row {
    pub(super) key: &'static str,
    pub(super) label: &'static str,
    pub(super) hint: &'static str,
    pub(super) control: Control,
}

/// How a form asks for a value.
#[derive(Clone, Copy)]
pub(super) enum Control {
    /// With its unit.
    Number(&'static str),
    Switch,
    Text,
    MailAddresses,
    WebAddresses,
    DomainNames,
    /// A URL that is not shown again.
    SecretUrl,
    OneOf(Options),
    SomeOf(Options),
    /// Some of the options, the preferred one first.
    Order(Options),
    Colour,
    Picture,
    Country,
    TimeZone,
    Site,
}

/// Values with their labels.
pub(super) type Options = &'static [(&'static str, &'static str)];

use Control::*;

const fn row(key: &'static str, label: &'static str, control: Control, hint: &'static str) -> Row {
    Row { key, label, hint, control }
}

const SECONDS: Control = Number("seconds");
const MINUTES: Control = Number("minutes");
const HOURS: Control = Number("hours");
const DAYS: Control = Number("days");

/// The first four are built in. For the others, administrators write the messages.
#[rustfmt::skip]
pub(crate) const LANGUAGES: Options = &[
    ("en", "English"), ("de", "German"), ("es", "Spanish"), ("fr", "French"), ("ar", "Arabic"),
    ("zh", "Chinese"), ("cs", "Czech"), ("da", "Danish"), ("nl", "Dutch"), ("fi", "Finnish"),
    ("el", "Greek"), ("he", "Hebrew"), ("hi", "Hindi"), ("hu", "Hungarian"), ("it", "Italian"),
    ("ja", "Japanese"), ("ko", "Korean"), ("no", "Norwegian"), ("pl", "Polish"), ("pt", "Portuguese"),
    ("ro", "Romanian"), ("ru", "Russian"), ("sv", "Swedish"), ("tr", "Turkish"), ("uk", "Ukrainian"),
];

#[rustfmt::skip]
const OFFERS: Options = &[
    ("app", "Add the Watchword app"), ("passkey", "Add a passkey"), ("text", "Add a phone for SMS"),
    ("call", "Add a phone for voice calls"), ("authenticator", "Add an authenticator app"),
    ("token", "Add a hardware token"), ("codes", "Generate recovery codes"), ("questions", "Set security questions"),
    ("pin", "Set a PIN"), ("method", "Change the default method"), ("language", "Change the language"),
    ("bypass", "Request a one-time bypass"),
];

#[rustfmt::skip]
const SUGGESTIONS: Options = &[
    ("codes", "Recovery codes"), ("text", "Phone for SMS"), ("call", "Phone for voice calls"),
    ("token", "Hardware token"), ("questions", "Security questions"), ("pin", "PIN"),
];

#[rustfmt::skip]
const METHODS: Options = &[
    ("app", "Push notification"), ("call", "Voice call"), ("text", "SMS"), ("passcode", "Passcode (hardware token or authenticator app)"),
];

#[rustfmt::skip]
pub(super) const ORGANISATION: Topic = Topic { name: "organisation", title: "Organisation", sections: &[
    ("Branding", &[
        row("oath.issuer", "Organisation name", Text, "Shown on pages, in emails and in authenticator apps."),
        row("portal.name", "Display name for pages and emails", Text, "Leave blank to use the organisation name."),
        row("portal.logo", "Logo", Picture, "A PNG or SVG file of up to 64 KB."),
        row("portal.colour", "Button and link colour", Colour, ""),
        row("portal.help", "Help desk contact", Text, "Example: the help desk, +44 20 7946 0123."),
    ]),
    ("URLs", &[
        row("app.url", "Public URL", Text, "The URL that phones and browsers use to reach Watchword, such as https://mfa.example.org. Passkeys, enrolled phones and applications depend on it."),
        row("app.previous_url", "Previous public URL", Text, "Keeps working for the passkeys, phones and applications that were set up with it. Clear it when they have moved, and before you give up its hostname."),
        row("passkey.origins", "Additional passkey origins", WebAddresses, "One URL per line. Each must use the public URL's hostname or one of its subdomains."),
    ]),
    ("Usernames", &[
        row("user.realms", "Additional domain names", DomainNames, "One per line. For example, contoso=example.org accepts CONTOSO\\jo for jo@example.org."),
    ]),
    ("Language and time zone", &[
        row("user.language", "Default language", OneOf(LANGUAGES), "Applies to users who have not selected a language. English, German, Spanish and French are built in."),
        row("user.time_zone", "Time zone", TimeZone, "Used in emails and for enrolment and migration deadlines."),
    ]),
]};

/// Its settings can differ by group.
#[rustfmt::skip]
pub(super) const PORTAL: Topic = Topic { name: "portal", title: "Portal", sections: &[
    ("Access", &[
        row("portal.open", "Portal access", Switch, ""),
        row("portal.session_minutes", "Session lifetime", MINUTES, ""),
    ]),
    ("Self-service", &[
        row("portal.offers", "Self-service options", SomeOf(OFFERS), ""),
        row("portal.suggests", "Methods suggested after enrolment", SomeOf(SUGGESTIONS), ""),
        row("portal.apps_max", "Maximum Watchword app registrations per user", Number("phones"), "Users who reach this limit must replace an existing phone to add a new one."),
        row("portal.bypass_minutes_max", "Maximum self-service bypass duration", MINUTES, "Set to 0 to use the default one-time bypass duration."),
        row("portal.country", "Default country for phone numbers", Country, "Applies to numbers entered without a country code."),
    ]),
]};

/// Its settings change nobody's sign-in.
#[rustfmt::skip]
pub(super) const ALERTS: Topic = Topic { name: "alerts", title: "Alerts and logs", sections: &[
    ("Alerts", &[
        row("alert.mail", "Alert recipients", MailAddresses, "One email address per line."),
        row("alert.webhook", "Alert webhook URL", SecretUrl, "This URL is stored unencrypted. To store it encrypted, add the webhook under Notifications instead."),
        row("alert.repeat_hours", "Reminder interval", HOURS, "For critical alerts that are still active. Other alerts are repeated at most daily. Enter 0 to disable reminders."),
        row("alert.heartbeat_url", "Heartbeat URL", SecretUrl, "Requested every minute while the cluster can process sign-ins. Have your monitoring service alert you when the requests stop."),
    ]),
    ("Syslog", &[
        row("syslog.server", "Syslog server", Text, "Receives all sign-in and audit events. Enter a hostname and an optional port, such as logs.example.org:6514."),
        row("syslog.transport", "Transport", OneOf(&[("tls", "TLS (encrypted)"), ("tcp", "TCP (unencrypted)")]), ""),
        row("syslog.framing", "Message framing", OneOf(&[("counted", "Octet counting (RFC 5425)"), ("lines", "Newline-delimited")]), ""),
        row("syslog.fingerprint", "Server certificate fingerprint (SHA-256)", Text, "Required only if the nodes' operating system does not trust the certificate."),
        row("syslog.accounting", "RADIUS accounting", Switch, "Also send the start, updates and end of each session, with the user's VPN address."),
        row("syslog.alerts", "Alerts", Switch, "Also send each alert when it is raised and resolved."),
    ]),
    ("Retention", &[
        row("history.days", "Sign-in log retention", DAYS, "Only an owner can shorten a retention period. A shorter period takes effect after 7 days."),
        row("audit.days", "Audit log retention", DAYS, "Never shorter than the sign-in log retention. Enter 0 to use that period."),
    ]),
    ("Sensitive changes", &[
        row("audit.notices", "Changes reported to alert recipients", SomeOf(&[("roles", "Roles"), ("keys", "New API keys"), ("exemptions", "Exemptions, bypasses and passes"), ("exports", "Exports of keys and backups"), ("recipients", "New alert recipients")]), "Erasures, changes to retention and removed recipients are always reported."),
    ]),
    ("Scheduled reports", &[
        row("report.mail", "Evidence report recipients", MailAddresses, "One email address per line. Only an owner can change these."),
        row("report.schedule", "Schedule", SomeOf(&[("monthly", "After each month"), ("quarterly", "After each quarter")]), ""),
    ]),
]};

#[rustfmt::skip]
pub(super) const TOPICS: &[Topic] = &[
    ORGANISATION,
    Topic { name: "methods", title: "Methods", sections: &[
        ("Default method", &[row("method.order", "Method order", Order(METHODS), "Users without a default method are prompted for their highest-priority enrolled method.")]),
        ("Timeouts", &[
            row("app.seconds", "Push and SMS reply timeout", SECONDS, ""),
            row("call.seconds", "Voice call timeout", SECONDS, "Measured from the first ring."),
            row("text.seconds", "SMS passcode lifetime", SECONDS, ""),
            row("challenge.seconds", "Passcode entry timeout", SECONDS, ""),
            row("passkey.seconds", "Passkey timeout", SECONDS, ""),
            row("sign_in.seconds", "Browser sign-in timeout", SECONDS, "How long users can retry or switch methods after entering their password."),
            row("web.session_hours", "Web application session lifetime", HOURS, "Measured from when the user enters their password."),
        ]),
        ("Passkeys", &[row("passkey.wait_hours", "Passkey waiting period", HOURS, "Where a passkey is required, one that was added with a weaker method works only after this time. Only an owner can change this.")]),
        ("Time-based tokens (TOTP)", &[
            row("totp.window_steps", "Validation window", Number("steps"), "Time steps accepted before and after the current one. A step is usually 30 seconds."),
            row("totp.drift_steps_max", "Maximum clock drift", Number("steps"), ""),
            row("totp.resync_steps", "TOTP resync window", Number("steps"), "Time steps searched before and after the current one."),
        ]),
        ("Counter-based tokens (HOTP)", &[
            row("hotp.look_ahead", "Look-ahead window", Number("passcodes"), ""),
            row("hotp.resync_counters", "HOTP resync window", Number("passcodes"), ""),
        ]),
        ("Security questions", &[row("questions.asked", "Questions required to sign in", Number("questions"), "")]),
    ]},
    Topic { name: "passwords", title: "Passwords and PINs", sections: &[
        ("Local passwords", &[
            row("password.self_service", "Self-service password change", Switch, ""),
            row("password.length_min", "Minimum password length", Number("characters"), ""),
            row("password.remembered_seconds", "Password cache duration", SECONDS, "Nodes cache verified passwords to avoid hashing them again. Set to 0 to disable the cache."),
        ]),
        ("PINs", &[
            row("pin.digits_min", "Minimum PIN length", Number("digits"), ""),
            row("pin.weak", "Weak PINs", Switch, "Allows PINs with three identical or consecutive digits, or part of the user's phone number."),
            row("pin.days", "Maximum PIN age", DAYS, "If set to 0, PINs never expire."),
            row("pin.history", "PIN history", Number("PINs"), "Number of previous PINs that users cannot reuse."),
        ]),
    ]},
    Topic { name: "lock-out", title: "Lockout and fraud", sections: &[
        ("Lockout", &[
            row("lockout.password_failures", "Password lockout threshold", Number("failed attempts"), "Set this below your directory's lockout threshold so that failed sign-ins here do not lock out Windows accounts. Unfamiliar locations get half of these attempts. Set to 0 to disable lockout."),
            row("lockout.passcode_failures", "Passcode lockout threshold", Number("failed attempts"), "Counted across all nodes and applications. Set to 0 to disable lockout."),
            row("lockout.minutes", "Lockout duration", MINUTES, ""),
            row("lockout.reset_minutes", "Lockout counter reset time", MINUTES, "Measured from the last failed attempt."),
        ]),
        ("Guessing and password spraying", &[
            row("lockout.guess_budget", "Guess budget", Number("incorrect passcodes"), "When a user's budget is used up, a single passcode no longer works for them. Time does not restore it. Only an owner can change this."),
            row("lockout.spray_names", "Password spray threshold", Number("usernames"), "An IP address is throttled after this many different usernames fail from it. Set to 0 to disable throttling."),
        ]),
        ("Inactivity", &[
            row("console.idle_minutes", "Console idle timeout", MINUTES, "Signs administrators out after this time without activity. Set to 0 to disable the timeout."),
            row("user.inactive_days", "Inactive user threshold", DAYS, "Users who do not sign in for this long are disabled until an administrator unlocks them. Owners are exempt. If set to 0, users are never disabled."),
        ]),
        ("Fraud reports", &[
            row("fraud.block_days", "Block duration after a fraud report", DAYS, "The help desk can unblock the user sooner. If set to 0, users are not blocked."),
            row("notify.mail", "Fraud report recipients", MailAddresses, "One email address per line."),
        ]),
        ("Help desk", &[
            row("recovery.verify_caller", "Mandatory caller verification", Switch, "Administrators must verify the caller, or get a second administrator's approval, before they give an enrolled user a new way to sign in. Only an owner can change this."),
            row("block.days", "Default block duration", DAYS, "Applies to commands and API calls that specify no duration. If set to 0, their blocks last until the user is unblocked."),
            row("bypass.seconds", "Default one-time bypass duration", SECONDS, "The help desk can specify a different duration."),
        ]),
    ]},
    PORTAL,
    Topic { name: "invitations", title: "Invitations", sections: &[
        ("Invitations", &[
            row("invitation.days", "Invitation lifetime", DAYS, ""),
            row("invitation.needs_password", "Password required with invitations", OneOf(&[("2", "If the user has a password"), ("1", "Always"), ("0", "Never")]), "Invitation codes work only in the portal, after the password. This includes codes that were already sent. Users who need the password and cannot use the portal cannot be invited."),
            row("enrolment.networks", "Enrolment networks", Text, "IP addresses and ranges, such as 10.20.0.0/16. From these, anyone who knows an unenrolled user's password can enrol a method without an invitation."),
            row("reminder.days", "Enrolment reminder interval", DAYS, "Reminders are sent until the user enrols, and more often near the end of a grace period. Set to 0 to disable reminders."),
        ]),
        ("Security notifications", &[row("notify.changes_by_others", "Notify users of changes made by others", Switch, "Notifies users when someone else changes their sign-in methods. Consider turning this off during a migration.")]),
    ]},
    ALERTS,
    Topic { name: "cluster", title: "Cluster", sections: &[
        ("Nodes", &[
            row("cluster.preferred_site", "Preferred site", Site, ""),
            row("cluster.dead_voter_seconds", "Voter failover timeout", SECONDS, "If a voter is down for this long, a learner replaces it. Set to 0 to disable replacement."),
            row("clock.error_seconds_max", "Maximum clock skew", SECONDS, "A node that exceeds this limit stops processing sign-ins."),
            row("attempts.kept", "Sign-in cache size", Number("sign-ins"), "Recent sign-ins are kept in memory to detect duplicate requests."),
        ]),
        ("LDAP", &[
            row("ldap.port", "LDAP port (StartTLS)", Number(""), "The port for LDAP applications, usually 389. Set to 0 to disable. A node's configuration file overrides this setting."),
            row("ldap.tls_port", "LDAPS port", Number(""), "Usually 636. Set to 0 to disable."),
        ]),
        ("EAP", &[row("eap.tls13", "TLS 1.3 for PEAP and EAP-TTLS", Switch, "If disabled, devices use TLS 1.2. Turn this off only if devices fail to connect with TLS 1.3.")]),
        ("Directory sync", &[row("sync.syncrepl", "Syncrepl for OpenLDAP", Switch, "If disabled, each sync enumerates all users and detects changes by using the modifyTimestamp attribute.")]),
        ("Legacy integrations", &[row("soap.enabled", "Azure MFA Server Web Service SDK (SOAP)", Switch, "For scripts that call PfWsSdk.asmx.")]),
    ]},
];

/// The messages to people, by where they appear: key and label.
#[rustfmt::skip]
pub(super) const MESSAGES: &[(&str, Options)] = &[
    ("SMS and email", &[
        ("text.message", "SMS passcode"), ("text.reply_message", "Two-way SMS"),
        ("text.help_desk_message", "Caller verification SMS"), ("app.invitation_message", "Invitation"),
        ("notify.enrol_message", "Enrolment required email"), ("notify.fraud_message", "Fraud report email"),
    ]),
    ("Security notifications", &[
        ("notify.change_message", "Account change notification"), ("notify.added", "Method added"), ("notify.removed", "Method removed"),
        ("notify.pin", "PIN changed"), ("notify.pin_removed", "PIN removed"), ("notify.bypass", "One-time bypass granted"),
        ("notify.password", "Password changed"), ("notify.address", "Email address changed"), ("notify.renamed", "Username changed"),
        ("notify.access_pass", "Temporary access pass issued"), ("notify.waiting", "Waiting time of a new method"),
        ("notify.guessing", "Passcode guessing detected"), ("notify.guess_budget", "Guess budget used up"),
    ]),
    ("Gateway and plug-in prompts", &[
        ("prompt.passcode", "Passcode prompt"), ("prompt.passcode_pin", "Passcode and PIN prompt"), ("prompt.text", "SMS passcode prompt"),
        ("prompt.text_pin", "SMS passcode and PIN prompt"), ("prompt.app", "Number matching prompt"), ("prompt.approve", "Push approval prompt"),
        ("prompt.call", "Voice call prompt"), ("prompt.reply", "SMS reply prompt"), ("prompt.no_passkey", "Passkey not supported"),
        ("prompt.next_passcode", "Next passcode required"), ("prompt.two_passcodes", "Two passcodes required"),
        ("prompt.refused", "Sign-in denied"), ("prompt.ended", "Sign-in expired"),
    ]),
    ("PIN change prompts", &[
        ("prompt.pin", "New PIN prompt"), ("prompt.pin_again", "PIN confirmation prompt"), ("prompt.pin_differs", "PIN mismatch"),
        ("prompt.pin_length", "Invalid PIN length"), ("prompt.pin_weak", "Weak PIN"), ("prompt.pin_used", "Previously used PIN"),
    ]),
    ("Portal and app", &[("portal.questions", "Suggested security questions"), ("app.trial_message", "App enrolment confirmation")]),
];

impl Topic {
    pub(super) fn rows(&self) -> impl Iterator<Item = &'static Row> + use<> {
        self.sections.iter().flat_map(|(_, rows)| rows.iter())
    }

    /// The page of the topic.
    pub(super) fn page(&self) -> String {
        format!("settings?topic={}", self.name)
    }

    /// The topic and the row of a setting that is no message. `key` may end with a group.
    pub(super) fn of(key: &str) -> Option<(&'static Self, &'static Row)> {
        let key = key.split_once(':').map_or(key, |(of_all, _)| of_all);
        TOPICS.iter().find_map(|topic| Some((topic, topic.rows().find(|row| row.key == key)?)))
    }
}

/// The label of `value`, or the value itself if it is none of the options.
pub(super) fn label_in(options: Options, value: &str) -> &str {
    options.iter().find(|(one, _)| *one == value).map_or(value, |(_, label)| label)
}

/// What the console calls the setting `key`, which may end with a language or a group.
pub(super) fn label(key: &str) -> String {
    if let Some((_, row)) = Topic::of(key) {
        return match key.split_once(':') {
            Some((_, group)) => format!("{} (group {group})", row.label),
            None => row.label.to_owned(),
        };
    }
    let message = |key: &str| {
        let mut all = MESSAGES.iter().flat_map(|(_, messages)| messages.iter());
        all.find(|(one, _)| *one == key).map(|(_, label)| *label)
    };
    let in_language = || {
        let (key, language) = key.rsplit_once('.')?;
        Some(format!("{} ({})", message(key)?, label_in(LANGUAGES, language)))
    };
    message(key).map(str::to_owned).or_else(in_language).unwrap_or_else(|| key.to_owned())
}
