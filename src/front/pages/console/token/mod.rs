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
    let places = [("", "All"), ("stock", "In stock"), ("people", "Handed out")];
    let filter = Form::filter(
        &cx,
        [Field::text("q", "Serial number or name"), Field::choice("where", "Where", places)],
    );
    let rows = page.items.iter().map(|token| row(&cx, token));
    let table = Table::new(&["Serial number", "Type", "Assigned to", "Actions"], rows);
    // To sort one page of several would mislead.
    let is_whole = page.next.is_none() && !cx.query.has("after");
    let table = if is_whole { table.sortable(&cx) } else { table }.otherwise(
        match (&page.next, is_filtered) {
            (Some(_), _) => "None so far. The next page searches further.",
            (None, true) => "No token fits.",
            (None, false) => "There are no tokens yet. Import the file that came with them.",
        },
    );
    let from = |after| address("tokens", cx.query.only(&["q", "where"]).chain([("after", after)]));
    let pages = [
        Action::link("First page", from("")).when(cx.query.has("after")),
        page.next.as_deref().map(|next| Action::link("Next page", from(next))),
    ];
    let offers = [
        Action::link("Import tokens", "tokens/import").first().when(cx.may::<ImportTokenFiles>()),
        Action::link("Export the keys", "tokens/download").when(cx.may::<ExportTokens>()),
    ];
    let pages: Vec<_> = pages.into_iter().flatten().collect();
    let card = Card::of(table).with_all((!pages.is_empty()).then(|| Actions::new(pages)));
    let view = View::new("Tokens").lead(
        "Hardware tokens, by their serial numbers. Authenticator apps are on their owners’ pages.",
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
        link("Hand out", "tokens/assign").when(may_help && is_in_stock),
        link("Take back", "tokens/take-back").when(may_help && !is_in_stock),
        link("Resync", "tokens/resync").when(cx.may::<ResyncToken>()),
        link("Delete", "tokens/delete").dangerous().when(cx.may::<ImportTokenFiles>()),
    ];
    let kind = if token.kind == DeviceType::Hotp { "Counter (HOTP)" } else { "Clock (TOTP)" };
    let digits = token.digits.map(|digits| format!("{digits} digits"));
    let period = token.period_seconds.map(|seconds| format!("every {seconds} seconds"));
    vec![
        Cell::text(serial).note(&token.label),
        Cell::text(kind).note(digits.into_iter().chain(period).collect::<Vec<_>>().join(", ")),
        match username {
            Some(name) => Cell::text(name).to(person::page_of(name)),
            None => Cell::pill(Tone::Plain, "in stock"),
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
            return Err(PageError::NotFound("There is no such token any more.".to_owned()));
        }
        let page = address("tokens", [("q", &*serial)]);
        Ok(Self { serial, username: found.and_then(|found| found.username), page })
    }
}

async fn assign(cx: ConsoleRequest) -> PageResult {
    let (token, person) = futures::try_join!(NamedToken::load(&cx), choice::person(&cx))?;
    let NamedToken { serial, page, .. } = token;
    let form = Form::new(&cx, "Hand it out", [person]).back(&page);
    cx.ask(View::new(format!("Hand out token {serial}")).with(Card::of(form)), async {
        let name = choice::chosen_person(cx.form())?;
        let body = Assignment { username: Some(name.clone()) };
        cx.call(AssignToken { id: serial.clone(), body }).await?;
        cx.done(&page, &format!("Token {serial} now belongs to {name}."))
    })
    .await
}

async fn take_back(cx: ConsoleRequest) -> PageResult {
    let NamedToken { serial, username, page } = NamedToken::load(&cx).await?;
    let what = match username {
        Some(name) => format!("It goes into stock, and {name} can no longer sign in with it."),
        None => "It is in stock already.".to_owned(),
    };
    cx.ask(cx.warning(format!("Take back token {serial}?"), &what, "Take it back", &page), async {
        cx.call(AssignToken { id: serial.clone(), body: Assignment { username: None } }).await?;
        cx.done(&page, &format!("Token {serial} is in stock."))
    })
    .await
}

async fn resync(cx: ConsoleRequest) -> PageResult {
    let NamedToken { serial, page, .. } = NamedToken::load(&cx).await?;
    let fields = [
        Field::text("first", "A code").required(),
        Field::text("second", "The code after it").required(),
    ];
    let view = View::new(format!("Resync token {serial}"))
        .lead("Two codes in a row bring its clock or counter back in step.")
        .with(Card::of(Form::new(&cx, "Resync", fields).back(&page)));
    cx.ask(view, async {
        let [first, second] = ["first", "second"].map(|name| cx.form().get(name).to_owned());
        cx.call(ResyncToken { id: serial.clone(), body: ResyncSpec { first, second } }).await?;
        cx.done(&page, &format!("Token {serial} is in step again. Its next code works."))
    })
    .await
}

async fn delete(cx: ConsoleRequest) -> PageResult {
    let NamedToken { serial, username, page } = NamedToken::load(&cx).await?;
    let owner = username.map(|name| format!("It belongs to {name}, who loses this method. "));
    let what = owner.unwrap_or_default() + "The nodes forget its key. This cannot be undone.";
    cx.ask(cx.warning(format!("Delete token {serial}?"), &what, "Delete it", &page), async {
        cx.call(RemoveMethod { id: serial.clone() }).await?;
        cx.done("tokens", &format!("Token {serial} is deleted."))
    })
    .await
}
