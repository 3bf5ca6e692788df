//! Signs a browser out for an application (OpenID Connect RP-Initiated Logout 1.0).
//!
//! Any site can send a browser here. So the session ends only if the request has an ID token of that
//! session, or after the user has agreed.

use askama::Template;
use axum::Extension;
use axum::body::Bytes;
use axum::extract::RawQuery;
use axum::response::Response;
use watchword_api::SSO_PATH;
use watchword_core::id::ClientId;
use watchword_sign_in::{Page, PageError, PageResult, Visitor, render};

use super::LOGOUT;
use super::client::RelyingParty;
use super::id_token::Hint;
use super::refusal::{Refusal, check_single};
use crate::Sso;
use crate::parameters::Parameters;
use crate::reply::{Reply, or_unavailable};

const RETURN_TO: &str = "post_logout_redirect_uri";
const PARAMETERS: [&str; 4] = ["id_token_hint", "client_id", RETURN_TO, "state"];

/// What counts of a request. Of one with a mistake, nothing does.
#[derive(Default)]
struct Logout {
    hint: Option<Hint>,
    /// The registered address to return to.
    back: Option<Reply>,
    /// The parameters that lead there again.
    fields: Vec<(&'static str, String)>,
}

#[derive(Template)]
#[template(path = "oidc_sign_out.html")]
struct SignOutPage<'a> {
    page: Page,
    username: &'a str,
    fields: &'a [(&'static str, String)],
}

pub(super) async fn by_link(
    Extension(sso): Extension<Sso>,
    visitor: Visitor,
    RawQuery(query): RawQuery,
) -> Response {
    let logout = Logout::read(&sso, &visitor, query.unwrap_or_default().as_bytes());
    or_unavailable(&visitor, end_or_ask(&sso, &visitor, logout).await).await
}

/// A form of another site comes without cookies. They come when the browser loads the same address.
pub(super) async fn by_form(visitor: Visitor, body: Bytes) -> Response {
    let fields = values(&Parameters::parse(&body), &PARAMETERS);
    let again = Reply::with_query(&format!("{SSO_PATH}{LOGOUT}"), &fields);
    or_unavailable(&visitor, again.send(&visitor).await).await
}

/// The user has agreed.
pub(super) async fn confirm(
    Extension(sso): Extension<Sso>,
    visitor: Visitor,
    body: Bytes,
) -> Response {
    end(&sso, &visitor, Logout::read(&sso, &visitor, &body).back, true).await
}

async fn end_or_ask(sso: &Sso, visitor: &Visitor, logout: Logout) -> PageResult {
    let session = match visitor.session() {
        Some(secret) => sso.logins.web_session(secret).await.map_err(PageError::internal)?,
        None => None,
    };
    let signed_in = session.and_then(|(_, it)| Some((it.person()?, it.web.as_ref()?.sid)));
    let is_named = |sid| logout.hint.as_ref().is_some_and(|hint| hint.is_of_session(sid));
    let Some((user, _)) = signed_in.filter(|(_, sid)| !is_named(*sid)) else {
        return Ok(end(sso, visitor, logout.back, false).await);
    };
    let (page, username) = (visitor.page().await, sso.logins.look(|state| state.own_name(user)));
    render(&SignOutPage { page, username: &username, fields: &logout.fields })
}

/// Ends the session, if there is one, and leads `back`, or else to the page that says so.
async fn end(sso: &Sso, visitor: &Visitor, back: Option<Reply>, is_after_form: bool) -> Response {
    let ended = match visitor.session() {
        Some(secret) => sso.logins.end_web_session(secret).await.map_err(PageError::internal),
        None => Ok(()),
    };
    let answer = match (ended, back) {
        (Err(error), _) => Err(error),
        (Ok(()), Some(back)) if is_after_form => back.send_after_form(visitor).await,
        (Ok(()), Some(back)) => back.send(visitor).await,
        (Ok(()), None) => Ok(visitor.redirect("")),
    };
    let response = or_unavailable(visitor, answer).await;
    // The browser forgets the session in any case: the next person may sit down at it. But a frame in
    // another site shows no cookie, and must not remove one.
    if visitor.has_session() { visitor.forget_session(response) } else { response }
}

impl Logout {
    fn read(sso: &Sso, visitor: &Visitor, text: &[u8]) -> Self {
        let mut client = None;
        Self::check(sso, &Parameters::parse(text), &mut client).unwrap_or_else(|refusal| {
            refusal.note(sso, client, visitor.sender());
            Self::default()
        })
    }

    /// `client` gets the id of the application as soon as that is known.
    fn check(sso: &Sso, sent: &Parameters, client: &mut Option<ClientId>) -> Result<Self, Refusal> {
        check_single(sent, &PARAMETERS)?;
        let named = sent.get("client_id").map(|id| RelyingParty::named(sso, id)).transpose()?;
        *client = named.as_ref().map(|party| party.id);
        let hint = sent.get("id_token_hint").map(|text| Hint::read(sso, text)).transpose()?;
        let hinted = hint.as_ref().map(|it| RelyingParty::named(sso, &it.client_id)).transpose()?;
        if named.as_ref().zip(hinted.as_ref()).is_some_and(|(one, other)| one.id != other.id) {
            let detail = "The id_token_hint was issued to a different application than client_id.";
            return Err(Refusal::invalid_request("hint", detail));
        }
        let Some(address) = sent.get(RETURN_TO) else {
            return Ok(Self { hint, ..Self::default() });
        };
        let party = named.or(hinted).ok_or_else(|| {
            let detail =
                "A sign-out request that redirects to an application requires id_token_hint or \
                 client_id.";
            Refusal::invalid_request("logout_uri", detail)
        })?;
        *client = Some(party.id);
        party.check_logout_uri(address)?;
        let back = Some(Reply::with_query(address, &values(sent, &["state"])));
        let mut fields = values(sent, &[RETURN_TO, "state"]);
        fields.push(("client_id", party.oidc.client_id.to_string()));
        Ok(Self { hint, back, fields })
    }
}

/// Those of `names` that were sent, with their values.
fn values(sent: &Parameters, names: &[&'static str]) -> Vec<(&'static str, String)> {
    names.iter().filter_map(|&name| Some((name, sent.get(name)?.to_owned()))).collect()
}
