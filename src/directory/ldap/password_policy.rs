//! Reads what a directory's password policy says about a bind or a new password
//! (draft-behera-ldap-password-policy-10 section 6).
//!
//! OpenLDAP says that an account is locked, or that a password has expired or was reset, only if
//! the client asks for it.

use std::time::Duration;

use ldap3::controls::{Control, RawControl};
use watchword_base::ber::{BerReader, tag};
use watchword_core::login::attempt::Reason;

use crate::NewPasswordError;

const PASSWORD_POLICY: &str = "1.3.6.1.4.1.42.2.27.8.5.1";
/// The tag of the warning `timeBeforeExpiration`.
const SECONDS_LEFT: u8 = 0x80;
/// The tag of the warning `graceAuthNsRemaining`.
const GRACE_LOGINS: u8 = 0x81;

/// The control that asks for it. Servers that do not know the control ignore it.
pub(super) fn request() -> RawControl {
    RawControl { ctype: PASSWORD_POLICY.to_owned(), crit: false, val: None }
}

/// Returns why the policy refuses the user, if the controls of an answer say so.
pub(super) fn refusal(controls: &[Control]) -> Option<Reason> {
    match error(controls)? {
        [0] => Some(Reason::PasswordExpired),
        [1] => Some(Reason::DirectoryLocked),
        // An administrator has reset the password, and the user must choose a new one.
        [2] => Some(Reason::PasswordMustChange),
        // The other errors are about new passwords.
        _ => None,
    }
}

/// Returns why the policy refuses a new password, if the controls of an answer say so.
pub(super) fn password_error(controls: &[Control]) -> Option<NewPasswordError> {
    match error(controls)? {
        [5] => Some(NewPasswordError::TooSimple),
        [6] => Some(NewPasswordError::TooShort),
        [7] => Some(NewPasswordError::TooRecent),
        [8] => Some(NewPasswordError::UsedBefore),
        [9] => Some(NewPasswordError::TooLong),
        _ => None,
    }
}

/// Whether a bind has used up one of the logins that an expired password still allows.
pub(super) fn is_grace(controls: &[Control]) -> bool {
    let warning = value(controls).and_then(|mut value| value.inside(tag::POLICY_WARNING));
    warning.is_some_and(|warning| warning.peek() == Some(GRACE_LOGINS))
}

/// How long the password of a successful bind stays valid, if the policy warns of its expiry.
pub(super) fn time_left(controls: &[Control]) -> Option<Duration> {
    if is_grace(controls) {
        return Some(Duration::ZERO);
    }
    let seconds = value(controls)?.inside(tag::POLICY_WARNING)?.number(SECONDS_LEFT)?;
    Some(Duration::from_secs(seconds.into()))
}

fn error(controls: &[Control]) -> Option<&[u8]> {
    let mut value = value(controls)?;
    if value.peek() == Some(tag::POLICY_WARNING) {
        value.take(tag::POLICY_WARNING)?;
    }
    value.take(tag::POLICY_ERROR)
}

fn value(controls: &[Control]) -> Option<BerReader<'_>> {
    let Control(_, raw) = controls.iter().find(|Control(_, raw)| raw.ctype == PASSWORD_POLICY)?;
    BerReader(raw.val.as_deref()?).inside(tag::SEQUENCE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_error_is_read_behind_a_warning_too() {
        let said = |value: Option<&[u8]>| {
            let ctype = PASSWORD_POLICY.to_owned();
            refusal(&[Control(None, RawControl { ctype, crit: false, val: value.map(Into::into) })])
        };
        assert_eq!(said(Some(&[0x30, 3, 0x81, 1, 0])), Some(Reason::PasswordExpired));
        assert_eq!(said(Some(&[0x30, 3, 0x81, 1, 1])), Some(Reason::DirectoryLocked));
        let warned = [0x30, 8, 0xa0, 3, 0x80, 1, 9, 0x81, 1, 2];
        assert_eq!(said(Some(&warned)), Some(Reason::PasswordMustChange));
        for nothing in
            [None, Some(&[][..]), Some(&[0x30, 0]), Some(&[0x30, 5, 0xa0, 3, 0x80, 1, 9])]
        {
            assert_eq!(said(nothing), None, "{nothing:?}");
        }
        assert_eq!(refusal(&[]), None);
    }
}
