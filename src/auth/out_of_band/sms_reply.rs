//! Reports of SMS providers: a user has replied, or an SMS did not arrive.
//!
//! To approve a login, the user sends back the passcode from the text, with the PIN after it if the
//! user has one. The sender of an answer can be forged, but only a person who has got the text
//! knows the passcode.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use aws_lc_rs::constant_time::verify_slices_are_equal;
use data_encoding::HEXLOWER;
use tokio_util::sync::CancellationToken;
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_cluster::ProposeError;
use watchword_core::command::{AnswerChallenge, ChallengeReport, ContactFailure};
use watchword_core::factor::DIGITS_MIN;
use watchword_core::id::{ChallengeId, DeviceId, UserId};
use watchword_core::login::challenge::open_challenge::{
    Approval, ChallengeMethod, OpenChallenge, SmsDigest,
};
use watchword_core::provider::Medium;
use watchword_core::settings::Settings;
use watchword_core::state::State;
use watchword_delivery::{SmsEvent, SmsReport};
use watchword_keys::KeyError;

use crate::{APP_PAGE, AppError, Error, Prompts, ProviderCallback};

/// Pause between two looks for logins that wait for a text.
const LISTEN_INTERVAL: Duration = Duration::from_secs(2);

/// How many answers are remembered.
const SEEN_REPLIES_MAX: usize = 1_024;

/// The latest answers that were processed, as keyed digests. Providers deliver some answers twice.
/// The second one must not count as a wrong answer to another login.
#[derive(Default)]
pub(crate) struct SeenReplies(Mutex<VecDeque<[u8; 16]>>);

impl SeenReplies {
    /// Remembers an answer. Returns whether it is new.
    fn remember(&self, answer: [u8; 16]) -> bool {
        let mut latest = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let is_new = !latest.contains(&answer);
        if is_new {
            latest.push_back(answer);
            if latest.len() > SEEN_REPLIES_MAX {
                latest.pop_front();
            }
        }
        is_new
    }

    fn forget(&self, answer: [u8; 16]) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).retain(|one| *one != answer);
    }
}

/// A login whose user was texted.
struct SmsLogin {
    open: Arc<OpenChallenge>,
    user: UserId,
    phone: DeviceId,
}

impl Prompts {
    /// Processes providers' reports about texts, until `stop`.
    #[compiled_here]
    pub async fn process_sms_reports(self: Arc<Self>, stop: CancellationToken) {
        let Some(mut news) = self.backends.deliveries.sms_reports() else { return };
        let mut look = tokio::time::interval(LISTEN_INTERVAL);
        loop {
            let one = self.clone();
            let next = tokio::select! {
                () = stop.cancelled() => return,
                _ = look.tick() => {
                    tokio::spawn(one.listen());
                    continue;
                }
                next = news.recv() => next,
            };
            let Some(next) = next else { return };
            tokio::spawn(async move {
                if let Err(error) = one.process_report(&next).await {
                    tracing::warn!(error = chain(&error), "cannot process an SMS report");
                }
            });
        }
    }

    /// The node that has sent a text gets the answer, but it may have ended since. So the leader
    /// listens for answers, too.
    async fn listen(self: Arc<Self>) {
        if !self.decider.leads() {
            return;
        }
        let carriers = self.decider.look(|state| {
            let is_texted =
                |open: &OpenChallenge| matches!(open.asked, ChallengeMethod::Reply { .. });
            state.open_challenges().iter().any(is_texted).then(|| state.carriers(Medium::Text))
        });
        self.backends.deliveries.listen(&carriers.unwrap_or_default()).await;
    }

    /// Processes a report about a text that a provider sends by HTTP, as Twilio does.
    ///
    /// # Errors
    /// When no provider has signed the report, or it cannot be processed.
    #[compiled_here]
    pub async fn process_sms_callback(
        &self,
        callback: &ProviderCallback<'_>,
    ) -> Result<(), AppError> {
        self.verify_callback(Medium::Text, callback)?;
        let field = |name| callback.field(name).unwrap_or_default();
        let report = match callback.field("MessageStatus") {
            None => SmsReport::answered(field("From"), field("Body")),
            Some("failed" | "undelivered") => Some(SmsReport::lost(field("To"))),
            Some(_) => None,
        };
        let Some(report) = report else { return Ok(()) };
        let considered = self.process_report(&report).await;
        considered.map_err(|error| AppError::Internal(Box::new(error)))
    }

    /// The address at which a provider can report that the text of `login` did not arrive. Only the
    /// provider of that text gets it. Empty if the settings contain no address of the nodes.
    pub(crate) fn loss_report_url(&self, login: ChallengeId) -> Result<String, Error> {
        let url = self.decider.look(|state| state.settings().app_url());
        if url.is_empty() {
            return Ok(String::new());
        }
        let proof = HEXLOWER.encode(&self.loss_proof(login).map_err(Error::Challenge)?);
        Ok(format!("{}{APP_PAGE}v1/text/{login}/{proof}", url.trim_end_matches('/')))
    }

    fn loss_proof(&self, login: ChallengeId) -> Result<[u8; 16], KeyError> {
        self.keys.short_digest("lost text", &[&login.0])
    }

    /// Processes the report that the text of `login` did not arrive. `proof` shows that the sender
    /// knows the address for this report.
    ///
    /// # Errors
    /// When `proof` is wrong, or the report cannot be processed.
    #[compiled_here]
    pub async fn note_lost_sms(
        self: &Arc<Self>,
        login: ChallengeId,
        proof: &str,
    ) -> Result<(), AppError> {
        let proof = HEXLOWER.decode(proof.as_bytes()).map_err(|_| AppError::Unknown)?;
        verify_slices_are_equal(&self.loss_proof(login)?, &proof).map_err(|_| AppError::Unknown)?;
        let side = self.for_challenge(login);
        let open = side.decider.find(|state| state.open_challenges().get(login).cloned()).await?;
        // A provider may send the report again and again.
        if let Some(open) = open.filter(|open| open.missed.is_empty()) {
            side.report_lost(&open).await?;
        }
        Ok(())
    }

    /// Notes that the text of a login did not arrive.
    async fn report_lost(&self, open: &OpenChallenge) -> Result<(), ProposeError> {
        let number = self.decider.look(|state| {
            let phone = state.device_for(open.unanswered.asker, open.asked.texted()?)?;
            Some(phone.phone()?.number.clone())
        });
        if let Some(number) = number {
            self.backends.deliveries.note_lost_sms(&number);
        }
        self.answer_challenge(open, ChallengeReport::Unreached(ContactFailure::TextLost))
            .await
            .map(drop)
    }

    async fn process_report(&self, news: &SmsReport) -> Result<(), Error> {
        // A fork asks for no replies, but its texts can get lost.
        if let Some(alone) = self.alone().filter(|_| matches!(news.event, SmsEvent::Lost)) {
            let texted = alone.decider.look(|state| texted(state, news));
            if !texted.is_empty() {
                return alone.report_oldest_lost(&texted).await;
            }
        }
        // A report comes only once, and perhaps to a node that does not know the login yet.
        self.decider.catch_up().await?;
        let texted = self.decider.look(|state| texted(state, news));
        let digits = match &news.event {
            SmsEvent::Answered(digits) => digits,
            SmsEvent::Lost => return self.report_oldest_lost(&texted).await,
        };
        let parts = [news.number.as_bytes(), digits.as_bytes()];
        let answer = self.keys.short_digest("answer", &parts).map_err(Error::Challenge)?;
        if !self.seen_replies.remember(answer) {
            return Ok(());
        }
        // If the answer could not be checked, it may come again.
        self.take_answer(texted, digits, answer)
            .await
            .inspect_err(|_| self.seen_replies.forget(answer))
    }

    /// Processes the report that a text to this number did not arrive. It is for the login that has
    /// waited longest and has no such report yet.
    async fn report_oldest_lost(&self, texted: &[SmsLogin]) -> Result<(), Error> {
        if let Some(one) = texted.iter().find(|one| one.open.missed.is_empty()) {
            self.report_lost(&one.open).await?;
        }
        Ok(())
    }

    /// Proposes the answer that a user has sent by text. One text counts once, even if several
    /// nodes get it.
    async fn answer_by_text(
        &self,
        open: &OpenChallenge,
        text: SmsDigest,
        answer: ChallengeReport,
    ) -> Result<(), Error> {
        let challenge = open.id;
        let sms = Some(text);
        let command = AnswerChallenge { challenge, answer, sms }.into();
        self.propose_answer(open, answer, command).await?;
        Ok(())
    }

    async fn take_answer(
        &self,
        texted: Vec<SmsLogin>,
        digits: &str,
        text: SmsDigest,
    ) -> Result<(), Error> {
        let (passcode, pin) =
            digits.split_at_checked(usize::from(DIGITS_MIN)).unwrap_or((digits, ""));
        // A user who has got the text does not need so many answers.
        if texted.first().is_some_and(|one| self.write_limits.admit_pin_check(one.phone).is_err()) {
            return Ok(());
        }
        let mut latest = None;
        let is_awaited = |one: &SmsLogin| matches!(one.open.asked, ChallengeMethod::Reply { .. });
        for one in texted.into_iter().filter(is_awaited) {
            if self.factors.compare_text(one.open.id, passcode)?.1 {
                latest = Some(one);
                continue;
            }
            let held = self.decider.look(|state| state.user(one.user)?.pin.as_deref().cloned());
            let pin = match held {
                None => None,
                Some(held) => {
                    let typed = Some(pin.as_bytes().to_vec().into());
                    if !self.factors.is_pin(one.user, &held, typed).await? {
                        self.answer_by_text(&one.open, text, ChallengeReport::WrongPin(one.phone))
                            .await?;
                        return Ok(());
                    }
                    Some(held.revision)
                }
            };
            let approval = Approval { device: one.phone, pin };
            self.answer_by_text(&one.open, text, ChallengeReport::Approved(approval)).await?;
            return Ok(());
        }
        // Counts as a wrong PIN, so that an attacker cannot guess for long.
        if let Some(one) = latest {
            self.answer_by_text(&one.open, text, ChallengeReport::WrongPin(one.phone)).await?;
        }
        Ok(())
    }
}

/// The address to which providers that sign their reports send them; see
/// [`Prompts::process_sms_callback`]. Empty if the settings contain no address of the nodes.
pub(crate) fn report_url(settings: &Settings) -> String {
    let url = settings.app_url();
    match url.is_empty() {
        true => String::new(),
        false => format!("{}{APP_PAGE}v1/text", url.trim_end_matches('/')),
    }
}

/// The phones of `user` whose texts did not arrive, for logins that still wait.
pub(crate) fn lost_texts(state: &State, user: UserId) -> Vec<DeviceId> {
    state.open_challenges().asking(user).filter_map(|open| open.lost_text()).collect()
}

/// The waiting logins whose users got a text at the number in `news`, the oldest first.
fn texted(state: &State, news: &SmsReport) -> Vec<SmsLogin> {
    let waiting = state.open_challenges().iter().filter_map(|open| {
        let phone = open.asked.texted()?;
        let device = state.device_for(open.unanswered.asker, phone)?;
        let is_its = news.is_about(&device.phone()?.number);
        let (user, open) = (open.unanswered.user?, state.open_challenges().get(open.id)?.clone());
        is_its.then_some(SmsLogin { open, user, phone })
    });
    let mut waiting: Vec<_> = waiting.collect();
    waiting.sort_by_key(|one| one.open.opened);
    waiting
}
