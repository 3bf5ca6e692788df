//! A user's guess budget: the warning on the user's page, and the reset.

use axum::extract::Path;
use watchword_api::{ResetGuesses, ResetReason};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Action, Field, Text, Tone};
use crate::console::people::help_desk;
use crate::console::people::person::{self, PersonRecord};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};

pub(crate) const RESET: &str = "Reset guess budget";

pub(crate) fn routes() -> Vec<Route> {
    vec![
        Route::new("/people/named/{name}/guesses", ResetGuesses::NEEDS, get_or_post(reset))
            .after_verification()
            .after_verification(),
    ]
}

/// The page that resets the budget of the user `name`.
pub(crate) fn page_of(name: &str) -> String {
    format!("{}/guesses", person::page_of(name))
}

/// The reset for the menu, also for a few guesses that raise no warning.
pub(crate) fn action(cx: &ConsoleRequest, person: &PersonRecord) -> Option<Action> {
    let is_used = person.user.guesses.is_some() || person.user.password_checked_twice;
    person.link(RESET, "guesses").when(is_used && cx.may::<ResetGuesses>())
}

/// The warning that somebody else may know the password.
pub(crate) fn notice(cx: &ConsoleRequest, person: &PersonRecord) -> Option<Text> {
    let guesses = person.user.guesses.as_ref().filter(|guesses| guesses.suspicious)?;
    let (tone, what, meanwhile) = match guesses.left {
        0 => (
            Tone::Bad,
            "Guess budget used up.".to_owned(),
            " Until then, the user can enter two consecutive passcodes, or use a push \
             notification, a passkey or a recovery code.",
        ),
        left => (Tone::Warn, format!("Passcode guessing detected. Guesses left: {left}."), ""),
    };
    let next = format!(
        "Someone got past the password and entered incorrect passcodes, most recently at {}. Have \
         the password changed, then reset the guess budget.{meanwhile}",
        guesses.last
    );
    let notice = Text::notice(tone, what, next);
    if cx.may::<ResetGuesses>() {
        return Some(notice.link(RESET, page_of(&person.user.username)));
    }
    Some(notice)
}

/// Explains why incorrect passwords lock this user out sooner.
pub(crate) fn checked_twice(person: &PersonRecord) -> Option<Text> {
    person.user.password_checked_twice.then(|| {
        Text::notice(
            Tone::Plain,
            "Many incorrect passwords ended in digits.",
            "The user can still sign in. The directory now checks such input with and without the \
             digits, so a typing error counts twice. Resetting the guess budget ends this.",
        )
    })
}

async fn reset(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let fields = [
        Field::check(
            "safe",
            "The password was changed, or the user entered these passcodes",
            false,
        ),
        Field::text("reason", "Reason").required().hint("For example, a ticket number."),
    ];
    let lead = "Verify the caller and have the password changed first. Anyone who still knows the \
                password gets a full budget of new guesses.";
    cx.ask(help_desk::page(&cx, &person, (RESET, lead), RESET, fields), async {
        if !cx.form().has("safe") {
            let mistake = "have the password changed first, then select this box";
            return Err(PageError::refused(mistake).in_field("safe"));
        }
        let query = ResetReason { reason: cx.form().get("reason").into() };
        cx.call(ResetGuesses { user: person.username(), query }).await?;
        cx.done(&person.page, "Guess budget reset.")
    })
    .await
}
