//! Routes that refuse a request before anything is done, unless the handler reads all of it.
//!
//! The types of a handler's arguments say whether it reads a query or a body. If it does not, a
//! request must not have one. Routes also refuse requests from pages of other sites. Browsers name
//! the page's site in `Origin` (RFC 6454 section 7).

use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, Bytes, HttpBody};
use axum::extract::{Extension, Request, State};
use axum::handler::Handler;
use axum::http::header::{HOST, ORIGIN};
use axum::http::uri::Authority;
use axum::http::{Method, StatusCode, Version};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};
use axum::routing::MethodRouter;
use futures::future::BoxFuture;
use http_body_util::BodyExt;
use watchword_api::IDEMPOTENCY_KEY;
use watchword_core::history::Digest;

use super::error::ApiError;
use super::request::{AnyInput, Json, Path, ProviderForm, is_json, query};
use super::server::LINGER;
use watchword_base::connection_limit::ConnectionSlot;

/// How much of a body that is too long is read and forgotten, in bytes: more than any route takes.
const DISCARDED_MAX: usize = 2 * watchword_api::IMPORT_BYTES_MAX;

/// What an argument of a handler reads.
pub(super) trait Reads {
    /// Whether it reads the query.
    const QUERY: bool = false;
    /// Whether it reads the body.
    const BODY: bool = false;
    /// Whether programs of others may send the request, such as providers. They do not send JSON,
    /// and prove themselves in another way.
    const FOREIGN: bool = false;
}

impl<T> Reads for State<T> {}
impl<T> Reads for Extension<T> {}
impl<T> Reads for Path<T> {}
impl<T> Reads for Json<T> {
    const BODY: bool = true;
}
impl Reads for ProviderForm {
    const QUERY: bool = true;
    const BODY: bool = true;
    const FOREIGN: bool = true;
}
impl Reads for AnyInput {
    const QUERY: bool = true;
    const BODY: bool = true;
    const FOREIGN: bool = true;
}

/// All arguments of a handler, as in the type parameter of [`Handler`]. Its first element is no
/// argument.
macro_rules! reads_all {
    ($($argument:ident)*) => {
        impl<M, $($argument: Reads),*> Reads for (M, $($argument,)*) {
            const QUERY: bool = $($argument::QUERY)||*;
            const BODY: bool = $($argument::BODY)||*;
            const FOREIGN: bool = $($argument::FOREIGN)||*;
        }
    };
}
reads_all!(A);
reads_all!(A B);
reads_all!(A B C);
reads_all!(A B C D);

/// Decides which pages may change something here. It uses the `Origin` and the `Host` that the
/// browser has sent.
#[derive(Clone)]
pub(super) struct Origins(Arc<IsOwn>);

type IsOwn = dyn Fn(&str, &str) -> bool + Send + Sync;

impl Origins {
    pub(super) fn new(is_own: impl Fn(&str, &str) -> bool + Send + Sync + 'static) -> Self {
        Self(Arc::new(is_own))
    }

    fn admit(&self, origin: &str, request: &Request) -> bool {
        let host = request.headers().get(HOST).and_then(|host| host.to_str().ok());
        // HTTP/2 names the host in the address.
        let host = host.or_else(|| request.uri().authority().map(Authority::as_str));
        (self.0)(origin, host.unwrap_or_default())
    }
}

/// A handler that is called only if it reads all of the request.
struct StrictHandler<H, T> {
    handler: H,
    reads: PhantomData<fn() -> T>,
}

impl<H: Clone, T> Clone for StrictHandler<H, T> {
    fn clone(&self) -> Self {
        Self { handler: self.handler.clone(), reads: PhantomData }
    }
}

impl<H, T, S> Handler<T, S> for StrictHandler<H, T>
where
    H: Handler<T, S>,
    T: Reads + 'static,
    S: Send + 'static,
{
    type Future = BoxFuture<'static, Response>;

    fn call(self, request: Request, state: S) -> Self::Future {
        Box::pin(async move {
            match check(&request, Inputs { query: T::QUERY, body: T::BODY, foreign: T::FOREIGN }) {
                Ok(()) => self.handler.call(request, state).await,
                Err(error) => error.into_response(),
            }
        })
    }
}

/// What a handler reads of a request; see [`Reads`].
#[derive(Clone, Copy)]
pub(super) struct Inputs {
    pub(super) query: bool,
    pub(super) body: bool,
    pub(super) foreign: bool,
}

/// Refuses a request from a page of another site, and one with parts that its handler would ignore.
pub(super) fn check(request: &Request, reads: Inputs) -> Result<(), ApiError> {
    let (method, headers) = (request.method(), request.headers());
    if !method.is_safe() {
        let origin = headers.get(ORIGIN).map(|origin| origin.to_str().unwrap_or_default());
        let origins = request.extensions().get::<Origins>();
        let is_own = |origin: &str| origins.is_some_and(|origins| origins.admit(origin, request));
        if let Some(origin) = origin.filter(|origin| !is_own(origin)) {
            return Err(ApiError::foreign(origin));
        }
        if method == Method::POST && !reads.foreign && !is_json(headers) {
            return Err(ApiError::not_json());
        }
    }
    if let Some(unread) = query(request.uri()).filter(|_| !reads.query) {
        let reason =
            format!("this request does not accept query parameters, but received {unread:?}");
        return Err(ApiError::invalid(reason));
    }
    // The body has arrived completely; see [`BodyLimits::take`].
    if !reads.body && !request.body().is_end_stream() {
        return Err(ApiError::invalid("this request does not accept a body".to_owned()));
    }
    Ok(())
}

/// The handlers of one path.
pub(super) struct Methods<S>(MethodRouter<S>);

impl<S: Clone + Send + Sync + 'static> Methods<S> {
    /// Also answers POST.
    pub(super) fn post<T: Reads + 'static>(self, handler: impl Handler<T, S>) -> Self {
        Self(self.0.post(StrictHandler { handler, reads: PhantomData }))
    }
}

pub(super) fn get<T: Reads + 'static, S: Clone + Send + Sync + 'static>(
    handler: impl Handler<T, S>,
) -> Methods<S> {
    Methods(axum::routing::get(StrictHandler { handler, reads: PhantomData }))
}

pub(super) fn post<T: Reads + 'static, S: Clone + Send + Sync + 'static>(
    handler: impl Handler<T, S>,
) -> Methods<S> {
    Methods(MethodRouter::new()).post(handler)
}

/// Routes by path.
pub(super) struct Routes<S>(Router<S>);

impl<S: Clone + Send + Sync + 'static> Routes<S> {
    pub(super) fn new() -> Self {
        Self(Router::new())
    }

    pub(super) fn route(self, path: &str, methods: Methods<S>) -> Self {
        Self(self.0.route(path, methods.0))
    }

    pub(super) fn into_router(self) -> Router<S> {
        self.0
    }
}

/// Limits for request bodies.
#[derive(Clone, Copy)]
pub(super) struct BodyLimits {
    /// The largest, in bytes.
    pub(super) bytes_max: usize,
    /// How long a body may take to arrive. `None`: there is no limit.
    pub(super) timeout: Option<Duration>,
}

impl BodyLimits {
    /// Both of the following.
    pub(super) fn of(self, router: Router) -> Router {
        Self::otherwise(self.limit(router))
    }

    /// Calls the routes of `router` only when the body has arrived completely.
    pub(super) fn limit(self, router: Router) -> Router {
        let take = |State(bodies): State<Self>, request, next| bodies.take(request, next);
        router.layer(middleware::from_fn_with_state(self, take))
    }

    /// Also answers requests for unknown pages and methods.
    pub(super) fn otherwise(router: Router) -> Router {
        let nowhere = |request| async {
            discard(request).await;
            ApiError::refused(StatusCode::NOT_FOUND, "page not found")
        };
        let otherwise = |request| async {
            discard(request).await;
            let reason = "method not allowed for this URL";
            ApiError::refused(StatusCode::METHOD_NOT_ALLOWED, reason)
        };
        router.fallback(nowhere).method_not_allowed_fallback(otherwise)
    }
}

/// Reads the body of a request that is refused before anybody reads it. Over HTTP/2, some clients lose an
/// answer that comes before they have sent everything.
pub(super) async fn discard(request: Request) {
    if request.version() == Version::HTTP_2 {
        drain(request).await;
    }
}

/// The same over any version of HTTP, so that the connection stays open.
pub(super) async fn drain(request: Request) {
    let reading = read_whole(request.into_body(), 0);
    // A client that takes longer gets no answer.
    let _read = tokio::time::timeout(LINGER, reading).await;
}

/// The digest of a request's body. A request that may be sent again has it as an extension.
#[derive(Clone)]
pub(super) struct BodyDigest(pub(super) Digest);

/// Reads a body of at most `bytes_max` bytes. `None`: it is longer, or broken. Some of the rest is read, too,
/// because a client may hear no answer before it has sent everything.
async fn read_whole(mut body: Body, bytes_max: usize) -> Option<Bytes> {
    let (mut read, mut count) = (Vec::new(), 0);
    while let Some(frame) = body.frame().await {
        let Ok(data) = frame.ok()?.into_data() else { continue };
        count += data.len();
        if count <= bytes_max {
            read.extend_from_slice(&data);
        } else if count > bytes_max + DISCARDED_MAX {
            break;
        }
    }
    (count <= bytes_max).then(|| read.into())
}

impl BodyLimits {
    /// Reads the whole body first, so that nobody can keep a connection with a body that never
    /// ends. Only then the connection counts as busy, and does not have to make room for others.
    pub(super) async fn take(self, request: Request, next: Next) -> Result<Response, ApiError> {
        let (parts, body) = request.into_parts();
        let Self { bytes_max, timeout } = self;
        let too_long = || {
            let reason = format!("the request body exceeds {bytes_max} bytes");
            ApiError::refused(StatusCode::PAYLOAD_TOO_LARGE, reason)
        };
        // A client of HTTP/1 reads the answer while it sends. One of HTTP/2 must first have sent all.
        if body.size_hint().lower() > bytes_max as u64 && parts.version != Version::HTTP_2 {
            return Err(too_long());
        }
        let reading = read_whole(body, bytes_max);
        let read = match timeout {
            Some(timeout) => tokio::time::timeout(timeout, reading).await.map_err(|_| {
                ApiError::refused(
                    StatusCode::REQUEST_TIMEOUT,
                    "timed out waiting for the request body",
                )
            })?,
            None => reading.await,
        };
        let bytes = read.ok_or_else(too_long)?;
        let _busy = match parts.extensions.get::<Arc<ConnectionSlot>>() {
            None => None,
            // The connection is about to end.
            Some(slot) => Some(slot.mark_busy().ok_or_else(|| {
                ApiError::refused(
                    StatusCode::SERVICE_UNAVAILABLE,
                    "the server has too many connections; try again",
                )
            })?),
        };
        let mut request = Request::from_parts(parts, Body::from(bytes.clone()));
        if request.headers().contains_key(IDEMPOTENCY_KEY) {
            request.extensions_mut().insert(BodyDigest(Digest::default().then(&bytes)));
        }
        Ok(next.run(request).await)
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use futures::StreamExt;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_refused_import_is_read_to_its_end_although_it_is_long_and_slow() {
        let part = Bytes::from(vec![0; watchword_api::IMPORT_BYTES_MAX / 8]);
        let (sender, parts) = futures::channel::mpsc::channel(0);
        let mut request = Request::new(Body::from_stream(parts));
        *request.version_mut() = Version::HTTP_2;
        // In base64, a file is a third longer.
        let slowly = futures::stream::repeat(part).take(12).then(async |part| {
            tokio::time::sleep(Duration::from_secs(2)).await;
            Ok(Ok::<_, Infallible>(part))
        });
        let (sent, ()) = tokio::join!(slowly.forward(sender), discard(request));
        assert_eq!(sent, Ok(()));
    }
}
