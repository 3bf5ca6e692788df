//! The helpers of one directory. They start when they are needed, stay, and are replaced after a
//! failure.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::sync::Semaphore;

use super::ServerError;
use super::helper::{Helper, HelperError, HelperFields, Purpose};

/// The helpers for one purpose.
pub(super) struct Pool {
    program: Arc<str>,
    purpose: Purpose,
    permits: Semaphore,
    idle: Mutex<Vec<Helper>>,
    timeout: Duration,
}

impl Pool {
    /// Creates a pool of up to `count` helpers. None of them runs yet.
    pub(super) fn new(program: Arc<str>, purpose: Purpose, count: u8, timeout: Duration) -> Self {
        let permits = Semaphore::new(usize::from(count));
        Self { program, purpose, permits, idle: Mutex::default(), timeout }
    }

    /// Asks a helper. There is no retry: the domain could count the same wrong password twice.
    ///
    /// # Errors
    /// When no helper is free in time, or the helper fails. That helper ends.
    pub(super) async fn ask(&self, question: &str) -> Result<HelperFields, ServerError> {
        let permit = tokio::time::timeout(self.timeout, self.permits.acquire()).await;
        let Ok(Ok(_permit)) = permit else {
            return Err(ServerError::Busy(self.program.to_string()));
        };
        let idle = self.idle().pop();
        let helper = match idle.and_then(|mut helper| helper.is_running().then_some(helper)) {
            Some(helper) => helper,
            None => Helper::start(&self.program, self.purpose)?,
        };
        let (helper, answer) = helper.ask(question, self.timeout).await?;
        self.idle().push(helper);
        Ok(answer)
    }

    /// The error for an answer that does not fit the question.
    pub(super) fn unexpected(&self, said: &str) -> HelperError {
        Helper::unexpected(&self.program, said)
    }

    fn idle(&self) -> std::sync::MutexGuard<'_, Vec<Helper>> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
