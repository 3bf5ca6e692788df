//! Why a sign-in was accepted or denied, as a stable code.
//!
//! Programs and pages match on the code, so that the text beside it can change.

use watchword_core::login::attempt::{Acceptance, Exemption, Reason, Verdict};

use crate::state_word::state_words;

macro_rules! reason_codes {
    (
        accepted {
            $($acceptance:pat => $accepted:ident = $accepted_code:literal: $accepted_label:literal,)+
        }
        $(denied at $stage:ident {
            $($reason:path => $denied:ident = $denied_code:literal: $denied_label:literal,)+
        })+
    ) => {
        state_words! {
            /// Why a sign-in was accepted or denied. A code never changes, but a release may add
            /// new ones.
            #[derive(Hash, PartialOrd, Ord)]
            ReasonCode {
                $(#[doc = $accepted_label] $accepted = $accepted_code,)+
                $($(#[doc = $denied_label] $denied = $denied_code,)+)+
                /// A code of a later release.
                #[serde(other)]
                Other = "other",
            }
        }

        impl ReasonCode {
            /// Every code that this release sends.
            pub const ALL: &[Self] = &[$(Self::$accepted,)+ $($(Self::$denied,)+)+];

            /// What the console and the command line show for it.
            pub fn label(self) -> &'static str {
                match self {
                    $(Self::$accepted => $accepted_label,)+
                    $($(Self::$denied => $denied_label,)+)+
                    Self::Other => "Other",
                }
            }

            /// Why such a sign-in was denied. `None`: it was allowed, or the code is unknown.
            pub fn denial(self) -> Option<Reason> {
                match self {
                    $($(Self::$denied => Some($reason),)+)+
                    $(Self::$accepted)|+ | Self::Other => None,
                }
            }

            /// The step at which such a sign-in has failed. `None`: it was allowed.
            pub fn failed_at(self) -> Option<SignInStage> {
                match self {
                    $(Self::$accepted)|+ => None,
                    $($(Self::$denied)|+ => Some(SignInStage::$stage),)+
                    Self::Other => Some(SignInStage::Request),
                }
            }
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
                    $($($reason => Self::$denied,)+)+
                }
            }
        }
    };
}

reason_codes! {
    accepted {
        Acceptance::Passcode(_) => Passcode = "passcode": "Passcode",
        Acceptance::Approved(_) => PushApproved = "push_approved": "Push approved",
        Acceptance::Called(_) => CallApproved = "call_approved": "Voice call approved",
        Acceptance::Texted(_) => SmsPasscode = "sms_passcode": "SMS passcode",
        Acceptance::Replied(_) => SmsApproved = "sms_approved": "SMS reply approved",
        Acceptance::Passkey(_) => Passkey = "passkey": "Passkey",
        Acceptance::PasskeyAlone(_) => Passwordless = "passwordless": "Passwordless (passkey)",
        Acceptance::Recovery(_) => RecoveryCode = "recovery_code": "Recovery code",
        Acceptance::Answered(_) => SecurityQuestions = "security_questions": "Security questions",
        Acceptance::Bypass => Bypass = "bypass": "One-time bypass",
        Acceptance::Invited => Invitation = "invitation": "Invitation code",
        Acceptance::AccessPass => AccessPass = "access_pass": "Temporary access pass",
        Acceptance::NewPin => PinChanged = "pin_changed": "PIN changed",
        Acceptance::Burst => SharedApproval = "shared_approval": "Approved with a concurrent LDAP bind",
        Acceptance::Session => ExistingSession = "existing_session": "Existing session",
        Acceptance::Remembered => RememberedSignIn = "remembered_sign_in": "Remembered sign-in",
        Acceptance::Browser => RememberedBrowser = "remembered_browser": "Remembered browser",
        Acceptance::TrustedNetwork => TrustedNetwork = "trusted_network": "Trusted network",
        Acceptance::FirstFactor => PasswordOnly = "password_only": "Password only (allowed by policy)",
        Acceptance::UnknownUser => UnknownUserAllowed = "unknown_user_allowed": "Unknown user (allowed by policy)",
        Acceptance::Exempt(Exemption::Disabled) => DisabledUserAllowed = "disabled_user_allowed": "Disabled user (allowed by policy)",
        Acceptance::Exempt(Exemption::User) => UserExempt = "user_exempt": "Password only (user exemption)",
        Acceptance::Exempt(Exemption::Unenrolled) => UnenrolledUserAllowed = "unenrolled_user_allowed": "Unenrolled user (allowed by policy)",
        Acceptance::Exempt(Exemption::Undelivered) => DeliveryFailureAllowed = "delivery_failure_allowed": "Delivery failed (allowed by policy)",
        Acceptance::OldServer => OldServer = "old_server": "Allowed by legacy MFA server",
    }
    denied at Lookup {
        Reason::UserUnknown => UnknownUser = "unknown_user": "User not found",
        Reason::UserNameMalformed => InvalidUsername = "invalid_username": "Invalid username",
        Reason::DomainUnknown => UnknownDomain = "unknown_domain": "Unknown domain",
        Reason::NameShared => AmbiguousUsername = "ambiguous_username": "Ambiguous username",
        Reason::EntryUnknown => DirectoryEntryNotFound = "directory_entry_not_found": "Directory entry not found",
        Reason::EntryMismatch => DirectoryEntryMismatch = "directory_entry_mismatch": "Directory entry does not match user",
    }
    denied at Account {
        Reason::UserDisabled => UserDisabled = "user_disabled": "User disabled",
        Reason::UserBlocked => UserBlocked = "user_blocked": "User blocked",
        Reason::Inactive => Inactive = "user_inactive": "Disabled for inactivity",
        Reason::AwaitingSync => AwaitingSync = "awaiting_sync": "Waiting for sync after a restore",
        Reason::PasswordLocked => PasswordLockout = "password_lockout": "Locked out (incorrect passwords)",
        Reason::PasscodeLocked => PasscodeLockout = "passcode_lockout": "Locked out (failed MFA attempts)",
    }
    denied at Primary {
        Reason::IdentityDiffers => DirectoryUserMismatch = "directory_user_mismatch": "Directory user mismatch",
        Reason::PasswordWrong => WrongPassword = "wrong_password": "Incorrect password",
        Reason::PasswordMissing => NoPassword = "no_password": "No password for this application",
        Reason::NotInDirectory => NotInDirectory = "not_in_directory": "Not found in the application's directories",
        Reason::PasswordExpired => PasswordExpired = "password_expired": "Password expired",
        Reason::PasswordMustChange => PasswordChangeRequired = "password_change_required": "Password change required",
        Reason::PasswordUncheckable => UnsupportedPasswordProtocol = "unsupported_password_protocol": "Unsupported authentication protocol",
        Reason::DirectoryDisabled => DirectoryAccountDisabled = "directory_account_disabled": "Directory account disabled",
        Reason::DirectoryExpired => DirectoryAccountExpired = "directory_account_expired": "Directory account expired",
        Reason::DirectoryLocked => DirectoryAccountLocked = "directory_account_locked": "Directory account locked out",
        Reason::DirectoryRestricted => DirectoryAccountRestricted = "directory_account_restricted": "Directory sign-in restriction",
        Reason::DirectoryUnavailable => DirectoryUnavailable = "directory_unavailable": "Directory unavailable",
    }
    denied at Access {
        Reason::NetworkDenied => NetworkDenied = "network_denied": "Denied network",
        Reason::AccountEnded => EndDatePassed = "end_date_passed": "End date passed",
        Reason::NotInGroup => NotInGroup = "not_in_group": "Not in an allowed group",
    }
    denied at SecondFactor {
        Reason::PasscodeWrong => WrongPasscode = "wrong_passcode": "Incorrect passcode",
        Reason::PasscodeOutsideWindow => TokenOutOfSync = "token_out_of_sync": "Token out of sync",
        Reason::PasscodeUsed => PasscodeReused = "passcode_reused": "Passcode already used",
        Reason::PasscodeMissing => PasscodeRequired = "passcode_required": "Passcode required",
        Reason::NotItsTurn => NextPasscodeRequired = "next_passcode_required": "Next passcode required",
        Reason::CounterFell => SignatureCounterDecreased = "signature_counter_decreased": "Security key may be cloned",
        Reason::PasskeySynced => PasskeySynced = "passkey_synced": "Synced passkey not allowed",
        Reason::PinWrong => WrongPin = "wrong_pin": "Incorrect PIN",
        Reason::PinExpired => PinChangeRequired = "pin_change_required": "PIN change required",
        Reason::AnswerWrong => WrongAnswer = "wrong_answer": "Incorrect security answer",
        Reason::GuessBudgetSpent => GuessBudgetSpent = "guess_budget_spent": "Guess budget used up",
        Reason::DeviceMissing => NotEnrolled = "not_enrolled": "Not enrolled",
        Reason::FactorNotAllowed => MethodNotAllowed = "method_not_allowed": "Method not allowed",
        Reason::DeviceRevoked => MethodRevoked = "method_revoked": "Method removed",
        Reason::Declined => DeniedByUser = "denied_by_user": "Denied by user",
        Reason::FraudReported => FraudReported = "fraud_reported": "Fraud reported",
        Reason::NumberWrong => WrongNumber = "wrong_number": "Incorrect number (number matching)",
        Reason::Unanswered => NoResponse = "no_response": "No response",
        Reason::TooManyQuestions => TooManyPrompts = "too_many_prompts": "Too many pending requests",
        Reason::Undelivered => DeliveryFailed = "delivery_failed": "SMS or voice call failed",
        Reason::TextLost => SmsUndelivered = "sms_undelivered": "SMS not delivered",
        Reason::PhoneBusy => CallBusy = "call_busy": "Line busy",
        Reason::PhoneUnanswered => CallUnanswered = "call_unanswered": "Call not answered",
        Reason::PhoneMachine => CallVoicemail = "call_voicemail": "Call went to voicemail",
        Reason::PhoneHungUp => CallHungUp = "call_hung_up": "User hung up",
        Reason::PhoneSilent => CallNoInput = "call_no_input": "No key pressed",
        Reason::PhoneWrongKeys => CallWrongInput = "call_wrong_input": "Call not confirmed",
        Reason::Abandoned => ApprovedTooLate = "approved_too_late": "Approved too late",
        Reason::PromptUnanswered => PromptUnanswered = "prompt_unanswered": "Prompt not answered",
    }
    denied at Request {
        Reason::ClientRemoved => ApplicationRemoved = "application_removed": "Application removed",
        Reason::GatewayBlocked => GatewayBlocked = "gateway_blocked": "Gateway blocked",
        Reason::NeedsCluster => UnavailableOffline = "unavailable_offline": "Not available in offline mode",
        Reason::ChallengeExpired => ChallengeExpired = "challenge_expired": "Challenge expired",
        Reason::ChallengeAnswered => ChallengeReused = "challenge_reused": "Challenge already answered",
        Reason::ChallengeUnknown => UnknownChallenge = "unknown_challenge": "Invalid challenge",
        Reason::RequestReplayed => RequestReplayed = "request_replayed": "Replayed request",
        Reason::Throttled => Throttled = "address_throttled": "IP address throttled",
        Reason::Superseded => Superseded = "superseded": "Continued in a later request",
        Reason::Cancelled => Cancelled = "cancelled": "Cancelled by application",
        Reason::ClusterUnavailable => ClusterUnavailable = "cluster_unavailable": "Cluster unavailable",
        Reason::NodeFailed => ServerError = "server_error": "Server error",
    }
}

/// The steps of a sign-in, in the order in which a node takes them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SignInStage {
    /// The request itself, whichever step it was for.
    Request,
    /// Finds the user by the name that was typed.
    Lookup,
    /// Checks that the user is not disabled, blocked or locked out.
    Account,
    /// Checks the password, or what replaces it.
    Primary,
    /// Checks that the user may use the application.
    Access,
    /// Checks the second factor, or what replaces it.
    SecondFactor,
}

impl ReasonCode {
    /// Whether the user was locked out, so that nothing they typed was checked.
    pub fn is_lockout(self) -> bool {
        matches!(self, Self::PasswordLockout | Self::PasscodeLockout)
    }

    /// Whether the user was allowed in without a second factor.
    pub fn is_without_mfa(self) -> bool {
        const WAIVERS: [Acceptance; 14] = [
            Acceptance::Bypass,
            Acceptance::UnknownUser,
            Acceptance::FirstFactor,
            Acceptance::TrustedNetwork,
            Acceptance::Remembered,
            Acceptance::Exempt(Exemption::Disabled),
            Acceptance::Exempt(Exemption::Undelivered),
            Acceptance::Exempt(Exemption::Unenrolled),
            Acceptance::Exempt(Exemption::User),
            Acceptance::Invited,
            Acceptance::Burst,
            Acceptance::Browser,
            Acceptance::OldServer,
            Acceptance::AccessPass,
        ];
        WAIVERS.into_iter().any(|waiver| Self::from(waiver) == self)
    }

    /// Whether the sign-in ended without a decision.
    pub fn is_incomplete(self) -> bool {
        matches!(
            self,
            Self::PromptUnanswered
                | Self::DirectoryUnavailable
                | Self::ClusterUnavailable
                | Self::ServerError
        )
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
}
