//! Calls the API of this node with the token that a SCIM client has sent.

use std::sync::Arc;

use axum::body::{Body, Bytes, to_bytes};
use axum::http::header::AUTHORIZATION;
use axum::http::request::Parts;
use axum::http::{HeaderValue, Request, Response};
use futures::future::BoxFuture;
use watchword_api::{CallError, Client, Operation, SCIM_PATH, Transport};
use watchword_base::sender::{Sender, origin};

use crate::error::{ScimError, ScimResult};

/// Sends a request to the API of this node, for this sender.
pub type SendToApi =
    dyn Fn(Request<Body>, Sender) -> BoxFuture<'static, Response<Body>> + Send + Sync;

/// The client that has sent one request.
pub(crate) struct ScimCaller {
    api: Arc<SendToApi>,
    sender: Sender,
    authorization: Option<HeaderValue>,
    /// The URL of this front, as the client has addressed it.
    base: String,
}

impl ScimCaller {
    pub(crate) fn new(api: Arc<SendToApi>, head: &Parts) -> ScimResult<Self> {
        let sender = head.extensions.get::<Sender>().copied();
        let sender =
            sender.ok_or_else(|| ScimError::internal("the request has no source address"))?;
        let base = format!("{}{SCIM_PATH}", origin(head));
        Ok(Self { api, sender, authorization: head.headers.get(AUTHORIZATION).cloned(), base })
    }

    /// The URL of a path below the front, such as `/Users`.
    pub(crate) fn url(&self, path: &str) -> String {
        format!("{}{path}", self.base)
    }

    pub(crate) async fn call<O: Operation>(&self, operation: O) -> ScimResult<O::Answer> {
        Ok(self.try_call(operation).await?)
    }

    /// The same, for a caller who handles some refusals.
    pub(crate) async fn try_call<O: Operation>(
        &self,
        operation: O,
    ) -> Result<O::Answer, CallError<ScimError>> {
        Client::new(self).call(operation).await
    }
}

impl Transport for ScimCaller {
    type Error = ScimError;

    async fn send(&self, mut request: Request<Bytes>) -> ScimResult<Response<Bytes>> {
        if let Some(authorization) = &self.authorization {
            request.headers_mut().insert(AUTHORIZATION, authorization.clone());
        }
        let (head, body) = (self.api)(request.map(Body::from), self.sender).await.into_parts();
        let body = to_bytes(body, usize::MAX).await.map_err(ScimError::internal)?;
        Ok(Response::from_parts(head, body))
    }
}
