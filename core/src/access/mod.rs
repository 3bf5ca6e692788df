//! Who may ask the nodes over HTTPS: programs that have a key, and people who have signed in.
//!
//! Both show a random secret with each request. The nodes know only its digest. A key and a session
//! cost one entry each, and nothing for each request. `apply` refuses a change by somebody whose key
//! or session has ended.

pub mod actor;
mod console_address;
pub(crate) mod idempotency;
pub mod key_owner;
pub mod lapse;
mod own_factor;
pub(crate) mod owner;
mod owner_level_four;
pub mod permission;
pub mod receipt;
pub mod revocation;
pub mod role;

use std::sync::Arc;

use crate::access::key_owner::KeyOwner;
use crate::access::permission::Permission;
use crate::client::{CONSOLE, PORTAL};
use crate::id::{AccessId, ClientId, UserId};
use crate::limits::{DECISION_MS, SESSIONS_MAX, WEB_SESSIONS_MAX};
use crate::login::access::evidence::Evidence;
use crate::login::browser::Browser;
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::Timestamp;
use crate::time_correction::Shift;
use crate::user::strength::EnrolledBy;
use crate::web::{ClientSessions, Logouts, WebSession};

const IDLE_MINUTES: &str = "console.idle_minutes";

/// A key or a session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Access {
    /// SHA-256 of the secret. The secret is random and long, so it needs no slow hash.
    pub digest: [u8; 32],
    /// Who has it.
    pub holder: Holder,
    /// For a key, a name for people. For a session, the address from which the person signed in.
    pub label: Arc<str>,
    /// The browser in which the person signed in.
    pub browser: Browser,
    /// When it began.
    pub since: Timestamp,
    /// When it ends; `None` for a key without an end.
    pub until: Option<Timestamp>,
    /// When it was used last: a key to a day, a console session with an idle timeout to a minute.
    pub used: Option<Timestamp>,
    /// When the person last showed a second factor in the session.
    pub shown: Option<Timestamp>,
    /// What a session for web applications has shown. Such a session opens nothing else.
    pub web: Option<Arc<WebSession>>,
    /// What a session does not allow, whatever its user's roles, until the user shows an own factor.
    pub withheld: Arc<[Permission]>,
    /// What the person has last signed in or stepped up with. `None`: nothing that vouches for a new method.
    pub voucher: Option<EnrolledBy>,
    /// The sign-in that has opened a console or portal session, from feature level 5 on.
    pub evidence: Option<Arc<Evidence>>,
}

/// Who has a key or a session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Holder {
    /// A program, which has a key.
    Application {
        /// The client that it is.
        client: ClientId,
        /// What the key allows, sorted.
        permissions: Arc<[Permission]>,
        /// The groups whose users it covers. Empty: it covers everybody.
        groups: Arc<[Arc<str>]>,
    },
    /// Somebody who has signed in.
    Person {
        /// The person.
        user: UserId,
        /// Number of the attempt by which the person was let in.
        attempt: u64,
        /// The client at which that was: the portal, the console or a web application.
        client: ClientId,
    },
}

impl Access {
    /// Whether it counts at `now`.
    pub fn is_open(&self, now: Timestamp) -> bool {
        self.until.is_none_or(|until| until > now)
    }

    /// Whether it is the API key of a backup mirror.
    pub fn is_mirror(&self) -> bool {
        let Holder::Application { permissions, .. } = &self.holder else { return false };
        **permissions == [Permission::MirrorBackups]
    }

    /// The person whose session it is.
    pub fn person(&self) -> Option<UserId> {
        match self.holder {
            Holder::Person { user, .. } => Some(user),
            Holder::Application { .. } => None,
        }
    }
}

/// All keys and sessions.
#[derive(Clone, Default)]
pub struct Accesses {
    by_id: OrdMap<AccessId, Arc<Access>>,
    sessions: OrdMap<(UserId, AccessId), ()>,
    /// The sessions of the portal and the console, by their ends.
    by_end: OrdMap<(Timestamp, AccessId), ()>,
    /// The same for web applications. They are many, and must not push an administrator out.
    web_by_end: OrdMap<(Timestamp, AccessId), ()>,
    /// What web applications have got from sessions. It is here, so that it ends with them.
    pub(crate) at_clients: ClientSessions,
    /// The applications that must be told when a session ends.
    pub(crate) logouts: Logouts,
    /// The keys that have an owner.
    pub(crate) owners: OrdMap<AccessId, KeyOwner>,
    /// The users whose grants are judged at the end of the current entry. It is empty between entries.
    pub(crate) deferred: Vec<UserId>,
}

impl Accesses {
    /// The key or session with this id.
    pub fn get(&self, id: AccessId) -> Option<&Arc<Access>> {
        self.by_id.get(&id)
    }

    /// All of them, by id.
    pub fn iter(&self) -> impl Iterator<Item = (AccessId, &Access)> {
        self.by_id.iter().map(|(id, access)| (*id, access.as_ref()))
    }

    /// How many keys there are.
    pub(crate) fn keys(&self) -> usize {
        self.by_id.len() - self.sessions.len()
    }

    /// The groups that a key covers, to change them.
    pub(crate) fn key_groups_mut(&mut self, id: AccessId) -> Option<&mut Arc<[Arc<str>]>> {
        match &mut Arc::make_mut(self.by_id.get_mut(&id)?).holder {
            Holder::Application { groups, .. } => Some(groups),
            Holder::Person { .. } => None,
        }
    }

    /// The sessions of `user`.
    pub fn sessions_of(&self, user: UserId) -> impl Iterator<Item = AccessId> {
        let all = self.sessions.range((user, AccessId([0; 16]))..);
        all.take_while(move |((whose, _), ())| *whose == user).map(|(&(_, id), ())| id)
    }

    /// Adds a key or session, and drops old sessions.
    pub(crate) fn open(&mut self, id: AccessId, access: Access, now: Timestamp) {
        self.insert(id, access.into());
        self.forget_old(now);
    }

    /// Drops the sessions that ended a while before `now`; if there are still too many, also the one
    /// that ends first.
    pub(crate) fn forget_old(&mut self, now: Timestamp) {
        for (is_web, most) in [(false, SESSIONS_MAX), (true, WEB_SESSIONS_MAX)] {
            while let Some(&(end, first)) = self.ends(is_web).get_min().map(|(key, ())| key) {
                if end.plus_ms(DECISION_MS) > now && self.ends(is_web).len() <= most {
                    break;
                }
                self.remove(first);
            }
        }
        self.at_clients.forget_expired(now);
    }

    fn ends(&mut self, is_web: bool) -> &mut OrdMap<(Timestamp, AccessId), ()> {
        if is_web { &mut self.web_by_end } else { &mut self.by_end }
    }

    fn insert(&mut self, id: AccessId, access: Arc<Access>) {
        self.remove(id);
        if let Some(user) = access.person() {
            self.sessions.insert((user, id), ());
            self.ends(access.web.is_some()).insert((access.until.unwrap_or_default(), id), ());
        }
        self.by_id.insert(id, access);
    }

    /// Ends a key or session, and what web applications have got for its time. Says whether there was one.
    pub(crate) fn end(&mut self, id: AccessId, now: Timestamp) -> bool {
        let open = self.get(id).filter(|access| access.is_open(now));
        if let Some((user, sid)) = open.and_then(|it| Some((it.person()?, it.web.as_ref()?.sid))) {
            self.at_clients.end_of(user, |one| one.assurance.sid == sid && !one.is_offline);
            self.logouts.end_of(user, |_, entered| entered == sid, now);
        }
        if let Some(portal) = self.portal_session_of(id) {
            self.end_secret(portal, now);
        }
        self.end_secret(id, now)
    }

    /// The portal session that the session `id` has opened. Only those two share an attempt.
    pub(crate) fn portal_session_of(&self, id: AccessId) -> Option<AccessId> {
        let Holder::Person { user, attempt, client } = self.get(id)?.holder else { return None };
        if client == PORTAL {
            return None;
        }
        let holder = Holder::Person { user, attempt, client: PORTAL };
        self.sessions_of(user).find(|&other| self.get(other).is_some_and(|it| it.holder == holder))
    }

    /// Ends only the key or session itself. An ended session stays for as long as its login could open
    /// another one.
    pub(crate) fn end_secret(&mut self, id: AccessId, now: Timestamp) -> bool {
        match self.by_id.get(&id).cloned() {
            Some(access) if access.person().is_some() => {
                let is_open = access.is_open(now);
                if is_open {
                    self.insert(id, Access { until: Some(now), ..Access::clone(&access) }.into());
                }
                is_open
            }
            Some(_) => self.remove(id).is_some(),
            None => false,
        }
    }

    /// Removes a key or session, as if there had been none.
    pub(crate) fn remove(&mut self, id: AccessId) -> Option<Arc<Access>> {
        let access = self.by_id.remove(&id)?;
        if let Some(user) = access.person() {
            self.sessions.remove(&(user, id));
            self.ends(access.web.is_some()).remove(&(access.until.unwrap_or_default(), id));
        } else {
            self.owners.remove(&id);
        }
        Some(access)
    }

    /// Ends all sessions of `user`.
    pub(crate) fn end_all_of(&mut self, user: UserId, now: Timestamp) {
        self.end_others_of(user, None, now);
    }

    /// Ends the sessions of `user` but one, and all tokens that web applications have for the user.
    pub(crate) fn end_others_of(&mut self, user: UserId, but: Option<AccessId>, now: Timestamp) {
        let others: Vec<_> = self.sessions_of(user).filter(|id| Some(*id) != but).collect();
        for id in others {
            self.end_secret(id, now);
        }
        self.leave_applications(user, now);
    }

    /// Ends the web sessions of `user` but one, and all tokens that web applications have for the user.
    pub(crate) fn end_web_of(&mut self, user: UserId, but: Option<AccessId>, now: Timestamp) {
        let is_web = |id: &AccessId| {
            Some(*id) != but && self.get(*id).is_some_and(|access| access.web.is_some())
        };
        for id in self.sessions_of(user).filter(is_web).collect::<Vec<_>>() {
            self.end_secret(id, now);
        }
        self.leave_applications(user, now);
    }

    fn leave_applications(&mut self, user: UserId, now: Timestamp) {
        self.at_clients.end_of(user, |_| true);
        self.logouts.end_of(user, |_, _| true, now);
    }

    /// Ends the sessions of everybody.
    pub(crate) fn end_all_sessions(&mut self) {
        let all: Vec<_> = self.sessions.iter().map(|(&(_, id), ())| id).collect();
        all.into_iter().for_each(|id| drop(self.remove(id)));
        self.at_clients = ClientSessions::default();
    }

    /// The keys of `client`. This reads all sessions, too.
    pub fn keys_of(&self, client: ClientId) -> impl Iterator<Item = AccessId> {
        let own = self.iter().filter(move |(_, access)| {
            matches!(access.holder, Holder::Application { client: holder, .. } if holder == client)
        });
        own.map(|(id, _)| id)
    }

    /// Ends all keys of `client`.
    pub(crate) fn end_keys_of(&mut self, client: ClientId) {
        let all: Vec<_> = self.keys_of(client).collect();
        all.into_iter().for_each(|id| drop(self.remove(id)));
    }

    /// Records that it was used at `now`.
    pub(crate) fn note_use(&mut self, id: AccessId, now: Timestamp) {
        if let Some(access) = self.by_id.get_mut(&id) {
            Arc::make_mut(access).used = Some(now);
        }
    }

    /// Records that the person has shown a second factor at `now`.
    pub(crate) fn note_shown(&mut self, id: AccessId, now: Timestamp) {
        if let Some(access) = self.by_id.get_mut(&id) {
            Arc::make_mut(access).shown = Some(now);
        }
    }

    /// Records what the person has stepped up with.
    pub(crate) fn note_voucher(&mut self, id: AccessId, voucher: Option<EnrolledBy>) {
        if let Some(access) = self.by_id.get_mut(&id) {
            Arc::make_mut(access).voucher = voucher;
        }
    }

    /// Records that the person has shown an own factor.
    pub(crate) fn withhold_nothing(&mut self, id: AccessId) {
        if let Some(access) = self.by_id.get_mut(&id) {
            Arc::make_mut(access).withheld = Arc::default();
        }
    }

    /// Notes that the session `sid` of `user` has opened the web application `client`.
    pub(crate) fn note_entered(&mut self, user: UserId, sid: AccessId, client: ClientId) {
        let changed = self.sessions_of(user).filter_map(|id| {
            let session = self.get(id)?.web.as_ref().filter(|session| session.sid == sid)?;
            Some((id, session.entering(client)?))
        });
        for (id, session) in changed.collect::<Vec<_>>() {
            if let Some(access) = self.by_id.get_mut(&id) {
                Arc::make_mut(access).web = Some(Arc::new(session));
            }
        }
    }

    /// Corrects times that a clock has stamped while it ran ahead. An end that lies after the
    /// latest entry, at `ahead`, moves back with it. If `stays_ended`, a session that has ended by then
    /// does not come back: its user may have signed out, or have been blocked. A key from before
    /// the clock ran ahead keeps an end that only that clock has reached.
    pub(crate) fn correct_time(&mut self, shift: Shift, ahead: Timestamp, stays_ended: bool) {
        let moved = |(id, access): (AccessId, &Access)| {
            let until = access.until.map(|end| match end > ahead {
                true => shift.back(end),
                false if stays_ended && access.person().is_some() => shift.moment(end),
                false if shift.corrects_all_times => shift.end(access.since, end),
                false => end,
            });
            let moment = |at| shift.moment(at);
            let (since, used, shown) =
                (moment(access.since), access.used.map(moment), access.shown.map(moment));
            let evidence = access.evidence.as_ref().map(|it| it.corrected(shift));
            (id, Arc::new(Access { since, until, used, shown, evidence, ..access.clone() }))
        };
        // Applications are told when a factor was shown, and nobody knows that of such a session.
        let is_dated = |(_, access): &(AccessId, &Access)| {
            access.web.is_none() || shift.moment(access.since) == access.since
        };
        let kept = Self::from_records(self.iter().filter(is_dated).map(moved).collect());
        let Self { at_clients, logouts, owners, .. } = std::mem::take(self);
        *self = Self { at_clients, logouts, owners, ..kept };
        self.at_clients.correct_time(shift);
        self.logouts.correct_time(shift);
    }

    pub(crate) fn records(&self) -> &OrdMap<AccessId, Arc<Access>> {
        &self.by_id
    }

    pub(crate) fn from_records(records: Vec<(AccessId, Arc<Access>)>) -> Self {
        let mut accesses = Self::default();
        records.into_iter().for_each(|(id, access)| accesses.insert(id, access));
        accesses
    }
}

impl State {
    /// The idle timeout of console sessions. Zero: there is none.
    pub fn idle_minutes(&self) -> u64 {
        if !self.rules().times_out_by_default && self.settings.explicit(IDLE_MINUTES).is_none() {
            return 0;
        }
        self.settings.console_idle_minutes()
    }

    /// When the idle timeout ends `access`, unless it is used before. `None`: it has none.
    pub fn idle_end(&self, access: &Access) -> Option<Timestamp> {
        let Holder::Person { client: CONSOLE, .. } = access.holder else { return None };
        let idle_ms = self.idle_minutes() * 60_000;
        (idle_ms > 0).then(|| access.used.unwrap_or(access.since).plus_ms(idle_ms))
    }

    /// Whether the idle timeout has ended `access` by `now`, before anything else did.
    pub fn has_timed_out(&self, access: &Access, now: Timestamp) -> bool {
        self.idle_end(access).is_some_and(|end| end <= now && access.is_open(end))
    }

    /// The sessions that have timed out by `now`.
    pub(crate) fn timed_out_sessions(&self, now: Timestamp) -> Vec<AccessId> {
        let sessions = self.accesses.iter().filter(|(_, access)| self.has_timed_out(access, now));
        sessions.map(|(id, _)| id).collect()
    }

    /// Follows a change of the idle timeout. The sessions that the old one has `timed_out` end for good.
    /// The others start anew, because nobody notes their use while there is no timeout.
    pub(crate) fn restart_idle_timeouts(&mut self, timed_out: &[AccessId], now: Timestamp) {
        for &id in timed_out {
            self.accesses.end(id, now);
        }
        let sessions = self.accesses.iter();
        let open = sessions.filter(|(_, it)| it.is_open(now) && self.idle_end(it).is_some());
        for id in open.map(|(id, _)| id).collect::<Vec<_>>() {
            self.accesses.note_use(id, now);
        }
    }

    /// The key or session with this id, if it has not ended or timed out at `now`.
    pub(crate) fn open_access(&self, id: AccessId, now: Timestamp) -> Option<&Arc<Access>> {
        let access = self.accesses.get(id).filter(|access| access.is_open(now))?;
        self.idle_end(access).is_none_or(|end| end > now).then_some(access)
    }

    /// The keys of programs and the sessions of people.
    pub fn accesses(&self) -> &Accesses {
        &self.accesses
    }
}
