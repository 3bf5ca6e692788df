//! Wakes the apps of a user whose login waits.
//!
//! No login depends on a push: an app that is not woken finds the login when the user opens it. A
//! push contains only the id of the login, because it passes through the push service of the
//! phone's browser.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use watchword_base::error_chain::chain;
use watchword_base::{clock, compiled_here};
use watchword_core::Applied;
use watchword_core::command::{SubscribeApp, UnsubscribeApp};
use watchword_core::format::codec;
use watchword_core::id::{ChallengeId, DeviceId};
use watchword_core::provider::{Medium, ProviderEntry};
use watchword_core::sealed::Sealed;
use watchword_core::time::Timestamp;
use watchword_core::user::device::Kind;
use watchword_delivery::{Message, ProviderError, Subscription};
use watchword_keys::{KeyError, Owner};
use zeroize::Zeroizing;

use crate::out_of_band::app::{check_time, test_push_text};
use crate::{AppError, Prompts};

/// How many bytes a subscription may take when it is decoded.
const SUBSCRIPTION_BYTES_MAX: usize = 4_096;
/// How long a test push may take. The app waits ten seconds for an answer.
const TEST_TIMEOUT: Duration = Duration::from_secs(8);

/// What has become of a push.
enum Pushed {
    Sent,
    /// The push service knows the subscription no more.
    Gone,
    Failed,
}

impl Prompts {
    /// The key with which browsers check this cluster's pushes, in base64url. `None` if no provider
    /// sends pushes.
    ///
    /// # Errors
    /// When the key cannot be used.
    pub fn push_key(&self) -> Result<Option<String>, ProviderError> {
        let carriers = self.decider.look(|state| state.carriers(Medium::Push));
        self.backends.deliveries.push_key(&carriers)
    }

    /// Records how `device` is woken from now on.
    pub(crate) async fn subscribe(
        &self,
        device: DeviceId,
        subscription: &Subscription,
    ) -> Result<(), AppError> {
        let held = self.decider.look(|state| match &state.app(device)?.kind {
            Kind::App { push, .. } => push.clone(),
            _ => None,
        });
        // Apps send their subscription each time they are opened.
        if held.is_some_and(|held| {
            self.subscription(device, &held).is_ok_and(|it| it == *subscription)
        }) {
            return Ok(());
        }
        self.write_limits.admit_push_change(device)?;
        let text = codec::encode(subscription).map(Zeroizing::new).map_err(|_| KeyError::Seal)?;
        let push = self.keys.seal(Owner::DeviceKey(device), &text)?;
        match self.decider.propose(SubscribeApp { device, push }.into()).await? {
            Applied::Done => Ok(()),
            Applied::Refused(refusal) => Err(AppError::Refused(refusal)),
            _ => Err(AppError::UnexpectedResult),
        }
    }

    /// Sends an app a push that belongs to no login, so that its user sees whether pushes arrive.
    ///
    /// # Errors
    /// When the app is unknown or has not signed this, or no push service takes the push.
    #[compiled_here]
    pub async fn test_push(
        &self,
        device: DeviceId,
        time: Timestamp,
        signature: &[u8],
    ) -> Result<(), AppError> {
        check_time(time)?;
        self.verify_app_signature(device, signature, &test_push_text(device, time)).await?;
        self.write_limits.admit_push_change(device)?;
        // The app may have subscribed a moment ago, at another node.
        self.decider.catch_up().await?;
        let found = self.decider.look(|state| match &state.app(device)?.kind {
            Kind::App { push, .. } => Some((state.carriers(Medium::Push), push.clone()?)),
            _ => None,
        });
        let (carriers, push) = found.ok_or(AppError::NotSubscribed)?;
        let text = serde_json::json!({ "test": true }).to_string();
        match self.wake(&carriers, device, push, &text, TEST_TIMEOUT).await {
            Pushed::Sent => Ok(()),
            Pushed::Gone => Err(AppError::NotSubscribed),
            Pushed::Failed => Err(AppError::NotPushed),
        }
    }

    /// Wakes the apps of the user whom `challenge` asks.
    pub(crate) async fn wake_apps(self: Arc<Self>, challenge: ChallengeId) {
        let found = self.decider.look(|state| {
            self.backends.deliveries.forget_all_but(state);
            let open = state.open_challenges().get(challenge)?;
            let timeout = Duration::from_millis(open.expires.ms_since(clock::now()));
            let user = state.user(open.unanswered.user?)?;
            let devices = state.devices_for(open.unanswered.asker, user);
            let apps = devices.filter_map(|(id, device)| match &device.kind {
                Kind::App { push, .. } => Some((id, push.clone()?)),
                _ => None,
            });
            Some((state.carriers(Medium::Push), timeout, apps.collect::<Vec<_>>()))
        });
        let Some((carriers, timeout, apps)) = found else { return };
        let text = serde_json::json!({ "login": challenge.to_string() }).to_string();
        let waking = apps
            .into_iter()
            .map(|(device, push)| self.wake(&carriers, device, push, &text, timeout));
        join_all(waking).await;
    }

    async fn wake(
        &self,
        carriers: &[ProviderEntry],
        device: DeviceId,
        push: Sealed,
        text: &str,
        timeout: Duration,
    ) -> Pushed {
        let pushed = match self.subscription(device, &push) {
            Ok(to) => {
                let mut carriers = carriers.to_vec();
                carriers.retain(|(_, provider)| to.is_reached_by(&provider.fields.gateway));
                let (text, seconds) = (text.to_owned(), timeout.as_secs());
                let message = Message::Push { to, text, seconds };
                let sending = self.backends.deliveries.send(&carriers, &message, timeout);
                tokio::time::timeout(timeout, sending).await
            }
            Err(error) => {
                tracing::error!(%device, error = chain(&error), "cannot send a push to an app");
                return Pushed::Failed;
            }
        };
        match pushed {
            Ok(Ok(_)) => Pushed::Sent,
            // The time is over.
            Err(_) => Pushed::Failed,
            Ok(Err(error)) if error.is_gone() => {
                match self.decider.propose(UnsubscribeApp { device, push }.into()).await {
                    Ok(_) => tracing::info!(%device, "the push subscription of an app has ended"),
                    Err(error) => {
                        tracing::debug!(
                            error = chain(&error),
                            "cannot record that a push subscription has ended"
                        );
                    }
                }
                Pushed::Gone
            }
            Ok(Err(error)) => {
                tracing::warn!(%device, error = chain(&error), "cannot send a push to an app");
                Pushed::Failed
            }
        }
    }

    fn subscription(&self, device: DeviceId, push: &Sealed) -> Result<Subscription, KeyError> {
        let text = self.keys.open(Owner::DeviceKey(device), push)?;
        codec::decode::<_, SUBSCRIPTION_BYTES_MAX>(&text).map_err(|_| KeyError::DoesNotOpen)
    }
}
