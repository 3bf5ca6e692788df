//! A user's effective access, and "what if this user signed in there, from this address?".

use axum::extract::Path;
use axum::routing::get;
use watchword_api::{
    AccessVerdict, ApplicationAccess, ShowApplication, ShowUserAccess, UserAccessQuery,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::application;
use crate::console::component::{
    Card, Cell, Field, Form, Table, Text, Tone, View, capital, counted, figure,
};
use crate::console::people::help_desk::back;
use crate::console::people::person::{self, PersonRecord};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::Route;
use crate::console::shared::url::address;

/// How many applications the user's own page lists.
const LISTED: usize = 8;

pub(crate) fn routes() -> Vec<Route> {
    vec![Route::new("/people/named/{name}/access", ShowUserAccess::NEEDS, get(show))]
}

/// The page that answers for the user `name`. An empty `application` or `from` is left out.
pub(crate) fn page_of(name: &str, application: &str, from: &str) -> String {
    let page = format!("{}/access", person::page_of(name));
    address(&page, [("application", application), ("from", from)])
}

/// The user's access to all applications, from outside their trusted and denied networks.
pub(super) async fn load(
    cx: &ConsoleRequest,
    person: &PersonRecord,
) -> Result<Vec<ApplicationAccess>, PageError> {
    cx.call(ShowUserAccess { user: person.username(), query: UserAccessQuery::default() }).await
}

/// The card on the user's page, if there are applications.
pub(super) fn card(
    cx: &ConsoleRequest,
    person: &PersonRecord,
    all: &[ApplicationAccess],
) -> Option<Card> {
    (!all.is_empty()).then(|| {
        Card::new("Effective access")
            .offering([person.link("View all", "access").about("applications")])
            .with_all((all.len() > LISTED).then(|| Text::quiet(summary(all))))
            .with(table(cx, all.iter().take(LISTED)))
            .with(form(cx, person, all))
    })
}

async fn show(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let (application, from) = (cx.query.text("application"), cx.query.text("from"));
    let query = UserAccessQuery { application, from };
    let (all, answer) = futures::join!(
        load(&cx, &person),
        cx.call(ShowUserAccess { user: person.username(), query })
    );
    let form = form(&cx, &person, &all?);
    let view = View::new(format!("Effective access: {}", person.name())).lead(
        "What a sign-in would require now, if the password is correct. Nothing is sent to the user.",
    );
    let view = match answer {
        Ok(rows) => {
            let card = Card::default()
                .with_all((rows.len() > 1).then(|| Text::new(summary(&rows))))
                .with(table(&cx, &rows).sortable(&cx));
            view.with(form).with(card)
        }
        Err(PageError::Refused { reason, field: Some(field), .. }) => {
            view.with(form.marking_at(&field, &reason))
        }
        Err(PageError::NotFound(reason)) => view.with(form.marking_at("application", &reason)),
        Err(error) => return Err(error),
    };
    cx.show(view.with(back(&person)))
}

fn form(cx: &ConsoleRequest, person: &PersonRecord, all: &[ApplicationAccess]) -> Form {
    let mut names: Vec<&str> = all.iter().map(|one| &*one.application).collect();
    // A link from the sign-in log may name the portal or the console.
    let linked = cx.query.given("application").filter(|name| !names.contains(name));
    names.extend(linked);
    let options = [("", "All applications")].into_iter().chain(names.iter().map(|it| (*it, *it)));
    let fields =
        [Field::choice("application", "Application", options), Field::text("from", "IP address")];
    Form::filter(cx, fields).to(page_of(&person.user.username, "", "")).button("Check access")
}

fn summary(all: &[ApplicationAccess]) -> String {
    let open = all.iter().filter(|one| one.access.verdict.is_open()).count();
    let unknown = all.iter().filter(|one| one.access.verdict == AccessVerdict::Unknown).count();
    let total = counted(all.len() as u64, "application", "applications");
    let mut text =
        format!("This user can sign in to {} of {total}.", figure((open - unknown) as u64));
    if unknown > 0 {
        text += &format!(" Access to {} is unknown.", figure(unknown as u64));
    }
    text
}

fn table<'a>(cx: &ConsoleRequest, rows: impl IntoIterator<Item = &'a ApplicationAccess>) -> Table {
    let may_open = cx.may::<ShowApplication>();
    let row = |one: &ApplicationAccess| {
        let (name, access) = (&one.application, &one.access);
        let verdict = Cell::pill(tone(access.verdict), access.verdict.label());
        vec![
            Cell::text(name).to(may_open.then(|| application::page_of(name))),
            verdict.note(capital(&access.methods_text())),
            Cell::text(access.rule_text()),
        ]
    };
    Table::new(&["Application", "Access", "Rule"], rows.into_iter().map(row))
        .otherwise("No applications configured.")
}

fn tone(verdict: AccessVerdict) -> Tone {
    match verdict {
        AccessVerdict::SecondFactor => Tone::Good,
        AccessVerdict::PasswordOnly | AccessVerdict::Unknown => Tone::Warn,
        AccessVerdict::NoMethod => Tone::Bad,
        AccessVerdict::Denied | AccessVerdict::OldServer | AccessVerdict::Other => Tone::Plain,
    }
}
