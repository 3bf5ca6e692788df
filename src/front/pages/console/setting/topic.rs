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
    ("call", "Add a phone for calls"), ("authenticator", "Add an authenticator app"),
    ("token", "Add a hardware token"), ("codes", "Make recovery codes"), ("questions", "Set security questions"),
    ("pin", "Choose a PIN"), ("method", "Choose the default method"), ("language", "Choose a language"),
    ("bypass", "Give themselves a one-time bypass"),
];

#[rustfmt::skip]
const SUGGESTIONS: Options = &[
    ("codes", "Recovery codes"), ("text", "A phone for SMS"), ("call", "A phone for calls"),
    ("token", "A hardware token"), ("questions", "Security questions"), ("pin", "A PIN"),
];

#[rustfmt::skip]
const METHODS: Options = &[
    ("app", "Approval in the app"), ("call", "Phone call"), ("text", "SMS"), ("passcode", "Code of a token or authenticator"),
];

#[rustfmt::skip]
pub(super) const ORGANISATION: Topic = Topic { name: "organisation", title: "Your organisation", sections: &[
    ("Name and look", &[
        row("oath.issuer", "Name of your organisation", Text, "Pages, mails and authenticator apps show it."),
        row("portal.name", "Another name for pages and mails", Text, "Leave it empty to use the name above."),
        row("portal.logo", "Logo", Picture, "A PNG or SVG file of up to 8 KB."),
        row("portal.colour", "Colour of buttons and links", Colour, ""),
        row("portal.help", "Whom people ask for help", Text, "Such as: the help desk, +44 20 7946 0123."),
    ]),
    ("Address", &[
        row("app.url", "Public address", Text, "Phones and browsers reach the nodes there, such as https://mfa.example.org. If its name changes, passkeys stop working, and web applications must be set up again."),
        row("passkey.origins", "Further addresses for passkeys", WebAddresses, "One a line. Each has the name of the public address, or a name below it."),
    ]),
    ("Language and time", &[
        row("user.language", "Default language", OneOf(LANGUAGES), "For people who have not chosen one. English, German, Spanish and French are built in."),
        row("user.time_zone", "Time zone in mails", TimeZone, ""),
    ]),
]};

/// Its settings can differ by group.
#[rustfmt::skip]
pub(super) const PORTAL: Topic = Topic { name: "portal", title: "Portal", sections: &[
    ("Access", &[
        row("portal.open", "People can sign in to the portal", Switch, ""),
        row("portal.session_minutes", "A session lasts", MINUTES, ""),
    ]),
    ("Self-service", &[
        row("portal.offers", "What people can do themselves", SomeOf(OFFERS), ""),
        row("portal.suggests", "What the portal suggests after the first method", SomeOf(SUGGESTIONS), ""),
        row("portal.apps_max", "A person can have the app on", Number("phones"), "At this limit, a new phone replaces one."),
        row("portal.bypass_minutes_max", "People can extend their own bypass to", MINUTES, "With 0, it lasts as long as one from the help desk."),
        row("portal.country", "Country of phone numbers", Country, "For numbers that people type without a country code."),
    ]),
]};

/// Its settings change nobody's sign-in.
#[rustfmt::skip]
pub(super) const ALERTS: Topic = Topic { name: "alerts", title: "Alerts and logs", sections: &[
    ("Alerts", &[
        row("alert.mail", "Mail alerts to", MailAddresses, "One address a line."),
        row("alert.webhook", "Post alerts to", SecretUrl, "The URL is stored unencrypted. A webhook that you add as a provider is encrypted."),
    ]),
    ("Syslog", &[
        row("syslog.server", "Syslog server", Text, "It gets all sign-ins and changes. A port may follow the name, such as logs.example.org:6514."),
        row("syslog.transport", "Connection", OneOf(&[("tls", "Encrypted (TLS)"), ("tcp", "Not encrypted (TCP)")]), ""),
        row("syslog.framing", "Between records", OneOf(&[("counted", "The length comes first (RFC 5425)"), ("lines", "Only a line break")]), ""),
        row("syslog.fingerprint", "SHA-256 fingerprint of its certificate", Text, "Only needed if the nodes' operating system does not trust the certificate."),
    ]),
    ("History", &[row("history.days", "Keep sign-ins and changes for", DAYS, "")]),
]};

#[rustfmt::skip]
pub(super) const TOPICS: &[Topic] = &[
    ORGANISATION,
    Topic { name: "methods", title: "Methods", sections: &[
        ("Order", &[row("method.order", "Method that is asked for", Order(METHODS), "People who have chosen no default get the first one that they have.")]),
        ("Time to answer", &[
            row("app.seconds", "Approve in the app, or reply to an SMS, within", SECONDS, ""),
            row("call.seconds", "Approve in a call within", SECONDS, "Counted from the first ring."),
            row("text.seconds", "A code by SMS works for", SECONDS, ""),
            row("challenge.seconds", "Type a code within", SECONDS, ""),
            row("passkey.seconds", "Use a passkey within", SECONDS, ""),
            row("sign_in.seconds", "A browser can try another method for", SECONDS, "Counted from the password."),
            row("web.session_hours", "Stay signed in to web applications for", HOURS, "Counted from the password."),
        ]),
        ("Tokens with a clock", &[
            row("totp.window_steps", "Accept codes that are early or late by", Number("steps"), "A step is usually 30 seconds."),
            row("totp.drift_steps_max", "Follow a clock that drifts by up to", Number("steps"), ""),
            row("totp.resync_steps", "A resync searches in both directions", Number("steps"), ""),
        ]),
        ("Tokens with a counter", &[
            row("hotp.look_ahead", "Accept the next", Number("codes"), ""),
            row("hotp.resync_counters", "A resync searches the next", Number("codes"), ""),
        ]),
        ("Security questions", &[row("questions.asked", "People must answer", Number("questions"), "")]),
    ]},
    Topic { name: "passwords", title: "Passwords and PINs", sections: &[
        ("Passwords that Watchword keeps", &[
            row("password.self_service", "People can change their password in the portal", Switch, ""),
            row("password.length_min", "A new password has at least", Number("characters"), ""),
            row("password.remembered_seconds", "A node caches a correct password for", SECONDS, "This saves hashing it again. 0 turns the cache off."),
        ]),
        ("PINs", &[
            row("pin.digits_min", "A PIN has at least", Number("digits"), ""),
            row("pin.weak", "Allow PINs that are easy to guess", Switch, "Three equal or consecutive digits, or a part of the phone number."),
            row("pin.days", "A PIN must be changed after", DAYS, "0 means never."),
            row("pin.history", "People cannot reuse their last", Number("PINs"), ""),
        ]),
    ]},
    Topic { name: "lock-out", title: "Lock-out and fraud", sections: &[
        ("Lock-out", &[
            row("lockout.password_failures", "Lock after wrong passwords", Number("tries"), "Stay below your directory's own limit, so that guesses here never lock a Windows account. 0 means never."),
            row("lockout.passcode_failures", "Lock after wrong codes", Number("tries"), "Counted over all nodes and applications. 0 means never."),
            row("lockout.minutes", "A lock lasts", MINUTES, ""),
            row("lockout.reset_minutes", "Forget wrong tries after", MINUTES, "Counted from the last one."),
        ]),
        ("When somebody reports fraud", &[
            row("fraud.block_days", "Block the account for", DAYS, "The help desk can unblock it earlier. With 0, it is not blocked."),
            row("notify.mail", "Mail the report to", MailAddresses, "One address a line."),
        ]),
        ("Help desk", &[
            row("block.days", "A block lasts", DAYS, "Unless the help desk chooses another time."),
            row("bypass.seconds", "A one-time bypass lasts", SECONDS, "Unless the help desk chooses another time."),
        ]),
    ]},
    PORTAL,
    Topic { name: "invitations", title: "Invitations", sections: &[
        ("Invitations", &[
            row("invitation.days", "An invitation lasts", DAYS, ""),
            row("reminder.days", "Remind people every", DAYS, "Until they have a method, and more often as a period of grace ends. 0 turns reminders off."),
        ]),
        ("Notices", &[row("notify.changes_by_others", "Tell people when somebody else changes how they sign in", Switch, "You may want to turn this off during a migration.")]),
    ]},
    ALERTS,
    Topic { name: "cluster", title: "Cluster", sections: &[
        ("Nodes", &[
            row("cluster.preferred_site", "Site that leads", Site, ""),
            row("cluster.dead_voter_seconds", "Replace a voter that is down for", SECONDS, "A node without a vote steps in. 0 means never."),
            row("clock.error_seconds_max", "A node's clock may be off by", SECONDS, "A node that is further off decides no sign-ins."),
            row("attempts.kept", "Keep in memory", Number("sign-ins"), "The nodes use them to recognise a repeated request."),
        ]),
        ("LDAP", &[
            row("ldap.port", "LDAP port (StartTLS)", Number(""), "For LDAP applications, usually 389. 0 closes the port. A node's configuration file takes precedence."),
            row("ldap.tls_port", "LDAPS port", Number(""), "Usually 636. 0 closes the port."),
        ]),
        ("Directory sync", &[row("sync.syncrepl", "Syncrepl for OpenLDAP", Switch, "When off, each sync lists all users and compares modifyTimestamp.")]),
        ("Older scripts", &[row("soap.enabled", "Serve the predecessor's SOAP service", Switch, "For scripts that call PfWsSdk.asmx.")]),
    ]},
];

/// The messages to people, by where they appear: key and label.
#[rustfmt::skip]
pub(super) const MESSAGES: &[(&str, Options)] = &[
    ("SMS and mails", &[
        ("text.message", "SMS with a code"), ("text.reply_message", "SMS to reply to"),
        ("text.help_desk_message", "SMS that verifies a caller"), ("app.invitation_message", "Invitation"),
        ("notify.enrol_message", "Mail after a refusal for lack of a method"), ("notify.fraud_message", "Mail about a fraud report"),
    ]),
    ("Notices of a change", &[
        ("notify.change_message", "Notice"), ("notify.added", "A method was added"), ("notify.removed", "A method was removed"),
        ("notify.pin", "The PIN was changed"), ("notify.pin_removed", "The PIN was removed"), ("notify.bypass", "A bypass was given"),
        ("notify.password", "The password was changed"), ("notify.address", "The mail address was changed"), ("notify.renamed", "The name was changed"),
    ]),
    ("Prompts of gateways and plug-ins", &[
        ("prompt.passcode", "Enter the code"), ("prompt.passcode_pin", "Enter the code and the PIN"), ("prompt.text", "Enter the SMS code"),
        ("prompt.text_pin", "Enter the SMS code and the PIN"), ("prompt.app", "Enter the number in the app"), ("prompt.approve", "Approve in the app"),
        ("prompt.call", "Take the call"), ("prompt.reply", "Reply to the SMS"), ("prompt.no_passkey", "A passkey does not work here"),
        ("prompt.next_passcode", "Wait for the next code"), ("prompt.refused", "The sign-in was refused"), ("prompt.ended", "The question is no longer open"),
    ]),
    ("Prompts for a new PIN", &[
        ("prompt.pin", "Choose a new PIN"), ("prompt.pin_again", "Repeat the new PIN"), ("prompt.pin_differs", "The PINs do not match"),
        ("prompt.pin_length", "The PIN is too short or too long"), ("prompt.pin_weak", "The PIN is easy to guess"), ("prompt.pin_used", "The PIN was used before"),
    ]),
    ("Portal and app", &[("portal.questions", "Proposed security questions"), ("app.trial_message", "First question in a new app")]),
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
            Some((_, group)) => format!("{}, in {group}", row.label),
            None => row.label.to_owned(),
        };
    }
    let message = |key: &str| {
        let mut all = MESSAGES.iter().flat_map(|(_, messages)| messages.iter());
        all.find(|(one, _)| *one == key).map(|(_, label)| *label)
    };
    let in_language = || {
        let (key, language) = key.rsplit_once('.')?;
        Some(format!("{}, in {}", message(key)?, label_in(LANGUAGES, language)))
    };
    message(key).map(str::to_owned).or_else(in_language).unwrap_or_else(|| key.to_owned())
}
