//! Explains LDAP results: what the result of a bind says about the user, and what other results say
//! about the request.

use std::fmt;

use ldap3::LdapResult;
use watchword_core::login::attempt::Reason;

use super::password_policy;
use crate::Answer;
use crate::failover::Fault;

/// Result codes of RFC 4511 appendix A.
pub(super) mod code {
    pub(in crate::ldap) const SUCCESS: u32 = 0;
    pub(super) const TIME_LIMIT_EXCEEDED: u32 = 3;
    pub(in crate::ldap) const SIZE_LIMIT_EXCEEDED: u32 = 4;
    pub(super) const AUTH_METHOD_NOT_SUPPORTED: u32 = 7;
    pub(super) const STRONGER_AUTH_REQUIRED: u32 = 8;
    pub(in crate::ldap) const REFERRAL: u32 = 10;
    pub(in crate::ldap) const ADMIN_LIMIT_EXCEEDED: u32 = 11;
    pub(super) const CONFIDENTIALITY_REQUIRED: u32 = 13;
    pub(in crate::ldap) const CONSTRAINT_VIOLATION: u32 = 19;
    pub(in crate::ldap) const NO_SUCH_OBJECT: u32 = 32;
    pub(super) const INVALID_DN_SYNTAX: u32 = 34;
    pub(super) const INAPPROPRIATE_AUTHENTICATION: u32 = 48;
    pub(in crate::ldap) const INVALID_CREDENTIALS: u32 = 49;
    pub(in crate::ldap) const INSUFFICIENT_ACCESS_RIGHTS: u32 = 50;
    pub(in crate::ldap) const BUSY: u32 = 51;
    pub(in crate::ldap) const UNAVAILABLE: u32 = 52;
    pub(super) const UNWILLING_TO_PERFORM: u32 = 53;
    pub(super) const OTHER: u32 = 80;
}

/// Returns what the result of a bind says about the user; `None` if it says nothing.
pub(super) fn answer(result: &LdapResult) -> Option<Answer> {
    let by_policy = password_policy::refusal(&result.ctrls).map(Answer::Refused);
    match result.rc {
        // Until the user has changed such a password, the directory allows nothing else.
        code::SUCCESS => Some(by_policy.unwrap_or(Answer::Right)),
        code::INVALID_CREDENTIALS => match windows_error(&result.text) {
            Some(error) => told(error),
            None => Some(by_policy.unwrap_or(Answer::Wrong)),
        },
        // The entry has no password.
        code::INAPPROPRIATE_AUTHENTICATION => Some(Answer::Wrong),
        code::NO_SUCH_OBJECT | code::INVALID_DN_SYNTAX => Some(Answer::Unknown),
        // Many servers report a locked account in this way (draft-behera-ldap-password-policy
        // section 8.1.2).
        code::CONSTRAINT_VIOLATION => Some(Answer::Refused(Reason::DirectoryLocked)),
        code::INSUFFICIENT_ACCESS_RIGHTS => Some(Answer::Refused(Reason::DirectoryRestricted)),
        code::UNWILLING_TO_PERFORM => unwilling(&result.text),
        _ => None,
    }
}

/// Whether a failed bind proves the password, and a Windows logon may succeed all the same.
///
/// A lockout (775) and an account restriction (52f) do not prove it. Logon hours (530) and a disabled
/// or expired account (533, 701) hold at every computer, and one with cached credentials would miss them.
pub(super) fn windows_may_allow(result: &LdapResult) -> bool {
    // ERROR_INVALID_WORKSTATION, ERROR_PASSWORD_EXPIRED, ERROR_PASSWORD_MUST_CHANGE
    result.rc == code::INVALID_CREDENTIALS
        && matches!(windows_error(&result.text), Some(0x531 | 0x532 | 0x773))
}

/// Why 389 Directory Server and FreeIPA refuse a user, whatever the password. They give the reason
/// only as text.
fn unwilling(text: &str) -> Option<Answer> {
    const TEXTS: [(&str, Reason); 5] = [
        ("inactivated", Reason::DirectoryDisabled),
        ("disabled", Reason::DirectoryDisabled),
        ("locked", Reason::DirectoryLocked),
        ("too many failed", Reason::DirectoryLocked),
        ("expired", Reason::DirectoryExpired),
    ];
    let text = text.to_ascii_lowercase();
    // "Minimum SSF not met": the connection is not protected as the server requires.
    if text.contains("ssf") {
        return None;
    }
    let told = TEXTS.iter().find(|(part, _)| text.contains(part));
    Some(Answer::Refused(told.map_or(Reason::DirectoryRestricted, |(_, reason)| *reason)))
}

/// The Windows error in an Active Directory server's text: `80090308: LdapErr: … data 52e, v4563`.
fn windows_error(text: &str) -> Option<u32> {
    let (_, rest) = text.split_once("LdapErr")?.1.split_once("data ")?;
    let digits = rest.split(|c: char| !c.is_ascii_hexdigit()).next()?;
    u32::from_str_radix(digits, 16).ok()
}

/// Translates a Windows error (winerror.h). `None`: it says nothing about the user; for example,
/// the server could not ask a domain controller (51f).
fn told(error: u32) -> Option<Answer> {
    Some(match error {
        // ERROR_LOGON_FAILURE, ERROR_INVALID_PASSWORD
        0x52e | 0x56 => Answer::Wrong,
        // ERROR_NO_SUCH_USER
        0x525 => Answer::Unknown,
        // ERROR_PASSWORD_EXPIRED
        0x532 => Answer::Refused(Reason::PasswordExpired),
        // ERROR_ACCOUNT_DISABLED
        0x533 => Answer::Refused(Reason::DirectoryDisabled),
        // ERROR_ACCOUNT_EXPIRED
        0x701 => Answer::Refused(Reason::DirectoryExpired),
        // ERROR_PASSWORD_MUST_CHANGE
        0x773 => Answer::Refused(Reason::PasswordMustChange),
        // ERROR_ACCOUNT_LOCKED_OUT
        0x775 => Answer::Refused(Reason::DirectoryLocked),
        _ if SERVER_ERRORS.contains(&error) => return None,
        // Every controller would reject the account, so silence would only make a RADIUS client
        // take us for down. Examples: logon hours (530), workstations (531), too many groups (568),
        // an authentication firewall (78f), blocked NTLM (791). The password may be right or wrong.
        _ => Answer::Refused(Reason::DirectoryRestricted),
    })
}

/// The Windows errors of a server that cannot check a password now, while another one may.
const SERVER_ERRORS: &[u32] = &[
    0x8,         // ERROR_NOT_ENOUGH_MEMORY
    0xe,         // ERROR_OUTOFMEMORY
    0x51f,       // ERROR_NO_LOGON_SERVERS
    0x548,       // ERROR_INVALID_SERVER_STATE
    0x549,       // ERROR_INVALID_DOMAIN_STATE
    0x54b,       // ERROR_NO_SUCH_DOMAIN
    0x54f,       // ERROR_INTERNAL_ERROR
    0x576,       // ERROR_TIME_SKEW
    0x5aa,       // ERROR_NO_SYSTEM_RESOURCES
    0x6ba,       // RPC_S_SERVER_UNAVAILABLE
    0x6bb,       // RPC_S_SERVER_TOO_BUSY
    0x6fa,       // ERROR_NO_TRUST_LSA_SECRET
    0x6fb,       // ERROR_NO_TRUST_SAM_ACCOUNT
    0x6fc,       // ERROR_TRUSTED_DOMAIN_FAILURE
    0x6fd,       // ERROR_TRUSTED_RELATIONSHIP_FAILURE
    0x6fe,       // ERROR_TRUST_FAILURE
    0x700,       // ERROR_NETLOGON_NOT_STARTED
    0x774,       // ERROR_DOMAIN_CONTROLLER_NOT_FOUND
    0x200e,      // ERROR_DS_BUSY
    0x200f,      // ERROR_DS_UNAVAILABLE
    0x8009_0304, // SEC_E_INTERNAL_ERROR
    0x8009_0311, // SEC_E_NO_AUTHENTICATING_AUTHORITY
];

/// Whether a search has failed because its base is no name of an entry at this server. Active
/// Directory reports a name outside its domain as an operations error, ERROR_DS_MISSING_SUPREF.
pub(super) fn is_bad_name(result: &LdapResult) -> bool {
    matches!(result.rc, code::REFERRAL | code::INVALID_DN_SYNTAX | code::UNWILLING_TO_PERFORM)
        || result.text.starts_with("000020D6")
}

/// The cause of a result that does not answer the request.
pub(super) fn fault(result: &LdapResult) -> Fault {
    match result.rc {
        // The server refuses requests of this kind for all users.
        code::AUTH_METHOD_NOT_SUPPORTED
        | code::STRONGER_AUTH_REQUIRED
        | code::CONFIDENTIALITY_REQUIRED
        | code::UNWILLING_TO_PERFORM => Fault::Lasting,
        // All others may concern a single user, whose part of the directory may be on another
        // server or out of order.
        _ => Fault::Request,
    }
}

/// Whether a server that has failed with `result` is out of order, and says nothing about the settings.
pub(super) fn is_outage(result: &LdapResult) -> bool {
    match result.rc {
        code::TIME_LIMIT_EXCEEDED | code::BUSY | code::UNAVAILABLE | code::OTHER => true,
        code::INVALID_CREDENTIALS => answer(result).is_none(),
        _ => false,
    }
}

/// A result in plain words.
pub(super) struct ResultText<'a>(pub(super) &'a LdapResult);

impl fmt::Display for ResultText<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let LdapResult { rc, text, .. } = self.0;
        match *rc {
            code::TIME_LIMIT_EXCEEDED => f.write_str("the search exceeded the time limit"),
            code::SIZE_LIMIT_EXCEEDED | code::ADMIN_LIMIT_EXCEEDED => {
                f.write_str("the search exceeded the size limit")
            }
            code::AUTH_METHOD_NOT_SUPPORTED => {
                f.write_str("the server does not support password authentication")
            }
            code::STRONGER_AUTH_REQUIRED | code::CONFIDENTIALITY_REQUIRED => f.write_str(
                "the server requires TLS for password authentication; install a certificate \
                     on the server, and connect with TLS",
            ),
            code::INVALID_CREDENTIALS => match answer(self.0) {
                Some(Answer::Refused(reason)) => write!(f, "{reason}"),
                Some(_) => f.write_str("the username or password is incorrect"),
                None => f.write_str("the server cannot verify passwords at the moment"),
            },
            code::NO_SUCH_OBJECT => {
                f.write_str("the base DN or entry was not found, or is not visible")
            }
            code::INSUFFICIENT_ACCESS_RIGHTS => {
                f.write_str("the account has insufficient access rights")
            }
            code::BUSY => f.write_str("the server is busy"),
            code::UNAVAILABLE => f.write_str("the server is temporarily unavailable"),
            other => write!(f, "LDAP result code {other}"),
        }?;
        let text = text.trim_matches(|c: char| c.is_whitespace() || c == '\0');
        if text.is_empty() { Ok(()) } else { write!(f, " ({text:?})") }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn result(rc: u32, text: &str) -> LdapResult {
        let (matched, text) = (String::new(), text.to_owned());
        LdapResult { rc, matched, text, refs: Vec::new(), ctrls: Vec::new() }
    }

    fn said(rc: u32, text: &str) -> Option<Answer> {
        answer(&result(rc, text))
    }

    #[test]
    fn active_directory_tells_why() {
        let windows = |data: &str| {
            said(
                49,
                &format!(
                    "80090308: LdapErr: DSID-0C0903A9, comment: AcceptSecurityContext error, data {data}, v1db1"
                ),
            )
        };
        assert_eq!(said(0, ""), Some(Answer::Right));
        assert_eq!(said(49, ""), Some(Answer::Wrong));
        assert_eq!(said(49, "no such data base"), Some(Answer::Wrong));
        assert_eq!(windows("52e"), Some(Answer::Wrong));
        assert_eq!(windows("525"), Some(Answer::Unknown));
        for restricted in ["52f", "530", "531", "564", "568", "569", "78f", "791", "5", "abcd"] {
            let refused = Answer::Refused(Reason::DirectoryRestricted);
            assert_eq!(windows(restricted), Some(refused), "{restricted}");
        }
        assert_eq!(windows("533"), Some(Answer::Refused(Reason::DirectoryDisabled)));
        assert_eq!(windows("773"), Some(Answer::Refused(Reason::PasswordMustChange)));
        assert_eq!(windows("775"), Some(Answer::Refused(Reason::DirectoryLocked)));
        assert_eq!(windows("51f"), None, "no domain controller could be asked");
        assert_eq!(windows("700"), None, "Netlogon has not started on this controller");
    }

    #[test]
    fn only_a_proven_password_is_left_to_windows() {
        let is_left = |data: &&str| {
            windows_may_allow(&result(49, &format!("80090308: LdapErr: DSID-0, data {data}, v1")))
        };
        let all = ["525", "52e", "52f", "530", "531", "532", "533", "568", "701", "773", "775"];
        assert_eq!(Vec::from_iter(all.into_iter().filter(is_left)), ["531", "532", "773"]);
    }

    /// The texts of 389-ds-base and of FreeIPA's plug-ins for it.
    #[test]
    fn a_server_that_is_unwilling_speaks_of_the_user() {
        for (text, reason) in [
            ("Account inactivated. Contact system administrator.", Reason::DirectoryDisabled),
            ("Entry permanently locked.\n", Reason::DirectoryLocked),
            ("Too many failed logins.\n", Reason::DirectoryLocked),
            ("Account (Kerberos principal) is expired", Reason::DirectoryExpired),
            ("", Reason::DirectoryRestricted),
        ] {
            assert_eq!(said(53, text), Some(Answer::Refused(reason)), "{text:?}");
        }
        assert_eq!(said(50, ""), Some(Answer::Refused(Reason::DirectoryRestricted)));
        assert_eq!(said(53, "Minimum SSF not met."), None);
        assert_eq!(fault(&result(53, "Minimum SSF not met.")), Fault::Lasting);
    }

    #[test]
    fn a_domain_that_requires_signing_needs_a_certificate() {
        let text = ResultText(&result(8, "00002028: LdapErr")).to_string();
        assert!(text.contains("install a certificate"), "{text}");
    }

    #[test]
    fn what_one_user_may_cause_is_not_blamed_on_the_server() {
        for rc in [1, 3, 4, 11, 51, 52, 80] {
            assert_eq!((said(rc, ""), fault(&result(rc, ""))), (None, Fault::Request), "{rc}");
        }
        assert_eq!(ResultText(&result(51, "")).to_string(), "the server is busy");
        assert_eq!(ResultText(&result(80, "no\n")).to_string(), "LDAP result code 80 (\"no\")");
    }
}
