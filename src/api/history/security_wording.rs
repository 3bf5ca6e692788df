//! The words of the security check, which the console and the command line share.

use crate::{
    ExposedSecretKind, MfaException, MfaExceptionKind, Proportion, Provenance, SecurityCheckCode,
    SecurityReport,
};

/// One row of the export for auditors. A spreadsheet has one table, so all parts of the report share its columns.
#[derive(Clone, Debug, Default)]
pub struct SecurityRow {
    /// `summary`, `exception`, `passed`, or the severity of a recommendation.
    pub record: &'static str,
    /// The kind of the exception, or the code of the check.
    pub code: &'static str,
    /// The same for people.
    pub description: String,
    /// Where an exception applies.
    pub application: String,
    /// To whom.
    pub applies_to: String,
    /// How often an exception was used, or the figure of a summary.
    pub count: Option<u64>,
    /// Who set it.
    pub set_by: String,
    /// When. Empty: not known.
    pub set_at: String,
    /// When it expires. Empty: never.
    pub expires: String,
}

impl SecurityRow {
    /// The headings of the fields, in their order.
    pub const HEADINGS: [&str; 9] = [
        "record",
        "code",
        "description",
        "application",
        "applies_to",
        "count",
        "set_by",
        "set_at",
        "expires",
    ];
}

impl SecurityReport {
    /// What a reader must know if [`Self::is_limited`].
    pub const LIMITED: &str = "This report covers only what your roles allow you to view.";

    /// The whole report, for an export.
    pub fn rows(&self) -> Vec<SecurityRow> {
        let row = |record, code, description: &str| SecurityRow {
            record,
            code,
            description: description.to_owned(),
            ..SecurityRow::default()
        };
        let period = format!("Sign-ins from {} to {}", self.since, self.time);
        let mut rows = vec![row("summary", "period", &period)];
        rows.extend(self.is_limited.then(|| row("summary", "limited", Self::LIMITED)));
        let (sign_ins, users) = (self.mfa_sign_ins, self.passkey_users);
        let figures = [
            ("sign_ins", "Allowed sign-ins", sign_ins.map(|it| it.total)),
            ("mfa_sign_ins", "Sign-ins with MFA", sign_ins.map(|it| it.count)),
            ("ended_exception_uses", "Sign-ins by ended exceptions", self.ended_exception_uses),
            ("users", "Enabled users", users.map(|it| it.total)),
            ("passkey_users", "Users with a passkey", users.map(|it| it.count)),
        ];
        for (code, description, count) in figures {
            rows.push(SecurityRow { count, ..row("summary", code, description) });
        }
        rows.extend(self.exceptions.iter().map(|exception| SecurityRow {
            application: exception.scope(),
            applies_to: exception.applies_to(),
            count: exception.uses,
            set_by: exception.author().to_owned(),
            set_at: exception.set_at.clone().unwrap_or_default(),
            expires: exception.expires.clone().unwrap_or_default(),
            ..row("exception", exception.kind.as_str(), &exception.title())
        }));
        let failed = self.recommendations.iter();
        rows.extend(failed.map(|it| row(it.severity.as_str(), it.code.as_str(), &it.finding)));
        rows.extend(self.passed.iter().map(|code| row("passed", code.as_str(), code.goal())));
        rows
    }
}

impl Proportion {
    /// In percent. It is rounded down, so that 100 % means all.
    pub fn percent(self) -> String {
        match (self.count * 1_000).checked_div(self.total) {
            None => "–".to_owned(),
            Some(tenths) if tenths.is_multiple_of(10) => format!("{} %", tenths / 10),
            Some(tenths) => format!("{}.{} %", tenths / 10, tenths % 10),
        }
    }
}

impl MfaException {
    /// What it is.
    pub fn title(&self) -> String {
        match &self.subject {
            Some(subject) => format!("{} {subject}", self.kind.label()),
            None => self.kind.label().to_owned(),
        }
    }

    /// Where it applies.
    pub fn scope(&self) -> String {
        match (&self.application, &self.policy) {
            (Some(application), _) => application.clone(),
            (None, Some(policy)) => format!("All with policy {policy}"),
            (None, None) => "All".to_owned(),
        }
    }

    /// Whom it applies to. Empty: the caller may not know.
    pub fn applies_to(&self) -> String {
        match (self.kind, &self.username, self.users) {
            (MfaExceptionKind::UnknownUsers, ..) => "Any unknown username".to_owned(),
            (MfaExceptionKind::ServiceAccount, ..) => "1 account".to_owned(),
            (_, Some(username), _) => username.clone(),
            (_, None, Some(1)) => "1 user".to_owned(),
            (_, None, Some(users)) => format!("{users} users"),
            (_, None, None) => String::new(),
        }
    }

    /// Who set it, or why that is not known.
    pub fn author(&self) -> &str {
        self.set_by.as_deref().unwrap_or(match self.provenance {
            Provenance::Default => "Default",
            Provenance::BeforeLog => "Older than the audit log",
            Provenance::Recorded | Provenance::Unavailable => "",
        })
    }
}

impl MfaExceptionKind {
    /// Its name, for people.
    pub fn label(self) -> &'static str {
        match self {
            Self::PasswordOnly => "Password only",
            Self::GroupOverride => "Group override",
            Self::TrustedNetwork => "Trusted network",
            Self::UnknownUsers => "Unknown users",
            Self::DisabledUsers => "Disabled users",
            Self::UnenrolledUsers => "Unenrolled users",
            Self::Undelivered => "SMS and voice outages",
            Self::RememberedSignIn => "Remembered sign-ins",
            Self::RememberedBrowser => "Remembered browsers",
            Self::LegacyServer => "Legacy MFA server",
            Self::SharedApproval => "Approval reuse",
            Self::ServiceAccount => "LDAP service account",
            Self::ExemptUser => "User exemption",
            Self::Bypass => "One-time bypass",
            Self::AccessPass => "Temporary access pass",
            Self::Invitations => "Open invitations",
            Self::SelfServiceBypass => "Self-service bypass",
        }
    }
}

impl SecurityCheckCode {
    /// What holds if the check passes.
    pub fn goal(self) -> &'static str {
        match self {
            Self::PhishableAdministrators => {
                "No administrator has a phishable method for the console"
            }
            Self::SingleOwner => "At least two owners can sign in",
            Self::NoIdleTimeout => "Console sessions have an idle timeout",
            Self::CallerUnverified => "Caller verification is required",
            Self::InvitationWithoutPassword => "Invitations require the password",
            Self::SharedTokenKeys => "Each token has its own key",
            Self::ExposedSecrets => "No secret is marked as exposed",
            Self::InactiveUsers => "Inactive users are disabled",
            Self::NoPasswordLockout => "Password lockout is enabled",
            Self::NoPasscodeLockout => "Passcode lockout is enabled",
            Self::NoThrottle => "Password sprays are throttled",
            Self::RaisedGuessBudget => "The guess budget is not raised",
            Self::NoPasskeyWait => "New passkeys have a waiting time",
            Self::NoChangeNotices => "Users are notified of changes to their methods",
            Self::WeakPins => "Weak PINs are denied",
            Self::AutomaticOutagePlan => "No outage plan starts automatically",
            Self::NoAlertRecipients => "Alerts have recipients",
            Self::NoBackupSchedule => "Backups are scheduled",
            Self::ShortAuditRetention => "The audit log covers at least a year",
            Self::SharedPhoneNumbers => "No phone number belongs to several users",
            Self::WideTrustedNetwork => "No trusted network is very wide",
            Self::PermanentExceptions => "Exceptions have expiry dates",
            Self::UnusedExceptions => "No exception is unused",
            Self::PasswordEnrolment => "Enrolment requires more than a password",
            Self::UnsignedRadius => "RADIUS applications require Message-Authenticator",
            Self::NoUserAddress => "RADIUS applications send the user's IP address",
            Self::NoNumberMatching => "Push notifications use number matching",
            Self::SecurityQuestions => "No application allows security questions",
            Self::LdapWithoutTls => "LDAP applications require TLS",
        }
    }
}

impl ExposedSecretKind {
    /// Its name, and how to replace it.
    pub fn wording(self) -> (&'static str, &'static str) {
        match self {
            Self::DirectorySecret => ("Directory credential", "Change it there, and enter it here"),
            Self::ApiKey => ("API key", "Create a new key, and revoke this one"),
            Self::ApplicationSecret => {
                ("Application secret", "Generate a new secret, and revoke the previous one")
            }
            Self::HttpsKey => ("HTTPS private key", "Replace the certificate, and have it revoked"),
            Self::EapKey => ("EAP private key", "Replace the certificate, and have it revoked"),
            Self::AcmeKey => ("ACME key", "Set up ACME again, which generates new keys"),
            Self::SigningKey => ("Signing key", "Add a new key, and remove this one"),
            Self::RecoveryKey => ("Recovery key", "Replace it with the data encryption key"),
            Self::ProviderSecret => ("Provider credential", "Change it there, and enter it here"),
            Self::SecretUrl => ("URL in a setting", "Create a new URL, and enter it here"),
            Self::TokenKey => ("Token key", "Remove the method, and enrol a new one"),
            Self::AppPasscodes => ("App passcode key", "Enrol the app again"),
            Self::Password => ("Local password", "Reset the password"),
            Self::Pin => ("PIN", "Reset the PIN"),
            Self::SecurityAnswers => ("Security answers", "Remove the questions"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_share_is_never_rounded_up_to_all() {
        let shares = [(0, 0), (1, 2), (99_999, 100_000), (3, 3)];
        let shown = shares.map(|(count, total)| Proportion { count, total }.percent());
        assert_eq!(shown, ["–", "50 %", "99.9 %", "100 %"]);
    }
}
