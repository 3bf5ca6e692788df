//! The form that Entra has the browser post.

use axum::Extension;
use axum::body::Bytes;
use axum::http::StatusCode;
use axum::response::Response;
use watchword_auth::web::Demands;
use watchword_base::error_chain::chain;
use watchword_core::client::{ClientKey, EntraClient, is_guid};
use watchword_core::id::ClientId;
use watchword_core::web::EntraMatch;
use watchword_sign_in::{Visitor, english};

use super::claims::WantedClaims;
use super::hint::Hint;
use super::{Exchange, Request, entra_of, issuer, redirect_uri};
use crate::parameters::Parameters;
use crate::reply::{bad_request, error_page, or_unavailable};
use crate::request::{Protocol, SignInRequest};
use crate::{Sso, flow};

/// The parameters that we read. The reference says to ignore all others.
const NAMES: [&str; 9] = [
    "scope",
    "response_type",
    "response_mode",
    "client_id",
    "redirect_uri",
    "nonce",
    "state",
    "id_token_hint",
    "claims",
];

/// Why a request with a known client goes no further.
struct Rejection {
    /// The OAuth error for Entra. `None`: the person gets a page, because Entra would show only a code.
    error: Option<&'static str>,
    cause: &'static str,
    detail: String,
}

pub(super) async fn handle(
    Extension(sso): Extension<Sso>,
    visitor: Visitor,
    body: Bytes,
) -> Response {
    let form = Parameters::parse(&body);
    let request_id = form.get("client-request-id").map(str::to_ascii_lowercase);
    let exchange = Exchange {
        state: form.get("state").map(str::to_owned),
        request_id: request_id.filter(|id| is_guid(id)),
        from: visitor.sender().to_string(),
    };
    let Some((id, entra)) = client_of(&sso, &form, &exchange) else {
        return bad_request(&visitor).await;
    };
    let Rejection { error, cause, detail } = match read(&sso, (id, &entra), &form, &exchange).await
    {
        Ok(request) => return flow::begin_posted(&sso, &visitor, request).await,
        Err(rejection) => rejection,
    };
    exchange.note(&sso, Some(id), cause, detail);
    let Some(error) = error else {
        let title = english("We cannot sign you in to this application");
        let text = english(
            "Your Microsoft account is not set up for this second step yet. Contact your help desk.",
        );
        return error_page(&visitor, StatusCode::FORBIDDEN, title, text).await;
    };
    let reply = exchange.reply(&entra, ("error", error.to_owned()));
    or_unavailable(&visitor, reply.send(&visitor).await).await
}

/// The client, if an answer can go to it. Otherwise this notes why not.
fn client_of(sso: &Sso, form: &Parameters, exchange: &Exchange) -> Option<(ClientId, EntraClient)> {
    let client_id = form.get("client_id").unwrap_or_default();
    let found = sso.web.decider.look(|state| {
        let mut named = state.clients_with(ClientKey::OpenId(client_id.into()));
        named.find_map(|(id, client)| Some((id, entra_of(client)?.clone())))
    });
    let Some((id, entra)) = found else {
        let why = format!(
            "No Entra application has the client ID {client_id:?}. Check it against the \
             external authentication method in Entra."
        );
        exchange.note(sso, None, "client_id", why);
        return None;
    };
    let (asked, allowed) = (form.get("redirect_uri").unwrap_or_default(), redirect_uri(&entra));
    if asked != allowed {
        let why = format!(
            "The redirect URI must be {allowed}, but the request specified {asked:?}. If your \
             tenant is in a different Microsoft cloud, change the application's authority."
        );
        exchange.note(sso, Some(id), "redirect_uri", why);
        return None;
    }
    Some((id, entra))
}

async fn read(
    sso: &Sso,
    client: (ClientId, &EntraClient),
    form: &Parameters,
    exchange: &Exchange,
) -> Result<SignInRequest, Rejection> {
    check_form(form)?;
    if issuer(sso).is_none() {
        let why = "The public URL (app.url) is not set, so tokens have no issuer.";
        return Err(Rejection::new("server_error", "app_url", why));
    }
    let hint = Hint::verify(&sso.web, client, form.get("id_token_hint").unwrap_or_default());
    let hint = hint.await.map_err(|why| {
        let (error, cause) = why.codes();
        Rejection::new(error, cause, why.to_string())
    })?;
    let claims = form.get("claims").unwrap_or_default();
    let wanted = WantedClaims::parse(claims).ok_or_else(|| {
        let why = format!(
            "All Watchword methods are possession factors, but Entra requested a different \
             factor type. This happens if the first factor was also a possession factor. \
             Requested claims: {claims:.400}"
        );
        Rejection::new("access_denied", "claims", why)
    })?;
    let found =
        sso.web.entra_user(&hint.account(), hint.upn.as_deref()).await.map_err(|error| {
            let why = format!("This node cannot look up the user: {}.", chain(&error));
            Rejection::new("temporarily_unavailable", "unavailable", why)
        })?;
    let (EntraMatch::ById(user) | EntraMatch::ByName(user)) = found else {
        return Err(unknown_account(sso, &hint, found));
    };
    let (exchange, nonce) = (exchange.clone(), form.get("nonce").map(str::to_owned));
    let (id, entra) = client;
    let authority = entra.authority.to_string();
    Ok(SignInRequest {
        client: id,
        demands: Demands { user: Some(user), needs_second: true, ..Demands::default() },
        is_passive: false,
        username: String::new(),
        language: None,
        protocol: Protocol::Entra(Request { exchange, authority, nonce, hint, wanted }),
    })
}

fn check_form(form: &Parameters) -> Result<(), Rejection> {
    let get = |name: &str| form.get(name).unwrap_or_default();
    let invalid = |error: &'static str, why: &str| Err(Rejection::new(error, "request", why));
    if let Some(name) = form.repeated(&NAMES) {
        return invalid(
            "invalid_request",
            &format!("The request contains a duplicate {name} parameter."),
        );
    }
    // The reference spells it with a capital.
    if !get("response_type").eq_ignore_ascii_case("id_token") {
        return invalid("unsupported_response_type", "The response_type must be id_token.");
    }
    if get("response_mode") != "form_post" {
        return invalid("invalid_request", "The response_mode must be form_post.");
    }
    if !get("scope").split(' ').any(|scope| scope == "openid") {
        return invalid("invalid_scope", "The scope must include openid.");
    }
    if get("id_token_hint").is_empty() {
        return invalid(
            "invalid_request",
            "The request has no id_token_hint, so it did not come from Entra.",
        );
    }
    Ok(())
}

fn unknown_account(sso: &Sso, hint: &Hint, found: EntraMatch) -> Rejection {
    let why = match (found, &hint.upn) {
        (EntraMatch::NameTaken(user), _) => {
            let name = sso.web.decider.look(|state| state.own_name(user));
            format!(
                "User {name} has the same username, but is already linked to a different Entra \
             account."
            )
        }
        (_, Some(upn)) => {
            format!(
                "No user has the username {upn:?}. The domain must match, and an email address \
                 alone is not sufficient."
            )
        }
        (_, None) if hint.is_guest => "Guest accounts cannot be matched by username.".to_owned(),
        (_, None) => "Add the optional claim upn to the app registration's ID token.".to_owned(),
    };
    let Hint { label, tenant, object, .. } = hint;
    let detail = format!(
        "The account {label:?} is not linked to a user. {why} To link it manually: watchword \
         user entra link USER --tenant {tenant} --object {object}"
    );
    Rejection { error: None, cause: "entra_account", detail }
}

impl Rejection {
    fn new(error: &'static str, cause: &'static str, detail: impl Into<String>) -> Self {
        Self { error: Some(error), cause, detail: detail.into() }
    }
}
