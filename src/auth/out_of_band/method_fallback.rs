//! Contacts the user of a waiting login, and falls back to the next channel if one fails.
//!
//! Only the node that opened the challenge does this. The log says which way is in use before the
//! user can answer, so a login waits for one answer at a time.

use std::sync::Arc;
use std::time::Duration;
use std::vec;

use futures::future::BoxFuture;
use watchword_base::error_chain::chain;
use watchword_base::output::fill;
use watchword_base::{clock, random};
use watchword_core::Applied;
use watchword_core::command::{ChallengeReport, ContactFailure};
use watchword_core::factor::DIGITS_MIN;
use watchword_core::id::{ChallengeId, DeviceId};
use watchword_core::login::attempt::Asker;
use watchword_core::login::challenge::open_challenge::{ChallengeMethod, OpenChallenge};
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::device::{Contact, Phone};
use watchword_delivery::{Message, Sms};
use zeroize::Zeroizing;

use crate::factor::method_order::Channel;
use crate::out_of_band::application;
use crate::out_of_band::call::{UserCallResult, all_calls_unanswered};
use crate::out_of_band::sms_reply::report_url;
use crate::out_of_band::waiting::wait_for;
use crate::{Error, Prompts};

/// The shortest time for which a provider must try to deliver a passcode. One that comes late still counts
/// for the next request of the same login.
const SMS_SECONDS_MIN: u64 = 300;

/// Pause before the node proposes the result of a login again.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// One way in which a user is asked, with details that only the node that reaches the user knows.
pub(crate) struct ContactPlan {
    pub(crate) asked: ChallengeMethod,
    /// The passcode for the text.
    passcode: Zeroizing<String>,
    /// The address where a provider can report that the text was lost.
    lost: String,
    pub(crate) for_ms: u64,
}

/// A login whose user this node must reach.
pub(crate) struct MethodFallback {
    pub(crate) id: ChallengeId,
    pub(crate) asker: Asker,
    /// When the client gives up.
    pub(crate) until: Timestamp,
    /// Whether the app asks for a number, which the login can show.
    pub(crate) shows_number: bool,
    /// The ways that are left.
    pub(crate) channels: vec::IntoIter<Channel>,
    /// Why the earlier ways failed. A refusal, or a phone that rang, counts for more than a
    /// provider that cannot be reached.
    pub(crate) why: ContactFailure,
    /// Phones whose latest texts did not arrive.
    pub(crate) lost: Vec<DeviceId>,
}

impl MethodFallback {
    /// The next way in which the node must reach the user. For a token's passcode it need not.
    fn next_channel(&mut self) -> Option<Channel> {
        self.channels.next().filter(|channel| !matches!(channel, Channel::Passcode))
    }

    /// Whether there is such a way.
    pub(crate) fn has_channel(&self) -> bool {
        self.channels
            .as_slice()
            .first()
            .is_some_and(|channel| !matches!(channel, Channel::Passcode))
    }
}

impl ContactPlan {
    /// What the log contains until a provider has taken the text.
    pub(crate) fn asked_first(&self) -> ChallengeMethod {
        match self.asked {
            ChallengeMethod::Text { phone, passcode, .. } => {
                ChallengeMethod::Text { phone, passcode, is_due: false }
            }
            asked => asked,
        }
    }
}

impl Prompts {
    /// Plans how to ask the user in this way.
    pub(crate) fn plan(
        &self,
        fallback: &MethodFallback,
        channel: Channel,
    ) -> Result<ContactPlan, Error> {
        let &MethodFallback { id, shows_number, .. } = fallback;
        let passcode = random_passcode()?;
        let digest = || self.factors.text_digest(id, &passcode);
        let asked = match channel {
            Channel::Call => ChallengeMethod::Call { by: self.decider.replica().instance() },
            Channel::Text(phone) => {
                ChallengeMethod::Text { phone, passcode: digest()?, is_due: true }
            }
            Channel::Reply(phone) => ChallengeMethod::Reply { phone, passcode: digest()? },
            Channel::App | Channel::Passcode => ChallengeMethod::App {
                number: if shows_number { Some(random_number()?) } else { None },
            },
        };
        let seconds = self.decider.look(|state| {
            let settings = state.settings();
            match asked {
                ChallengeMethod::Text { .. } => settings.text_seconds(),
                ChallengeMethod::Call { .. } => settings.call_seconds(),
                ChallengeMethod::App { .. } | ChallengeMethod::Reply { .. } => {
                    settings.app_seconds()
                }
            }
        });
        Ok(ContactPlan { asked, passcode, lost: self.loss_report_url(id)?, for_ms: seconds * 1000 })
    }

    /// Asks the user by `plan`. If that fails, tries the next way. Meanwhile the log says that the
    /// user is asked by `from`.
    pub(crate) fn contact_user(
        self: Arc<Self>,
        mut fallback: MethodFallback,
        mut plan: ContactPlan,
        mut from: ChallengeMethod,
    ) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let id = fallback.id;
            loop {
                match plan.asked {
                    ChallengeMethod::Text { phone, .. } | ChallengeMethod::Reply { phone, .. } => {
                        // Otherwise the node that gets the last report of an unanswered call would
                        // refuse the login.
                        if matches!(from, ChallengeMethod::Call { .. }) {
                            let waiting = plan.asked_first();
                            if !self.switch_channel(id, from, waiting, plan.for_ms).await {
                                return;
                            }
                            from = waiting;
                        }
                        match self.text_user(&fallback, phone, &plan).await {
                            Err(why) if fallback.why == ContactFailure::Undelivered => {
                                fallback.why = why;
                            }
                            Err(_) => {}
                            Ok(()) => {
                                let switched =
                                    self.switch_channel(id, from, plan.asked, plan.for_ms).await;
                                let is_last = fallback.channels.as_slice().is_empty();
                                if switched && !plan.asked.tells() && !is_last {
                                    drop(tokio::spawn(self.after_loss(fallback, plan.asked)));
                                }
                                return;
                            }
                        }
                    }
                    asked @ (ChallengeMethod::App { .. } | ChallengeMethod::Call { .. }) => {
                        if self.switch_channel(id, from, asked, plan.for_ms).await {
                            drop(match asked {
                                ChallengeMethod::Call { .. } => {
                                    tokio::spawn(self.call_first(fallback, asked))
                                }
                                _ => tokio::spawn(self.wake_apps(id)),
                            });
                        }
                        return;
                    }
                }
                match self.next_plan(&mut fallback) {
                    Some(next) => plan = next,
                    None => return self.unreached(id, fallback.why).await,
                }
            }
        })
    }

    /// How the user is asked next, if there is another way.
    fn next_plan(&self, fallback: &mut MethodFallback) -> Option<ContactPlan> {
        let channel = fallback.next_channel()?;
        self.plan(fallback, channel).ok()
    }

    /// Changes the way of the challenge `id` in the log, for `for_ms`. Returns whether the log now
    /// has the way `to`.
    async fn switch_channel(
        &self,
        id: ChallengeId,
        from: ChallengeMethod,
        to: ChallengeMethod,
        for_ms: u64,
    ) -> bool {
        if from == to {
            return true;
        }
        let switched = ChallengeReport::Turned { from, to, for_ms };
        matches!(self.report_with_retry(id, switched).await, Some(Applied::Opened(_)))
    }

    /// Reports that nobody could reach the user, or that the user has not answered.
    pub(crate) async fn unreached(&self, id: ChallengeId, why: ContactFailure) {
        self.report_with_retry(id, ChallengeReport::Unreached(why)).await;
    }

    /// Like [`Prompts::try_answer_challenge`], but tries again until it succeeds or the challenge is
    /// over. No other node knows the result. Without it, the log would say that the user has not
    /// answered, although nobody has asked.
    async fn report_with_retry(&self, id: ChallengeId, answer: ChallengeReport) -> Option<Applied> {
        loop {
            let open =
                self.decider.open_challenge(id).filter(|open| open.expires > clock::now())?;
            match self.try_answer_challenge(&open, answer).await {
                None => tokio::time::sleep(RETRY_PAUSE).await,
                applied => return applied,
            }
        }
    }

    /// Calls the user, and tries the next way if nobody is there.
    async fn call_first(self: Arc<Self>, mut fallback: MethodFallback, from: ChallengeMethod) {
        let id = fallback.id;
        match self.call_user(id, fallback.why).await {
            UserCallResult::Over => return,
            UserCallResult::Unanswered(why) => fallback.why = why,
            // The provider reports to any node how the call ends. That node refuses the login if no
            // other way is tried.
            UserCallResult::Placed => {
                if !fallback.has_channel() || !self.fails(id, from).await {
                    return;
                }
                fallback.why = ContactFailure::Unanswered;
            }
        }
        self.contact_next(fallback, from).await;
    }

    /// Tries the next way if the text does not arrive that the user should answer.
    async fn after_loss(self: Arc<Self>, mut fallback: MethodFallback, from: ChallengeMethod) {
        if self.fails(fallback.id, from).await {
            fallback.why = ContactFailure::Refused;
            self.contact_next(fallback, from).await;
        }
    }

    async fn contact_next(self: Arc<Self>, mut fallback: MethodFallback, from: ChallengeMethod) {
        match self.next_plan(&mut fallback) {
            Some(plan) => self.contact_user(fallback, plan, from).await,
            None => self.unreached(fallback.id, fallback.why).await,
        }
    }

    /// Waits until the way `asked` has failed. Returns `false` if the login ends before, or turns
    /// to another way.
    async fn fails(&self, id: ChallengeId, asked: ChallengeMethod) -> bool {
        let failed = wait_for(&self.decider, |state| {
            let open = state.open_challenges().get(id).filter(|open| open.asked == asked);
            open.map_or(Some(false), |open| has_failed(state, open).then_some(true))
        });
        failed.await.unwrap_or(false)
    }

    /// Texts the passcode of a login.
    ///
    /// # Errors
    /// The reason why no provider has taken the text.
    async fn text_user(
        &self,
        fallback: &MethodFallback,
        phone: DeviceId,
        plan: &ContactPlan,
    ) -> Result<(), ContactFailure> {
        let &MethodFallback { id, asker, until, .. } = fallback;
        let found = self.decider.look(|state| {
            self.backends.deliveries.forget_all_but(state);
            let expires = state.open_challenges().get(id)?.expires;
            let valid_seconds =
                Some(expires.ms_since(clock::now()).div_ceil(1000).max(SMS_SECONDS_MIN));
            let device = state.device_for(asker, phone)?;
            let Phone { number, contact, .. } = device.phone()?;
            let settings = state.settings();
            let user = device.user.and_then(|user| state.user(user))?;
            let language = settings.language_of(user);
            let message = match contact {
                Contact::Reply => settings.text_reply_message(language),
                // The usual text says not to share the passcode.
                Contact::Text | Contact::Call if asker == Asker::HelpDesk => {
                    settings.text_help_desk_message(language)
                }
                Contact::Text | Contact::Call => settings.text_message(language),
            };
            let application = application(state, asker);
            let text =
                fill(&message, &[("{passcode}", &plan.passcode), ("{application}", &application)]);
            let (number, text) = (number.clone(), Zeroizing::new(text));
            let (lost, reports) = (plan.lost.clone(), report_url(settings));
            Some((state.carriers(Medium::Text), Sms { number, text, lost, reports, valid_seconds }))
        });
        let Some((carriers, text)) = found else { return Ok(()) };
        if fallback.lost.contains(&phone) {
            self.backends.deliveries.note_lost_sms(&text.number);
        }
        let timeout = Duration::from_millis(until.ms_since(clock::now()));
        let sent = self.backends.deliveries.send(&carriers, &Message::Text(text), timeout).await;
        sent.map(drop).map_err(|error| {
            tracing::warn!(error = chain(&error), "cannot send a passcode by SMS");
            if error.is_unreachable() {
                ContactFailure::Undelivered
            } else {
                ContactFailure::Refused
            }
        })
    }
}

/// Whether nobody answered the calls, or the text did not arrive.
fn has_failed(state: &State, open: &Arc<OpenChallenge>) -> bool {
    match open.asked {
        ChallengeMethod::Call { .. } => all_calls_unanswered(state, open),
        ChallengeMethod::Text { .. } | ChallengeMethod::Reply { .. } => open.lost_text().is_some(),
        ChallengeMethod::App { .. } => false,
    }
}

/// From 10 to 99.
fn random_number() -> Result<u8, Error> {
    Ok(u8::try_from(10 + random_below(90)?).unwrap_or(u8::MAX))
}

/// As many digits as the shortest passcode has.
fn random_passcode() -> Result<Zeroizing<String>, Error> {
    let width = usize::from(DIGITS_MIN);
    Ok(Zeroizing::new(format!("{:0width$}", random_below(10u64.pow(u32::from(DIGITS_MIN)))?)))
}

fn random_below(bound: u64) -> Result<u64, Error> {
    let bytes = random::bytes::<8>().map_err(|error| Error::Challenge(error.into()))?;
    // 2⁶⁴ may not be a multiple of `bound`, so some numbers are a little likelier. The difference
    // is too small to help an attacker.
    Ok(u64::from_be_bytes(bytes) % bound)
}
