//! People and their tokens: where they come from, and what a help desk does with them.

mod access;
mod block;
pub(crate) mod campaign;
mod group_names;
mod groups;
pub(crate) mod guest;
mod inventory;
mod job;
mod list;
mod mail;
mod name_list;
mod outbox;
mod recovery;
pub(crate) mod scim;
mod standing;
mod sync;
pub(crate) mod token_import;
mod tokens;
mod users;
mod verification;

use crate::harness::{Scene, Tab, assert_says, press};

/// Adds the user `desk` with this role, who signs in to the console.
async fn console(at: &Scene, role: &str, groups: &[&str]) -> Tab {
    at.console("desk", role, groups).await
}

/// Follows the last link with this text.
async fn follow(tab: &mut Tab, text: &str) {
    let link = tab.page.all("a").into_iter().rfind(|link| link.text() == text);
    let address = link.unwrap_or_else(|| panic!("no link {text}: {:?}", tab.page)).get("href");
    let path = address.split('?').next().unwrap_or_default();
    assert!(path.split('/').all(|part| ![".", ".."].contains(&part)), "browsers shorten {path}");
    tab.open(&address).await;
}

fn encoded(value: &str) -> String {
    value.bytes().map(|byte| format!("%{byte:02X}")).collect()
}
