//! A mistake at the second factor costs one step. The browser runs no script, and each of its requests
//! goes to the next node.

mod causes;
mod copies;
mod ways;

use crate::harness::{Pages, Scene, Tab, User, Visit};

const PASSWORD: &str = "correct horse";
const NUMBER: &str = "+442079460123";
const ACCOUNT: &str = "Your sign-in methods";
const TEXTED: &str = "Enter the code from the text";

async fn jo_with_token(at: &Scene) -> User {
    at.user("jo").with_password(PASSWORD).with_hotp().await
}

async fn failures(at: &Scene) -> u32 {
    at.settle().await;
    at.view("jo").await.passcode_failures
}

/// The request for the button that begins with `label`. `typed` is what the form's own fields add.
fn click(tab: &Tab, label: &str, typed: &str) -> Visit {
    let found = tab.page.all("form").into_iter().find_map(|form| {
        let button = form.all("button").into_iter().find(|it| it.text().starts_with(label))?;
        Some((form, button))
    });
    let (form, button) = found.unwrap_or_else(|| panic!("no {label:?}: {}", tab.page.text()));
    let hidden = form.all("input").into_iter().filter(|it| it.get("type") == "hidden");
    let named = hidden.chain([button]).filter(|it| !it.get("value").is_empty());
    let fields = named.map(|it| format!("{}={}", it.get("name"), it.get("value")));
    let fields: Vec<_> = fields.chain((!typed.is_empty()).then(|| typed.to_owned())).collect();
    tab.to(&form.get("action"), Some(fields.join("&")))
}

async fn press(tab: &mut Tab, label: &str) {
    tab.go(click(tab, label, "")).await;
}

async fn answer(tab: &mut Tab, code: &str) {
    tab.go(click(tab, "Continue", &format!("answer={code}"))).await;
}

async fn choose(tab: &mut Tab, way: &str) {
    let link = tab.page.all("a").into_iter().find(|it| it.text() == "Use another way");
    tab.open(&link.expect("another way").get("href")).await;
    press(tab, way).await;
}

/// Opens the first page, and returns the request of its form.
async fn password_form(tab: &mut Tab, name: &str, password: &str) -> Visit {
    tab.open("/").await;
    click(tab, "Continue", &format!("username={name}&password={}", password.replace(' ', "+")))
}

async fn give_password(tab: &mut Tab) {
    let form = password_form(tab, "jo", PASSWORD).await;
    tab.go(form).await;
}

/// A new browser at the portal, after Jo's password.
async fn after_password(at: &Scene) -> Tab {
    let mut tab = at.tab(Pages::Portal);
    give_password(&mut tab).await;
    tab
}

async fn sign_in_again(tab: &mut Tab) {
    press(tab, "Sign out").await;
    give_password(tab).await;
}

fn title(tab: &Tab) -> String {
    tab.page.all("h1").first().map(|title| title.text()).unwrap_or_default()
}

fn field(tab: &Tab, name: &str) -> String {
    let field = tab.page.all("input").into_iter().find(|it| it.get("name") == name);
    field.expect("the field").get("value")
}

/// The number that the page shows for the app.
fn number(tab: &Tab) -> Option<u8> {
    tab.page.all("p").into_iter().find(|it| it.get("id") == "number")?.text().parse().ok()
}

/// Checks the title, and that the page names one cause, with these words.
#[track_caller]
fn assert_says(tab: &Tab, heading: &str, cause: &str) {
    let news = tab.page.news();
    let is_so = matches!(&news[..], [only] if only.contains(cause));
    assert!(title(tab) == heading && is_so, "{}", tab.page.text());
}
