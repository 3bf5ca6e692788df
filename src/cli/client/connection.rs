//! Finds the node that a command asks, and calls operations there, one at a time.

use std::path::Path;

use hyper::body::Bytes;
use hyper::header::CONTENT_TYPE;
use hyper::{Request, StatusCode};
use tokio::runtime::Runtime;
use watchword_api::{CallError, Client, Operation, Page, Paged, ProblemCode, Transport};
use watchword_base::error_chain::chain;
use watchword_core::directory::Trust;

use crate::client::last_state::LastState;
use crate::client::sign_in::SavedSignIn;
use crate::client::socket::{self, NodeSocket};
use crate::client::transport::{Endpoint, HttpTransport, TransportError};
use crate::{Failure, NODE_FILE, NodeArgs, small_runtime};

/// The result of an operation, for callers that tell errors apart.
pub(crate) type CallResult<O> = Result<<O as Operation>::Answer, CallError<TransportError>>;

/// A blocking client of one node's API.
pub struct Connection {
    runtime: Runtime,
    transport: HttpTransport,
    /// The secret of a session, or a key.
    secret: Option<String>,
    acting_as: Option<String>,
    idempotency_key: Option<String>,
    ticket: Option<String>,
}

impl NodeArgs {
    /// Connects, and calls one operation.
    pub fn call<O: Operation>(&self, operation: O) -> Result<O::Answer, Failure> {
        Connection::open(self)?.call(operation)
    }
}

impl Connection {
    /// Connects to the node whose file `args` names.
    pub fn open(args: &NodeArgs) -> Result<Self, Failure> {
        let mut node = Self::find(args)?;
        node.ticket.clone_from(&args.ticket);
        node.transport.last_state = LastState::chosen(args.last_state);
        Ok(node)
    }

    fn find(args: &NodeArgs) -> Result<Self, Failure> {
        let idempotency_key = args.request.clone();
        // On a host that runs no node, somebody may have signed in to one.
        if args.config == Path::new(NODE_FILE)
            && !args.config.exists()
            && let Some(sign_in) = SavedSignIn::stored()?
        {
            if args.acting_as.is_some() {
                return Err(Failure::new(
                    "--as is available only on a node; on this host, sign in as that \
                     administrator: watchword login",
                ));
            }
            return Ok(Self { idempotency_key, ..Self::open_signed_in(&sign_in)? });
        }
        let node = Self::open_socket(socket::find(&args.config)?)?;
        Ok(Self { idempotency_key, acting_as: args.acting_as.clone(), ..node })
    }

    /// Connects to the node at which somebody has signed in.
    pub(crate) fn open_signed_in(sign_in: &SavedSignIn) -> Result<Self, Failure> {
        let node = Self::open_https(&sign_in.server, &sign_in.trust.parse()?)?;
        Ok(Self { secret: Some(sign_in.secret.clone()), ..node })
    }

    /// Connects to a node of this host.
    pub fn open_socket(socket: NodeSocket) -> Result<Self, Failure> {
        Self::connect(Endpoint::Socket(socket))
    }

    /// Connects to the node at `https://HOST[:PORT]`. `trust` must accept its certificate.
    pub fn open_https(server: &str, trust: &Trust) -> Result<Self, Failure> {
        Self::connect(Endpoint::https(server, trust)?)
    }

    fn connect(endpoint: Endpoint) -> Result<Self, Failure> {
        let runtime = small_runtime()?;
        let transport = runtime.block_on(HttpTransport::connect(endpoint))?;
        Ok(Self {
            runtime,
            transport,
            secret: None,
            acting_as: None,
            idempotency_key: None,
            ticket: None,
        })
    }

    /// Whether this is the node's own socket.
    pub fn is_local(&self) -> bool {
        self.transport.is_local()
    }

    /// The key that the user has given with `--request`.
    pub(crate) fn idempotency_key(&self) -> Option<&str> {
        self.idempotency_key.as_deref()
    }

    /// Has the node carry out an operation.
    pub fn call<O: Operation>(&self, operation: O) -> Result<O::Answer, Failure> {
        let answer = self.try_call(operation, self.idempotency_key());
        answer.map_err(|error| match O::DECLARATION.is_safe() {
            true => self.explain_read(&error),
            false => self.explain(&error),
        })
    }

    /// The same, only if the record still has this version.
    pub(crate) fn call_if_match<O: Operation>(
        &self,
        operation: O,
        version: &str,
    ) -> Result<O::Answer, Failure> {
        let client = self.client(self.idempotency_key()).if_match(version);
        self.call_by(&client, &operation).map_err(|error| self.explain(&error))
    }

    /// Calls an operation under this idempotency key, and returns the error as it is.
    pub(crate) fn try_call<O: Operation>(&self, operation: O, key: Option<&str>) -> CallResult<O> {
        self.call_by(&self.client(key), &operation)
    }

    /// Reads page after page, until there are `at_most` items or the list ends.
    pub(crate) fn list<O: Paged>(
        &self,
        operation: O,
        at_most: usize,
    ) -> Result<Page<O::Item>, Failure> {
        let page = self.runtime.block_on(self.client(None).list(operation, at_most));
        page.map_err(|error| self.explain_read(&error))
    }

    /// Posts JSON to a path outside the API, and returns the body of the answer.
    pub fn post_json(&self, path: &str, body: Vec<u8>) -> Result<Bytes, Failure> {
        let request =
            Request::post(path).header(CONTENT_TYPE, "application/json").body(body.into())?;
        let response = self.runtime.block_on(self.transport.send(request))?;
        Ok(CallError::<TransportError>::check(response)?.into_body())
    }

    /// Says why a call has failed, and what to do.
    pub(crate) fn explain(&self, error: &CallError<TransportError>) -> Failure {
        let has_ended = self.secret.is_some() && error.status() == Some(StatusCode::UNAUTHORIZED);
        let advice = if has_ended { "; sign in again: watchword login" } else { "" };
        let hint = match error {
            CallError::Refused(problem) => super::hint::of(problem),
            _ => String::new(),
        };
        Failure::new(format!("{}{hint}{advice}", chain(error)))
    }

    /// The same for a call that only reads, and could have had the last state.
    fn explain_read(&self, error: &CallError<TransportError>) -> Failure {
        let Failure(reason) = self.explain(error);
        let lacks_quorum = matches!(error, CallError::Refused(problem) if problem.code == Some(ProblemCode::NoQuorum));
        if lacks_quorum && self.transport.last_state == LastState::Refused {
            return Failure(format!(
                "{reason}; to see this node's last known state, add --last-state"
            ));
        }
        Failure(reason)
    }

    fn call_by<O: Operation>(
        &self,
        client: &Client<&HttpTransport>,
        operation: &O,
    ) -> CallResult<O> {
        // Only the request and the response pass the runtime, or it would be compiled for each operation.
        let response = self.runtime.block_on(client.send(operation.request()))?;
        Ok(O::read_answer(response)?)
    }

    fn client(&self, idempotency_key: Option<&str>) -> Client<&HttpTransport> {
        let client = Client::new(&self.transport);
        let client = self.secret.as_deref().into_iter().fold(client, Client::with_secret);
        let client = self.acting_as.as_deref().into_iter().fold(client, Client::acting_as);
        let client = self.ticket.as_deref().into_iter().fold(client, Client::with_ticket);
        idempotency_key.into_iter().fold(client, Client::with_idempotency_key)
    }
}
