//! Takes a request from its protocol through the sign-in, and back.

use askama::Template;
use axum::http::StatusCode;
use axum::response::Response;
use axum::routing::{get, post};
use axum::{Extension, Form, Router};
use serde::Deserialize;
use watchword_api::{LoginCause, PageStep};
use watchword_auth::web::{WebStep, WebVisitor};
use watchword_base::error_chain::chain;
use watchword_core::login::attempt::Reason;
use watchword_core::login::browser::Browser;
use watchword_sign_in::{
    MessagePage, PASSWORD_CHANGED, Page, PageError, PageResult, Setback, Site, SiteProfile,
    Translation, Visitor, english, render, render_as,
};

use crate::home::signed_in_name;
use crate::pending::{self, Pending};
use crate::profile::Applications;
use crate::reply::{bad_request, or_unavailable};
use crate::request::{Denial, Protocol, SignInRequest};
use crate::{Sso, campaign};

/// Answers a request that has just come from an application: at once if the session is enough, or else
/// by leading to the sign-in.
pub(crate) async fn begin(sso: &Sso, visitor: &Visitor, request: SignInRequest) -> Response {
    let stage = if request.is_passive { Stage::Answer } else { Stage::BeforePage };
    let answer = async {
        let reply = match next_step(sso, visitor, &request, stage).await? {
            WebStep::Admitted(admission) => Some(request.accept(sso, admission).await?),
            WebStep::NeedsPassword | WebStep::NeedsSecond { .. } if request.is_passive => {
                request.deny(sso, Denial::NeedsInteraction)?
            }
            WebStep::Refused(reason) if request.is_passive => {
                request.deny(sso, Denial::Refused(reason))?
            }
            // A refusal gets the pages, too: they can sign somebody else in, or lead back.
            _ => None,
        };
        match reply {
            Some(reply) => reply.send(visitor).await,
            None => keep(sso, visitor, request).await,
        }
    };
    or_unavailable(visitor, answer.await).await
}

/// The same for a request that another site has posted. Such a request comes without cookies, so the
/// browser must load a page of ours first.
pub(crate) async fn begin_posted(sso: &Sso, visitor: &Visitor, request: SignInRequest) -> Response {
    or_unavailable(visitor, keep(sso, visitor, request).await).await
}

/// The pages of a request, beside those of the shared sign-in.
pub(crate) fn pages() -> Router<Site> {
    Router::new()
        .route("/", get(resume))
        .route("/sign-in/verify", post(step_up))
        .route("/sign-in/set-up", post(campaign::set_up))
        .route("/sign-in/skip", post(skip_prompt))
        .route("/sign-in/cancel", post(cancel))
        .route("/sign-in/language", post(set_language))
}

async fn keep(sso: &Sso, visitor: &Visitor, mut request: SignInRequest) -> PageResult {
    let since = sso.web.next_attempt(request.demands).await.map_err(PageError::internal)?;
    request.demands.since = Some(since);
    if let Some(response) = pending::store(sso, visitor, &request)? {
        return Ok(response);
    }
    let detail =
        "The request is too long: state and other parameters cannot exceed 4,000 bytes in total.";
    sso.note_refusal(Some(request.client), visitor.sender(), "too_long", detail);
    Ok(bad_request(visitor).await)
}

/// What the caller of [`next_step`] does with the step.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// A refusal leads to [`resume`], which records it.
    BeforePage,
    /// It shows the step, and may show a campaign's prompt before the user enters.
    Page,
    /// It shows or sends the step, without a prompt.
    Answer,
}

async fn next_step(
    sso: &Sso,
    visitor: &Visitor,
    request: &SignInRequest,
    stage: Stage,
) -> Result<WebStep, PageError> {
    let browser = WebVisitor {
        session: visitor.session().map(str::to_owned),
        remembered: visitor.remembered_secrets().to_vec(),
        remote: visitor.sender().to_string().into(),
        browser: Browser::of_user_agent(visitor.user_agent()),
        asks_again: stage == Stage::BeforePage,
        // Entra gives a sign-in up before anybody has set up a method.
        takes_prompt: stage == Stage::Page
            && !request.is_passive
            && !matches!(request.protocol, Protocol::Entra(_)),
    };
    sso.web.enter_web(request.client, request.demands, &browser).await.map_err(PageError::internal)
}

/// Asks before the phone rings. Any site can send a browser here.
#[derive(Template)]
#[template(path = "verify.html")]
struct VerifyPage<'a> {
    page: Page,
    username: &'a str,
    /// Whether somebody else may sign in instead.
    may_switch: bool,
    /// Whether Entra waits, which gives a sign-in up soon.
    is_for_entra: bool,
}

/// Says why somebody cannot enter. The application would only show an error code.
#[derive(Template)]
#[template(path = "refused.html")]
struct RefusedPage {
    page: Page,
    text: &'static str,
    username: Option<String>,
}

impl RefusedPage {
    fn new(page: Page, denial: Denial, username: Option<String>) -> Self {
        let of = |cause| Setback { cause, way: "" }.text();
        let text = match denial {
            Denial::Refused(Reason::NotInGroup | Reason::NetworkDenied) => {
                of(LoginCause::NotAllowed)
            }
            Denial::Refused(Reason::PasscodeLocked | Reason::PasswordLocked) => {
                of(LoginCause::Locked)
            }
            Denial::Refused(Reason::Inactive) => english(
                "Your account was disabled because it was not used for a long time. Contact your help desk.",
            ),
            Denial::OtherUser => english("The application has asked for a different account."),
            Denial::Refused(_) | Denial::NeedsInteraction | Denial::Cancelled => {
                english("You cannot sign in at the moment. Contact your help desk.")
            }
        };
        Self { page, text, username }
    }
}

/// The first page of a request, and the last: each sign-in leads back here.
async fn resume(
    Extension(sso): Extension<Sso>,
    Extension(pending): Extension<Pending>,
    visitor: Visitor,
) -> PageResult {
    let page = match visitor.notice.as_deref() {
        // The next page is the application's, so this needs one of its own.
        Some(PASSWORD_CHANGED) => {
            let title = english("Password changed");
            let text = english("From now on, sign in with your new password.");
            render(&MessagePage::new(visitor.page().await, title, text))?
        }
        why_ended => first_page(&sso, &pending, &visitor, why_ended, Stage::Page).await?,
    };
    Ok(visitor.set_notice(page, None))
}

/// What a request needs now. `why_ended` is about its last sign-in, in English.
async fn first_page(
    sso: &Sso,
    pending: &Pending,
    visitor: &Visitor,
    why_ended: Option<&str>,
    stage: Stage,
) -> PageResult {
    let request = &pending.request;
    let with_reason = |page: Page| match why_ended {
        Some(why) => page.with_error(why),
        None => page,
    };
    let denial = match next_step(sso, visitor, request, stage).await? {
        WebStep::Prompt(user) => return campaign::prompt(sso, visitor, user).await,
        WebStep::Admitted(admission) => {
            let reply = request.accept(sso, admission).await?;
            return Ok(pending.close(visitor, reply.send_after_form(visitor).await?));
        }
        WebStep::NeedsPassword | WebStep::NeedsSecond { .. } if request.is_passive => {
            Denial::NeedsInteraction
        }
        WebStep::NeedsPassword => {
            let typed = Some(visitor.last_username()).filter(|name| !name.is_empty());
            let page = with_reason(visitor.page().await);
            return Applications.sign_in_form(page, typed.unwrap_or(&request.username));
        }
        WebStep::NeedsSecond { user, .. } => {
            let username = &sso.web.decider.look(|state| state.own_name(user));
            let page = with_reason(visitor.page().await);
            let may_switch = request.demands.user.is_none();
            let is_for_entra = matches!(request.protocol, Protocol::Entra(_));
            return render(&VerifyPage { page, username, may_switch, is_for_entra });
        }
        WebStep::Refused(reason) => Denial::Refused(reason),
        WebStep::OtherUser => Denial::OtherUser,
    };
    let reply = if request.is_passive { request.deny(sso, denial)? } else { None };
    match reply {
        Some(reply) => Ok(pending.close(visitor, reply.send_after_form(visitor).await?)),
        None => {
            // If the application has named its user, the session may be somebody else's.
            let is_about_session =
                request.demands.user.is_none() || matches!(denial, Denial::OtherUser);
            let username =
                if is_about_session { signed_in_name(sso, visitor).await? } else { None };
            let page = RefusedPage::new(visitor.page().await, denial, username);
            Ok(render_as(StatusCode::FORBIDDEN, &page))
        }
    }
}

/// Goes on to the application. A prompt never keeps anybody out, even if its skip cannot be recorded.
async fn skip_prompt(
    Extension(sso): Extension<Sso>,
    Extension(pending): Extension<Pending>,
    visitor: Visitor,
) -> PageResult {
    if let Some(secret) = visitor.session()
        && let Err(error) = sso.web.skip_prompt(secret).await
    {
        tracing::warn!(error = chain(&error), "cannot record a skipped campaign prompt");
    }
    first_page(&sso, &pending, &visitor, None, Stage::Answer).await
}

#[derive(Deserialize)]
struct StepForm {
    /// Equal for all copies of this form.
    #[serde(default)]
    step: String,
}

/// Asks for the second factor of somebody who needs no password.
async fn step_up(
    Extension(sso): Extension<Sso>,
    Extension(Pending { request, .. }): Extension<Pending>,
    visitor: Visitor,
    Form(form): Form<StepForm>,
) -> PageResult {
    let WebStep::NeedsSecond { user, first } =
        next_step(&sso, &visitor, &request, Stage::BeforePage).await?
    else {
        return Ok(visitor.redirect(""));
    };
    let step = visitor.first_step(&form.step)?;
    let ticket = sso.web.step_up_ticket(request.client, (user, first), &step.key);
    let ticket = Some(ticket.map_err(PageError::internal)?);
    visitor.begin_with_ticket(PageStep { ticket, ..step }).await
}

/// Returns to the application without a sign-in.
async fn cancel(
    Extension(sso): Extension<Sso>,
    Extension(pending): Extension<Pending>,
    visitor: Visitor,
) -> PageResult {
    match pending.request.deny(&sso, Denial::Cancelled)? {
        Some(reply) => Ok(pending.close(&visitor, reply.send_after_form(&visitor).await?)),
        None => Ok(visitor.redirect("")),
    }
}

#[derive(Deserialize)]
struct LanguageForm {
    language: String,
}

async fn set_language(visitor: Visitor, Form(chosen): Form<LanguageForm>) -> Response {
    visitor.set_language(visitor.redirect(""), Translation::or_english(&chosen.language).code)
}
