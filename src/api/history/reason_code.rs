//! Why a sign-in was accepted or denied, as a stable code.
//!
//! Programs and pages match on the code, so that the text beside it can change.

use watchword_core::login::attempt::{Acceptance, Exemption, Reason, Verdict};

use crate::state_word::state_words;

macro_rules! reason_codes {
    (
        accepted { $($acceptance:pat => $accepted:ident = $accepted_code:literal,)+ }
        denied { $($reason:pat => $denied:ident = $denied_code:literal,)+ }
    ) => {
        state_words! {
            /// Why a sign-in was accepted or denied. A code never changes, but a release may add
            /// new ones.
            ReasonCode {
                $(#[doc = concat!("Accepted: `", $accepted_code, "`.")] $accepted = $accepted_code,)+
                $(#[doc = concat!("Denied: `", $denied_code, "`.")] $denied = $denied_code,)+
                /// A code of a later release.
                #[serde(other)]
                Other = "other",
            }
        }

        impl ReasonCode {
            /// Every code that this release sends.
            pub const ALL: &[Self] = &[$(Self::$accepted,)+ $(Self::$denied,)+];
        }

        impl From<Acceptance> for ReasonCode {
            fn from(acceptance: Acceptance) -> Self {
                match acceptance {
                    $($acceptance => Self::$accepted,)+
                }
            }
        }

        impl From<Reason> for ReasonCode {
            fn from(reason: Reason) -> Self {
                match reason {
                    $($reason => Self::$denied,)+
                }
            }
        }
    };
}

reason_codes! {
    accepted {
        Acceptance::Passcode(_) => Passcode = "passcode",
        Acceptance::Approved(_) => PushApproved = "push_approved",
        Acceptance::Called(_) => CallApproved = "call_approved",
        Acceptance::Texted(_) => SmsPasscode = "sms_passcode",
        Acceptance::Replied(_) => SmsApproved = "sms_approved",
        Acceptance::Passkey(_) => Passkey = "passkey",
        Acceptance::PasskeyAlone(_) => Passwordless = "passwordless",
        Acceptance::Recovery(_) => RecoveryCode = "recovery_code",
        Acceptance::Answered(_) => SecurityQuestions = "security_questions",
        Acceptance::Bypass => Bypass = "bypass",
        Acceptance::Invited => Invitation = "invitation",
        Acceptance::NewPin => PinChanged = "pin_changed",
        Acceptance::Burst => SharedApproval = "shared_approval",
        Acceptance::Session => ExistingSession = "existing_session",
        Acceptance::Remembered => RememberedSignIn = "remembered_sign_in",
        Acceptance::Browser => RememberedBrowser = "remembered_browser",
        Acceptance::TrustedNetwork => TrustedNetwork = "trusted_network",
        Acceptance::FirstFactor => PasswordOnly = "password_only",
        Acceptance::UnknownUser => UnknownUserAllowed = "unknown_user_allowed",
        Acceptance::Exempt(Exemption::Disabled) => DisabledUserAllowed = "disabled_user_allowed",
        Acceptance::Exempt(Exemption::Unenrolled) => UnenrolledUserAllowed = "unenrolled_user_allowed",
        Acceptance::Exempt(Exemption::Undelivered) => DeliveryFailureAllowed = "delivery_failure_allowed",
        Acceptance::OldServer => OldServer = "old_server",
    }
    denied {
        Reason::UserUnknown => UnknownUser = "unknown_user",
        Reason::UserNameMalformed => InvalidUsername = "invalid_username",
        Reason::NameShared => AmbiguousUsername = "ambiguous_username",
        Reason::UserDisabled => UserDisabled = "user_disabled",
        Reason::UserBlocked => UserBlocked = "user_blocked",
        Reason::IdentityDiffers => DirectoryUserMismatch = "directory_user_mismatch",
        Reason::EntryUnknown => DirectoryEntryNotFound = "directory_entry_not_found",
        Reason::EntryMismatch => DirectoryEntryMismatch = "directory_entry_mismatch",
        Reason::NotInGroup => NotInGroup = "not_in_group",
        Reason::ClientRemoved => ApplicationRemoved = "application_removed",

        Reason::PasswordLocked => PasswordLockout = "password_lockout",
        Reason::PasswordWrong => WrongPassword = "wrong_password",
        Reason::PasswordMissing => NoPassword = "no_password",
        Reason::PasswordExpired => PasswordExpired = "password_expired",
        Reason::PasswordMustChange => PasswordChangeRequired = "password_change_required",
        Reason::PasswordUncheckable => UnsupportedPasswordProtocol = "unsupported_password_protocol",
        Reason::DirectoryDisabled => DirectoryAccountDisabled = "directory_account_disabled",
        Reason::DirectoryExpired => DirectoryAccountExpired = "directory_account_expired",
        Reason::DirectoryLocked => DirectoryAccountLocked = "directory_account_locked",
        Reason::DirectoryRestricted => DirectoryAccountRestricted = "directory_account_restricted",

        Reason::PasscodeLocked => PasscodeLockout = "passcode_lockout",
        Reason::PasscodeWrong => WrongPasscode = "wrong_passcode",
        Reason::PasscodeOutsideWindow => TokenOutOfSync = "token_out_of_sync",
        Reason::PasscodeUsed => PasscodeReused = "passcode_reused",
        Reason::PasscodeMissing => PasscodeRequired = "passcode_required",
        Reason::NotItsTurn => NextPasscodeRequired = "next_passcode_required",
        Reason::NeedsCluster => UnavailableOffline = "unavailable_offline",
        Reason::CounterFell => SignatureCounterDecreased = "signature_counter_decreased",
        Reason::PinWrong => WrongPin = "wrong_pin",
        Reason::PinExpired => PinChangeRequired = "pin_change_required",
        Reason::AnswerWrong => WrongAnswer = "wrong_answer",
        Reason::DeviceMissing => NotEnrolled = "not_enrolled",
        Reason::FactorNotAllowed => MethodNotAllowed = "method_not_allowed",
        Reason::DeviceRevoked => MethodRevoked = "method_revoked",
        Reason::ChallengeExpired => ChallengeExpired = "challenge_expired",
        Reason::ChallengeAnswered => ChallengeReused = "challenge_reused",
        Reason::ChallengeUnknown => UnknownChallenge = "unknown_challenge",
        Reason::RequestReplayed => RequestReplayed = "request_replayed",

        Reason::Declined => DeniedByUser = "denied_by_user",
        Reason::FraudReported => FraudReported = "fraud_reported",
        Reason::NumberWrong => WrongNumber = "wrong_number",
        Reason::Unanswered => NoResponse = "no_response",
        Reason::TooManyQuestions => TooManyPrompts = "too_many_prompts",
        Reason::Undelivered => DeliveryFailed = "delivery_failed",
        Reason::TextLost => SmsUndelivered = "sms_undelivered",
        Reason::PhoneBusy => CallBusy = "call_busy",
        Reason::PhoneUnanswered => CallUnanswered = "call_unanswered",
        Reason::PhoneMachine => CallVoicemail = "call_voicemail",
        Reason::PhoneHungUp => CallHungUp = "call_hung_up",
        Reason::PhoneSilent => CallNoInput = "call_no_input",
        Reason::PhoneWrongKeys => CallWrongInput = "call_wrong_input",
        Reason::Abandoned => ApprovedTooLate = "approved_too_late",
        Reason::Superseded => Superseded = "superseded",
        Reason::Cancelled => Cancelled = "cancelled",
    }
}

impl ReasonCode {
    /// Whether the user was locked out, so that nothing they typed was checked.
    pub fn is_lockout(self) -> bool {
        matches!(self, Self::PasswordLockout | Self::PasscodeLockout)
    }
}

impl From<Verdict> for ReasonCode {
    fn from(verdict: Verdict) -> Self {
        match verdict {
            Verdict::Accepted(acceptance) => acceptance.into(),
            Verdict::Refused(reason) => reason.into(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_code_of_a_later_release_does_not_break_the_answer() {
        let read: Vec<ReasonCode> =
            serde_json::from_str(r#"["wrong_pin", "of_the_future"]"#).expect("two codes");
        assert_eq!(read, [ReasonCode::WrongPin, ReasonCode::Other]);
    }

    /// Customers' rules depend on the codes, so a changed one must not go unnoticed.
    #[test]
    fn the_manual_lists_every_code() {
        let manual = include_str!("../../../docs/troubleshooting.md");
        let is_missing = |code: &&ReasonCode| !manual.contains(&format!("`{code}`"));
        let missing: Vec<_> = ReasonCode::ALL.iter().filter(is_missing).collect();
        assert!(missing.is_empty(), "{missing:?}");
    }
}
