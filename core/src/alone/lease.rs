//! The leases of the deputies, and the tokens that they cover.
//!
//! Only the deputy gives a token or a lease back. An administrator, a source or a clock cannot take
//! either away, because a deputy that is cut off would not hear of it.

use std::sync::Arc;

use super::JournalPlace;
use crate::client::ClientKind;
use crate::command::Refusal;
use crate::id::{ClientId, DeviceId};
use crate::mutant::Mutant;
use crate::node::NodeId;
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::{HOUR_MS, Timestamp};
use crate::user::User;

/// What an administrator allows a site that is cut off.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Terms {
    /// For how long it may decide alone.
    pub hours: u32,
    /// For which clients. Empty: all that [can be served alone](Terms::can_serve).
    pub clients: Arc<[ClientId]>,
    /// For the members of which groups. Empty: for everybody.
    pub groups: Arc<[Arc<str>]>,
}

impl Terms {
    /// Whether a deputy can serve this kind of client. The others need sessions or redemptions, which
    /// only the cluster can keep.
    pub fn can_serve(kind: &ClientKind) -> bool {
        match kind {
            ClientKind::Radius(_)
            | ClientKind::Radsec(_)
            | ClientKind::Ldap(_)
            | ClientKind::Sdk => true,
            ClientKind::PrivacyIdea(_) | ClientKind::Adfs(_) | ClientKind::Web(_) => false,
        }
    }

    /// Whether they cover the client `id`. The portal and the console are never covered.
    pub fn cover_client(&self, state: &State, id: ClientId) -> bool {
        state.clients.get(&id).is_some_and(|client| Self::can_serve(&client.kind))
            && (self.clients.is_empty() || self.clients.contains(&id))
    }

    /// Whether they cover `user`.
    pub fn cover_user(&self, user: &User) -> bool {
        self.groups.is_empty() || self.groups.iter().any(|it| user.is_in(it))
    }

    /// The length of a full lease, in milliseconds.
    pub fn length_ms(&self) -> u64 {
        u64::from(self.hours) * HOUR_MS
    }
}

/// The right of one node to decide alone.
///
/// Its times stand for time steps: a step lies before a time if it begins before it. So a correction
/// of the state's time never moves them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Lease {
    /// `None`: an administrator has ended the permission, and the deputy has yet to give the lease back.
    pub terms: Option<Terms>,
    /// Log index of the deputy's last change. Its next command names it, so a delayed one does nothing.
    pub revision: u64,
    /// The process that holds the lease, as a random number. `None`: none has taken it yet, or the
    /// last one has given it back.
    pub holder: Option<u64>,
    /// The odd steps before this time are the deputy's.
    pub until: Timestamp,
    /// The odd steps before this time are nobody's: an earlier process may have accepted them, and
    /// nobody can tell whether its journal is whole.
    pub doubt_until: Timestamp,
    /// How far ahead of its clock the holder may accept a step, in milliseconds.
    pub lead_ms: u64,
    /// The last entry of the journal that the state has.
    pub handed_in: JournalPlace,
    /// When the deputy has last handed in a login.
    pub last_hand_in: Option<Timestamp>,
    /// When it has last handed in one that the cluster would have refused.
    pub last_objection: Option<Timestamp>,
}

impl Lease {
    /// Whether the deputy may be deciding alone at `now`.
    pub fn is_running(&self, now: Timestamp) -> bool {
        self.holder.is_some() && self.until > now
    }

    /// The deputy has not accepted any step from this time on, and will not.
    pub(crate) fn end(&self) -> Timestamp {
        self.until.max(self.doubt_until)
    }
}

/// All leases.
#[derive(Clone, Default)]
pub struct Leases {
    pub(crate) by_deputy: OrdMap<NodeId, Arc<Lease>>,
    /// The deputy of each leased token.
    pub(crate) tokens: OrdMap<DeviceId, NodeId>,
    /// The odd steps of all tokens before this time are nobody's. It lies in the past, and stands for
    /// the leases that have lapsed: if the state's time is put back, their steps must not come free.
    pub(crate) lapsed_until: Timestamp,
    /// The same for deputies that `recover` or a restore has left behind, whose tokens are not known.
    pub(crate) lost_until: Timestamp,
    /// The length of the longest such lease, until an entry says what time it is.
    pub(crate) lost_ms: u64,
}

/// What a deputy should claim and release, because users, groups or terms have changed.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct TokenChanges {
    /// Tokens that the terms cover, and that no other deputy holds.
    pub claim: Vec<DeviceId>,
    /// Its tokens that the terms no longer cover.
    pub release: Vec<DeviceId>,
}

impl Leases {
    /// The lease of `deputy`.
    pub fn of(&self, deputy: NodeId) -> Option<&Lease> {
        self.by_deputy.get(&deputy).map(Arc::as_ref)
    }

    /// All leases, by deputy.
    pub fn iter(&self) -> impl Iterator<Item = (NodeId, &Lease)> {
        self.by_deputy.iter().map(|(&deputy, lease)| (deputy, lease.as_ref()))
    }

    /// The deputy that holds `token`.
    pub fn deputy_of(&self, token: DeviceId) -> Option<NodeId> {
        self.tokens.get(&token).copied()
    }

    /// Counts the tokens that `deputy` holds. This looks at all leased tokens.
    pub fn token_count(&self, deputy: NodeId) -> usize {
        self.tokens.iter().filter(|(_, holder)| **holder == deputy).count()
    }

    /// Until when the odd steps of all tokens are nobody's, if that is after `now`: `recover` or a
    /// restore has left a deputy behind, or a lease has lapsed by a clock that was ahead.
    pub fn lost_until(&self, now: Timestamp) -> Option<Timestamp> {
        Some(self.closed_until().max(now.plus_ms(self.lost_ms))).filter(|until| *until > now)
    }

    /// The odd steps of all tokens before this time are nobody's.
    pub(crate) fn closed_until(&self) -> Timestamp {
        self.lapsed_until.max(self.lost_until)
    }

    pub(crate) fn of_mut(&mut self, deputy: NodeId) -> Option<&mut Lease> {
        self.by_deputy.get_mut(&deputy).map(Arc::make_mut)
    }

    /// Gives up all leases but that of `survivor`. Lost entries may have extended them, and may have
    /// added any token. So each counts as a full lease from now on, for all tokens. Clocks may be
    /// `spread_ms` apart.
    pub(crate) fn lose_all_but(&mut self, survivor: Option<NodeId>, spread_ms: u64) {
        for (&deputy, lease) in self.by_deputy.clone().iter() {
            if Some(deputy) == survivor {
                continue;
            }
            self.lost_until = self.lost_until.max(lease.end());
            let full_ms = |terms: &Terms| terms.length_ms() + spread_ms;
            self.lost_ms = self.lost_ms.max(lease.terms.as_ref().map_or(0, full_ms));
            self.forget(deputy);
        }
    }

    /// Lets the lost leases run from `now`. `recover` itself has no clock that it could trust.
    pub(crate) fn note_time(&mut self, now: Timestamp) {
        if self.lost_ms > 0 {
            self.lost_until = self.lost_until.max(now.plus_ms(std::mem::take(&mut self.lost_ms)));
        }
    }

    /// Notes that tokens have left a lease whose steps before `end` may have been accepted.
    pub(crate) fn note_lapse(&mut self, end: Timestamp) {
        self.lapsed_until = self.lapsed_until.max(end);
    }

    /// Removes a lease with its tokens.
    pub(crate) fn forget(&mut self, deputy: NodeId) {
        self.by_deputy.remove(&deputy);
        let others = self.tokens.iter().filter(|(_, holder)| **holder != deputy);
        self.tokens = others.map(|(&token, &holder)| (token, holder)).collect();
    }
}

impl State {
    /// The leases.
    pub fn leases(&self) -> &Leases {
        &self.leases
    }

    /// What `deputy` should claim and release at `now`. This looks at all devices.
    pub fn token_changes(&self, deputy: NodeId, now: Timestamp) -> TokenChanges {
        let mut changes = TokenChanges::default();
        let Some(lease) = self.leases.of(deputy) else { return changes };
        let may_release = self.has_passed(lease, lease.doubt_until, now);
        for (token, _) in self.devices() {
            if self.may_claim(deputy, token, now) {
                changes.claim.push(token);
            } else if may_release
                && self.leases.deputy_of(token) == Some(deputy)
                && !self.covers_token(lease, token)
            {
                changes.release.push(token);
            }
        }
        changes
    }

    /// Whether `deputy` may add `token` to its lease.
    pub(crate) fn may_claim(&self, deputy: NodeId, token: DeviceId, now: Timestamp) -> bool {
        let is_free = match self.leases.deputy_of(token) {
            None => true,
            Some(holder) if holder == deputy => false,
            Some(_) if Mutant::TakeLeasedToken.is_active() => true,
            Some(holder) => {
                self.leases.of(holder).is_none_or(|other| self.has_passed(other, other.end(), now))
            }
        };
        is_free && self.leases.of(deputy).is_some_and(|lease| self.covers_token(lease, token))
    }

    fn covers_token(&self, lease: &Lease, token: DeviceId) -> bool {
        let owner = self.owner_of(token).and_then(|owner| self.user(owner));
        self.totp(token).is_some()
            && lease.terms.as_ref().zip(owner).is_some_and(|(terms, user)| terms.cover_user(user))
    }

    /// Whether `time` is so long ago that hardly any token still shows a step before it.
    pub fn has_passed(&self, lease: &Lease, time: Timestamp, now: Timestamp) -> bool {
        now.ms_since(time) > lease.lead_ms + self.clock_spread_ms()
    }

    /// How far the clocks of two nodes that decide may be apart, in milliseconds.
    pub(crate) fn clock_spread_ms(&self) -> u64 {
        2 * self.settings.clock_error_seconds_max() * 1000
    }

    /// The lease that `deputy` wants to change, if nothing has overtaken its command.
    pub(crate) fn lease_at(&self, deputy: NodeId, revision: u64) -> Result<&Lease, Refusal> {
        if self.nodes.is_removed(deputy) {
            return Err(Refusal::NodeRemoved(deputy));
        }
        let is_current = |lease: &&Lease| lease.revision == revision;
        self.leases.of(deputy).filter(is_current).ok_or(Refusal::LeaseChanged)
    }

    /// Forgets the leases of removed nodes whose steps have passed.
    pub(crate) fn forget_lapsed_leases(&mut self, now: Timestamp) {
        for (&deputy, lease) in self.leases.by_deputy.clone().iter() {
            if self.nodes.is_removed(deputy) && self.has_passed(lease, lease.end(), now) {
                self.leases.note_lapse(lease.end());
                self.leases.forget(deputy);
            }
        }
    }
}
