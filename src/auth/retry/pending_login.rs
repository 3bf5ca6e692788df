//! Joins a request to a login that waits for its user already.
//!
//! A NAS that gets no reply sends its request to the next node, or sends a new one. But what the
//! user has shown may work only once: an answer to a directory's question, a password that the
//! login changes, or a passcode that another server checks. So before a node asks a directory, it
//! looks for a login that waits already, and for a question that was asked already.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use smol_str::SmolStr;
use watchword_base::clock;
use watchword_core::client::Source;
use watchword_core::command::HoldReply;
use watchword_core::directory::DirectoryKind;
use watchword_core::format::codec;
use watchword_core::id::{RequestId, UserId};
use watchword_core::login::attempt::Asker;
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::login::challenge::held_reply::HeldReply;
use watchword_core::login::challenge::open_challenge::{ChallengeMethod, LoginMark, OpenChallenge};
use watchword_core::mutant::Mutant;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::name::UserName;
use watchword_keys::Owner;
use zeroize::Zeroizing;

use crate::examine::Examination;
use crate::examine::old_server::old_server_for;
use crate::factor::credential_split::MethodChoice;
use crate::factor::method_order::Channel;
use crate::out_of_band::OutOfBandLogin;
use crate::request::login_context::{LoginContext, recent_decision};
use crate::retry::failure_cache::SLOW;
use crate::retry::{Retries, pending_login};
use crate::{Credential, Error, Outcome, RelayedReply, Request};

/// How long a node usually takes to record the answer of a directory, besides the round trips: it
/// reads afresh and proposes, both by way of the leader.
const COPY_TIMEOUT: Duration = Duration::from_millis(300);
const COPY_TRIPS: u32 = 4;
/// Longest question in bytes. This is more than a packet of the client's protocol can have.
const QUESTION_BYTES_MAX: usize = 8_192;

/// A question with which a request was answered. Copies of the request get the same question.
#[derive(Serialize, Deserialize)]
struct StoredChallenge {
    token: Vec<u8>,
    text: ChallengeText,
}

#[derive(Serialize, Deserialize)]
enum ChallengeText {
    /// This cluster asks.
    Local { prompt: SmolStr, expires: Timestamp },
    /// A directory asks, in its own way.
    Directory(Option<Vec<u8>>),
}

/// Whether a directory must check something that may work only once.
pub(crate) fn is_single_use(state: &State, request: &Request) -> bool {
    if Mutant::ShowAgain.is_active() {
        return false;
    }
    if old_server_for(state, request).is_some() {
        return true;
    }
    let is_sent = matches!(request.credential, Credential::Response { .. });
    request.policy.first_factor.sources().iter().any(|source| match source {
        Source::Local => false,
        Source::Directory(id) => {
            let kind = state.directory(*id).map(|directory| &directory.kind);
            is_sent || matches!(kind, Some(DirectoryKind::Radius(_)))
        }
    })
}

/// What the client has sent in place of a password. It depends on a random challenge, so it is
/// equal in two requests only if they belong to one login. `None`: the user has typed a password,
/// or the same login may come again with another response.
pub(crate) fn response_bytes(request: &Request) -> Option<Vec<u8>> {
    if !matches!(request.credential, Credential::Response { .. }) || request.may_restart {
        return None;
    }
    let token = request.challenge.iter().flat_map(|token| token.iter().copied());
    Some(token.chain(request.relayed.proof()).collect())
}

impl Retries {
    /// The question with which a copy of `request` was answered, if it was kept.
    pub(crate) fn stored_challenge(&self, request: &Request) -> Result<Option<Outcome>, Error> {
        let id = self.stored_challenge_id(request)?;
        // An expired question is asked again, too: the user's answer is then refused as too late.
        // The directory must not be asked, because it would refuse what it has accepted before.
        let held = self.decider.look(|state| Some(state.held_replies().get(id)?.sealed.clone()));
        let Some(sealed) = held else { return Ok(None) };
        let Ok(bytes) = self.keys.open_bytes(Owner::Reply(id), &sealed) else { return Ok(None) };
        let question = codec::decode::<StoredChallenge, QUESTION_BYTES_MAX>(&bytes);
        let StoredChallenge { token, text } = question.map_err(|_| Error::ReplyLost)?;
        request
            .trace_step(format_args!("a duplicate of this request already received a challenge"));
        Ok(Some(match text {
            ChallengeText::Local { prompt, expires } => {
                let seconds = expires.ms_since(clock::now()).div_ceil(1000);
                Outcome::Challenge { token, prompt, seconds }
            }
            ChallengeText::Directory(reply_attributes) => Outcome::DirectoryChallenge {
                token,
                reply_attributes: reply_attributes
                    .map(|reply_attributes| RelayedReply::new(Zeroizing::new(reply_attributes))),
            },
        }))
    }

    /// Whether a directory may have refused only because another node has shown it the same for a
    /// copy of `request`. This waits a moment for that node's record. If there is one, this node
    /// examines the request again.
    pub(crate) async fn copy_was_checked(&self, request: &Request) -> Result<bool, Error> {
        if !self.decider.look(|state| is_single_use(state, request)) {
            return Ok(false);
        }
        let question = self.stored_challenge_id(request)?;
        let is_known = |state: &State| {
            state.held_replies().get(question).is_some()
                || state.open_challenges().of_request(request.id).is_some()
                || recent_decision(state, request.id, clock::now()).is_some()
        };
        let mut changes = self.decider.changes();
        let waits = async {
            while !self.decider.look(is_known) {
                if changes.changed().await.is_err() {
                    return false;
                }
            }
            true
        };
        let timeout = self.decider.timeout(COPY_TIMEOUT, COPY_TRIPS);
        Ok(tokio::time::timeout(timeout, waits).await.unwrap_or(false))
    }

    /// Returns `outcome`. If it is a question, and the user has shown something that may work only
    /// once, the question is also kept for copies of `request`. The many questions of EAP are not
    /// kept: a NAS that changes to another node during EAP begins again.
    pub(crate) async fn store_challenge(
        &self,
        request: &Request,
        outcome: Outcome,
    ) -> Result<Outcome, Error> {
        let is_console = matches!(request.asker, Asker::AdminTest);
        if is_console || !self.decider.look(|state| is_single_use(state, request)) {
            return Ok(outcome);
        }
        let in_seconds = |seconds: u64| clock::now().plus_ms(seconds * 1000);
        let (token, text, expires) = match &outcome {
            Outcome::Challenge { token, prompt, seconds } => {
                let expires = in_seconds(*seconds);
                (token.clone(), ChallengeText::Local { prompt: prompt.clone(), expires }, expires)
            }
            Outcome::DirectoryChallenge { token, reply_attributes }
                if matches!(request.credential, Credential::Typed(_)) =>
            {
                let reply_attributes = reply_attributes
                    .as_ref()
                    .map(|reply_attributes| reply_attributes.as_bytes().to_vec());
                let seconds = self.decider.look(|state| state.settings().challenge_seconds());
                (token.clone(), ChallengeText::Directory(reply_attributes), in_seconds(seconds))
            }
            Outcome::DirectoryChallenge { .. }
            | Outcome::Accept { .. }
            | Outcome::Reject { .. } => {
                return Ok(outcome);
            }
        };
        let id = self.stored_challenge_id(request)?;
        let bytes = codec::encode(&StoredChallenge { token, text }).map(Zeroizing::new);
        let sealed = self.keys.seal(Owner::Reply(id), &bytes.map_err(|_| Error::ReplyLost)?);
        let sealed = sealed.map_err(Error::Reply)?.as_bytes().into();
        self.decider.propose(HoldReply(HeldReply { request: id, expires, sealed }).into()).await?;
        Ok(outcome)
    }

    /// The id under which a question is kept. The request's own id is for the attributes of the
    /// final reply.
    fn stored_challenge_id(&self, request: &Request) -> Result<RequestId, Error> {
        let id = self.keys.short_digest("question", &[&request.id.0]);
        id.map(RequestId).map_err(Error::Challenge)
    }

    /// The user whose login waits already, if `request` belongs to it and has a name that only a
    /// directory knows.
    pub(crate) fn pending_user(&self, request: &Request) -> Result<Option<UserName>, Error> {
        let state = self.decider.state();
        let all = state.open_challenges();
        let mut open = all.of_request(request.id).map(AsRef::as_ref);
        if open.is_none() && response_bytes(request).is_some() {
            for one in all.iter().filter(|one| one.unanswered.asker == request.asker) {
                let Some(user) = one.unanswered.user else { continue };
                if self.login_mark(request, user, None, None)? == one.mark {
                    open = Some(one);
                    break;
                }
            }
        }
        let user = open.and_then(|open| state.user(open.unanswered.user?));
        Ok(user.map(|user| user.name.clone()))
    }

    /// Continues a login that waits for its user already, if the request belongs to it.
    pub(crate) async fn join_pending_login(
        &self,
        context: &LoginContext<'_>,
    ) -> Result<Option<Examination>, Error> {
        let request = context.request;
        let mark = match response_bytes(request) {
            Some(_) => Some(self.login_mark(request, context.id, None, None)?),
            None => None,
        };
        let open = self.decider.look(|state| {
            let all = state.open_challenges();
            let open = all.of_request(request.id).or_else(|| all.of_login(mark.as_ref()?));
            open.filter(|open| open.unanswered.user == Some(context.id)).cloned()
        });
        let Some(open) = open else { return Ok(None) };
        // The user has read the number and pressed Enter: this request waits, and must not show the
        // number again.
        let challenge = open.unanswered.challenge.filter(|challenge| challenge.id == open.id);
        let continues = challenge.is_some();
        // The login may be using another of these ways by now. That does not matter: it continues
        // with that way.
        let channels =
            if continues { vec![Channel::App].into_iter() } else { context.channels(None) };
        if channels.as_slice().is_empty() {
            return Ok(None);
        }
        request.trace_step(format_args!("a prompt is already pending for this user"));
        let (user, first, reply_attributes) =
            (context.id, open.first, self.attributes_of_open(&open).await?);
        let waiting = OutOfBandLogin {
            user,
            first,
            channels,
            choice: None,
            challenge,
            continues,
            reply_attributes,
        };
        Ok(Some(Examination::OutOfBand(waiting)))
    }

    /// Whether the client has given up on `request` during the examination, and has sent another
    /// one, which waits for the user by now. Without this check, the log would take `request` for
    /// the latest one, because its entry comes last. The examination `took` so long, and `log_time`
    /// was the time of the log when the request came.
    pub(crate) fn is_overtaken(
        &self,
        request: &Request,
        login: &OutOfBandLogin,
        (took, log_time): (Duration, Timestamp),
    ) -> Result<bool, Error> {
        if took < SLOW {
            return Ok(false);
        }
        // The mark of a login that shows no number. If logins show numbers, no request replaces
        // another.
        let asked = (ChallengeMethod::App { number: None }, login.choice);
        let mark = self.login_mark(request, login.user, Some(asked), login.challenge)?;
        Ok(self.decider.look(|state| {
            let open = state.open_challenges().of_login(&mark);
            open.is_some_and(|open| {
                open.unanswered.request != request.id && open.received > log_time
            })
        }))
    }

    /// The attributes for the reply when the user has approved a login that waits.
    async fn attributes_of_open(
        &self,
        open: &OpenChallenge,
    ) -> Result<Option<RelayedReply>, Error> {
        let request = open.unanswered.request;
        match &open.unanswered.reply {
            None => self.replies.held_attributes(request).await,
            Some(sealed) => {
                let opened = self.keys.open_bytes(Owner::Reply(request), sealed);
                Ok(Some(RelayedReply::new(opened.map_err(|_| Error::ReplyLost)?)))
            }
        }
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
