//! A sign-in that begins with a passkey. The page's script fetches a question, and the browser offers
//! its passkeys in the name field. If the nodes want the password, too, a page asks for it and
//! sends the same signature again: nobody has to touch a passkey twice.

use askama::Template;
use axum::http::StatusCode;
use axum::response::IntoResponse;
use axum::{Form, Json};
use serde::Deserialize;
use watchword_api::{
    EarlySignature, PasskeyResult, PasskeySignIn, PasskeySignature, ShowPasskeyOffer, SignIn,
    SignInSite, SignInWithPasskey,
};
use watchword_base::language::english;

use crate::error_page::PageError;
use crate::page::{HEADERS, Page, PageResult, render};
use crate::step::session;
use crate::visitor::Visitor;

const TOO_LATE: &str = english("Your passkey could not be verified in time. Try again.");

/// A signature as the page sends it, perhaps with name and password.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct PasskeyForm {
    question: String,
    user_handle: String,
    credential: String,
    client_data: String,
    authenticator_data: String,
    signature: String,
    username: String,
    password: Option<String>,
    /// Equal for all copies of this form: see [`crate::step::pending`].
    step: String,
}

impl PasskeyForm {
    fn signed(&self) -> EarlySignature {
        let answer = PasskeySignature {
            credential: self.credential.clone(),
            client_data: self.client_data.clone(),
            authenticator_data: self.authenticator_data.clone(),
            signature: self.signature.clone(),
        };
        EarlySignature { question: self.question.clone(), answer }
    }
}

#[derive(Template)]
#[template(path = "passkey_password.html")]
struct PasswordPage<'a> {
    page: Page,
    form: &'a PasskeyForm,
}

/// A new question, for the script. Without one, people sign in with their names.
pub(crate) async fn question(visitor: Visitor) -> PageResult {
    let query = SignInSite {
        portal: visitor.site.profile.is_self_service(),
        application: visitor.application_id(),
    };
    match visitor.call(ShowPasskeyOffer { query }).await {
        Ok(offer) => Ok((HEADERS, Json(offer)).into_response()),
        Err(PageError::Refused { .. } | PageError::SignedOut) => {
            Ok((StatusCode::NO_CONTENT, HEADERS).into_response())
        }
        Err(error) => Err(error),
    }
}

pub(crate) async fn answer(visitor: Visitor, Form(mut form): Form<PasskeyForm>) -> PageResult {
    if let Some(password) = form.password.take() {
        return with_password(&visitor, &form, password).await;
    }
    let profile = visitor.site.profile;
    let (portal, user_handle) = (profile.is_self_service(), form.user_handle.clone());
    let key = visitor.first_step(&form.step)?.key;
    let (application, session) = (visitor.application_id(), visitor.replaced_session());
    let body =
        PasskeySignIn { portal, application, session, user_handle, passkey: form.signed(), key };
    let step = match visitor.call_once(SignInWithPasskey { body }).await {
        Ok(step) => step,
        Err(error) => {
            return profile
                .sign_in_form(visitor.page().await.with_error(&error.into_form_error()?), "");
        }
    };
    if let Some(secret) = step.session.and_then(|session| session.secret) {
        return Ok(visitor.enter(&secret).await);
    }
    let flaw = match step.result {
        PasskeyResult::Password => {
            form.username = step.username.unwrap_or_default();
            return render(&PasswordPage { page: visitor.page().await, form: &form });
        }
        // The back button, after this very signature has opened the session.
        PasskeyResult::Expired if profile.is_for_applications() => {
            return Ok(visitor.start_over(TOO_LATE));
        }
        PasskeyResult::Expired if visitor.has_session() => return Ok(visitor.lead_on()),
        PasskeyResult::Expired => TOO_LATE,
        PasskeyResult::Unknown => english(
            "This passkey is not registered here. It may have been removed. Sign in with your username and password.",
        ),
        PasskeyResult::Refused | PasskeyResult::Accepted => {
            english("You cannot sign in at the moment. Contact your help desk.")
        }
    };
    profile.sign_in_form(visitor.page().await.with_error(flaw), "")
}

async fn with_password(visitor: &Visitor, form: &PasskeyForm, password: String) -> PageResult {
    let (username, password) = (form.username.clone(), Some(password));
    let first_passkey = Some(form.signed());
    let page = Some(visitor.first_step(&form.step)?);
    let step = SignIn { username, password, first_passkey, page, ..SignIn::default() };
    session::begin_with(visitor, step, |page| render(&PasswordPage { page, form })).await
}
