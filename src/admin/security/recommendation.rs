//! The checks of a cluster's configuration, each with its severity and its remedy.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use ipnet::IpNet;
use watchword_api::SecuritySeverity::{self, High, Low, Medium};
use watchword_api::{
    Advice, MfaExceptionKind as Kind, Provenance, Remedy, SecurityCheckCode as Code,
    SecurityRecommendation, listed,
};
use watchword_core::access::permission::Permission;
use watchword_core::access::role::OWNER;
use watchword_core::client::{
    CONSOLE, CONSOLE_NAME, Client, ClientKind, PORTAL, PORTAL_NAME, Requirement,
};
use watchword_core::factor::Factor;
use watchword_core::id::{ClientId, UserId};
use watchword_core::login::access::gap::{Exception, Gap};
use watchword_core::login::access::outlook::Outlook;
use watchword_core::login::access::password_source::Accounts;
use watchword_core::login::access::{Origin, Situation};
use watchword_core::login::attempt::{Asker, Verdict};
use watchword_core::login::lockout::admission::Entrance;
use watchword_core::outage::OutageStart;
use watchword_core::settings::{Setting, Value};
use watchword_core::state::State;
use watchword_core::time::DAY_MS;
use watchword_core::user::UserEntry;

use super::Check;
use super::line::Line;
use crate::setup::list::has_alert_recipients;

/// A trusted network with a shorter prefix is more than an office or a campus.
const IPV4_PREFIX_MIN: u8 = 16;
const IPV6_PREFIX_MIN: u8 = 48;
/// PCI DSS 4.0.1, requirement 8.2.6.
const INACTIVE_DAYS: u64 = 90;

/// A check of one numeric setting.
struct SettingCheck {
    code: Code,
    severity: SecuritySeverity,
    key: &'static str,
    fails: fn(u64) -> bool,
    recommended: u64,
    finding: &'static str,
    why: &'static str,
}

const IS_OFF: fn(u64) -> bool = |value| value == 0;
const SETTINGS: &[SettingCheck] = &[
    SettingCheck {
        code: Code::NoPasswordLockout,
        severity: High,
        key: "lockout.password_failures",
        fails: IS_OFF,
        recommended: 10,
        finding: "Password lockout is disabled",
        why: "An attacker can guess a user's password without limit.",
    },
    SettingCheck {
        code: Code::NoPasscodeLockout,
        severity: High,
        key: "lockout.passcode_failures",
        fails: IS_OFF,
        recommended: 10,
        finding: "Passcode lockout is disabled",
        why: "An attacker with the password can try passcodes without a pause.",
    },
    SettingCheck {
        code: Code::RaisedGuessBudget,
        severity: Medium,
        key: "lockout.guess_budget",
        fails: |budget| budget > 100,
        recommended: 100,
        finding: "The guess budget is above its default",
        why: "The chance of guessing a passcode grows with the budget.",
    },
    SettingCheck {
        code: Code::NoThrottle,
        severity: Medium,
        key: "lockout.spray_names",
        fails: IS_OFF,
        recommended: 30,
        finding: "Password sprays are not throttled",
        why: "One IP address can try a password for every username.",
    },
    SettingCheck {
        code: Code::NoPasskeyWait,
        severity: Medium,
        key: "passkey.wait_hours",
        fails: IS_OFF,
        recommended: 24,
        finding: "New passkeys have no waiting time",
        why: "A phished passcode can add a passkey that opens passkey-only applications at once.",
    },
    SettingCheck {
        code: Code::NoIdleTimeout,
        severity: Medium,
        key: "console.idle_minutes",
        fails: IS_OFF,
        recommended: 15,
        finding: "Console sessions have no idle timeout",
        why: "15 minutes is a common audit requirement.",
    },
    SettingCheck {
        code: Code::CallerUnverified,
        severity: Medium,
        key: "recovery.verify_caller",
        fails: IS_OFF,
        recommended: 1,
        finding: "Caller verification is optional",
        why: "A convincing caller can get a bypass or a new method from the help desk.",
    },
    SettingCheck {
        code: Code::InvitationWithoutPassword,
        severity: Medium,
        key: "invitation.needs_password",
        fails: IS_OFF,
        recommended: 2,
        finding: "Invitations can work without the password",
        why: "Anyone who reads the invitation can enrol an app.",
    },
    SettingCheck {
        code: Code::NoChangeNotices,
        severity: Medium,
        key: "notify.changes_by_others",
        fails: IS_OFF,
        recommended: 1,
        finding: "Users are not notified when someone else changes their methods",
        why: "An account takeover through the help desk would go unnoticed.",
    },
    SettingCheck {
        code: Code::WeakPins,
        severity: Low,
        key: "pin.weak",
        fails: |is_allowed| is_allowed == 1,
        recommended: 0,
        finding: "Weak PINs are allowed",
        why: "PINs such as 1234 are the first that a thief tries.",
    },
];

/// The results of the checks that the caller may see.
#[derive(Default)]
pub(super) struct Review {
    /// The most severe comes first.
    pub(super) failed: Vec<SecurityRecommendation>,
    pub(super) passed: Vec<Code>,
    /// Whether the caller's roles hide a check.
    pub(super) is_limited: bool,
}

/// What a check has found.
struct Failure {
    finding: String,
    why: &'static str,
    remedy: Remedy,
}

impl Review {
    /// Runs the checks. Blocks.
    pub(super) fn of(check: &Check, lines: &[Line]) -> Self {
        let (state, mut review) = (&check.state, Self::default());
        if review.is_allowed(check, Permission::SeeAdministrators) {
            review.note(Code::PhishableAdministrators, High, phishable_administrators(check));
            review.note(Code::SingleOwner, Medium, single_owner(state));
        }
        if review.is_allowed(check, Permission::SeeSettings) {
            for setting in SETTINGS {
                review.note(setting.code, setting.severity, setting.run(state));
            }
            review.note(Code::NoAlertRecipients, Medium, no_alert_recipients(state));
            review.note(Code::ShortAuditRetention, Medium, short_audit_retention(state));
        }
        if review.is_allowed(check, Permission::SeeUsers) {
            review.note(Code::SharedPhoneNumbers, Medium, shared_phone_numbers(state));
            review.note(Code::SharedTokenKeys, High, shared_token_keys(state));
            review.note(Code::ExposedSecrets, High, exposed_secrets(state));
            review.note(Code::InactiveUsers, Low, inactive_users(check));
        }
        if review.is_allowed(check, Permission::SeeDirectories) {
            review.note(Code::AutomaticOutagePlan, Low, automatic_outage_plans(state));
        }
        if review.is_allowed(check, Permission::SeeNodes) {
            review.note(Code::NoBackupSchedule, Medium, no_backup_schedule(state));
        }
        review.note(Code::WideTrustedNetwork, High, wide_networks(lines));
        review.note(Code::PermanentExceptions, Medium, permanent_exceptions(lines));
        review.note(Code::PasswordEnrolment, Low, password_enrolment(state, lines));
        review.note(Code::UnsignedRadius, Medium, unsigned_radius(state));
        review.note(Code::SecurityQuestions, Medium, security_questions(state));
        review.note(Code::LdapWithoutTls, Medium, ldap_without_tls(state));
        review.note(Code::NoNumberMatching, Low, no_number_matching(state));
        if review.is_allowed(check, Permission::SeeLogins) {
            review.note(Code::NoUserAddress, Low, no_user_address(state));
            // A shorter log cannot show that nobody needs an exception.
            if review.is_allowed(check, Permission::SeeChanges)
                && check.since() == check.period_start()
            {
                review.note(Code::UnusedExceptions, Low, unused_exceptions(check, lines));
            }
        }
        review.failed.sort_by_key(|failed| failed.severity);
        review
    }

    /// Whether the caller may see the checks that need `permission`. Notes it if not.
    fn is_allowed(&mut self, check: &Check, permission: Permission) -> bool {
        let is_allowed = check.sees_all(permission);
        self.is_limited |= !is_allowed;
        is_allowed
    }

    fn note(&mut self, code: Code, severity: SecuritySeverity, failure: Option<Failure>) {
        match failure {
            Some(Failure { finding, why, remedy }) => {
                let advice = Advice::new(why, remedy);
                self.failed.push(SecurityRecommendation { code, severity, finding, advice });
            }
            None => self.passed.push(code),
        }
    }
}

impl SettingCheck {
    fn run(&self, state: &State) -> Option<Failure> {
        let value = Setting::find(self.key).map(|row| state.settings().value(row));
        let remedy = Remedy::apply_settings([(self.key, self.recommended)]);
        matches!(value, Ok(Value::Integer(value)) if (self.fails)(value)).then(|| Failure {
            finding: self.finding.to_owned(),
            why: self.why,
            remedy,
        })
    }
}

fn phishable_administrators(Check { state, now, .. }: &Check) -> Option<Failure> {
    let origin = Origin { entrance: Entrance::Proven, ..Origin::signed("") };
    let is_phishable = |id: &UserId| {
        let console = Situation::at(state, CONSOLE, Some(*id), origin, *now);
        // A fake page can ask for a recovery code, too.
        matches!(console.map(|it| it.outlook(&Accounts::new())), Some(Outlook::SecondFactor(choices))
            if choices.usable.iter().any(|factor| *factor != Factor::Passkey))
    };
    let administrators = state.administrators().map(|(id, _)| id).filter(is_phishable);
    let mut names: Vec<_> = administrators.map(|id| state.own_name(id)).collect();
    names.sort_unstable();
    (!names.is_empty()).then(|| Failure {
        finding: format!("Administrators with a phishable method: {}", listed(&names, "and")),
        why: "Give each administrator a passkey, then require one for the console.",
        remedy: Remedy::edit_application(CONSOLE_NAME, &[("second-factor", "passkey")]),
    })
}

fn single_owner(state: &State) -> Option<Failure> {
    (state.owners_who_can_sign_in(state).len() < 2).then(|| Failure {
        finding: "Fewer than two owners can sign in".to_owned(),
        why: "Without a second owner, recovery requires access to a node's host.",
        remedy: Remedy::AddOwner,
    })
}

fn no_alert_recipients(state: &State) -> Option<Failure> {
    let has_address = !state.settings().alert_mail().is_empty();
    (!has_alert_recipients(state)).then(|| Failure {
        finding: "Nobody receives alerts".to_owned(),
        why: "Attacks, fraud reports and outages are visible only in the console.",
        remedy: if has_address {
            Remedy::AddSmtpServer
        } else {
            Remedy::edit_setting("alert.mail")
        },
    })
}

fn automatic_outage_plans(state: &State) -> Option<Failure> {
    let automatic = state.outage_plans().filter(|(_, plan)| plan.start == OutageStart::Automatic);
    let directories = automatic.filter_map(|(id, _)| state.directory(id));
    let mut names: Vec<&str> = directories.map(|directory| &*directory.name).collect();
    names.sort_unstable();
    let directory = (*names.first()?).to_owned();
    Some(Failure {
        finding: format!("The outage plan starts automatically for {}", listed(&names, "and")),
        why: "Anyone who can cut off the directory starts an emergency, in which Watchword cannot see \
              that an account was disabled there.",
        remedy: Remedy::ReviewOutagePlan { directory },
    })
}

fn short_audit_retention(state: &State) -> Option<Failure> {
    let days = state.configured_retention().audit_days;
    (days < 365).then(|| Failure {
        finding: format!(
            "The audit log is kept for only {days} day{}",
            if days == 1 { "" } else { "s" }
        ),
        why: "Twelve months is a common audit requirement.",
        remedy: Remedy::apply_settings([("audit.days", 400)]),
    })
}

/// Extensions tell the users of one switchboard apart.
fn shared_phone_numbers(state: &State) -> Option<Failure> {
    let mut users = BTreeMap::<_, BTreeSet<UserId>>::new();
    for (_, device) in state.devices() {
        let user = device.user.filter(|id| state.user(*id).is_some_and(|user| user.enabled));
        if let Some((phone, user)) = device.phone().zip(user) {
            users.entry((&phone.number, &phone.extension)).or_default().insert(user);
        }
    }
    users.retain(|_, users| users.len() > 1);
    let (&(first, _), _) = users.first_key_value()?;
    let numbers =
        users.iter().map(|((number, _), users)| format!("{number} ({} users)", users.len()));
    Some(Failure {
        finding: format!("Phone numbers that belong to several users: {}", listed(numbers, "and")),
        why: "Whoever has the phone has the second factor of all these users.",
        remedy: Remedy::FindUsers { search: first.to_string() },
    })
}

/// Only earlier releases have accepted a key twice.
fn shared_token_keys(state: &State) -> Option<Failure> {
    let tokens = state.tokens_sharing_keys().into_iter().flatten();
    let users = tokens.filter_map(|id| state.device(id)?.user);
    let names: BTreeSet<_> = users.map(|id| state.own_name(id)).collect();
    let first = names.first()?;
    Some(Failure {
        finding: format!("Users whose token has another token's key: {}", listed(&names, "and")),
        why: "Each passcode works once for each of these tokens. Replace them.",
        remedy: Remedy::FindUsers { search: first.to_string() },
    })
}

fn exposed_secrets(state: &State) -> Option<Failure> {
    let count = super::exposed::list(state).len();
    (count > 0).then(|| Failure {
        finding: format!("Secrets from before a host was compromised: {count}"),
        why: "The intruder may know them, and they work until you replace or remove them.",
        remedy: Remedy::ListExposedSecrets,
    })
}

fn inactive_users(Check { state, now, .. }: &Check) -> Option<Failure> {
    let is_inactive = |(id, user): &UserEntry| {
        user.enabled
            && now.ms_since(state.idle_since((*id, user))) >= INACTIVE_DAYS * DAY_MS
            && !state.is_inactive((*id, user), *now)
            && state.grants(*id).iter().all(|grant| &*grant.role != OWNER)
    };
    let inactive = state.users_after(None).filter(is_inactive);
    let names: Vec<_> = inactive.map(|(id, _)| state.own_name(id)).collect();
    if names.is_empty() {
        return None;
    }
    // Disabling takes up to a day longer than the setting says.
    let remedy = Remedy::apply_settings([("user.inactive_days", INACTIVE_DAYS - 1)]);
    Some(Failure {
        finding: format!(
            "Enabled users without a sign-in for {INACTIVE_DAYS} days: {}",
            listed(&names, "and")
        ),
        why: "Disabling such accounts is a common audit requirement.",
        remedy,
    })
}

fn no_backup_schedule(state: &State) -> Option<Failure> {
    let is_off = state.backup_schedule().is_none() && !state.awaits_default_backups();
    is_off.then(|| Failure {
        finding: "No backups are scheduled".to_owned(),
        why: "If all nodes are lost, all users must enrol again.",
        remedy: Remedy::ScheduleBackups,
    })
}

fn wide_networks(lines: &[Line]) -> Option<Failure> {
    let wide = lines.iter().filter(|line| match line.gap {
        Gap::Rule(_, Exception::TrustedNetwork(IpNet::V4(it))) => it.prefix_len() < IPV4_PREFIX_MIN,
        Gap::Rule(_, Exception::TrustedNetwork(IpNet::V6(it))) => it.prefix_len() < IPV6_PREFIX_MIN,
        _ => false,
    });
    let why =
        "Any device in a trusted network needs only a password. List only the ranges you control.";
    of_lines(wide, "Very wide trusted networks", why)
}

fn permanent_exceptions(lines: &[Line]) -> Option<Failure> {
    let permanent = lines.iter().filter(|line| is_standing(line) && line.view.expires.is_none());
    let why = "An expiry date forces a regular review.";
    of_lines(permanent, "Exceptions that never expire", why)
}

fn unused_exceptions(check: &Check, lines: &[Line]) -> Option<Failure> {
    let is_old = |line: &Line| {
        line.view.provenance == Provenance::BeforeLog
            || line.set.is_some_and(|set| set < check.since())
    };
    // The exemption for outages is there for a day that should not come.
    let unused = lines.iter().filter(|line| {
        is_standing(line) && line.view.kind != Kind::Undelivered && line.view.uses == Some(0)
    });
    let why = "Remove exceptions that nobody needs.";
    of_lines(unused.filter(|line| is_old(line)), "Exceptions unused for 30 days", why)
}

/// Whether it stays until an administrator removes it or gives it an end. The portal's default has its own check.
fn is_standing(line: &Line) -> bool {
    match &line.gap {
        Gap::Rule(_, Exception::Remembered | Exception::Browser | Exception::Burst) => false,
        Gap::Rule(..) | Gap::ExemptUser(..) => !line.is_default(),
        Gap::LookupAccount(..)
        | Gap::Bypass(_)
        | Gap::AccessPass(_)
        | Gap::Invitations
        | Gap::SelfServiceBypass => false,
    }
}

fn password_enrolment(state: &State, lines: &[Line]) -> Option<Failure> {
    let networks = state.settings().enrolment_networks();
    let is_open = lines.iter().any(|line| line.gap == Gap::Rule(PORTAL, Exception::Unenrolled));
    let (scope, remedy) = if is_open {
        (String::new(), Remedy::edit_application(PORTAL_NAME, &[("exempt", "none")]))
    } else if networks.is_empty() {
        return None;
    } else {
        (format!(" from {networks}"), Remedy::edit_setting("enrolment.networks"))
    };
    Some(Failure {
        finding: format!("A password is enough to enrol the first method{scope}"),
        why: "Anyone who steals the password of an unenrolled user can enrol. Use invitations instead.",
        remedy,
    })
}

fn unsigned_radius(state: &State) -> Option<Failure> {
    let unsigned = state.clients().filter(|(_, client)| {
        client.radius().is_some_and(|it| it.require_message_authenticator != Requirement::Yes)
    });
    let why = "Unsigned requests can be altered in transit (Blast-RADIUS). Check first that the \
               gateway signs its requests.";
    let fix = [("require-message-authenticator", "yes")];
    of_applications(unsigned, "Message-Authenticator is not required", why, &fix)
}

fn security_questions(state: &State) -> Option<Failure> {
    let allowing = state.clients().filter(|(_, client)| allows(client, Factor::Questions));
    let why = "Answers are a second password that others can look up, not a second factor.";
    of_applications(allowing, "Security questions are allowed", why, &[])
}

fn ldap_without_tls(state: &State) -> Option<Failure> {
    let plain = state.clients().filter(|(_, it)| it.ldap().is_some_and(|ldap| !ldap.require_tls));
    let why = "Passwords can cross the network unencrypted.";
    of_applications(plain, "TLS is not required", why, &[("require-tls", "yes")])
}

fn no_number_matching(state: &State) -> Option<Failure> {
    if state.devices().all(|(_, device)| device.factor() != Factor::App) {
        return None;
    }
    let unmatched = state.clients().filter(|(id, client)| {
        let can_prompt = state.front(Asker::Client(*id)).prompts()
            && !matches!(client.kind, ClientKind::PrivacyIdea(_));
        can_prompt && !client.policy.number_matching && allows(client, Factor::App)
    });
    let why = "Users can approve an attacker's sign-in by mistake. The application must be able \
               to display a challenge.";
    of_applications(unmatched, "Number matching is disabled", why, &[("number-matching", "yes")])
}

/// An attempt has the gateway's own address if the request had none of the user.
fn no_user_address(state: &State) -> Option<Failure> {
    let gateways = state.clients().filter_map(|(id, client)| {
        let learnt = state.capabilities_of(id).into_iter().map(|(address, _)| address);
        let all = client.radius()?.addresses.iter().copied().chain(learnt);
        Some((id, all.map(|network| network.addr()).collect()))
    });
    let gateways: BTreeMap<ClientId, Vec<IpAddr>> = gateways.collect();
    let mut has_sent = BTreeMap::<ClientId, bool>::new();
    for (_, attempt) in state.attempts().iter_from(state.attempts().expired()) {
        if let (Asker::Client(id), Verdict::Accepted(_)) = (attempt.asker, attempt.verdict)
            && let Some(own) = gateways.get(&id)
        {
            let is_own = attempt.remote.parse::<IpAddr>().is_ok_and(|it| own.contains(&it));
            *has_sent.entry(id).or_default() |= !is_own && !attempt.remote.is_empty();
        }
    }
    let silent = state.clients().filter(|(id, _)| has_sent.get(id) == Some(&false));
    let why = "Smart lockout and denied networks need it. Configure the gateway to send \
               Calling-Station-Id, or select the attribute that it uses.";
    of_applications(silent, "The user's IP address is not sent", why, &[])
}

/// Whether the client takes `factor` from anybody.
fn allows(Client { policy, .. }: &Client, factor: Factor) -> bool {
    let overrides = policy.second_factor_of.iter().map(|(_, demand)| demand);
    overrides.chain([&policy.second_factor]).any(|demand| demand.allows(factor))
}

/// A failure if there are `lines`. The remedy leads to the record that has the first.
fn of_lines<'a>(
    lines: impl Iterator<Item = &'a Line>,
    finding: &str,
    why: &'static str,
) -> Option<Failure> {
    let views: Vec<_> = lines.map(|line| &line.view).collect();
    let first = views.first()?;
    let remedy = match &first.policy {
        Some(policy) => Remedy::ReviewPolicy { policy: policy.clone() },
        None => Remedy::ReviewApplication { application: first.scope() },
    };
    let names = views.iter().map(|view| match &view.username {
        Some(username) => format!("{} for {username} ({})", view.title(), view.scope()),
        None => format!("{} ({})", view.title(), view.scope()),
    });
    Some(Failure { finding: format!("{finding}: {}", listed(names, "and")), why, remedy })
}

/// A failure if there are `clients`. The remedy gives the first the options of `fix`, or else leads to it.
fn of_applications<'a>(
    clients: impl Iterator<Item = (ClientId, &'a Client)>,
    finding: &str,
    why: &'static str,
    fix: &[(&str, &str)],
) -> Option<Failure> {
    let mut names: Vec<&str> = clients.map(|(_, client)| &*client.name).collect();
    names.sort_unstable();
    let first = *names.first()?;
    let remedy = if fix.is_empty() {
        Remedy::ReviewApplication { application: first.to_owned() }
    } else {
        Remedy::edit_application(first, fix)
    };
    Some(Failure { finding: format!("{finding} for {}", listed(&names, "and")), why, remedy })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_recommended_value_is_valid_and_passes_its_check() {
        for SettingCheck { key, fails, recommended, .. } in SETTINGS {
            assert_eq!(Setting::check(key, &Value::Integer(*recommended)), Ok(()));
            assert!(!fails(*recommended), "{key}");
        }
    }
}
