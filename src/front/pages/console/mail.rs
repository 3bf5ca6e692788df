//! Shows each mail as people get it.

use askama::Template;
use axum::http::HeaderValue;
use axum::http::header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY};
use axum::response::{Html, IntoResponse};
use axum::routing::get;
use watchword_api::{MAIL_KINDS, MailReader, MailView, PreviewMail};
use watchword_sign_in::{PageError, PageResult, Translation};

use crate::console::component::{Action, Card, Facts, Field, Form, Tone, View};
use crate::console::remedy;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::Route;
use crate::console::shared::url::address;

/// A mail has its styles inside, which the console's own pages must not. So it is a page of its own, in
/// a frame. It can load and run nothing.
const MAIL_POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; img-src data:; \
                           form-action 'none'; base-uri 'none'; frame-ancestors 'self'";

/// Both versions of a mail.
#[derive(Template)]
#[template(path = "console/mail.html")]
struct MailBody {
    frame: String,
    text: String,
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/settings/mails", PreviewMail::NEEDS, get(show)),
        Route::new("/settings/mails/html", PreviewMail::NEEDS, get(framed)),
    ]
}

async fn preview(cx: &ConsoleRequest) -> Result<MailView, PageError> {
    let kind = cx.query.given("kind").unwrap_or("invitation").to_owned();
    let given = |name| cx.query.given(name).map(str::to_owned);
    let query = MailReader { user: given("user"), language: given("language") };
    cx.call(PreviewMail { kind, query }).await
}

async fn show(cx: ConsoleRequest) -> PageResult {
    let languages = Translation::all().iter().map(|it| (it.code, it.name()));
    let languages = [("", "Automatic".to_owned())].into_iter().chain(languages);
    let fields = [
        Field::choice("kind", "Template", MAIL_KINDS),
        Field::choice("language", "Language", languages),
    ];
    // The page of a person leads here with the name.
    let user = cx.query.given("user").map(|user| Field::hidden("user", user));
    let view = View::new("Email preview")
        .lead(
            "Preview emails as users currently receive them. No email is sent, and the links and \
         codes are samples only.",
        )
        .offering([Action::link("All settings", "settings")])
        .with(Form::filter(&cx, fields.into_iter().chain(user)));

    let MailView { subject, text, sms, findings, .. } = preview(&cx).await?;
    let advice = findings.iter().map(|one| remedy::notice(&cx, Tone::Warn, one));
    let facts = [("Subject", subject)].into_iter().chain(sms.map(|sms| ("SMS", sms)));
    let frame = address("settings/mails/html", cx.query.pairs());
    let card = Card::of(Facts::new(facts)).with(MailBody { frame, text });
    let mut response = cx.show(view.with_all(advice).with(card))?;
    if let Some(policy) = response.headers_mut().get_mut(CONTENT_SECURITY_POLICY)
        && let Ok(wider) =
            HeaderValue::from_bytes(&[policy.as_bytes(), b"; frame-src 'self'"].concat())
    {
        *policy = wider;
    }
    Ok(response)
}

async fn framed(cx: ConsoleRequest) -> PageResult {
    let headers = [(CONTENT_SECURITY_POLICY, MAIL_POLICY), (CACHE_CONTROL, "no-store")];
    Ok((headers, Html(preview(&cx).await?.html)).into_response())
}
