//! SOAP over HTTP (SOAP 1.1 section 6): which requests are ours, and the status of each answer.

use std::convert::Infallible;
use std::sync::Arc;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::{Request, State};
use axum::http::header::{ALLOW, CACHE_CONTROL, CONTENT_TYPE, WWW_AUTHENTICATE};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use futures::{FutureExt, StreamExt, stream};
use tower_service::Service;
use watchword_api::SOAP_PATH;
use watchword_base::heartbeat::{self, Progress};
use watchword_base::{sender, text};

use crate::api_client::{ForwardToApi, SoapCaller};
use crate::contract::Call;
use crate::contract::reply::Written;
use crate::error::{Failure, Fault};
use crate::{envelope, wsdl};

/// Calls of scripts, by `operation` and `result`.
const REQUESTS: &str = "watchword_soap_requests_total";
/// The operation in that metric, if the request was not read that far or names one that we do not serve.
const UNKNOWN: &str = "unknown";

/// Largest request, in bytes. A real one has about 2,000.
const BODY_BYTES_MAX: usize = 64 * 1024;
const XML_DECLARATION: &str = "<?xml version=\"1.0\" encoding=\"utf-8\"?>\n";
/// A page of another site cannot send these without asking. Browsers do keep Basic passwords.
const XML_TYPES: [&str; 3] = ["text/xml", "application/xml", "application/soap+xml"];

/// The service at one port.
#[derive(Clone)]
struct Endpoint {
    calls: Router,
    is_enabled: Arc<dyn Fn() -> bool + Send + Sync>,
}

/// Answers calls. A layer around it must refuse strangers, by [`refusal`].
pub fn router(api: Arc<ForwardToApi>) -> Router {
    Router::new().fallback(answer).with_state(api)
}

/// The routes of `port`, and beside them the WSDL and `calls`, while the service `is_enabled`.
pub fn beside(
    port: Router,
    calls: Router,
    is_enabled: impl Fn() -> bool + Send + Sync + 'static,
) -> Router {
    let endpoint = Endpoint { calls, is_enabled: Arc::new(is_enabled) };
    port.layer(from_fn_with_state(endpoint, intercept))
}

/// The answer to a request that the port has refused before it has reached this front.
pub fn refusal(status: StatusCode, reason: String) -> Response {
    if status == StatusCode::PAYLOAD_TOO_LARGE {
        // The port's limit is higher than ours.
        return refuse(status, too_long());
    }
    if status != StatusCode::UNAUTHORIZED {
        return refuse(status, reason);
    }
    let reason = "the key is missing or wrong: send a key from `watchword key add` as the password \
                  of HTTP Basic, with any user name";
    // .NET sends its credentials only after this challenge, so it is not counted as a fault.
    let challenge = [(WWW_AUTHENTICATE, "Basic realm=\"Watchword\"")];
    (challenge, whole(status, &envelope::wrap_fault(&Fault::client(reason)))).into_response()
}

/// Describes the metrics to the recorder of the process.
pub fn describe_metrics() {
    metrics::describe_counter!(
        REQUESTS,
        "Calls to the legacy SOAP service, by operation and result."
    );
}

/// A router tells upper case from lower, and IIS did not. A redirect would lose the credentials.
async fn intercept(State(mut endpoint): State<Endpoint>, request: Request, next: Next) -> Response {
    if !is_ours(request.uri().path()) {
        return next.run(request).await;
    }
    if !(endpoint.is_enabled)() {
        discard(request, next).await;
        let reason =
            "the old SOAP service is off; to turn it on: watchword settings set soap.enabled 1";
        // .NET quotes plain text in its exception.
        return (StatusCode::NOT_FOUND, [(CACHE_CONTROL, "no-store")], reason).into_response();
    }
    let method = request.method().clone();
    match method {
        Method::POST => {
            let Ok(response) = endpoint.calls.call(request).await;
            response
        }
        // Also without `?WSDL`: PowerShell is often given the bare address.
        Method::GET | Method::HEAD => {
            let origin = sender::origin(&request.into_parts().0);
            whole(StatusCode::OK, &wsdl::document(&format!("{origin}{SOAP_PATH}")))
        }
        _ => {
            discard(request, next).await;
            let refused = refuse(StatusCode::METHOD_NOT_ALLOWED, "this takes GET and POST");
            ([(ALLOW, "GET, HEAD, POST")], refused).into_response()
        }
    }
}

/// Over HTTP/2, some clients lose an answer that comes before they have sent everything. The port reads
/// and forgets the body of a request for an unknown page, within its limits.
async fn discard(request: Request, next: Next) {
    let _not_found = next.run(request).await;
}

/// Whether the predecessor served the service at `path`: in its folder, in the folder of its earlier
/// name, or at the root of a port of its own.
fn is_ours(path: &str) -> bool {
    let is_file = |name: &str| name.eq_ignore_ascii_case("PfWsSdk.asmx");
    let is_folder = |name: &str| {
        let folders = ["MultiFactorAuthWebServiceSdk", "PhoneFactorWebServiceSdk"];
        folders.iter().any(|folder| name.eq_ignore_ascii_case(folder))
    };
    let mut segments = path.split('/').filter(|segment| !segment.is_empty());
    match (segments.next(), segments.next(), segments.next()) {
        (Some(only), None, _) => is_folder(only) || is_file(only),
        (Some(folder), Some(file), None) => is_folder(folder) && is_file(file),
        _ => false,
    }
}

async fn answer(State(api): State<Arc<ForwardToApi>>, request: Request) -> Response {
    let (head, body) = request.into_parts();
    let xml = match read_body(&head.headers, body).await {
        Ok(xml) => xml,
        Err((status, reason)) => return refuse(status, reason),
    };
    let action = head.headers.get("soapaction").map(|action| action.to_str().unwrap_or("?"));
    let read = crate::xml::parse(&xml).and_then(|document| {
        let (operation, element) = envelope::read(&document, action.unwrap_or_default())?;
        Ok((operation.name, (operation.read)(element)))
    });
    let (name, call) = read.unwrap_or_else(|fault| (UNKNOWN, Err(fault)));
    let work = carry_out(name, call, SoapCaller::new(api, head));
    match heartbeat::watch(work.boxed()).await {
        Progress::Done((status, envelope)) => whole(status, &envelope),
        // A user takes longer than proxies wait. XML allows spaces before the envelope, and clients
        // know a fault whatever the status says.
        Progress::Late(beats) => {
            let parts = beats.map(|beat| beat.map_or_else(|| " ".to_owned(), |done| done.1));
            let parts = stream::iter([XML_DECLARATION.to_owned()]).chain(parts);
            respond(StatusCode::OK, Body::from_stream(parts.map(Ok::<_, Infallible>)))
        }
    }
}

async fn read_body(headers: &HeaderMap, body: Body) -> Result<String, (StatusCode, String)> {
    let unsupported = |reason: &str| (StatusCode::UNSUPPORTED_MEDIA_TYPE, reason.to_owned());
    let content_type = headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
    let content_type = content_type.unwrap_or_default();
    let (kind, parameters) = content_type.split_once(';').unwrap_or((content_type, ""));
    if !XML_TYPES.iter().any(|known| kind.trim().eq_ignore_ascii_case(known)) {
        return Err(unsupported("this takes SOAP: send Content-Type: text/xml; charset=utf-8"));
    }
    let bytes = to_bytes(body, BODY_BYTES_MAX)
        .await
        .map_err(|_| (StatusCode::PAYLOAD_TOO_LARGE, too_long()))?;
    let declared = || {
        let mut parameters = parameters.split(';').filter_map(|one| one.trim().split_once('='));
        let (_, charset) = parameters.find(|(name, _)| name.eq_ignore_ascii_case("charset"))?;
        text::labelled(&bytes, charset.trim_matches('"'))
    };
    text::certain(&bytes).or_else(declared).ok_or_else(|| {
        unsupported("the body is not in UTF-8: convert it, or name its charset in Content-Type")
    })
}

fn too_long() -> String {
    format!("a request has {BODY_BYTES_MAX} bytes at most")
}

/// Returns the status and the envelope of the answer.
async fn carry_out(
    name: &'static str,
    call: Result<Call, Fault>,
    caller: SoapCaller,
) -> (StatusCode, String) {
    let result = match call {
        Ok(call) => call(caller).await,
        Err(fault) => Err(fault),
    };
    match result {
        Ok(Written { xml, is_failure }) => {
            count(name, if is_failure { "failed" } else { "succeeded" });
            (StatusCode::OK, envelope::wrap(&xml))
        }
        Err(fault) => {
            count(name, "fault");
            (StatusCode::INTERNAL_SERVER_ERROR, envelope::wrap_fault(&fault))
        }
    }
}

/// A fault about HTTP, which has a status of its own.
fn refuse(status: StatusCode, reason: impl Into<String>) -> Response {
    count(UNKNOWN, "fault");
    whole(status, &envelope::wrap_fault(&Fault::from(Failure::new(status, reason))))
}

fn count(operation: &'static str, result: &'static str) {
    metrics::counter!(REQUESTS, "operation" => operation, "result" => result).increment(1);
}

fn whole(status: StatusCode, root: &str) -> Response {
    respond(status, Body::from(format!("{XML_DECLARATION}{root}")))
}

fn respond(status: StatusCode, body: Body) -> Response {
    let headers = [
        (CONTENT_TYPE, HeaderValue::from_static("text/xml; charset=utf-8")),
        (CACHE_CONTROL, HeaderValue::from_static("no-store")),
    ];
    (status, headers, body).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_service_is_where_scripts_look_for_it_and_hides_nothing_else() {
        for path in [
            SOAP_PATH,
            "/multifactorauthwebservicesdk/pfwssdk.asmx",
            "/phonefactorwebservicesdk/PfWsSdk.asmx",
            "/MultiFactorAuthWebServiceSdk//PfWsSdk.asmx",
            "/MultiFactorAuthWebServiceSdk/",
            "/PfWsSdk.asmx",
        ] {
            assert!(is_ours(path), "{path}");
        }
        for path in ["/", "/MultiFactorAuth", watchword_api::SDK_PATH, "/admin/PfWsSdk.asmx"] {
            assert!(!is_ours(path), "{path}");
        }
    }
}
