//! A sign-in by the application's policy, step by step. It counts like any other.

use axum::extract::Path;
use watchword_api::{ShowApplication, TestLogin, TestOutcome, TestReport, TryLogin};
use watchword_sign_in::{PageError, PageResult};

use crate::console::application::kind::Kind;
use crate::console::application::page_of;
use crate::console::component::{Action, Actions, Card, Field, Form, Text, Tone, View, capital};
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;

pub(super) async fn test(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&name);
    // A help desk may test without seeing the application.
    let client = cx.call_if_allowed(ShowApplication { name: name.clone() }).await;
    let client = PageError::optional(client)?.flatten();
    let (what, hint) = Kind::of(client.map(|client| client.record.kind).unwrap_or_default()).test;
    let username = Field::text("username", "Username").hint(hint).required();
    let view = || {
        View::new(format!("Test {what}: {name}")).lead(format!(
            "This test performs an actual {what}. The passcode cannot be reused, and an \
             incorrect passcode counts as a failed attempt."
        ))
    };
    let first = Form::new(&cx, "Test", [username, credential_field()]).back(&page);
    cx.ask(view().with(Card::of(first)), async {
        let body = read_login(cx.form(), Some(name.clone()));
        let report = cx.call(TryLogin { body }).await?;
        let back = Action::link(format!("Back to {name}"), &page);
        cx.show(with_report(&cx, view(), report, &page, back))
    })
    .await
}

pub(in crate::console) fn credential_field() -> Field {
    Field::credential("typed", "Password").hint("To include a passcode, add it after a comma.")
}

pub(in crate::console) fn read_login(form: &FormData, client: Option<String>) -> TestLogin {
    TestLogin {
        username: form.get("username").into(),
        credential: form.secret("typed").unwrap_or_default(),
        challenge: form.text("challenge"),
        client,
    }
}

/// Adds the result of a test, or the form for its next answer. "Cancel" leads to `page`.
pub(in crate::console) fn with_report(
    cx: &ConsoleRequest,
    view: View,
    report: TestReport,
    page: &str,
    back: Action,
) -> View {
    let TestReport { steps, outcome, detail, challenge } = report;
    let steps = Card::new("Steps").with_all(steps.iter().map(|step| Text::new(capital(step))));
    if let Some(challenge) = challenge {
        let client = cx.form().given("client").map(|name| Field::hidden("client", name));
        let fields = [
            Field::hidden("username", cx.form().get("username")),
            Field::hidden("challenge", challenge),
            Field::credential("typed", &detail),
        ];
        let answer = Form::new(cx, "Submit", fields.into_iter().chain(client)).back(page);
        return view.with(Card::of(answer)).with(steps);
    }
    let is_accepted = outcome == TestOutcome::Accept;
    let verdict = if is_accepted { "Allowed." } else { "Denied." };
    let result = Text::notice(Tone::of(is_accepted), verdict, capital(&detail));
    view.with(result).with(steps).with(Actions::new([Action::link("Test again", cx.here()), back]))
}
