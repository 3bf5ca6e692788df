//! Reaches the user of a login that waits: it tries one way after the other.
//!
//! Only the node that opened the challenge does this. The log says which way is in use before the
//! user can answer, so a login waits for one answer at a time.

use std::sync::Arc;
use std::time::Duration;
use std::vec;

use futures::future::BoxFuture;
use watchword_core::Applied;
use watchword_core::command::{Report, Unreached};
use watchword_core::factor::DIGITS_MIN;
use watchword_core::id::{ChallengeId, DeviceId};
use watchword_core::login::attempt::Asker;
use watchword_core::login::open_challenge::{Asked, OpenChallenge};
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::device::{Contact, Phone};
use zeroize::Zeroizing;

use crate::out_of_band::application;
use crate::out_of_band::call::{Calling, was_called_in_vain};
use crate::out_of_band::sms_reply::reports_page;
use crate::out_of_band::waiting::wait_for;
use crate::request_context::Way;
use crate::{Error, Logins};
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_base::random;
use watchword_delivery::{Message, Text};

/// Pause before the node proposes the result of a login again.
const AGAIN_PAUSE: Duration = Duration::from_secs(1);

/// One way in which a user is asked, with details that only the node that reaches the user knows.
pub(crate) struct Plan {
    pub(crate) asked: Asked,
    /// The passcode for the text.
    passcode: Zeroizing<String>,
    /// The address where a provider can report that the text was lost.
    lost: String,
    pub(crate) for_ms: u64,
}

/// A login whose user this node must reach.
pub(crate) struct Reaching {
    pub(crate) id: ChallengeId,
    pub(crate) asker: Asker,
    /// When the client gives up.
    pub(crate) until: Timestamp,
    /// Whether the app asks for a number, which the login can show.
    pub(crate) shows_number: bool,
    /// The ways that are left.
    pub(crate) ways: vec::IntoIter<Way>,
    /// Why the earlier ways failed. A refusal, or a phone that rang, counts for more than a
    /// provider that cannot be reached.
    pub(crate) why: Unreached,
    /// Phones whose latest texts did not arrive.
    pub(crate) lost: Vec<DeviceId>,
}

impl Reaching {
    /// The next way in which the node must reach the user. For a token's passcode it need not.
    fn next_way(&mut self) -> Option<Way> {
        self.ways.next().filter(|way| !matches!(way, Way::Passcode))
    }

    /// Whether there is such a way.
    pub(crate) fn has_way(&self) -> bool {
        self.ways.as_slice().first().is_some_and(|way| !matches!(way, Way::Passcode))
    }
}

impl Plan {
    /// What the log contains until a provider has taken the text.
    pub(crate) fn asked_first(&self) -> Asked {
        match self.asked {
            Asked::Text { phone, passcode, .. } => Asked::Text { phone, passcode, is_due: false },
            asked => asked,
        }
    }
}

impl Logins {
    /// Plans how to ask the user in this way.
    pub(crate) fn plan(&self, reaching: &Reaching, way: Way) -> Result<Plan, Error> {
        let &Reaching { id, shows_number, .. } = reaching;
        let passcode = random_passcode()?;
        let digest = || self.text_digest(id, &passcode);
        let asked = match way {
            Way::Call => Asked::Call { by: self.cluster.instance() },
            Way::Text(phone) => Asked::Text { phone, passcode: digest()?, is_due: true },
            Way::Reply(phone) => Asked::Reply { phone, passcode: digest()? },
            Way::App | Way::Passcode => {
                Asked::App { number: if shows_number { Some(random_number()?) } else { None } }
            }
        };
        let seconds = self.cluster.look(|state| {
            let settings = state.settings();
            match asked {
                Asked::Text { .. } => settings.text_seconds(),
                Asked::Call { .. } => settings.call_seconds(),
                Asked::App { .. } | Asked::Reply { .. } => settings.app_seconds(),
            }
        });
        Ok(Plan { asked, passcode, lost: self.loss_page(id)?, for_ms: seconds * 1000 })
    }

    /// Asks the user by `plan`. If that fails, tries the next way. Meanwhile the log says that the
    /// user is asked by `from`.
    pub(crate) fn reach(
        self,
        mut reaching: Reaching,
        mut plan: Plan,
        mut from: Asked,
    ) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let id = reaching.id;
            loop {
                match plan.asked {
                    Asked::Text { phone, .. } | Asked::Reply { phone, .. } => {
                        // Otherwise the node that gets the last report of an unanswered call would
                        // refuse the login.
                        if matches!(from, Asked::Call { .. }) {
                            let waiting = plan.asked_first();
                            if !self.turn(id, from, waiting, plan.for_ms).await {
                                return;
                            }
                            from = waiting;
                        }
                        match self.text_user(&reaching, phone, &plan).await {
                            Err(why) if reaching.why == Unreached::Undelivered => {
                                reaching.why = why;
                            }
                            Err(_) => {}
                            Ok(()) => {
                                let turned = self.turn(id, from, plan.asked, plan.for_ms).await;
                                let is_last = reaching.ways.as_slice().is_empty();
                                if turned && !plan.asked.tells() && !is_last {
                                    drop(tokio::spawn(self.after_loss(reaching, plan.asked)));
                                }
                                return;
                            }
                        }
                    }
                    asked @ (Asked::App { .. } | Asked::Call { .. }) => {
                        if self.turn(id, from, asked, plan.for_ms).await {
                            drop(match asked {
                                Asked::Call { .. } => {
                                    tokio::spawn(self.call_first(reaching, asked))
                                }
                                _ => tokio::spawn(self.wake_apps(id)),
                            });
                        }
                        return;
                    }
                }
                match self.next_plan(&mut reaching) {
                    Some(next) => plan = next,
                    None => return self.unreached(id, reaching.why).await,
                }
            }
        })
    }

    /// How the user is asked next, if there is another way.
    fn next_plan(&self, reaching: &mut Reaching) -> Option<Plan> {
        let way = reaching.next_way()?;
        self.plan(reaching, way).ok()
    }

    /// Changes the way of the challenge `id` in the log, for `for_ms`. Returns whether the log now
    /// has the way `to`.
    async fn turn(&self, id: ChallengeId, from: Asked, to: Asked, for_ms: u64) -> bool {
        if from == to {
            return true;
        }
        let turned = Report::Turned { from, to, for_ms };
        matches!(self.settle_at_last(id, turned).await, Some(Applied::Opened(_)))
    }

    /// Reports that nobody could reach the user, or that the user has not answered.
    pub(crate) async fn unreached(&self, id: ChallengeId, why: Unreached) {
        self.settle_at_last(id, Report::Unreached(why)).await;
    }

    /// Like [`Logins::answer`], but tries again until it succeeds or the challenge is over. No
    /// other node knows the result. Without it, the log would say that the user has not answered,
    /// although nobody has asked.
    async fn settle_at_last(&self, id: ChallengeId, answer: Report) -> Option<Applied> {
        loop {
            let open = self.open_challenge(id).filter(|open| open.expires > clock::now())?;
            match self.answer(&open, answer).await {
                None => tokio::time::sleep(AGAIN_PAUSE).await,
                applied => return applied,
            }
        }
    }

    /// Calls the user, and tries the next way if nobody is there.
    async fn call_first(self, mut reaching: Reaching, from: Asked) {
        let id = reaching.id;
        match self.call_user(id, reaching.why).await {
            Calling::Over => return,
            Calling::InVain(why) => reaching.why = why,
            // The provider reports to any node how the call ends. That node refuses the login if no
            // other way is tried.
            Calling::Placed => {
                if !reaching.has_way() || !self.fails(id, from).await {
                    return;
                }
                reaching.why = Unreached::Unanswered;
            }
        }
        self.reach_next(reaching, from).await;
    }

    /// Tries the next way if the text does not arrive that the user should answer.
    async fn after_loss(self, mut reaching: Reaching, from: Asked) {
        if self.fails(reaching.id, from).await {
            reaching.why = Unreached::Refused;
            self.reach_next(reaching, from).await;
        }
    }

    async fn reach_next(self, mut reaching: Reaching, from: Asked) {
        match self.next_plan(&mut reaching) {
            Some(plan) => self.reach(reaching, plan, from).await,
            None => self.unreached(reaching.id, reaching.why).await,
        }
    }

    /// Waits until the way `asked` has failed. Returns `false` if the login ends before, or turns
    /// to another way.
    async fn fails(&self, id: ChallengeId, asked: Asked) -> bool {
        let failed = wait_for(&self.cluster, |state| {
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
        reaching: &Reaching,
        phone: DeviceId,
        plan: &Plan,
    ) -> Result<(), Unreached> {
        let &Reaching { id, asker, until, .. } = reaching;
        let found = self.cluster.look(|state| {
            self.reach.deliveries.forget_all_but(state);
            state.open_challenges().get(id)?;
            let device = state.device_for(asker, phone)?;
            let Phone { number, contact, .. } = device.phone()?;
            let settings = state.settings();
            let user = device.user.and_then(|user| state.user(user))?;
            let language = settings.language_of(user);
            let message = match contact {
                Contact::Reply => settings.text_reply_message(language),
                Contact::Text | Contact::Call => settings.text_message(language),
            };
            let text = message.replace("{passcode}", &plan.passcode);
            let text = text.replace("{application}", &application(state, asker));
            let (number, text) = (number.clone(), Zeroizing::new(text));
            let (lost, reports) = (plan.lost.clone(), reports_page(settings));
            Some((state.carriers(Medium::Text), Text { number, text, lost, reports }))
        });
        let Some((carriers, text)) = found else { return Ok(()) };
        if reaching.lost.contains(&phone) {
            self.reach.deliveries.lose_text(&text.number);
        }
        let timeout = Duration::from_millis(until.ms_since(clock::now()));
        let sent = self.reach.deliveries.send(&carriers, &Message::Text(text), timeout).await;
        sent.map(drop).map_err(|error| {
            tracing::warn!(error = chain(&error), "a passcode could not be texted");
            if error.is_unreachable() { Unreached::Undelivered } else { Unreached::Refused }
        })
    }
}

/// Whether nobody answered the calls, or the text did not arrive.
fn has_failed(state: &State, open: &Arc<OpenChallenge>) -> bool {
    match open.asked {
        Asked::Call { .. } => was_called_in_vain(state, open),
        Asked::Text { .. } | Asked::Reply { .. } => open.lost_text().is_some(),
        Asked::App { .. } => false,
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
