//! The hashes of the passwords that a directory has last verified.
//!
//! A node hashes in the background, so a hash may arrive after something has made it wrong. Each change of a
//! user's hash therefore raises the *generation*, and leaves a barrier. A hash names the generation that its node
//! saw before it asked the directory, and passes no later barrier.

use std::sync::Arc;

use crate::directory::{Bind, DirectoryKind, Ldap};
use crate::id::{DirectoryId, UserId};
use crate::persistent_map::OrdMap;
use crate::sealed::Sealed;
use crate::state::State;
use crate::sync::{SourceLink, Standing};
use crate::time::{HOUR_MS, Timestamp};
use crate::time_correction::Shift;
use crate::user::User;

/// How long Active Directory still accepts the old password after a change (`OldPasswordAllowedPeriod`).
const OLD_PASSWORD_MS: u64 = HOUR_MS;

/// A password that a directory has verified.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredPassword {
    /// The directory.
    pub directory: DirectoryId,
    /// When it was stored.
    pub verified: Timestamp,
    /// Tells it from the user's earlier ones: proof that a check was made against this hash.
    pub serial: u32,
    /// The argon2id hash in PHC format, sealed for the user's id.
    pub hash: Sealed,
}

/// What a user's next hash must be newer than.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Barrier {
    pub(crate) generation: u64,
    /// When a change of the password was noticed, if no hash was stored since.
    pub(crate) password_changed: Option<Timestamp>,
}

/// All stored passwords. A user has at most one.
#[derive(Clone, Default)]
pub(crate) struct StoredPasswords {
    pub(crate) hashes: OrdMap<UserId, Arc<StoredPassword>>,
    pub(crate) barriers: OrdMap<UserId, Barrier>,
    pub(crate) generation: u64,
    /// The generation of the barrier that all users have.
    pub(crate) common_barrier: u64,
    pub(crate) last_serial: u32,
}

impl StoredPasswords {
    pub(crate) fn insert(
        &mut self,
        user: UserId,
        directory: DirectoryId,
        hash: Sealed,
        now: Timestamp,
    ) {
        self.barriers.remove(&user);
        self.forget(user);
        self.last_serial = self.last_serial.wrapping_add(1);
        let password = StoredPassword { directory, verified: now, serial: self.last_serial, hash };
        self.hashes.insert(user, Arc::new(password));
    }

    /// Deletes the hash of `user`, and any that is on its way.
    pub(crate) fn forget(&mut self, user: UserId) {
        self.hashes.remove(&user);
        self.generation += 1;
        let barrier = Barrier { generation: self.generation, ..self.barrier(user) };
        self.barriers.insert(user, barrier);
    }

    /// Deletes all other hashes, and all that are on their way.
    pub(crate) fn retain(&mut self, keep: impl Fn(UserId, &StoredPassword) -> bool) {
        let kept = self.hashes.iter().filter(|(user, password)| keep(**user, password));
        self.hashes = kept.map(|(user, password)| (*user, password.clone())).collect();
        self.raise_common_barrier();
    }

    /// Whether nothing has happened to the password of `user` since `generation`.
    pub(crate) fn is_unchanged(&self, user: UserId, generation: u64) -> bool {
        let latest = self.barrier(user).generation.max(self.common_barrier);
        (latest..=self.generation).contains(&generation)
    }

    pub(super) fn correct_time(&mut self, shift: Shift) {
        for (user, mut password) in self.hashes.clone() {
            if shift.is_ahead(password.verified) {
                Arc::make_mut(&mut password).verified = shift.back(password.verified);
                self.hashes.insert(user, password);
            }
        }
        for (user, mut barrier) in self.barriers.clone() {
            barrier.password_changed = barrier.password_changed.map(|time| shift.moment(time));
            self.barriers.insert(user, barrier);
        }
    }

    fn raise_common_barrier(&mut self) {
        self.generation += 1;
        self.common_barrier = self.generation;
    }

    pub(super) fn barrier(&self, user: UserId) -> Barrier {
        self.barriers.get(&user).copied().unwrap_or_default()
    }
}

impl State {
    /// The stored password of `user`. It may have expired.
    pub fn stored_password(&self, user: UserId) -> Option<&StoredPassword> {
        self.outages.passwords.hashes.get(&user).map(Arc::as_ref)
    }

    /// What a node must read before it asks a directory about a password that it may store.
    pub fn stored_password_generation(&self) -> u64 {
        self.outages.passwords.generation
    }

    /// Whether a password of the user `id` that `directory` has verified may be stored at `now`.
    pub fn may_store_password(&self, directory: DirectoryId, id: UserId, now: Timestamp) -> bool {
        let changed = self.outages.passwords.barrier(id).password_changed;
        self.check_outage_user(directory, id, now).is_ok()
            && changed.is_none_or(|changed| now.ms_since(changed) >= OLD_PASSWORD_MS)
    }

    /// The users whose stored passwords have expired at `now`. This reads them all.
    pub fn expired_stored_passwords(&self, now: Timestamp) -> impl Iterator<Item = UserId> {
        let hashes = self.outages.passwords.hashes.iter();
        hashes.filter_map(move |(user, password)| {
            let plan = self.outage_plan(password.directory);
            plan.is_none_or(|plan| plan.expiry_of(password) <= now).then_some(*user)
        })
    }

    /// Deletes the stored password of the user `id`, and any that is on its way.
    pub(crate) fn forget_stored_password(&mut self, id: UserId) {
        if self.may_have_stored_password(id) {
            self.outages.passwords.forget(id);
        }
    }

    /// The same after a change of the password. For a while, the directory may verify the old one, too.
    pub(crate) fn forget_changed_password(&mut self, id: UserId) {
        if self.may_have_stored_password(id) {
            let barrier = Barrier { generation: 0, password_changed: Some(self.time) };
            self.outages.passwords.barriers.insert(id, barrier);
            self.outages.passwords.forget(id);
        }
    }

    /// The same for a deleted user, of whom nothing may stay.
    pub(crate) fn forget_outage_user(&mut self, id: UserId) {
        let passwords = &mut self.outages.passwords;
        passwords.hashes.remove(&id);
        if passwords.barriers.remove(&id).is_some() {
            passwords.raise_common_barrier();
        }
    }

    /// Deletes the stored password if the user `id`, who was `earlier`, has left the groups of a plan.
    pub(crate) fn follow_outage_groups(&mut self, id: UserId, earlier: &User) {
        let Some(user) = self.user(id) else { return };
        let has_left = self.outage_plans().any(|(_, plan)| {
            plan.covers(self, earlier) && (!user.enabled || !plan.covers(self, user))
        });
        if has_left {
            self.outages.passwords.forget(id);
        }
    }

    /// The same if the user `id` gets the link `new`, and that is to another entry or to a missing one.
    pub(crate) fn follow_outage_link(&mut self, id: UserId, new: Option<&SourceLink>) {
        let entry =
            |link: &SourceLink| (link.source, link.object, link.standing == Standing::Present);
        if !self.outages.plans.is_empty() && self.link(id).map(entry) != new.map(entry) {
            self.forget_stored_password(id);
        }
    }

    /// The same if the user `id`, who was `earlier`, is known to the directory only by name, and has lost one.
    pub(crate) fn follow_outage_names(&mut self, id: UserId, earlier: &User) {
        let Some(user) = self.user(id).filter(|user| user.link.is_none()) else { return };
        if user.name != earlier.name || earlier.names.iter().any(|it| !user.names.contains(it)) {
            self.forget_stored_password(id);
        }
    }

    /// Deletes the stored passwords of the directory `id` if its `new` settings may find other users. Servers,
    /// certificates and the service account are what administrators change during an outage, so they do not count.
    pub(crate) fn follow_outage_directory(&mut self, id: DirectoryId, new: &DirectoryKind) {
        let planned = self.outage_plan(id).and(self.directory(id));
        if planned.is_some_and(|old| user_scope(&old.kind) != user_scope(new)) {
            self.outages.passwords.retain(|_, password| password.directory != id);
        }
    }

    fn may_have_stored_password(&self, id: UserId) -> bool {
        let is_covered = |user: &User| self.outage_plans().any(|(_, it)| it.covers(self, user));
        self.stored_password(id).is_some() || self.user(id).is_some_and(|user| is_covered(user))
    }
}

/// The base and the filter by which an LDAP directory finds its users, or its template.
fn user_scope(kind: &DirectoryKind) -> Option<(&str, &str)> {
    let DirectoryKind::Ldap(Ldap { bind, .. }) = kind else { return None };
    Some(match bind {
        Bind::Template(template) => ("", template),
        Bind::Search(search) => (&search.base, &search.filter),
    })
}
