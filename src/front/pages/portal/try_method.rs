//! Trying a new method. It counts as soon as it has worked, so there is nothing to save.

use askama::Template;
use axum::Form;
use axum::extract::{Path, Query};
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
    Query(step): Query<PromptQuery>,
) -> PageResult {
    let query = Wait { wait: step.wait_seconds() };
    let enrolment = person.visitor.call(ShowEnrolment { id: id.into(), query }).await?;
    if !step.wait {
        return next_page(person, enrolment, &PromptAnswer::default()).await;
    }
    let shown = enrolment.login.as_ref().and_then(PromptQuery::shown_of);
    let asks = shown.as_deref().unwrap_or(enrolment.next.as_str());
    Ok(step.after_waiting(&person.visitor, Some(asks), &address(&enrolment)))
}

/// An answer, with the secrets that its page has shown. The nodes tell them once and this host
/// keeps nothing, but somebody who was too quick needs to see them again.
#[derive(Deserialize)]
pub(crate) struct TrialForm {
    #[serde(flatten)]
    answer: PromptAnswer,
    login: Option<String>,
    code: Option<String>,
    url: Option<String>,
    key: Option<String>,
    uri: Option<String>,
}

pub(crate) async fn answer(
    Path(id): Path<HexId>,
    person: PortalUser,
    Form(tried): Form<TrialForm>,
) -> PageResult {
    let TrialForm { answer, login, code, url, key, uri } = tried;
    let body = match (answer.chosen_way(), answer.typed(), answer.passkey()) {
        // A login without an answer asks for a new text.
        (Some(_), ..) => EnrolmentAnswer { login, ..EnrolmentAnswer::default() },
        (None, None, None) => EnrolmentAnswer::default(),
        (None, answer, passkey) => EnrolmentAnswer { login, answer, passkey },
    };
    let enrolment = person.visitor.call(AnswerEnrolment { id: id.into(), body }).await?;
    let page = match enrolment.next {
        EnrolmentStep::Connect => {
            person.page.with_error(english("Your phone is not connected yet."))
        }
        EnrolmentStep::Type | EnrolmentStep::Try | EnrolmentStep::Done => person.page,
    };
    let (person, enrolment) =
        (PortalUser { page, ..person }, EnrolmentView { code, url, key, uri, ..enrolment });
    match enrolment.cause {
        Some(_) => next_page(person, enrolment, &answer).await,
        None => go_on(person, enrolment).await,
    }
}

/// Answers a form. After a text, a call or a push, the page has an address of its own, so that a
/// reload sends no second one.
pub(crate) async fn go_on(person: PortalUser, enrolment: EnrolmentView) -> PageResult {
    match &enrolment.login {
        Some(login) if login.passkey.is_none() => Ok(person.visitor.redirect(&address(&enrolment))),
        _ => next_page(person, enrolment, &PromptAnswer::default()).await,
    }
}

/// Shows what comes next, after this `answer`.
async fn next_page(
    PortalUser { visitor, page, .. }: PortalUser,
    enrolment: EnrolmentView,
    answer: &PromptAnswer,
) -> PageResult {
    match (enrolment.next, &enrolment.login) {
        (EnrolmentStep::Done, _) => {
            let account = visitor.call(ShowAccount {}).await?;
            if account.methods.last().is_some_and(|new| !new.limits.is_empty()) {
                return Ok(visitor.redirect("?done=limited"));
            }
            // Somebody with one method needs codes for the day when it is gone.
            let needs_codes = account.everyday() == 1 && account.lacks().contains(&Offer::Codes);
            Ok(visitor.redirect(if needs_codes { "codes?done=added" } else { "?done=added" }))
        }
        (EnrolmentStep::Connect, _) => render(&ConnectPage {
            page,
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
            let page = match enrolment.cause {
                Some(cause @ LoginCause::Used) => {
                    page.with_error(Setback { cause, way: "" }.text())
                }
                _ if enrolment.failed => page.with_error(wrong),
                _ => page,
            };
            render(&PasscodePage {
                page,
                is_on_phone: visitor.is_on_phone(),
                typed: answer.typed().unwrap_or_default(),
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
