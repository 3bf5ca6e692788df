//! Lists the people whose tokens have keys under 128 bits.

use watchword_api::{FoundToken, ListShortKeys, PageQuery};
use watchword_sign_in::{PageError, PageResult};

use super::ROWS;
use crate::console::component::{Action, Actions, Card, Cell, Table, Text, Tone, View, counted};
use crate::console::people::person;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;

const PAGE: &str = "tokens/short-keys";

/// Says that there are such tokens, if there are.
pub(super) async fn notice(cx: &ConsoleRequest) -> Result<Option<Text>, PageError> {
    let page = cx.call(ListShortKeys { query: PageQuery { after: None, limit: Some(1) } }).await?;
    Ok(page.total.filter(|total| *total > 0).map(|total| {
        let tokens = counted(total as u64, "token has", "tokens have");
        Text::notice(Tone::Warn, "", format!("{tokens} a short key.")).link("See whose", PAGE)
    }))
}

pub(super) async fn list(cx: ConsoleRequest) -> PageResult {
    let query = PageQuery { after: cx.query.text("after"), limit: Some(ROWS) };
    let page = cx.call(ListShortKeys { query }).await?;
    let table = Table::new(&["Who has it", "Token", "Imported"], page.items.iter().map(row))
        .otherwise("No token has a short key.");
    let next = page.next.as_deref().map(|next| address(PAGE, [("after", next)]));
    let next = next.map(|to| Actions::new([Action::link("Next page", to)]));
    let view = View::new("Short keys").lead(
        "These tokens were imported with keys under 128 bits. Invite their owners to set up a new method, and then remove the old one.",
    );
    cx.show(view.with(Card::of(table).with_all(next)))
}

fn row(FoundToken { token, username }: &FoundToken) -> Vec<Cell> {
    vec![
        match username {
            Some(name) => Cell::text(name).to(person::page_of(name)),
            None => Cell::pill(Tone::Plain, "in stock"),
        },
        Cell::text(token.serial.as_deref().unwrap_or("Authenticator app")).note(&token.label),
        Cell::time(&token.created),
    ]
}
