//! Which applications must be told that a session has ended (OpenID Connect Back-Channel Logout 1.0).
//!
//! An application keeps a session of its own, which may outlast ours and all its tokens. So the state
//! remembers the sessions that have entered it until something ends them. They then wait here until the
//! leader has delivered the news, so a new leader goes on where the old one stopped.

use std::sync::Arc;

use crate::id::{AccessId, ClientId, UserId};
use crate::limits::USER_CLIENT_SESSIONS_MAX;
use crate::login::access::evidence::Evidence;
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::Timestamp;
use crate::time_correction::Shift;

/// A session of which an application must learn that it has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PendingLogout {
    /// The application.
    pub client: ClientId,
    /// The user.
    pub user: UserId,
    /// See [`WebSession::sid`](super::WebSession::sid).
    pub sid: AccessId,
    /// When it ended.
    pub since: Timestamp,
}

/// A session that has entered an application, and has not ended there.
#[derive(Clone, Copy)]
pub(crate) struct Entered {
    pub(crate) user: UserId,
    pub(crate) client: ClientId,
    pub(crate) sid: AccessId,
}

/// The sessions at applications that have a back-channel logout URI.
#[derive(Clone, Default)]
pub struct Logouts {
    /// The `sid` of each session that has entered an application, the latest last.
    pub(crate) entered: OrdMap<(UserId, ClientId), Arc<[AccessId]>>,
    /// The latest sign-in of each of these, from feature level 5 on.
    pub(crate) evidence: OrdMap<(UserId, ClientId, AccessId), Arc<Evidence>>,
    /// Those that have ended, and when.
    pub(crate) pending: OrdMap<(ClientId, UserId, AccessId), Timestamp>,
}

impl Logouts {
    /// What `client` has not been told yet, by user.
    pub fn pending_at(&self, client: ClientId) -> impl Iterator<Item = PendingLogout> {
        let first = (client, UserId([0; 16]), AccessId([0; 16]));
        let all = self.pending.range(first..);
        all.map(|(&(client, user, sid), &since)| PendingLogout { client, user, sid, since })
            .take_while(move |logout| logout.client == client)
    }

    /// How many logouts wait, at all applications.
    pub fn pending_count(&self) -> usize {
        self.pending.len()
    }

    pub(crate) fn all_entered(&self) -> impl Iterator<Item = Entered> {
        self.entered_from(UserId([0; 16]))
    }

    pub(crate) fn entered_by(&self, user: UserId) -> impl Iterator<Item = Entered> {
        self.entered_from(user).take_while(move |entered| entered.user == user)
    }

    fn entered_from(&self, first: UserId) -> impl Iterator<Item = Entered> {
        let rows = self.entered.range((first, ClientId([0; 16]))..);
        rows.flat_map(|(&(user, client), sids)| {
            sids.iter().map(move |&sid| Entered { user, client, sid })
        })
    }

    pub(crate) fn evidence_of(&self, Entered { user, client, sid }: Entered) -> Option<&Evidence> {
        self.evidence.get(&(user, client, sid)).map(Arc::as_ref)
    }

    /// Notes that the session `sid` has entered `client`. If the user has too many there, the oldest
    /// ends: one that was merely forgotten would escape a block.
    pub(crate) fn enter(
        &mut self,
        entered: Entered,
        evidence: Option<Arc<Evidence>>,
        now: Timestamp,
    ) {
        let Entered { user, client, sid } = entered;
        self.pending.remove(&(client, user, sid));
        if let Some(evidence) = evidence {
            self.evidence.insert((user, client, sid), evidence);
        }
        let earlier = self.entered.get(&(user, client)).into_iter().flat_map(|all| all.iter());
        let sids: Vec<_> = earlier.copied().filter(|it| *it != sid).chain([sid]).collect();
        let (oldest, kept) = sids.split_at(sids.len().saturating_sub(USER_CLIENT_SESSIONS_MAX));
        for &sid in oldest {
            self.pending.insert((client, user, sid), now);
            self.evidence.remove(&(user, client, sid));
        }
        self.entered.insert((user, client), kept.into());
    }

    /// Ends the sessions of `user` that `is_meant` picks by their application and their `sid`.
    pub(crate) fn end_of(
        &mut self,
        user: UserId,
        is_meant: impl Fn(ClientId, AccessId) -> bool,
        now: Timestamp,
    ) {
        let rows = self.entered.range((user, ClientId([0; 16]))..);
        let rows = rows.take_while(|((of, _), _)| *of == user);
        for (client, sids) in rows.map(|(key, sids)| (key.1, sids.clone())).collect::<Vec<_>>() {
            let (ended, kept): (Vec<_>, Vec<_>) =
                sids.iter().copied().partition(|&sid| is_meant(client, sid));
            for sid in ended {
                self.pending.insert((client, user, sid), now);
                self.evidence.remove(&(user, client, sid));
            }
            if kept.is_empty() {
                self.entered.remove(&(user, client));
            } else {
                self.entered.insert((user, client), kept.into());
            }
        }
    }

    /// Forgets `logout`, unless its session has entered and ended again since.
    pub(crate) fn settle(&mut self, logout: PendingLogout) {
        let key = (logout.client, logout.user, logout.sid);
        if self.pending.get(&key) == Some(&logout.since) {
            self.pending.remove(&key);
        }
    }

    /// Forgets all about `client`, which can no longer be told.
    pub(crate) fn forget_client(&mut self, client: ClientId) {
        self.pending_at(client).collect::<Vec<_>>().into_iter().for_each(|it| self.settle(it));
        let there: Vec<_> = self.all_entered().filter(|it| it.client == client).collect();
        for Entered { user, sid, .. } in there {
            self.entered.remove(&(user, client));
            self.evidence.remove(&(user, client, sid));
        }
    }

    /// Corrects times that a clock has stamped while it ran ahead.
    pub(crate) fn correct_time(&mut self, shift: Shift) {
        self.pending = self.pending.iter().map(|(&key, &at)| (key, shift.moment(at))).collect();
        self.evidence = self.evidence.iter().map(|(&key, it)| (key, it.corrected(shift))).collect();
    }
}

impl State {
    /// The sessions at applications that have a back-channel logout URI.
    pub fn logouts(&self) -> &Logouts {
        &self.accesses.logouts
    }
}
