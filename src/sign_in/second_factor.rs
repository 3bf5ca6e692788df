//! The second factor, as pages ask for it: at a sign-in, before a change, and when a method is
//! tried.

use askama::Template;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use watchword_api::{LoginStep, LoginView, PasskeySignature, WAIT_SECONDS_MAX};

use crate::page::{Page, PageResult, render};
use crate::translation::english;
use crate::visitor::Visitor;

/// What the address of a question says.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct PromptQuery {
    /// How the visitor wants to answer, if not as asked.
    pub way: String,
    /// Whether a page that is open waits for a change.
    pub wait: bool,
    /// What that page asks for.
    asks: String,
}

impl PromptQuery {
    /// How long the nodes may wait for a change.
    pub fn wait_seconds(&self) -> u64 {
        if self.wait { WAIT_SECONDS_MAX } else { 0 }
    }

    /// Answers a page that waits: it stays while the login `asks` the same, or else loads `at`.
    pub fn after_waiting(&self, visitor: &Visitor, asks: Option<&str>, at: &str) -> Response {
        if asks == Some(&self.asks) {
            StatusCode::NO_CONTENT.into_response()
        } else {
            visitor.redirect(at)
        }
    }
}

/// What somebody has answered.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct PromptAnswer {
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

impl PromptAnswer {
    /// The typed text, or the word for another way. `None`: there is nothing.
    pub fn typed(&self) -> Option<String> {
        let text = if self.ask.is_empty() { &self.answer } else { &self.ask };
        Some(text.trim().to_owned()).filter(|text| !text.is_empty())
    }

    /// What a page says, in English, if the login is refused after this answer.
    pub fn refusal(&self) -> &'static str {
        match self.signature.is_empty() {
            true => {
                english("The code was wrong, nobody answered, or it took too long. Begin again.")
            }
            false => english("The passkey was not accepted, or it took too long. Begin again."),
        }
    }

    /// The signature of a passkey.
    pub fn passkey(&self) -> Option<PasskeySignature> {
        (!self.signature.is_empty()).then(|| PasskeySignature {
            credential: self.credential.clone(),
            client_data: self.client_data.clone(),
            authenticator_data: self.authenticator_data.clone(),
            signature: self.signature.clone(),
        })
    }
}

/// A question for the second factor.
pub struct SecondFactorPrompt<'a> {
    /// The login that asks.
    pub login: &'a LoginView,
    /// The way that the visitor has chosen on the page, if it is not the one that is asked for.
    pub way: &'a str,
    /// Where the page is, behind the path of the site. The answer goes there, too.
    pub at: &'a str,
    /// If a new method is tried, the address at which the person chooses another. Nothing else can
    /// answer then.
    pub trial: Option<&'a str>,
}

/// What a page asks for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum PromptType {
    /// What the nodes ask for.
    Step(LoginStep),
    Passkey,
    RecoveryCode,
    Invitation,
    /// In which other way the person wants to answer.
    Choice,
}

impl PromptType {
    /// The prompt for one of [`LoginView::ways`] that the page offers as a link.
    fn of_way(way: &str) -> Self {
        match way {
            "passkey" => Self::Passkey,
            "codes" => Self::RecoveryCode,
            "invitation" => Self::Invitation,
            "other" => Self::Choice,
            _ => Self::Step(LoginStep::Passcode),
        }
    }
}

/// The user answers elsewhere, and the page waits.
#[derive(Template)]
#[template(path = "waiting.html")]
struct WaitingPage<'a> {
    page: Page,
    question: &'a SecondFactorPrompt<'a>,
    step: LoginStep,
    title: String,
    seconds: u64,
}

/// The user types something, or touches a passkey.
#[derive(Template)]
#[template(path = "code.html")]
struct CodePage<'a> {
    page: Page,
    question: &'a SecondFactorPrompt<'a>,
    title: String,
    hint: String,
    /// Whether the field takes digits only.
    is_number: bool,
    seconds: u64,
}

/// The ways in which somebody can answer.
#[derive(Template)]
#[template(path = "ways.html")]
struct WaysPage<'a> {
    page: Page,
    question: &'a SecondFactorPrompt<'a>,
}

impl SecondFactorPrompt<'_> {
    /// The address of the page, with another parameter.
    fn with(&self, page: &Page, parameter: &str) -> String {
        let sign = if self.at.contains('?') { '&' } else { '?' };
        format!("{}/{}{sign}{parameter}", page.root, self.at)
    }

    fn offers(&self, way: &str) -> bool {
        self.login.ways.iter().any(|one| one == way)
    }

    /// Whether the person may be stuck for want of a phone. A PIN is asked for when all else
    /// was right.
    fn may_need_phone(&self) -> bool {
        self.trial.is_none()
            && !matches!(self.login.asks, Some(LoginStep::Pin | LoginStep::PasskeyPin))
    }

    /// The transports of each passkey, in the order of their ids: `usb,nfc internal`.
    fn transports(&self) -> String {
        let Some(asked) = &self.login.passkey else { return String::new() };
        let of =
            |id: &String| asked.transports.get(id).map(|all| all.join(",")).unwrap_or_default();
        asked.credentials.iter().map(of).collect::<Vec<_>>().join(" ")
    }

    /// Whether a browser can be remembered after this answer. Ways for emergencies count once.
    fn may_remember(&self) -> bool {
        !matches!(
            self.kind(),
            PromptType::RecoveryCode
                | PromptType::Invitation
                | PromptType::Step(LoginStep::Question | LoginStep::Pin)
        )
    }

    fn has_other(&self) -> bool {
        self.trial.is_none() && self.login.ways.len() > 1
    }

    /// The way in which the page asks. For people who have no token, the nodes ask for a passcode
    /// and mean what else can answer.
    fn kind(&self) -> PromptType {
        match (self.way, self.login.asks) {
            ("", Some(LoginStep::Passcode) | None) => {
                let mut ways = ["passcode", "passkey", "invitation", "codes"].into_iter();
                PromptType::of_way(ways.find(|way| self.offers(way)).unwrap_or_default())
            }
            ("", Some(step)) => PromptType::Step(step),
            (way, _) => PromptType::of_way(way),
        }
    }

    /// Shows the page.
    pub fn show(&self, page: Page) -> PageResult {
        let (question, kind) = (self, self.kind());
        let seconds = page.seconds_until(self.login.expires.as_deref().unwrap_or_default());
        let (step, title) = match kind {
            PromptType::Choice => return render(&WaysPage { page, question }),
            PromptType::Step(step @ LoginStep::App) => (step, page.say("Confirm on your phone")),
            PromptType::Step(step @ LoginStep::Call) => (step, page.say("We are calling you")),
            PromptType::Step(step @ LoginStep::Reply) => (step, page.say("Answer our text")),
            _ => {
                let (title, hint, is_number) = self.labels(&page, kind);
                return render(&CodePage { page, question, title, hint, is_number, seconds });
            }
        };
        render(&WaitingPage { page, question, step, title, seconds })
    }

    /// Title and hint for the field, and whether it takes a number.
    fn labels(&self, page: &Page, kind: PromptType) -> (String, String, bool) {
        let prompt = self.login.prompt.as_deref().filter(|_| self.way.is_empty());
        let prompt = prompt.map(|prompt| page.say(prompt));
        let asked = || prompt.clone().unwrap_or_else(|| page.say("Code"));
        match kind {
            PromptType::RecoveryCode => (
                page.say("Enter a recovery code"),
                page.say("It is on the sheet that you have kept. Each code works once."),
                false,
            ),
            PromptType::Invitation => (
                page.say("Enter the code from your help desk"),
                page.say("It has 16 letters and digits, and works once."),
                false,
            ),
            PromptType::Step(LoginStep::Text) => {
                (page.say("Enter the code from the text"), asked(), true)
            }
            PromptType::Step(LoginStep::Pin) => (page.say("Choose a new PIN"), asked(), true),
            PromptType::Step(LoginStep::PasskeyPin) => (
                page.say("Enter your PIN"),
                page.say("Your key has not asked for a PIN of its own. Enter the PIN that you have with us."),
                true,
            ),
            PromptType::Step(LoginStep::Question) => {
                (page.say("Answer your question"), asked(), false)
            }
            PromptType::Passkey => (page.say("Use your passkey"), String::new(), false),
            _ => {
                let usual = page.say("Your token or an app on your phone shows it. If you have a PIN, type it behind the code.");
                (page.say("Enter your code"), prompt.unwrap_or(usual), true)
            }
        }
    }
}
