//! The second factor, as pages ask for it: at a sign-in, before a change, and when a method is
//! tried.

use askama::Template;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use watchword_api::{
    LoginCause, LoginState, LoginStep, LoginView, MethodNeed, PORTAL_PAGE, PageProgress,
    PasskeySignature, WAIT_SECONDS_MAX,
};

use crate::page::{Page, PageResult, render};
use crate::refusal::{ACCESS_PASS_REQUIRED, NO_USABLE_METHOD};
use crate::step::need::{method_name, passkey_rule};
use crate::step::pending::mark_of;
use crate::step::setback::Setback;
use crate::visitor::Visitor;

/// What the address of a question says.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct PromptQuery {
    /// `other`: the visitor wants to see the ways.
    way: String,
    /// Whether a page that is open waits for a change.
    pub wait: bool,
    /// What that page asks for.
    asks: String,
    /// The tick of a page that waits.
    remember: String,
}

impl PromptQuery {
    /// What the person has said on a page that waits.
    pub(crate) fn answer(&self) -> PromptAnswer {
        PromptAnswer { remember: self.remember.clone(), ..PromptAnswer::default() }
    }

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

    /// What a page that waits for `login` shows. It loads again when that changes.
    pub fn shown_of(login: &LoginView) -> Option<String> {
        let number = login.number.map(|number| number.to_string()).unwrap_or_default();
        login.asks.map(|step| format!("{step}{number}"))
    }
}

/// What somebody has answered.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct PromptAnswer {
    /// A code, a PIN or the answer to a question.
    answer: String,
    /// One of the login's ways, in which the person wants to be asked now.
    ask: String,
    /// Equal for all copies of this form: see [`crate::step::pending`].
    pub(crate) step: String,
    /// Which question the form has shown.
    pub(crate) mark: String,
    /// The tick: see [`crate::step::remembered_browser`].
    remember: String,
    /// A signature of a passkey, in four parts.
    credential: String,
    client_data: String,
    authenticator_data: String,
    signature: String,
}

impl PromptAnswer {
    /// The typed text, or the word that the nodes take for another way. `None`: there is nothing.
    pub fn typed(&self) -> Option<String> {
        let text = match self.chosen_way() {
            None => self.answer.trim(),
            Some(word @ ("app" | "call" | "text")) => word,
            Some("questions") => "?",
            Some(_) => "",
        };
        (!text.is_empty()).then(|| text.to_owned())
    }

    /// The way in which the person wants to be asked, in place of answering.
    pub fn chosen_way(&self) -> Option<&str> {
        let is_word = self.ask.bytes().all(|byte| byte.is_ascii_lowercase());
        (is_word && !self.ask.is_empty()).then_some(&self.ask)
    }

    /// Whether the person wants the browser to be remembered.
    pub(crate) fn is_ticked(&self) -> bool {
        !self.remember.is_empty()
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

impl Visitor {
    /// Shows what `login` asks now, or why it asks nothing, at the address `at`.
    ///
    /// # Errors
    /// When the page cannot be made.
    pub fn show_question(
        &self,
        page: Page,
        login: LoginView,
        at: &str,
        query: &PromptQuery,
    ) -> PageResult {
        let (login, answer) = (&self.with_progress(self.with_prompt(login)), &query.answer());
        let prompt = SecondFactorPrompt { login, answer, at, trial: None };
        let shown = match query.way == "other" && !login.ways.is_empty() {
            true => render(&WaysPage { page, question: &prompt })?,
            false => prompt.show(page)?,
        };
        let is_new = login.id.is_some() && login.id != self.login;
        Ok(if is_new { self.set_pending_login(shown, login) } else { shown })
    }

    /// Answers a form after which `login` goes on. After a mistake the page stays, with what was typed.
    /// Everything else leads to `at`, so that the browser can go back there.
    pub async fn after_answer(
        &self,
        page: impl Future<Output = Page>,
        mut login: LoginView,
        at: &str,
        answer: &PromptAnswer,
    ) -> PageResult {
        let progress = login.progress.get_or_insert_default();
        if progress.way.is_none() {
            progress.way = answer.chosen_way().map(str::to_owned);
        }
        let has_answered = answer.chosen_way().is_none()
            && (answer.typed().is_some() || answer.passkey().is_some());
        let stays = has_answered && progress.cause.is_some() && login.status == LoginState::Open;
        let login = &self.with_prompt(login);
        let response = match stays {
            true => SecondFactorPrompt { login, answer, at, trial: None }.show(page.await)?,
            false => self.redirect(at),
        };
        Ok(self.set_pending_login(response, login))
    }
}

/// A question for the second factor.
pub struct SecondFactorPrompt<'a> {
    /// The login that asks.
    pub login: &'a LoginView,
    /// What the person has just answered. The page keeps it.
    pub answer: &'a PromptAnswer,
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
    AccessPass,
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

/// No question is open. The page says why, and offers a new one.
#[derive(Template)]
#[template(path = "setback.html")]
struct SetbackPage<'a> {
    page: Page,
    question: &'a SecondFactorPrompt<'a>,
    setback: Setback<'a>,
    locked_until: Option<&'a str>,
    may_retry: bool,
}

/// The person has no method that a web application or the console takes. The page leads to the portal.
#[derive(Template)]
#[template(path = "enrol.html")]
struct EnrolPage<'a> {
    page: Page,
    question: &'a SecondFactorPrompt<'a>,
    text: &'a str,
    portal: &'a str,
    /// Stands for the password there. May be empty.
    ticket: &'a str,
    need: MethodNeed,
}

impl EnrolPage<'_> {
    /// The kinds of method that would do. Empty: any.
    fn accepted(&self) -> String {
        let names = self.need.takes.iter().filter_map(|offer| method_name(offer));
        names.map(|name| self.page.say(name)).collect::<Vec<_>>().join(", ")
    }

    /// What else the person must know, in the page's language.
    fn conditions(&self) -> Vec<String> {
        let pass = self.need.needs_access_pass.then_some(ACCESS_PASS_REQUIRED);
        let all = self.need.passkey.map(passkey_rule).into_iter().chain(pass);
        all.map(|text| self.page.say(text)).collect()
    }
}

/// The person has never had a method, and the portal needs more than the password.
#[derive(Template)]
#[template(path = "invitation_needed.html")]
struct InvitationNeededPage<'a> {
    page: Page,
    question: &'a SecondFactorPrompt<'a>,
}

/// Nothing that the person has works, and only the help desk can change that.
#[derive(Template)]
#[template(path = "no_method.html")]
struct NoMethodPage<'a> {
    page: Page,
    question: &'a SecondFactorPrompt<'a>,
}

/// The application will take a passkey that the person has, but not yet.
#[derive(Template)]
#[template(path = "not_yet.html")]
struct NotYetPage<'a> {
    page: Page,
    question: &'a SecondFactorPrompt<'a>,
    until: &'a str,
}

impl SecondFactorPrompt<'_> {
    /// The address of the page, with another parameter.
    fn with(&self, page: &Page, parameter: &str) -> String {
        let sign = if self.has_query() { '&' } else { '?' };
        format!("{}/{}{sign}{parameter}", page.root, self.at)
    }

    fn has_query(&self) -> bool {
        self.at.contains('?')
    }

    fn progress(&self) -> Option<&PageProgress> {
        self.login.progress.as_ref()
    }

    fn username(&self) -> &str {
        self.progress().map_or("", |progress| progress.username.as_str())
    }

    fn may_request_invitation(&self) -> bool {
        self.progress().is_some_and(|progress| progress.may_request_invitation)
    }

    fn mark(&self) -> String {
        mark_of(self.login)
    }

    fn shown(&self) -> String {
        PromptQuery::shown_of(self.login).unwrap_or_default()
    }

    fn offers(&self, way: &str) -> bool {
        self.login.ways.iter().any(|one| one == way)
    }

    /// The way in which the person is asked. For people who have no token, the nodes ask for a passcode
    /// and mean what else can answer.
    fn way(&self) -> &str {
        let named = self.progress().and_then(|progress| progress.way.as_deref());
        named.unwrap_or_else(|| match self.login.asks {
            Some(LoginStep::Passcode) => {
                let mut ways = ["pass", "passcode", "passkey", "invitation", "codes"].into_iter();
                ways.find(|way| self.offers(way)).unwrap_or_default()
            }
            asks => asks.map_or("", LoginStep::as_str),
        })
    }

    fn setback(&self) -> Option<Setback<'_>> {
        Some(Setback { cause: self.progress()?.cause?, way: self.way() })
    }

    /// Whether the setback is about what was typed, and not about a phone that we have not reached.
    fn is_mistyped(&self) -> bool {
        self.setback().is_some() && !self.answer.answer.is_empty()
    }

    /// Whether the person may be stuck for want of a phone. A PIN is asked for when all else
    /// was right.
    fn may_need_phone(&self) -> bool {
        self.trial.is_none()
            && !self.login.ways.is_empty()
            && !matches!(
                self.kind(),
                PromptType::RecoveryCode | PromptType::Invitation | PromptType::AccessPass
            )
            && !self.asks_for_pin()
    }

    fn asks_for_two_codes(&self) -> bool {
        self.kind() == PromptType::Step(LoginStep::Passcode)
            && self.progress().is_some_and(|progress| progress.needs_two_passcodes)
    }

    fn asks_for_pin(&self) -> bool {
        matches!(self.login.asks, Some(LoginStep::Pin | LoginStep::PasskeyPin))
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
                | PromptType::AccessPass
                | PromptType::Step(LoginStep::Question | LoginStep::Pin)
        )
    }

    fn has_other(&self) -> bool {
        let is_over = self.login.asks == Some(LoginStep::Pin);
        self.trial.is_none() && !is_over && self.login.ways.iter().any(|way| way != self.way())
    }

    fn kind(&self) -> PromptType {
        match (self.login.asks, self.way()) {
            (Some(step @ (LoginStep::Pin | LoginStep::PasskeyPin | LoginStep::Question)), _) => {
                PromptType::Step(step)
            }
            (_, "passkey") => PromptType::Passkey,
            (_, "codes") => PromptType::RecoveryCode,
            (_, "invitation") => PromptType::Invitation,
            (_, "pass") => PromptType::AccessPass,
            (None, _) | (_, "passcode") => PromptType::Step(LoginStep::Passcode),
            (Some(step), _) => PromptType::Step(step),
        }
    }

    /// Shows the page.
    pub fn show(&self, page: Page) -> PageResult {
        let (question, kind) = (self, self.kind());
        if self.login.status != LoginState::Open {
            let expired = Setback { cause: LoginCause::Expired, way: self.way() };
            let setback = self.setback().unwrap_or(expired);
            if setback.cause == LoginCause::NoMethod {
                if page.root == PORTAL_PAGE.trim_end_matches('/') {
                    return render(&InvitationNeededPage { page, question });
                }
                let need = self.progress().and_then(|it| it.need.clone()).unwrap_or_default();
                if let Some(until) = &need.waits_until {
                    return render(&NotYetPage { page, question, until });
                }
                let ticket = self.progress().and_then(|it| it.portal_ticket.as_deref());
                let (text, ticket) = (setback.text(), ticket.unwrap_or_default());
                let portal = PORTAL_PAGE;
                return render(&EnrolPage { page, question, text, portal, ticket, need });
            }
            let is_explained = matches!(setback.cause, LoginCause::Guessed | LoginCause::Reported);
            if !is_explained && self.progress().is_some_and(|it| it.has_no_usable_method) {
                return render(&NoMethodPage { page, question });
            }
            let locked_until = self.progress().and_then(|it| it.locked_until.as_deref());
            let may_retry = self.progress().is_some_and(|it| it.may_retry);
            return render(&SetbackPage { page, question, setback, locked_until, may_retry });
        }
        let seconds = page.seconds_until(self.login.expires.as_deref().unwrap_or_default());
        let (step, title) = match kind {
            PromptType::Step(step @ LoginStep::App) => (step, page.say("Confirm on your phone")),
            PromptType::Step(step @ LoginStep::Call) => (step, page.say("We are calling you")),
            PromptType::Step(step @ LoginStep::Reply) => {
                (step, page.say("Reply to the text message"))
            }
            _ => {
                let (title, hint, is_number) = self.labels(&page, kind);
                return render(&CodePage { page, question, title, hint, is_number, seconds });
            }
        };
        render(&WaitingPage { page, question, step, title, seconds })
    }

    /// Title and hint for the field, and whether it takes a number.
    fn labels(&self, page: &Page, kind: PromptType) -> (String, String, bool) {
        let prompt = self.login.prompt.as_deref().map(|prompt| page.say_prompt(prompt));
        let asked = || prompt.clone().unwrap_or_else(|| page.say("Code"));
        match kind {
            _ if self.asks_for_two_codes() => {
                let hint = if self.progress().is_some_and(|progress| progress.needs_pin) {
                    page.say("The current code, then the next one, then your PIN")
                } else {
                    page.say("The current code, then the next one")
                };
                (page.say("Enter two codes in a row"), hint, true)
            }
            PromptType::AccessPass => (
                page.say("Enter your temporary access pass"),
                page.say("The 16 letters and digits that your help desk gave you"),
                false,
            ),
            PromptType::RecoveryCode => (
                page.say("Enter a recovery code"),
                page.say("One of the codes that you saved. Each code works once."),
                false,
            ),
            PromptType::Invitation => (
                page.say("Enter your invitation code"),
                page.say("If you were invited by email, the code is in that email. It has 16 letters and digits."),
                false,
            ),
            PromptType::Step(LoginStep::Text) => {
                (page.say("Enter the code from the text"), asked(), true)
            }
            PromptType::Step(LoginStep::Pin) => (page.say("Choose a new PIN"), asked(), true),
            PromptType::Step(LoginStep::PasskeyPin) => (
                page.say("Enter your PIN"),
                page.say("Your security key did not ask for a PIN. Enter the PIN of your account."),
                true,
            ),
            PromptType::Step(LoginStep::Question) if self.way() == "questions" => {
                (page.say("Answer your security question"), asked(), false)
            }
            // Another RADIUS server asks, most often for its passcode.
            PromptType::Step(LoginStep::Question) => {
                (page.say("Verify your identity"), asked(), false)
            }
            PromptType::Passkey => (page.say("Use your passkey"), String::new(), false),
            _ => (page.say("Enter your code"), asked(), true),
        }
    }
}
