//! Logins that are approved in a call. `call_dialogue` says what the user hears, and what each key
//! does.
//!
//! The node that has opened the challenge calls the user. If that node ends, no other node calls:
//! the leader refuses the login, and the user must log in again. If the provider makes the call
//! itself, the call goes on without the node; see `voice`.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use watchword_base::error_chain::chain;
use watchword_base::{clock, compiled_here, random};
use watchword_core::Applied;
use watchword_core::command::{ChallengeReport, ContactFailure};
use watchword_core::id::{ChallengeId, DeviceId, UserId};
use watchword_core::language::Language;
use watchword_core::login::attempt::Asker;
use watchword_core::login::challenge::open_challenge;
use watchword_core::login::challenge::open_challenge::OpenChallenge;
use watchword_core::provider::{Gateway, Medium, ProviderEntry};
use watchword_core::recording::{Prompt, PromptKey, Recording};
use watchword_core::state::State;
use watchword_core::user::Pin;
use watchword_core::user::device::{Contact, Device, Phone};
use watchword_delivery::{Call, CallError, CallEvent, CallOutcome, Sound};

use crate::Prompts;
use crate::out_of_band::call_dialogue::{Dialogue, DialogueState, DialogueStep, NextPrompt};
use crate::out_of_band::voice_webhook::voice_url;
use crate::out_of_band::waiting::wait_for;

/// How long a user may take to press a key after the message.
pub(crate) const KEY_TIMEOUT: Duration = Duration::from_secs(6);
/// How old a login must be before the leader checks whether the calling node still runs, in
/// milliseconds.
const ABANDONED_AFTER_MS: u64 = 10_000;
/// How long a call waits for an earlier one to the same user. Most calls are shorter. There is a
/// limit because a provider may never report the end of a call.
const LINE_TIMEOUT: Duration = Duration::from_secs(60);
/// How long calls may take to end when the node ends them.
const HANG_UP_TIMEOUT: Duration = Duration::from_secs(1);

/// The calls that this node makes.
#[derive(Default)]
pub(crate) struct Calls {
    under_way: TaskTracker,
    /// Ends the calls.
    end: CancellationToken,
}

impl Calls {
    /// Waits until the last call is over. A node that stops does this.
    pub(crate) async fn ended(&self) {
        self.under_way.wait().await;
    }
}

/// The result of calling a user.
pub(crate) enum UserCallResult {
    /// The login is over, or another node continues it.
    Over,
    /// A provider makes the call itself, and reports the result to the nodes.
    Placed,
    /// Nobody has answered any phone, for this reason. The challenge is still open.
    Unanswered(ContactFailure),
}

/// Whom to call, and what to ask for.
pub(crate) struct CalledUser {
    pub(crate) open: Arc<OpenChallenge>,
    pub(crate) user: UserId,
    phones: Vec<(DeviceId, Phone)>,
    pub(crate) pin: Option<Pin>,
    /// Whether the user must choose a new PIN.
    pub(crate) pin_has_expired: bool,
    /// Whether a report of fraud blocks the user.
    pub(crate) fraud_blocks: bool,
    pub(crate) language: Language,
}

impl Prompts {
    /// Calls the user's phones one after the other until somebody answers, and proposes the
    /// answer to the challenge. Phones that rang in vain are left out. `why` says why the
    /// attempts before have failed.
    pub(crate) async fn call_user(
        &self,
        challenge: ChallengeId,
        why: ContactFailure,
    ) -> UserCallResult {
        let calling = async {
            let calling = self.call_phones(challenge, why);
            if let Some(calling) = self.calls.end.run_until_cancelled(calling).await {
                return calling;
            }
            self.unreached(challenge, ContactFailure::Abandoned).await;
            UserCallResult::Over
        };
        self.calls.under_way.track_future(calling).await
    }

    /// Waits until the calls of this node are over. After `timeout` it ends them.
    #[compiled_here]
    pub async fn finish_calls(&self, limit: Duration) {
        let Calls { under_way, end } = &*self.calls;
        under_way.close();
        if timeout(limit, under_way.wait()).await.is_err() {
            end.cancel();
            drop(timeout(HANG_UP_TIMEOUT, under_way.wait()).await);
        }
    }

    async fn call_phones(&self, challenge: ChallengeId, mut why: ContactFailure) -> UserCallResult {
        self.wait_for_line(challenge).await;
        let Some(callee) = self.callee(challenge).await else { return UserCallResult::Over };
        let (carriers, settings) = self.decider.look(|state| {
            self.backends.deliveries.forget_all_but(state);
            (state.carriers(Medium::Call), state.settings().clone())
        });
        if callee.phones.is_empty() && why == ContactFailure::Undelivered {
            // The providers have not failed. Some clients accept users without a second factor if
            // the providers fail, so this needs another reason.
            why = ContactFailure::Refused;
        }
        let mut phones = callee.phones.iter().peekable();
        while let Some((device, phone)) = phones.next() {
            let url = voice_url(&settings, (challenge, *device));
            let left = Duration::from_millis(callee.open.expires.ms_since(clock::now()));
            let called = self.backends.deliveries.call(&carriers, phone, &url, left).await;
            why = match called {
                Ok(CallOutcome::Answered(call)) => {
                    match self.run_dialogue(call, &callee, *device).await {
                        Some(why) => why,
                        None => return UserCallResult::Over,
                    }
                }
                Ok(CallOutcome::Placed) => return UserCallResult::Placed,
                Err(error) => unanswered(&error, why),
            };
            // The login may be over, or another node has got the same report from a provider and
            // makes the next call.
            if phones.peek().is_some() && !self.may_call_next(&callee, *device).await {
                return UserCallResult::Over;
            }
        }
        UserCallResult::Unanswered(why)
    }

    /// Waits until no earlier call to the same user is under way. Otherwise the phone would be
    /// busy.
    async fn wait_for_line(&self, challenge: ChallengeId) {
        let is_free = |state: &State| {
            let all = state.open_challenges();
            let waiting = all.get(challenge).and_then(|open| Some((open, open.unanswered.user?)));
            let is_earlier = |open: &OpenChallenge, other: &OpenChallenge| {
                matches!(other.asked, open_challenge::ChallengeMethod::Call { .. })
                    && (other.opened, other.id) < (open.opened, open.id)
            };
            let is_busy = waiting
                .is_some_and(|(open, user)| all.asking(user).any(|other| is_earlier(open, other)));
            (!is_busy).then_some(())
        };
        drop(timeout(LINE_TIMEOUT, wait_for(&self.decider, is_free)).await);
    }

    /// Reports that `device` was called in vain. Returns whether this node calls the next
    /// phone.
    pub(crate) async fn may_call_next(&self, callee: &CalledUser, device: DeviceId) -> bool {
        let Ok(by) = random::bytes().map(u64::from_be_bytes) else { return false };
        let in_vain = ChallengeReport::RangInVain { phone: device, by };
        self.try_answer_challenge(&callee.open, in_vain).await == Some(Applied::Done)
    }

    pub(crate) async fn callee(&self, challenge: ChallengeId) -> Option<CalledUser> {
        let find = |state: &State| {
            let open = state.open_challenges().get(challenge)?.clone();
            let user = open.unanswered.user?;
            // A call cannot answer a question that was asked in an app or by text.
            let open_challenge::ChallengeMethod::Call { .. } = open.asked else { return None };
            let record = state.user(user)?;
            let asker = open.unanswered.asker;
            let devices = state.devices_for(asker, record).filter(|(id, _)| !missed(&open, *id));
            let phones = devices.filter_map(|(id, device)| Some((id, called_at(device)?.clone())));
            let phones = phones.collect();
            let pin = record.pin.as_deref().filter(|_| !matches!(asker, Asker::Trial(_))).cloned();
            let settings = state.settings();
            let now = clock::now().max(state.time());
            Some(CalledUser {
                open,
                user,
                phones,
                pin_has_expired: pin.as_ref().is_some_and(|pin| pin.has_expired(now, settings)),
                pin,
                fraud_blocks: settings.fraud_block_days() > 0,
                language: settings.language_of(record),
            })
        };
        self.decider.find(find).await.ok().flatten()
    }

    /// The logins whose calling node has ended. If a provider makes calls itself, this returns
    /// none: the state does not say which calls those are, and they go on without the node.
    pub(crate) fn abandoned_calls(&self, state: &State) -> impl Iterator<Item = ChallengeId> {
        let continues =
            |(_, one): &ProviderEntry| matches!(one.fields.gateway, Gateway::Voice { .. });
        let ends = !state.carriers(Medium::Call).iter().any(continues);
        let now = clock::now();
        // Within this time, the members hear of a new process.
        let is_old = move |open: &OpenChallenge| now.ms_since(open.opened) >= ABANDONED_AFTER_MS;
        let is_abandoned = move |open: &&OpenChallenge| match open.asked {
            // After the user's approval, the end of the node changes nothing.
            open_challenge::ChallengeMethod::Call { by } => {
                ends && open.approved.is_none()
                    && is_old(open)
                    && !self.decider.replica().may_run(by)
            }
            _ => false,
        };
        state.open_challenges().iter().filter(is_abandoned).map(|open| open.id)
    }

    /// Waits until a login is decided.
    async fn decided(&self, challenge: ChallengeId) {
        let is_over = |state: &State| state.open_challenges().get(challenge).is_none();
        wait_for(&self.decider, |state| is_over(state).then_some(())).await;
    }

    /// Speaks with the person who has answered. `Some`: probably nobody was there, for this reason.
    async fn run_dialogue(
        &self,
        mut call: Call,
        callee: &CalledUser,
        phone: DeviceId,
    ) -> Option<ContactFailure> {
        let sound = |prompt| self.decider.look(|state| Sound::of(state, (callee.language, prompt)));
        let (mut prompt, mut progress) = (callee.prompt(DialogueStep::Login), DialogueState::FIRST);
        // The reason if the call ends now. Answering machines hang up, too.
        let mut ended_by = ContactFailure::HungUp;
        loop {
            let heard = tokio::select! {
                heard = call.ask(sound(prompt), KEY_TIMEOUT) => heard,
                // The login is over, probably because its time is up.
                () = self.decided(callee.open.id) => {
                    call.finish(sound(Prompt::Refused)).await;
                    return None;
                }
            };
            let keys = match heard {
                CallEvent::End if ended_by == ContactFailure::Machine => return Some(ended_by),
                CallEvent::End => {
                    self.unreached(callee.open.id, ended_by).await;
                    return None;
                }
                CallEvent::Nothing => Err(ContactFailure::Silent),
                CallEvent::Speech => {
                    ended_by = ContactFailure::Machine;
                    Err(ended_by)
                }
                CallEvent::Keys(keys) => {
                    ended_by = ContactFailure::HungUp;
                    Ok(keys)
                }
            };
            match self.process_keys(Dialogue { callee, phone, progress }, keys).await {
                NextPrompt::Ask(next, then) => (prompt, progress) = (next, then),
                NextPrompt::End(last) => {
                    call.finish(sound(last)).await;
                    return None;
                }
                NextPrompt::Leave(why) => {
                    call.finish(sound(Prompt::Refused)).await;
                    return Some(why);
                }
            }
        }
    }

    /// The recording that an administrator has made for calls, if there is one.
    pub fn recording(&self, spoken: PromptKey) -> Option<Recording> {
        self.decider.look(|state| state.recording(spoken).cloned())
    }
}

/// Whether a phone was called in vain.
pub(crate) fn missed(open: &OpenChallenge, phone: DeviceId) -> bool {
    open.missed.iter().any(|(missed, _)| *missed == phone)
}

/// Whether all phones of the challenge's user were called in vain.
pub(crate) fn all_calls_unanswered(state: &State, open: &OpenChallenge) -> bool {
    let user = open.unanswered.user.and_then(|user| state.user(user));
    user.is_none_or(|user| {
        let devices = state.devices_for(open.unanswered.asker, user);
        let mut phones = devices.filter(|(_, device)| called_at(device).is_some());
        phones.all(|(phone, _)| missed(open, phone))
    })
}

/// The device's phone, if the user wants calls there.
fn called_at(device: &Device) -> Option<&Phone> {
    device.phone().filter(|phone| phone.contact == Contact::Call)
}

/// Why a call failed. `before` is the result of the call before: a phone that rang counts for more
/// than a call that no provider put through.
fn unanswered(error: &CallError, before: ContactFailure) -> ContactFailure {
    match error {
        CallError::Busy => ContactFailure::Busy,
        CallError::Unanswered => ContactFailure::Unanswered,
        // The phone has rung. Exchanges do not say whether the user or the network has declined the
        // call.
        CallError::Declined => ContactFailure::HungUp,
        CallError::Mute => {
            tracing::warn!("a call was answered, but carries no DTMF");
            ContactFailure::Silent
        }
        CallError::Delivery(_) | CallError::Provider(_) => {
            tracing::warn!(error = chain(error), "a user could not be called");
            let is_unreachable =
                matches!(error, CallError::Delivery(error) if error.is_unreachable());
            match before {
                ContactFailure::Undelivered if !is_unreachable => ContactFailure::Refused,
                before => before,
            }
        }
    }
}
