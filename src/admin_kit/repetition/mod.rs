//! Requests that may be sent again: with an idempotency key, an operation is carried out once, and
//! each copy gets the same answer for ten minutes. Handlers need do nothing for this.
//!
//! ```text
//!   open the receipt ─┬─ it has an answer ──────────────────────────► refresh ─┬─► answer
//!                     ├─ a copy has made its change ─► recall ─┬─► keep ───────┘
//!                     └─ else ───────────────────────► handle ─┘
//! ```
//!
//! A node sends an answer only when it is in the log. If it dies before, nobody has seen one, and the
//! next node finds the change made. A refusal is not kept: it has changed nothing, and the caller may
//! try again when its cause is gone.

mod encoding;
pub(crate) mod receipt;

use watchword_core::id::RequestId;
use watchword_core::mutant::Mutant;

use crate::handler::{AnyAnswer, AnyOperation};
use crate::{AdminError, Caller, Result};

/// What a copy of a request gets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Repetition {
    /// The first answer.
    Kept,
    /// The same, for a request that begins a login. It counts against the rate of its program.
    Login,
    /// The same, for a request that may remove the node that answers. That node can then propose
    /// nothing, so its answer is not kept.
    Removal,
    /// It is carried out again. For requests that change no record, or that must work while the
    /// nodes cannot write to the log.
    Anew,
}

impl Repetition {
    /// For a request that only tries its change if it is a `dry_run`.
    pub fn unless(dry_run: bool) -> Self {
        if dry_run { Self::Anew } else { Self::Kept }
    }
}

impl Caller {
    /// Carries out an operation that came with an idempotency key.
    pub(crate) async fn call_once(
        &self,
        request: RequestId,
        operation: &dyn AnyOperation,
    ) -> Result<AnyAnswer> {
        let repetition = operation.repetition();
        if repetition == Repetition::Anew {
            return operation.handle(&self.with_context(self.context.without_key())).await;
        }
        self.check_rate(operation.declaration().audience, repetition)?;
        let Some(receipt) = self.open_receipt(request).await? else {
            // What a node does meanwhile, such as accepting the time, needs no receipt.
            let once = self.with_context(self.context.without_receipt(request));
            return once.carry_out(operation).await;
        };
        let once = self.with_context(self.context.with_receipt(&receipt)?);
        let decides_again = repetition == Repetition::Login && Mutant::DecideAgain.is_active();
        if let Some(kept) = receipt.answer()?.filter(|_| !decides_again) {
            return operation.refresh(&once, encoding::decode(operation, &kept)?).await;
        }
        let answer = once.carry_out(operation).await?;
        if repetition == Repetition::Removal && !self.is_full_member(self.node()) {
            return Ok(answer);
        }
        let is_decision = operation.is_decision(&answer);
        let answer = encoding::encode(operation, answer)?;
        encoding::decode(operation, &once.keep_answer(receipt, answer, is_decision).await?)
    }

    /// Makes the changes of a request, unless a copy of it has made them.
    pub(crate) async fn carry_out(&self, operation: &dyn AnyOperation) -> Result<AnyAnswer> {
        if !self.is_repeated() {
            let error = match operation.handle(self).await {
                Err(error) if is_refusal(&error) && !self.context.has_changed() => error,
                result => return result,
            };
            // A copy at another node may have been faster, and have removed what this one looks for.
            self.cluster.catch_up().await?;
            if !self.is_repeated() {
                return Err(error);
            }
        }
        if let Some(answer) = operation.constant_answer() {
            return Ok(answer);
        }
        operation.recall(&self.with_context(self.context.restarted())).await
    }

    /// Whether a copy of this request has made the change that comes next.
    pub fn is_repeated(&self) -> bool {
        self.cluster.look(|state| self.context.is_repeated(state))
    }
}

/// Whether the state has caused the error.
fn is_refusal(error: &AdminError) -> bool {
    matches!(
        error,
        AdminError::Refused(_)
            | AdminError::NotFound { .. }
            | AdminError::Conflict(_)
            | AdminError::Invalid(_)
    )
}
