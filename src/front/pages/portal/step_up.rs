//! Showing the second factor again before a change.
//!
//! Only a button makes a phone ring. A link, a reload or a page that was left open never does: each
//! question that nobody answers counts towards the lock-out.

use std::future::ready;

use axum::Form;
use axum::extract::Query;
use serde::Deserialize;
use watchword_api::{AccountView, LoginState, LoginView, PageStep, Reassurance, StepUp};
use watchword_sign_in::{
    ACCESS_PASS_REQUIRED, MessagePage, NO_USABLE_METHOD, PASSKEY_REQUIRED, PageError, PageResult,
    PromptAnswer, PromptQuery, STRONGER_METHOD_REQUIRED, english, render,
};

use crate::portal::signed_in_user::PortalUser;

/// The way of a passkey, as the nodes name it.
const PASSKEY: &str = "passkey";

/// The page that the person wanted.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct ReturnTo {
    then: String,
    /// Whether that page needs a passkey.
    passkey: bool,
}

impl ReturnTo {
    /// A page of the portal, and nothing else.
    fn page(&self) -> &str {
        let is_plain = |one: char| one.is_ascii_alphanumeric() || "-/?=".contains(one);
        if self.then.chars().all(is_plain) { &self.then } else { "" }
    }

    /// The page that asks for the second factor on the way there.
    fn question(&self) -> String {
        let passkey = if self.passkey { "passkey=true&" } else { "" };
        format!("confirm/next?{passkey}then={}", self.page())
    }

    /// Whether the person can go there at once. Only that page knows which passkey is good enough.
    fn is_open_to(&self, account: &AccountView) -> bool {
        account.may_change && !self.passkey
    }

    /// `login` without the ways that would not help there.
    fn narrow(&self, mut login: LoginView) -> LoginView {
        login.ways.retain(|way| !self.passkey || way == PASSKEY);
        login
    }
}

pub(crate) async fn ask(person: PortalUser, Query(return_to): Query<ReturnTo>) -> PageResult {
    let PortalUser { visitor, account, page } = person;
    if return_to.is_open_to(&account) {
        return Ok(visitor.redirect(return_to.page()));
    }
    let title = english("Verify your identity");
    let offers = |way: &str| account.step_up_ways.iter().any(|one| one == way);
    if account.methods.is_empty() && !offers("pass") {
        let text = english(
            "Sign out and sign in again. If this page comes back, ask your help desk for a temporary access pass.",
        );
        return render(&MessagePage::new(page, title, text).last());
    }
    if account.needs_access_pass {
        return render(&MessagePage::new(page, title, ACCESS_PASS_REQUIRED));
    }
    if account.step_up_ways.is_empty() {
        return render(&MessagePage::new(page, title, NO_USABLE_METHOD));
    }
    if return_to.passkey {
        let message = MessagePage::new(page, title, PASSKEY_REQUIRED);
        let button = english("Verify now");
        return render(&if offers(PASSKEY) { message.with_button(button) } else { message });
    }
    let text = if account.needs_stronger_method {
        STRONGER_METHOD_REQUIRED
    } else {
        english("To protect your account, we need to verify your identity before you make changes.")
    };
    render(&MessagePage::new(page, title, text).with_button(english("Verify now")))
}

pub(crate) async fn begin(person: PortalUser, Query(return_to): Query<ReturnTo>) -> PageResult {
    // Another tab was quicker.
    if return_to.is_open_to(&person.account) {
        return Ok(person.visitor.redirect(return_to.page()));
    }
    let ask = return_to.passkey.then(|| PASSKEY.to_owned());
    let page = Some(PageStep { ask, ..person.visitor.first_step(person.visitor.form_id())? });
    let login = send(&person, Reassurance { page, ..Reassurance::default() }).await?;
    go_on(person, &return_to, Some(login), &PromptAnswer::default()).await
}

pub(crate) async fn next(
    person: PortalUser,
    Query(return_to): Query<ReturnTo>,
    Query(query): Query<PromptQuery>,
) -> PageResult {
    let (page, wait_seconds) = (Some(person.visitor.look_step()), query.wait_seconds());
    let look = Reassurance { page, wait_seconds, ..Reassurance::default() };
    let at = &return_to.question();
    match continued(&person, look).await? {
        Some(login) if login.status != LoginState::Accepted => match query.wait {
            true => {
                let shown = PromptQuery::shown_of(&login);
                Ok(query.after_waiting(&person.visitor, shown.as_deref(), at))
            }
            false => person.visitor.show_question(person.page, return_to.narrow(login), at, &query),
        },
        ended => go_on(person, &return_to, ended, &PromptAnswer::default()).await,
    }
}

pub(crate) async fn answer(
    person: PortalUser,
    Query(return_to): Query<ReturnTo>,
    Form(answer): Form<PromptAnswer>,
) -> PageResult {
    let page @ Some(_) = person.visitor.answer_step(&answer)? else {
        return Ok(person.visitor.redirect(&return_to.question()));
    };
    let (passcode, passkey) = (answer.typed(), answer.passkey());
    let step = Reassurance { passcode, passkey, page, ..Reassurance::default() };
    let login = continued(&person, step).await?;
    go_on(person, &return_to, login, &answer).await
}

/// Goes on with the latest question. `None`: there is none any more.
async fn continued(person: &PortalUser, step: Reassurance) -> Result<Option<LoginView>, PageError> {
    if !person.visitor.has_pending_login() {
        return Ok(None);
    }
    let step = Reassurance { login: person.visitor.login.clone(), ..step };
    PageError::optional(send(person, step).await)
}

async fn send(person: &PortalUser, body: Reassurance) -> Result<LoginView, PageError> {
    person.visitor.call(StepUp { body }).await
}

async fn go_on(
    person: PortalUser,
    return_to: &ReturnTo,
    login: Option<LoginView>,
    answer: &PromptAnswer,
) -> PageResult {
    let PortalUser { visitor, page, .. } = person;
    // If nothing was confirmed, that page asks again.
    let wanted = visitor.clear_pending_login(visitor.redirect(return_to.page()));
    match login {
        Some(login) if login.status == LoginState::Accepted => {
            Ok(visitor.keep_last_way(wanted, &login))
        }
        Some(login) => {
            let (login, at) = (return_to.narrow(login), return_to.question());
            visitor.after_answer(ready(page), login, &at, answer).await
        }
        None => Ok(wanted),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_leads_only_to_others_of_the_portal() {
        let next =
            |then: &str| ReturnTo { then: then.to_owned(), passkey: false }.page().to_owned();
        assert_eq!(next("add/text?replaces=0a-0b"), "add/text?replaces=0a-0b");
        for evil in ["https://evil.example", "\\\\evil.example", "a\r\nb", "..%2f", "@evil.example"]
        {
            assert_eq!(next(evil), "", "{evil:?}");
        }
    }
}
