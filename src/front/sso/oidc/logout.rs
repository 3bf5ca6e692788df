//! Signs a browser out for an application (OpenID Connect RP-Initiated Logout 1.0).
//!
//! Any site can send a browser here. So the session ends only if the request has an ID token of that
//! session, or after the user has agreed.

use axum::Extension;
use axum::body::Bytes;
use axum::extract::RawQuery;
use axum::response::Response;
use watchword_api::SSO_PATH;
use watchword_core::id::ClientId;
use watchword_sign_in::{PageResult, Visitor};

use super::LOGOUT;
use super::client::RelyingParty;
use super::id_token::Hint;
use super::refusal::{Refusal, check_single};
use crate::Sso;
use crate::parameters::Parameters;
use crate::reply::{Reply, or_unavailable};
use crate::sign_out::{Confirmation, end, question};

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
    end(&sso, &visitor, Ok(Logout::read(&sso, &visitor, &body).back), true).await
}

async fn end_or_ask(sso: &Sso, visitor: &Visitor, logout: Logout) -> PageResult {
    let is_named = |sid| logout.hint.as_ref().is_some_and(|hint| hint.is_of_session(sid));
    let form = Confirmation { action: "/oidc/sign-out", fields: &logout.fields };
    if let Some(page) = question(sso, visitor, is_named, form).await? {
        return Ok(page);
    }
    Ok(end(sso, visitor, Ok(logout.back), false).await)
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
