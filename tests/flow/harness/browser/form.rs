//! What an administrator does in a tab: signs in to the console, fills in forms, and reads the answer.

use watchword_api as api;

use crate::harness::{Html, Outcome as _, Pages, Scene, Tab, Visit};

impl Scene {
    /// Adds a user with the password `horse`, a token with a button, and this role for these groups.
    /// Then signs the user in to the console.
    pub(crate) async fn console(&self, name: &str, role: &str, groups: &[&str]) -> Tab {
        let user = self.user(name).with_password("horse").with_hotp().await;
        self.groups(groups).await;
        let groups = groups.iter().map(ToString::to_string).collect();
        let body = api::GrantView { role: role.to_owned(), groups };
        self.perform(api::AddAdministrator { user: name.to_owned(), body }).await.done();
        let mut tab = self.tab(Pages::Console);
        tab.go(tab.to("/sign-in", Some(format!("username={name}&password=horse")))).await;
        tab.go(tab.to("/sign-in/next", Some(format!("answer={}", user.passcode(0))))).await;
        tab
    }
}

impl Html {
    /// What a browser would send for this form.
    pub(crate) fn values(&self) -> Vec<(String, String)> {
        let is_sent = |input: &Self| {
            !matches!(&*input.get("type"), "radio" | "checkbox") || input.has("checked")
        };
        let inputs = self.all("input").into_iter().filter(is_sent);
        let inputs = inputs.map(|input| (input.get("name"), input.get("value")));
        let lists = self.all("select").into_iter().filter_map(|list| {
            let options = list.all("option");
            let chosen = options.iter().find(|option| option.has("selected")).or(options.first())?;
            Some((list.get("name"), chosen.get("value")))
        });
        let areas = self.all("textarea").into_iter().map(|area| (area.get("name"), area.content()));
        inputs.chain(lists).chain(areas).collect()
    }
}

impl Tab {
    /// The request that sends `form` as the page has filled it in, but for what is `typed`.
    pub(crate) fn filled(&self, form: &Html, typed: &[(&str, &str)]) -> Visit {
        let mut fields = form.values();
        fields.retain(|(name, _)| typed.iter().all(|(other, _)| name != other));
        fields.extend(typed.iter().map(|&(name, value)| (name.to_owned(), value.to_owned())));
        self.to(&form.get("action"), Some(serde_urlencoded::to_string(fields).expect("a form")))
    }
}

/// Presses the button whose label begins like this, after something was `typed` into its form.
pub(crate) async fn press(tab: &mut Tab, button: &str, typed: &[(&str, &str)]) {
    let forms = tab.page.all("form");
    let with = |fits: &dyn Fn(String) -> bool| {
        forms.iter().find(|form| form.all("button").iter().any(|it| fits(it.text())))
    };
    let form = with(&|label| label == button).or_else(|| with(&|label| label.starts_with(button)));
    let form = form.unwrap_or_else(|| panic!("no button {button}: {}", tab.page.text()));
    tab.go(tab.filled(form, typed)).await;
}

#[track_caller]
pub(crate) fn assert_says(tab: &Tab, words: &str) {
    let text = tab.page.text();
    assert!(text.contains(words), "{words:?} is not in: {text}");
}
