//! The first steps with a new cluster: the link for the first owner, the set-up list, and the forms
//! that it leads to.

mod directory;
mod essentials;
mod first_owner;
mod list;

use watchword_api::{self as api, parse_key};
use watchword_base::clock;
use watchword_core::factor::{Algorithm, DIGITS_MIN, Generator, totp};

use crate::harness::{Html, Outcome as _, Pages, Scene, Tab, Visit};

const PASSWORD: &str = "correct horse";

/// Makes a link, and returns its address.
async fn link(at: &Scene) -> String {
    let code = at.perform(api::AddOwnerLink {}).await.done().code;
    format!("{}{code}", api::OWNER_LINK_PATH)
}

async fn open(at: &Scene, address: &str) -> Tab {
    let mut tab = at.tab(Pages::Console);
    tab.open(address).await;
    tab
}

fn input(tab: &Tab, name: &str) -> Html {
    let found = tab.page.all("input").into_iter().find(|input| input.get("name") == name);
    found.unwrap_or_else(|| panic!("no field {name}: {}", tab.page.text()))
}

fn heading(tab: &Tab) -> String {
    tab.page.all("h1").first().map(Html::text).unwrap_or_default()
}

/// The request that sends the last form of the page as it stands, but for these `changes`.
fn sending(tab: &Tab, changes: &[(&str, &str)]) -> Visit {
    tab.filled(&tab.page.all("form").pop().expect("a form"), changes)
}

async fn send(tab: &mut Tab, changes: &[(&str, &str)]) {
    tab.go(sending(tab, changes)).await;
}

/// What an app shows now that has scanned the first owner's page.
async fn passcode(at: &Scene, tab: &Tab) -> String {
    let key = parse_key(&input(tab, "key").get("value")).expect("a key");
    let step = totp::step(at.run(async move |_| clock::now()).await, 30);
    Generator::new(&key, Algorithm::Sha1, DIGITS_MIN).passcode(step)
}

/// The request that makes `name` the first owner.
async fn claim(at: &Scene, tab: &Tab, name: &str) -> Visit {
    let passcode = passcode(at, tab).await;
    let passwords = [("password", PASSWORD), ("again", PASSWORD)];
    sending(tab, &[passwords, [("username", name), ("passcode", passcode.as_str())]].concat())
}

/// Makes ann the first owner, and returns her browser.
async fn owner(at: &Scene) -> Tab {
    let mut tab = open(at, &link(at).await).await;
    tab.go(claim(at, &tab, "ann").await).await;
    assert!(tab.page.text().contains("Sign out"), "{}", tab.page.text());
    tab
}
