//! Opens the receipt of a request, and puts the answer into it: see
//! [`watchword_core::access::receipt`].

use std::sync::Arc;
use std::time::Duration;

use watchword_api::Audience;
use watchword_base::rate_limit::RateLimiter;
use watchword_base::{clock, random};
use watchword_core::access::actor::Actor;
use watchword_core::access::receipt::{KeptAnswer, Receipt};
use watchword_core::command::{KeepAnswer, OpenRequest};
use watchword_core::id::{RequestId, UserId};
use watchword_core::sealed::Sealed;
use watchword_core::{Command, Refusal, State};
use watchword_keys::{DataKey, RequestKey};

use super::encoding::Encoded;
use crate::error::done;
use crate::{AdminError, Caller, Repetition, Result};

/// Longest answer that is kept, in bytes. It must fit an entry of the log. Of a longer one, a copy
/// gets what [`Handler::recall`](crate::Handler::recall) finds.
const ANSWER_BYTES_MAX: usize = 96 * 1024;
/// How often a node tries to open a receipt while the data key is being replaced.
const OPENINGS_MAX: usize = 4;
/// How many rotations of the data key a receipt outlives.
const ROTATIONS_MAX: usize = 16;

/// The receipt of a request that a node is answering.
pub(crate) struct OpenReceipt {
    pub(crate) receipt: Arc<Receipt>,
    /// The key of this request. Its ids and secrets follow from it.
    pub(crate) key: Arc<RequestKey>,
}

/// How often people may get a receipt for a change of their own accounts. Otherwise one of them
/// could push the receipts of all programs out of the state.
pub(crate) struct AccountRate(RateLimiter<UserId>);

impl Default for AccountRate {
    fn default() -> Self {
        Self(RateLimiter::new(100, Duration::from_secs(1)))
    }
}

impl OpenReceipt {
    /// The answer, if the request has got one.
    pub(super) fn answer(&self) -> Result<Option<Encoded>> {
        match &self.receipt.answer {
            KeptAnswer::Missing => Ok(None),
            KeptAnswer::Sealed { answer, .. } => Ok(Some(self.key.open(answer)?)),
            KeptAnswer::Erased => Err(Refusal::UserUnknown.into()),
        }
    }
}

impl Caller {
    /// Refuses a caller who asks too often, before the request costs an entry of the log.
    pub(crate) fn check_rate(&self, audience: Audience, repetition: Repetition) -> Result<()> {
        match self.context.actor {
            Actor::Application { client, .. }
                if repetition == Repetition::Login && self.logins.limits.is_above_rate(client) =>
            {
                Err(watchword_auth::Error::RateLimited.into())
            }
            Actor::Session { user, .. }
                if audience == Audience::SignedIn
                    && !self.account_rate.0.admits(user, clock::monotonic()) =>
            {
                Err(AdminError::TooOften)
            }
            _ => Ok(()),
        }
    }

    /// The receipt of `request`: that of an earlier copy, or a new one. `None`: the data is
    /// outdated.
    pub(crate) async fn open_receipt(&self, request: RequestId) -> Result<Option<OpenReceipt>> {
        for _ in 0..OPENINGS_MAX {
            let mut state = self.cluster.state();
            if state.is_outdated() {
                // A node that lags, such as a new one, may not know the level yet. It would then
                // derive other ids than the node that has made the change.
                state = self.state().await?;
            }
            if state.is_outdated() {
                return Ok(None);
            }
            let data_key = self.keys.current();
            // The earlier keys in `state` must be those before this data key.
            if state.data_keys().current.is_some_and(|current| current != data_key.id()) {
                self.follow_data_key().await?;
                continue;
            }
            let key = match self.key_of_receipt(&state, request)? {
                // Another node may have answered a moment ago.
                Some(key) => self.follow_data_key().await.map(|()| key)?,
                None => {
                    let key = data_key.request_key()?;
                    let (request, nonce) = (receipt_name(&key, request)?, random::bytes()?);
                    let open = OpenRequest { request, key: data_key.id(), nonce };
                    match self.propose_repeatable(open.into()).await {
                        Err(AdminError::Refused(Refusal::DataKeyReplaced)) => continue,
                        opened => opened.map(|()| key)?,
                    }
                }
            };
            if let Some(receipt) = self.receipt(receipt_name(&key, request)?) {
                let key = key.for_request(request, &receipt.nonce)?.into();
                return Ok(Some(OpenReceipt { receipt, key }));
            }
        }
        Err(Refusal::DataKeyReplaced.into())
    }

    /// Puts `answer` into the receipt. Returns the answer that counts: a copy of the request may have
    /// been faster. A decision is in the log already, so nobody need wait for this entry.
    pub(crate) async fn keep_answer(
        &self,
        open: OpenReceipt,
        answer: Encoded,
        is_decision: bool,
    ) -> Result<Encoded> {
        if answer.len() > ANSWER_BYTES_MAX {
            return Ok(answer);
        }
        let Receipt { request, nonce, .. } = *open.receipt;
        // An answer without a body shows nobody.
        let about = self.context.subject().filter(|_| !answer.trim_ascii().is_empty());
        let keep = KeepAnswer { request, nonce, about, answer: open.key.seal(&answer)? }.into();
        if is_decision {
            let caller = self.clone();
            tokio::spawn(async move {
                if let Err(error) = caller.propose_repeatable(keep).await {
                    tracing::debug!(%error, "the answer to a login was not kept");
                }
            });
            return Ok(answer);
        }
        self.propose_repeatable(keep).await?;
        match self.receipt(request).filter(|receipt| receipt.nonce == nonce) {
            Some(receipt) => Ok(OpenReceipt { receipt, ..open }.answer()?.unwrap_or(answer)),
            None => Ok(answer),
        }
    }

    /// The request keys that receipts still need when `new` replaces the data key, sealed under it.
    pub fn request_keys_for(&self, state: &State, new: &DataKey) -> Result<Vec<Sealed>> {
        let keys = self.request_keys(state)?;
        keys.iter().take(ROTATIONS_MAX).map(|key| Ok(new.seal_request_key(key)?)).collect()
    }

    /// The request key under which `request` has a receipt that still counts.
    pub(crate) fn key_of_receipt(
        &self,
        state: &State,
        request: RequestId,
    ) -> Result<Option<RequestKey>> {
        let now = clock::now().max(state.time());
        for key in self.request_keys(state)? {
            let receipt = state.receipts().get(receipt_name(&key, request)?);
            if receipt.is_some_and(|receipt| receipt.counts_at(now)) {
                return Ok(Some(key));
            }
        }
        Ok(None)
    }

    /// The current request key, and the earlier ones.
    pub(crate) fn request_keys(&self, state: &State) -> Result<Vec<RequestKey>> {
        let earlier = state.receipts().earlier_keys(state.time()).iter();
        let earlier = earlier.map(|sealed| self.keys.open_request_key(sealed));
        let all = [self.keys.current().request_key()].into_iter().chain(earlier);
        Ok(all.collect::<Result<_, _>>()?)
    }

    pub(crate) fn receipt(&self, name: RequestId) -> Option<Arc<Receipt>> {
        self.cluster.look(|state| state.receipts().get(name).cloned())
    }

    /// Proposes a command that may be applied twice, until its outcome is known.
    pub(crate) async fn propose_repeatable(&self, command: Command) -> Result<()> {
        done(self.until_known(true, || self.cluster.propose(command.clone())).await?)
    }
}

/// The name of a request in the log. `request` is a digest of its body, which may hold a password, so
/// the name is keyed.
fn receipt_name(key: &RequestKey, request: RequestId) -> Result<RequestId> {
    Ok(RequestId(key.short_digest("receipt", &[&request.0])?))
}
