//! The single logout service, for a sign-out that an application starts (SAML Profiles, section 4.4).
//!
//! Not every application has a key, so the `SessionIndex` stands in for a signature: only the user and
//! the applications of that session know it. Other SAML applications are not told.

use axum::Extension;
use axum::body::Bytes;
use axum::extract::RawQuery;
use axum::response::Response;
use serde::{Deserialize, Serialize};
use watchword_api::SSO_PATH;
use watchword_core::id::{AccessId, ClientId};
use watchword_sign_in::{PageError, PageResult, Visitor};

use super::check::{self, Mistake};
use super::logout_request::LogoutRequest;
use super::message::Message;
use super::request::saml_of;
use super::response::logout_response;
use super::{Binding, CONFIRM_PATH, SIGN_OUT_PATH};
use crate::Sso;
use crate::parameters::Parameters;
use crate::reply::{Reply, or_unavailable};
use crate::sign_out::{Confirmation, end, question};

/// The parameter that carries a sealed [`Logout`] from one of our pages to the next.
const SEALED: &str = "request";
/// How long the user has to agree, in milliseconds. Later, the application gets no response.
const SEALED_MS: u64 = 60 * 60 * 1000;
/// With these limits, a sealed request fits into an address.
const RELAY_STATE_BYTES_MAX: usize = 2_000;
const SESSIONS_MAX: usize = 16;

/// A checked request.
#[derive(Serialize, Deserialize)]
pub(super) struct Logout {
    client: ClientId,
    request_id: String,
    relay_state: Option<String>,
    /// The sessions that may end without a question.
    sessions: Vec<AccessId>,
}

pub(super) async fn redirected(
    Extension(sso): Extension<Sso>,
    visitor: Visitor,
    RawQuery(query): RawQuery,
) -> Response {
    let sent = Parameters::parse(query.unwrap_or_default().as_bytes());
    answer(&sso, &visitor, Binding::Redirect, &sent).await
}

pub(super) async fn posted(
    Extension(sso): Extension<Sso>,
    visitor: Visitor,
    form: Bytes,
) -> Response {
    answer(&sso, &visitor, Binding::Post, &Parameters::parse(&form)).await
}

/// The user has agreed.
pub(super) async fn confirm(
    Extension(sso): Extension<Sso>,
    visitor: Visitor,
    form: Bytes,
) -> Response {
    let logout = Logout::open(&sso, &Parameters::parse(&form));
    end(&sso, &visitor, reply(&sso, logout), true).await
}

async fn answer(sso: &Sso, visitor: &Visitor, binding: Binding, sent: &Parameters) -> Response {
    let logout = match Message::of(sent) {
        Ok(Some(Message::SignOut(asked))) => Logout::check(sso, asked, sent, SIGN_OUT_PATH),
        Ok(Some(Message::SignIn(_))) => Err(Mistake::unreadable(
            "The SAML sign-out URL received an AuthnRequest. Correct the sign-in URL in the \
             application.",
        )),
        // Our own redirect after a form, or an application that has only a link.
        Ok(None) => return proceed(sso, visitor, binding, Logout::open(sso, sent)).await,
        Err(detail) => Err(Mistake::unreadable(detail)),
    };
    begin(sso, visitor, binding, logout).await
}

/// Answers a request. Of one with a mistake nothing counts, but its user can still sign out.
pub(super) async fn begin(
    sso: &Sso,
    visitor: &Visitor,
    binding: Binding,
    logout: Result<Logout, Mistake>,
) -> Response {
    let logout = logout.map_err(|mistake| mistake.note(sso, visitor)).ok();
    proceed(sso, visitor, binding, logout).await
}

async fn proceed(
    sso: &Sso,
    visitor: &Visitor,
    binding: Binding,
    logout: Option<Logout>,
) -> Response {
    let answer = match binding {
        Binding::Redirect => end_or_ask(sso, visitor, logout).await,
        Binding::Post => load_again(sso, visitor, logout).await,
    };
    or_unavailable(visitor, answer).await
}

/// A form of another site comes without cookies. They come when the browser loads a page of ours.
async fn load_again(sso: &Sso, visitor: &Visitor, logout: Option<Logout>) -> PageResult {
    let fields = sealed_fields(sso, logout.as_ref())?;
    Reply::with_query(&format!("{SSO_PATH}{SIGN_OUT_PATH}"), &fields).send(visitor).await
}

async fn end_or_ask(sso: &Sso, visitor: &Visitor, logout: Option<Logout>) -> PageResult {
    let fields = sealed_fields(sso, logout.as_ref())?;
    let is_named = |sid: AccessId| logout.as_ref().is_some_and(|it| it.sessions.contains(&sid));
    let form = Confirmation { action: CONFIRM_PATH, fields: &fields };
    if let Some(page) = question(sso, visitor, is_named, form).await? {
        return Ok(page);
    }
    Ok(end(sso, visitor, reply(sso, logout), false).await)
}

fn sealed_fields(
    sso: &Sso,
    logout: Option<&Logout>,
) -> Result<Vec<(&'static str, String)>, PageError> {
    let Some(logout) = logout else { return Ok(Vec::new()) };
    let sealed = sso.web.seal_for_web(SIGN_OUT_PATH, logout, SEALED_MS);
    Ok(vec![(SEALED, sealed.map_err(PageError::internal)?)])
}

/// The response, for the logout URL that the application has now. `None`: there is none.
fn reply(sso: &Sso, logout: Option<Logout>) -> Result<Option<Reply>, PageError> {
    let Some(Logout { client, request_id, relay_state, .. }) = logout else { return Ok(None) };
    let url =
        sso.web.decider.look(|state| Some(saml_of(state.client(client)?)?.logout_url.clone()));
    let url = url.filter(|url| !url.is_empty());
    url.map(|url| logout_response(sso, &url, &request_id, relay_state)).transpose()
}

impl Logout {
    /// Checks a request that has arrived at `path`.
    pub(super) fn check(
        sso: &Sso,
        asked: LogoutRequest,
        sent: &Parameters,
        path: &str,
    ) -> Result<Self, Mistake> {
        let (id, _) = check::application(sso, &asked.issuer)?;
        let wrong = |cause: &'static str| move |detail| Mistake { client: Some(id), cause, detail };
        check::destination(sso, asked.destination.as_deref(), path)
            .map_err(wrong("destination"))?;
        check::version(asked.version.as_deref()).map_err(wrong("saml_version"))?;
        let relay_state = check::relay_state(sent).map_err(wrong("relay_state"))?;
        if relay_state.as_ref().is_some_and(|state| state.len() > RELAY_STATE_BYTES_MAX) {
            return Err(wrong("too_long")(format!(
                "The RelayState of a LogoutRequest cannot exceed {RELAY_STATE_BYTES_MAX} bytes."
            )));
        }
        let sessions = asked.sessions.into_iter().take(SESSIONS_MAX).collect();
        Ok(Self { client: id, request_id: asked.id, relay_state, sessions })
    }

    fn open(sso: &Sso, sent: &Parameters) -> Option<Self> {
        sso.web.open_from_web(SIGN_OUT_PATH, sent.get(SEALED)?)
    }
}
