//! Tokens with serial numbers: the list, and what can be done with one of them.

mod export;
mod import;
mod short_keys;

use axum::routing::get;
use watchword_api::{
    AssignToken, Assignment, DeviceType, ExportTokens, FindTokens, FoundToken, ImportTokenFiles,
    ListShortKeys, RemoveMethod, ResyncSpec, ResyncToken, TokenQuery,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Action, Actions, Card, Cell, Field, Form, Table, Tone, View};
use crate::console::people::person;
use crate::console::shared::choice;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::address;

/// Tokens on a page.
const ROWS: usize = 25;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/tokens", FindTokens::NEEDS, get(list)),
        Route::new("/tokens/assign", AssignToken::NEEDS, get_or_post(assign)),
        Route::new("/tokens/take-back", AssignToken::NEEDS, get_or_post(take_back)),
        Route::new("/tokens/resync", ResyncToken::NEEDS, get_or_post(resync)),
        Route::new("/tokens/delete", ImportTokenFiles::NEEDS, get_or_post(delete)),
        Route::new("/tokens/import", ImportTokenFiles::NEEDS, get_or_post(import::import)),
        Route::new("/tokens/short-keys", ListShortKeys::NEEDS, get(short_keys::list)),
        Route::new("/tokens/download", ExportTokens::NEEDS, get_or_post(export::export)),
    ]
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let query = TokenQuery {
        search: cx.query.text("q"),
        in_stock: cx.query.given("where").map(|place| place == "stock"),
        after: cx.query.text("after"),
        limit: Some(ROWS),
    };
    let is_filtered = query.search.is_some() || query.in_stock.is_some() || query.after.is_some();
    let (page, short_keys) =
        futures::try_join!(cx.call(FindTokens { query }), short_keys::notice(&cx))?;
    let places = [("", "All"), ("stock", "Unassigned"), ("people", "Assigned")];
    let filter = Form::filter(
        &cx,
        [Field::text("q", "Serial number or name"), Field::choice("where", "Status", places)],
    );
    let rows = page.items.iter().map(|token| row(&cx, token));
    let table = Table::new(&["Serial number", "Type", "Assigned to", "Actions"], rows);
    // To sort one page of several would mislead.
    let is_whole = page.next.is_none() && !cx.query.has("after");
    let table = if is_whole { table.sortable(&cx) } else { table }.otherwise(
        match (&page.next, is_filtered) {
            (Some(_), _) => "No matches yet. Go to the next page to continue searching.",
            (None, true) => "No tokens match these filters.",
            (None, false) => "No hardware tokens yet. Import the seed file from your token vendor.",
        },
    );
    let from = |after| address("tokens", cx.query.only(&["q", "where"]).chain([("after", after)]));
    let pages = [
        Action::link("First page", from("")).when(cx.query.has("after")),
        page.next.as_deref().map(|next| Action::link("Next page", from(next))),
    ];
    let offers = [
        Action::link("Import tokens", "tokens/import").first().when(cx.may::<ImportTokenFiles>()),
        Action::link("Export secret keys", "tokens/download").when(cx.may::<ExportTokens>()),
    ];
    let pages: Vec<_> = pages.into_iter().flatten().collect();
    let card = Card::of(table).with_all((!pages.is_empty()).then(|| Actions::new(pages)));
    let view = View::new("Hardware tokens").lead(
        "Hardware tokens are listed by serial number. Authenticator apps are listed on each \
         user's page.",
    );
    cx.show(
        view.offering(offers.into_iter().flatten()).with_all(short_keys).with(filter).with(card),
    )
}

fn row(cx: &ConsoleRequest, FoundToken { token, username }: &FoundToken) -> Vec<Cell> {
    let serial = token.serial.as_deref().unwrap_or_default();
    let link = |label: &str, page: &str| {
        Action::link(label, address(page, [("serial", serial)])).about(serial)
    };
    let (may_help, is_in_stock) = (cx.may::<AssignToken>(), username.is_none());
    let actions = [
        link("Assign", "tokens/assign").when(may_help && is_in_stock),
        link("Unassign", "tokens/take-back").when(may_help && !is_in_stock),
        link("Resync", "tokens/resync").when(cx.may::<ResyncToken>()),
        link("Delete", "tokens/delete").dangerous().when(cx.may::<ImportTokenFiles>()),
    ];
    let kind =
        if token.kind == DeviceType::Hotp { "Counter-based (HOTP)" } else { "Time-based (TOTP)" };
    let digits = token.digits.map(|digits| format!("{digits} digits"));
    let period = token.period_seconds.map(|seconds| format!("{seconds}-second interval"));
    vec![
        Cell::text(serial).note(&token.label),
        Cell::text(kind).note(digits.into_iter().chain(period).collect::<Vec<_>>().join(", ")),
        match username {
            Some(name) => Cell::text(name).to(person::page_of(name)),
            None => Cell::pill(Tone::Plain, "unassigned"),
        },
        Cell::actions(actions.into_iter().flatten()),
    ]
}

/// The token that the address of a page names.
struct NamedToken {
    serial: String,
    username: Option<String>,
    /// The list that begins with it.
    page: String,
}

impl NamedToken {
    async fn load(cx: &ConsoleRequest) -> Result<Self, PageError> {
        let serial = cx.query.get("serial").to_owned();
        let query =
            TokenQuery { search: Some(serial.clone()), limit: Some(1), ..Default::default() };
        let found = cx.call(FindTokens { query }).await?.items.pop();
        let found = found.filter(|found| found.token.serial.as_ref() == Some(&serial));
        // The nodes judge a form: its first copy may have deleted the token.
        if found.is_none() && cx.sent.is_none() {
            return Err(PageError::NotFound("Token not found.".to_owned()));
        }
        let page = address("tokens", [("q", &*serial)]);
        Ok(Self { serial, username: found.and_then(|found| found.username), page })
    }
}

async fn assign(cx: ConsoleRequest) -> PageResult {
    let (token, person) = futures::try_join!(NamedToken::load(&cx), choice::person(&cx))?;
    let NamedToken { serial, page, .. } = token;
    let form = Form::new(&cx, "Assign token", [person]).back(&page);
    cx.ask(View::new(format!("Assign token {serial}")).with(Card::of(form)), async {
        let name = choice::chosen_person(cx.form())?;
        let body = Assignment { username: Some(name.clone()) };
        cx.call(AssignToken { id: serial.clone(), body }).await?;
        cx.done(&page, &format!("Token {serial} assigned to {name}."))
    })
    .await
}

async fn take_back(cx: ConsoleRequest) -> PageResult {
    let NamedToken { serial, username, page } = NamedToken::load(&cx).await?;
    let what = match username {
        Some(name) => format!(
            "{name} will no longer be able to sign in with this token. It can then be reassigned."
        ),
        None => "This token is already unassigned.".to_owned(),
    };
    cx.ask(cx.warning(format!("Unassign token {serial}?"), &what, "Unassign token", &page), async {
        cx.call(AssignToken { id: serial.clone(), body: Assignment { username: None } }).await?;
        cx.done(&page, &format!("Token {serial} unassigned."))
    })
    .await
}

async fn resync(cx: ConsoleRequest) -> PageResult {
    let NamedToken { serial, page, .. } = NamedToken::load(&cx).await?;
    let fields = [
        Field::text("first", "Current passcode").required(),
        Field::text("second", "Next passcode").required(),
    ];
    let view = View::new(format!("Resync token {serial}"))
        .lead("Enter two consecutive passcodes to resynchronise the token's clock or counter.")
        .with(Card::of(Form::new(&cx, "Resync", fields).back(&page)));
    cx.ask(view, async {
        let [first, second] = ["first", "second"].map(|name| cx.form().get(name).to_owned());
        cx.call(ResyncToken { id: serial.clone(), body: ResyncSpec { first, second } }).await?;
        cx.done(
            &page,
            &format!("Token {serial} resynchronised. The next passcode can be used to sign in."),
        )
    })
    .await
}

async fn delete(cx: ConsoleRequest) -> PageResult {
    let NamedToken { serial, username, page } = NamedToken::load(&cx).await?;
    let owner = username.map(|name| {
        format!("This token is assigned to {name}, who will no longer be able to sign in with it. ")
    });
    let what = owner.unwrap_or_default()
        + "The token's secret key will be deleted. This cannot be undone.";
    cx.ask(cx.warning(format!("Delete token {serial}?"), &what, "Delete token", &page), async {
        cx.call(RemoveMethod { id: serial.clone() }).await?;
        cx.done("tokens", &format!("Token {serial} deleted."))
    })
    .await
}
