//! Trying a new method. It counts as soon as it has worked, so there is nothing to save.

use askama::Template;
use axum::Form;
use axum::extract::{Path, Query};
use axum::http::HeaderMap;
use serde::Deserialize;
use watchword_api::{
    AnswerEnrolment, EnrolmentAnswer, EnrolmentStep, EnrolmentView, LoginCause, LoginView, Offer,
    PageProgress, ReasonCode, ShowAccount, ShowEnrolment, Wait,
};
use watchword_base::qr::Qr;
use watchword_sign_in::{
    Page, PageResult, PromptAnswer, PromptQuery, SecondFactorPrompt, Setback, english, render,
};

use crate::portal::add_method;
use crate::portal::hex_id::HexId;
use crate::portal::setup_cookie::SetupCookie;
use crate::portal::signed_in_user::{AccountExt, PortalUser};

/// A code to scan with the phone.
#[derive(Template)]
#[template(path = "portal/connect.html")]
struct ConnectPage {
    page: Page,
    is_on_phone: bool,
    enrolment: EnrolmentView,
    picture: Option<Qr>,
}

/// A passcode that the device shows, after its key was scanned.
#[derive(Template)]
#[template(path = "portal/type.html")]
struct PasscodePage {
    page: Page,
    is_on_phone: bool,
    /// The code that was not right.
    typed: String,
    enrolment: EnrolmentView,
    picture: Option<Qr>,
}

impl PasscodePage {
    /// The key in groups of so many letters.
    fn key(&self, group: usize) -> String {
        let letters: Vec<_> = self.enrolment.key.iter().flat_map(|key| key.chars()).collect();
        letters.chunks(group).map(String::from_iter).collect::<Vec<_>>().join(" ")
    }
}

/// What did not work.
#[derive(Template)]
#[template(path = "portal/again.html")]
struct RetryPage {
    page: Page,
    enrolment: EnrolmentView,
}

impl RetryPage {
    /// The one cause, in English.
    fn why(&self) -> &str {
        let cause = self.enrolment.cause.map(|cause| match cause {
            // The page of a code stays after a wrong one.
            LoginCause::Wrong => Setback { cause, way: "passkey" },
            LoginCause::Unanswered => Setback { cause: LoginCause::Expired, way: "" },
            cause => Setback { cause, way: "" },
        });
        let named = self.enrolment.reason_code.and_then(why_unreached).or(cause.map(Setback::text));
        named.unwrap_or(english("We could not verify this method."))
    }
}

/// Why an SMS or a call has not reached the person, in English.
fn why_unreached(code: ReasonCode) -> Option<&'static str> {
    Some(match code {
        ReasonCode::DeliveryFailed => {
            english("We could not reach your phone. Try again later, or choose another method.")
        }
        ReasonCode::CallBusy => english("Your phone was busy."),
        ReasonCode::CallUnanswered => english("Nobody answered the phone."),
        ReasonCode::CallHungUp => english("The call ended before you pressed the key."),
        ReasonCode::CallNoInput => english("No key was pressed in the call."),
        ReasonCode::CallVoicemail => english("The call seems to have gone to voicemail."),
        _ => return None,
    })
}

pub(crate) async fn next(
    Path(id): Path<HexId>,
    person: PortalUser,
    headers: HeaderMap,
    Query(step): Query<PromptQuery>,
) -> PageResult {
    let query = Wait { wait: step.wait_seconds() };
    let enrolment = person.visitor.call(ShowEnrolment { id: id.into(), query }).await?;
    if !step.wait {
        let setup = SetupCookie::read(&headers, &enrolment);
        return next_page(person, enrolment, &PromptAnswer::default(), setup).await;
    }
    let shown = enrolment.login.as_ref().and_then(PromptQuery::shown_of);
    let asks = shown.as_deref().unwrap_or(enrolment.next.as_str());
    Ok(step.after_waiting(&person.visitor, Some(asks), &address(&enrolment)))
}

/// An answer, with the login that has asked for it.
#[derive(Deserialize)]
pub(crate) struct TrialForm {
    #[serde(flatten)]
    answer: PromptAnswer,
    login: Option<String>,
}

pub(crate) async fn answer(
    Path(id): Path<HexId>,
    person: PortalUser,
    headers: HeaderMap,
    Form(TrialForm { answer, login }): Form<TrialForm>,
) -> PageResult {
    let body = match (answer.chosen_way(), answer.typed(), answer.passkey()) {
        // A login without an answer asks for a new text.
        (Some(_), ..) => EnrolmentAnswer { login, ..EnrolmentAnswer::default() },
        (None, None, None) => EnrolmentAnswer::default(),
        (None, answer, passkey) => EnrolmentAnswer { login, answer, passkey },
    };
    let enrolment = person.visitor.call(AnswerEnrolment { id: id.into(), body }).await?;
    if has_setup_page(&enrolment) {
        let typed = answer.typed().unwrap_or_default();
        let mut setup = SetupCookie::read(&headers, &enrolment).with_typed(&typed);
        setup.is_used = enrolment.cause == Some(LoginCause::Used);
        return setup.keep(&person.visitor, person.visitor.redirect(&address(&enrolment)));
    }
    match enrolment.cause {
        Some(_) => next_page(person, enrolment, &answer, SetupCookie::default()).await,
        None => go_on(person, enrolment).await,
    }
}

/// Answers a form. The next page has an address of its own, so that Back works, and a reload sends no
/// second text, call or push.
pub(crate) async fn go_on(person: PortalUser, enrolment: EnrolmentView) -> PageResult {
    let own_page = person.visitor.redirect(&address(&enrolment));
    if has_setup_page(&enrolment) {
        return SetupCookie::new(&enrolment).keep(&person.visitor, own_page);
    }
    match &enrolment.login {
        Some(login) if login.passkey.is_none() => Ok(own_page),
        _ => next_page(person, enrolment, &PromptAnswer::default(), SetupCookie::default()).await,
    }
}

fn has_setup_page(enrolment: &EnrolmentView) -> bool {
    matches!(enrolment.next, EnrolmentStep::Connect | EnrolmentStep::Type)
}

/// Shows what comes next, after this `answer`.
async fn next_page(
    PortalUser { visitor, page, .. }: PortalUser,
    enrolment: EnrolmentView,
    answer: &PromptAnswer,
    setup: SetupCookie,
) -> PageResult {
    let typed = setup.typed.clone();
    let is_used = setup.is_used;
    let enrolment = setup.complete(enrolment);
    match (enrolment.next, &enrolment.login) {
        (EnrolmentStep::Done, _) => {
            let account = visitor.call(ShowAccount {}).await?;
            let is_limited = account.methods.last().is_some_and(|new| !new.limits.is_empty());
            // Somebody with one method needs codes for the day when it is gone.
            let needs_codes = account.everyday() == 1 && account.lacks().contains(&Offer::Codes);
            let next = match (is_limited, needs_codes) {
                (true, _) => "?done=limited",
                (false, true) => "codes?done=added",
                (false, false) => "?done=added",
            };
            Ok(SetupCookie::forget(&visitor, visitor.redirect(next), &enrolment.id))
        }
        (EnrolmentStep::Connect, _) => render(&ConnectPage {
            page: match typed {
                Some(_) => page.with_error(english("Your phone is not connected yet.")),
                None => page,
            },
            is_on_phone: visitor.is_on_phone(),
            picture: enrolment.url.as_deref().and_then(Qr::of),
            enrolment,
        }),
        (EnrolmentStep::Type, _) => {
            // Each new beginning leaves one more entry with the same name in the app.
            let wrong = match enrolment.key {
                Some(_) => english(
                    "That code is not right. If your app lists this account more than once, use the newest entry. Also check that your phone sets its time automatically.",
                ),
                None => english(
                    "That code is not right. Try the next one. If that fails too, check that your phone sets its time automatically, or take your token to your help desk.",
                ),
            };
            let why =
                if is_used { Setback { cause: LoginCause::Used, way: "" }.text() } else { wrong };
            let page = if is_used || enrolment.failed { page.with_error(why) } else { page };
            render(&PasscodePage {
                page,
                is_on_phone: visitor.is_on_phone(),
                typed: typed.unwrap_or_default(),
                picture: enrolment.uri.as_deref().and_then(Qr::of),
                enrolment,
            })
        }
        (EnrolmentStep::Try, Some(login)) => {
            let progress = Some(PageProgress { cause: enrolment.cause, ..PageProgress::default() });
            let login = &LoginView { progress, ..login.clone() };
            let (at, instead) = (&address(&enrolment), add_method::instead_of(&enrolment));
            SecondFactorPrompt { login, answer, at, trial: Some(&instead) }.show(page)
        }
        (EnrolmentStep::Try, None) => render(&RetryPage { page, enrolment }),
    }
}

fn address(enrolment: &EnrolmentView) -> String {
    format!("add/try/{}", enrolment.id)
}
