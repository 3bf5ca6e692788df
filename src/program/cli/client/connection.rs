//! Finds the node that a command asks, and calls operations there, one at a time.

use std::path::Path;

use hyper::header::CONTENT_TYPE;
use hyper::{Request, StatusCode};
use tokio::runtime::Runtime;
use watchword_api::{CallError, Client, Operation, Page, Paged, ProblemCode, Transport};
use watchword_base::error_chain::chain;
use watchword_core::directory::Trust;
use watchword_front_web::{APP_PATH, AppRequest};

use crate::cli::client::last_state::LastState;
use crate::cli::client::sign_in::SavedSignIn;
use crate::cli::client::transport::{Endpoint, HttpTransport, TransportError};
use crate::cli::{Failure, NODE_FILE, NodeArgs, small_runtime};
use crate::config::{Config, ConfigError};

/// The result of an operation, for callers that tell errors apart.
pub(crate) type CallResult<O> = Result<<O as Operation>::Answer, CallError<TransportError>>;

/// A blocking client of one node's API.
pub(crate) struct Connection {
    runtime: Runtime,
    transport: HttpTransport,
    /// The secret of a session, or a key.
    secret: Option<String>,
    acting_as: Option<String>,
    idempotency_key: Option<String>,
}

impl NodeArgs {
    /// Connects, and calls one operation.
    pub(crate) fn call<O: Operation>(&self, operation: O) -> Result<O::Answer, Failure> {
        Connection::open(self)?.call(operation)
    }
}

impl Connection {
    /// Connects to the node whose file `args` names.
    pub(crate) fn open(args: &NodeArgs) -> Result<Self, Failure> {
        let mut node = Self::find(args)?;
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
        let config = Config::read(&args.config).map_err(|error| {
            let advice = match error {
                ConfigError::Missing(_) => {
                    "; if this host is not a node, sign in first: watchword login"
                }
                _ => "",
            };
            Failure::new(format!("{}{advice}", chain(&error)))
        })?;
        Ok(Self { idempotency_key, acting_as: args.acting_as.clone(), ..Self::open_node(&config)? })
    }

    /// Connects to the node at which somebody has signed in.
    pub(crate) fn open_signed_in(sign_in: &SavedSignIn) -> Result<Self, Failure> {
        let node = Self::open_https(&sign_in.server, &sign_in.trust.parse()?)?;
        Ok(Self { secret: Some(sign_in.secret.clone()), ..node })
    }

    /// Connects to the socket of the node with this configuration.
    pub(crate) fn open_node(config: &Config) -> Result<Self, Failure> {
        Self::connect(Endpoint::socket(config))
    }

    /// Connects to the node at `https://HOST[:PORT]`. `trust` must accept its certificate.
    pub(crate) fn open_https(server: &str, trust: &Trust) -> Result<Self, Failure> {
        Self::connect(Endpoint::https(server, trust)?)
    }

    fn connect(endpoint: Endpoint) -> Result<Self, Failure> {
        let runtime = small_runtime()?;
        let transport = runtime.block_on(HttpTransport::connect(endpoint))?;
        Ok(Self { runtime, transport, secret: None, acting_as: None, idempotency_key: None })
    }

    /// Whether this is the node's own socket.
    pub(crate) fn is_local(&self) -> bool {
        self.transport.is_local()
    }

    /// The key that the user has given with `--request`.
    pub(crate) fn idempotency_key(&self) -> Option<&str> {
        self.idempotency_key.as_deref()
    }

    /// Has the node carry out an operation.
    pub(crate) fn call<O: Operation>(&self, operation: O) -> Result<O::Answer, Failure> {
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

    /// Sends a request of the API for apps.
    pub(crate) fn call_as_app<R: AppRequest>(&self, body: &R) -> Result<R::Answer, Failure> {
        let request = Request::post(format!("{APP_PATH}{}", R::PATH))
            .header(CONTENT_TYPE, "application/json")
            .body(serde_json::to_vec(body)?.into())?;
        let response = self.runtime.block_on(self.transport.send(request))?;
        let body = CallError::<TransportError>::check(response)?.into_body();
        Ok(serde_json::from_slice(if body.is_empty() { b"null" } else { &body })?)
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
        idempotency_key.into_iter().fold(client, Client::with_idempotency_key)
    }
}
