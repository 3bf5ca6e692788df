//! The drill of an outage plan: one user's sign-in, as during an emergency.

use axum::extract::Path;
use watchword_api::RunOutageDrill;
use watchword_sign_in::PageResult;

use super::{existing_plan, page_of};
use crate::console::application::test_login::{credential_field, read_login, with_report};
use crate::console::component::{Action, Card, Field, Form, View};
use crate::console::shared::request::ConsoleRequest;

pub(super) async fn run(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    if !cx.caller.may::<RunOutageDrill>() {
        return Ok(cx.deny("A drill also requires the directories.see permission."));
    }
    let page = page_of(&name);
    let plan = existing_plan(&cx, &name).await?;
    let view = || {
        View::new(format!("Outage drill for {name}")).lead(
            "The drill checks the stored password hash and a second factor, and starts no emergency. \
             The passcode cannot be reused, and incorrect input counts as a failed attempt.",
        )
    };
    let fields = [
        Field::choice("client", "Application", plan.applications.iter().map(|it| (it, it))),
        Field::text("username", "Username").required(),
        credential_field(),
    ];
    let first = Form::new(&cx, "Run drill", fields).back(&page);
    cx.ask(view().with(Card::of(first)), async {
        let body = read_login(cx.form(), cx.form().text("client"));
        let report = cx.call(RunOutageDrill { name: name.clone(), body }).await?;
        let back = Action::link("Back to outage plan", &page);
        cx.show(with_report(&cx, view(), report, &page, back))
    })
    .await
}
