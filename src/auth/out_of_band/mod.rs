//! Out-of-band logins: the user answers in an app, by SMS or in a call.
//!
//! First, an entry of the log opens the challenge. The node whose entry has opened it asks the
//! user. Other requests of the login, such as a copy at another node, wait for the same answer.

pub(crate) mod app;
pub(crate) mod app_question;
pub(crate) mod app_token;
pub(crate) mod call;
pub(crate) mod call_dialogue;
mod challenge_result;
mod delivery_host;
mod fork;
pub(crate) mod fraud_mail;
pub(crate) mod letters;
pub(crate) mod method_fallback;
pub(crate) mod provider_callback;
pub(crate) mod push;
pub(crate) mod sms_reply;
pub(crate) mod voice_webhook;
pub(crate) mod waiting;
pub(crate) mod waiting_phones;

use std::sync::Arc;
use std::time::Duration;
use std::vec;

use smol_str::SmolStr;
use tokio::sync::watch;
use watchword_base::{clock, random};
use watchword_cluster::ProposeError;
use watchword_core::Applied;
use watchword_core::client::PORTAL;
use watchword_core::command::{
    ContactFailure, Decision, Finding, FirstProof, LoginClaim, OpenedChallenge, StartChallenge,
};
use watchword_core::history::event::BY_TEST;
use watchword_core::id::{ChallengeId, UserId};
use watchword_core::login::attempt::{Asker, Reason, Verdict};
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::login::challenge::open_challenge::ChallengeMethod;
use watchword_core::mutant::Mutant;
use watchword_core::settings::Settings;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_keys::Keyring;

use crate::factor::credential_split::MethodChoice;
use crate::factor::method_order::Channel;
use crate::limit::write_rate::WriteLimits;
use crate::logins::NodeParts;
use crate::out_of_band::call::Calls;
use crate::out_of_band::method_fallback::{ContactPlan, MethodFallback};
use crate::out_of_band::sms_reply::{SeenReplies, lost_texts};
use crate::out_of_band::waiting::{WaitEnd, WaitingRequests, wait_for};
use crate::out_of_band::waiting_phones::WaitingPhones;
use crate::reply::challenge::{Expected, PendingLogin, PromptKind};
use crate::reply::prompt::{passcode_prompt, prompt, text_prompt};
use crate::retry::Retries;
use crate::{
    Backends, Decider, Error, Factors, Observations, Outcome, RelayedReply, Replies, Request,
};

/// How long the node waits for an entry whose fate is unknown.
const OPENED_LATE: Duration = Duration::from_secs(30);

/// A login that may have to show its user something.
pub(crate) struct PromptedLogin {
    pub(crate) user: UserId,
    pub(crate) first: FirstProof,
    /// The challenge that the request answers.
    pub(crate) challenge: Option<ChallengeRef>,
    /// The attributes for the reply to an accepted user.
    pub(crate) reply_attributes: Option<RelayedReply>,
}

/// A login whose user is asked out of band.
pub(crate) struct OutOfBandLogin {
    pub(crate) user: UserId,
    pub(crate) first: FirstProof,
    /// The ways to ask the user. The node tries the next one if it cannot reach the user in the
    /// first.
    pub(crate) channels: vec::IntoIter<Channel>,
    /// How the user wants to be asked, if the user has typed that.
    pub(crate) choice: Option<MethodChoice>,
    /// The challenge that the request answers.
    pub(crate) challenge: Option<ChallengeRef>,
    /// Whether the login continues with that challenge, which has shown a number. If not, the user
    /// is asked again.
    pub(crate) continues: bool,
    /// The attributes for the reply when the user approves.
    pub(crate) reply_attributes: Option<RelayedReply>,
}

/// Asks users by push notification, SMS and call, and takes their answers.
pub struct Prompts {
    /// The state that these prompts are in.
    pub decider: Decider,
    keys: Arc<Keyring>,
    backends: Backends,
    write_limits: Arc<WriteLimits>,
    factors: Arc<Factors>,
    replies: Arc<Replies>,
    retries: Arc<Retries>,
    observations: Arc<Observations>,
    pub(crate) waiting: Arc<WaitingRequests>,
    waiting_phones: Arc<WaitingPhones>,
    seen_replies: SeenReplies,
    calls: Arc<Calls>,
    /// The prompts on the fork, while this node decides alone.
    fork: watch::Sender<Option<Arc<Prompts>>>,
}

impl Prompts {
    pub(crate) fn new(
        node: &NodeParts,
        decider: &Decider,
        factors: &Arc<Factors>,
        replies: &Arc<Replies>,
        retries: &Arc<Retries>,
        observations: &Arc<Observations>,
    ) -> Self {
        Self {
            decider: decider.clone(),
            keys: node.keys.clone(),
            backends: node.backends.clone(),
            write_limits: node.write_limits.clone(),
            factors: factors.clone(),
            replies: replies.clone(),
            retries: retries.clone(),
            observations: observations.clone(),
            waiting: Arc::default(),
            waiting_phones: Arc::default(),
            seen_replies: SeenReplies::default(),
            calls: node.calls.clone(),
            fork: watch::Sender::default(),
        }
    }

    /// Asks the user, or continues to wait for the answer. `None`: the request must be examined
    /// again.
    pub(crate) async fn ask_out_of_band(
        self: &Arc<Self>,
        request: &Request,
        received: Timestamp,
        login: OutOfBandLogin,
    ) -> Result<Option<Outcome>, Error> {
        let OutOfBandLogin {
            user,
            first,
            mut channels,
            choice,
            challenge,
            continues,
            reply_attributes,
        } = login;
        let Some(channel) = channels.next() else { return Err(Error::UnexpectedResult) };
        let has_token =
            channels.as_slice().iter().any(|channel| matches!(channel, Channel::Passcode));
        let continued = challenge.filter(|_| continues);
        let id = continued.map_or_else(random_id, |challenge| Ok(challenge.id))?;
        let shows_number =
            request.policy.number_matching && !continues && request.takes_challenge();
        let fallback = MethodFallback {
            id,
            asker: request.asker,
            until: received.plus_ms(clock::in_ms(request.timeout)),
            shows_number,
            channels,
            why: ContactFailure::Undelivered,
            lost: self.decider.look(|state| lost_texts(state, user)),
        };
        let plan = self.plan(&fallback, channel)?;
        let asked = if fallback.has_channel() { plan.asked_first() } else { plan.asked };
        // The entry holds the attributes `reply_attributes` only if it can lead to an accept. If
        // the login shows the user something first, the attributes are kept for the request that
        // continues it.
        let exempts_undelivered =
            request.policy.exemptions.undelivered && request.is_name_authentic(first);
        let is_answered = !asked.tells() || exempts_undelivered;
        let reply = self
            .replies
            .seal_reply_attributes(request, reply_attributes.as_ref().filter(|_| is_answered))?;
        let finding = Finding::Failed(Reason::Unanswered);
        // A request that polls waits until a text is sent, but not for the end of a call.
        let sees_failure = !request.is_polling || asked.texted().is_some();
        let follow_up = request.follow_up(has_token && sees_failure);
        let claim = request.conclusion(&self.decider, Some(user), challenge, finding, reply);
        let open = StartChallenge {
            id,
            unanswered: LoginClaim { follow_up, ..claim },
            first,
            asked,
            mark: self.retries.login_mark(request, user, Some((asked, choice)), challenge)?,
            received,
            for_ms: plan.for_ms,
            exempts_undelivered,
            explanation: (!request.text.is_empty()).then(|| request.text.as_str().into()),
        };
        // The client may give up before the entry is applied. The task goes on, and sends the text
        // or makes the call. Otherwise a copy of the request would wait for an answer that never
        // comes.
        let opening = tokio::spawn(self.clone().open(open, plan, fallback));
        let prompted_login = PromptedLogin { user, first, challenge, reply_attributes };
        let opened = match opening.await.map_err(|_| Error::UnexpectedResult)?? {
            Applied::Opened(opened) => opened,
            Applied::Concluded(decision) => {
                self.observations.count(&decision);
                return self
                    .outcome_or_fallback(request, prompted_login, has_token, decision)
                    .await
                    .map(Some);
            }
            Applied::Stale => {
                self.decider.catch_up().await?;
                return Ok(None);
            }
            _ => return Err(Error::UnexpectedResult),
        };
        if opened.asked.tells() && !continues {
            return self.prompt_user(request, prompted_login, opened).await.map(Some);
        }
        request.trace_step(format_args!("second factor: waiting for the user to respond"));
        if request.is_polling {
            return Err(Error::Unanswered);
        }
        if let Some(bind) = &request.bind {
            bind.note_asked();
        }
        match self.waiting.end(&self.decider, request.id).await? {
            WaitEnd::Decided(decision) => {
                // The node that gets the answer counts only the first bind of a burst.
                if request.bind.is_some() && opened.id != id {
                    self.observations.count(&Decision { repeated: false, ..decision });
                }
                self.outcome_or_fallback(request, prompted_login, has_token, decision).await
            }
            WaitEnd::Turned(opened) => self.prompt_user(request, prompted_login, opened).await,
            WaitEnd::Approved => return Ok(None),
        }
        .map(Some)
    }

    /// The outcome of a login that was decided while its request waited. A user who could not be
    /// reached is asked for a token's passcode, if there is a token.
    async fn outcome_or_fallback(
        &self,
        request: &Request,
        prompted_login: PromptedLogin,
        has_token: bool,
        decision: Decision,
    ) -> Result<Outcome, Error> {
        match decision.verdict {
            // The failure may have locked the user. Then the answer must not depend on the
            // password.
            Verdict::Refused(reason)
                if has_token
                    && reason.is_unreached()
                    && self.replies.may_be_challenged(request, Some(prompted_login.user)) =>
            {
                self.ask_for_token(request, prompted_login).await
            }
            _ => self.replies.outcome(request, decision, prompted_login.reply_attributes).await,
        }
    }

    /// Opens the challenge. If this entry has opened it, the node also reaches the user. It returns
    /// when a text has been sent, but does not wait for an app or a call.
    async fn open(
        self: Arc<Self>,
        open: StartChallenge,
        plan: ContactPlan,
        mut fallback: MethodFallback,
    ) -> Result<Applied, ProposeError> {
        let (id, request, asked) = (open.id, open.unanswered.request, open.asked);
        let continues = open.unanswered.challenge.is_some_and(|challenge| challenge.id == id);
        let applied = match self.decider.propose(open.into()).await {
            Err(ProposeError::OutcomeUnknown) => self.opened_late(id).await?,
            applied => applied?,
        };
        if let Applied::Opened(opened) = &applied
            && Mutant::AskAgain.is_active()
        {
            fallback.id = opened.id;
        }
        // The state says whether this entry has opened the challenge. The result does not: it may
        // belong to a second proposal, if the fate of the first was unknown, and the login may have
        // continued with another request since.
        let id = fallback.id;
        if continues || self.decider.open_challenge(id).is_none() {
            return Ok(applied);
        }
        self.clone().contact_user(fallback, plan, asked).await;
        // The login may have continued with another request since. Then this request is decided.
        let decided = waiting::decision(&self.decider, request).map(Applied::Concluded);
        Ok(decided.or_else(|| self.opened(id)).unwrap_or(applied))
    }

    fn opened(&self, id: ChallengeId) -> Option<Applied> {
        self.decider.open_challenge(id).map(|open| Applied::Opened(OpenedChallenge::of(&open)))
    }

    /// Waits for the entry that opens the challenge `id`, because its fate is unknown. A copy of
    /// the request at another node may wait for the user's answer already.
    async fn opened_late(&self, id: ChallengeId) -> Result<Applied, ProposeError> {
        let opened = |state: &State| {
            state.open_challenges().get(id).map(|open| Applied::Opened(OpenedChallenge::of(open)))
        };
        let found = tokio::time::timeout(OPENED_LATE, wait_for(&self.decider, opened)).await;
        found.ok().flatten().ok_or(ProposeError::OutcomeUnknown)
    }

    /// Asks the user for a token's passcode, because nobody can reach the user.
    async fn ask_for_token(
        &self,
        request: &Request,
        prompted_login: PromptedLogin,
    ) -> Result<Outcome, Error> {
        let PromptedLogin { user, first, challenge, reply_attributes } = prompted_login;
        let (cluster, seconds, prompt) = self.decider.look(|state| {
            let prompt = passcode_prompt(state, request.asker, state.user(user).map(Arc::as_ref));
            (state.decider_id(), state.settings().challenge_seconds(), prompt)
        });
        // The expiry of an earlier question still counts, because the password was not shown again.
        let until = challenge.map(|before| before.expires);
        let expires = until.unwrap_or_else(|| clock::now().plus_ms(seconds * 1000));
        let challenge = ChallengeRef { id: ChallengeRef::going_on_from(request.id), expires };
        let expected = Expected::Factor { first, prompted: PromptKind::Passcode };
        let login = PendingLogin::new(cluster, user, challenge, expected);
        let login = self.replies.hold_reply_attributes(request, login, reply_attributes).await?;
        request.trace_step(format_args!(
            "second factor: the user is unreachable; prompting for a token passcode"
        ));
        let outcome = self.replies.issue_challenge(request, login, prompt)?;
        self.retries.store_challenge(request, outcome).await
    }

    /// Answers with a challenge that tells the user what to do. The login continues when the user
    /// has typed a passcode, or only pressed Enter.
    pub(crate) async fn prompt_user(
        &self,
        request: &Request,
        prompted_login: PromptedLogin,
        opened: OpenedChallenge,
    ) -> Result<Outcome, Error> {
        let PromptedLogin { user, first, reply_attributes, .. } = prompted_login;
        let (prompted, prompt) = match opened.asked {
            ChallengeMethod::Text { phone, .. } => {
                request.trace_step(format_args!("second factor: sending a passcode by SMS"));
                let prompt = self.decider.look(|state| {
                    let user = state.user(user).map(Arc::as_ref);
                    text_prompt(state, request.asker, user, phone)
                });
                (PromptKind::Text, prompt)
            }
            ChallengeMethod::App { number } => {
                let number = number.unwrap_or_default();
                request.trace_step(format_args!(
                    "second factor: number matching; enter {number} in the app"
                ));
                let prompt = self.decider.look(|state| {
                    let user = state.user(user).map(Arc::as_ref);
                    let number = [("{number}", &*number.to_string())];
                    prompt(state, request.asker, user, Settings::prompt_app, &number)
                });
                (PromptKind::Number, prompt)
            }
            ChallengeMethod::Call { .. } | ChallengeMethod::Reply { .. } => {
                return Err(Error::UnexpectedResult);
            }
        };
        let cluster = self.decider.look(|state| state.decider_id());
        let challenge = ChallengeRef { id: opened.id, expires: opened.expires };
        let login =
            PendingLogin::new(cluster, user, challenge, Expected::Factor { first, prompted });
        let login = self.replies.hold_reply_attributes(request, login, reply_attributes).await?;
        self.replies.issue_challenge(request, login, prompt)
    }
}

/// The name of what a user logs in to, as the user knows it.
pub(crate) fn application(state: &State, asker: Asker) -> SmolStr {
    let Some(id) = asker.client() else { return BY_TEST.into() };
    state.client(id).map_or_else(SmolStr::default, |client| {
        let application: &Arc<str> = &client.policy.application;
        match application.is_empty() {
            true if id == PORTAL => (&*state.settings().portal_name()).into(),
            true => (&*client.name).into(),
            false => (&**application).into(),
        }
    })
}

fn random_id() -> Result<ChallengeId, Error> {
    random::bytes().map(ChallengeId).map_err(|error| Error::Challenge(error.into()))
}
