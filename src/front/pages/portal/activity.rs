//! What happened under a person's name, and "this was not me": sign-ins and sessions.

use askama::Template;
use axum::extract::Path;
use watchword_api::{
    AttemptView, DisownLogin, EndOwnSession, EndOwnSessions, ListOwnLogins, ListOwnSessions,
    ReasonCode, SessionView, ShowAccount,
};
use watchword_sign_in::{MessagePage, Page, PageError, PageResult, Visitor, english, render};

use crate::portal::application::shown_name;
use crate::portal::hex_id::HexId;
use crate::portal::method::OwnMethod;
use crate::portal::signed_in_user::PortalUser;

/// A login, as its user reads it.
pub(crate) struct LoginRow {
    pub(crate) view: AttemptView,
    /// Where somebody signed in.
    pub(crate) application: String,
    /// How it ended, in words.
    pub(crate) about: String,
}

impl LoginRow {
    fn new(page: &Page, methods: &[OwnMethod], view: AttemptView) -> Self {
        let by = methods.iter().find(|method| method.has_let_in(&view));
        let about = match view.reason_code {
            Some(ReasonCode::WrongPassword) => page.say("Wrong password"),
            Some(
                ReasonCode::WrongPasscode | ReasonCode::PasscodeReused | ReasonCode::TokenOutOfSync,
            ) => page.say("Wrong code"),
            Some(ReasonCode::NoResponse | ReasonCode::CallUnanswered) => page.say("No response"),
            Some(ReasonCode::RememberedBrowser) => page.say("Remembered browser"),
            Some(ReasonCode::AccessPass) => page.say("Temporary access pass"),
            Some(ReasonCode::GuessBudgetSpent) => page.say("Too many wrong codes"),
            Some(ReasonCode::Inactive) => page.say("Account inactive"),
            Some(ReasonCode::DeniedByUser) => page.say("Denied by you"),
            Some(ReasonCode::FraudReported) => page.say("Reported by you"),
            _ => by.map(|method| method.name.clone()).unwrap_or_default(),
        };
        let application = match view.test {
            Some(_) => page.say("Test by an administrator"),
            None => shown_name(page, &view.application),
        };
        Self { view, application, about }
    }
}

/// The latest first.
pub(crate) async fn logins(
    visitor: &Visitor,
    page: &Page,
    methods: &[OwnMethod],
) -> Result<Vec<LoginRow>, PageError> {
    let items = visitor.call(ListOwnLogins {}).await?;
    Ok(items.into_iter().map(|view| LoginRow::new(page, methods, view)).collect())
}

#[derive(Template)]
#[template(path = "portal/sign_ins.html")]
struct LoginsPage {
    page: Page,
    logins: Vec<LoginRow>,
}

pub(crate) async fn sign_ins(PortalUser { visitor, account, page }: PortalUser) -> PageResult {
    let logins = logins(&visitor, &page, &OwnMethod::all(&page, &account)).await?;
    render(&LoginsPage { page, logins })
}

#[derive(Template)]
#[template(path = "portal/disown.html")]
struct DisownPage {
    page: Page,
    login: LoginRow,
}

pub(crate) async fn confirm_disown(
    Path(number): Path<u64>,
    PortalUser { visitor, account, page }: PortalUser,
) -> PageResult {
    let logins = logins(&visitor, &page, &OwnMethod::all(&page, &account)).await?;
    match logins.into_iter().find(|login| login.view.number == number) {
        Some(login) => render(&DisownPage { page, login }),
        None => Ok(visitor.redirect("sign-ins")),
    }
}

pub(crate) async fn disown(Path(number): Path<u64>, visitor: Visitor) -> PageResult {
    // The report may have blocked the account, and so have ended the session.
    if !visitor.has_form_worked() {
        visitor.call_unless_done(DisownLogin { number }).await?;
    }
    Ok(visitor.redirect("reported"))
}

/// It needs no session, because the report may have blocked the account.
pub(crate) async fn reported(visitor: Visitor) -> PageResult {
    let page = match visitor.call(ShowAccount {}).await {
        Ok(account) => visitor.page_of(&account).await,
        Err(_) => visitor.page().await,
    };
    let text = english(
        "We have signed you out everywhere else and notified your administrators. Change your password now.",
    );
    render(&MessagePage::new(page, english("Thanks for letting us know"), text))
}

#[derive(Template)]
#[template(path = "portal/sessions.html")]
struct SessionsPage {
    page: Page,
    sessions: Vec<SessionView>,
    current: String,
}

pub(crate) async fn sessions(PortalUser { visitor, account, page }: PortalUser) -> PageResult {
    let sessions = visitor.call(ListOwnSessions {}).await?;
    render(&SessionsPage { page, sessions, current: account.session })
}

pub(crate) async fn end_session(visitor: Visitor, Path(id): Path<HexId>) -> PageResult {
    match visitor.call(EndOwnSession { id: id.into() }).await {
        Ok(()) | Err(PageError::NotFound(_)) => Ok(visitor.redirect("sessions")),
        Err(error) => Err(error),
    }
}

pub(crate) async fn sign_out_everywhere(visitor: Visitor) -> PageResult {
    // Not found: this session has ended meanwhile, for instance by the first click of two.
    PageError::optional(visitor.call(EndOwnSessions {}).await)?.ok_or(PageError::SignedOut)?;
    Ok(visitor.sign_out(visitor.redirect("")).await)
}
