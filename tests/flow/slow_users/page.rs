//! The sign-in pages, in a browser that runs their script.

use std::time::Duration;

use tokio::time::sleep;

use super::Method;
use super::person::{PASSWORD, Person};
use crate::harness::passkey::{PAGE, VERIFIED, sign};
use crate::harness::{Html, Pages, Tab, WebTab};

/// The longest pause between two polls of a waiting page.
const POLL_PAUSE: Duration = Duration::from_secs(2);

/// What the tabs for our own sites and for web applications have in common.
pub(super) trait SignInTab {
    fn page(&self) -> &Html;
    fn is_signed_in(&self) -> bool;
    /// Returns the status.
    async fn load(&mut self, address: &str) -> u16;
    async fn submit(&mut self, form: &Html, typed: &[(&str, &str)]);
}

pub(super) async fn at_own_site(site: Pages, person: &Person) -> bool {
    let mut tab = person.at.tab(site);
    tab.go(tab.to("/sign-in", Some(format!("username={}&password={PASSWORD}", person.name)))).await;
    answer(tab, person).await
}

pub(super) async fn for_application(address: &str, person: &Person) -> bool {
    let mut tab = person.at.web_tab();
    tab.open(address).await;
    tab.type_password(&person.name, PASSWORD).await;
    answer(tab, person).await
}

/// Answers the page that asks for the second factor. Returns whether the user is signed in.
pub(super) async fn answer(mut tab: impl SignInTab, person: &Person) -> bool {
    let page = tab.page().clone();
    let with = |element, attribute| page.all(element).into_iter().find(|it| it.has(attribute));
    match with("progress", "data-seconds").or_else(|| with("form", "data-seconds")) {
        Some(timer) => {
            person.sees_seconds_left(timer.get("data-seconds").parse().expect("seconds"))
        }
        None => person.has_no_deadline.set(true),
    }
    if let Some(poll) = with("div", "hx-get") {
        let number = page.all("p").into_iter().find(|it| it.get("id") == "number");
        person.number.set(number.map(|it| it.text().parse().expect("a number")));
        while tab.load(&poll.get("hx-get")).await == 204 {
            sleep(POLL_PAUSE).await;
        }
        return tab.is_signed_in();
    }
    let form = page.all("form").into_iter().find(|it| it.get("class") == "card");
    let form = form.unwrap_or_else(|| panic!("{} is not asked: {}", person.name, page.text()));
    if person.method != Method::Passkey {
        if let Some(code) = person.types().await {
            tab.submit(&form, &[("answer", code)]).await;
        }
    } else if person.gets_ready().await {
        let signed = sign(&form.get("data-passkey"), PAGE, VERIFIED, 7);
        let fields = [
            ("credential", &*signed.credential),
            ("client_data", &signed.client_data),
            ("authenticator_data", &signed.authenticator_data),
            ("signature", &signed.signature),
        ];
        tab.submit(&form, &fields).await;
    }
    tab.is_signed_in()
}

impl SignInTab for Tab {
    fn page(&self) -> &Html {
        &self.page
    }

    fn is_signed_in(&self) -> bool {
        self.page.text().contains("Sign out")
    }

    async fn load(&mut self, address: &str) -> u16 {
        self.open(address).await;
        self.status
    }

    async fn submit(&mut self, form: &Html, typed: &[(&str, &str)]) {
        self.go(self.filled(form, typed)).await;
    }
}

impl SignInTab for WebTab {
    fn page(&self) -> &Html {
        &self.page
    }

    fn is_signed_in(&self) -> bool {
        self.left_for.as_ref().is_some_and(|answer| !answer.fields.contains_key("error"))
    }

    async fn load(&mut self, address: &str) -> u16 {
        self.open(address).await;
        self.status
    }

    async fn submit(&mut self, form: &Html, typed: &[(&str, &str)]) {
        let values = form.values();
        let hidden = values.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        let hidden = hidden.filter(|(name, _)| typed.iter().all(|(other, _)| name != other));
        self.post(&form.get("action"), &[&hidden.collect::<Vec<_>>(), typed].concat()).await;
    }
}
