//! Reads why a domain refuses a user: NTSTATUS codes ([MS-ERREF] section 2.3.1), as name, number or
//! text.
//!
//! Helpers pass on winbind's text. That is a sentence, whose words differ between releases of
//! Samba, or the name of the code if Samba has no sentence for it. An unknown text says nothing
//! about the password.

use watchword_core::login::attempt::Reason;

use super::Answer;

/// What a refusal means.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Refusal {
    /// The answer to the login.
    Login(Answer),
    /// The password is right, but the account may not log on to this node's host.
    Workstation,
    /// The new password is not good enough.
    NewPassword,
}

impl Refusal {
    /// See [`Reply::windows_may_allow`](crate::Reply::windows_may_allow).
    pub(super) fn windows_may_allow(self) -> bool {
        matches!(
            self,
            Self::Workstation
                | Self::Login(Answer::Refused(
                    Reason::PasswordExpired | Reason::PasswordMustChange
                ))
        )
    }
}

/// Whether winbind says that it has found no domain controller: NT_STATUS_NO_LOGON_SERVERS or
/// NT_STATUS_DOMAIN_CONTROLLER_NOT_FOUND.
pub(super) fn lacks_controller(text: &str) -> bool {
    let text = text.to_ascii_lowercase().replace('_', " ");
    ["no logon servers", "0xc000005e", "domain controller not found", "0xc0000233"]
        .iter()
        .any(|part| text.contains(part))
}

const fn refused(reason: Reason) -> Refusal {
    Refusal::Login(Answer::Refused(reason))
}

/// The name and number of each code, its meaning, and parts of Samba's sentences for it.
const KNOWN: &[(&str, &str, Refusal, &[&str])] = &[
    (
        "NT_STATUS_WRONG_PASSWORD",
        "0xc000006a",
        Refusal::Login(Answer::Wrong),
        &["wrong password", "provided as the current password is not correct"],
    ),
    (
        "NT_STATUS_NO_SUCH_USER",
        "0xc0000064",
        Refusal::Login(Answer::Unknown),
        &["no such user", "the specified account does not exist"],
    ),
    (
        "NT_STATUS_ACCOUNT_DISABLED",
        "0xc0000072",
        refused(Reason::DirectoryDisabled),
        &["account disabled", "account is currently disabled"],
    ),
    (
        "NT_STATUS_ACCOUNT_LOCKED_OUT",
        "0xc0000234",
        refused(Reason::DirectoryLocked),
        &["account locked out", "account is currently locked out", "has been automatically locked"],
    ),
    (
        "NT_STATUS_ACCOUNT_EXPIRED",
        "0xc0000193",
        refused(Reason::DirectoryExpired),
        &["account expired", "user account has expired"],
    ),
    (
        "NT_STATUS_PASSWORD_EXPIRED",
        "0xc0000071",
        refused(Reason::PasswordExpired),
        &["password expired", "user account password has expired"],
    ),
    (
        "NT_STATUS_PASSWORD_MUST_CHANGE",
        "0xc0000224",
        refused(Reason::PasswordMustChange),
        &["must change password", "password must be changed before logging on"],
    ),
    (
        "NT_STATUS_INVALID_LOGON_HOURS",
        "0xc000006f",
        refused(Reason::DirectoryRestricted),
        &["invalid logon hours", "account has time restrictions"],
    ),
    (
        "NT_STATUS_INVALID_WORKSTATION",
        "0xc0000070",
        Refusal::Workstation,
        &["invalid workstation", "used to log on from the source workstation"],
    ),
    (
        "NT_STATUS_ACCOUNT_RESTRICTION",
        "0xc000006e",
        refused(Reason::DirectoryRestricted),
        &["account restriction"],
    ),
    (
        "NT_STATUS_PASSWORD_RESTRICTION",
        "0xc000006c",
        Refusal::NewPassword,
        &["password restriction", "some password update rule has been violated"],
    ),
    (
        "NT_STATUS_ILL_FORMED_PASSWORD",
        "0xc000006b",
        Refusal::NewPassword,
        &["ill-formed password", "values that are not allowed in passwords"],
    ),
    (
        "NT_STATUS_LOGON_TYPE_NOT_GRANTED",
        "0xc000015b",
        refused(Reason::DirectoryRestricted),
        &["has requested a type of logon"],
    ),
    (
        "NT_STATUS_TOO_MANY_CONTEXT_IDS",
        "0xc000015a",
        refused(Reason::DirectoryRestricted),
        &["security context accumulated too many"],
    ),
    (
        "NT_STATUS_AUTHENTICATION_FIREWALL_FAILED",
        "0xc0000413",
        refused(Reason::DirectoryRestricted),
        &["protected by an authentication firewall"],
    ),
    (
        "NT_STATUS_NTLM_BLOCKED",
        "0xc0000418",
        refused(Reason::DirectoryRestricted),
        &["ntlm was blocked"],
    ),
    (
        "NT_STATUS_NOLOGON_",
        "0xc0000199",
        refused(Reason::DirectoryRestricted),
        &["account used is a computer account", "trust account. use your global user account"],
    ),
    (
        "NT_STATUS_LOGON_FAILURE",
        "0xc000006d",
        Refusal::Login(Answer::Wrong),
        &["logon failure", "the attempted logon is invalid"],
    ),
];

/// Reads a helper's text. `None`: it says nothing about the user; for example, no controller
/// answers.
pub(super) fn read(text: &str) -> Option<Refusal> {
    let text = text.to_ascii_lowercase();
    let is_told = |(name, number, _, sentences): &&(&str, &str, Refusal, &[&str])| {
        text.contains(&name.to_ascii_lowercase())
            || text.contains(number)
            || sentences.iter().any(|part| text.contains(part))
    };
    KNOWN.iter().find(is_told).map(|(_, _, refusal, _)| *refusal)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_way_of_telling_a_reason_is_understood() {
        for (name, number, refusal, sentences) in KNOWN {
            for text in [name, number].into_iter().chain(*sentences) {
                assert_eq!(read(&format!("(Helper) {text}.")), Some(*refusal), "{text}");
            }
        }
    }

    /// Whole sentences of Samba 4.17.
    #[test]
    fn sentences_of_samba_are_told_apart() {
        for (text, refusal) in [
            (
                "When trying to update a password, this return status indicates that the value provided as the \
                 current password is not correct.",
                Refusal::Login(Answer::Wrong),
            ),
            (
                "The attempted logon is invalid. This is either due to a bad username or authentication information.",
                Refusal::Login(Answer::Wrong),
            ),
            (
                "The user account has been automatically locked because too many invalid logon attempts or password \
                 change attempts have been requested.",
                refused(Reason::DirectoryLocked),
            ),
            ("The user account password has expired.", refused(Reason::PasswordExpired)),
            ("The user account has expired.", refused(Reason::DirectoryExpired)),
            (
                "The authentication failed because NTLM was blocked.",
                refused(Reason::DirectoryRestricted),
            ),
            (
                "Logon failure: The machine you are logging on to is protected by an authentication firewall.",
                refused(Reason::DirectoryRestricted),
            ),
            (
                "The user password must be changed before logging on the first time.",
                refused(Reason::PasswordMustChange),
            ),
            (
                "When trying to update a password, this status indicates that some password update rule has been \
                 violated. For example, the password might not meet length criteria.",
                Refusal::NewPassword,
            ),
        ] {
            assert_eq!(read(text), Some(refusal), "{text}");
        }
        for text in [
            "",
            "No logon servers are currently available to service the logon request.",
            "NT_STATUS_NO_LOGON_SERVERS",
            "Access is denied.",
            "Reading winbind reply failed!",
        ] {
            assert_eq!(read(text), None, "{text}: that says nothing about the password");
        }
    }
}
