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
    AlreadyExists = "already_exists": "Another record has this name, address or serial number.";
    InUse = "in_use": "Another record depends on this one. Change or remove that record first.";
    LimitExceeded = "limit_exceeded": "The maximum number of such records has been reached.";
    ManagedBySync = "managed_by_sync": "Directory sync or SCIM manages this value. Change it at the source.";
    OwnerRequired = "owner_required": "After this change, no owner could sign in.";
    LastMethod = "last_method": "This is the last method of the user.";
    UpgradeNotFinished = "upgrade_not_finished": "This needs a higher feature level. Upgrade all nodes, and finish the upgrade.";
    PublicUrlMissing = "public_url_missing": "This needs the public URL, the setting app.url.";
    NoQuorum = "no_quorum": "The node cannot reach the leader or a quorum. Try another node.";
    OutcomeUnknown = "outcome_unknown": "The change may have been made. Retry with the same Idempotency-Key.";
    Overloaded = "overloaded": "The node is overloaded. Retry later.";
    DirectoryUnavailable = "directory_unavailable": "A directory did not respond.";
    NotOffered = "not_offered": "The settings do not offer this self-service option to the user.";
    PortalClosed = "portal_closed": "The portal is closed for this user.";
    TooManyChanges = "too_many_changes": "The user is changing their own account too quickly. Retry later.";
    MethodNotFound = "method_not_found": "The method does not exist.";
    TooManyMethods = "too_many_methods": "The user has the maximum number of methods. Value: max.";
    TooManySmartphones = "too_many_smartphones": "The user has the maximum number of smartphones. Replace one.";
    LabelInvalid = "label_invalid": "The label is empty, has control characters, or has too many bytes. Value: max.";
    EnrolmentEnded = "enrolment_ended": "The enrolment does not exist, or has expired.";
    EnrolmentFailed = "enrolment_failed": "The enrolment ended after too many failed attempts. Start a new one.";
    TooManyEnrolments = "too_many_enrolments": "The user tried too many phone numbers or serial numbers. Retry in an hour.";
    TokenUnavailable = "token_unavailable": "No unassigned hardware token has this serial number.";
    TokenAssigned = "token_assigned": "The hardware token is assigned to another user.";
    PhoneNumberMalformed = "phone_number_malformed": "The phone number cannot be parsed. Include the country code. Value: number.";
    PhoneNumberInvalid = "phone_number_invalid": "The phone number is not valid in its country. Value: number.";
    ExtensionMalformed = "extension_malformed": "The extension is too long, or has invalid characters.";
    ExtensionNeedsCall = "extension_needs_call": "An extension works only with voice calls.";
    PinNotDigits = "pin_not_digits": "The PIN has characters other than digits.";
    PinLength = "pin_length": "The PIN has too few or too many digits. Values: min, max.";
    PinWeak = "pin_weak": "The PIN is too easy to guess.";
    PinReused = "pin_reused": "The user has had this PIN before.";
    TooFewQuestions = "too_few_questions": "A sign-in asks more security questions than were given. Value: min.";
    TooManyQuestions = "too_many_questions": "Too many security questions were given. Value: max.";
    QuestionInvalid = "question_invalid": "A security question is empty, has control characters, or has too many bytes. Value: max.";
    AnswerTooShort = "answer_too_short": "The answer to a security question has too few letters and digits. Value: min.";
    PasswordTooShort = "password_too_short": "The new password is too short. Value: min, unless the directory does not report it.";
    PasswordTooLong = "password_too_long": "The new password is too long.";
    PasswordTooSimple = "password_too_simple": "The new password does not meet the complexity requirements.";
    PasswordReused = "password_reused": "The user has had this password before.";
    PasswordTooRecent = "password_too_recent": "The current password has not reached its minimum age.";
    PasswordNotAllowed = "password_not_allowed": "The new password breaks another rule of the password policy.";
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
