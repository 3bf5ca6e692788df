//! Signing in and out.

use askama::Template;
use axum::Form;
use axum::extract::Query;
use serde::Deserialize;
use watchword_admin::{SignIn, SignedIn};

use super::answer::{Answer, Question, Step};
use super::nodes::Problem;
use super::page::{Page, Shown, show};
use super::visitor::Visitor;
use super::words::{Words, english};

/// The page that asks for the second factor.
const NEXT: &str = "sign-in/next";

#[derive(Template)]
#[template(path = "sign_in.html")]
struct NameAndPassword<'a> {
    page: Page,
    username: &'a str,
    languages: &'static [Words],
}

/// The first page for somebody who is not signed in.
pub(crate) fn ask(page: Page, username: &str) -> Shown {
    show(&NameAndPassword { page, username, languages: Words::all() })
}

/// What somebody has typed there.
#[derive(Deserialize)]
pub(crate) struct Typed {
    username: String,
    password: String,
}

pub(crate) async fn begin(visitor: Visitor, Form(typed): Form<Typed>) -> Shown {
    let (username, password) = (typed.username.clone(), Some(typed.password));
    let sign_in =
        SignIn { username, password, portal: visitor.site().is_portal(), ..SignIn::default() };
    let flaw = match visitor.api().sign_in(sign_in).await {
        Ok(signed_in) if signed_in.login.status != "refused" => {
            return go_on(&visitor, Some(signed_in)).await;
        }
        Ok(_) => english("The name or the password is wrong, or you cannot sign in at the moment.")
            .to_owned(),
        Err(problem) => problem.flaw()?,
    };
    ask(visitor.page().await.flawed(&flaw), &typed.username)
}

/// The page for the second factor. It shows what is asked now, at any node.
pub(crate) async fn next(visitor: Visitor, Query(step): Query<Step>) -> Shown {
    let look = SignIn { wait_seconds: step.wait_seconds(), ..SignIn::default() };
    match continued(&visitor, look).await? {
        Some(SignedIn { login, secret: None, .. }) if step.wait => {
            Ok(step.after_waiting(&visitor, login.asks.as_deref(), NEXT))
        }
        None if step.wait => Ok(visitor.go(NEXT)),
        Some(SignedIn { login, .. }) if login.status == "open" => {
            let (login, way) = (&visitor.with_question(login), &step.way);
            Question { login, way, at: NEXT, trial: None }.show(visitor.page().await)
        }
        ended => go_on(&visitor, ended).await,
    }
}

pub(crate) async fn answer(visitor: Visitor, Form(answer): Form<Answer>) -> Shown {
    let said = SignIn { passcode: answer.typed(), passkey: answer.passkey(), ..SignIn::default() };
    go_on(&visitor, continued(&visitor, said).await?).await
}

/// Goes on with the visitor's sign-in. `None`: there is none any more.
async fn continued(visitor: &Visitor, said: SignIn) -> Result<Option<SignedIn>, Problem> {
    let Some(login) = visitor.login.clone() else { return Ok(None) };
    Problem::unless_gone(
        visitor
            .api()
            .sign_in(SignIn { login: Some(login), portal: visitor.site().is_portal(), ..said })
            .await,
    )
}

/// Leads to the account, to the next step of a sign-in, or back to the first.
async fn go_on(visitor: &Visitor, signed_in: Option<SignedIn>) -> Shown {
    match signed_in {
        Some(SignedIn { secret: Some(secret), .. }) => {
            let wanted = visitor.go(visitor.wanted.as_deref().unwrap_or_default());
            Ok(visitor.signed_in(visitor.wanting(wanted, None), &secret))
        }
        Some(SignedIn { login, .. }) if login.status == "open" => {
            Ok(visitor.waiting(visitor.go(NEXT), &login))
        }
        // The back button, or another tab has finished the sign-in.
        None if visitor.has_session() => Ok(visitor.go("")),
        _ => {
            let flaw =
                english("The code was wrong, nobody answered, or it took too long. Begin again.");
            Ok(visitor.done_waiting(ask(visitor.page().await.flawed(flaw), "")?))
        }
    }
}

pub(crate) async fn sign_out(visitor: Visitor) -> Shown {
    // The browser forgets the session in any case: the next person may sit down at it.
    if visitor.api().delete("/sessions/current").await == Err(Problem::Unavailable) {
        tracing::warn!("no node has ended a session; it ends when its time is over");
    }
    Ok(visitor.signed_out(visitor.go("")))
}
