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
        Text::notice(Tone::Warn, "", format!("{tokens} a secret key shorter than 128 bits."))
            .link("View tokens", PAGE)
    }))
}

pub(super) async fn list(cx: ConsoleRequest) -> PageResult {
    let query = PageQuery { after: cx.query.text("after"), limit: Some(ROWS) };
    let page = cx.call(ListShortKeys { query }).await?;
    let table = Table::new(&["Assigned to", "Token", "Imported"], page.items.iter().map(row))
        .otherwise("No tokens with short keys found.");
    let next = page.next.as_deref().map(|next| address(PAGE, [("after", next)]));
    let next = next.map(|to| Actions::new([Action::link("Next page", to)]));
    let view = View::new("Tokens with short keys").lead(
        "These tokens were imported with secret keys shorter than 128 bits. Invite the users to \
         enrol a new method, then remove the old one.",
    );
    cx.show(view.with(Card::of(table).with_all(next)))
}

fn row(FoundToken { token, username }: &FoundToken) -> Vec<Cell> {
    vec![
        match username {
            Some(name) => Cell::text(name).to(person::page_of(name)),
            None => Cell::pill(Tone::Plain, "unassigned"),
        },
        Cell::text(token.serial.as_deref().unwrap_or("Authenticator app")).note(&token.label),
        Cell::time(&token.created),
    ]
}
