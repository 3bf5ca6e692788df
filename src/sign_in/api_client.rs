//! Calls the API of the nodes in the name of a visitor.

use std::io::{self, ErrorKind};
use std::sync::Arc;

use axum::body::{Body, Bytes};
use axum::http::header::USER_AGENT;
use axum::http::{HeaderValue, Method, Request, Response};
use futures::StreamExt;
use futures::future::BoxFuture;
use watchword_api::wire::late_refusal;
use watchword_api::{
    BACKGROUND, CallError, Client, DryRun, EXPORT, EncodedRequest, LAST_STATE, LAST_STATE_ALLOWED,
    Operation, PAGE, ProblemCode, Reply, Transport, UnexpectedAnswer,
};
use watchword_base::compiled_here;
use watchword_base::sender::Sender;

use crate::error_page::PageError;
use crate::form::id::drawn;
use crate::visitor::Visitor;

/// Sends a request to a node, for this sender.
pub type SendRequest =
    dyn Fn(Request<Body>, Sender) -> BoxFuture<'static, Response<Body>> + Send + Sync;

/// Longest answer of another host, in bytes.
const ANSWER_BYTES_MAX: usize = 8 * 1024 * 1024;

/// The way to the API of the nodes: in this process, or over HTTPS.
#[derive(Clone)]
pub struct NodeApi {
    send: Arc<SendRequest>,
    /// Whether an answer can be lost on the way, so that another node gets the same request.
    is_remote: bool,
}

impl NodeApi {
    /// Sends requests by this function.
    pub fn new(send: Arc<SendRequest>) -> Self {
        Self { send, is_remote: true }
    }

    /// The same for a node in this process. No request is lost on that way, so the log need keep
    /// only the answers to forms.
    pub fn in_process(send: Arc<SendRequest>) -> Self {
        Self { send, is_remote: false }
    }
}

/// Marks a request that changes nothing, whatever its method.
#[derive(Clone, Copy)]
struct ReadOnly;

/// Carries the requests of one visitor.
struct VisitorTransport<'a>(&'a Visitor);

impl Transport for VisitorTransport<'_> {
    type Error = PageError;

    async fn send(&self, mut request: Request<Bytes>) -> Result<Response<Bytes>, PageError> {
        let Visitor { site, calls, from, user_agent, .. } = self.0;
        request.headers_mut().extend(user_agent.clone().map(|agent| (USER_AGENT, agent)));
        request.headers_mut().insert(PAGE, calls.id()?);
        if site.profile.shows_last_state() {
            request.headers_mut().insert(LAST_STATE, LAST_STATE_ALLOWED);
        }
        if self.0.is_background {
            request.headers_mut().insert(BACKGROUND, HeaderValue::from_static("yes"));
        }
        if self.0.is_export {
            request.headers_mut().insert(EXPORT, HeaderValue::from_static("yes"));
        }
        let is_signed_in = self.0.has_session();
        let is_dry_run = request.uri().query().is_some_and(DryRun::is_in);
        let is_read_only = request.extensions().get::<ReadOnly>().is_some();
        let is_change = !request.method().is_safe() && !is_dry_run && !is_read_only;
        let (head, body) = (site.nodes.send)(request.map(Body::from), *from).await.into_parts();
        calls.note(&head.headers, is_change);
        if is_change && is_signed_in && head.status.is_success() {
            calls.note_change();
        }
        if head.status.is_server_error() {
            return Err(PageError::Unavailable);
        }
        // An answer from this process is in memory already, and a backup may be of any length.
        let bytes_max = if site.nodes.is_remote { ANSWER_BYTES_MAX } else { usize::MAX };
        let (mut parts, mut received) = (body.into_data_stream(), Vec::new());
        while let Some(part) = parts.next().await {
            match part {
                Ok(part) if received.len() + part.len() <= bytes_max => {
                    received.extend_from_slice(&part)
                }
                Ok(_) => return Err(PageError::internal(io::Error::from(ErrorKind::FileTooLarge))),
                Err(error) => {
                    let refusal =
                        late_refusal(&received).filter(|it| it.status().is_client_error());
                    return refusal.ok_or_else(|| PageError::internal(error));
                }
            }
        }
        Ok(Response::from_parts(head, received.into()))
    }
}

impl Visitor {
    /// Calls an operation with the visitor's rights. If a node dies meanwhile, another may be
    /// asked.
    ///
    /// # Errors
    /// When the nodes refuse, or do not answer.
    pub fn call<O: Operation>(&self, operation: O) -> Reply<'_, O::Answer, PageError> {
        Reply::to::<O>(self.send(operation.request(), O::DECLARATION.method))
    }

    /// Calls an operation that is posted, but changes nothing. So its form does not count as saved.
    ///
    /// # Errors
    /// As [`Visitor::call`].
    pub fn call_read_only<O: Operation>(&self, operation: O) -> Reply<'_, O::Answer, PageError> {
        let mut request = operation.request();
        if let Ok(request) = &mut request {
            request.extensions_mut().insert(ReadOnly);
        }
        Reply::to::<O>(self.send(request, O::DECLARATION.method))
    }

    /// Changes a record, unless somebody else has done so since it had this `version`.
    ///
    /// # Errors
    /// As [`Visitor::call`].
    pub fn call_if_unchanged<'a, O: Operation>(
        &'a self,
        operation: O,
        version: &'a str,
    ) -> Reply<'a, O::Answer, PageError> {
        Reply::to::<O>(self.send_if_unchanged(operation.request(), version))
    }

    /// Calls an operation that makes no sense twice, even if the form of another tab asks for it.
    ///
    /// # Errors
    /// As [`Visitor::call`].
    pub async fn call_unless_done<O: Operation>(
        &self,
        operation: O,
    ) -> Result<O::Answer, PageError> {
        // The nodes tell requests apart by session, operation and values, too.
        let client = self.client().with_idempotency_key("any form");
        client.call(operation).await.map_err(|error| self.page_error(error))
    }

    /// Calls an operation that must reach one node at most.
    pub(crate) async fn call_once<O: Operation>(
        &self,
        operation: O,
    ) -> Result<O::Answer, PageError> {
        self.client().call(operation).await.map_err(|error| self.page_error(error))
    }

    #[compiled_here]
    async fn send(
        &self,
        request: EncodedRequest,
        method: Method,
    ) -> Result<Response<Bytes>, PageError> {
        let client = if method.is_safe() { self.client() } else { self.idempotent_client()? };
        client.send(request).await.map_err(|error| self.page_error(error))
    }

    #[compiled_here]
    async fn send_if_unchanged(
        &self,
        request: EncodedRequest,
        version: &str,
    ) -> Result<Response<Bytes>, PageError> {
        let client = self.idempotent_client()?.if_match(version);
        client.send(request).await.map_err(|error| self.page_error(error))
    }

    fn page_error(&self, error: CallError<PageError>) -> PageError {
        match error {
            CallError::Transport(error) => error,
            CallError::Request(error) => PageError::internal(error),
            CallError::Unexpected(error) => error.into(),
            CallError::Refused(problem) => {
                if problem.code == Some(ProblemCode::SessionTimedOut) {
                    self.calls.note_timeout();
                }
                self.refusal(&problem)
            }
        }
    }

    fn client(&self) -> Client<VisitorTransport<'_>> {
        let client = Client::new(VisitorTransport(self));
        let client = self.ticket.as_deref().into_iter().fold(client, Client::with_ticket);
        match &self.secret {
            Some(secret) => client.with_secret(secret),
            None => client,
        }
    }

    /// A client for one change, which is made once however many nodes get it, and however often its
    /// form is sent.
    fn idempotent_client(&self) -> Result<Client<VisitorTransport<'_>>, PageError> {
        if let Some(form) = &self.form {
            return Ok(self.client().with_idempotency_key(&form.id));
        }
        if !self.site.nodes.is_remote {
            return Ok(self.client());
        }
        Ok(self.client().with_idempotency_key(&drawn().map_err(PageError::internal)?))
    }
}

impl From<UnexpectedAnswer> for PageError {
    fn from(error: UnexpectedAnswer) -> Self {
        Self::internal(error)
    }
}
