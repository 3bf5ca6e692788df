//! The policy of an application: its part of the form, and its description.

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;
use watchword_api::{
    AllowedMethods, BROWSER_MS_MAX, CLIENT_TIMEOUT_MS, ClientType, ClientView, DirectoryType,
    DirectoryView, ENTRA_SECOND_FACTOR_SECONDS, ExpiringExemption, GroupMethods,
    PRIVACYIDEA_RATE_DEFAULT, PasswordSource, PasswordSources, PolicyChange, PolicyExemptions,
    REMEMBERING_MS, SecondFactor, TextOf,
};

use crate::console::application::expiry::dated;
use crate::console::application::rules::SHARED_POLICY;
use crate::console::application::{allowed_groups, is_built_in, passkey_rule, radius, web};
use crate::console::component::{Changes, Facts, Field, FieldOption, Mistake, counted};
use crate::console::shared::form_data::FormData;

/// Each factor with its label, and whether it needs a question that the application shows.
const FACTORS: [(&str, &str, bool); 8] = [
    ("app", "Watchword app", false),
    ("totp", "Authenticator app or TOTP token", false),
    ("hotp", "HOTP token", false),
    ("call", "Voice call", false),
    ("text", "SMS", false),
    ("recovery", "Recovery code", false),
    ("passkey", "Passkey", true),
    ("questions", "Security questions", true),
];

/// The lists of factors that require a passkey, as the API writes them.
const PASSKEY: &str = "passkey";
const PASSKEY_OR_CODE: &str = "passkey,recovery";

/// A plug-in does not wait for its user, and should soon ask another node.
const PLUG_IN_TIMEOUT_MS: u64 = 10_000;
/// The highest rate that the form takes.
const RATE_MAX: u64 = 100_000;
const DAY_SECONDS: u64 = 86_400;

/// The attributes in which gateways send the person's address. The first is the usual one.
const ADDRESS_ATTRIBUTES: [&str; 2] = ["Calling-Station-Id", "PaloAlto-Client-Source-IP"];

pub(super) const NOTHING_TICKED: &str = "Select at least one method";

/// Which choices make sense for a kind of application.
#[derive(Clone, Copy)]
pub(super) struct PolicyChoices {
    /// Whether it can show a question or a number, and says where a person is.
    pub(super) is_interactive: bool,
    /// Whether anybody at one of many computers can make it ask, without a password.
    pub(super) is_plug_in: bool,
    /// Whether Watchword can check the password. If not, the application always does that.
    pub(super) checks_password: bool,
    /// Whether its people sign in on Watchword's own pages, with one session for all such applications.
    pub(super) is_web: bool,
    /// Whether passkeys work there.
    pub(super) takes_passkeys: bool,
    /// If set, one directory of this type checks all passwords, or Watchword does.
    pub(super) only_directory: Option<DirectoryType>,
}

impl PolicyChoices {
    pub(super) const ALL: Self = Self {
        is_interactive: true,
        is_plug_in: false,
        checks_password: true,
        is_web: false,
        takes_passkeys: false,
        only_directory: None,
    };
    pub(super) const WEB: Self = Self { is_web: true, ..Self::WITH_PASSKEYS };
    /// For the console, the portal and shared policies.
    pub(super) const WITH_PASSKEYS: Self = Self { takes_passkeys: true, ..Self::ALL };

    /// Whether anything can replace a second factor. Entra takes each answer for one.
    fn has_waivers(self) -> bool {
        !self.is_web || self.checks_password
    }

    /// The policy that the form of a new application shows.
    pub(super) fn usual(self, directories: &[DirectoryView]) -> ClientView {
        let own = directories.iter().find(|one| Some(one.kind) == self.only_directory);
        let other =
            if self.only_directory.is_some() { "local" } else { PasswordSources::USER_SOURCE };
        let usual = ClientView {
            first_factor: own.map_or(other, |directory| directory.name.as_str()).into(),
            second_factor: TextOf::new(AllowedMethods(SecondFactor::Any)),
            // The person may have typed nothing but a name.
            number_matching: !self.checks_password || self.is_web,
            second_factor_seconds: (!self.has_waivers()).then_some(ENTRA_SECOND_FACTOR_SECONDS),
            timeout_ms: *CLIENT_TIMEOUT_MS.end(),
            ..ClientView::default()
        };
        match self.is_plug_in {
            true => ClientView {
                first_factor: TextOf::new(PasswordSources(Vec::new())),
                number_matching: true,
                timeout_ms: PLUG_IN_TIMEOUT_MS,
                rate: PRIVACYIDEA_RATE_DEFAULT,
                ..usual
            },
            false => usual,
        }
    }

    /// The fields that say who checks the password.
    pub(super) fn password_fields(
        self,
        now: &ClientView,
        directories: &[DirectoryView],
    ) -> Vec<Field> {
        if !self.checks_password {
            return Vec::new();
        }
        let fits = |one: &&DirectoryView| self.only_directory.is_none_or(|kind| kind == one.kind);
        let directories = directories.iter().filter(fits).map(|one| (&*one.name, &*one.name));
        let sources: Vec<_> = directories.chain([("local", "Watchword")]).collect();
        let Ok(PasswordSources(mut first)) = now.first_factor.parse();
        let rest = first.split_off(first.len().min(1));
        let first = &PasswordSources(first).to_string();
        let next = &if rest.is_empty() { String::new() } else { PasswordSources(rest).to_string() };
        let choice = |name, label, more: Option<(&'static str, &'static str)>, value: &String| {
            let own = (PasswordSources::USER_SOURCE, USER_SOURCE_LABEL);
            let own = (name == "first_factor" && self.only_directory.is_none()).then_some(own);
            let options = own.into_iter().chain(sources.iter().copied()).chain(more).collect();
            let in_words = sources_in_words(&value.as_str().into());
            Field::choice(name, label, including(value, &in_words, options)).value(value)
        };
        let label = "Primary authentication";
        let itself = (!self.is_web).then_some(("none", "Handled by the application"));
        match self.only_directory {
            Some(_) if sources.len() == 1 => vec![choice("first_factor", label, None, first).hint(
                "If the application currently uses a directory, connect it on the \
                     Directories page first.",
            )],
            Some(_) => vec![
                choice("first_factor", label, None, first)
                    .hint("The application's LDAP searches are also sent to this directory."),
            ],
            None => vec![
                choice("first_factor", label, itself, first).hint(
                    "A user’s own source is the directory that the user is synced from, or else \
                     Watchword. It needs no fallback.",
                ),
                choice("next_source", "Fallback if user is not found", Some(("", "None")), next),
            ],
        }
    }

    /// The fields that say what people must show.
    pub(super) fn factor_fields(self, now: &ClientView) -> Vec<Field> {
        let (demand, ticks) = self.demand_and_ticks(&now.second_factor, "factors");
        let grace = exemptions(now).unenrolled_until;
        let grace = grace.as_deref();
        let newcomers = [
            Some(("refuse", if self.is_web { "Require enrolment" } else { "Deny access" })),
            Some(("grace", "Allow access without MFA during a grace period")),
            // That is how people add their first method. Elsewhere it would be a hole.
            (grace == Some(PolicyExemptions::NO_DEADLINE) || now.name == "portal")
                .then_some(("always", "Always allow access without MFA")),
        ];
        let (newcomer, day) = match grace {
            None => ("refuse", ""),
            Some(PolicyExemptions::NO_DEADLINE) => ("always", ""),
            Some(day) => ("grace", day),
        };
        let mut fields = vec![
            Field::cards("demand", "Allowed methods", self.demands())
                .sent_as(&["second_factor"])
                .value(demand),
            ticks.only_if("demand", "some"),
        ];
        if self.has_waivers() {
            let newcomers = newcomers.into_iter().flatten();
            fields.extend([
                Field::radios("unenrolled", "Unenrolled users", newcomers).value(newcomer),
                Field::end("grace_ends", "Enrolment deadline")
                    .hint("The grace period ends when this date starts in your organisation's time zone.")
                    .value(day)
                    .only_if("unenrolled", "grace"),
            ]);
        }
        fields
    }

    /// What it can demand, each with its label and a note.
    pub(super) fn demands(
        self,
    ) -> impl Iterator<Item = (&'static str, &'static str, &'static str)> {
        let demands = [
            ("any", "Any method", "Users can verify with any method they have enrolled."),
            (PASSKEY, "Require a passkey", "Phishing-resistant. Includes security keys."),
            (
                PASSKEY_OR_CODE,
                "Require a passkey or recovery code",
                "A recovery code can replace a lost passkey, but can be phished.",
            ),
            ("some", "Selected methods", "Users can verify only with the methods you select."),
            ("none", "None", "Password only. MFA is not required."),
        ];
        demands.into_iter().filter(move |(word, ..)| match *word {
            "none" => self.checks_password,
            PASSKEY | PASSKEY_OR_CODE => self.takes_passkeys,
            _ => true,
        })
    }

    /// Which of [`Self::demands`] the allowed methods are, and their ticks in a field with this name.
    pub(super) fn demand_and_ticks<'a>(
        self,
        now: &'a TextOf<AllowedMethods>,
        name: &str,
    ) -> (&'a str, Field) {
        let (demand, listed) = match (now.as_str(), now.parse()) {
            (word @ (PASSKEY | PASSKEY_OR_CODE), _) if self.takes_passkeys => (word, Vec::new()),
            (_, Ok(AllowedMethods(SecondFactor::Only(factors)))) => {
                ("some", factors.iter().map(|factor| factor.name()).collect())
            }
            (word, _) => (word, Vec::new()),
        };
        let offered = FACTORS.iter().filter(|(name, _, needs_question)| {
            self.is_interactive || !needs_question || listed.contains(name)
        });
        let mut offered: Vec<_> = offered.map(|(name, label, _)| (*name, *label)).collect();
        // People are asked in the order of the list, so the form must keep it.
        offered.sort_by_key(|(name, _)| {
            listed.iter().position(|one| one == name).unwrap_or(usize::MAX)
        });
        (demand, Field::ticks(name, "Methods", offered).value(listed.join("\n")))
    }

    /// The fields that few people change.
    pub(super) fn rare_fields(self, now: &ClientView) -> Vec<Field> {
        let exempt = exemptions(now);
        let seconds = CLIENT_TIMEOUT_MS.start() / 1_000..=CLIENT_TIMEOUT_MS.end() / 1_000;
        let minutes = 0..=REMEMBERING_MS.end() / 60_000;
        let usual = self.scopes().next().map_or("", |(scope, _)| scope);
        let scope = now.remember_scope.map_or_else(|| usual.to_owned(), word_of);
        let mut fields = vec![
            Field::number("timeout", "Timeout", seconds, "seconds")
                .value(now.timeout_ms.div_ceil(1_000).to_string()),
            Field::number("remember", "Remember MFA for", minutes, "minutes")
                .hint("Set to 0 to require MFA at every sign-in.")
                .value(now.remember_seconds.div_ceil(60).to_string()),
            Field::choice("remember_scope", "Remembered MFA scope", self.scopes()).value(scope),
            Field::switch(
                "disabled",
                "Allow disabled users to sign in without MFA",
                exempt.disabled,
            ),
        ];
        fields.push(match self.is_plug_in {
            true => {
                Field::number("rate", "Rate limit per node", 0..=RATE_MAX, "requests per second")
                    .hint("Set to 0 for no limit.")
                    .value(now.rate.to_string())
            }
            false => Field::switch(
                "undelivered",
                "Allow sign-in without MFA during SMS and voice outages",
                exempt.undelivered,
            )
            .hint("Applies only to users without an app or hardware token."),
        });
        if self.is_interactive {
            let label = "Require number matching for push notifications";
            fields.push(Field::switch("number_matching", label, now.number_matching));
        }
        let knows_address = self.is_interactive && !self.is_plug_in;
        if knows_address {
            fields.push(
                Field::lines("trusted_networks", "Trusted networks")
                    .hint("Users on these networks skip MFA. One IP address or range per line.")
                    .value(now.trusted_networks.join("\n")),
            );
        }
        if knows_address || !now.denied_networks.is_empty() {
            fields.push(
                Field::lines("denied_networks", "Denied networks")
                    .hint(
                        "Users on these networks cannot sign in. One IP address or range per line.",
                    )
                    .value(now.denied_networks.join("\n")),
            );
        }
        if is_built_in(now) && !exempt.disabled {
            // A disabled user gets no session there, so the nodes refuse this exemption.
            fields.retain(|it| it.name() != "disabled");
        }
        if self.is_web {
            // Its session remembers, and a disabled person has none.
            let waivers =
                if self.has_waivers() { &["undelivered", "trusted_networks"][..] } else { &[] };
            let others = ["number_matching", "denied_networks"];
            fields.retain(|it| others.contains(&it.name()) || waivers.contains(&it.name()));
        }
        fields
    }

    /// Where a second factor can be remembered. The first is what the nodes take if nothing is said.
    fn scopes(self) -> impl Iterator<Item = (&'static str, &'static str)> {
        let scopes = [
            ("address", "This application, same IP address"),
            ("client", "This application, any IP address"),
            ("user", "All applications with this setting"),
        ];
        scopes.into_iter().filter(move |(scope, _)| self.is_interactive || *scope != "address")
    }

    /// The fields that only an application has that exists: for a new one, its kind decides.
    pub(super) fn later_fields(self, now: &ClientView) -> Vec<Field> {
        if self.is_web {
            return Vec::new();
        }
        let inputs = [
            ("auto", "Automatic (any format)"),
            ("challenge", "Separate prompt after the password"),
            ("separator", "Appended to the password with a comma"),
            ("appended", "Appended directly to the password"),
        ];
        let inputs = inputs.into_iter().filter(|(it, _)| self.is_interactive || *it != "challenge");
        let input = Field::choice("passcode_input", "Passcode entry", inputs)
            .value(word_of(now.passcode_input));
        let label = "Allow unknown users to sign in without MFA";
        let unknown = Field::switch("unknown", label, !now.require_user_match)
            .hint("Users who are not found in Watchword can sign in with only a password.");
        let is_radius = matches!(now.kind, ClientType::Radius | ClientType::Radsec);
        let address = is_radius.then(|| address_field(now));
        [unknown].into_iter().chain(self.checks_password.then_some(input)).chain(address).collect()
    }

    /// The fields that only an application has whose people sign in on our own page.
    pub(super) fn browser_fields(self, now: &ClientView) -> Vec<Field> {
        let age = self.is_web.then(|| web::age_fields(now)).into_iter().flatten();
        let has_shortcuts = is_built_in(now) || self.is_web && self.has_waivers();
        age.chain(has_shortcuts.then(|| shortcut_fields(now)).into_iter().flatten()).collect()
    }
}

/// The field that says where a RADIUS request has the person's address.
fn address_field(now: &ClientView) -> Field {
    let value = now.address_attribute.as_deref().unwrap_or(ADDRESS_ATTRIBUTES[0]);
    let options = including(value, value, ADDRESS_ATTRIBUTES.map(|name| (name, name)).to_vec());
    Field::choice("address_attribute", "User IP address attribute", options).value(value)
}

/// The fields for a passkey alone and for remembered browsers.
pub(super) fn shortcut_fields(now: &ClientView) -> Vec<Field> {
    let alone = Field::switch(
        "passkey_alone",
        "Allow passwordless sign-in with a passkey",
        now.passkey_alone,
    )
    .hint(
        "The passkey must verify the user by fingerprint, face or PIN. Watchword checks that \
         the account is enabled in the directory.",
    );
    let days = 0..=BROWSER_MS_MAX / 1_000 / DAY_SECONDS;
    let remember = Field::number("remember_browser", "Remember browsers for", days, "days")
        .hint(
            "Users can choose to skip MFA on a remembered browser. Set to 0 to disable. Reducing \
         this value revokes all remembered browsers.",
        )
        .value(now.remember_browser_seconds.div_ceil(DAY_SECONDS).to_string());
    // Nothing replaces the second factor of an administrator.
    [alone].into_iter().chain((now.name != "console").then_some(remember)).collect()
}

/// The options, and the present value if it is none of them: a form must not change it unasked.
fn including(value: &str, label: &str, options: Vec<(&str, &str)>) -> Vec<FieldOption> {
    let is_missing = options.iter().all(|(one, _)| *one != value);
    options.into_iter().chain(is_missing.then_some((value, label))).map(FieldOption::from).collect()
}

/// The exemptions of a policy. The form of a new application has none.
pub(crate) fn exemptions(client: &ClientView) -> PolicyExemptions {
    client.exempt.parse().unwrap_or_default()
}

/// Reads the fields of a policy. One that a kind does not have gets its default.
pub(super) fn read(changes: &Changes<'_>) -> Result<PolicyChange, Mistake> {
    let form = changes.form;
    let is_changed = |names: &[&str]| names.iter().any(|name| changes.text(name).is_some());
    let number = |field: &'static str, factor: u64| {
        let is_in_form = form.all(field).next().is_some();
        let typed = changes.read(field, FormData::number).filter(|_| is_in_form).transpose();
        let typed = typed.map_err(|_| Mistake { field, text: "Enter a whole number" })?;
        Ok::<_, Mistake>(typed.map(|number| number.saturating_mul(factor)))
    };
    let exemptions = ["unenrolled", "grace_ends", "disabled", "undelivered"];
    Ok(PolicyChange {
        application: changes.text("application"),
        first_factor: (form.has("first_factor") && is_changed(&["first_factor", "next_source"]))
            .then(|| first_factor(form)),
        second_factor: is_changed(&["demand", "factors"])
            .then(|| second_factor(form))
            .transpose()?,
        exempt: is_changed(&exemptions).then(|| exempt(form)).transpose()?,
        trusted_networks: changes.read("trusted_networks", FormData::list),
        denied_networks: changes.read("denied_networks", FormData::list),
        shared_policy: changes.text(SHARED_POLICY),
        timeout_ms: number("timeout", 1_000)?,
        remember_seconds: number("remember", 60)?,
        remember_scope: chosen(changes, "remember_scope")?,
        passcode_input: chosen(changes, "passcode_input")?,
        require_user_match: changes.read("unknown", FormData::has).map(|lets_in| !lets_in),
        rate: match form.given("rate") {
            Some(_) => number("rate", 1)?.map(|rate| u32::try_from(rate).unwrap_or(u32::MAX)),
            None => None,
        },
        number_matching: changes.read("number_matching", FormData::has),
        passkeys: passkey_rule::grade(changes)?,
        passkey_models: passkey_rule::models(changes)?,
        passkey_alone: changes.read("passkey_alone", FormData::has),
        remember_browser_seconds: match form.given("remember_browser") {
            Some(_) => number("remember_browser", DAY_SECONDS)?,
            None => None,
        },
        address_attribute: changes.text("address_attribute").filter(|name| !name.is_empty()),
        eap: changes.read("eap", FormData::ticked),
        second_factor_seconds: web::read_age(changes)?,
        launch_url: changes.text("launch_url"),
        ..allowed_groups::read(changes)?
    })
}

/// Refuses a new enrolment deadline that has already passed.
pub(super) fn check_deadline(changes: &Changes<'_>, today: &str) -> Result<(), Mistake> {
    let day = changes.text("grace_ends").filter(|_| changes.form.get("unenrolled") == "grace");
    // Both begin with the year, so they compare as text.
    if day.is_some_and(|day| day.as_str() <= today) {
        return Err(Mistake { field: "grace_ends", text: "Select a future date" });
    }
    Ok(())
}

fn first_factor(form: &FormData) -> TextOf<PasswordSources> {
    let Ok(PasswordSources(mut sources)) = form.get("first_factor").parse();
    let takes_fallback = form.get("first_factor") != PasswordSources::USER_SOURCE;
    if let Some(next) = form.given("next_source").filter(|_| takes_fallback) {
        let Ok(PasswordSources(fallback)) = next.parse();
        if !sources.is_empty() && sources != fallback {
            sources.extend(fallback);
        }
    }
    TextOf::new(PasswordSources(sources))
}

pub(super) fn second_factor(form: &FormData) -> Result<TextOf<AllowedMethods>, Mistake> {
    demanded(form.get("demand"), &form.ticked("factors"))
        .map(TextOf::new)
        .ok_or(Mistake { field: "factors", text: NOTHING_TICKED })
}

/// The methods of a demand with its ticks. `None`: it needs a tick, and has none.
pub(super) fn demanded(demand: &str, ticked: &[String]) -> Option<AllowedMethods> {
    match demand {
        "any" | "none" | PASSKEY | PASSKEY_OR_CODE => demand.parse().ok(),
        _ => ticked.join(",").parse().ok(),
    }
}

/// The word of one of the API's enums.
pub(super) fn word_of(choice: impl Serialize) -> String {
    json!(choice).as_str().unwrap_or_default().to_owned()
}

/// One of the API's enums, if the form has this field and it was changed.
pub(super) fn chosen<T: DeserializeOwned>(
    changes: &Changes<'_>,
    field: &'static str,
) -> Result<Option<T>, Mistake> {
    let chosen = changes.read(field, FormData::choice).filter(|_| changes.form.has(field));
    chosen.transpose().map_err(|_| Mistake { field, text: "Select an option from the list" })
}

fn exempt(form: &FormData) -> Result<TextOf<PolicyExemptions>, Mistake> {
    let missing = Mistake { field: "grace_ends", text: "Select an enrolment deadline" };
    let unenrolled_until = match form.get("unenrolled") {
        "grace" => Some(form.text("grace_ends").ok_or(missing)?),
        "always" => Some(PolicyExemptions::NO_DEADLINE.to_owned()),
        _ => None,
    };
    Ok(TextOf::new(PolicyExemptions {
        disabled: form.has("disabled"),
        undelivered: form.has("undelivered"),
        unenrolled_until,
    }))
}

const USER_SOURCE_LABEL: &str = "Each user’s own source";

/// Who checks the password, in words.
pub(super) fn sources_in_words(sources: &TextOf<PasswordSources>) -> String {
    let Ok(PasswordSources(sources)) = sources.parse();
    if sources.is_empty() {
        return "Handled by the application".to_owned();
    }
    let named = sources.iter().map(|source| match source {
        PasswordSource::Local => "Watchword",
        PasswordSource::Directory(name) if name == PasswordSources::USER_SOURCE => {
            USER_SOURCE_LABEL
        }
        PasswordSource::Directory(name) => name.as_str(),
    });
    named.collect::<Vec<_>>().join(", then ")
}

/// The allowed methods in words.
pub(crate) fn methods(allowed: &TextOf<AllowedMethods>) -> String {
    let label = |name| FACTORS.iter().find(|it| it.0 == name).map_or(name, |(_, label, _)| *label);
    match allowed.parse().map(|it| it.0) {
        Ok(SecondFactor::Any) => "Any method".to_owned(),
        Ok(SecondFactor::None) => "None".to_owned(),
        Ok(SecondFactor::Only(factors)) => {
            factors.iter().map(|factor| label(factor.name())).collect::<Vec<_>>().join("; ")
        }
        Err(_) => allowed.to_string(),
    }
}

pub(super) fn describe(client: &ClientView, choices: PolicyChoices) -> Facts {
    let matching = match (choices.is_interactive, client.number_matching) {
        (false, _) => "",
        (true, true) => "Enabled",
        (true, false) => "Disabled",
    };
    // The nodes' own pages have no key, and cannot be limited to groups.
    let unless_built_in = |text: String| if is_built_in(client) { String::new() } else { text };
    let if_web = |text: String| if choices.is_web { text } else { String::new() };
    let unless_web = |text: String| if choices.is_web { String::new() } else { text };
    let groups = &client.allowed_groups;
    let open_to = if groups.is_empty() { "All users".to_owned() } else { groups.join(", ") };
    let old_server =
        client.old_server.as_ref().map(|old| format!("{}, {}", old.directory, old.period()));
    let first = [
        ("Display name", client.application.clone()),
        ("Identified by", unless_built_in(client.known_by.join(", "))),
        ("User access", unless_built_in(open_to)),
        ("EAP methods", radius::eap_methods(client)),
        ("Primary authentication", sources_in_words(&client.first_factor)),
        ("Shared policy", client.shared_policy.clone().unwrap_or_default()),
    ];
    let last = [
        ("Launch URL", client.launch_url.clone().unwrap_or_default()),
        ("MFA prompt frequency", if_web(web::age_in_words(client))),
        ("Number matching", matching.to_owned()),
        ("Legacy MFA server", old_server.unwrap_or_default()),
        ("User IP address attribute", client.address_attribute.clone().unwrap_or_default()),
        (
            "Passwordless sign-in",
            if client.passkey_alone { "Allowed with a passkey" } else { "" }.to_owned(),
        ),
        ("Timeout", unless_web(unless_zero(client.timeout_ms / 1_000, "second", "seconds"))),
        (
            "Rate limit per node",
            unless_zero(client.rate.into(), "request per second", "requests per second"),
        ),
        ("Disconnect", client.disconnect.as_ref().map(|it| it.summary()).unwrap_or_default()),
        ("Reply attributes", client.reply.join(", ")),
        ("Previous secret expires", client.old_secret_until.clone().unwrap_or_default()),
    ];
    Facts::new(first.into_iter().chain(rule_facts(client, choices)).chain(last))
}

/// The rules that a shared policy has, too.
pub(super) fn rule_facts(
    client: &ClientView,
    choices: PolicyChoices,
) -> Vec<(&'static str, String)> {
    use ExpiringExemption as Kind;
    let until = |text: &str, exemption: Kind, name: Option<&str>| {
        dated(text, exemption.expiry(name, &client.expiries))
    };
    let exempt = exemptions(client);
    let exempt = [
        exempt.disabled.then(|| until("Disabled users", Kind::DisabledUsers, None)),
        exempt
            .undelivered
            .then(|| until("Users affected by SMS and voice outages", Kind::Undelivered, None)),
        exempt.unenrolled_until.map(|day| match day.as_str() {
            PolicyExemptions::NO_DEADLINE => "Unenrolled users".to_owned(),
            day => format!("Unenrolled users (until {day})"),
        }),
    ];
    let rules = client.second_factor_of.iter().flat_map(TextOf::parse);
    let groups = rules.map(|GroupMethods { group, methods: allowed }| {
        let text = format!("{group}: {}", methods(&TextOf::new(allowed)));
        until(&text, Kind::Group, Some(group.as_str()))
    });
    let trusted = client.trusted_networks.iter();
    let trusted = trusted.map(|it| until(it, Kind::TrustedNetwork, Some(it.as_str())));
    let unknown = if choices.is_web {
        String::new()
    } else if client.require_user_match {
        "Denied".to_owned()
    } else {
        until("Allowed without MFA", Kind::UnknownUsers, None)
    };
    vec![
        ("Allowed methods", until(&methods(&client.second_factor), Kind::PasswordOnly, None)),
        ("Allowed passkeys", passkey_rule::in_words(client)),
        ("Group policies", groups.collect::<Vec<_>>().join(". ")),
        ("Unknown users", unknown),
        ("MFA exemptions", exempt.into_iter().flatten().collect::<Vec<_>>().join("; ")),
        ("Trusted networks", trusted.collect::<Vec<_>>().join(", ")),
        ("Denied networks", client.denied_networks.join(", ")),
        ("Remember MFA for", unless_zero(client.remember_seconds, "second", "seconds")),
        (
            "Remember browsers for",
            match client.remember_browser_seconds {
                seconds if seconds.is_multiple_of(DAY_SECONDS) => {
                    unless_zero(seconds / DAY_SECONDS, "day", "days")
                }
                seconds => counted(seconds, "second", "seconds"),
            },
        ),
    ]
}

fn unless_zero(number: u64, one: &str, many: &str) -> String {
    if number == 0 { String::new() } else { counted(number, one, many) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sent(fields: &[(&str, &str)]) -> Result<PolicyChange, Mistake> {
        let usual = [("timeout", "60"), ("remember", "0")];
        read(&Changes::all(&FormData::of(fields.iter().copied().chain(usual))))
    }

    #[test]
    fn choices_become_the_words_of_the_api() {
        let policy = sent(&[
            ("first_factor", "corp"),
            ("next_source", "local"),
            ("demand", "some"),
            ("factors", "call"),
            ("factors", "app"),
            ("unenrolled", "grace"),
            ("grace_ends", "2027-02-01"),
            ("disabled", "yes"),
        ]);
        let policy = policy.expect("a policy");
        assert_eq!(policy.first_factor, Some("corp,local".into()));
        assert_eq!(policy.second_factor, Some("call,app".into()));
        assert_eq!(policy.exempt, Some("disabled,unenrolled:2027-02-01".into()));
        assert_eq!(policy.timeout_ms, Some(60_000));
    }

    #[test]
    fn a_half_made_choice_is_a_mistake_and_lets_nobody_in() {
        let field = |fields| sent(fields).err().map(|mistake| mistake.field);
        assert_eq!(field(&[("demand", "some")]), Some("factors"));
        assert_eq!(field(&[("demand", "any"), ("unenrolled", "grace")]), Some("grace_ends"));
        // Without script, the fields that do not apply are sent, too.
        let policy = sent(&[("demand", "any"), ("factors", "app"), ("grace_ends", "2027-02-01")]);
        let PolicyChange { second_factor, exempt, .. } = policy.expect("a policy");
        assert_eq!((second_factor, exempt), (Some("any".into()), Some("none".into())));
    }
}
