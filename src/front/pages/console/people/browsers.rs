//! The browsers in which a person needs no second factor.

use axum::extract::Path;
use axum::routing::post;
use watchword_api::{ForgetBrowser, ForgetBrowsers, RememberedBrowserView};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Action, Actions, Card, Cell, Table};
use crate::console::people::person::PersonRecord;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::Route;

/// What a form names in place of one browser.
const ALL: &str = "all";

pub(crate) fn routes() -> Vec<Route> {
    vec![Route::new("/people/named/{name}/forget-browser", ForgetBrowser::NEEDS, post(forget))]
}

/// The card on the person's page. `None`: no browser is remembered.
pub(crate) fn card(
    cx: &ConsoleRequest,
    person: &PersonRecord,
    browsers: &[RememberedBrowserView],
) -> Option<Card> {
    let may_forget = cx.may::<ForgetBrowser>();
    let button = |label: &str| Action::post(label, format!("{}/forget-browser", person.page));
    let row = |one: &RememberedBrowserView| {
        let name =
            one.browser.as_ref().map_or_else(|| "Unknown browser".to_owned(), ToString::to_string);
        let used = one.used.as_ref().map(|used| format!(" · last used {used}")).unwrap_or_default();
        let note =
            format!("{} · from {} · expires {}{used}", one.application, one.from, one.expires);
        let forget = button("Revoke").field("browser", &one.id).about(&name).when(may_forget);
        vec![Cell::text(name).note(note), Cell::actions(forget)]
    };
    let all = button("Revoke all").field("browser", ALL).when(may_forget && browsers.len() > 1);
    let table = Table::new(&["Browser", "Actions"], browsers.iter().map(row));
    let card = Card::new("Remembered browsers").with(table);
    (!browsers.is_empty()).then(|| card.with_all(all.map(|all| Actions::small([all]))))
}

async fn forget(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let (page, user) = (&person.page, person.username());
    let id = cx.form().text("browser");
    let id = id.ok_or_else(|| PageError::refused("Unknown action."))?;
    if id == ALL {
        cx.call(ForgetBrowsers { user }).await?;
        return cx.done(
            page,
            "All remembered browsers revoked. The user will be prompted for MFA again.",
        );
    }
    // It may have ended by itself meanwhile.
    PageError::optional(cx.call(ForgetBrowser { user, id }).await)?;
    cx.done(
        page,
        "Remembered browser revoked. The user will be prompted for MFA in that browser again.",
    )
}
