//! What people read when the nodes refuse something.
//!
//! Nodes speak English, and to programs. A site in several languages shows its own text for the code
//! of an error, and never the node's words, so that no page mixes languages.

use watchword_api::{Problem, ProblemCode, ProblemKind};
use watchword_base::language::english;
use watchword_base::log_throttle;

use crate::error_page::PageError;
use crate::visitor::Visitor;

/// For an error without a code, and for a code without a text.
const ANY_REFUSAL: &str =
    english("We could not complete your request. Try again, or contact your help desk.");

/// For an administrator whose session only a directory and a provider have opened.
pub const STRONGER_METHOD_REQUIRED: &str = english(
    "Your role requires an app, a hardware token or a passkey for this change. If you have none, ask an owner for an invitation.",
);

/// For an administrator who has no method that the console takes.
pub const ACCESS_PASS_REQUIRED: &str = english(
    "As an administrator, you cannot add a method with the ones that you have. Ask an owner for a temporary access pass, and sign in to the account portal with it.",
);

/// For a user none of whose methods works, or who has none left.
pub const NO_USABLE_METHOD: &str = english(
    "You have no sign-in method that works here. Ask your help desk for a temporary access pass, and then sign in again.",
);

/// For a change that no other method can confirm.
pub const PASSKEY_REQUIRED: &str = english(
    "Verify with your passkey to continue. If you have lost it, or have only just added it, contact your help desk.",
);

impl Visitor {
    /// The error of a page for that of a node.
    pub(crate) fn refusal(&self, problem: &Problem) -> PageError {
        match problem.kind {
            _ if problem.code == Some(ProblemCode::PasskeyNeeded) => PageError::passkey_needed(),
            ProblemKind::Unauthorized => PageError::SignedOut,
            ProblemKind::SecondFactor => PageError::StepUp,
            ProblemKind::NotFound => PageError::NotFound(self.refusal_reason(problem)),
            _ => PageError::Refused {
                reason: self.refusal_reason(problem),
                field: problem.field(),
                code: problem.code,
            },
        }
    }

    /// In English. The page translates it.
    fn refusal_reason(&self, problem: &Problem) -> String {
        if self.site.profile.fixed_language().is_some() {
            return problem.detail.clone();
        }
        if let Some(text) = text_for(problem) {
            return with_values(text, problem);
        }
        // Pages often ask for something that may not exist.
        if problem.kind != ProblemKind::NotFound {
            let reason = problem.detail.as_str();
            log_throttle::once_a_second("portal refusal", |suppressed| {
                tracing::info!(reason, suppressed, "the portal has no words for a refusal");
            });
        }
        ANY_REFUSAL.to_owned()
    }
}

impl PageError {
    /// The person must verify with a passkey first.
    pub fn passkey_needed() -> Self {
        let code = Some(ProblemCode::PasskeyNeeded);
        Self::Refused { reason: PASSKEY_REQUIRED.to_owned(), field: None, code }
    }
}

fn with_values(text: &str, problem: &Problem) -> String {
    problem.values.iter().fold(text.to_owned(), |text, (name, value)| {
        // Escapes show what is invisible in a pasted number. A quote would hide the translation.
        let value = format!("{value:?}").replace('"', "");
        text.replace(&format!("{{{name}}}"), &value)
    })
}

/// The English text for the code of an error. Its placeholders are the error's values.
fn text_for(problem: &Problem) -> Option<&'static str> {
    use ProblemCode::*;
    Some(match problem.code? {
        AlreadyExists if problem.field().as_deref() == Some("number") => {
            english("You have already added this number.")
        }
        OwnerRequired => {
            english("You are the only owner who can sign in. Add another method first.")
        }
        StrongerMethodRequired => STRONGER_METHOD_REQUIRED,
        PasskeyNeeded => PASSKEY_REQUIRED,
        LastMethod => {
            english("This is your only sign-in method. Replace it, or report it as lost.")
        }
        NotOffered => english("Your organisation does not offer this option."),
        InvitationRequired => english("Ask your help desk for an invitation."),
        PortalClosed => {
            english("This site is not available for your account. Contact your help desk.")
        }
        TooManyChanges => {
            english("You are making changes too quickly. Wait a moment, and try again.")
        }
        MethodNotFound => english("This method has already been removed."),
        TooManyMethods => english("You can have up to {max} methods. Remove one first."),
        TooManySmartphones => english(
            "You have reached the limit for smartphones. Select “I have a new phone” to replace one.",
        ),
        LabelInvalid => english("Use a shorter name on one line (up to {max} bytes)."),
        EnrolmentEnded => english("The setup has timed out. Start again."),
        EnrolmentFailed => english("Too many attempts have failed. Start the setup again."),
        TooManyEnrolments => {
            english("Too many attempts. Try again in an hour, or choose another method.")
        }
        TokenUnavailable => english(
            "We could not find an available token with this serial number. Check the number, or contact your help desk.",
        ),
        TokenAssigned => english("This token is assigned to someone else. Contact your help desk."),
        PhoneNumberMalformed => english(
            "\"{number}\" is not a valid phone number. Include the country code, for example +49 30 1234567",
        ),
        PhoneNumberInvalid => english(
            "\"{number}\" is not a valid phone number. Check the digits and the country code.",
        ),
        ExtensionMalformed => english(
            "An extension can have up to 32 digits, including * and #. Use a comma for a pause.",
        ),
        ExtensionNeedsCall => {
            english("An extension cannot receive text messages. Choose a phone call instead.")
        }
        PinNotDigits => english("Your PIN can contain only digits."),
        PinLength => english("Your PIN must have {min} to {max} digits."),
        PinWeak => english(
            "This PIN is too easy to guess. Avoid repeated digits, sequences and parts of your phone number.",
        ),
        PinReused => english("You have used this PIN before. Choose a different one."),
        TooFewQuestions => english("Answer at least {min} questions."),
        TooManyQuestions => english("You can save up to {max} questions."),
        QuestionInvalid => english("Use a shorter question on one line (up to {max} bytes)."),
        AnswerTooShort => english("Each answer must have at least {min} letters or digits."),
        PasswordTooShort if problem.values.contains_key("min") => {
            english("This password is too short. Use at least {min} characters.")
        }
        PasswordTooShort => english("This password is too short. Choose a longer one."),
        PasswordGuessable => english(
            "This password is common or easy to guess. Choose another, such as several unrelated words.",
        ),
        PasswordTooLong => english("This password is too long. Choose a shorter one."),
        PasswordTooSimple => english(
            "This password is too simple. Mix upper and lower case, numbers and symbols, and leave out your name.",
        ),
        PasswordReused => english("You have used this password before. Choose a different one."),
        PasswordTooRecent => english(
            "Your password was changed too recently. Try again later, or contact your help desk.",
        ),
        PasswordNotAllowed => english(
            "This password is not allowed. You may have used it before, or it may be easy to guess.",
        ),
        PasswordIncorrect => english("Your current password is incorrect."),
        PasswordLocked => english("There have been too many incorrect attempts. Try again later."),
        PasswordUnchangeable => english(
            "Your password cannot be changed here. Change it on your work computer, or contact your help desk.",
        ),
        AlreadyExists | InUse | LimitExceeded | ManagedBySync | UpgradeNotFinished
        | PublicUrlMissing | NoQuorum | OutcomeUnknown | Overloaded | DirectoryUnavailable
        | SessionTimedOut | CallerUnverified | TwoPeopleNeeded | Other => return None,
    })
}
