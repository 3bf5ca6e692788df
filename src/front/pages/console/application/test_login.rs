//! A sign-in by the application's policy, step by step. It counts like any other.

use axum::extract::Path;
use watchword_api::{ShowApplication, TestLogin, TestOutcome, TestReport, TryLogin};
use watchword_sign_in::{PageError, PageResult};

use crate::console::application::kind::Kind;
use crate::console::application::page_of;
use crate::console::component::{Action, Actions, Card, Field, Form, Text, Tone, View, capital};
use crate::console::shared::request::ConsoleRequest;

pub(super) async fn test(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let (page, form) = (page_of(&name), cx.form());
    // A help desk may test without seeing the application.
    let client = cx.call_if_allowed(ShowApplication { name: name.clone() }).await;
    let client = PageError::optional(client)?.flatten();
    let (what, hint) = Kind::of(client.map(|client| client.record.kind).unwrap_or_default()).test;
    let username = || Field::text("username", "Username").hint(hint).required();
    let view = || {
        View::new(format!("Test {what}: {name}")).lead(format!(
            "This test performs an actual {what}. The passcode cannot be reused, and an \
             incorrect passcode counts as a failed attempt."
        ))
    };
    let typed =
        Field::credential("typed", "Password").hint("To include a passcode, add it after a comma.");
    let first = Form::new(&cx, "Test", [username(), typed]).back(&page);
    cx.ask(view().with(Card::of(first)), async {
        let body = TestLogin {
            username: form.get("username").into(),
            credential: form.secret("typed").unwrap_or_default(),
            challenge: form.text("challenge"),
            client: Some(name.clone()),
        };
        let TestReport { steps, outcome, detail, challenge } = cx.call(TryLogin { body }).await?;
        let steps = Card::new("Steps").with_all(steps.iter().map(|step| Text::new(capital(step))));
        if let Some(challenge) = challenge {
            let fields = [
                Field::hidden("username", form.get("username")),
                Field::hidden("challenge", challenge),
                Field::credential("typed", &detail),
            ];
            let answer = Card::of(Form::new(&cx, "Submit", fields).back(&page));
            return cx.show(view().with(answer).with(steps));
        }
        let is_accepted = outcome == TestOutcome::Accept;
        let verdict = if is_accepted { "Allowed." } else { "Denied." };
        let result = Text::notice(Tone::of(is_accepted), verdict, capital(&detail));
        let next =
            [Action::link("Test again", cx.here()), Action::link(format!("Back to {name}"), &page)];
        cx.show(view().with(result).with(steps).with(Actions::new(next)))
    })
    .await
}
