//! From an operation to its handler: the permission, the deputy's fork, the idempotency key.
//!
//! These steps are the same for all operations. They see an operation as [`AnyOperation`], so that
//! they are compiled once, and not once for each of hundreds of types.

use std::any::Any;

use futures::future::{self, BoxFuture};
use hyper::Response;
use hyper::body::Bytes;
use watchword_api::wire::AnswerFormat;
use watchword_api::{Declaration, Operation};
use watchword_base::compiled_here;

use crate::{AdminError, Caller, Repetition, Result};

/// An operation that is being carried out.
pub type Pending<'a, Answer> = BoxFuture<'a, Result<Answer>>;

/// A service that carries out the operation `O`. Call it by [`Caller::call`], which checks the permission first.
///
/// Implement it with `async fn`, under `#[compiled_here]`. Most methods with a default are about
/// requests that are sent again under their idempotency key.
#[diagnostic::on_unimplemented(message = "the operation `{O}` is declared, but has no handler")]
pub trait Handler<O: Operation>: Sync {
    /// Carries it out for a caller who has its permission, for some users at least. If it is about one
    /// user, it must check that the permission covers this user.
    fn handle<'a>(&'a self, caller: &'a Caller, operation: O) -> Pending<'a, O::Answer>;

    /// Whether a deputy that is alone carries it out on its fork.
    fn works_alone() -> bool {
        false
    }

    /// What a copy of this request gets.
    fn repetition(_: &O) -> Repetition {
        Repetition::Kept
    }

    /// Finds the answer if a copy has made the change, but its node has died before it could answer.
    /// The default handles the request again, without its changes. That fails if they are in its way.
    fn recall<'a>(&'a self, caller: &'a Caller, operation: O) -> Pending<'a, O::Answer> {
        self.handle(caller, operation)
    }

    /// The answer for a copy, from the one that was kept. They differ if a login has gone on since.
    fn refresh<'a>(&'a self, _: &'a Caller, _: O, kept: O::Answer) -> Pending<'a, O::Answer> {
        Box::pin(future::ok(kept))
    }

    /// Whether the answer is the decision of a login, which each node can read from its state.
    fn is_decision(_: &O::Answer) -> bool {
        false
    }
}

impl Caller {
    /// Carries out an operation for the caller.
    ///
    /// # Errors
    /// When the caller lacks its permission, or it is refused, or nothing can be decided.
    pub fn call<'a, O: Operation>(
        &'a self,
        service: &'a impl Handler<O>,
        operation: O,
    ) -> Pending<'a, O::Answer> {
        typed(self.call_any(Box::new(Call { service, operation })))
    }

    #[compiled_here]
    pub(crate) async fn call_any(
        &self,
        operation: Box<dyn AnyOperation + '_>,
    ) -> Result<AnyAnswer> {
        let declaration = operation.declaration();
        self.authorize(&declaration)?;
        if self.reads_last_state() {
            self.check_only_reads(&declaration)?;
            return operation.handle(self).await;
        }
        if operation.works_alone()
            && let Some(alone) = self.on_fork()
        {
            return operation.handle(&alone).await;
        }
        match self.context.key().filter(|_| !declaration.is_safe()) {
            Some(request) => self.call_once(request, &*operation).await,
            None => operation.handle(self).await,
        }
    }
}

/// An operation of any type, with the methods of its [`Handler`] and of its [`AnswerFormat`].
pub(crate) trait AnyOperation: Send + Sync {
    fn declaration(&self) -> Declaration;
    fn works_alone(&self) -> bool;
    fn repetition(&self) -> Repetition;
    fn handle<'a>(&'a self, caller: &'a Caller) -> Pending<'a, AnyAnswer>;
    fn recall<'a>(&'a self, caller: &'a Caller) -> Pending<'a, AnyAnswer>;
    fn refresh<'a>(&'a self, caller: &'a Caller, kept: AnyAnswer) -> Pending<'a, AnyAnswer>;
    fn is_decision(&self, answer: &AnyAnswer) -> bool;
    fn constant_answer(&self) -> Option<AnyAnswer>;
    fn write_answer(&self, answer: AnyAnswer) -> Option<Response<Bytes>>;
    fn read_answer(&self, response: Response<Bytes>) -> Option<AnyAnswer>;
}

/// An operation with the service that handles it.
struct Call<'a, S, O> {
    service: &'a S,
    operation: O,
}

impl<S: Handler<O>, O: Operation> AnyOperation for Call<'_, S, O> {
    fn declaration(&self) -> Declaration {
        O::DECLARATION
    }

    fn works_alone(&self) -> bool {
        S::works_alone()
    }

    fn repetition(&self) -> Repetition {
        S::repetition(&self.operation)
    }

    fn handle<'a>(&'a self, caller: &'a Caller) -> Pending<'a, AnyAnswer> {
        erased(self.service.handle(caller, self.operation.clone()))
    }

    fn recall<'a>(&'a self, caller: &'a Caller) -> Pending<'a, AnyAnswer> {
        erased(self.service.recall(caller, self.operation.clone()))
    }

    fn refresh<'a>(&'a self, caller: &'a Caller, kept: AnyAnswer) -> Pending<'a, AnyAnswer> {
        match kept.into_typed() {
            Ok(kept) => erased(self.service.refresh(caller, self.operation.clone(), kept)),
            Err(error) => Box::pin(future::err(error)),
        }
    }

    fn is_decision(&self, answer: &AnyAnswer) -> bool {
        answer.0.downcast_ref().is_some_and(S::is_decision)
    }

    fn constant_answer(&self) -> Option<AnyAnswer> {
        O::Format::constant().map(AnyAnswer::new)
    }

    fn write_answer(&self, answer: AnyAnswer) -> Option<Response<Bytes>> {
        O::write_answer(answer.into_typed().ok()?).ok()
    }

    fn read_answer(&self, response: Response<Bytes>) -> Option<AnyAnswer> {
        O::read_answer(response).ok().map(AnyAnswer::new)
    }
}

/// The answer of an [`AnyOperation`].
pub(crate) struct AnyAnswer(Box<dyn Any + Send>);

impl AnyAnswer {
    fn new(answer: impl Any + Send) -> Self {
        Self(Box::new(answer))
    }

    fn into_typed<Answer: Any>(self) -> Result<Answer> {
        match self.0.downcast() {
            Ok(answer) => Ok(*answer),
            Err(_) => Err(AdminError::UnexpectedResult),
        }
    }
}

fn erased<Answer: Any + Send>(pending: Pending<'_, Answer>) -> Pending<'_, AnyAnswer> {
    Box::pin(async move { pending.await.map(AnyAnswer::new) })
}

fn typed<Answer: Any + Send>(pending: Pending<'_, AnyAnswer>) -> Pending<'_, Answer> {
    Box::pin(async move { pending.await?.into_typed() })
}
