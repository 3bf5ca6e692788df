//! Asks whether a password alone is enough to enrol a first method. The answer is the portal's
//! exemption for unenrolled users.

use watchword_api::{
    ClientEdit, EditApplication, PolicyChange, PolicyExemptions, ShowApplication, TextOf,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::application::exemptions;
use crate::console::component::{Card, Field, Form, View};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};

const PORTAL: &str = "portal";

pub(super) fn route() -> Route {
    Route::new("/setup/self-enrolment", EditApplication::NEEDS, get_or_post(choose))
}

async fn choose(cx: ConsoleRequest) -> PageResult {
    let portal = cx.call(ShowApplication { name: PORTAL.to_owned() }).await?.record;
    let now = exemptions(&portal);
    let deadline =
        now.unenrolled_until.as_deref().filter(|day| *day != PolicyExemptions::NO_DEADLINE);
    let ways = [
        ("invitation", "Invitation required", "Recommended. Users can request one by email."),
        ("password", "Password only, until a deadline", "Later, an invitation is required."),
    ];
    let fields = [
        Field::cards("way", "First enrolment", ways).value(if deadline.is_some() {
            "password"
        } else {
            "invitation"
        }),
        Field::end("deadline", "Enrolment deadline")
            .hint("Until this date starts, a stolen password is enough to enrol a method.")
            .sent_as(&["exempt"])
            .value(deadline.unwrap_or_default())
            .only_if("way", "password"),
    ];
    let lead = "Choose what users need to enrol their first method in the portal. Service accounts \
                never enrol, so exclude them from sync if you allow enrolment with a password.";
    let form = Form::new(&cx, "Save", fields).back("setup");
    cx.ask(View::new("Self-enrolment").lead(lead).with(Card::of(form)), async {
        let missing = || PageError::refused("select an enrolment deadline").in_field("deadline");
        let unenrolled_until = match cx.form().get("way") {
            "password" => Some(cx.form().text("deadline").ok_or_else(missing)?),
            _ => None,
        };
        let exempt = Some(TextOf::new(PolicyExemptions { unenrolled_until, ..now.clone() }));
        let policy = PolicyChange { exempt, ..PolicyChange::default() };
        let body = ClientEdit { policy, ..ClientEdit::default() };
        cx.call(EditApplication { name: PORTAL.to_owned(), body }).await?;
        cx.done("setup", "Self-enrolment saved.")
    })
    .await
}
