//! Asks whether a password alone is enough to enrol a first method. The answer is the portal's
//! exemption for unenrolled users.

use watchword_api::{ClientEdit, EditApplication, PolicyChange, ShowApplication};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Card, Field, Form, View};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};

const PORTAL: &str = "portal";
/// The exemption, up to its date.
const UNENROLLED: &str = "unenrolled:";
/// The date of an exemption without an end.
const NO_END: &str = "9999-12-31";

pub(super) fn route() -> Route {
    Route::new("/setup/self-enrolment", EditApplication::NEEDS, get_or_post(choose))
}

async fn choose(cx: ConsoleRequest) -> PageResult {
    let portal = cx.call(ShowApplication { name: PORTAL.to_owned() }).await?.record;
    let deadline = portal.exempt.split(',').find_map(|word| word.strip_prefix(UNENROLLED));
    let deadline = deadline.filter(|day| *day != NO_END);
    let ways = [
        ("invitation", "Invitation required", "Recommended. Users need a link or a code, too."),
        ("password", "Password only, until a deadline", "Later, an invitation is required."),
    ];
    let fields = [
        Field::cards("way", "First enrolment", ways).value(if deadline.is_some() {
            "password"
        } else {
            "invitation"
        }),
        Field::date("deadline", "Enrolment deadline")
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
        let deadline = match cx.form().get("way") {
            "password" => Some(cx.form().given("deadline").ok_or_else(missing)?),
            _ => None,
        };
        let exempt = Some(with_deadline(&portal.exempt, deadline));
        let policy = PolicyChange { exempt, ..PolicyChange::default() };
        let body = ClientEdit { policy, ..ClientEdit::default() };
        cx.call(EditApplication { name: PORTAL.to_owned(), body }).await?;
        cx.done("setup", "Self-enrolment saved.")
    })
    .await
}

/// The exemptions `old`, with that for unenrolled users until `deadline`, or without it.
fn with_deadline(old: &str, deadline: Option<&str>) -> String {
    let others = old.split(',').filter(|word| *word != "none" && !word.starts_with(UNENROLLED));
    let own = deadline.map(|day| format!("{UNENROLLED}{day}"));
    let words: Vec<_> = others.map(str::to_owned).chain(own).collect();
    if words.is_empty() { "none".to_owned() } else { words.join(",") }
}
