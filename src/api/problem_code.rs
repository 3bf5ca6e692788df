//! The cause of an error, where its [kind](crate::ProblemKind) has several that a program treats differently.

use crate::Remedy;
use crate::state_word::state_words;

macro_rules! problem_codes {
    ($($variant:ident = $code:literal: $meaning:literal;)+) => {
        state_words! {
            /// The cause of an error. A code never changes, but a release may add new ones.
            ProblemCode {
                $(#[doc = $meaning] $variant = $code,)+
                /// A code of a later release.
                #[serde(other)]
                Other = "other",
            }
        }

        impl ProblemCode {
            /// Each code that this release sends, with what it means.
            pub const ALL: &[(Self, &str)] = &[$((Self::$variant, $meaning)),+];
        }
    };
}

problem_codes! {
    AlreadyExists = "already_exists": "A resource with this name, address or serial number already exists.";
    InUse = "in_use": "The resource is in use by another resource. Remove the dependency first.";
    LimitExceeded = "limit_exceeded": "The maximum number of resources of this type has been reached.";
    ManagedBySync = "managed_by_sync": "Directory sync or SCIM manages this value. Change it at the source.";
    OwnerRequired = "owner_required": "This change would lock out all owners.";
    StrongerMethodRequired = "stronger_method_required": "The caller signed in with a directory password and an SMS or a voice call. This action \
     requires an app, a hardware token or a passkey.";
    PasskeyNeeded = "passkey_needed": "The user must verify with a passkey before making this change.";
    CallerUnverified = "caller_unverified": "Verify the caller first, or get a second administrator's approval.";
    TwoPeopleNeeded = "two_people_needed": "A recovery must be requested by one signed-in administrator and approved by another.";
    SessionTimedOut = "session_timed_out": "The session was idle for longer than the console.idle_minutes setting allows. Sign in again.";
    LastMethod = "last_method": "This is the user's last method.";
    UpgradeNotFinished = "upgrade_not_finished": "A higher feature level is required. Upgrade all nodes, then finish the upgrade.";
    PublicUrlMissing = "public_url_missing": "The public URL (the app.url setting) is required.";
    NoQuorum = "no_quorum": "The node cannot reach the leader or a quorum. Try another node.";
    OutcomeUnknown = "outcome_unknown": "The change may have been made. Retry with the same Idempotency-Key.";
    Overloaded = "overloaded": "The node is overloaded. Retry later.";
    DirectoryUnavailable = "directory_unavailable": "A directory did not respond.";
    NotOffered = "not_offered": "This self-service option is not enabled for the user.";
    InvitationRequired = "invitation_required": "Until a restore is reviewed, adding a method requires a new invitation.";
    PortalClosed = "portal_closed": "Portal access is disabled for this user.";
    TooManyChanges = "too_many_changes": "The user made too many account changes. Retry later.";
    MethodNotFound = "method_not_found": "The method does not exist.";
    TooManyMethods = "too_many_methods": "The user has the maximum number of methods. The max value gives the limit.";
    TooManySmartphones = "too_many_smartphones": "The user has the maximum number of smartphones. Replace an existing phone instead.";
    LabelInvalid = "label_invalid": "The label is empty, too long or contains control characters. The max value gives the \
     maximum length.";
    EnrolmentEnded = "enrolment_ended": "The enrolment does not exist or has expired.";
    EnrolmentFailed = "enrolment_failed": "The enrolment was cancelled after too many failed attempts. Start a new enrolment.";
    TooManyEnrolments = "too_many_enrolments": "The user entered too many phone numbers or serial numbers. Retry in an hour.";
    TokenUnavailable = "token_unavailable": "No unassigned hardware token has this serial number.";
    TokenAssigned = "token_assigned": "The hardware token is assigned to another user.";
    PhoneNumberMalformed = "phone_number_malformed": "The phone number cannot be parsed. Include the country code. The number value contains the \
     rejected input.";
    PhoneNumberInvalid = "phone_number_invalid": "The phone number is not valid for its country. The number value contains the rejected input.";
    ExtensionMalformed = "extension_malformed": "The extension is too long or contains invalid characters.";
    ExtensionNeedsCall = "extension_needs_call": "Extensions are supported only for voice calls.";
    PinNotDigits = "pin_not_digits": "The PIN must contain only digits.";
    PinLength = "pin_length": "The PIN is too short or too long. The min and max values give the allowed length.";
    PinWeak = "pin_weak": "The PIN is too easy to guess.";
    PinReused = "pin_reused": "The PIN was used before.";
    TooFewQuestions = "too_few_questions": "Too few security questions were provided. The min value gives the required number.";
    TooManyQuestions = "too_many_questions": "Too many security questions were provided. The max value gives the limit.";
    QuestionInvalid = "question_invalid": "A security question is empty, too long or contains control characters. The max value gives \
     the maximum length.";
    AnswerTooShort = "answer_too_short": "The answer to a security question is too short. The min value gives the required number of \
     letters and digits.";
    PasswordTooShort = "password_too_short": "The new password is too short. The min value gives the minimum length, if known.";
    PasswordTooLong = "password_too_long": "The new password is too long.";
    PasswordTooSimple = "password_too_simple": "The new password does not meet the complexity requirements.";
    PasswordGuessable = "password_guessable": "The new password is common or easy to guess.";
    PasswordReused = "password_reused": "The password was used before.";
    PasswordTooRecent = "password_too_recent": "The current password has not reached its minimum age.";
    PasswordNotAllowed = "password_not_allowed": "The new password does not meet the password policy requirements.";
    PasswordIncorrect = "password_incorrect": "The current password is incorrect.";
    PasswordLocked = "password_locked": "The user is locked out after too many incorrect passwords. Retry later.";
    PasswordUnchangeable = "password_unchangeable": "Watchword cannot change this password. Change it in the directory.";
}

impl ProblemCode {
    /// The step that fixes every error with this code, if there is one.
    pub fn remedy(self) -> Option<Remedy> {
        match self {
            Self::UpgradeNotFinished => Some(Remedy::FinishUpgrade),
            Self::PublicUrlMissing => Some(Remedy::edit_setting("app.url")),
            _ => None,
        }
    }
}
