//! Showing the second factor again before a change.
//!
//! Only a button makes a phone ring. A link, a reload or a page that was left open never does: each
//! question that nobody answers counts towards the lock-out.

use axum::Form;
use axum::extract::Query;
use serde::Deserialize;
use watchword_admin::{LoginView, Reassurance};

use super::person::Person;
use crate::answer::{Answer, Question, Step};
use crate::nodes::Problem;
use crate::page::{Message, Shown, show};
use crate::words::english;

/// The page that the person wanted.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Wanted {
    then: String,
}

impl Wanted {
    /// A page of the portal, and nothing else.
    fn page(&self) -> &str {
        let is_plain = |one: char| one.is_ascii_alphanumeric() || "-/?=".contains(one);
        if self.then.chars().all(is_plain) { &self.then } else { "" }
    }

    /// The page that asks for the second factor on the way there.
    fn question(&self) -> String {
        format!("confirm/next?then={}", self.page())
    }
}

pub(crate) async fn ask(person: Person, Query(wanted): Query<Wanted>) -> Shown {
    let Person { visitor, account, page } = person;
    if account.may_change {
        return Ok(visitor.go(wanted.page()));
    }
    let title = english("Confirm that it is you");
    if account.methods.is_empty() {
        let text = english(
            "Sign out, and sign in again. If you see this page again, ask your help desk for a code.",
        );
        return show(&Message::new(page, title, text).last());
    }
    let text = english(
        "Before a change we ask once more, in case somebody else has found this page open.",
    );
    show(&Message::new(page, title, text).with_button(english("Ask me now")))
}

pub(crate) async fn begin(person: Person, Query(wanted): Query<Wanted>) -> Shown {
    let login = person.visitor.api().post("/account/reassurance", Reassurance::default()).await?;
    go_on(person, &wanted, Some(login))
}

pub(crate) async fn next(
    person: Person,
    Query(wanted): Query<Wanted>,
    Query(step): Query<Step>,
) -> Shown {
    let look = Reassurance { wait_seconds: step.wait_seconds(), ..Reassurance::default() };
    let at = &wanted.question();
    match continued(&person, look).await? {
        login if step.wait => {
            let asks = login.and_then(|login| login.asks);
            Ok(step.after_waiting(&person.visitor, asks.as_deref(), at))
        }
        Some(login) if login.status == "open" => {
            let login = &person.visitor.with_question(login);
            Question { login, way: &step.way, at, trial: None }.show(person.page)
        }
        ended => go_on(person, &wanted, ended),
    }
}

pub(crate) async fn answer(
    person: Person,
    Query(wanted): Query<Wanted>,
    Form(answer): Form<Answer>,
) -> Shown {
    let (passcode, passkey) = (answer.typed(), answer.passkey());
    let login = continued(&person, Reassurance { passcode, passkey, ..Default::default() }).await?;
    go_on(person, &wanted, login)
}

/// Goes on with the open question. `None`: there is none any more.
async fn continued(person: &Person, said: Reassurance) -> Result<Option<LoginView>, Problem> {
    let Some(login) = person.visitor.login.clone() else { return Ok(None) };
    let said = Reassurance { login: Some(login), ..said };
    Problem::unless_gone(person.visitor.api().post("/account/reassurance", said).await)
}

fn go_on(person: Person, wanted: &Wanted, login: Option<LoginView>) -> Shown {
    let Person { visitor, page, .. } = person;
    let ended = match login {
        Some(login) if login.status == "open" => {
            return Ok(visitor.waiting(visitor.go(&wanted.question()), &login));
        }
        Some(login) if login.status == "refused" => {
            let text =
                english("The code was wrong, nobody answered, or it took too long. Begin again.");
            show(&Message::new(page, english("That did not work"), text).leading_to(wanted.page()))?
        }
        // If nothing was confirmed, that page asks again.
        _ => visitor.go(wanted.page()),
    };
    Ok(visitor.done_waiting(ended))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_leads_only_to_others_of_the_portal() {
        let next = |then: &str| Wanted { then: then.to_owned() }.page().to_owned();
        assert_eq!(next("add/text?replaces=0a-0b"), "add/text?replaces=0a-0b");
        for evil in ["https://evil.example", "\\\\evil.example", "a\r\nb", "..%2f", "@evil.example"]
        {
            assert_eq!(next(evil), "", "{evil:?}");
        }
    }
}
