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
use super::check::{self, Mistake};
use super::message::Message;
use super::request::{Request, is_registered};
use super::response::{Failure, ReturnAddress};
use super::sign_out::{self, Logout};
use super::{Binding, POST_BINDING, REDIRECT_BINDING, SIGN_IN_PATH, subject};
use crate::parameters::Parameters;
use crate::reply::{bad_request, or_unavailable};
use crate::request::{Protocol, SignInRequest};
use crate::{Sso, flow};

pub(super) async fn redirected(
    Extension(sso): Extension<Sso>,
    visitor: Visitor,
    RawQuery(query): RawQuery,
) -> Response {
    answer(&sso, &visitor, Binding::Redirect, query.unwrap_or_default().as_bytes()).await
}

pub(super) async fn posted(
    Extension(sso): Extension<Sso>,
    visitor: Visitor,
    form: Bytes,
) -> Response {
    answer(&sso, &visitor, Binding::Post, &form).await
}

async fn answer(sso: &Sso, visitor: &Visitor, binding: Binding, encoded: &[u8]) -> Response {
    let sent = &Parameters::parse(encoded);
    let asked = match Message::of(sent) {
        Ok(Some(Message::SignIn(asked))) => Ok(asked),
        // node-saml and others send it here unless they are given another address.
        Ok(Some(Message::SignOut(asked))) => {
            let logout = Logout::check(sso, asked, sent, SIGN_IN_PATH);
            return sign_out::begin(sso, visitor, binding, logout).await;
        }
        Ok(None) => Err(Mistake::unreadable(
            "The SAML sign-in URL was opened without a SAMLRequest. Users must start from the \
             application.",
        )),
        Err(detail) => Err(Mistake::unreadable(detail)),
    };
    match (checked(sso, visitor, asked, sent, encoded).await, binding) {
        (Ok(request), Binding::Redirect) => flow::begin(sso, visitor, request).await,
        (Ok(request), Binding::Post) => flow::begin_posted(sso, visitor, request).await,
        (Err(refusal), _) => *refusal,
    }
}

/// The request for the shared sign-in, or else its refusal.
async fn checked(
    sso: &Sso,
    visitor: &Visitor,
    asked: Result<AuthnRequest, Mistake>,
    parameters: &Parameters,
    encoded: &[u8],
) -> Result<SignInRequest, Box<Response>> {
    let identified = asked.and_then(|asked| identify(sso, asked, parameters, encoded));
    let (id, client, asked, back) = match identified {
        Ok(found) => found,
        Err(mistake) => {
            mistake.note(sso, visitor);
            return Err(Box::new(bad_request(visitor).await));
        }
    };
    let context = match check_demands(sso, id, &client, &asked) {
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
    asked: AuthnRequest,
    parameters: &Parameters,
    encoded: &[u8],
) -> Result<(ClientId, SamlClient, AuthnRequest, ReturnAddress), Mistake> {
    let (id, client) = check::application(sso, &asked.issuer)?;
    let wrong = |cause: &'static str| move |detail| Mistake { client: Some(id), cause, detail };
    check::signature(&client, parameters, encoded).map_err(wrong("signature"))?;
    check::destination(sso, asked.destination.as_deref(), SIGN_IN_PATH)
        .map_err(wrong("destination"))?;
    let back = ReturnAddress {
        consumer: consumer(&client, &asked).map_err(wrong("consumer_url"))?,
        request_id: asked.id.clone(),
        relay_state: check::relay_state(parameters).map_err(wrong("relay_state"))?,
    };
    Ok((id, client, asked, back))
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

/// Checks that we can do what the request asks for, before anybody types a password. An error has the
/// cause and the detail for administrators.
fn check_demands(
    sso: &Sso,
    id: ClientId,
    client: &SamlClient,
    asked: &AuthnRequest,
) -> Result<WantedContext, (Failure, &'static str, String)> {
    check::version(asked.version.as_deref())
        .map_err(|detail| (Failure::Version, "saml_version", detail))?;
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
    let known = sso.web.decider.look(|state| WantedContext::known_classes(state, id));
    WantedContext::of(comparison, &asked.contexts, known).ok_or_else(|| {
        let detail = format!(
            "The application requires an unsupported authentication context: {:?} match of \
             {:?}. Disable this requirement in the application.",
            comparison.unwrap_or("exact"),
            asked.contexts
        );
        (Failure::Context, "authn_context", detail)
    })
}
