//! The second factor, as pages ask for it: at a sign-in, before a change, and when a method is tried.

use askama::Template;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use watchword_admin::{EnrolmentView, LoginView, PasskeySignature};

use super::page::{Page, Shown, show};
use super::visitor::Visitor;

/// How long a page waits for an answer before it asks again, in seconds.
const WAIT_SECONDS: u64 = 20;

/// What the address of a question says.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Step {
    /// How the visitor wants to answer, if not as asked.
    pub(crate) way: String,
    /// Whether a page that is open waits for a change.
    pub(crate) wait: bool,
    /// What that page asks for.
    asks: String,
}

impl Step {
    pub(crate) fn wait_seconds(&self) -> u64 {
        if self.wait { WAIT_SECONDS } else { 0 }
    }

    /// Answers a page that waits: it stays while the login `asks` the same, or else loads `at`.
    pub(crate) fn after_waiting(
        &self,
        visitor: &Visitor,
        asks: Option<&str>,
        at: &str,
    ) -> Response {
        if asks == Some(&self.asks) {
            StatusCode::NO_CONTENT.into_response()
        } else {
            visitor.go(at)
        }
    }
}

/// What somebody has answered.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Answer {
    /// A code, a PIN or the answer to a question.
    answer: String,
    /// Another way to be asked: `app`, `call`, `text` or `?`.
    ask: String,
    /// A signature of a passkey, in four parts.
    credential: String,
    client_data: String,
    authenticator_data: String,
    signature: String,
}

impl Answer {
    /// The typed text, or the word for another way. `None`: there is nothing.
    pub(crate) fn typed(&self) -> Option<String> {
        let said = if self.ask.is_empty() { &self.answer } else { &self.ask };
        Some(said.trim().to_owned()).filter(|said| !said.is_empty())
    }

    /// The signature of a passkey.
    pub(crate) fn passkey(&self) -> Option<PasskeySignature> {
        (!self.signature.is_empty()).then(|| PasskeySignature {
            credential: self.credential.clone(),
            client_data: self.client_data.clone(),
            authenticator_data: self.authenticator_data.clone(),
            signature: self.signature.clone(),
        })
    }
}

/// A question for the second factor.
pub(crate) struct Question<'a> {
    pub(crate) login: &'a LoginView,
    /// The way that the visitor has chosen on the page, if it is not the one that is asked for.
    pub(crate) way: &'a str,
    /// Where the page is, behind the path of the portal. The answer goes there, too.
    pub(crate) at: &'a str,
    /// The new method that is tried. Nothing else can answer then.
    pub(crate) trial: Option<&'a EnrolmentView>,
}

/// The user answers elsewhere, and the page waits.
#[derive(Template)]
#[template(path = "waiting.html")]
struct Waiting<'a> {
    page: Page,
    question: &'a Question<'a>,
    asks: &'a str,
    title: String,
    seconds: u64,
}

/// The user types something, or touches a passkey.
#[derive(Template)]
#[template(path = "code.html")]
struct Code<'a> {
    page: Page,
    question: &'a Question<'a>,
    title: String,
    hint: String,
    /// Whether the field takes digits only.
    is_number: bool,
    seconds: u64,
}

/// The ways in which somebody can answer.
#[derive(Template)]
#[template(path = "ways.html")]
struct Ways<'a> {
    page: Page,
    question: &'a Question<'a>,
}

impl Question<'_> {
    /// The address of the page, with another parameter.
    fn with(&self, page: &Page, parameter: &str) -> String {
        let sign = if self.at.contains('?') { '&' } else { '?' };
        format!("{}/{}{sign}{parameter}", page.root, self.at)
    }

    fn offers(&self, way: &str) -> bool {
        self.login.ways.iter().any(|one| one == way)
    }

    /// Whether the person may be stuck for want of a phone. A new PIN is asked for when all else was right.
    fn may_need_phone(&self) -> bool {
        self.trial.is_none() && self.login.asks.as_deref() != Some("pin")
    }

    fn has_other(&self) -> bool {
        self.trial.is_none() && self.login.ways.len() > 1
    }

    /// The way in which the page asks. For people who have no token, the nodes ask for a passcode and mean
    /// what else can answer.
    fn asks(&self) -> &str {
        match (self.way, self.login.asks.as_deref().unwrap_or_default()) {
            ("", "passcode") => {
                let mut ways = ["passcode", "passkey", "invitation", "codes"].into_iter();
                ways.find(|way| self.offers(way)).unwrap_or("passcode")
            }
            ("", asks) => asks,
            (way, _) => way,
        }
    }

    /// Shows the page.
    pub(crate) fn show(&self, page: Page) -> Shown {
        let (question, asks) = (self, self.asks());
        let seconds = page.seconds_until(self.login.expires.as_deref().unwrap_or_default());
        let title = match asks {
            "other" => return show(&Ways { page, question }),
            "app" => page.say("Confirm on your phone"),
            "call" => page.say("We are calling you"),
            "reply" => page.say("Answer our text"),
            _ => {
                let (title, hint, is_number) = self.words(&page, asks);
                return show(&Code { page, question, title, hint, is_number, seconds });
            }
        };
        show(&Waiting { page, question, asks, title, seconds })
    }

    /// Title and hint for the field, and whether it takes a number.
    fn words(&self, page: &Page, asks: &str) -> (String, String, bool) {
        let prompt = self.login.prompt.as_deref().filter(|_| self.way.is_empty());
        let prompt = prompt.map(|prompt| page.say(prompt));
        let asked = || prompt.clone().unwrap_or_else(|| page.say("Code"));
        match asks {
            "codes" => (
                page.say("Enter a recovery code"),
                page.say("It is on the sheet that you have kept. Each code works once."),
                false,
            ),
            "invitation" => (
                page.say("Enter the code from your help desk"),
                page.say("It has 16 letters and digits, and works once."),
                false,
            ),
            "text" => (page.say("Enter the code from the text"), asked(), true),
            "pin" => (page.say("Choose a new PIN"), asked(), true),
            "question" => (page.say("Answer your question"), asked(), false),
            "passkey" => (page.say("Use your passkey"), String::new(), false),
            _ => {
                let usual = page.say("Your token or an app on your phone shows it. If you have a PIN, type it behind the code.");
                (page.say("Enter your code"), prompt.unwrap_or(usual), true)
            }
        }
    }
}
