//! Finds out what a request asks for, and writes the answer.

use std::sync::Arc;

use axum::Router;
use axum::body::to_bytes;
use axum::extract::{Request, State};
use axum::http::header::{ALLOW, CACHE_CONTROL, LOCATION};
use axum::http::{HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse, Response};
use percent_encoding::percent_decode_str;
use serde_json::Value;
use watchword_api as api;
use watchword_base::json_limit::JsonLimits;

use crate::api_client::{ScimCaller, SendToApi};
use crate::error::{ScimError, ScimResult, respond};
use crate::projection::Projection;
use crate::search::{self, Collection, list_response};
use crate::value::Object;
use crate::{discovery, group, user};

/// Requests of SCIM clients, by the `status` of the answer.
const REQUESTS: &str = "watchword_scim_requests_total";
/// The largest body is a whole group, with an object for each member.
const BODY_LIMITS: JsonLimits = JsonLimits { containers_max: 250_000, values_max: 1_000_000 };

/// A request whose body has arrived.
struct ScimRequest {
    caller: ScimCaller,
    method: Method,
    /// The query, as an object of strings.
    parameters: Value,
    body: axum::body::Bytes,
}

/// The routes below [`watchword_api::SCIM_PATH`]. A layer around them must refuse strangers, and limit the
/// size of bodies.
pub fn router(api: Arc<SendToApi>) -> Router {
    Router::new().fallback(serve).with_state(api)
}

/// Describes the metrics to the recorder of the process.
pub fn describe_metrics() {
    metrics::describe_counter!(REQUESTS, "SCIM requests, by response status.");
}

/// Counts an answer.
pub(crate) fn counted(response: Response) -> Response {
    metrics::counter!(REQUESTS, "status" => response.status().as_str().to_owned()).increment(1);
    response
}

async fn serve(State(api): State<Arc<SendToApi>>, request: Request) -> Response {
    let mut response = route(api, request).await.unwrap_or_else(IntoResponse::into_response);
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    counted(response)
}

async fn route(api: Arc<SendToApi>, request: Request) -> ScimResult<Response> {
    let (head, body) = request.into_parts();
    let query = form_urlencoded::parse(head.uri.query().unwrap_or_default().as_bytes());
    let parameters: Value = query.into_owned().collect();
    let request = ScimRequest {
        caller: ScimCaller::new(api, &head)?,
        method: head.method.clone(),
        parameters,
        body: to_bytes(body, usize::MAX).await.map_err(ScimError::internal)?,
    };
    // Administrators type the address with or without a slash at its end, and clients append to it.
    let path = percent_decode_str(head.uri.path()).decode_utf8_lossy();
    let mut segments = path.split('/').filter(|segment| !segment.is_empty());
    let endpoint = segments.next().unwrap_or_default().to_ascii_lowercase();
    let (id, caller) = (segments.next(), &request.caller);
    let unknown = || {
        let (base, known) = (caller.url(""), "/Users, /Groups and /ServiceProviderConfig");
        let reason = format!("endpoint {path:?} not found; the base URL {base} provides {known}");
        ScimError::new(StatusCode::NOT_FOUND, reason)
    };
    match (endpoint.as_str(), id) {
        _ if segments.next().is_some() => Err(unknown()),
        ("users", _) => request.collection(Collection::Users, id).await,
        ("groups", _) => request.collection(Collection::Groups, id).await,
        (".search", None) => request.search(&[Collection::Users, Collection::Groups]).await,
        // Some clients ask for the plural, as in SCIM 1.1.
        ("serviceproviderconfig" | "serviceproviderconfigs", None) => {
            Ok(request.document(&discovery::service_provider_config(caller)))
        }
        ("resourcetypes", _) => request.documents(discovery::resource_types(caller), id),
        ("schemas", _) => request.documents(discovery::schemas(caller), id),
        ("bulk" | "me", None) => {
            Err(ScimError::new(StatusCode::NOT_IMPLEMENTED, format!("{path} is not supported")))
        }
        _ => Err(unknown()),
    }
}

impl ScimRequest {
    async fn collection(&self, collection: Collection, id: Option<&str>) -> ScimResult<Response> {
        match (id, &self.method) {
            (None, &Method::GET) => {
                let list = search::answer(&self.caller, &[collection], &self.parameters).await?;
                Ok(respond(StatusCode::OK, &list))
            }
            (None, &Method::POST) => self.add(collection).await,
            (None, _) => Ok(wrong_method("GET, POST")),
            (Some(".search"), _) => self.search(&[collection]).await,
            (Some(id), _) => match collection {
                Collection::Users => self.user(id).await,
                Collection::Groups => self.group(id).await,
            },
        }
    }

    async fn search(&self, collections: &[Collection]) -> ScimResult<Response> {
        if self.method != Method::POST {
            return Ok(wrong_method("POST"));
        }
        let list = search::answer(&self.caller, collections, &self.json()?).await?;
        Ok(respond(StatusCode::OK, &list))
    }

    async fn add(&self, collection: Collection) -> ScimResult<Response> {
        let (caller, body, shown) = (&self.caller, self.json()?, self.projection(collection));
        let added = match collection {
            Collection::Users => user::add(caller, &body).await?,
            Collection::Groups => {
                group::show(caller, &group::add(caller, &body).await?, &shown).await?
            }
        };
        let location = location(&added);
        let mut response = respond(StatusCode::CREATED, &shown.apply(added));
        response.headers_mut().extend(location.map(|location| (LOCATION, location)));
        Ok(response)
    }

    async fn user(&self, id: &str) -> ScimResult<Response> {
        let caller = &self.caller;
        let user = match self.method {
            Method::GET => user::show(caller, id).await?,
            Method::PUT => user::replace(caller, id, &self.json()?).await?,
            Method::PATCH => user::modify(caller, id, &self.json()?).await?,
            Method::DELETE => {
                caller.call(api::RemoveScimUser { id: id.to_owned() }).await?;
                return Ok(StatusCode::NO_CONTENT.into_response());
            }
            _ => return Ok(wrong_method("GET, PUT, PATCH, DELETE")),
        };
        Ok(respond(StatusCode::OK, &self.projection(Collection::Users).apply(user)))
    }

    async fn group(&self, id: &str) -> ScimResult<Response> {
        let (caller, shown) = (&self.caller, self.projection(Collection::Groups));
        match self.method {
            Method::GET => {}
            Method::PUT => group::replace(caller, id, &self.json()?).await?,
            Method::PATCH => {
                group::modify(caller, id, &self.json()?).await?;
                // Otherwise each new member would cost a list of all others.
                if !shown.is_explicit() {
                    return Ok(StatusCode::NO_CONTENT.into_response());
                }
            }
            Method::DELETE => {
                caller.call(api::RemoveScimGroup { id: id.to_owned() }).await?;
                return Ok(StatusCode::NO_CONTENT.into_response());
            }
            _ => return Ok(wrong_method("GET, PUT, PATCH, DELETE")),
        }
        Ok(respond(StatusCode::OK, &shown.apply(group::show(caller, id, &shown).await?)))
    }

    /// All of these documents, or the one with this id.
    fn documents(&self, all: Vec<Value>, id: Option<&str>) -> ScimResult<Response> {
        let Some(id) = id else {
            let total = all.len();
            return Ok(self.document(&list_response(all, total, 0)));
        };
        let own_id = |one: &Value| one.get("id")?.as_str().map(|own| own.eq_ignore_ascii_case(id));
        let found = all.iter().find(|one| own_id(one) == Some(true));
        Ok(self.document(found.ok_or_else(|| ScimError::not_found("schema or resource type", id))?))
    }

    fn document(&self, document: &Value) -> Response {
        match self.method {
            Method::GET => respond(StatusCode::OK, document),
            _ => wrong_method("GET"),
        }
    }

    fn projection(&self, collection: Collection) -> Projection {
        Projection::new(&self.parameters, collection.kind())
    }

    /// The body, whatever its content type says: clients differ, and no browser holds a token.
    fn json(&self) -> ScimResult<Value> {
        let body = self.body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&self.body);
        BODY_LIMITS.check(body).map_err(|excess| {
            ScimError::new(StatusCode::PAYLOAD_TOO_LARGE, format!("the request body {excess}"))
        })?;
        match serde_json::from_slice::<Object>(body) {
            Ok(object) => Ok(Value::Object(object)),
            Err(error) => Err(ScimError::invalid_syntax(format!(
                "the request body must be a JSON object in UTF-8: {error}"
            ))),
        }
    }
}

fn location(resource: &Object) -> Option<HeaderValue> {
    resource.get("meta")?.get("location")?.as_str()?.parse().ok()
}

fn wrong_method(allowed: &'static str) -> Response {
    let error = ScimError::new(
        StatusCode::METHOD_NOT_ALLOWED,
        format!("method not allowed; use {allowed}"),
    );
    ([(ALLOW, allowed)], error).into_response()
}
