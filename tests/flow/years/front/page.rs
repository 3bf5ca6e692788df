//! The sign-in pages to which web applications send their users.

use watchword_base::sender::Sender;

use super::Input;
use crate::harness::{Departure, Scene, WebTab};
use crate::years::model::Place;

/// A browser that returns to the application after an accepted sign-in.
pub(crate) struct Return {
    pub(super) departure: Departure,
    pub(super) took_code: bool,
}

/// Opens `url` in a new browser, and answers what the pages ask.
pub(super) async fn sign_in(
    at: &Scene,
    url: &str,
    name: &str,
    place: Place,
    input: &Input,
) -> Option<Return> {
    let mut tab = at.web_tab();
    tab.sender = Sender::At(place.address().into());
    tab.open(url).await;
    if asks_for(&tab, "password") {
        tab.type_password(name, &input.password).await;
    }
    let took_code = asks_for(&tab, "answer");
    if took_code {
        tab.type_answer(input.answer()?).await;
    }
    if tab.left_for.is_none() && tab.page.0.contains("/sign-in/skip") {
        tab.press("Not now", &[]).await;
    }
    let departure = tab.left_for.filter(|it| !it.fields.contains_key("error"))?;
    Some(Return { departure, took_code })
}

fn asks_for(tab: &WebTab, field: &str) -> bool {
    tab.left_for.is_none() && tab.page.0.contains(&format!("name=\"{field}\""))
}
