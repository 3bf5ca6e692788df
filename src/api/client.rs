//! The client of the API. The command line and the pages give it a transport each.

use bytes::Bytes;
use http::header::{AUTHORIZATION, IF_MATCH};
use http::{HeaderName, HeaderValue, Request, Response, StatusCode};

use crate::wire::{InvalidRequest, UnexpectedAnswer, entity_tag};
use crate::{
    ACTING_AS, EncodedRequest, IDEMPOTENCY_KEY, Operation, Page, Paged, Problem, Reply, TICKET,
    collect_pages,
};

/// Carries a request to a node, and its answer back.
pub trait Transport {
    /// Why there is no answer.
    type Error;

    /// Sends a request, and returns the whole answer, whatever its status. The URI has a path and a
    /// query, but no host.
    fn send(
        &self,
        request: Request<Bytes>,
    ) -> impl Future<Output = Result<Response<Bytes>, Self::Error>> + Send;
}

impl<T: Transport> Transport for &T {
    type Error = T::Error;

    fn send(
        &self,
        request: Request<Bytes>,
    ) -> impl Future<Output = Result<Response<Bytes>, Self::Error>> + Send {
        T::send(self, request)
    }
}

/// Why a call has failed.
#[derive(Debug, thiserror::Error)]
pub enum CallError<E> {
    /// The request cannot be written. Nothing was sent.
    #[error(transparent)]
    Request(#[from] InvalidRequest),
    /// No answer has come. The node may have carried the request out.
    #[error(transparent)]
    Transport(E),
    /// The node has answered with an error.
    #[error(transparent)]
    Refused(Problem),
    /// The answer is not one of this API.
    #[error(transparent)]
    Unexpected(#[from] UnexpectedAnswer),
}

impl<E> CallError<E> {
    /// The HTTP status, if there was an answer.
    pub fn status(&self) -> Option<StatusCode> {
        match self {
            Self::Request(_) | Self::Transport(_) => None,
            Self::Refused(Problem { status, .. })
            | Self::Unexpected(UnexpectedAnswer { status, .. }) => Some(*status),
        }
    }

    /// Passes an answer on if it is a success.
    ///
    /// # Errors
    /// What any other answer says.
    pub fn check(response: Response<Bytes>) -> Result<Response<Bytes>, Self> {
        if response.status().is_success() {
            return Ok(response);
        }
        let text = || String::from_utf8_lossy(response.body()).trim().to_owned();
        Err(match Problem::read(&response) {
            Some(problem) => Self::Refused(problem),
            None => Self::Unexpected(UnexpectedAnswer { status: response.status(), text: text() }),
        })
    }
}

/// Calls operations. It is cheap to make one for a single call.
#[derive(Clone)]
pub struct Client<T> {
    transport: T,
    headers: Vec<(HeaderName, String)>,
}

impl<T: Transport + Sync> Client<T> {
    /// A client without credentials, as the node's own socket needs none.
    pub fn new(transport: T) -> Self {
        Self { transport, headers: Vec::new() }
    }

    /// Shows a key, or the secret of a session.
    #[must_use]
    pub fn with_secret(self, secret: &str) -> Self {
        self.with_header(AUTHORIZATION, format!("Bearer {secret}"))
    }

    /// Has only the rights of this administrator. This works at the node's own socket.
    #[must_use]
    pub fn acting_as(self, user: &str) -> Self {
        self.with_header(ACTING_AS, user.to_owned())
    }

    /// With the same key, a repeated request makes its changes once, at any node.
    #[must_use]
    pub fn with_idempotency_key(self, key: &str) -> Self {
        self.with_header(IDEMPOTENCY_KEY, key.to_owned())
    }

    /// Stores this reason or ticket in the audit record of each change.
    #[must_use]
    pub fn with_ticket(self, ticket: &str) -> Self {
        self.with_header(TICKET, ticket.to_owned())
    }

    /// Changes a record only if it still has this [version](crate::Versioned).
    #[must_use]
    pub fn if_match(self, version: &str) -> Self {
        self.with_header(IF_MATCH, entity_tag(version))
    }

    fn with_header(mut self, name: HeaderName, value: String) -> Self {
        self.headers.push((name, value));
        self
    }

    /// The transport, for requests to other APIs of the same node.
    pub fn transport(&self) -> &T {
        &self.transport
    }

    /// Has a node carry out an operation.
    ///
    /// # Errors
    /// When the node refuses, or does not answer.
    pub fn call<O: Operation>(&self, operation: O) -> Reply<'_, O::Answer, CallError<T::Error>> {
        Reply::to::<O>(Box::pin(self.send(operation.request())))
    }

    /// Reads page after page, until it has `at_most` items or the list ends.
    ///
    /// # Errors
    /// As [`Client::call`].
    pub async fn list<O: Paged>(
        &self,
        operation: O,
        at_most: usize,
    ) -> Result<Page<O::Item>, CallError<T::Error>> {
        collect_pages(operation, at_most, |page| self.call(page)).await
    }

    /// Sends the [request of an operation](Operation::request), and returns the response if it is a
    /// success. It is the part of a call that is the same for all operations.
    ///
    /// # Errors
    /// As [`Client::call`].
    pub async fn send(
        &self,
        request: EncodedRequest,
    ) -> Result<Response<Bytes>, CallError<T::Error>> {
        let mut request = request?;
        for (name, value) in &self.headers {
            // A user's name may have any letters.
            let value = HeaderValue::from_bytes(value.as_bytes()).map_err(|_| {
                InvalidRequest::new(format!(
                    "the {name} header must not contain control characters"
                ))
            })?;
            request.headers_mut().insert(name, value);
        }
        CallError::check(self.transport.send(request).await.map_err(CallError::Transport)?)
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;
    use std::sync::Mutex;

    use futures::executor::block_on;
    use serde_json::{Value, json};

    use super::*;
    use crate::{
        AcceptTime, DryRun, EditSettings, EditUser, ListStock, PageQuery, ProblemKind, SDK_PATH,
        SettingsEdit, TransferOwnLeadership, UnblockReason, UnblockUser, UserEdit,
    };

    /// Gives these answers in order, and keeps the requests.
    struct Script {
        answers: Mutex<Vec<(u16, String)>>,
        requests: Mutex<Vec<Request<Bytes>>>,
    }

    impl Script {
        fn new(answers: &[(u16, Value)]) -> Self {
            let answers = answers.iter().rev().map(|(status, body)| (*status, body.to_string()));
            Self { answers: Mutex::new(answers.collect()), requests: Mutex::default() }
        }
    }

    impl Transport for Script {
        type Error = Infallible;

        async fn send(&self, request: Request<Bytes>) -> Result<Response<Bytes>, Infallible> {
            self.requests.lock().expect("a lock").push(request);
            let (status, body) = self.answers.lock().expect("a lock").pop().expect("an answer");
            Ok(Response::builder().status(status).body(body.into()).expect("a response"))
        }
    }

    /// Method, URI below the API's path, and body.
    fn line(request: &Request<Bytes>) -> String {
        let uri = request.uri().to_string().replace(SDK_PATH, "…");
        format!("{} {uri} {}", request.method(), String::from_utf8_lossy(request.body()))
    }

    fn sent(operation: &impl Operation) -> String {
        line(&operation.request().expect("a request"))
    }

    #[test]
    fn names_cannot_change_the_route() {
        let query = UnblockReason { reason: "a&b=c".to_owned() };
        let unblock = UnblockUser { user: "CORP\\jö/pin?x".to_owned(), query };
        assert_eq!(
            sent(&unblock),
            "DELETE …/users/CORP%5Cj%C3%B6%2Fpin%3Fx/block?reason=a%26b%3Dc "
        );
        assert_eq!(sent(&AcceptTime {}), "POST …/clock {}");
        let local = TransferOwnLeadership { body: crate::LeaderView { leader: Some(2) } };
        assert_eq!(sent(&local), r#"POST /transfer {"leader":2}"#);
    }

    #[test]
    fn null_is_sent_only_where_it_is_meant() {
        let body = UserEdit { enabled: Some(false), ..UserEdit::default() };
        let edit = EditUser { user: "jo".to_owned(), body };
        assert_eq!(sent(&edit), r#"PATCH …/users/jo {"enabled":false}"#);
        let body =
            SettingsEdit { changes: [("block.days".into(), None)].into(), if_revision: None };
        let reset = sent(&EditSettings { query: DryRun::default(), body });
        assert!(reset.contains(r#""changes":{"block.days":null}"#), "{reset}");
    }

    #[test]
    fn a_list_is_read_page_by_page_and_no_further_than_asked() {
        let token = json!({ "id": "1", "kind": "totp", "label": "", "created": "" });
        let page = |count, next| (200, json!({ "items": vec![&token; count], "next": next }));
        let script = Script::new(&[page(1_000, "a"), page(2, "b")]);
        let stock = ListStock { query: PageQuery::default() };
        let listed = block_on(Client::new(&script).list(stock, 1_002)).expect("a list");
        assert_eq!((listed.items.len(), listed.next.as_deref()), (1_002, Some("b")));
        let requests: Vec<_> = script.requests.lock().expect("a lock").iter().map(line).collect();
        assert_eq!(requests, ["GET …/stock?limit=1000 ", "GET …/stock?after=a&limit=2 "]);
    }

    #[test]
    fn errors_of_both_forms_are_understood_and_others_are_quoted() {
        let script = Script::new(&[
            (412, json!({ "type": "/problems#changed", "detail": "too late", "pointer": "/a" })),
            (404, json!({ "error": "not_found", "message": "there is no such page" })),
            (502, json!("bad gateway")),
        ]);
        let client = Client::new(&script).with_secret("key").if_match("7");
        let fail = || block_on(client.call(AcceptTime {})).expect_err("an error");
        let CallError::Refused(problem) = fail() else { panic!("a problem") };
        assert_eq!((problem.kind, problem.pointer.as_deref()), (ProblemKind::Changed, Some("/a")));
        assert!(matches!(fail(), CallError::Refused(Problem { kind: ProblemKind::NotFound, .. })));
        assert_eq!(fail().to_string(), "the node returned 502 Bad Gateway: \"bad gateway\"");
        let requests = script.requests.lock().expect("a lock");
        assert_eq!(requests[0].headers()[AUTHORIZATION], "Bearer key");
        assert_eq!(requests[0].headers()[IF_MATCH], "\"7\"");
    }
}
