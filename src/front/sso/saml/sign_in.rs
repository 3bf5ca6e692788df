//! The single sign-on service: takes a request by the Redirect or the POST binding, and checks it.
//!
//! Until the address for the response is known to be a registered one, an error is a page of ours.
//! After that, it is a response.

use axum::Extension;
use axum::body::Bytes;
use axum::extract::RawQuery;
use axum::response::Response;
use watchword_auth::web::Demands;
use watchword_core::client::SamlClient;
use watchword_core::id::ClientId;
use watchword_sign_in::Visitor;

use super::authn_context::WantedContext;
use super::authn_request::AuthnRequest;
use super::request::{Request, is_registered, saml_of};
use super::response::{Failure, ReturnAddress};
use super::{POST_BINDING, REDIRECT_BINDING, SIGN_IN_PATH, subject};
use crate::parameters::Parameters;
use crate::reply::{bad_request, or_unavailable};
use crate::request::{Protocol, SignInRequest};
use crate::{Sso, flow};

/// What is wrong with a request: see [`Sso::note_refusal`].
struct Mistake {
    client: Option<ClientId>,
    cause: &'static str,
    detail: String,
}

pub(super) async fn redirected(
    Extension(sso): Extension<Sso>,
    visitor: Visitor,
    RawQuery(query): RawQuery,
) -> Response {
    let parameters = Parameters::parse(query.unwrap_or_default().as_bytes());
    match check(&sso, &visitor, &parameters).await {
        Ok(request) => flow::begin(&sso, &visitor, request).await,
        Err(refusal) => *refusal,
    }
}

pub(super) async fn posted(
    Extension(sso): Extension<Sso>,
    visitor: Visitor,
    form: Bytes,
) -> Response {
    match check(&sso, &visitor, &Parameters::parse(&form)).await {
        Ok(request) => flow::begin_posted(&sso, &visitor, request).await,
        Err(refusal) => *refusal,
    }
}

/// The request for the shared sign-in, or else its refusal.
async fn check(
    sso: &Sso,
    visitor: &Visitor,
    parameters: &Parameters,
) -> Result<SignInRequest, Box<Response>> {
    let (id, client, asked, back) = match identify(sso, parameters) {
        Ok(found) => found,
        Err(Mistake { client, cause, detail }) => {
            sso.note_refusal(client, visitor.sender(), cause, detail);
            return Err(Box::new(bad_request(visitor).await));
        }
    };
    let context = match check_demands(&client, &asked) {
        Ok(context) => context,
        Err((failure, cause, detail)) => {
            sso.note_refusal(Some(id), visitor.sender(), cause, detail);
            let answer = async { back.failure(sso, failure)?.send(visitor).await };
            return Err(Box::new(or_unavailable(visitor, answer.await).await));
        }
    };
    let AuthnRequest { is_forced, is_passive, subject, name_id_format, .. } = asked;
    let from = visitor.sender().to_string();
    Ok(SignInRequest {
        client: id,
        demands: Demands {
            is_fresh: is_forced,
            needs_second: context.needs_mfa,
            ..Demands::default()
        },
        is_passive,
        username: subject.clone().unwrap_or_default(),
        language: None,
        protocol: Protocol::Saml(Request { back, from, subject, name_id_format, context }),
    })
}

/// Finds out which application asks, and where its answer goes.
fn identify(
    sso: &Sso,
    parameters: &Parameters,
) -> Result<(ClientId, SamlClient, AuthnRequest, ReturnAddress), Mistake> {
    let asked = read(parameters);
    let asked = asked.map_err(|detail| Mistake { client: None, cause: "saml_request", detail })?;
    let found = sso.logins.look(|state| {
        let mut clients = state.clients().filter_map(|(id, client)| Some((id, saml_of(client)?)));
        let (id, client) =
            clients.find(|(_, client)| &*client.entity_id == asked.issuer.as_str())?;
        Some((id, client.clone()))
    });
    let Some((id, client)) = found else {
        let detail = format!("No SAML application has the entity ID {:?}.", asked.issuer);
        return Err(Mistake { client: None, cause: "entity_id", detail });
    };
    let wrong = |cause: &'static str| move |detail| Mistake { client: Some(id), cause, detail };
    check_destination(sso, &asked).map_err(wrong("destination"))?;
    let back = ReturnAddress {
        consumer: consumer(&client, &asked).map_err(wrong("consumer_url"))?,
        request_id: asked.id.clone(),
        relay_state: relay_state(parameters).map_err(wrong("relay_state"))?,
    };
    Ok((id, client, asked, back))
}

fn read(parameters: &Parameters) -> Result<AuthnRequest, String> {
    if let Some(name) = parameters.repeated(&["SAMLRequest", "RelayState"]) {
        return Err(format!("The SAML request contains a duplicate {name} parameter."));
    }
    let message = parameters.get("SAMLRequest").ok_or(
        "The SAML sign-in URL was opened without a SAMLRequest. Users must start from the \
         application.",
    )?;
    AuthnRequest::decode(message)
        .map_err(|error| format!("The SAML request was rejected: {error}."))
}

/// SAML Core, section 3.2.1.
fn check_destination(sso: &Sso, asked: &AuthnRequest) -> Result<(), String> {
    let base = sso.base_url().ok_or("The public URL is not set. Set app.url.")?;
    let own = base + SIGN_IN_PATH;
    match asked.destination.as_deref() {
        Some(given) if given.split('?').next() != Some(own.as_str()) => Err(format!(
            "The request's Destination is {given:?}. Enter {own} as the sign-in URL in the \
             application."
        )),
        Some(_) | None => Ok(()),
    }
}

/// The registered address that the request names, or else the default. A URL wins over an index.
fn consumer(client: &SamlClient, asked: &AuthnRequest) -> Result<String, String> {
    let (found, named) = match (&asked.consumer_url, asked.consumer_index.as_deref()) {
        (Some(url), _) => (is_registered(client, url).then(|| url.clone()), format!("{url:?}")),
        (None, index) => {
            let is_named = |own: u32| index.is_none_or(|index| index.parse::<u32>() == Ok(own));
            let found = client.consumers.iter().find(|consumer| is_named(consumer.index));
            let named = format!("index {:?}", index.unwrap_or_default());
            (found.map(|consumer| consumer.url.to_string()), named)
        }
    };
    found.ok_or_else(|| {
        let registered = client.consumers.iter().map(|it| format!("{} ({})", it.url, it.index));
        format!(
            "The requested assertion consumer service ({named}) is not registered. Registered \
             URLs: {}. If the request is correct, add the URL to the application.",
            registered.collect::<Vec<_>>().join(", ")
        )
    })
}

/// It must come back exactly (SAML Bindings, section 3.5.3). A browser changes a NUL in a form, and
/// each line break but CR LF. Bytes that are not UTF-8 have become replacement characters by now.
fn relay_state(parameters: &Parameters) -> Result<Option<String>, String> {
    let state = parameters.get("RelayState");
    let changed = ['\0', '\r', '\n', char::REPLACEMENT_CHARACTER];
    if state.is_some_and(|state| state.replace("\r\n", "").contains(changed)) {
        let detail = "The RelayState contains a line break, a NUL or invalid UTF-8, so a browser cannot \
         return it unchanged.";
        return Err(detail.to_owned());
    }
    Ok(state.map(str::to_owned))
}

/// Checks that we can do what the request asks for, before anybody types a password. An error has the
/// cause and the detail for administrators.
fn check_demands(
    client: &SamlClient,
    asked: &AuthnRequest,
) -> Result<WantedContext, (Failure, &'static str, String)> {
    let version = asked.version.as_deref().unwrap_or_default();
    if version != "2.0" {
        let detail =
            format!("The request uses version {version:?}. Select SAML 2.0 in the application.");
        return Err((Failure::Version, "saml_version", detail));
    }
    // No response can go by Redirect. An application that names it means its own request.
    let binding = asked.binding.as_deref().unwrap_or(POST_BINDING);
    if ![POST_BINDING, REDIRECT_BINDING].contains(&binding) {
        let detail = format!(
            "The application requested the response binding {binding:?}. Select HTTP-POST in \
             the application."
        );
        return Err((Failure::Binding, "binding", detail));
    }
    let format = asked.name_id_format.as_deref();
    if subject::format_for(client, format).is_none() {
        let detail = format!(
            "The application requested the unsupported NameID format {:?}. Choose a different \
             format in the application, or set one for this application in Watchword.",
            format.unwrap_or_default()
        );
        return Err((Failure::NameIdFormat, "name_id_format", detail));
    }
    let comparison = asked.comparison.as_deref();
    WantedContext::of(comparison, &asked.contexts).ok_or_else(|| {
        let detail = format!(
            "The application requires an unsupported authentication context: {:?} match of \
             {:?}. Disable this requirement in the application.",
            comparison.unwrap_or("exact"),
            asked.contexts
        );
        (Failure::Context, "authn_context", detail)
    })
}
