//! The future of a call. An `async fn` that is generic over operations would be compiled for each of
//! them, with all that it awaits. This future leaves only the decoding to the operation.

use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use http::Response;

use crate::{Operation, UnexpectedAnswer};

type PendingResponse<'a, E> = Pin<Box<dyn Future<Output = Result<Response<Bytes>, E>> + Send + 'a>>;

/// The answer `A` to a call that is under way, or the error `E`.
#[must_use = "a call does nothing unless it is awaited"]
pub struct Reply<'a, A, E> {
    response: PendingResponse<'a, E>,
    read: fn(Response<Bytes>) -> Result<A, UnexpectedAnswer>,
}

impl<'a, A, E> Reply<'a, A, E> {
    /// Reads `response` as the answer to the operation `O`.
    pub fn to<O: Operation<Answer = A>>(response: PendingResponse<'a, E>) -> Self {
        Self { response, read: O::read_answer }
    }
}

impl<A, E: From<UnexpectedAnswer>> Future for Reply<'_, A, E> {
    type Output = Result<A, E>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Result<A, E>> {
        let response = ready!(self.response.as_mut().poll(context))?;
        Poll::Ready((self.read)(response).map_err(E::from))
    }
}
