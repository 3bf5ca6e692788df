//! What a person has shown in a browser, and for which clients that is enough.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::access::Access;
use crate::client::{Client, ClientPolicy, FirstFactor, SecondFactor, Source};
use crate::factor::Factor;
use crate::id::{AccessId, ClientId, UserId};
use crate::limits::WEB_LIST_MAX;
use crate::login::attempt::{Acceptance, Asker, Attempt, Verdict};
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;

/// The part of a session that only web applications need.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WebSession {
    /// Names the session. Each further sign-in of the same person in this browser replaces the
    /// secret and the [`AccessId`], but keeps this.
    pub sid: AccessId,
    /// The first factor. `None`: only an application has vouched for it, as Entra does.
    pub password: Option<ShownPassword>,
    /// The second factors, the latest first, and one of each kind.
    pub factors: Arc<[ShownFactor]>,
    /// The applications that it has opened, the latest first. Only its user's list of sessions needs them.
    pub entered: Arc<[ClientId]>,
}

/// The first factor of a session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShownPassword {
    /// The sources that were asked, in order.
    pub sources: Arc<[Source]>,
    /// Whether a passkey has replaced the password.
    pub is_passkey: bool,
    /// Number of the attempt.
    pub attempt: u64,
    /// Its time.
    pub time: Timestamp,
}

/// A second factor of a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ShownFactor {
    /// The device, and how it was used.
    pub by: Acceptance,
    /// Its kind.
    pub factor: Factor,
    /// Whether the client demanded a number with each approval in an app.
    pub has_matched_number: bool,
    /// Number of the attempt.
    pub attempt: u64,
    /// Its time.
    pub time: Timestamp,
}

/// What an application is told about a sign-in. It names only what was really shown: a trusted
/// network, a remembered browser or a bypass is no second factor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assurance {
    /// See [`WebSession::sid`].
    pub sid: AccessId,
    /// When the person last showed one of these factors.
    pub time: Timestamp,
    /// Whether Watchword has checked a password.
    pub has_password: bool,
    /// The second factor, or the passkey that has signed in alone.
    pub factor: Option<Factor>,
}

impl WebSession {
    /// The session after the accepted `attempt`, which has this `number`. `before` is the same user's
    /// session in this browser. `None`: the attempt relies on a session, and there is none.
    pub(crate) fn after(
        state: &State,
        (number, attempt): (u64, &Attempt),
        before: Option<&Self>,
        id: AccessId,
    ) -> Option<Self> {
        let (Verdict::Accepted(by), Asker::Client(client)) = (attempt.verdict, attempt.asker)
        else {
            return None;
        };
        let (policy, time) = (&state.client(client)?.policy, attempt.time);
        let kept = |before: &Self| (before.password.clone(), before.factors.clone());
        let (password, earlier) = match &policy.first_factor {
            _ if attempt.is_of_session => kept(before?),
            FirstFactor::None => before.map(kept).unwrap_or_default(),
            // Earlier factors are dropped. Beside a new password, they would look as fresh as that.
            FirstFactor::Sources(_) | FirstFactor::UserSource(_) => {
                let is_passkey = matches!(by, Acceptance::PasskeyAlone(_));
                let sources = asked_sources(state, policy, attempt)?;
                (Some(ShownPassword { sources, is_passkey, attempt: number, time }), Arc::default())
            }
        };
        let has_matched_number = policy.number_matching;
        let shown = state.shown_by(by).map(|device| ShownFactor {
            by,
            factor: device.factor(),
            has_matched_number,
            attempt: number,
            time,
        });
        let others = earlier.iter().filter(|one| Some(one.factor) != shown.map(|it| it.factor));
        let factors = shown.into_iter().chain(others.copied()).collect();
        let entered = before.map(|before| before.entered.clone()).unwrap_or_default();
        Some(Self { sid: before.map_or(id, |before| before.sid), password, factors, entered })
    }

    /// The same session after it has opened `client`. `None`: it had before.
    pub(crate) fn entering(&self, client: ClientId) -> Option<Self> {
        let entered = [client].into_iter().chain(self.entered.iter().copied()).take(WEB_LIST_MAX);
        (!self.entered.contains(&client))
            .then(|| Self { entered: entered.collect(), ..self.clone() })
    }

    /// Whether its first factor counts at `client`. The first source that knows a user decides, so the
    /// client must begin with the same sources.
    pub fn has_password_for(&self, state: &State, user: &User, client: &Client) -> bool {
        client.web().is_some() && self.has_password_under(state, user, &client.policy)
    }

    /// The same for any client that has this `policy`.
    pub(crate) fn has_password_under(
        &self,
        state: &State,
        user: &User,
        policy: &ClientPolicy,
    ) -> bool {
        let sources = policy.first_factor.sources_for(state, user);
        let skips_local = state.rules().knows_password_source && user.password.is_none();
        let deciding = sources.iter().filter(|source| !(skips_local && **source == Source::Local));
        let counts = |shown: &ShownPassword| {
            let is_alike = sources.starts_with(&shown.sources)
                || deciding.clone().take(shown.sources.len()).eq(shown.sources.iter());
            !shown.sources.is_empty() && is_alike && (policy.passkey_alone || !shown.is_passkey)
        };
        self.password.as_ref().is_some_and(counts)
    }

    /// The latest second factor that counts for `user` at `client`, at `now`. That of the attempt
    /// `own` is never too old.
    pub fn factor_for(
        &self,
        state: &State,
        user: UserId,
        (id, client): (ClientId, &Client),
        now: Timestamp,
        own: Option<u64>,
    ) -> Option<&ShownFactor> {
        let (web, policy) = (client.web()?, &client.policy);
        // A client that demands nothing may still learn that a second factor was shown.
        let record = state.user(user)?;
        let demanded = match policy.second_factor_for(record) {
            SecondFactor::None => &SecondFactor::Any,
            demanded => demanded,
        };
        self.factors.iter().find(|shown| {
            let is_recent = own == Some(shown.attempt)
                || web.second_factor_ms.is_none_or(|ms| now.ms_since(shown.time) < ms);
            let lacks_number = policy.number_matching
                && matches!(shown.by, Acceptance::Approved(_))
                && !shown.has_matched_number;
            let held = state.shown_by(shown.by).filter(|device| device.user == Some(user));
            let fits = held.is_some_and(|it| {
                state.unfit(demanded, &policy.passkeys, it, now).is_none()
                    && state.barring_campaign(Asker::Client(id), record, it, now).is_none()
            });
            is_recent && fits && !lacks_number
        })
    }

    /// How the user has last shown a method of this kind.
    pub(crate) fn shown(&self, factor: Factor) -> Option<Acceptance> {
        self.factors.iter().find(|shown| shown.factor == factor).map(|shown| shown.by)
    }

    /// What an application is told if `factor` is the one that counts there.
    pub fn assurance(&self, factor: Option<&ShownFactor>) -> Assurance {
        let times = [self.password.as_ref().map(|it| it.time), factor.map(|it| it.time)];
        Assurance {
            sid: self.sid,
            time: times.into_iter().flatten().max().unwrap_or_default(),
            has_password: self.password.as_ref().is_some_and(|shown| !shown.is_passkey),
            factor: factor.map(|shown| shown.factor),
        }
    }
}

/// The sources that may have decided `attempt` under `policy`, in order. The fewer they are, the more
/// applications take the session.
fn asked_sources(state: &State, policy: &ClientPolicy, attempt: &Attempt) -> Option<Arc<[Source]>> {
    let user = state.user(attempt.user?)?;
    let sources = policy.first_factor.sources_for(state, user);
    if !state.rules().knows_password_source {
        return Some(sources.into());
    }
    let is_passkey = matches!(attempt.verdict, Verdict::Accepted(Acceptance::PasskeyAlone(_)));
    let may_be_local = attempt.has_local_password || (is_passkey && user.password.is_some());
    Some(if may_be_local {
        sources.split_inclusive(|source| *source == Source::Local).next()?.into()
    } else {
        sources.iter().copied().filter(|source| *source != Source::Local).collect()
    })
}

impl State {
    /// The sessions in which `user` is signed in to web applications at `now`.
    pub fn web_sessions(
        &self,
        user: UserId,
        now: Timestamp,
    ) -> impl Iterator<Item = (&Access, &WebSession)> {
        let open =
            self.accesses.sessions_of(user).filter_map(move |id| self.access_in_log(id, now));
        open.filter_map(|access| Some((access.as_ref(), access.web.as_deref()?)))
    }

    /// The one among them with this `sid`.
    pub fn web_session(
        &self,
        user: UserId,
        sid: AccessId,
        now: Timestamp,
    ) -> Option<(&Access, &WebSession)> {
        self.web_sessions(user, now).find(|(_, session)| session.sid == sid)
    }

    /// Whether the users of `asker` sign in at the nodes' own pages, which can ask for a passkey or for
    /// a new password.
    pub fn is_at_pages(&self, asker: Asker) -> bool {
        let is_web = |id| self.client(id).is_some_and(|client| client.web().is_some());
        asker.is_at_own_pages() || matches!(asker, Asker::Client(id) if is_web(id))
    }
}
