//! The security check: every way in without a second factor, and what to tighten.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::Advice;
use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Items, Json};

/// The period whose sign-ins the check counts, in days. Today is one of them.
pub const SECURITY_CHECK_DAYS: u64 = 30;

operations! {
    tag: "Reports";
    service: Overall;

    /// List every way to sign in without MFA, and recommend stricter settings.
    CheckSecurity: GET "/security-check" {
        audience: Needs(SeeClients),
        answer: Json<SecurityReport>,
    }

    /// List the secrets that were not replaced since a restore with a new identity.
    ListExposedSecrets: GET "/security-check/exposed-secrets" {
        audience: Needs(SeeClients),
        also: SeeUsers & SeeSettings & SeeDirectories & SeeProviders & SeeNodes,
        answer: Items<ExposedSecret>,
    }
}

/// A secret that the intruder on a compromised host may know.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ExposedSecret {
    /// Its kind, such as `application_secret`.
    pub kind: ExposedSecretKind,
    /// The user, application, directory, provider or setting that has it. Empty for the cluster's own keys,
    /// and for a token in stock.
    pub holder: String,
    /// What tells it from others of that holder, such as a serial number or the ID of an API key.
    pub detail: String,
}

/// The result of the security check, as far as the caller may see it.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SecurityReport {
    /// When the check ran.
    pub time: String,
    /// From when sign-ins are counted: 30 days back, or as far as the sign-in log is kept.
    pub since: String,
    /// Whether this node has read the logs. Until then, counts and authors may be absent.
    pub is_complete: bool,
    /// Whether the caller's roles hide users, sign-ins, changes or checks.
    pub is_limited: bool,
    /// The allowed sign-ins with MFA, of all allowed sign-ins. Absent: not known, or not permitted.
    pub mfa_sign_ins: Option<Proportion>,
    /// The enabled users with a passkey, of all enabled users. Absent: not permitted.
    pub passkey_users: Option<Proportion>,
    /// The ways in without MFA.
    pub exceptions: Vec<MfaException>,
    /// The sign-ins without MFA whose exception has since been used up, has expired or was removed.
    pub ended_exception_uses: Option<u64>,
    /// The checks that have failed, the most severe first.
    pub recommendations: Vec<SecurityRecommendation>,
    /// The checks that have passed.
    pub passed: Vec<SecurityCheckCode>,
}

/// A part of a whole.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Proportion {
    /// The part.
    pub count: u64,
    /// The whole.
    pub total: u64,
}

/// One way to sign in without MFA.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct MfaException {
    /// Its kind, such as `trusted_network`.
    pub kind: MfaExceptionKind,
    /// The group of a `group_override`, the network of a `trusted_network`, or the name of a `service_account`.
    pub subject: Option<String>,
    /// The application. Absent: all that use `policy`, or else all.
    pub application: Option<String>,
    /// The shared policy that has the exception.
    pub policy: Option<String>,
    /// The user, if it applies to only one.
    pub username: Option<String>,
    /// How many users it applies to. Absent: it is not about users, or the caller may see none.
    pub users: Option<u64>,
    /// How many sign-ins have used it in the period. Absent: not known, or not permitted.
    pub uses: Option<u64>,
    /// What is known about who set it: `recorded`, `default`, `before_log` or `unavailable`.
    pub provenance: Provenance,
    /// Who set it.
    pub set_by: Option<String>,
    /// When it was set.
    pub set_at: Option<String>,
    /// When it expires. Absent: never.
    pub expires: Option<String>,
}

/// A check that has failed.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SecurityRecommendation {
    /// The check. A code never changes, but a release may add new ones.
    pub code: SecurityCheckCode,
    /// `high`, `medium` or `low`.
    pub severity: SecuritySeverity,
    /// What was found, for people.
    pub finding: String,
    /// Why it matters, and the next step. If several records are affected, the step is for the first.
    pub advice: Advice,
}

state_words! {
    /// The kind of a way in without MFA.
    MfaExceptionKind {
        /// The policy requires no second factor.
        PasswordOnly = "password_only",
        /// It requires none of a group.
        GroupOverride = "group_override",
        /// It trusts a network.
        TrustedNetwork = "trusted_network",
        /// It allows usernames that Watchword does not know.
        UnknownUsers = "unknown_users",
        /// It exempts disabled users.
        DisabledUsers = "disabled_users",
        /// It exempts users who have never had a method.
        UnenrolledUsers = "unenrolled_users",
        /// It exempts users if their SMS or call cannot be sent.
        Undelivered = "undelivered",
        /// It remembers sign-ins.
        RememberedSignIn = "remembered_sign_in",
        /// It remembers browsers.
        RememberedBrowser = "remembered_browser",
        /// The legacy MFA server decides.
        LegacyServer = "legacy_server",
        /// Further LDAP binds share one approval.
        SharedApproval = "shared_approval",
        /// An LDAP application searches with this account.
        ServiceAccount = "service_account",
        /// A user is exempt.
        ExemptUser = "exempt_user",
        /// A user has a one-time bypass.
        Bypass = "bypass",
        /// A user has a temporary access pass.
        AccessPass = "access_pass",
        /// Users have open invitations.
        Invitations = "invitations",
        /// Users can grant themselves a bypass in the portal.
        SelfServiceBypass = "self_service_bypass",
    }

    /// The kind of an exposed secret. The most urgent comes first.
    #[derive(PartialOrd, Ord)]
    ExposedSecretKind {
        /// The password of a directory's service account, or its shared secret.
        DirectorySecret = "directory_secret",
        /// An API key or SCIM token.
        ApiKey = "api_key",
        /// A RADIUS shared secret or an OpenID Connect client secret, or the previous one while it is valid.
        ApplicationSecret = "application_secret",
        /// The private key of the HTTPS certificate.
        HttpsKey = "https_key",
        /// The private key of the EAP certificate.
        EapKey = "eap_key",
        /// The keys of the ACME account and of its orders.
        AcmeKey = "acme_key",
        /// A key that signs for web applications.
        SigningKey = "signing_key",
        /// The recovery key.
        RecoveryKey = "recovery_key",
        /// The password or key of a provider.
        ProviderSecret = "provider_secret",
        /// A URL in the settings.
        SecretUrl = "secret_url",
        /// The key of a TOTP or HOTP token.
        TokenKey = "token_key",
        /// The key of the passcodes that the Watchword app shows.
        AppPasscodes = "app_passcodes",
        /// The hash of a local password.
        Password = "password",
        /// The hash of a PIN.
        Pin = "pin",
        /// The hashes of the answers to security questions.
        SecurityAnswers = "security_answers",
    }

    /// What is known about who set an exception.
    Provenance {
        /// The audit log has the change.
        Recorded = "recorded",
        /// Every new cluster has it.
        Default = "default",
        /// It is older than the audit log.
        BeforeLog = "before_log",
        /// The caller may not see the change, or the node has not read the log yet.
        Unavailable = "unavailable",
    }

    /// How urgent a recommendation is.
    #[derive(PartialOrd, Ord)]
    SecuritySeverity {
        /// It weakens MFA for many users, or for administrators.
        High = "high",
        /// It leaves a known attack open, or auditors commonly require it.
        Medium = "medium",
        /// It is worth a review.
        Low = "low",
    }

    /// One check.
    SecurityCheckCode {
        /// Administrators can sign in with a method that can be phished.
        PhishableAdministrators = "phishable_administrators",
        /// There are fewer than two owners.
        SingleOwner = "single_owner",
        /// Console sessions have no idle timeout.
        NoIdleTimeout = "no_idle_timeout",
        /// Caller verification is optional.
        CallerUnverified = "caller_unverified",
        /// Invitations work without the password.
        InvitationWithoutPassword = "invitation_without_password",
        /// Inactive users stay enabled.
        InactiveUsers = "inactive_users",
        /// Several tokens have one secret key.
        SharedTokenKeys = "shared_token_keys",
        /// Secrets from before a host was compromised still work.
        ExposedSecrets = "exposed_secrets",
        /// Wrong passwords lock nobody out.
        NoPasswordLockout = "no_password_lockout",
        /// Wrong passcodes lock nobody out.
        NoPasscodeLockout = "no_passcode_lockout",
        /// Password sprays are not throttled.
        NoThrottle = "no_throttle",
        /// The guess budget is above its default.
        RaisedGuessBudget = "raised_guess_budget",
        /// New passkeys have no waiting time.
        NoPasskeyWait = "no_passkey_wait",
        /// Users are not told when somebody else changes their methods.
        NoChangeNotices = "no_change_notices",
        /// Weak PINs are allowed.
        WeakPins = "weak_pins",
        /// Nobody receives alerts.
        NoAlertRecipients = "no_alert_recipients",
        /// No backups are scheduled.
        NoBackupSchedule = "no_backup_schedule",
        /// The audit log does not cover a year.
        ShortAuditRetention = "short_audit_retention",
        /// Several users have the same phone number.
        SharedPhoneNumbers = "shared_phone_numbers",
        /// A trusted network is very wide.
        WideTrustedNetwork = "wide_trusted_network",
        /// An exception could expire, and does not.
        PermanentExceptions = "permanent_exceptions",
        /// An exception was not used in the period.
        UnusedExceptions = "unused_exceptions",
        /// A password is enough to enrol the first method.
        PasswordEnrolment = "password_enrolment",
        /// A RADIUS application does not require Message-Authenticator.
        UnsignedRadius = "unsigned_radius",
        /// A RADIUS application sends no user address.
        NoUserAddress = "no_user_address",
        /// An application allows push notifications without number matching.
        NoNumberMatching = "no_number_matching",
        /// An application allows security questions.
        SecurityQuestions = "security_questions",
        /// An LDAP application accepts passwords without TLS.
        LdapWithoutTls = "ldap_without_tls",
        /// A directory's outage plan starts without an administrator.
        AutomaticOutagePlan = "automatic_outage_plan",
    }
}
