//! When sessions, codes and other temporary ways in end before their time. This is the one place
//! that decides it. `table.rs` has the events in a user's own account. The others are:
//!
//! | what | ends when |
//! |---|---|
//! | session, token or cookie | its reason [lapses](super::lapse); without evidence, also when its client's policy changes |
//! | token or cookie | its client checks passwords or issues tokens differently; without offline access also when its session ends |
//! | method on trial | the portal closes for its user |
//! | remembered browser | its client shortens the time |
//! | invitation, its reminders, bypass, temporary access pass | its [`Issuer`] could no longer issue it |
//! | reminders, an invitation that a source or a reminder has made | its user gets a method or a role |
//! | invitation | its user gets a role that [outranks](State::outranks_a_supplier) those who can redirect email |
//! | invitation, but not its reminders | the data key is replaced |
//! | join token | its issuer could no longer issue it |
//! | API key | never, but it is [held](super::key_owner) when its owner could no longer make it |
//! | link for the first owner | it is used or replaced |
//! | recovery codes | their user gets a first role, and their issuer may not change administrators |
//! | all of these | entries may be lost in a [gap](crate::gap) |
//!
//! They are removed at that moment, not checked at each use. So none of them comes back when a
//! block is lifted or a role is given again.

mod table;

pub(crate) use self::table::AccountEvent;
use crate::access::Holder;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::access::role::Grant;
use crate::client::{ClientPolicy, PORTAL};
use crate::command::{
    CreateToken, GrantBypass, InviteApp, IssueAccessPass, ReplaceCodes, revoke_device,
};
use crate::id::{AccessId, ClientId, UserId};
use crate::login::attempt::Verdict;
use crate::login::challenge::burst::BurstAnswers;
use crate::login::memory::remembered::RecentLogins;
use crate::login::memory::remembered_browser::RememberedBrowsers;
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;
use crate::user::activation::Activations;
use crate::user::enrolment::Enrolments;
use crate::user::self_service::Offer;

/// Whose right an invitation, a bypass, a join token or recovery codes depend on. Records from
/// before feature level 3 have no issuer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Issuer {
    /// A node, or somebody at its socket. That right never ends.
    Host,
    /// The user, in the portal.
    User,
    /// Somebody with a role. Signing out does not end that right.
    Administrator(UserId),
    /// A program with this key.
    Key(AccessId),
}

impl State {
    /// The issuer of what `actor` hands out by a role or a key.
    pub fn issuer(&self, actor: &Actor) -> Option<Issuer> {
        self.rules().revokes_early.then_some(match *actor {
            Actor::Node(_) | Actor::Local { .. } => Issuer::Host,
            Actor::User(_) => Issuer::User,
            Actor::Administrator { user, .. } | Actor::Session { user, .. } => {
                Issuer::Administrator(user)
            }
            Actor::Application { key, .. } => Issuer::Key(key),
        })
    }

    /// `until`, or the end of the issuer's key if that comes first.
    pub fn capped_expiry(&self, issuer: Option<Issuer>, until: Timestamp) -> Timestamp {
        let Some(Issuer::Key(key)) = issuer else { return until };
        self.accesses.get(key).and_then(|key| key.until).map_or(until, |end| end.min(until))
    }

    /// Ends what a user's report of an intruder ends, in the user's `session` if there is one. If
    /// such a report `blocks`, that includes the session, and what the user has issued.
    pub(crate) fn revoke_after_report(
        &mut self,
        id: UserId,
        blocks: bool,
        session: Option<AccessId>,
    ) {
        if !blocks {
            return self.revoke_except(id, AccountEvent::FraudReported, session);
        }
        self.revoke(id, AccountEvent::ShutOut);
        if self.rules().revokes_early && !self.grants(id).is_empty() {
            self.revoke_unauthorised();
        }
    }

    /// Ends the sessions of the console or the portal, whose policy was `earlier`, unless they have
    /// evidence, or a method that it still accepts has opened them.
    pub(crate) fn revoke_sessions_outside_policy(&mut self, id: ClientId, earlier: &ClientPolicy) {
        let Some(policy) = self.client(id).map(|client| &client.policy) else { return };
        if earlier.asks_alike(policy) || !self.rules().revokes_all_grants {
            return;
        }
        let is_allowed = |user, attempt| {
            let Verdict::Accepted(by) = self.attempts.get(attempt)?.verdict else { return None };
            Some(self.takes(policy, self.user(user)?, self.shown_by(by)?, self.time))
        };
        let outside = self.accesses.iter().filter(|(_, access)| match access.holder {
            Holder::Person { user, attempt, client } => {
                client == id && access.evidence.is_none() && is_allowed(user, attempt) != Some(true)
            }
            Holder::Application { .. } => false,
        });
        for session in outside.map(|(session, _)| session).collect::<Vec<_>>() {
            self.accesses.end(session, self.time);
        }
    }

    /// Revokes all temporary ways in of everybody. A lost entry may have used or ended any of them.
    pub(crate) fn revoke_all(&mut self) {
        self.users_with_bypass().into_iter().for_each(|id| self.remove_bypass(id));
        self.accesses.end_all_sessions();
        self.enrolments = Enrolments::default();
        self.recent_logins = RecentLogins::default();
        self.browsers = RememberedBrowsers::default();
        self.burst_answers = BurstAnswers::default();
        self.activations = Activations::default();
        self.void_queued_invitations();
        self.access_passes = OrdMap::default();
        self.help_calls = OrdMap::default();
        self.outages.revoke_all();
        self.nodes.tokens = OrdMap::default();
        self.setup.link = None;
        if !self.rules().reviews_gaps {
            self.stop_old_servers();
        }
    }

    /// Whether everybody may issue what they could in `earlier`, apart from changes of groups.
    pub(crate) fn has_same_rights(&self, earlier: &Self) -> bool {
        self.active_administrators().eq(earlier.active_administrators())
            && self.roles.iter().eq(earlier.roles.iter())
            && self.accesses.keys() == earlier.accesses.keys()
            && self.settings.revision() == earlier.settings.revision()
    }

    /// Revokes everything that its issuer could no longer issue, and counts it. This reads all
    /// users, so call it only after somebody may have lost a right.
    pub(crate) fn revoke_unauthorised(&mut self) -> usize {
        self.keep_holding(self.held_keys().collect());
        let needed = [CreateToken::PERMISSION, Permission::EditAdministrators];
        let is_lost = |issuer| needed.iter().any(|&one| !self.permits(issuer, one, None));
        let tokens = self.nodes.tokens().filter(|(_, token)| token.is_open(self.time));
        let tokens = tokens.filter(|(_, token)| token.issuer.is_some_and(is_lost));
        let tokens: Vec<_> = tokens.map(|(id, _)| id).collect();
        for id in &tokens {
            self.nodes.tokens.remove(id);
        }
        let mut users = self.users_with_bypass();
        users.extend(self.access_passes.iter().map(|(&user, _)| user));
        users.extend(self.activations.iter().map(|invitation| invitation.user));
        users.extend(self.activations.reminders.iter().map(|(&user, _)| user));
        users.extend(self.enrolments.iter().map(|(_, enrolment)| enrolment.user));
        let revoked = users.into_iter().map(|id| self.revoke_unauthorised_of(id, false));
        tokens.len() + revoked.sum::<usize>()
    }

    /// The same for one user, who may just have got a role (`is_promoted`).
    pub(crate) fn revoke_unauthorised_of(&mut self, id: UserId, is_promoted: bool) -> usize {
        let Some(user) = self.user(id) else { return 0 };
        // Without an issuer, it may be the work of a help desk, which must not touch administrators.
        let is_lost = |issuer: Option<Issuer>, permission| {
            issuer.map_or(is_promoted, |issuer| !self.permits(issuer, permission, Some(id)))
        };
        let invitation = self.activations.of_user(id, self.time);
        // It may have been mailed, through a server that a lesser role has chosen.
        let is_exposed =
            || is_promoted && self.rules().needs_own_factor && self.outranks_a_supplier(id);
        let ends_invitation = invitation.is_some_and(|it| {
            is_lost(it.issuer, InviteApp::PERMISSION)
                || (it.chooses_password && is_lost(it.issuer, Permission::EditUsers))
                || is_exposed()
        });
        let ends_bypass = user.unexpired_bypass(self.time).is_some_and(|it| match it.issuer {
            Some(Issuer::User) => !self.offers_bypass(user),
            issuer => is_lost(issuer, GrantBypass::PERMISSION),
        });
        let pass = self.unexpired_pass(id, self.time);
        let ends_pass =
            pass.is_some_and(|it| is_lost(Some(it.issuer), IssueAccessPass::PERMISSION));
        if !self.settings.is_portal_open(user) {
            self.enrolments.end_all_of(id);
        }
        if ends_invitation {
            self.activations.withdraw(id);
            self.guests.remove(&id);
        }
        self.revoke_reminders_of(id);
        if ends_bypass {
            self.remove_bypass(id);
        }
        if ends_pass {
            self.access_passes.remove(&id);
        }
        let sheets = if is_promoted { self.revoke_for_promotion(id) } else { 0 };
        usize::from(ends_invitation) + usize::from(ends_bypass) + usize::from(ends_pass) + sheets
    }

    /// Revokes what would give somebody else the role that a user has just got. Returns the number
    /// of sheets of recovery codes among it.
    fn revoke_for_promotion(&mut self, id: UserId) -> usize {
        let Some(user) = self.user(id) else { return 0 };
        let is_lost = |issuer| !self.permits(issuer, ReplaceCodes::PERMISSION, Some(id));
        let sheets = self
            .devices_of(user)
            .filter(|(_, device)| device.issuer.as_deref().copied().is_some_and(is_lost));
        let sheets: Vec<_> = sheets.map(|(device, _)| device).collect();
        // The code of an invitation may have opened a session of the portal, which can add methods.
        // Recovery codes may have opened any session.
        let is_suspect = |session: &AccessId| {
            let holder = self.accesses.get(*session).map(|access| &access.holder);
            !sheets.is_empty() || matches!(holder, Some(Holder::Person { client: PORTAL, .. }))
        };
        let sessions: Vec<_> = self.accesses.sessions_of(id).filter(is_suspect).collect();
        for session in sessions {
            self.accesses.end(session, self.time);
        }
        sheets.into_iter().filter(|&sheet| revoke_device(self, sheet).is_ok()).count()
    }

    /// Whether `issuer` has `permission` now, for the user `about`.
    pub(crate) fn permits(
        &self,
        issuer: Issuer,
        permission: Permission,
        about: Option<UserId>,
    ) -> bool {
        let actor = match issuer {
            Issuer::Host => return true,
            Issuer::User => return false,
            Issuer::Administrator(user) => Actor::Administrator { user, through: "".into() },
            Issuer::Key(key) => match self.accesses.get(key).map(|access| &access.holder) {
                Some(&Holder::Application { client, .. }) => Actor::Application { client, key },
                Some(Holder::Person { .. }) | None => return false,
            },
        };
        self.check_granted(&actor, permission, about).is_ok()
    }

    fn offers_bypass(&self, user: &User) -> bool {
        self.settings.is_portal_open(user) && self.settings.offers(user).contains(&Offer::Bypass)
    }

    fn active_administrators(&self) -> impl Iterator<Item = (UserId, &[Grant])> {
        self.administrators().filter(|(id, _)| self.is_admitted(*id))
    }

    pub(crate) fn users_with_bypass(&self) -> Vec<UserId> {
        self.users.iter().filter(|(_, user)| user.bypass.is_some()).map(|(id, _)| *id).collect()
    }

    pub(crate) fn remove_bypass(&mut self, id: UserId) {
        if let Some(user) = self.user_mut(id) {
            user.bypass = None;
        }
    }
}
