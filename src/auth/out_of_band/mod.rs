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
use watchword_core::login::challenge::open_challenge::{
    ChallengeMethod, LoginMark, OpenChallenge, SmsDigest,
};
use watchword_core::mutant::Mutant;
use watchword_core::settings::Settings;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use crate::factor::credential_split::MethodChoice;
use crate::factor::method_order::Channel;
use crate::out_of_band::method_fallback::{ContactPlan, MethodFallback};
use crate::out_of_band::sms_reply::lost_texts;
use crate::out_of_band::waiting::{WaitEnd, wait_for};
use crate::reply::challenge::{Expected, PendingLogin, PromptKind};
use crate::reply::prompt::{passcode_prompt, prompt, text_prompt};
use crate::retry::pending_login;
use crate::{Error, Logins, Outcome, RelayedReply, Request};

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

impl Logins {
    /// Asks the user, or continues to wait for the answer. `None`: the request must be examined
    /// again.
    pub(crate) async fn ask_out_of_band(
        &self,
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
            lost: self.cluster.look(|state| lost_texts(state, user)),
        };
        let plan = self.plan(&fallback, channel)?;
        let asked = if fallback.has_channel() { plan.asked_first() } else { plan.asked };
        // The entry holds the attributes `reply_attributes` only if it can lead to an accept. If
        // the login shows the user something first, the attributes are kept for the request that
        // continues it.
        let exempts_undelivered =
            request.policy.exemptions.undelivered && request.is_name_authentic(first);
        let is_answered = !asked.tells() || exempts_undelivered;
        let reply =
            self.seal_reply_attributes(request, reply_attributes.as_ref().filter(|_| is_answered))?;
        let finding = Finding::Failed(Reason::Unanswered);
        // A request that polls waits until a text is sent, but not for the end of a call.
        let sees_failure = !request.is_polling || asked.texted().is_some();
        let follow_up = self.follow_up(request, has_token && sees_failure);
        let claim = self.conclusion_of(request, Some(user), challenge, finding, reply);
        let open = StartChallenge {
            id,
            unanswered: LoginClaim { follow_up, ..claim },
            first,
            asked,
            mark: self.login_mark(request, user, Some((asked, choice)), challenge)?,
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
                self.count(&decision);
                return self
                    .outcome_or_fallback(request, prompted_login, has_token, decision)
                    .await
                    .map(Some);
            }
            Applied::Stale => {
                self.catch_up().await?;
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
        match self.waiting.end(&self.cluster, request.id).await? {
            WaitEnd::Decided(decision) => {
                // The node that gets the answer counts only the first bind of a burst.
                if request.bind.is_some() && opened.id != id {
                    self.count(&Decision { repeated: false, ..decision });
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
                    && self.may_be_challenged(request, Some(prompted_login.user)) =>
            {
                self.ask_for_token(request, prompted_login).await
            }
            _ => self.outcome(request, decision, prompted_login.reply_attributes).await,
        }
    }

    /// Opens the challenge. If this entry has opened it, the node also reaches the user. It returns
    /// when a text has been sent, but does not wait for an app or a call.
    async fn open(
        self,
        open: StartChallenge,
        plan: ContactPlan,
        mut fallback: MethodFallback,
    ) -> Result<Applied, ProposeError> {
        let (id, request, asked) = (open.id, open.unanswered.request, open.asked);
        let continues = open.unanswered.challenge.is_some_and(|challenge| challenge.id == id);
        let applied = match self.propose(open.into()).await {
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
        if continues || self.open_challenge(id).is_none() {
            return Ok(applied);
        }
        self.clone().contact_user(fallback, plan, asked).await;
        // The login may have continued with another request since. Then this request is decided.
        let decided = waiting::decision(&self.cluster, request).map(Applied::Concluded);
        Ok(decided.or_else(|| self.opened(id)).unwrap_or(applied))
    }

    pub(crate) fn open_challenge(&self, id: ChallengeId) -> Option<Arc<OpenChallenge>> {
        self.cluster.look(|state| state.open_challenges().get(id).cloned())
    }

    fn opened(&self, id: ChallengeId) -> Option<Applied> {
        self.open_challenge(id).map(|open| Applied::Opened(OpenedChallenge::of(&open)))
    }

    /// Waits for the entry that opens the challenge `id`, because its fate is unknown. A copy of
    /// the request at another node may wait for the user's answer already.
    async fn opened_late(&self, id: ChallengeId) -> Result<Applied, ProposeError> {
        let opened = |state: &State| {
            state.open_challenges().get(id).map(|open| Applied::Opened(OpenedChallenge::of(open)))
        };
        let found = tokio::time::timeout(OPENED_LATE, wait_for(&self.cluster, opened)).await;
        found.ok().flatten().ok_or(ProposeError::OutcomeUnknown)
    }

    /// Asks the user for a token's passcode, because nobody can reach the user.
    async fn ask_for_token(
        &self,
        request: &Request,
        prompted_login: PromptedLogin,
    ) -> Result<Outcome, Error> {
        let PromptedLogin { user, first, challenge, reply_attributes } = prompted_login;
        let (cluster, seconds, prompt) = self.cluster.look(|state| {
            let prompt = passcode_prompt(state, request.asker, state.user(user).map(Arc::as_ref));
            (state.decider_id(), state.settings().challenge_seconds(), prompt)
        });
        // The expiry of an earlier question still counts, because the password was not shown again.
        let until = challenge.map(|before| before.expires);
        let expires = until.unwrap_or_else(|| clock::now().plus_ms(seconds * 1000));
        let challenge = ChallengeRef { id: ChallengeRef::going_on_from(request.id), expires };
        let expected = Expected::Factor { first, prompted: PromptKind::Passcode };
        let login = PendingLogin::new(cluster, user, challenge, expected);
        let login = self.hold_reply_attributes(request, login, reply_attributes).await?;
        request.trace_step(format_args!(
            "second factor: the user is unreachable; prompting for a token passcode"
        ));
        let outcome = self.issue_challenge(request, login, prompt)?;
        self.store_challenge(request, outcome).await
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
                let prompt = self.cluster.look(|state| {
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
                let prompt = self.cluster.look(|state| {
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
        let cluster = self.cluster.look(|state| state.decider_id());
        let challenge = ChallengeRef { id: opened.id, expires: opened.expires };
        let login =
            PendingLogin::new(cluster, user, challenge, Expected::Factor { first, prompted });
        let login = self.hold_reply_attributes(request, login, reply_attributes).await?;
        self.issue_challenge(request, login, prompt)
    }

    /// The digest of a passcode that was texted for the challenge `id`.
    pub(crate) fn text_digest(&self, id: ChallengeId, passcode: &str) -> Result<SmsDigest, Error> {
        self.keys.short_digest("text", &[&id.0, passcode.as_bytes()]).map_err(Error::Challenge)
    }

    /// The mark of a login. Two requests with the same mark belong to one login. The mark depends
    /// on the session that the client describes. If the login shows a number, each request has a
    /// mark of its own: an attacker who begins another login must not see the number that this user
    /// approves. If the request answers a question, or contains something in place of a password,
    /// the mark depends on that instead.
    pub(crate) fn login_mark(
        &self,
        request: &Request,
        user: UserId,
        asked: Option<(ChallengeMethod, Option<MethodChoice>)>,
        answered: Option<ChallengeRef>,
    ) -> Result<LoginMark, Error> {
        let client = request.asker.client().map_or(request.id.0, |client| client.0);
        let shows_number = matches!(asked, Some((ChallengeMethod::App { number: Some(_) }, _)));
        let session = request.session.as_ref().filter(|_| !shows_number);
        let session = session.map_or(&request.id.0[..], |session| &session.place);
        let sent = pending_login::response_bytes(request);
        let session = sent.as_deref().unwrap_or(session);
        let session = answered.as_ref().map_or(session, |question| &question.id.0);
        let choice = match asked {
            Some((_, Some(MethodChoice::Method(method)))) => method.name(),
            Some((_, Some(MethodChoice::Questions) | None)) | None => "",
        };
        let parts = [&client[..], &user.0, session, choice.as_bytes()];
        self.keys.short_digest("login", &parts).map_err(Error::Challenge)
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
