//! The console's forms: none asks for a keyword, a mistake stands beside its field and loses nothing,
//! and a change says whom it affects.

mod application;
mod attribute;
mod backup;
mod backup_copies;
mod block;
mod density;
mod keyword;
mod mistake;
mod operations;
mod personal_data;
mod policy;
mod provider;
mod rare_work;
mod reply;
mod role;
mod sign_in_log;
mod source;
mod token;
pub(super) mod walk;
mod web;

use crate::harness::{Html, Scene, Tab, assert_says};

/// Signs the owner Ann in to the console. She has a token with a button.
async fn owner(at: &Scene) -> Tab {
    at.console("ann", "owner", &[]).await
}

/// The form that has the page's main button.
fn form(tab: &Tab) -> Html {
    let mut forms = tab.page.all("form").into_iter();
    forms.find(|form| form.get("class") == "fields").unwrap_or_else(|| panic!("{:?}", tab.page))
}

fn value(tab: &Tab, name: &str) -> String {
    let mut all = form(tab).values().into_iter();
    all.find(|(one, _)| one == name).map(|(_, value)| value).unwrap_or_default()
}

/// Sends the form as the page has filled it in, but for what is `typed`.
async fn send(tab: &mut Tab, typed: &[(&str, &str)]) {
    tab.go(tab.filled(&form(tab), typed)).await;
}

/// The same for a form with a file.
async fn upload(tab: &mut Tab, file: &str, typed: &[(&str, &str)]) {
    let form = form(tab);
    let mut fields = form.values();
    fields.retain(|(name, _)| name != "file" && typed.iter().all(|(other, _)| name != other));
    let fields = fields.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let part = |head: &str, value: &str| {
        format!("--part\r\nContent-Disposition: form-data; name={head}\r\n\r\n{value}\r\n")
    };
    let mut body = part("\"file\"; filename=\"upload\"", file);
    for (name, value) in fields.chain(typed.iter().copied()) {
        body += &part(&format!("{name:?}"), value);
    }
    tab.go(tab.to(&form.get("action"), Some(body + "--part--\r\n"))).await;
}

/// Follows the first link whose text begins like this.
async fn follow(tab: &mut Tab, text: &str) {
    let link = tab.page.all("a").into_iter().find(|link| link.text().starts_with(text));
    let link = link.unwrap_or_else(|| panic!("no link {text:?}: {}", tab.page.text()));
    tab.open(&link.get("href")).await;
}

/// Asserts that one field has a mistake beside it: this one, with these words.
#[track_caller]
fn assert_mistake(tab: &Tab, field: &str, words: &str) {
    let all = tab.page.all("p").into_iter().filter(|it| it.get("class") == "wrong");
    let all: Vec<_> = all.map(|it| (it.get("id"), it.text())).collect();
    let is_it = |(id, text): &(String, String)| {
        *id == format!("post-{field}-mistake") && text.contains(words)
    };
    assert!(matches!(&all[..], [only] if is_it(only)), "{all:?} {:?}", tab.page.news());
    assert!(!tab.page.text().contains(" --"), "a flag: {:?}", tab.page.news());
}
