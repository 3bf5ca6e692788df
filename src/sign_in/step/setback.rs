//! What a page says when a second factor has not worked. The texts are in English.

use watchword_api::LoginCause;
use watchword_base::language::english;

/// The one cause of a failure, and the way in which the person was asked.
#[derive(Clone, Copy)]
pub struct Setback<'a> {
    /// What has gone wrong.
    pub cause: LoginCause,
    /// One of a login's ways. Empty if it is not known.
    pub way: &'a str,
}

impl Setback<'_> {
    /// The title of a page that has nothing else to ask.
    pub(crate) fn title(self) -> &'static str {
        match self.cause {
            LoginCause::Denied => english("Request denied"),
            LoginCause::Unanswered if self.way != "text" => english("No response"),
            LoginCause::Unanswered | LoginCause::Expired => english("Timed out"),
            LoginCause::Locked | LoginCause::Guessed => english("Too many attempts"),
            _ => english("We could not verify your identity"),
        }
    }

    /// What has happened, and what to do if no button says it.
    pub fn text(self) -> &'static str {
        use LoginCause::*;
        match (self.cause, self.way) {
            (Wrong, "text") => {
                english("That code is not right. Check the text message and try again.")
            }
            (Wrong | Used, "codes") => english(
                "That recovery code is not right, or has already been used. Check it, or try the next one.",
            ),
            (Wrong | Used, "invitation") => english(
                "That code is not right, or has expired. Check it, or contact your help desk.",
            ),
            (Wrong | Used, "pass") => english(
                "That pass is not right, has expired or is used up. Check it, or contact your help desk.",
            ),
            (Wrong | Used, "passkey") => english("That passkey was not accepted. Try again."),
            (Wrong, "questions") => english("At least one of your answers is not right."),
            (Wrong, _) => {
                english("That code is not right. Try the one that your app or token shows now.")
            }
            (WrongCodeOrPin, _) => {
                english("The code or the PIN is not right. Enter the code, followed by your PIN.")
            }
            (TwoCodes, _) => english(
                "That did not work. Enter two new codes in a row: the current one, then the next.",
            ),
            (Guessed, _) => english(
                "Too many wrong codes were entered for your account, so this method is turned off. Someone may know your password. Contact your help desk.",
            ),
            (WrongPin, _) => english("That PIN is not right."),
            (WrongNumber, _) => english("The number entered in the app did not match."),
            (Used, _) => english("That code has already been used. Wait for the next one."),
            (NextCode, _) => english(
                "That code cannot be used right now. Wait for the next one, and enter that.",
            ),
            (Denied, _) => english("The request was denied on your phone."),
            (Reported, _) => english("This sign-in was reported as fraud. Contact your help desk."),
            (Unanswered | Expired, "text") => english("The code that we sent has expired."),
            (Unanswered, "call") => english("We called you, but did not get a confirmation."),
            (Unanswered, "app" | "") => english("We did not get a response from your phone."),
            (Unsent, "text") => english("We could not send you a text message."),
            (Unsent, "call") => english("We could not call your phone."),
            (Unsent | Unanswered, _) => english("We could not reach your phone."),
            (Expired, _) => english("The request has timed out."),
            (Locked, _) => english(
                "Your account is temporarily locked. Try again later, or contact your help desk.",
            ),
            (Crowded, _) => english(
                "Other requests are still waiting for your response. Try again in a few minutes.",
            ),
            (NotAllowed, _) => english(
                "Your account does not have access to this application. Contact your help desk.",
            ),
            (NoMethod, _) => english(
                "This application needs a second step to confirm that it is you, and you have no method that it accepts.",
            ),
            (SyncedPasskey, _) => english(
                "The passkey must be one that cannot be copied, such as a security key. Synced passkeys are not accepted.",
            ),
            (HelpDesk, _) => {
                english("You cannot sign in this way right now. Contact your help desk.")
            }
        }
    }

    /// The label of the button that asks in the same way again.
    pub(crate) fn again(self) -> &'static str {
        match self.way {
            _ if self.cause == LoginCause::Locked => english("Try again"),
            "app" => english("Send a new request"),
            "text" => english("Send a new code"),
            "call" => english("Call me again"),
            _ => english("Try again"),
        }
    }
}
